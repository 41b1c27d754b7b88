import type { Closing, Days } from "../definition/closed-periods.js";
import type { Series } from "./series.js";
import type { SlotRange } from "./slot-ranges.js";
import type { MarkedState } from "./slot-states.js";

/** What is stored about slots that changed after their first draw. */

/** A command's position in the log. Index 0 stands for a slot's first draw, which its index row identifies. */
export interface ChangePosition {
  readonly index: number;
  readonly ordinal: number;
}

/** The state of slots that changed after their first draw. A drawn slot without a mark is issued. */
export interface SlotMark extends SlotRange {
  readonly state: MarkedState;
  /** The command that drew them for their current holder. */
  readonly drawnBy: ChangePosition;
  /** The command that changed them last; its record names the one before, and so on to the first. */
  readonly change: ChangePosition;
  /** For reserved slots: the steady time at which they expire, ms. */
  readonly freeAt: number;
}

/** Slots, and the command that had changed them before the current one. */
export interface LastChange extends ChangePosition {
  readonly first: number;
  readonly last: number;
}

/** Numbers that are released, or will be when their reservation expires. Expiry therefore needs no sweep. */
export interface PoolRange extends SlotRange {
  /** The steady time at which they become free, ms; 0: now. */
  readonly freeAt: number;
  /** They become a gap instead, because the gap policy was `keep` when they were reserved. */
  readonly stays: boolean;
  /** The date that they were drawn for, in days since 1970-01-01; absent: unknown. */
  readonly day?: number | undefined;
}

/** The reusable numbers of one epoch of a series, ascending. Changed in place by apply. */
export interface Pool {
  readonly ranges: PoolRange[];
  /** A cache of where the search for free ranges can start; undefined: at the first. */
  earliest: EarliestFree | undefined;
  /** A cache: it has no torn ranges (slots/pool.ts). */
  isRepaired?: boolean;
}

/** No reusable range that ends below the counter is free before this steady time, ms. */
export interface EarliestFree {
  readonly counter: number;
  readonly until: number;
  /** The cache is only valid for these closings and days. */
  readonly closings: readonly Closing[];
  readonly days: Days;
}

/** A number's date after a correction, in days since 1970-01-01. It no longer applies once the number is drawn again. */
export interface CorrectedDate {
  readonly day: number;
  readonly drawnBy: ChangePosition;
}

/** The day that skipped slots count for, in days since 1970-01-01. */
export interface SkippedDay extends SlotRange {
  readonly day: number;
  /** They were in none of the definition's ranges, so they are no gap. */
  readonly isUngranted?: boolean | undefined;
  /** The command that added their range below the counter. */
  readonly addedBy?: ChangePosition | undefined;
}

/** The stored days of one epoch's slots (slots/slot-dates.ts). */
export interface SlotDates {
  /** Notes that the current command changes slots of this day; undefined: of an unknown day. Reports find the command by it. */
  touch(day: number | undefined): void;
  corrected(series: Series, counter: number): CorrectedDate | undefined;
  putCorrected(series: Series, counter: number, date: CorrectedDate): void;
  /** Ascending. Put them after changing them. */
  skipped(series: Series): SkippedDay[];
  putSkipped(series: Series, ranges: SkippedDay[]): void;
}
