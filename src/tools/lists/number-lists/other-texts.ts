// Some texts look like misspelt numbers, but are something else: the footer "Page 1" under {SITE}-{SEQ:4}, or the
// heading "2027–2028" under {YYYY}-{SEQ:4}. The file's other cells tell them apart.

import type { Definition, ScopeValues } from "../../../sequence/public/definitions.js";
import {
  lookAlikeReader,
  type MeantNumber,
  numberHead,
  type PlacedCounter,
  placeReader,
  templateOf,
  writeCounter,
} from "../../../sequence/public/formats.js";
import { textsOf } from "../spreadsheet/json-fields.js";
import type { Sheet } from "../spreadsheet/rows.js";
import { DASHES } from "./look-alikes.js";
import { numberRepairer } from "./number-text.js";

/** What a file says about the texts that don't fit the sequence as they are written. */
export interface OtherTexts {
  /** Whether a text is neither repaired nor a near miss. */
  readonly isOtherText: (text: string) => boolean;
  /** Whether a text above the numbers may be a title or a column's name. That includes all other texts. */
  readonly mayBeTitle: (text: string) => boolean;
}

/** "2027–2028", "2027/28" or "27–28", alone or after a title's words. */
const SPAN = /(?:^|\s)((?:19|20)?\d\d) ?([\p{Dash}\u2043/]) ?((?:19|20)?\d\d)$/u;
/** Limits the spans that end in two digits, since most two-digit counters are above the year's last two. */
const SHORT_SPAN_YEARS_MAX = 10;
const SEPARATORS = /[\p{Dash}\u2043/]/gu;
const YEAR_MAX = 2099;
/** A title such as "RE 2025". */
const ENDS_IN_YEAR = /\s(?:19|20)\d\d$/;
const TWO_YEARS = /^(?:19|20)\d\d\D(?:19|20)\d\d$/;

/** The dash or slash of a span of years; undefined for any other text. */
function spanSeparator(text: string): string | undefined {
  const [, from = "", separator, to = ""] = SPAN.exec(text) ?? [];
  const years = Number(to) - Number(from.slice(-to.length));
  return years > 0 && (to.length === 2 ? years <= SHORT_SPAN_YEARS_MAX : from.length === 4) ? separator : undefined;
}

/** A number's site, partition and type, for comparing them in any letter case. */
export function foldedScope({ site, partition, documentType }: ScopeValues): readonly string[] {
  return [site, partition, documentType].filter(Boolean).map((value) => value.normalize("NFKC").toLowerCase());
}

interface Counted extends PlacedCounter {
  readonly format: Definition;
}

/** The number that a text would be in one format. */
type Reading = Counted & MeantNumber;

/** What the numbers in a file have in common. */
interface Evidence {
  readonly scopeValues: Set<string>;
  /** The dashes and slashes in the numbers. A span only counts if it follows one, so that headings don't vouch for each other. */
  readonly separators: Set<string>;
  /** By `slotKey`. Only counters that could precede a year are kept. */
  readonly slots: Set<string>;
}

/** @param isSpan a span only precedes a number of its own year: 2027–28 may precede 2027–29, but not 2028–29 */
function slotKey({ place, counter }: PlacedCounter, isSpan: boolean): string {
  return `${place.period}/${place.scopeKey}/${counter}/${isSpan ? place.date : ""}`;
}

/** Whether the file has the counter before this one. */
function follows({ place, counter, format }: Counted, { slots }: Evidence): boolean {
  const before = { place, counter: counter - format.step };
  return slots.has(slotKey(before, false)) || slots.has(slotKey(before, true));
}

