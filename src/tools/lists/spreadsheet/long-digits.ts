// Spreadsheets and JSON.parse keep numbers as doubles, which changes the last digits of an id such as 9007199254740993001.

const LONG_INTEGER = /^-?[1-9]\d{15,99}$/;
/** 1.28570E+18, or 1285700000000000000. */
const ROUNDED = /^-?(?:([1-9](?:[.,]\d{1,20})?)e\+\d\d|([1-9]\d{15,99}))$/i;

export function isLongInteger(text: string): boolean {
  return LONG_INTEGER.test(text);
}

/** Whether a program may write `rounded` after it has read `exact` as a number. */
export function isRoundingOf(rounded: string, exact: string): boolean {
  const [, mantissa, whole] = (isLongInteger(exact) && ROUNDED.exec(rounded)) || [];
  if (mantissa === undefined && whole === undefined) return false;
  // Excel replaces the digits after the 15th with zeros, while other programs round there.
  const cut = withZerosAfterExactDigits(exact);
  if (mantissa !== undefined) {
    const decimals = Math.max(0, mantissa.length - "1.".length);
    return [exact, cut].some(
      (text) => Number(Number(text).toExponential(decimals)) === Number(rounded.replace(",", ".")),
    );
  }
  const number = Number(exact);
  return [cut, number, BigInt(number), Number(number.toPrecision(EXACT_DIGITS))].map(String).includes(rounded);
}

export function withZerosAfterExactDigits(integer: string): string {
  return integer.slice(0, EXACT_DIGITS + (integer.startsWith("-") ? 1 : 0)).padEnd(integer.length, "0");
}

/** A double holds this many digits of any decimal number, and a spreadsheet keeps no more. */
export const EXACT_DIGITS = 15;
const DECIMAL = /^(-?\d+)(?:\.(\d*))?(?:e([+-]?)0*(\d+))?$/i;

/**
 * Normalises a number as a file writes it, without losing digits: 7.0 becomes 7, and 1e3 becomes 1000. A long number
 * such as 1.2857E+18 stays in E notation, because its last digits are unknown. An import warns about such an id.
 */
export function numberText(written: string): string {
  const [, whole, decimals = "", sign, exponent] = DECIMAL.exec(written) ?? [];
  if (whole === undefined) return written;
  const fraction = decimals.replace(/(?<!0)0+$/, "");
  const digits = fraction === "" ? whole : `${whole}.${fraction}`;
  if (exponent === undefined) return digits;
  const isShort = `${whole}${fraction}`.replace("-", "").length <= EXACT_DIGITS && Number(exponent) < EXACT_DIGITS;
  return isShort ? String(Number(written)) : `${digits}E${sign || "+"}${exponent}`;
}

const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/** A quick test for a JSON number that a double may change: one with 16 digits, an exponent, or many leading zeros. */
const LONG_OR_SCALED = /[:,[]\s*-?(?:[\d.]{16}|[\d.]+e|0\.0{6})/i;

/** Like JSON.parse, but a number that a double would change becomes a string. @throws SyntaxError */
export function parseJsonExactly(json: string): unknown {
  // Parse first: JSON_TOKEN only splits valid JSON correctly.
  const value: unknown = JSON.parse(json);
  if (!LONG_OR_SCALED.test(json)) return value;
  const isKept = (token: string) => token.startsWith('"') || numberText(token) === String(Number(token));
  return JSON.parse(json.replace(JSON_TOKEN, (token) => (isKept(token) ? token : `"${numberText(token)}"`)));
}
