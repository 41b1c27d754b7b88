import { type CivilDate, daysFromCivil, formatCivilDate, isSameDay } from "../../sequence/definition/civil-date.js";
import { ListError } from "../spreadsheet/errors.js";
import type { Line } from "../spreadsheet/rows.js";
import { localDayReader } from "./local-day.js";
import { DATE_ORDERS, type DateOrder, readWrittenDate, readWrittenTime, type WrittenDate } from "./parse-date.js";

const ORDER_NAMES: Readonly<Record<DateOrder, string>> = {
  dmy: "day, month, year",
  mdy: "month, day, year",
  ymd: "year, month, day",
};
/** The days that a spreadsheet counts from 1900 on: 1954 to 2119. */
const COUNTED_DAYS = /^[2-7]\d{4}(?:[.,]0*)?$/;
const MINUTES_PER_DAY = 1440;

interface Found {
  readonly date: WrittenDate;
  readonly line: Line;
}

/** Dates of one column: the order of day and month is one for all of them. */
export class DateColumn {
  readonly #found = new Map<string, Found>();
  /** What is no date, with its line. */
  readonly #others = new Map<string, Line>();

  /** @throws ListError for what is no date */
  add(text: string, line: Line): void {
    if (!this.addIfDate(text, line)) throw new ListError(notADate(text), line);
  }

  /** @returns false for what is no date, which is left out then */
  addIfDate(text: string, line: Line): boolean {
    if (text === "" || this.#found.has(text)) return true;
    if (this.#others.has(text)) return false;
    const date = readWrittenDate(text);
    if (Object.keys(date).length > 0) this.#found.set(text, { date, line });
    else this.#others.set(text, line);
    return this.#found.has(text);
  }

  /**
   * @param asked how days are written, where the user said it
   * @param timeZone the sequence's: a time that names its zone is of the day that it was there
   * @returns each text's day as YYYY-MM-DD
   * @throws ListError where the dates contradict each other, or may mean two things
   */
  days(asked: DateOrder | undefined, timeZone: string): ReadonlyMap<string, string> {
    const [other] = this.#others;
    if (this.#found.size === 0 && other !== undefined) throw new ListError(notADate(other[0]), other[1]);
    const order = asked ?? this.#order();
    const localDay = localDayReader(timeZone);
    // Many programs write a plain date as midnight in UTC.
    const hasTimes = [...this.#found.keys()].some((text) => (readWrittenTime(text)?.minutes ?? 0) > 0);
    const days = new Map([["", ""]]);
    for (const [text, { date, line }] of this.#found) {
      const day = date[order];
      if (day === undefined) throw new ListError(`${shown(text)} is no date written as ${ORDER_NAMES[order]}`, line);
      const time = hasTimes ? readWrittenTime(text) : undefined;
      if (time?.offsetMinutes === undefined) days.set(text, formatCivilDate(day));
      else
        days.set(text, localDay((daysFromCivil(day) * MINUTES_PER_DAY + time.minutes - time.offsetMinutes) * 60_000));
    }
    return days;
  }

  #order(): DateOrder {
    const found = [...this.#found];
    const fitting = DATE_ORDERS.filter((order) => found.every(([, { date }]) => date[order] !== undefined));
    if (fitting.length === 0) throw this.#contradiction();
    // Dates of one list lie close together: 25-12-31 is no day of 2031 if all others are of 2001 to 2030.
    const years = new Map(
      fitting.map((order) => [order, new Set(found.map(([, { date }]) => date[order]?.year)).size]),
    );
    const fewest = Math.min(...years.values());
    const [order = "dmy", ...others] = fitting.filter((one) => years.get(one) === fewest);
    for (const [text, { date, line }] of found) {
      const other = others.find((one) => !isSameDay(date[order] as CivilDate, date[one]));
      if (other === undefined) continue;
      const choices = [order, other].map((one) => `--date-order ${one} (${formatCivilDate(date[one] as CivilDate)})`);
      throw new ListError(
        `${shown(text)} may be two days, and no other date of the list tells which: say ${choices.join(" or ")}`,
        line,
      );
    }
    return order;
  }

  #contradiction(): ListError {
    const found = [...this.#found];
    const [text, first] = found.find(([, { date }]) => date.dmy === undefined) ?? ["", undefined];
    const [other, second] = found.find(([, { date }]) => date.mdy === undefined) ?? ["", undefined];
    const lines = `line ${first?.line} has ${shown(text)}, and line ${second?.line} ${shown(other)}`;
    return new ListError(`the dates are written in different orders: ${lines}`);
  }
}

function notADate(text: string): string {
  if (!COUNTED_DAYS.test(text)) return `${shown(text)} is no date; expected one such as 2025-12-31`;
  return `${shown(text)} is how a spreadsheet counts days: format the column as a date, and save the list again`;
}

function shown(text: string): string {
  return JSON.stringify(text.slice(0, 40));
}
