import { InvalidArgumentError } from "@commander-js/extra-typings";
import { DAY_MS } from "../../../lib/time.js";
import { type CivilDate, formatCivilDate, isCivilDate } from "../../../sequence/definition/civil-date.js";
import { localDayReader } from "../../api-calls/local-day.js";
import { readToday, type Today } from "../../api-calls/today.js";
import { type ConnectionOptions, connect } from "./connection.js";

/**
 * Parses days and times as people type them. Ambiguous input is rejected, naming both readings. The option parsers leave
 * yesterday, today and tomorrow as words, which `withDates` resolves with the cluster's time and the sequence's zone.
 * A time with a zone goes to the server unchanged, and other explicit times are in this machine's zone.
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

/** The command-line options that may hold a date, a time or a period. */
export interface Dated {
  readonly documentDate?: string;
  readonly period?: string;
  readonly documentPeriod?: string;
  readonly validFrom?: string;
  readonly validUntil?: string;
  readonly from?: string;
  readonly to?: string;
}

const DATED = ["documentDate", "period", "documentPeriod", "validFrom", "validUntil", "from", "to"] as const;

type Clock = Pick<Today, "now" | "timeZone">;

/** Returns the options with their dates as the API takes them. It only asks a node if one of them is relative. */
export async function withDates<Options extends Dated & ConnectionOptions>(
  prefix: string | undefined,
  options: Options,
): Promise<Options> {
  return resolveDates(options, isRelative(options) ? await readToday(connect(options), prefix) : undefined);
}

export function isRelative(options: Dated): boolean {
  return DATED.some((name) => RELATIVE.has(splitTime(options[name] ?? "").date));
}

/** @param clock required if a date is relative */
export function resolveDates<Options extends Dated>(options: Options, clock: Clock | undefined): Options {
  const resolved = DATED.map((name) => {
    const text = options[name];
    if (text === undefined) return {};
    return { [name]: name === "from" || name === "to" ? instant(text, name === "to", clock) : onDay(text, clock) };
  });
  return Object.assign({}, options, ...resolved);
}

/**
 * Tells the user that dates and times without a zone are read in this machine's time zone. The sequence may use another
 * zone, whose days begin at a different hour.
 */
export function noteZone(...times: readonly (string | undefined)[]): void {
  const isLocal = (text?: string) => text !== undefined && !WITH_ZONE.test(plain(text)) && !isRelative({ from: text });
  if (times.some(isLocal)) process.stderr.write(`Dates and times are in this machine's time zone, ${localZone()}.\n`);
}

export function localZone(): string {
  return new Intl.DateTimeFormat().resolvedOptions().timeZone;
}

/** @returns YYYY-MM-DD, or the word for a relative day */
export function day(text: string): string {
  return RELATIVE.has(plain(text)) ? plain(text) : formatCivilDate(parseDay(text));
}

/** Like `day`, for a limit that "" removes. */
export function dayOrNone(text: string): string {
  return text === "" ? text : day(text);
}

/** Checks the start or end of a range: a day, with or without a time. */
export function dayOrTime(text: string): string {
  if (WITH_ZONE.test(plain(text))) return text.trim();
  const { date, time } = splitTime(text);
  day(date);
  if (time.some((part, index) => part > (index === 0 ? 23 : 59))) {
    throw new InvalidArgumentError("Expected a time such as 14:30 or 14:30:15.");
  }
  return text;
}

/** Parses a period into the API's form: 2026, 2026-12 or 2026-12-18. A relative day stays a word. */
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
  throw new InvalidArgumentError(`Add the year, as in YYYY-${padded}.`);
}

/** Turns yesterday, today or tomorrow into YYYY-MM-DD in the clock's time zone. Other text is returned unchanged. */
function onDay(text: string, clock: Clock | undefined): string {
  const days = RELATIVE.get(text);
  if (days === undefined || clock === undefined) return text;
  const today = Date.parse(localDayReader(clock.timeZone)(clock.now));
  return new Date(today + days * DAY_MS).toISOString().slice(0, "2026-12-18".length);
}

/** Converts a day or time to RFC 3339. @param isEnd a day without a time is included in full */
function instant(text: string, isEnd: boolean, clock: Clock | undefined): string {
  if (WITH_ZONE.test(plain(text))) return text;
  const { date, time } = splitTime(text);
  const { year, month, day } = parseDay(onDay(date, clock));
  const dayOfMonth = isEnd && time.length === 0 ? day + 1 : day;
  if (clock === undefined || !RELATIVE.has(date)) return local(year, month, dayOfMonth, ...time);
  return inZone(clock.timeZone, Date.UTC(year, month - 1, dayOfMonth, ...time));
}

function splitTime(text: string): { readonly date: string; readonly time: readonly number[] } {
  const [, date = plain(text), hours, minutes, seconds = "0"] = WITH_TIME.exec(plain(text)) ?? [];
  return { date, time: hours === undefined ? [] : [hours, minutes, seconds].map(Number) };
}

/**
 * Converts a wall-clock time in a time zone to RFC 3339. If a daylight saving change skips or repeats that time, the
 * offset from before the change is used, as Date does.
 * @param shown the wall-clock date and time in epoch milliseconds, as if it were UTC
 */
function inZone(timeZone: string, shown: number): string {
  // The Swedish locale formats times almost as ISO 8601 does: 2026-12-18 14:30:00.
  const format = new Intl.DateTimeFormat("sv", { timeZone, dateStyle: "short", timeStyle: "medium" });
  const offsetAt = (time: number) => Date.parse(`${format.format(time).replace(" ", "T")}Z`) - time;
  const [before, after] = [offsetAt(shown - DAY_MS), offsetAt(shown + DAY_MS)];
  const isAfter = offsetAt(shown - before) !== before && offsetAt(shown - after) === after;
  return new Date(shown - (isAfter ? after : before)).toISOString();
}

/** Converts a date and time in this machine's time zone to RFC 3339. */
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
  const readings = possibleDates(plain(text));
  const [first, second] = readings.filter(isCivilDate);
  if (first === undefined) {
    throw new InvalidArgumentError(readings.length === 0 ? DAY_EXPECTED : `That date does not exist. ${DAY_EXPECTED}`);
  }
  if (second === undefined) return first;
  throw new InvalidArgumentError(`The date is ambiguous: use ${formatCivilDate(first)} or ${formatCivilDate(second)}.`);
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

/** Swaps the month and day of a match such as "dec 18, 2026", so that it reads like one of "18 dec 2026". */
function reordered(match: RegExpExecArray | null): readonly (string | undefined)[] {
  return match === null ? [] : [match[0], match[2], match[1], match[3]];
}

function civil(year: string | undefined, month: string | undefined, day: string | undefined): CivilDate {
  return { year: Number(year), month: Number(month), day: Number(day) };
}
