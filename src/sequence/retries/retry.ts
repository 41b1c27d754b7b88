import type { CommandContext } from "../apply-context.js";
import { findByOtherSpelling, isEqualScope } from "../compat/spellings.js";
import { EMPTY_SCOPE } from "../definition/template/template.js";
import { type Refused, refused } from "../refusal.js";
import type { Draw, Drawn } from "../state/draw-request.js";
import { normalForms, normalizedDocument, storedCase } from "../state/normalize.js";
import type { SequenceState } from "../state/state.js";
import { currentRecord } from "./documents.js";
import type { DocumentAndScope, EarlierDraw } from "./earlier-draw.js";
import {
  documentFingerprint,
  isForgotten,
  keyFingerprint,
  parseFingerprint,
  partlyEndedRefusal,
  rangeText,
  replay,
  toEarlierDraw,
  toIdempotencyRecord,
} from "./earlier-draw.js";
import { findDrawByKey, isSameRequest, keyLimitRefusal, keyMismatch, rememberUnderKey, toKeyedCall } from "./keys.js";
import { advanceLane, findDrawInLane, findLane, type LaneDraw, staleTurnRefusal } from "./lanes.js";

/** A draw that may be a retry. */
interface Attempt {
  readonly draw: Draw;
  /** The draw before normalization. */
  readonly given: Draw;
  /** undefined unless the draw's idempotency key belongs to a lane (lanes.ts). */
  readonly lane: LaneDraw | undefined;
}

export function toAttempt(state: SequenceState, draw: Draw, given: Draw, context: CommandContext): Attempt {
  return { draw, given, lane: findLane(state, draw, context) };
}

/**
 * Handles a retry: returns the first result, or a rejection if that can't be repeated. The key decides first, then the
 * document.
 * @returns undefined if the draw is new
 */
export function replayIfRetry(
  state: SequenceState,
  attempt: Attempt,
  context: CommandContext,
): Drawn | Refused | undefined {
  const { draw, given, lane } = attempt;
  const document = draw.documentRef === "" ? undefined : findDocumentDraw(state, draw, given);
  const keyed = findByKey(state, attempt, context, document);
  if (keyed !== undefined) return replayByKey(state, attempt, keyed);
  if (document !== undefined) return replayByDocument(state, attempt, document, context);
  return lane && staleTurnRefusal(lane);
}

/**
 * Rejects a new draw if the cluster can't store another idempotency key. An existing lane reuses its row, so it always
 * fits.
 */
export function newKeyRefusal(
  state: SequenceState,
  { draw, lane }: Attempt,
  context: CommandContext,
): Refused | undefined {
  return lane?.row === undefined ? keyLimitRefusal(state, draw.idempotencyKey, context) : undefined;
}

/** Stores a new draw under its key and its document, if it has them. */
export function rememberDraw(
  state: SequenceState,
  { draw, lane }: Attempt,
  drawn: Drawn,
  context: CommandContext,
): void {
  const { prefix, idempotencyKey, documentRef } = draw;
  if (lane !== undefined) advanceLane(state, lane, draw, drawn, context);
  else if (idempotencyKey !== "") {
    rememberUnderKey(state, toKeyedCall(draw), toIdempotencyRecord(keyFingerprint(draw), drawn, context), context);
  }
  if (documentRef === "") return;
  const record = toIdempotencyRecord(documentFingerprint(draw), drawn, context);
  state.putDocumentDraw(prefix, storedCase(documentRef), record);
}

function findByKey(
  state: SequenceState,
  { draw, given, lane }: Attempt,
  context: CommandContext,
  document: EarlierDraw | undefined,
): EarlierDraw | undefined {
  if (draw.idempotencyKey === "") return undefined;
  if (lane !== undefined) {
    const newest = findDrawInLane(state, draw, lane);
    if (newest !== undefined || !lane.mayPredateLanes) return newest;
  }
  return findDrawByKey(state, draw, given, context, document);
}

function replayByKey(state: SequenceState, { draw, given }: Attempt, earlier: EarlierDraw): Drawn | Refused {
  // Compare first, because the key may stand for a release, which has no drawn numbers to check.
  if (!isSameRequest(earlier.record, draw, given)) return keyMismatch();
  return partlyEndedRefusal(state, draw.prefix, earlier, "idempotencyKey") ?? replay(state, draw, earlier);
}

function replayByDocument(
  state: SequenceState,
  { draw, lane }: Attempt,
  earlier: EarlierDraw,
  context: CommandContext,
): Drawn | Refused {
  const refusal =
    documentMismatch(state, draw, earlier) ?? partlyEndedRefusal(state, draw.prefix, earlier, "documentRef");
  if (refusal !== undefined) return refusal;
  // At the limit of idempotency keys, this key isn't stored. That is safe, since the document id still identifies a
  // retry.
  if (draw.idempotencyKey !== "" && lane === undefined) {
    rememberUnderKey(state, toKeyedCall(draw), { ...earlier.record, fingerprint: keyFingerprint(draw) }, context);
  }
  return replay(state, draw, earlier);
}

/**
 * The draw that numbered the document, as long as any of its numbers still belong to it.
 * @param given the draw's texts before normalization
 */
function findDocumentDraw(
  state: SequenceState,
  draw: DocumentAndScope,
  given: DocumentAndScope,
): EarlierDraw | undefined {
  const { prefix, documentRef } = draw;
  const exact = state.documentDraw(prefix, documentRef) ?? findByOtherSpelling(state, draw, given);
  const record = currentRecord(state, draw, exact);
  if (record === undefined) return undefined;
  const earlier = toEarlierDraw(record);
  return isForgotten(state, draw, earlier) ? undefined : earlier;
}

/** Rejects a draw that asks for something other than what its document already has. */
function documentMismatch(state: SequenceState, draw: Draw, earlier: EarlierDraw): Refused | undefined {
  const { fingerprint, ranges } = earlier.record;
  const wanted = documentFingerprint(draw);
  if (fingerprint === wanted) return undefined;
  // The date may differ.
  const { size, scope } = parseFingerprint(fingerprint);
  if (size === parseFingerprint(wanted).size && isEqualScope(scope, draw)) return undefined;
  const span = { first: ranges.at(0)?.first ?? 0, last: ranges.at(-1)?.last ?? 0 };
  const numbers = rangeText(state, draw.prefix, earlier, span);
  return refused("IDEMPOTENCY_MISMATCH", "documentRef", "documentMismatch", { numbers });
}

/** The result that a retry for the document would get; undefined if it would draw. */
export function numbersOfDocument(
  state: SequenceState,
  { prefix, documentRef }: Pick<Draw, "prefix" | "documentRef">,
): Drawn | undefined {
  return findDocumentNumbers(state, {
    prefix,
    documentRef,
    scope: EMPTY_SCOPE,
    ...normalForms(EMPTY_SCOPE, documentRef),
  });
}

/**
 * Like `numbersOfDocument`, but uses the Unicode normal forms that came with the command. Apply must not compute them,
 * because the result can differ between Node.js versions.
 */
export function findDocumentNumbers(state: SequenceState, given: DocumentAndScope): Drawn | undefined {
  const { prefix } = given;
  const earlier = findDocumentDraw(state, { ...given, documentRef: normalizedDocument(given) }, given);
  if (earlier === undefined) return undefined;
  const { size } = parseFingerprint(earlier.record.fingerprint);
  return replay(state, { prefix, count: size === "" ? 1 : Number(size) }, earlier);
}
