import { lettersOf, lookAlikeReader, type NumberFormat } from "../../../sequence/public/formats.js";
import { isNumberLabel } from "./column-names.js";
import { dashRepairer, type Spelling } from "./look-alikes.js";
import { readWrittenDate } from "./parse-date.js";

/** Invisible characters that spreadsheets, emails and web pages leave in text. */
const INVISIBLE = /\p{Cf}/gu;
/** The leading apostrophe that makes a spreadsheet treat a cell as text. */
const TEXT_MARK = /^['’`]/;
/** Digits with thousands separators, such as 1'234 or 1.234.567, optionally followed by ,00. */
const GROUPED = /^\d{1,3}([.,'’\s])\d{3}(?:\1\d{3})*(?:[.,]0{1,2})?$/;
const FRACTION = /(?<=\d)[.,]0{1,2}$/;
const ZEROS_MAX = 16;

/**
 * Whether the counter has texts such as 01E2, which a spreadsheet turns into 100. Restoring that cell's zeros would
 * give 0100, which is another number.
 */
export function mayLookScientific(format: NumberFormat): boolean {
  const { alphabets = [] } = lettersOf(format) ?? {};
  const hasDigitsAround = (at: number) => alphabets.every((other, index) => index === at || other.startsWith("0"));
  return alphabets.some((alphabet, at) => alphabet.includes("E") && hasDigitsAround(at));
}

/**
 * Returns a function that restores a number that a spreadsheet has reformatted, if only one number is possible.
 * @param fits whether a text is a full number of the sequence; always false for a column of counters
 * @param sample other cells of the column, which show whether 1.000 means a thousand
 * @param restoresDigits whether to remove thousands separators and restore leading zeros
 * @param spelling has the formats behind `fits`, whose dashes replace any others
 */
export function numberRepairer(
  fits: (text: string) => boolean,
  sample: readonly string[],
  restoresDigits = true,
  spelling: Spelling = {},
): (text: string) => string {
  const withDashes = dashRepairer(fits, spelling);
  const lookAlikes = spelling.formats?.map(lookAlikeReader) ?? [];
  const hasGroups = sample.some((text) => /^\d{1,3}$/.test(text) || (GROUPED.test(text) && !isAmbiguous(text)));
  return (text) => {
    if (fits(text)) return text;
    const unmarked = withDashes(text.replace(INVISIBLE, "").trim().replace(TEXT_MARK, "").trim());
    if (fits(unmarked)) return unmarked;
    const plain = withDashes(withoutLabel(unmarked));
    if (plain !== unmarked && fits(plain)) return plain;
    const digits = restoresDigits ? wholeNumber(plain, hasGroups) : undefined;
    const repaired = digits === undefined ? plain : (withZeros(digits, fits) ?? digits);
    // In "N 0002", what seems to be a label may be the start of N-0002.
    const isLookAlike = plain !== unmarked && !fits(repaired) && lookAlikes.some((read) => read(unmarked));
    return isLookAlike ? unmarked : repaired;
  };
}

/** A label must end in punctuation or a space, so the N in N71 isn't one. */
const LABELLED = /^(\D{0,30}[#№°º.:\s])(?=\S*\d)(\S+)$/u;

/** "71" for "No. 71" and "#71". */
function withoutLabel(text: string): string {
  const [, label, number = text] = LABELLED.exec(text) ?? [];
  return label !== undefined && isNumberLabel(label) ? number : text;
}

const JOINERS = ["-", "/", " ", ".", "_", ""];

/**
 * Returns a function that joins a number from several cells, such as a series and a counter. The sequence's format
 * decides the separator and the padding.
 */
export function numberJoiner(
  fits: (text: string) => boolean,
  count: number,
  restoresDigits = true,
): (parts: readonly string[]) => string {
  const plain = numberRepairer(() => false, [], restoresDigits);
  // Every combination of a separator, the part to pad with zeros, and its width. `last` is the one that fitted last.
  const ways = Array.from({ length: ZEROS_MAX + 1 }, (_, width) =>
    JOINERS.flatMap((joiner) =>
      Array.from({ length: count }, (_, index) => ({ width, joiner, padded: count - 1 - index })),
    ),
  )
    .flat()
    // Try padding the last part first: it is usually the counter, and padding a year could match the format by
    // accident.
    .sort((a, b) => b.padded - a.padded);
  let last: (typeof ways)[number] | undefined;
  return (cells) => {
    const parts = cells.map(plain);
    const join = ({ width, joiner, padded }: (typeof ways)[number]) =>
      parts
        .map((part, index) =>
          restoresDigits && index === padded ? part.replace(/^0+(?=\d)/, "").padStart(width, "0") : part,
        )
        .join(joiner);
    if (parts.includes("")) return parts.at(-1) === "" ? "" : parts.join(" ").trim();
    const way = last !== undefined && fits(join(last)) ? last : ways.find((way) => fits(join(way)));
    last = way ?? last;
    return way === undefined ? parts.join(" ") : join(way);
  };
}

/** Whether the text could be either thousands or a number with three decimals. */
function isAmbiguous(text: string): boolean {
  return /^\d{1,3}[.,]000$/.test(text);
}

function wholeNumber(text: string, hasGroups: boolean): string | undefined {
  if (/^\d+$/.test(text)) return text;
  if (GROUPED.test(text))
    return isAmbiguous(text) && !hasGroups ? undefined : text.replace(FRACTION, "").replace(/\D/g, "");
  const whole = text.replace(FRACTION, "");
  return /^\d+$/.test(whole) ? whole : undefined;
}

/** Restores leading zeros. Returns undefined unless exactly one padding fits. */
function withZeros(digits: string, fits: (text: string) => boolean): string | undefined {
  let found: string | undefined;
  for (let zeros = 0; zeros <= ZEROS_MAX; zeros++) {
    const whole = "0".repeat(zeros) + digits;
    if (!fits(whole)) continue;
    if (found !== undefined) return undefined;
    found = whole;
  }
  return found;
}

const SCIENTIFIC = /^\d+(?:[.,]\d+)?E\+?\d+$/i;
const SAVE_AS_TEXT = "format the column as text before you save the list";

/**
 * Explains why a text is not a number of the sequence, if a spreadsheet has mangled one.
 * @param fits whether a text is a full number of the sequence
 */
export function explainDamage(
  text: string,
  fits: (text: string) => boolean,
  format?: NumberFormat,
): string | undefined {
  if (format !== undefined && /^\d+$/.test(text) && mayLookScientific(format)) {
    return `does not match the sequence's format. A spreadsheet turns 0012 into 12, and 12E3 into 12000: ${SAVE_AS_TEXT}`;
  }
  if (SCIENTIFIC.test(text))
    return `a spreadsheet converted it to scientific notation and dropped its last digits: ${SAVE_AS_TEXT}`;
  // 3-12 became 03. Dez, 12. Mrz, Dec-03, or a whole date.
  if ([text, `${text} 2024`].some((date) => Object.keys(readWrittenDate(date)).length > 0)) {
    return `a spreadsheet converted it to a date: ${SAVE_AS_TEXT}`;
  }
  if (isAmbiguous(text)) return `the separator could mark decimals or thousands: ${SAVE_AS_TEXT}`;
  if (!/^\d+$/.test(text)) return undefined;
  for (let zeros = 1; zeros <= ZEROS_MAX; zeros++) {
    const whole = text.padStart(text.length + zeros, "0");
    if (fits(whole)) return `a spreadsheet removed the leading zeros of ${whole}: ${SAVE_AS_TEXT}`;
  }
  return "is a bare number: if the column contains counters, select it with --counter-column";
}
