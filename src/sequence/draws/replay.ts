import type { CommandContext } from "../apply-context.js";
import { EMPTY_SCOPE } from "../definition/template/template.js";
import type { Refused } from "../rejection.js";
import type { Draw, Drawn } from "../state/draw-request.js";
import { askedFor, documentFingerprint, keyFingerprint, memoOf } from "../state/idempotency-record.js";
import { equalDocument, normalForms } from "../state/normalize.js";
import type { SequenceState } from "../state/state.js";
import { documentDraw, documentMismatch } from "./document-draw.js";
import { type Earlier, endedInPart, type Named, replay } from "./earlier-draw.js";
import { ONE_CALL_LEVEL, rememberUnderKey, usedOtherwise } from "./idempotency-keys.js";
import { callOf, drawUnderKey, isSameRequest } from "./idempotent-call.js";
import { advanceLane, drawInLane, type LaneDraw, lateTurn } from "./lanes.js";

/** A draw that may be a retry. */
interface Attempt {
  readonly draw: Draw;
  /** The same with its texts as they came. */
  readonly given: Draw;
  /** undefined: its key is not numbered. */
  readonly lane: LaneDraw | undefined;
}

/**
 * Answers a draw that was made before: with the first answer, or with a refusal if that cannot be given. The key
 * decides first, then the document. undefined: the draw is new.
 */
export function repeatedDraw(
  state: SequenceState,
  attempt: Attempt,
  context: CommandContext,
): Drawn | Refused | undefined {
  const { draw, given, lane } = attempt;
  const document = draw.documentRef === "" ? undefined : documentDraw(state, draw, given, context.level);
  const keyed = findByKey(state, attempt, context, document);
  if (keyed !== undefined) return answerByKey(state, attempt, keyed, context.level);
  if (document !== undefined) return answerByDocument(state, attempt, document, context);
  return lane && lateTurn(lane);
}

function findByKey(
  state: SequenceState,
  { draw, given, lane }: Attempt,
  context: CommandContext,
  document: Earlier | undefined,
): Earlier | undefined {
  if (draw.idempotencyKey === "") return undefined;
  if (lane !== undefined) {
    const newest = drawInLane(state, draw, lane);
    if (newest !== undefined || !lane.mayPredateLanes) return newest;
  }
  return drawUnderKey(state, draw, given, context, document);
}

function answerByKey(state: SequenceState, { draw, given }: Attempt, earlier: Earlier, level: number): Drawn | Refused {
  const mismatch = isSameRequest(earlier.memo, draw, given) ? undefined : usedOtherwise(level);
  // From this level on the key may stand for a release, which has no drawn numbers to check.
  if (mismatch !== undefined && level >= ONE_CALL_LEVEL) return mismatch;
  return endedInPart(state, draw.prefix, earlier, "idempotencyKey") ?? mismatch ?? replay(state, draw, earlier);
}

function answerByDocument(
  state: SequenceState,
  { draw, lane }: Attempt,
  earlier: Earlier,
  context: CommandContext,
): Drawn | Refused {
  const problem =
    documentMismatch(state, draw, earlier, context.level) ?? endedInPart(state, draw.prefix, earlier, "documentRef");
  if (problem !== undefined) return problem;
  // At the limit of keys this one is dropped, and the document still answers.
  if (draw.idempotencyKey !== "" && lane === undefined) {
    rememberUnderKey(state, callOf(draw), { ...earlier.memo, fingerprint: keyFingerprint(draw) }, context);
  }
  return replay(state, draw, earlier);
}

/** Stores a new draw under its key and for its document, where it has them. */
export function rememberDraw(
  state: SequenceState,
  { draw, lane }: Attempt,
  drawn: Drawn,
  context: CommandContext,
): void {
  if (lane !== undefined) advanceLane(state, lane, draw, drawn, context);
  else if (draw.idempotencyKey !== "") {
    rememberUnderKey(state, callOf(draw), memoOf(keyFingerprint(draw), drawn, context), context);
  }
  if (draw.documentRef !== "") {
    state.putDocumentDraw(draw.prefix, draw.documentRef, memoOf(documentFingerprint(draw), drawn, context));
  }
}

/** What a repeated draw for the document would be answered with; undefined if it would draw. */
export function numbersOfDocument(
  state: SequenceState,
  { prefix, documentRef }: Pick<Draw, "prefix" | "documentRef">,
  level: number,
): Drawn | undefined {
  return numbersOf(state, { prefix, documentRef, scope: EMPTY_SCOPE, ...normalForms(EMPTY_SCOPE, documentRef) }, level);
}

/** The same for apply, which composes no texts by itself. */
export function numbersOf(state: SequenceState, given: Named, level: number): Drawn | undefined {
  const { prefix } = given;
  const earlier = documentDraw(state, { ...given, documentRef: equalDocument(given, level) }, given, level);
  if (earlier === undefined) return undefined;
  const { size } = askedFor(earlier.memo.fingerprint);
  return replay(state, { prefix, count: size === "" ? 1 : Number(size) }, earlier);
}
