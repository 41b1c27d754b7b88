// Decides whether a quantity such as 24.000 has decimals or a thousands separator.

import { numberRepairer } from "../../tools/lists/number-lists/number-text.js";

export const DECIMAL_MARKS = { point: ".", comma: "," } as const;
export type DecimalMark = keyof typeof DECIMAL_MARKS;

/** A number whose only separator could be either. */
export const AMBIGUOUS = /^[1-9]\d{0,2}[.,]\d{3}$/;

/** Removes invisible characters and a spreadsheet's apostrophe, and leaves the separators. */
export const bareNumber = numberRepairer(() => false, [], false);

/** The decimal mark that a number shows by itself: a point for 0.750, 1,234.50 and 1,234,567. */
export function markOf(text: string): DecimalMark | undefined {
  const number = text.replace(/^-/, "");
  if (AMBIGUOUS.test(number) || !/^\d[\d.,'’\s]*$/.test(number)) return undefined;
  const [last, before] = (number.match(/[.,]/g) ?? []).reverse();
  if (last === undefined) return undefined;
  const isDecimal = last !== before;
  // A date, such as 1.2.2026, shows nothing.
  if (!isDecimal && !/^\d{1,3}(?:[.,]\d{3})+$/.test(number)) return undefined;
  return (last === ".") === isDecimal ? "point" : "comma";
}

/** The decimal mark of a column, unless its cells show none or both. */
export function sharedMark(texts: readonly string[]): DecimalMark | undefined {
  const [mark, other] = new Set(texts.flatMap((text) => markOf(text) ?? []));
  return other === undefined ? mark : undefined;
}

/**
 * Settles a column of counts: by its own decimals, then by its plain integers, and then by the prices.
 * @returns "none" if the column has no decimals; undefined if nothing decides
 */
export function notationOf(
  texts: readonly string[],
  ofPrices: DecimalMark | undefined,
): DecimalMark | "none" | undefined {
  const own = sharedMark(texts);
  if (own !== undefined) return own;
  if (!texts.some((text) => /^\d+$/.test(text))) return ofPrices;
  // Spreadsheets drop trailing zeros, so 1.125 kg can stand beside 5.
  const decimal = DECIMAL_MARKS[ofPrices ?? "point"];
  return texts.some((text) => AMBIGUOUS.test(text) && text.includes(decimal)) ? undefined : "none";
}
