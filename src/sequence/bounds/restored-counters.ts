import { BEFORE_ALL_DAYS, type Extent, type Ledger, NOTHING_ISSUED, recordReach } from "../state/ledger.js";
import { NO_FLOOR, type Series } from "../state/series.js";
import type { SequenceState } from "../state/state.js";
import { owesRestoreSkip } from "./skips.js";

// A restore's skip counts as issued for floors, earlier formats and maximums. But it is no reset, and no proof that
// Folio has issued numbers beyond one. So a change carries counters over as if the skip hadn't happened.
//
// Take a counter that was reset to 470. A lost change of format and reset rule carried it over, and the lost draws got
// 471 to 480. A restore with a distance of 100 moves the old counter to 570. When the change is made again, it carries
// 470 again, and the new series skips the distance from there to 571. That must also work if clients have drawn in the
// meantime, so until the skipping ends, changes see the counters as they were at the restore. Such a change
// also carries the 570 (carry-over.ts), so the new series begins at 671.

const NO_EXTENT: Extent = { highest: NOTHING_ISSUED, latestDay: BEFORE_ALL_DAYS };

/** How far Folio is known to have issued numbers. If in doubt it is too low, which only keeps a counter carried. */
export function issuedExtent(state: SequenceState, ledger: Ledger): Extent {
  if (!owesRestoreSkip(state, ledger.prefix, undefined)) return ledger.unskipped ?? ledger;
  const isNewer = ledger.createdIndex >= (state.restore()?.skips[0]?.since ?? 0);
  return ledger.atRestore ?? (isNewer ? ledger : NO_EXTENT);
}

/** Tells the ledger that a restore has skipped up to `last`, for days up to `day`. */
export function recordSkip(state: SequenceState, ledger: Ledger, skip: { last: number; day: number }): void {
  const [unskipped, atRestore] = [copyOf(ledger.unskipped ?? ledger), copyOf(issuedExtent(state, ledger))];
  recordReach(ledger, skip);
  Object.assign(ledger, { unskipped, atRestore });
}

function copyOf({ highest, latestDay }: Extent): Extent {
  return { highest, latestDay };
}

/**
 * Where a reset had left a counter that a restore has since moved; NO_FLOOR if no reset held it. undefined if the
 * series' own counter decides what is carried over.
 */
export function resetBelowSkip(state: SequenceState, series: Series): number | undefined {
  const { prefix, current, guard, run, firstAfterRestore, resetBeforeSkip } = series;
  // A skip raises the guard with the counter, so a counter above its guard has been reset since.
  if (firstAfterRestore === undefined || current > guard) return undefined;
  if (current === run?.last) return owesRestoreSkip(state, prefix, undefined) ? resetBeforeSkip : undefined;
  // Older levels only recorded where the latest skip began.
  return resetBeforeSkip ?? (firstAfterRestore - 1 === run?.last ? NO_FLOOR : firstAfterRestore - 1);
}

/** The value of `resetBeforeSkip` for a series that a restore is about to move. */
export function resetToRemember(state: SequenceState, ledger: Ledger, series: Series | undefined): number {
  if (series === undefined) return NO_FLOOR;
  const isHeld =
    series.current !== series.run?.last || lastSkippedDay(state, series) > (ledger.unskipped ?? ledger).latestDay;
  return resetBelowSkip(state, series) ?? (isHeld ? series.current : NO_FLOOR);
}

/** The latest day on which the series' counter skipped slots. */
export function lastSkippedDay(state: SequenceState, series: Series): number {
  const skipped = state.dates.skipped(series).filter(({ first }) => first <= series.current);
  return skipped.reduce((latest, { day }) => Math.max(latest, day), BEFORE_ALL_DAYS);
}
