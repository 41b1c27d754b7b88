import type { IdempotencyRecord } from "../state/idempotency-record.js";
import { otherCases } from "../state/normalize.js";
import type { SequenceState } from "../state/state.js";
import { type DocumentAndScope, isForgotten, toEarlierDraw } from "./earlier-draw.js";

// Finds the idempotency record of a document. If the document's id is a UUID, there can be one record for each letter
// case: before level 12 each spelling drew its own numbers, and a document whose numbers were
// released or voided may draw again in another spelling.

/** The document's records, that of its exact spelling first. */
export function documentRecords(
  state: SequenceState,
  prefix: string,
  documentRef: string,
): readonly IdempotencyRecord[] {
  return [documentRef, ...otherCases(documentRef)].flatMap((text) => state.documentDraw(prefix, text) ?? []);
}

/**
 * The record that stands for the document: the first that still has numbers, or else the latest.
 * @param exact the record of the exact spelling
 */
export function currentRecord(
  state: SequenceState,
  draw: DocumentAndScope,
  exact: IdempotencyRecord | undefined,
): IdempotencyRecord | undefined {
  let current = exact;
  for (const text of otherCases(draw.documentRef, state.mayHaveCapitalUuids())) {
    const other = state.documentDraw(draw.prefix, text);
    if (other === undefined) continue;
    const hasNumbers = (record: IdempotencyRecord) => !isForgotten(state, draw, toEarlierDraw(record));
    if (current !== undefined && hasNumbers(current)) break;
    if (current === undefined || hasNumbers(other) || numberedIn(other) > numberedIn(current)) current = other;
  }
  return current;
}

/** The entry in which the document got the record's numbers. */
export function numberedIn({ confirmedIndex, place }: IdempotencyRecord): number {
  return confirmedIndex ?? place.index;
}
