import { civilFromDays, formatCivilDate } from "../../sequence/definition/civil-date.js";

/** Formats a number the way the spreadsheet displays it. */
export type CellFormat = (value: number) => string | undefined;

/** The ids of Excel's built-in date formats. */
const BUILT_IN_DATES = new Set([14, 15, 16, 17, 22, 27, 28, 29, 30, 31, 36, 50, 51, 52, 53, 54, 55, 56, 57, 58]);
/** The literal parts of a format code: "text", \x, [Red], _x and *x. */
const LITERALS = /"[^"]*"|\\.|\[[^\]]*\]|[_*]./g;
/** Zeros, with fixed text around them: "INV-"0000 */
const ZEROS = /^((?:"[^"]*"|\\.|[-/(): ])*)(0+)((?:"[^"]*"|\\.|[-/(): ])*)$/;

/** Days from 1899-12-30 to 1970-01-01. */
const DAYS_BEFORE_1970 = 25_569;
const DAYS_FROM_1900_TO_1904 = 1462;
/** Excel wrongly counts 29 February 1900, so serial dates before this one are off by one. */
const FIRST_CORRECT_SERIAL = 60;
/** Times are stored as fractions of a day, so midnight can be off by a rounding error. */
const EPSILON = 1e-8;
const DAY_MS = 86_400_000;

/**
 * @param code the workbook's format code; undefined for a built-in format
 * @returns undefined if the plain number is good enough
 */
export function cellFormat(id: number, code: string | undefined, countsFrom1904: boolean): CellFormat | undefined {
  if (code === undefined ? BUILT_IN_DATES.has(id) : isDate(code)) return (value) => formatDay(value, countsFrom1904);
  const [, before = "", zeros = "", after = ""] = ZEROS.exec(code?.split(";")[0] ?? "") ?? [];
  if (zeros.length + before.length + after.length <= 1) return undefined;
  const [begin, end] = [before, after].map((text) => text.replace(/"([^"]*)"|\\(.)/g, "$1$2"));
  return (value) => {
    return Number.isSafeInteger(value) && value >= 0
      ? `${begin}${String(value).padStart(zeros.length, "0")}${end}`
      : undefined;
  };
}

function isDate(code: string): boolean {
  return !/^(general|standard)$/i.test(code) && /[yd]|m{3}/i.test(code.replace(LITERALS, ""));
}

function formatDay(value: number, countsFrom1904: boolean): string | undefined {
  const counted = Math.floor(value + EPSILON);
  const days = countsFrom1904
    ? counted + DAYS_FROM_1900_TO_1904
    : counted < FIRST_CORRECT_SERIAL
      ? counted + 1
      : counted;
  const date = civilFromDays(days - DAYS_BEFORE_1970);
  if (!(date.year >= 1900 && date.year <= 9999)) return undefined;
  // Keep the time: in a UTC column it decides the local day.
  const time = new Date((value + EPSILON - counted) * DAY_MS).toISOString().slice(11, 16);
  return time === "00:00" ? formatCivilDate(date) : `${formatCivilDate(date)} ${time}`;
}
