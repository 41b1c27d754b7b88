import { InvalidArgumentError } from "commander";
import {
  type CivilDate,
  civilFromDays,
  daysFromCivil,
  formatCivilDate,
  isCivilDate,
} from "../../sequence/definition/civil-date.js";

/**
 * Parses days and times as people type them. Ambiguous input is rejected, naming both readings. A time with a zone goes
 * to the server unchanged; anything else is in this machine's time zone.
 */

const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"] as const;
const RELATIVE = new Map([
  ["yesterday", -1],
  ["today", 0],
  ["tomorrow", 1],
]);
const YEAR_FIRST = /^(\d{4})([-/.]?)(\d{2})\2(\d{2})$/;
const YEAR_LAST = /^(\d{1,2})([-/.]) ?(\d{1,2})\2 ?(\d{4})$/;
const DAY_AND_NAME = /^(\d{1,2})\.? ([a-z]{3,9})\.?,? (\d{4})$/;
const NAME_AND_DAY = /^([a-z]{3,9})\.? (\d{1,2}),? (\d{4})$/;
const WITH_TIME = /^(.+?)(?:t| +)(\d{1,2}):(\d{2})(?::(\d{2}))?$/;
const WITH_ZONE = /^\d{4}-\d{2}-\d{2}t.*(?:z|[+-]\d{2}:\d{2})$/;
/** A period as the API names it, including 2026-Q4 and 2026-W47, or "" for none. */
const PERIOD = /^(?:\d{4}(?:-[QW]?\d{1,2}(?:-\d{2})?)?)?$/;
const MONTH_AND_YEAR = /^(\d{1,2}|[a-z]{3,9})(?:[./ -]+(\d{4}))?$/;

const DAY_EXPECTED = "Expected a date such as 2026-12-18, 18.12.2026 or 18/12/2026, or yesterday, today or tomorrow.";

const PERIOD_EXPECTED = "Expected a period such as 2026-11, November 2026, 2026, 2026-Q4, 2026-W47 or 2026-11-20.";

/** @returns YYYY-MM-DD */
export function day(text: string): string {
  return formatCivilDate(parseDay(text));
}

/** The start of the given day or time, in RFC 3339. */
export function from(text: string): string {
  return instant(text, 0);
}

/** The end of a range, in RFC 3339. A day without a time is included in full. */
export function until(text: string): string {
  return instant(text, 1);
}

/** Parses a period into the API's form: 2026, 2026-12 or 2026-12-18. */
export function period(text: string): string {
  if (PERIOD.test(text)) return text;
  const [, word = "", year] = MONTH_AND_YEAR.exec(plain(text)) ?? [];
  const month = /^\d/.test(word) ? Number(word) : MONTHS.findIndex((short) => word.startsWith(short)) + 1;
  if (month < 1 || month > 12) {
    if (RELATIVE.has(plain(text)) || possibleDates(plain(text)).length > 0) return day(text);
    throw new InvalidArgumentError(PERIOD_EXPECTED);
  }
  const padded = String(month).padStart(2, "0");
  if (year !== undefined) return `${year}-${padded}`;
  // Closing the wrong year's month can be permanent, so the year isn't guessed.
  const now = today();
  throw new InvalidArgumentError(`Add the year, as in ${month > now.month ? now.year - 1 : now.year}-${padded}.`);
}

function instant(text: string, dayOffset: 0 | 1): string {
  const written = plain(text);
  if (WITH_ZONE.test(written)) return text.trim();
  const [, date = written, hours, minutes, seconds = "0"] = WITH_TIME.exec(written) ?? [];
  const { year, month, day } = parseDay(date);
  if (hours === undefined) return local(year, month, day + dayOffset);
  if (Number(hours) > 23 || Number(minutes) > 59 || Number(seconds) > 59) {
    throw new InvalidArgumentError("Expected a time such as 14:30 or 14:30:15.");
  }
  return local(year, month, day, Number(hours), Number(minutes), Number(seconds));
}

function local(year: number, month: number, day: number, ...time: number[]): string {
  const date = new Date(2000, 0, 1, ...time);
  // The Date constructor maps years below 100 to the 1900s.
  date.setFullYear(year, month - 1, day);
  return date.toISOString();
}

function plain(text: string): string {
  return text.trim().toLowerCase().replace(/\s+/g, " ");
}

function parseDay(text: string): CivilDate {
  const written = plain(text);
  const dayOffset = RELATIVE.get(written);
  if (dayOffset !== undefined) return civilFromDays(daysFromCivil(today()) + dayOffset);
  const readings = possibleDates(written);
  const [first, second] = readings.filter(isCivilDate);
  if (first === undefined) {
    throw new InvalidArgumentError(readings.length === 0 ? DAY_EXPECTED : `That date does not exist. ${DAY_EXPECTED}`);
  }
  if (second === undefined) return first;
  throw new InvalidArgumentError(`The date is ambiguous: use ${formatCivilDate(first)} or ${formatCivilDate(second)}.`);
}

function today(): CivilDate {
  const now = new Date();
  return { year: now.getFullYear(), month: now.getMonth() + 1, day: now.getDate() };
}

/** Every possible reading of a date, including days that don't exist. */
function possibleDates(text: string): readonly CivilDate[] {
  const yearFirst = YEAR_FIRST.exec(text);
  if (yearFirst !== null) return [civil(yearFirst[1], yearFirst[3], yearFirst[4])];
  const yearLast = YEAR_LAST.exec(text);
  if (yearLast !== null) {
    const [, first, separator, second, year] = yearLast;
    const dayFirst = civil(year, second, first);
    // Every country that separates with dots puts the day first.
    return separator === "." || first === second ? [dayFirst] : [dayFirst, civil(year, first, second)];
  }
  const [, day, name, year] = DAY_AND_NAME.exec(text) ?? reordered(NAME_AND_DAY.exec(text));
  const month = MONTHS.findIndex((short) => name?.startsWith(short)) + 1;
  return month === 0 ? [] : [civil(year, String(month), day)];
}

function reordered(match: RegExpExecArray | null): readonly (string | undefined)[] {
  return match === null ? [] : [match[0], match[2], match[1], match[3]];
}

function civil(year: string | undefined, month: string | undefined, day: string | undefined): CivilDate {
  return { year: Number(year), month: Number(month), day: Number(day) };
}
