import { type Days, includesDay } from "../definition/closed-periods.js";
import { sizeOf } from "../state/slot-ranges.js";
import { type Calendar, RecordDays } from "./calendar.js";
import { type DatedSeries, NumbersByDate, stateAt } from "./numbers-by-date.js";
import { monthText } from "./records.js";

/** One series' numbers whose documents are dated in one month. */
export interface MonthCount {
  readonly month: string;
  readonly first_counter: number;
  last_counter: number;
  total: number;
  cancelled: number;
  reserved: number;
}

/** Returns a reader of a sequence's records, which groups the numbers that are dated in `days` by their month. */
export function numbersByMonth(calendars: readonly Calendar[], days: Days): NumbersByDate {
  const dates = new RecordDays(calendars);
  return new NumbersByDate((record) => {
    const day = dates.documentDay(record);
    return includesDay(days, day) ? monthText(day) : undefined;
  });
}

/** Counts a series' numbers by document month, with the same rules as a period's report, so that the two agree. */
export function countByMonth({ numbers }: DatedSeries, now: number) {
  const months = new Map<string, MonthCount>();
  for (const range of numbers) {
    const state = stateAt(range, now);

    const { group: month, first, last } = range;
    const count = months.get(month) ?? {
      month,
      first_counter: first,
      last_counter: last,
      total: 0,
      cancelled: 0,
      reserved: 0,
    };
    count.total += sizeOf(range);
    if (state !== "in_use") count[state === "reserved" ? "reserved" : "cancelled"] += sizeOf(range);
    count.last_counter = last;
    months.set(month, count);
  }
  return months.values();
}
