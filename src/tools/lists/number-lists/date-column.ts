import { type CivilDate, daysFromCivil, formatCivilDate } from "../../../sequence/definition/civil-date.js";
import { localDayReader } from "../../api-calls/local-day.js";
import { ListError } from "../spreadsheet/errors.js";
import type { Line } from "../spreadsheet/rows.js";
import { DATE_ORDERS, type DateOrder, readWrittenDate, readWrittenTime, type WrittenDate } from "./parse-date.js";
import { ListQuestion } from "./question.js";

const ORDER_NAMES: Readonly<Record<DateOrder, string>> = {
  dmy: "day, month, year",
  mdy: "month, day, year",
  ymd: "year, month, day",
};
/** A spreadsheet's serial date, in days since 1900, for 1954 to 2119. */
const SERIAL_DATE = /^[2-7]\d{4}(?:[.,]0*)?$/;
const MINUTES_PER_DAY = 1440;
/** Other calendars write dates like ours, but their years are at least 56 ahead, or centuries behind. */
const FIRST_YEAR = 1900;
const YEARS_AHEAD_MAX = 50;

/** What programs write for "no date": day zero of their calendar, or the first day that they can store. */
const NO_DATES: ReadonlySet<string> = new Set([
  // .NET and Go, and SQL Server.
  "0001-01-01",
  "1753-01-01",
  // Day zero of Access, SQL Server and spreadsheets. Excel shows SQL Server's as 2 January.
  "1899-12-30",
  "1899-12-31",
  "1900-01-01",
  "1900-01-02",
  "1904-01-01",
  // Unix time 0, also as it is written west of UTC.
  "1970-01-01",
  "1969-12-31",
]);
/** 0000-00-00 and 9999-12-31, in any order. Neither can be parsed as a date. */
const OUT_OF_RANGE = /^(?:0+[-/.]0+[-/.]0+|9999[-/.]12[-/.]31|(?:12[-/.]31|31[-/.]12)[-/.]9999)(?:$|[T\s])/;

/** Whether the text only stands for a missing date, whatever its time of day. */
export function meansNoDate(text: string, date = readWrittenDate(text)): boolean {
  return OUT_OF_RANGE.test(text) || Object.values(date).some((day) => NO_DATES.has(formatCivilDate(day)));
}

interface Found {
  readonly date: WrittenDate;
  readonly line: Line;
}

/** A column's dates in one order of day and month: the day of each text, as YYYY-MM-DD. */
export type DateReading = ReadonlyMap<string, string>;

/** A column's dates fit several orders of day and month. */
export class AmbiguousDates extends ListQuestion {
  constructor(
    readonly example: string,
    readonly readings: readonly { readonly dateOrder: DateOrder; readonly day: string }[],
    line: Line,
  ) {
    const flags = readings.map(({ dateOrder, day }) => `--date-order ${dateOrder} (${day})`);
    const choices = readings.map(({ dateOrder, day }) => ({
      label: `${day} (${ORDER_NAMES[dateOrder]})`,
      answer: { dateOrder },
    }));
    super(
      `${example} is an ambiguous date, and no other date in the list shows whether the day or the month comes first: pass ${flags.join(" or ")}`,
      { text: `Which date is ${example}?`, choices },
      line,
    );
  }
}

/** Collects a column's dates, which all share one order of day and month. */
export class DateColumn {
  readonly #found = new Map<string, Found>();
  /** The texts that aren't dates, with their first line. */
  readonly #others = new Map<string, Line>();
  readonly #lastYear = new Date().getUTCFullYear() + YEARS_AHEAD_MAX;

  /** @throws ListError if the text is not a date */
  add(text: string, line: Line): void {
    if (!this.addIfDate(text, line)) throw new ListError(notADate(text), line);
  }

