import { civilFromDays, formatCivilDate } from "../../sequence/definition/civil-date.js";

/** How a spreadsheet shows a number. */
export type CellFormat = (value: number) => string | undefined;

/** Formats that every workbook has without telling them, and that show a day. */
const BUILT_IN_DATES = new Set([14, 15, 16, 17, 22, 27, 28, 29, 30, 31, 36, 50, 51, 52, 53, 54, 55, 56, 57, 58]);
/** What is not read as a part of a date or of a number: "text", \x, [Red], _x and *x. */
const LITERALS = /"[^"]*"|\\.|\[[^\]]*\]|[_*]./g;
/** Zeros, with fixed text around them: "INV-"0000 */
const ZEROS = /^((?:"[^"]*"|\\.|[-/(): ])*)(0+)((?:"[^"]*"|\\.|[-/(): ])*)$/;

/** Days from 1899-12-30 to 1970-01-01. */
const DAYS_BEFORE_1970 = 25_569;
const DAYS_FROM_1900_TO_1904 = 1462;
/** Excel has a 29 February 1900. */
const FIRST_RIGHT_DAY = 60;
/** Times are kept as fractions, which miss midnight by a little. */
const MOMENT = 1e-8;
const DAY_MS = 86_400_000;

/**
 * @param code as the workbook tells it; undefined: built in
 * @returns what such a cell shows; undefined where the number itself says enough
 */
export function cellFormat(id: number, code: string | undefined, countsFrom1904: boolean): CellFormat | undefined {
  if (code === undefined ? BUILT_IN_DATES.has(id) : isDate(code)) return (value) => dayShown(value, countsFrom1904);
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

function dayShown(value: number, countsFrom1904: boolean): string | undefined {
  const counted = Math.floor(value + MOMENT);
  const days = countsFrom1904 ? counted + DAYS_FROM_1900_TO_1904 : counted < FIRST_RIGHT_DAY ? counted + 1 : counted;
  const date = civilFromDays(days - DAYS_BEFORE_1970);
  if (!(date.year >= 1900 && date.year <= 9999)) return undefined;
  // In a column in UTC, the time decides the local day.
  const time = new Date((value + MOMENT - counted) * DAY_MS).toISOString().slice(11, 16);
  return time === "00:00" ? formatCivilDate(date) : `${formatCivilDate(date)} ${time}`;
}
