/** Tables for spreadsheets (RFC 4180). */

/** By it a spreadsheet knows that the file is in UTF-8. */
export const BYTE_ORDER_MARK = "\ufeff";

/**
 * What a spreadsheet would take for the beginning of a formula; full-width forms count as well. Where commas separate decimals, files are
 * split at semicolons instead, so a cell may also begin behind one.
 */
const FORMULA = /(?=[=+\-@\t\r\uff1d\uff0b\uff0d\uff20])(?<=^|[;\t\r\n]"*)/g;
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is replaced
const CONTROLS = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f]/g;

export function csvLine(values: readonly unknown[]): string {
  return `${values.map(csvField).join(",")}\r\n`;
}

/** Texts stay texts, with an apostrophe before what would be calculated; numbers are numbers. */
export function csvField(value: unknown): string {
  if (value === undefined || value === null) return "";
  if (typeof value === "number" || typeof value === "boolean") return String(value);
  const text = typeof value === "string" ? value : JSON.stringify(value);
  const harmless = text.replace(CONTROLS, "?").replace(FORMULA, "'");
  return /[",;\r\n\t]|^ | $/.test(harmless) ? `"${harmless.replaceAll('"', '""')}"` : harmless;
}
