import type { CommandContext } from "../apply-context.js";
import { EMPTY_SCOPE } from "../definition/template/template.js";
import type { Refused } from "../rejection.js";
import type { Draw, Drawn } from "../state/draw-request.js";
import {
  documentFingerprint,
  keyFingerprint,
  parseFingerprint,
  toIdempotencyRecord,
} from "../state/idempotency-record.js";
import { normalForms, normalizedDocument } from "../state/normalize.js";
import type { SequenceState } from "../state/state.js";
import { documentMismatch, findDocumentDraw } from "./document-draw.js";
import { type DocumentAndScope, type EarlierDraw, partlyEndedProblem, replay } from "./earlier-draw.js";
import { KEY_PER_CALL_LEVEL, keyMismatch, rememberUnderKey } from "./idempotency-keys.js";
import { findDrawByKey, isSameRequest, toKeyedCall } from "./idempotent-call.js";
import { advanceLane, findDrawInLane, type LaneDraw, staleTurnProblem } from "./lanes.js";

/** A draw that may be a retry. */
interface Attempt {
  readonly draw: Draw;
  /** The draw before normalization. */
  readonly given: Draw;
  /** undefined: its key is not numbered. */
  readonly lane: LaneDraw | undefined;
}

/**
 * Handles a retry: returns the first result, or a refusal if that can't be repeated. The key decides first, then the
 * document.
 * @returns undefined if the draw is new
 */
export function replayIfRetry(
  state: SequenceState,
  attempt: Attempt,
  context: CommandContext,
): Drawn | Refused | undefined {
  const { draw, given, lane } = attempt;
  const document = draw.documentRef === "" ? undefined : findDocumentDraw(state, draw, given, context.level);
  const keyed = findByKey(state, attempt, context, document);
  if (keyed !== undefined) return replayByKey(state, attempt, keyed, context.level);
  if (document !== undefined) return replayByDocument(state, attempt, document, context);
  return lane && staleTurnProblem(lane);
}

function findByKey(
  state: SequenceState,
  { draw, given, lane }: Attempt,
  context: CommandContext,
  document: EarlierDraw | undefined,
): EarlierDraw | undefined {
  if (draw.idempotencyKey === "") return undefined;
  if (lane !== undefined) {
    const newest = findDrawInLane(state, draw, lane, context.level);
    if (newest !== undefined || !lane.mayPredateLanes) return newest;
  }
  return findDrawByKey(state, draw, given, context, document);
}

function replayByKey(
  state: SequenceState,
  { draw, given }: Attempt,
  earlier: EarlierDraw,
  level: number,
): Drawn | Refused {
  const mismatch = isSameRequest(earlier.memo, draw, given) ? undefined : keyMismatch(level);
  // From this level on the key may stand for a release, which has no drawn numbers to check.
  if (mismatch !== undefined && level >= KEY_PER_CALL_LEVEL) return mismatch;
  return partlyEndedProblem(state, draw.prefix, earlier, "idempotencyKey") ?? mismatch ?? replay(state, draw, earlier);
}

function replayByDocument(
  state: SequenceState,
  { draw, lane }: Attempt,
  earlier: EarlierDraw,
  context: CommandContext,
): Drawn | Refused {
  const problem =
    documentMismatch(state, draw, earlier, context.level) ??
    partlyEndedProblem(state, draw.prefix, earlier, "documentRef");
  if (problem !== undefined) return problem;
  // At the limit of keys this one is dropped, and the document still answers.
  if (draw.idempotencyKey !== "" && lane === undefined) {
    rememberUnderKey(state, toKeyedCall(draw), { ...earlier.memo, fingerprint: keyFingerprint(draw) }, context);
  }
  return replay(state, draw, earlier);
}

/** Stores a new draw under its key and its document, if it has them. */
export function rememberDraw(
  state: SequenceState,
  { draw, lane }: Attempt,
  drawn: Drawn,
  context: CommandContext,
): void {
  if (lane !== undefined) advanceLane(state, lane, draw, drawn, context);
  else if (draw.idempotencyKey !== "") {
    rememberUnderKey(state, toKeyedCall(draw), toIdempotencyRecord(keyFingerprint(draw), drawn, context), context);
  }
  if (draw.documentRef !== "") {
    state.putDocumentDraw(
      draw.prefix,
      draw.documentRef,
      toIdempotencyRecord(documentFingerprint(draw), drawn, context),
    );
  }
}

/** The result that a retry for the document would get; undefined if it would draw. */
export function numbersOfDocument(
  state: SequenceState,
  { prefix, documentRef }: Pick<Draw, "prefix" | "documentRef">,
  level: number,
): Drawn | undefined {
  return findDocumentNumbers(
    state,
    { prefix, documentRef, scope: EMPTY_SCOPE, ...normalForms(EMPTY_SCOPE, documentRef) },
    level,
  );
}

/** Like `numbersOfDocument`, for apply, which must not normalize Unicode itself. */
export function findDocumentNumbers(state: SequenceState, given: DocumentAndScope, level: number): Drawn | undefined {
  const { prefix } = given;
  const earlier = findDocumentDraw(state, { ...given, documentRef: normalizedDocument(given, level) }, given, level);
  if (earlier === undefined) return undefined;
  const { size } = parseFingerprint(earlier.memo.fingerprint);
  return replay(state, { prefix, count: size === "" ? 1 : Number(size) }, earlier);
}