  /** @returns false if the text is not a date, which is then left out */
  addIfDate(text: string, line: Line): boolean {
    if (text === "" || this.#found.has(text)) return true;
    if (this.#others.has(text)) return false;
    const date = readWrittenDate(text);
    if (Object.keys(date).length > 0 && !meansNoDate(text, date)) this.#found.set(text, { date, line });
    else this.#others.set(text, line);
    return this.#found.has(text);
  }

  /**
   * @param given the order of day and month, if the user gave it
   * @param timeZone the sequence's; a timestamp with a zone is converted to this zone's date
   * @param likely the orders that fit the list's other dates too
   * @throws ListError if the dates contradict each other; AmbiguousDates
   */
  days(given: DateOrder | undefined, timeZone: string, likely: readonly DateOrder[] = []): DateReading {
    const other = this.#found.size === 0 ? [...this.#others].find(([text]) => !meansNoDate(text)) : undefined;
    if (other !== undefined) throw new ListError(notADate(other[0]), other[1]);
    const order = given ?? this.#order(likely);
    const localDay = localDayReader(timeZone);
    // Many programs write a plain date as midnight in UTC. Converting that to a zone west of UTC would give the day
    // before, so only convert if some cell has a time other than midnight.
    const hasTimes = [...this.#found.keys()].some((text) => (readWrittenTime(text)?.minutes ?? 0) > 0);
    const days = new Map([["", ""]]);
    for (const [text, { date, line }] of this.#found) {
      const day = date[order];
      if (day === undefined)
        throw new ListError(`${quoted(text)} is not a date written as ${ORDER_NAMES[order]}`, line);
      const time = hasTimes ? readWrittenTime(text) : undefined;
      if (time?.offsetMinutes === undefined) days.set(text, formatCivilDate(day));
      else
        days.set(text, localDay((daysFromCivil(day) * MINUTES_PER_DAY + time.minutes - time.offsetMinutes) * 60_000));
    }
    return days;
  }

  /** Whether a reading gives this timestamp another day than the one that is written in it. */
  isMoved(text: string, reading: DateReading): boolean {
    const written = this.#found.get(text)?.date;
    return written !== undefined && !Object.values(written).some((day) => formatCivilDate(day) === reading.get(text));
  }

  /** The error for a date whose year no document can have, in any order of day and month. */
  wrongYear(text: string, line: Line): ListError | undefined {
    const written = this.#found.get(text)?.date;
    if (written === undefined) return undefined;
    if (Object.values(written).some(({ year }) => year >= FIRST_YEAR && year <= this.#lastYear)) return undefined;
    const expected = `expected a Gregorian year from ${FIRST_YEAR} to ${this.#lastYear}`;
    return new ListError(`${quoted(text)} is a typo, or from another calendar: ${expected}`, line);
  }

  #order(likely: readonly DateOrder[]): DateOrder {
    const found = [...this.#found];
    const possible = DATE_ORDERS.filter((order) => found.every(([, { date }]) => date[order] !== undefined));
    if (possible.length === 0) throw this.#contradiction();
    const agreed = possible.filter((order) => likely.includes(order));
    const fitting = this.#plausible(agreed.length > 0 ? agreed : possible);
    const [order = "dmy"] = fitting;
    // Ask about the date with the most different readings, so that one answer determines the order.
    const distinctDays = ({ date }: Found) =>
      new Set(fitting.map((candidate) => formatCivilDate(date[candidate] as CivilDate))).size;
    for (const days of [3, 2]) {
      const ambiguous = found.find(([, one]) => distinctDays(one) === days);
      if (ambiguous === undefined) continue;
      const [text, { date, line }] = ambiguous;
      const readings = fitting.map((dateOrder) => ({ dateOrder, day: formatCivilDate(date[dateOrder] as CivilDate) }));
      throw new AmbiguousDates(quoted(text), readings, line);
    }
    return order;
  }

  /** Drops implausible orders, unless no other is left. */
  #plausible(orders: readonly DateOrder[]): readonly DateOrder[] {
    const dates = [...this.#found.values()].map(({ date }) => date);
    const years = (order: DateOrder) => dates.map((date) => date[order]?.year ?? 0);
    const firstYear = (order: DateOrder) => years(order).reduce((a, b) => Math.min(a, b), Number.POSITIVE_INFINITY);
    // Drop the orders that put a date beyond next year, such as reading 31-12-25 as 25 December 2031.
    const nextYear = new Date().getUTCFullYear() + 1;
    const past = orders.filter((order) => years(order).every((year) => year <= nextYear));
    const [other = "ymd"] = past;
    // Dates with dots or slashes rarely start with the year. Only keep that reading if it gives later years than the
    // other.
    const isRare = other !== "ymd" && ![...this.#found.keys()].some((text) => /^\d\d\s*-/.test(text));
    if (isRare && firstYear("ymd") <= firstYear(other)) return past.filter((order) => order !== "ymd");
    return past.length > 0 ? past : orders;
  }

  #contradiction(): ListError {
    const found = [...this.#found];
    const [text, first] = found.find(([, { date }]) => date.dmy === undefined) ?? ["", undefined];
    const [other, second] = found.find(([, { date }]) => date.mdy === undefined) ?? ["", undefined];
    const lines = `line ${first?.line} has ${quoted(text)}, and line ${second?.line} has ${quoted(other)}`;
    return new ListError(`the dates mix day-first and month-first formats: ${lines}`);
  }
}

function notADate(text: string): string {
  if (meansNoDate(text)) return `${quoted(text)} stands for a missing date; expected the document's date`;
  if (!SERIAL_DATE.test(text)) return `${quoted(text)} is not a valid date (example: 2025-12-31)`;
  return `${quoted(text)} looks like a spreadsheet's serial date: format the column as a date, and save the list again`;
}

function quoted(text: string): string {
  return JSON.stringify(text.slice(0, 40));
}
