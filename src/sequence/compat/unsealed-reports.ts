import { propertiesOf } from "../../lib/properties.js";
import { civilFromDays } from "../definition/civil-date.js";
import type { Days } from "../definition/closed-periods.js";
import { type PeriodRule, periodOf } from "../definition/period.js";
import type { RecordDays } from "../report/calendar.js";
import type { PeriodRange, PeriodSeries } from "../report/figures.js";
import { NumbersByDate } from "../report/numbers-by-date.js";
import { type ExportedRecord, readRanges, seriesId } from "../report/records.js";
import { indexFrom, replaceAlignedSlots, sizeOf, within } from "../state/slot-ranges.js";

/**
 * Reproduces how old versions computed a report, so that their unsealed reports can still be verified. They applied the
 * newest settings to all records. They also assigned a skipped number to a month by the issued numbers around it, so it
 * could appear in two months or in none.
 */
export class UnsealedRules {
  readonly #dates: RecordDays;
  readonly #days: Days;
  readonly #outside: NumbersByDate;
  readonly #skipping: ExportedRecord[] = [];
  #settings: Readonly<Record<string, unknown>> = {};

  constructor(dates: RecordDays, days: Days) {
    this.#dates = dates;
    this.#days = days;
    this.#outside = new NumbersByDate((record) => {
      const day = dates.documentDay(record);
      return day < days.first ? "earlier" : day > days.last ? "later" : undefined;
    });
  }

  read(record: ExportedRecord): void {
    const { kind, skipped, filled, change } = record;
    this.#outside.read(record);
    if (kind === "reset" || skipped !== undefined || filled === true) this.#skipping.push(record);
    if (kind === "configured") this.#settings = { ...this.#settings, ...propertiesOf(change) };
    if (kind === "deleted") this.#settings = {};
  }

  /** Counts the numbers of other periods that lie between the first and the last. */
  otherPeriods(all: readonly PeriodSeries[]): Readonly<Record<string, number>> {
    const counts: Record<string, number> = { earlier: 0, later: 0 };
    for (const range of all.flatMap((series) => this.#neighbours(series).between)) {
      counts[range.group] = (counts[range.group] ?? 0) + Math.floor(sizeOf(range));
    }
    return counts;
  }

  /** Counts the numbers of an entry of `other_periods`; 0 if its first or last is no such number. */
  countOthers(entry: ExportedRecord): number {
    const bounds = { first: Number(entry["first_counter"]), last: Number(entry["last_counter"]) };
    const all = [...this.#outside.series.values()].filter(
      ({ name }) => seriesId({ ...name, epoch: 0 }) === seriesId(entry),
    );
    const counts = all.map(({ numbers }) => {
      const near = numbers.slice(indexFrom(numbers, bounds.first), indexFrom(numbers, bounds.last) + 1);
      const found = near.flatMap((range) => (range.group === entry["dated"] && within(range, bounds)) || []);
      const hasEnds = found.at(0)?.first === bounds.first && found.at(-1)?.last === bounds.last;
      return hasEnds ? found.reduce((sum, range) => sum + sizeOf(range), 0) : 0;
    });
    // An old report doesn't name the epoch, so accept any epoch whose count matches.
    return counts.find((count) => count === entry["count"]) ?? counts[0] ?? 0;
  }

  /**
   * Adds the skipped numbers that an old report counted for the period. Those below the period's last number count,
   * back to the previous period's last. Those between it and the next issued number only count if they were skipped
   * before the period ended, or if the series ends with the period.
   */
  withSkipped(all: readonly PeriodSeries[]): readonly PeriodSeries[] {
    const skipped = this.#skipped();
    const nextPeriod = periodOf(civilFromDays(this.#days.last + 1), this.#rule());
    return all.map((series) => {
      const { name, ranges } = series;
      const { previous = -1, next = Number.POSITIVE_INFINITY, last } = this.#neighbours(series);
      const own = (ranges.length === 0 ? [] : (skipped.get(seriesId(name)) ?? [])).filter(({ first, cause = {} }) => {
        if (first < last) return first > previous;
        return first <= next && (this.#dates.writtenOn(cause) <= this.#days.last || nextPeriod !== name.period);
      });
      return { name, ranges: [...ranges, ...own].sort((a, b) => a.first - b.first) };
    });
  }

  #neighbours({ name, ranges }: PeriodSeries) {
    const [first = 0, last = 0] = [ranges.at(0)?.first, ranges.at(-1)?.last];
    const others = this.#outside.series.get(seriesId(name))?.numbers ?? [];
    const [begin, end] = [indexFrom(others, first), indexFrom(others, last)];
    return { last, previous: others[begin - 1]?.last, next: others[end]?.first, between: others.slice(begin, end) };
  }

  #rule(): PeriodRule {
    const {
      reset_rule: resetRule = "never",
      fiscal_year_start: month = 1,
      fiscal_year_start_day: day = 1,
    } = this.#settings;
    return {
      resetRule: resetRule as PeriodRule["resetRule"],
      fiscalYearStart: Number(month),
      fiscalYearStartDay: Number(day),
    };
  }

  #skipped(): ReadonlyMap<string, readonly PeriodRange[]> {
    const all = new Map<string, PeriodRange[]>();
    for (const record of this.#skipping) {
      const isReset = record["kind"] === "reset";
      const step = Number((isReset ? this.#settings : record)["step"] ?? 1);
      const ranges = all.get(seriesId(record)) ?? [];
      const undone = isReset
        ? [{ first: Number(record["new_value"]) + step, last: Number.POSITIVE_INFINITY }]
        : readRanges(record);
      for (const range of undone) replaceAlignedSlots(ranges, range, undefined, () => false);
      for (const range of readRanges(record, "skipped", step)) {
        replaceAlignedSlots(ranges, range, { ...range, state: "skipped", cause: record }, () => false);
      }
      all.set(seriesId(record), ranges);
    }
    return all;
  }
}
