import type { NumberRange } from "../state/series.js";
import { replaceSlots, type SlotRange, within } from "../state/slot-ranges.js";

/** Skipped slots that are a gap. */
export interface SkippedPart extends SlotRange {
  readonly isExpired?: true;
}

/** The reason of an expired part. Every other part has the reason of its record. */
export const EXPIRED_REASON = "the range expired before these numbers were used";

/** Slots that one record skipped, and the newest explanation that they got since. */
export interface Explainable<Record> extends SlotRange {
  readonly record: Record | undefined;
  readonly explanation?: Record;
}

/** Gives the skipped slots within `bounds` a new explanation. @returns whether there are any */
export function explainSkipped<Record>(
  skipped: Explainable<Record>[],
  bounds: NumberRange,
  explanation: Record,
): boolean {
  const areAlike = (a: Explainable<Record>, b: Explainable<Record>) =>
    a.record === b.record && a.explanation === explanation && b.explanation === explanation;
  const found = replaceSlots(skipped, bounds, undefined, () => false);
  for (const slots of found) replaceSlots(skipped, slots, { ...slots, explanation }, areAlike);
  return found.length > 0;
}

/** Splits the slots that a record skipped by their reasons, and leaves out those that were never granted. */
export function skippedParts(
  skipped: SlotRange,
  { notGranted = [], expired = [] }: { readonly [Name in "notGranted" | "expired"]?: readonly NumberRange[] },
): readonly SkippedPart[] {
  const parts: SkippedPart[] = [skipped];
  for (const range of notGranted) replaceSlots(parts, range, undefined, () => false);
  for (const range of expired) {
    const part = within(skipped, range);
    if (part !== undefined) replaceSlots(parts, part, { ...part, isExpired: true }, () => false);
  }
  return parts;
}
