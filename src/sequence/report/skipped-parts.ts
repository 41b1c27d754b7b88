import type { NumberRange } from "../state/series.js";
import { replaceSlots, type SlotRange, within } from "../state/slot-ranges.js";

/** Skipped slots that are a gap. */
export interface SkippedPart extends SlotRange {
  readonly isExpired?: true;
}

/** The reason of an expired part. Every other part has the reason of its record. */
export const EXPIRED_REASON = "the range expired before these numbers were used";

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
