import { type Refused, refused } from "../rejection.js";
import type { Draw } from "../state/draw-request.js";
import { documentFingerprint, type IdempotencyRecord, parseFingerprint } from "../state/idempotency-record.js";
import { EQUAL_TEXT_LEVEL, otherSpellings } from "../state/normalize.js";
import type { SequenceState } from "../state/state.js";
import {
  DOCUMENTS_KEEP_LEVEL,
  type DocumentAndScope,
  type EarlierDraw,
  isEqualScope,
  isForgotten,
  rangeText,
} from "./earlier-draw.js";

/**
 * The draw that numbered the document, as long as any of its numbers still belong to it.
 * @param given the draw's texts before normalization
 */
export function findDocumentDraw(
  state: SequenceState,
  draw: DocumentAndScope,
  given: DocumentAndScope,
  level: number,
): EarlierDraw | undefined {
  const { prefix, documentRef } = draw;
  const memo = state.documentDraw(prefix, documentRef) ?? findByOtherSpelling(state, draw, given, level);
  if (memo === undefined) return undefined;
  const earlier = { memo, request: parseFingerprint(memo.fingerprint) };
  return level >= DOCUMENTS_KEEP_LEVEL && isForgotten(state, draw, earlier, level) ? undefined : earlier;
}

/** Documents from before normalization are stored under the spelling of their first call. */
function findByOtherSpelling(
  state: SequenceState,
  { prefix, documentRef }: DocumentAndScope,
  given: DocumentAndScope,
  level: number,
): IdempotencyRecord | undefined {
  if (level < EQUAL_TEXT_LEVEL || state.sequence(prefix)?.ledger.hasEqualTexts === true) return undefined;
  for (const text of otherSpellings(documentRef, given.documentRef, given.decomposed?.documentRef)) {
    const memo = state.documentDraw(prefix, text);
    if (memo !== undefined) return memo;
  }
  return undefined;
}

/** Refuses a draw that asks for something other than what its document already has. */
export function documentMismatch(
  state: SequenceState,
  draw: Draw,
  earlier: EarlierDraw,
  level: number,
): Refused | undefined {
  const { fingerprint, ranges } = earlier.memo;
  const wanted = documentFingerprint(draw);
  if (fingerprint === wanted) return undefined;
  if (level < DOCUMENTS_KEEP_LEVEL) {
    const detail = `this document has its numbers from ${draw.prefix} already, and they were drawn with another request`;
    return refused("IDEMPOTENCY_MISMATCH", "documentRef", detail);
  }
  // The date may differ.
  const { size, scope } = parseFingerprint(fingerprint);
  if (size === parseFingerprint(wanted).size && isEqualScope(scope, draw)) return undefined;
  const span = { first: ranges.at(0)?.first ?? 0, last: ranges.at(-1)?.last ?? 0 };
  const numbers = rangeText(state, draw.prefix, earlier, span);
  const detail = `this document has ${numbers} already, drawn for another count, site, partition or type`;
  return refused("IDEMPOTENCY_MISMATCH", "documentRef", detail);
}
