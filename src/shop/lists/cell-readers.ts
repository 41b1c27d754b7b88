import { unescapeFormulas } from "../../lib/csv-writer.js";
import { numberRepairer } from "../../tools/lists/number-lists/number-text.js";
import { EXPECTED, TEXT_LENGTH_MAX } from "../domain/inventory/product-fields.js";
import {
  AMBIGUOUS,
  bareNumber,
  DECIMAL_MARKS,
  type DecimalMark,
  markOf,
  notationOf,
  sharedMark,
} from "./decimal-mark.js";
import type { ListField } from "./product-columns.js";

/** @param isDecimal the cell is a number in a workbook or in JSON, and has a decimal point */
export type Reader = (text: string, isDecimal?: boolean) => string | number | { readonly expected: string };

/** What a list says about how its numbers are written. */
export interface NumberStyle {
  /** True for JSON, whose prices are plain; false if they may be formatted, like "1.234,50 €". */
  readonly isExact: boolean;
  readonly prices: readonly string[];
  /** The user's choice. */
  readonly decimalMark: DecimalMark | undefined;
  /** How to make that choice, for messages. */
  readonly markOption: string;
}

/** A column's first count whose separator could be either mark, such as 5.000, and how it was read. */
export interface AmbiguousCell {
  readonly text: string;
  /** The decimal mark that its value implies: a comma if 5.000 is 5000. */
  readonly mark: DecimalMark;
}

/**
 * Builds the parser for a column.
 * @param texts the column's cells, except numbers that only look ambiguous
 */
export function readerOf(
  field: ListField,
  texts: readonly string[],
  style: NumberStyle,
): { readonly read: Reader; readonly ambiguous?: AmbiguousCell | undefined } {
  if (field.kind === "count") return countReader(field, texts.map(bareNumber), style);
  if (field.kind === "text") return { read: textReader(field) };
  return { read: (text, isDecimal) => (style.isExact || isDecimal ? exactAmount(text) : writtenAmount(text, style)) };
}

function countReader({ name }: ListField, texts: readonly string[], { decimalMark, markOption, prices }: NumberStyle) {
  const mark = decimalMark ?? notationOf(texts, sharedMark(prices.map(bareAmount)));
  // Removes thousands separators, unless one could be the decimal mark. The first argument tells whether a text is a
  // valid document number, which a quantity never is.
  const repair = numberRepairer(() => false, texts);
  const ungrouped = (text: string) => (mark === undefined && AMBIGUOUS.test(text) ? text : repair(text));
  const read: Reader = (cell, isDecimal) => {
    const text = bareNumber(cell);
    const written = AMBIGUOUS.test(text) ? mark : markOf(text);
    const used = isDecimal ? "point" : written;
    const [whole = "", ...fraction] = used === undefined || used === "none" ? [text] : text.split(DECIMAL_MARKS[used]);
    const digits = used !== undefined && AMBIGUOUS.test(whole) ? whole.replace(/\D/, "") : ungrouped(whole);
    if (AMBIGUOUS.test(digits))
      return { expected: `${EXPECTED.count} without a separator, unless you set ${markOption}` };
    if (!/^\d{1,15}$/.test(digits) || !/^0*$/.test(fraction.join("."))) return { expected: EXPECTED.count };
    return name === "version" && Number(digits) === 0 ? { expected: "a positive integer" } : Number(digits);
  };
  const text = texts.find((one) => AMBIGUOUS.test(one) && typeof read(one) === "number");
  if (text === undefined) return { read };
  const isDecimal = Number(read(text)) < 1000;
  const implied: DecimalMark = text.includes(".") === isDecimal ? "point" : "comma";
  return { read, ambiguous: { text, mark: implied } };
}

function textReader({ name, lengthMax = TEXT_LENGTH_MAX }: ListField): Reader {
  return (text) => {
    if (name === "product_id" && SHORTENED.test(text)) {
      return { expected: "the full id, not a spreadsheet's scientific notation (format the column as text)" };
    }
    const value = unescapeFormulas(text);
    const isTooLong = value.length > lengthMax && [...value.replace(/\p{M}/gu, "")].length > lengthMax;
    return isTooLong ? { expected: `at most ${lengthMax} characters` } : value;
  };
}

/** A long numeric id that a spreadsheet has turned into scientific notation, such as 4.00638E+12. */
const SHORTENED = /^\d+(?:[.,]\d+)?E\+?\d+$/i;
/** Digits with decimals, or grouped digits with a different decimal separator. */
const AMOUNT = /^(?:(\d+)(?:[.,](\d+))?|(\d{1,3}([.,'’ ])\d{3}(?:\4\d{3})*)(?:(?!\4)[.,](\d+))?)$/;
const CURRENCY = /^(?:\p{Sc}|[A-Z]{3})?(.*?)(?:\p{Sc}|[A-Z]{3})?$/u;

function exactAmount(text: string): ReturnType<Reader> {
  return Number(text) >= 0 ? Number(text) : { expected: "a non-negative amount" };
}

/** A price without its currency. */
function bareAmount(text: string): string {
  const written = text.normalize("NFKC").replace(/^'/, "").trim();
  return (CURRENCY.exec(written)?.[1] ?? "").trim();
}

/** Parses a price as people write it, such as "1.234,50 €". Only the user can say if "1,234" means 1234 or 1.234. */
function writtenAmount(text: string, { decimalMark, markOption }: NumberStyle): ReturnType<Reader> {
  const amount = bareAmount(text);
  if (AMBIGUOUS.test(amount)) {
    if (decimalMark === undefined) {
      return { expected: `two decimal places or ${markOption}, because the separator could be a thousands separator` };
    }
    return Number(amount.replace(/\D/, (mark) => (mark === DECIMAL_MARKS[decimalMark] ? "." : "")));
  }
  const [, plain, fraction, grouped = "", , rest] = AMOUNT.exec(amount) ?? [];
  const whole = (plain ?? grouped).replace(/\D/g, "");
  return whole === "" ? { expected: "an amount such as 39.90" } : Number(`${whole}.${fraction ?? rest ?? 0}`);
}
