import { type CivilDate, isCivilDate } from "../../../sequence/definition/civil-date.js";

/** The possible orders of day, month and year in a date such as 01-02-03. */
export const DATE_ORDERS = ["dmy", "mdy", "ymd"] as const;
export type DateOrder = (typeof DATE_ORDERS)[number];

/** The day that a text means in each order that gives a valid one. */
export type WrittenDate = Readonly<Partial<Record<DateOrder, CivilDate>>>;

const TIME =
  /[T\s,]+(\d{1,2})[:.](\d{2})(?:[:.]\d{2}(?:[.,]\d+)?)?\s*(?:([AaPp])\.?[Mm]\.?)?\s*(Z|UTC|GMT)?(?:([+-])(\d{1,2})(?::?(\d{2}))?)?$/;
const YEAR_FIRST = /^(\d{4})\s*[-/.年]\s*(\d{1,2})\s*[-/.月]\s*(\d{1,2})\s*日?\.?$/;
const COMPACT = /^((?:19|20)\d{2})(\d{2})(\d{2})$/;
const YEAR_LAST = /^(\d{1,2})\s*([-/.])\s*(\d{1,2})\s*\2\s*(\d{4}|\d{2})$/;
/**
 * The languages whose month names are recognised. An abbreviation that means different months in two of them is
 * ignored.
 */
const LANGUAGES = ["en", "de", "fr", "es", "it", "nl", "pt", "pl", "cs", "da", "sv", "nb", "fi", "tr"];
/** Words that can appear in a date: 31st, 1er, 31 de diciembre de 2025. */
const FILLERS = ["st", "nd", "rd", "th", "er", "de", "del", "of", "den", "le", "the"];

/** Parses a date, with or without a time, in the common notations. Returns {} for anything else. */
export function readWrittenDate(text: string): WrittenDate {
  const day = text.trim().replace(TIME, "");
  const sure = YEAR_FIRST.exec(day) ?? COMPACT.exec(day);
  if (sure !== null) return inAnyOrder(civil(sure[1], sure[2], sure[3]));
  const [, one, mark, two, three] = YEAR_LAST.exec(day) ?? [];
  if (one === undefined) return /\p{L}{3}/u.test(day) ? inAnyOrder(withMonthName(day)) : {};
  const dmy = civil(three, two, one);
  const ymd = one.length === 2 && three?.length === 2 ? civil(one, two, three) : undefined;
  // Dates with dots never put the month first.
  return dated({ dmy, mdy: mark === "." ? undefined : civil(three, one, two), ymd });
}

export interface WrittenTime {
  /** Minutes since midnight. */
  readonly minutes: number;
  /** Minutes ahead of UTC; undefined if the text has no zone. */
  readonly offsetMinutes: number | undefined;
}

/** Parses the time that follows a date. */
export function readWrittenTime(text: string): WrittenTime | undefined {
  const [, hour, minute, half, utc, sign, offsetHour = "0", offsetMinute = "0"] = TIME.exec(text.trim()) ?? [];
  if (hour === undefined) return undefined;
  const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + (half.toLowerCase() === "p" ? 12 : 0);
  const offset = (Number(offsetHour) * 60 + Number(offsetMinute)) * (sign === "-" ? -1 : 1);
  return { minutes: hours * 60 + Number(minute), offsetMinutes: (utc ?? sign) === undefined ? undefined : offset };
}

function inAnyOrder(date: CivilDate | undefined): WrittenDate {
  return dated({ dmy: date, mdy: date, ymd: date });
}

function dated(dates: { readonly [Order in DateOrder]?: CivilDate | undefined }): WrittenDate {
  return Object.fromEntries(Object.entries(dates).filter(([, date]) => date !== undefined));
}

function civil(year = "", month = "", day = ""): CivilDate | undefined {
  const short = year.length <= 2;
  const date = { year: short ? longYear(Number(year)) : Number(year), month: Number(month), day: Number(day) };
  return isCivilDate(date) ? date : undefined;
}

/** Expands a two-digit year the way {YY} in a template does. */
function longYear(year: number): number {
  return year + (year < 70 ? 2000 : 1900);
}

function withMonthName(text: string): CivilDate | undefined {
  const { months, others } = namesOfCalendar();
  const numbers = text.match(/\d+/g) ?? [];
  const words = (text.match(/\p{L}+/gu) ?? []).map(plainWord).filter((word) => !others.has(word));
  const month = months.get(words[0] ?? "");
  const [one, two] = numbers;
  if (month === undefined || words.length !== 1 || one === undefined || two === undefined || numbers.length !== 2) {
    return undefined;
  }
  return one.length === 4 ? civil(one, String(month), two) : civil(two, String(month), one);
}

interface CalendarNames {
  readonly months: ReadonlyMap<string, number>;
  /** Weekday names and filler words. */
  readonly others: ReadonlySet<string>;
}

let calendarNames: CalendarNames | undefined;

function namesOfCalendar(): CalendarNames {
  calendarNames ??= readCalendars();
  return calendarNames;
}

function readCalendars(): CalendarNames {
  // German Excel abbreviates March as Mrz.
  const months = new Map([["mrz", 3]]);
  const others = new Set(FILLERS);
  for (const { name, month } of LANGUAGES.flatMap(namesIn)) {
    if (name.length < 3) continue;
    if (month === undefined) others.add(name);
    else months.set(name, (months.get(name) ?? month) === month ? month : 0);
  }
  for (const [name, month] of months) {
    if (month === 0) months.delete(name);
    else others.delete(name);
  }
  return { months, others };
}

/** Lists a language's month names, and its weekday names with `month` undefined. */
function namesIn(language: string): readonly { readonly name: string; readonly month?: number }[] {
  const names: { name: string; month?: number }[] = [];
  for (const style of ["long", "short"] as const) {
    const format = (options: Intl.DateTimeFormatOptions, time: number, type: "month" | "weekday") => {
      const parts = new Intl.DateTimeFormat(language, { ...options, timeZone: "UTC" }).formatToParts(time);
      return plainWord(parts.find((part) => part.type === type)?.value ?? "");
    };
    for (let month = 1; month <= 12; month++) {
      const time = Date.UTC(2024, month - 1, month);
      names.push({ name: format({ month: style }, time, "month"), month });
      // Some languages inflect the month when a day precedes it.
      names.push({ name: format({ month: style, day: "numeric" }, time, "month"), month });
      names.push({ name: format({ weekday: style }, time, "weekday") });
    }
  }
  return names;
}

function plainWord(word: string): string {
  return word
    .normalize("NFD")
    .replace(/[^\p{L}]/gu, "")
    .toLowerCase();
}
