import { countUngranted } from "../definition/ranges.js";
import type { Imported } from "../result.js";
import { type SlotRange, sizeOf, within } from "../state/slot-ranges.js";

/**
 * Counts the numbers that an import leaves missing in one series: the slots that it skipped up to `last`, minus those
 * that its later commands filled. Slots outside the sequence's granted ranges don't count.
 */
export function countMissing(list: readonly Imported[], last: number): number {
  let missing = 0;
  let hole: SlotRange | undefined;
  for (const { skipped, ranges, repeated, definition } of list) {
    const { step } = definition;
    for (const range of repeated ? [] : ranges) {
      const filled = hole && within(hole, range);
      if (filled !== undefined) missing -= sizeOf(filled);
    }
    if (skipped === undefined) continue;
    hole = within({ ...skipped, step }, { first: 0, last });
    if (hole !== undefined) missing += sizeOf(hole) - countUngranted(definition.ranges, hole);
  }
  return missing;
}
