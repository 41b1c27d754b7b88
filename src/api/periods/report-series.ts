import { civilFromDays } from "../../sequence/definition/civil-date.js";
import { periodOf } from "../../sequence/definition/period.js";
import type { NumberRange } from "../../sequence/state/series.js";
import { placeFrom, type SlotRange, sizeOf } from "../../sequence/state/slot-ranges.js";
import type { DatedNumbers, ExportedRecord, SeriesName } from "../audit/by-document-date.js";
import type { PeriodRecords, SkippedRange } from "./report-records.js";

export interface PeriodRange extends SlotRange {
  readonly state: "in_use" | "void" | "released" | "reserved" | "skipped";
  /** The record that put the numbers in this state; undefined for numbers in use. */
  readonly cause: ExportedRecord | undefined;
  readonly freeAt?: number | undefined;
}

/** What one counter contributes to a period. */
export interface PeriodSeries extends SeriesName, NumberRange {
  /** The counters drawn just before `first` and just after `last`. */
  readonly previous: number | undefined;
  readonly next: number | undefined;
  /** Ascending. */
  readonly ranges: readonly PeriodRange[];
  /** Numbers of other periods between `first` and `last`. */
  readonly foreign: readonly DatedNumbers[];
}

/** @param now ms since the epoch: reservations that expired by then count as released */
export function* seriesOfPeriod(records: PeriodRecords, now: number): Generator<PeriodSeries> {
  for (const [key, { numbers, period, scopeKey, epoch }] of records.inside.series) {
    const [first, last] = [numbers.at(0)?.first, numbers.at(-1)?.last];
    if (first === undefined || last === undefined) continue;
    const others = records.outside.series.get(key)?.numbers ?? [];
    const [begin, end] = [placeFrom(others, first), placeFrom(others, last)];
    const ends = { period, first, last, previous: others[begin - 1]?.last, next: others[end]?.first };
    const skipped = (records.skipped.get(key) ?? []).filter((range) => isSkippedIn(records, ends, range));
    const ranges: PeriodRange[] = [
      ...numbers.map((range) => ({ ...range, state: stateOf(range, now) })),
      ...skipped.map((range) => ({ ...range, state: "skipped" as const })),
    ];
    ranges.sort((one, other) => one.first - other.first);
    yield { ...ends, scopeKey, epoch, ranges, foreign: others.slice(begin, end) };
  }
}

function stateOf({ isCancelled, freeAt, cause }: DatedNumbers, now: number): PeriodRange["state"] {
  if (freeAt !== undefined) return freeAt > now ? "reserved" : "released";
  if (!isCancelled) return "in_use";
  return cause?.["kind"] === "voided" ? "void" : "released";
}

/**
 * Skipped numbers have no date. A report explains all that lie between the previous number and its own last one. Those after its last one
 * are left to the next report, unless they were skipped during the period or the counter ends with it.
 */
function isSkippedIn(
  records: PeriodRecords,
  { period, previous = -1, last, next }: Pick<PeriodSeries, "period" | "previous" | "last" | "next">,
  { first, cause }: SkippedRange,
): boolean {
  if (first < last) return first > previous;
  if (next !== undefined && first > next) return false;
  const { days, definition } = records;
  return records.dayOf(cause["time"]) <= days.last || periodOf(civilFromDays(days.last + 1), definition) !== period;
}

export function countsOf(ranges: readonly PeriodRange[]) {
  const counts = { in_use: 0, void: 0, released: 0, reserved: 0, skipped: 0 };
  for (const range of ranges) counts[range.state] += countOf(range);
  return { total: counts.in_use + counts.void + counts.released + counts.reserved, ...counts };
}

/** A reset's record doesn't name the step, which may have changed since. */
export function countOf(range: SlotRange): number {
  return Math.floor(sizeOf(range));
}