/** @param dashTwins other sequences' formats that may differ from these only in their dash */
export function findOtherTexts(
  sheets: readonly Sheet[],
  formats: readonly Definition[] = [],
  dashTwins: readonly Definition[] = [],
): OtherTexts {
  const twinReaders = dashTwins.map(placeReader);
  const readers = formats.map((format) => ({ format, read: lookAlikeReader(format) }));
  const readingsOf = (text: string): readonly Reading[] =>
    readers.flatMap(({ format, read }) => {
      const meant = read(text);
      return meant === undefined ? [] : { ...meant, format };
    });
  // Few files have such a text, so the cells are only scanned on demand.
  let scanned: Evidence | undefined;
  const evidence = () => (scanned ??= scan(sheets, formats));
  const followsListed = (reading: Reading) => follows(reading, evidence());
  const isSpan = (text: string) => {
    const separator = spanSeparator(text);
    const readings = separator === undefined ? [] : readingsOf(text);
    return readings.length > 0 && !evidence().separators.has(separator ?? "") && !readings.some(followsListed);
  };
  // A format such as {SITE}-{SEQ:4} has no fixed start, so any word with a number looks like it.
  const hasUnknownScope = ({ place, format }: Reading) => {
    const values = numberHead(format) === "" ? foldedScope(place.scope) : [];
    return values.length > 0 && !values.some((value) => evidence().scopeValues.has(value));
  };
  const isAlways = (text: string, test: (reading: Reading) => boolean) => {
    const readings = readingsOf(text);
    return readings.length > 0 && readings.every(test);
  };
  const isOtherText = (text: string) =>
    twinReaders.some((read) => read(text) !== undefined) ||
    isSpan(text) ||
    isAlways(text, (reading) => !hasPadding(text, reading) && hasUnknownScope(reading));
  const hasNoPadding = ({ format }: Reading) => templateOf(format).counter.width <= 1;
  const mayBeTitle = (text: string) => {
    if (isOtherText(text) || ENDS_IN_YEAR.test(text)) return true;
    if (TWO_YEARS.test(text)) return !readingsOf(text).some(followsListed);
    // Under {SITE}-{SEQ}, the header "Column 1" has no padding to lack.
    return isAlways(text, (one) => hasNoPadding(one) && isMisspelt(text, one) && hasUnknownScope(one));
  };
  return { isOtherText, mayBeTitle };
}

/** Whether the text has the counter with all its leading zeros. */
function hasPadding(text: string, { counter, format }: Reading): boolean {
  return text
    .normalize("NFKC")
    .toUpperCase()
    .includes(writeCounter(templateOf(format).counter, counter).toUpperCase());
}

/** Whether a text differs from the number that it resembles in more than its dashes. */
function isMisspelt(text: string, { fullNumber }: Reading): boolean {
  return fullNumber.replace(DASHES, "-") !== text.replace(DASHES, "-");
}

function scan(sheets: readonly Sheet[], formats: readonly Definition[]): Evidence {
  const evidence: Evidence = { scopeValues: new Set(), separators: new Set(), slots: new Set() };
  const readers = formats.map((format) => ({ format, read: placeReader(format) }));
  const repair = numberRepairer((text) => readers.some(({ read }) => read(text)), [], false, { formats });
  const spans = new Map<string, Counted>();
  const add = (text: string, number: Counted, isRepaired: boolean): void => {
    const isSpan = isRepaired && spanSeparator(text) !== undefined;
    if (number.counter < YEAR_MAX) evidence.slots.add(slotKey(number, isSpan));
    for (const value of foldedScope(number.place.scope)) evidence.scopeValues.add(value);
    if (isSpan) spans.set(text, number);
    else for (const separator of text.match(SEPARATORS) ?? []) evidence.separators.add(separator);
  };
  const visit = (text: string): void => {
    const repaired = repair(text);
    for (const { format, read } of readers) {
      const number = read(repaired);
      if (number !== undefined) add(text, { ...number, format }, repaired !== text);
    }
  };
  for (const { jsonObject, each } of sheets) {
    if (jsonObject === undefined) each((cells) => cells.forEach(visit));
    else for (const { text } of textsOf({ path: [], value: jsonObject })) visit(text);
  }
  for (const [text, span] of spans) if (follows(span, evidence)) evidence.separators.add(spanSeparator(text) ?? "");
  return evidence;
}
