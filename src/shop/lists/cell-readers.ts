import { numberRepairer } from "../../imports/number-lists/number-text.js";
import { EXPECTED, TEXT_LENGTH_MAX } from "../domain/inventory/product-fields.js";
import type { ListField } from "./product-columns.js";

/**
 * Matches the apostrophe that Folio's exports put before =, +, - and @, so that spreadsheets don't run the text as a
 * formula. An import removes it again.
 */
const MARKED = /(?<=(?:^|[;\t\r\n])"*)'(?=[=+\-@\t\r\uff1d\uff0b\uff0d\uff20])/g;

type Reader = (text: string) => string | number | { readonly expected: string };

/**
 * Builds the parser for a column.
 * @param texts all of the column's cells
 * @param isExact true for JSON, whose numbers are plain; false if they may be formatted, like "1.234,50 €"
 */
export function readerOf(
  { name, kind, lengthMax = TEXT_LENGTH_MAX }: ListField,
  texts: readonly string[],
  isExact: boolean,
): Reader {
  if (kind === "count") {
    // Undoes a spreadsheet's formatting, such as 1.000 for 1000. The first argument tells whether a text is a valid
    // document number, which a quantity never is.
    const plain = numberRepairer(() => false, texts);
    return (text) => (/^\d{1,15}$/.test(plain(text)) ? Number(plain(text)) : { expected: EXPECTED.count });
  }
  if (kind === "amount") return isExact ? exactAmount : writtenAmount;
  return (text) => {
    if (name === "product_id" && SHORTENED.test(text)) {
      return { expected: "the full id, not a spreadsheet's scientific notation (format the column as text)" };
    }
    const value = text.replace(MARKED, "");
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

/** Parses a price as people write it, such as "1.234,50 €". It rejects "1,234", which could mean 1234 or 1.234. */
function writtenAmount(text: string): ReturnType<Reader> {
  const written = text.normalize("NFKC").replace(/^'/, "").trim();
  const amount = (CURRENCY.exec(written)?.[1] ?? "").trim();
  if (/^[1-9]\d{0,2}[.,]\d{3}$/.test(amount))
    return { expected: "two decimal places, because the separator could be a thousands separator" };
  const [, plain, fraction, grouped = "", , rest] = AMOUNT.exec(amount) ?? [];
  const whole = (plain ?? grouped).replace(/\D/g, "");
  return whole === "" ? { expected: "an amount such as 39.90" } : Number(`${whole}.${fraction ?? rest ?? 0}`);
}
