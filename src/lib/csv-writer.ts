/** Writes CSV for spreadsheets (RFC 4180). */

/** Tells a spreadsheet that the file is UTF-8. */
export const BYTE_ORDER_MARK = "\ufeff";

/**
 * Matches where a spreadsheet would see the start of a formula, including full-width forms. In locales with a decimal
 * comma, files are split at semicolons, so a cell may also start after one.
 */
const FORMULA = /(?=[=+\-@\t\r\uff1d\uff0b\uff0d\uff20])(?<=^|[;\t\r\n]"*)/g;
/** Matches the apostrophe that `csvField` puts there. */
const ESCAPE = /'(?=[=+\-@\t\r\uff1d\uff0b\uff0d\uff20])(?<=(?:^|[;\t\r\n]"*)')/g;
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is replaced
const CONTROLS = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f]/g;

export function csvLine(values: readonly unknown[]): string {
  return `${values.map(csvField).join(",")}\r\n`;
}

/** Formats one cell. Text that a spreadsheet would run as a formula gets a leading apostrophe. Numbers stay numbers. */
export function csvField(value: unknown): string {
  if (value === undefined || value === null) return "";
  if (typeof value === "number" || typeof value === "boolean") return String(value);
  const text = typeof value === "string" ? value : JSON.stringify(value);
  const harmless = text.replace(CONTROLS, "?").replace(FORMULA, "'");
  return /[",;\r\n\t]|^ | $/.test(harmless) ? `"${harmless.replaceAll('"', '""')}"` : harmless;
}

/** Removes the apostrophes that `csvField` adds. A text that already had one in such a place loses it too. */
export function unescapeFormulas(text: string): string {
  return text.replace(ESCAPE, "");
}
