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
  const number = Number(exact);
  if (mantissa !== undefined) {
    const decimals = Math.max(0, mantissa.length - "1.".length);
    return Number(number.toExponential(decimals)) === Number(rounded.replace(",", "."));
  }
  return whole !== undefined && (rounded === String(number) || rounded === String(BigInt(number)));
}

const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** Like JSON.parse, but an integer that a double can't hold becomes a string. @throws SyntaxError */
export function parseJsonExactly(json: string): unknown {
  // The tokens are only reliable in valid JSON.
  const value: unknown = JSON.parse(json);
  if (!/[:,[\s-]\d{16}/.test(json)) return value;
  const isUnsafe = (token: string) => /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token));
  return JSON.parse(json.replace(JSON_TOKEN, (token) => (isUnsafe(token) ? `"${token}"` : token)));
}
