import type { CommandContext } from "../apply-context.js";
import { earlierNames } from "../principal-aliases.js";
import { isSamePlace } from "../slots/slots.js";
import type { Draw } from "../state/draw-request.js";
import { askedFor, type IdempotencyRecord, keyFingerprint, messageIdOf } from "../state/idempotency-record.js";
import type { SequenceState } from "../state/state.js";
import { DOCUMENTS_KEEP_LEVEL, type Earlier, isForgotten, type Named } from "./earlier-draw.js";
import { type KeyedCall, memosUnder } from "./idempotency-keys.js";

/**
 * From this level on the key of a reservation follows each of its numbers, however they are confirmed or released, and
 * the time for which they are held is no part of the request.
 */
export const HELD_KEYS_LEVEL = 6;
/** Below this level, a key whose document had lost its numbers looked for them in the period of the retry's date. */
const KEYS_FOLLOW_DOCUMENTS_LEVEL = 7;

/** A draw, a reservation or a release with an idempotency key. */
export type KeyedNumbers = KeyedCall & Named;

/**
 * The call that the key stands for; undefined: the key is free.
 * @param document the draw of the document that the call names
 */
export function callUnderKey(
  state: SequenceState,
  call: KeyedNumbers,
  context: CommandContext,
  document?: Earlier,
): Earlier | undefined {
  for (const memo of memosUnder(state, call, context)) {
    const origin = findOrigin(state, call.prefix, memo, document?.memo, context.level);
    if (origin === undefined) continue;
    const heldAt = memo.call === "reserve" && context.level >= HELD_KEYS_LEVEL ? context.steadyTime : undefined;
    const earlier = { memo, asked: askedFor(origin.fingerprint), heldAt };
    if (!isFree(state, call, earlier, context)) return earlier;
  }
  return undefined;
}

/**
 * The record that was written when the key's numbers were drawn. Only that record names their series: a key that was sent
 * with a document may belong to a retry with another date, so it leads to the document's record.
 * @param current the record of the document that the current call names, under whichever spelling
 * @returns undefined if the document has drawn again since, which means that it had lost the key's numbers
 */
function findOrigin(
  state: SequenceState,
  prefix: string,
  keyed: IdempotencyRecord,
  current: IdempotencyRecord | undefined,
  level: number,
): IdempotencyRecord | undefined {
  if (current !== undefined && isSamePlace(current.place, keyed.place)) return current;
  if (level < KEYS_FOLLOW_DOCUMENTS_LEVEL || keyed.call === "release") return keyed;
  const { documentRef } = askedFor(keyed.fingerprint);
  if (documentRef === "") return keyed;
  const document = state.documentDraw(prefix, documentRef);
  return document !== undefined && isSamePlace(document.place, keyed.place) ? document : undefined;
}

/** The same for a draw, whose caller may have been renamed since. */
export function drawUnderKey(
  state: SequenceState,
  draw: Draw,
  given: Draw,
  context: CommandContext,
  document: Earlier | undefined,
): Earlier | undefined {
  const own = callUnderKey(state, callOf(draw), context, document);
  if (own !== undefined) return own;
  for (const principal of earlierNames(draw, context.level)) {
    const earlier = callUnderKey(state, callOf(draw, { principal }), context, document);
    // Callers may have shared a name, such as "anonymous": a different request was another caller's.
    if (earlier !== undefined && isSameRequest(earlier.memo, draw, given)) return earlier;
  }
  return undefined;
}

/** @param given the draw with its texts as they came, which is how keys from before level 2 remember them */
export function isSameRequest({ call, fingerprint }: IdempotencyRecord, draw: Draw, given: Draw): boolean {
  if (call !== undefined && call !== callOf(draw).operation) return false;
  return fingerprint === keyFingerprint(draw) || (given !== draw && fingerprint === keyFingerprint(given));
}

export function callOf(draw: Draw, provenance: KeyedCall["provenance"] = draw.provenance): KeyedNumbers {
  const { batch, prefix, idempotencyKey, documentRef, scope, decomposed } = draw;
  return { operation: batch ? "batch" : "draw", prefix, provenance, idempotencyKey, documentRef, scope, decomposed };
}

/** Whether the key may stand for another call: none of the numbers that it was answered with belong to its caller any more. */
function isFree(state: SequenceState, call: Named, earlier: Earlier, { steadyTime, level }: CommandContext): boolean {
  const { memo } = earlier;
  if (level < DOCUMENTS_KEEP_LEVEL || memo.call === "release") return false;
  if (memo.call === "reserve") {
    const { settled, freeAt = 0, late } = state.reservation(messageIdOf(memo.place)) ?? {};
    const isOver = settled === undefined ? freeAt <= steadyTime : settled.outcome === "released";
    if (late === true) return isOver;
    // Otherwise its numbers decide: some may have been confirmed one by one.
    if (isOver && (level < HELD_KEYS_LEVEL || state.sequence(call.prefix) === undefined)) return true;
  }
  return isForgotten(state, call, earlier);
}
