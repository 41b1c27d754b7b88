import type { CommandContext } from "../apply-context.js";
import { earlierNames } from "../principal-aliases.js";
import { isSamePlace } from "../slots/slots.js";
import type { Draw } from "../state/draw-request.js";
import { type IdempotencyRecord, keyFingerprint, messageIdOf, parseFingerprint } from "../state/idempotency-record.js";
import type { SequenceState } from "../state/state.js";
import {
  DELETED_SERIES_LEVEL,
  DOCUMENTS_KEEP_LEVEL,
  type DocumentAndScope,
  type EarlierDraw,
  isForgotten,
} from "./earlier-draw.js";
import { findKeyRecords, type KeyedCall } from "./idempotency-keys.js";

/**
 * From this level on the key of a reservation follows each of its numbers, however they are confirmed or released, and
 * the time for which they are held is no part of the request.
 */
export const HELD_KEYS_LEVEL = 6;
/** Below this level, a key whose document had lost its numbers looked for them in the period of the retry's date. */
const KEYS_FOLLOW_DOCUMENTS_LEVEL = 7;

/** A draw, a reservation or a release with an idempotency key. */
export type KeyedNumbers = KeyedCall & DocumentAndScope;

/**
 * The earlier call that used this key; undefined if the key is free.
 * @param document the draw of the document that the call names
 */
export function findCallByKey(
  state: SequenceState,
  call: KeyedNumbers,
  context: CommandContext,
  document?: EarlierDraw,
): EarlierDraw | undefined {
  for (const memo of findKeyRecords(state, call, context)) {
    const origin = findOrigin(state, call.prefix, memo, document?.memo, context.level);
    if (origin === undefined) continue;
    const heldAt = memo.call === "reserve" && context.level >= HELD_KEYS_LEVEL ? context.steadyTime : undefined;
    const earlier = { memo, request: parseFingerprint(origin.fingerprint), heldAt };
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
  const { documentRef } = parseFingerprint(keyed.fingerprint);
  if (documentRef === "") return keyed;
  const document = state.documentDraw(prefix, documentRef);
  return document !== undefined && isSamePlace(document.place, keyed.place) ? document : undefined;
}

/** Like `findCallByKey`, but also looks under the caller's former names. */
export function findDrawByKey(
  state: SequenceState,
  draw: Draw,
  given: Draw,
  context: CommandContext,
  document: EarlierDraw | undefined,
): EarlierDraw | undefined {
  const own = findCallByKey(state, toKeyedCall(draw), context, document);
  if (own !== undefined) return own;
  for (const principal of earlierNames(draw, context.level)) {
    const earlier = findCallByKey(state, toKeyedCall(draw, { principal }), context, document);
    // Callers may have shared a name, such as "anonymous": a different request was another caller's.
    if (earlier !== undefined && isSameRequest(earlier.memo, draw, given)) return earlier;
  }
  return undefined;
}

/** @param given the draw before normalization, which is how keys from level 1 store it */
export function isSameRequest({ call, fingerprint }: IdempotencyRecord, draw: Draw, given: Draw): boolean {
  if (call !== undefined && call !== toKeyedCall(draw).operation) return false;
  return fingerprint === keyFingerprint(draw) || (given !== draw && fingerprint === keyFingerprint(given));
}

export function toKeyedCall(draw: Draw, provenance: KeyedCall["provenance"] = draw.provenance): KeyedNumbers {
  const { batch, prefix, idempotencyKey, documentRef, scope, decomposed } = draw;
  return { operation: batch ? "batch" : "draw", prefix, provenance, idempotencyKey, documentRef, scope, decomposed };
}

/** Whether the key can be used again, because its call has lost all its numbers. */
function isFree(
  state: SequenceState,
  call: DocumentAndScope,
  earlier: EarlierDraw,
  { steadyTime, level }: CommandContext,
): boolean {
  const { memo } = earlier;
  if (level < DOCUMENTS_KEEP_LEVEL || memo.call === "release") return false;
  if (memo.call === "reserve") {
    const { settled, freeAt = 0, late } = state.reservation(messageIdOf(memo.place)) ?? {};
    const isOver = settled === undefined ? freeAt <= steadyTime : settled.outcome === "released";
    if (late === true) return isOver;
    // Otherwise its numbers decide: some may have been confirmed one by one.
    const isDeleted = state.sequence(call.prefix) === undefined;
    if (isOver && (level < HELD_KEYS_LEVEL || isDeleted)) return true;
    // A deleted sequence's reservation can't be settled any more.
    if (isDeleted && level >= DELETED_SERIES_LEVEL) return true;
  }
  return isForgotten(state, call, earlier, level);
}
