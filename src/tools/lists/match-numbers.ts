import { propertiesOf } from "../../lib/properties.js";
import { formatCivilDate, parseCivilDate } from "../../sequence/definition/civil-date.js";
import {
  type Definition,
  dayOfPeriod,
  outsideRefusal,
  periodOf,
  type ScopeValues,
} from "../../sequence/public/definitions.js";
import {
  dateFits,
  lettersOf,
  type NumberPlace,
  numberRenderer,
  type PlacedCounter,
  placeOfCounter,
  placeReader,
  readLetters,
  templateOf,
  wrongCheckTest,
} from "../../sequence/public/formats.js";
import { localName, withPlainBlanks } from "../../sequence/public/names.js";
import { isRefused } from "../../sequence/public/requests.js";
import type { CounterRange } from "../api-calls/responses.js";
import { type NumberTest, numberTest } from "./number-lists/cell-text.js";
import { type ExportedRow, isEnding } from "./number-lists/folio-export.js";
import type { ListedNumber, NumberList } from "./number-lists/number-list.js";
import { explainDamage } from "./number-lists/number-text.js";
import { ListError } from "./spreadsheet/errors.js";
import { type Line, ROWS_MAX, SPLIT_ADVICE } from "./spreadsheet/rows.js";
import { Tally } from "./tally.js";

/** A listed number that fits the sequence, with its series and counter. */
export interface PlacedNumber extends PlacedCounter {
  readonly line: Line;
  readonly fullNumber: string;
  readonly documentRef: string;
  /** The list's date as YYYY-MM-DD; "" if there is none, or if it doesn't fit the number. */
  readonly documentDate: string;
  /** The row's date even if it doesn't fit the number. "" in Folio's own exports, whose rows are events. */
  readonly listedDate: string;
  readonly isVoid: boolean;
  /** The record, if the list is Folio's own export. */
  readonly exported?: ExportedRow | undefined;
}

/** A listed number that doesn't fit the sequence. */
export interface Misfit {
  readonly line: Line;
  readonly text: string;
  readonly reason: string;
}

/** The callbacks of `placeNumbers`. To place a number means to find its series and counter. */
export interface Placing {
  readonly placed: (number: PlacedNumber, row: ListedNumber) => void;
  readonly misfit: (misfit: Misfit) => void;
  /** A row without any number, such as the sum below a list. */
  readonly empty: (line: Line) => void;
  /** Whether a misfit is counted as a near miss (near-misses.ts). */
  readonly isNearMiss?: (line: Line) => boolean;
}

/** Whether a row has a number, unlike a total or a remark. */
export function hasNumber({ text, exported }: ListedNumber, mayBeNumber: NumberTest): boolean {
  return mayBeNumber(text) || (exported !== undefined && exported.ranges !== "");
}

/** Matches each listed number to its series and counter. @throws ListError */
export function placeNumbers(
  definition: Definition,
  list: Pick<NumberList, "each" | "hasCounters">,
  to: Placing,
  tally = new Tally(),
): void {
  const place = createPlacer(definition, list.hasCounters);
  const mayBeNumber = numberTest([definition]);
  const kindOf = (line: Line, { kind }: Mismatch) => (to.isNearMiss?.(line) ? "near_miss" : kind);
  let count = 0;
  tally.read(list, (listed) => {
    const { line, text, exported } = listed;
    const isVoid = listed.isVoid === true || exported?.kind === "voided";
    const found = hasNumber(listed, mayBeNumber) ? place(listed) : [];
    if (isMismatch(found)) {
      tally.leaveOut("rows", kindOf(line, found), line);
      return to.misfit({ line, text, reason: found.reason });
    }
    const [first] = found;
    if (first === undefined) {
      tally.leaveOut("rows", "no_number", line);
      return to.empty(line);
    }
    tally.count("accepted");
    count += found.length;
    if (count > ROWS_MAX) throw new ListError(`the list has more than ${ROWS_MAX} numbers: ${SPLIT_ADVICE}`, line);
    // Import a void number without its document. That document has often got another number since, and a later draw for
    // it must not return the void one.
    const documentRef = isVoid ? "" : normalizeText(listed.documentRef);
    // If the listed date doesn't fit the number, the number stays in its own period, and the date isn't used.
    const isDated = !isEnding(exported) && dateFits(definition, first, listed.date);
    const documentDate = isDated ? listed.date : "";
    const listedDate = exported === undefined ? listed.date : "";
    for (const match of found) {
      to.placed({ ...match, line, documentRef, documentDate, listedDate, isVoid, exported }, listed);
    }
  });
}

type Found = PlacedCounter & { readonly fullNumber: string };

/** Why a number doesn't fit the sequence. */
export interface Mismatch {
  /** "beyond_maximum": it has the right format, but its counter is too high. */
  readonly kind: "beyond_maximum" | "other_format";
  readonly reason: string;
}

export function isMismatch(placed: object): placed is Mismatch {
  return "reason" in placed;
}

function otherFormat(reason: string): Mismatch {
  return { kind: "other_format", reason };
}

/** Resolves a row to its number or range. */
export type Placer = (listed: ListedNumber) => readonly Found[] | Mismatch;

export function createPlacer(definition: Definition, hasCounters: boolean): Placer {
  const place = hasCounters ? counterColumnPlacer(definition) : fullNumberPlacer(definition);
  const mayBeNumber = numberTest([definition]);
  return (listed) => {
    if (listed.exported !== undefined) return exportedNumbers(definition, listed, listed.exported);
    const first = place(listed);
    if (isMismatch(first)) return first;
    if (listed.count !== undefined) return expandCount(definition, first, listed.count);
    if (!mayBeNumber(listed.last) || listed.last === listed.text) return [first];
    const last = place({ ...listed, text: listed.last });
    return isMismatch(last)
      ? { ...last, reason: `${listed.last}: ${last.reason}` }
      : expandRange(definition, first, last);
  };
}

/** Resolves a row of Folio's own export by its counter ranges, which may have gaps. */
function exportedNumbers(
  definition: Definition,
  listed: ListedNumber,
  { prefix, ranges, period, time, step = definition.step }: ExportedRow,
): readonly Found[] | Mismatch {
  if (!Number.isSafeInteger(step) || step < 1)
    return otherFormat(`its step is ${step}; expected a whole number of at least 1`);
  if (listed.text === "" && prefix !== "" && localName(prefix) !== localName(definition.prefix))
    return otherFormat(`the row belongs to sequence ${prefix}`);
  const days = [listed.date, time.slice(0, "YYYY-MM-DD".length)].map(parseCivilDate);
  const day =
    days.find((day) => day !== undefined && periodOf(day, definition) === period) ?? dayOfPeriod(period, definition);
  const at = { ...listed, date: day === undefined ? "" : formatCivilDate(day) };
  const place = listed.text === "" ? counterPlacer(definition) : fullNumberPlacer(definition);
  const numbers: Found[] = [];
  for (const { first_counter: first, last_counter: last } of parseRanges(ranges)) {
    const found = place(listed.text === "" ? { ...at, text: String(first) } : at);
    if (isMismatch(found)) return found;
    const textOf = rendererAt(definition, found.place);
    for (let counter = first; counter <= last && numbers.length <= ROWS_MAX; counter += step) {
      numbers.push({ counter, place: found.place, fullNumber: textOf(counter) });
    }
  }
  return numbers;
}

function parseRanges(text: string): readonly CounterRange[] {
  const isRange = (one: unknown): one is CounterRange => {
    const { first_counter: first, last_counter: last } = propertiesOf(one);
    return Number.isSafeInteger(first) && Number.isSafeInteger(last);
  };
  try {
    const ranges: unknown = JSON.parse(text);
    if (Array.isArray(ranges) && ranges.every(isRange)) return ranges;
  } catch {
    // Invalid JSON gets the same error as a wrong shape.
  }
  throw new ListError(`${text.slice(0, 40)} is not a valid list of ranges from a Folio export`);
}

/** Expands a range, including both ends. */
function expandRange(definition: Definition, first: Found, last: Found): readonly Found[] | Mismatch {
  const { place, counter } = first;
  const { step } = definition;
  const count = (last.counter - counter) / step + 1;
  const textOf = rendererAt(definition, place);
  const isRange = Number.isInteger(count) && count >= 1 && textOf(last.counter) === last.fullNumber;
  if (!isRange) return otherFormat(`invalid range: ${last.fullNumber} does not come after this number`);
  return expandCount(definition, first, count);
}

function expandCount(definition: Definition, { counter, place }: Found, count: number): readonly Found[] | Mismatch {
  if (!(Number.isInteger(count) && count >= 1 && count <= ROWS_MAX)) {
    return otherFormat(`invalid range of ${count} numbers; expected 1 to ${ROWS_MAX}`);
  }
  const textOf = rendererAt(definition, place);
  return Array.from({ length: count }, (_, index) => {
    const next = counter + index * definition.step;
    return { counter: next, place, fullNumber: textOf(next) };
  });
}

/** A placeholder for formats that show no date. */
const ANY_DAY = { year: 2000, month: 1, day: 1 };

export function rendererAt(definition: Definition, { date, scope }: NumberPlace): (counter: number) => string {
  return numberRenderer(definition, parseCivilDate(date) ?? ANY_DAY, scope);
}

type PlaceOne = (listed: ListedNumber) => Found | Mismatch;

function fullNumberPlacer(definition: Definition): PlaceOne {
  const [read, hasWrongCheck] = [placeReader(definition), wrongCheckTest(definition)];
  return ({ text }) => {
    const found = read(text);
    if (found === undefined && hasWrongCheck(text)) return otherFormat("its check digits are wrong");
    if (found === undefined)
      return otherFormat(
        explainDamage(text, (one) => read(one) !== undefined, definition) ?? "does not match the sequence's format",
      );
    if (found.counter > definition.maximum) return pastMaximum(definition);
    return { ...found, fullNumber: text };
  };
}

const COUNTER = /^\d{1,16}$/;

/** A column of counters has integers. If the counter has letters, a cell such as 0010 might be meant as its text. */
function counterColumnPlacer(definition: Definition): PlaceOne {
  const [place, letters] = [counterPlacer(definition), lettersOf(definition)];
  if (letters === undefined) return place;
  return (listed) => {
    const asText = readLetters(letters, listed.text);
    const counter = COUNTER.test(listed.text) ? Number(listed.text) : undefined;
    if (asText !== undefined && asText !== counter) {
      return otherFormat(
        `is the text of counter ${asText}, but a column of counters is read as decimal: list the full numbers instead`,
      );
    }
    const outside = outsideRefusal(letters, "counter", counter ?? letters.first);
    return outside === undefined ? place(listed) : otherFormat(outside.detail);
  };
}

function counterPlacer(definition: Definition): PlaceOne {
  const template = templateOf(definition);
  return ({ text, date, site, partition, documentType }) => {
    const digits = text.normalize("NFKC");
    const counter = COUNTER.test(digits) ? Number(digits) : Number.NaN;
    if (!Number.isSafeInteger(counter)) return otherFormat(explainDamage(text, () => false) ?? "is not a whole number");
    if (counter > definition.maximum) return pastMaximum(definition);
    if (date === "" && template.dateTokens.size > 0) return otherFormat("the row has no date");
    const place = placeOfCounter(definition, template, {
      counter,
      date,
      scope: scopeOf(site, partition, documentType),
    });
    return isRefused(place) ? otherFormat(place.detail) : place;
  };
}

function scopeOf(site: string, partition: string, documentType: string): ScopeValues {
  return { site: normalizeText(site), partition: normalizeText(partition), documentType: normalizeText(documentType) };
}

/** Normalises text the way draws do before they compare it. */
export function normalizeText(text: string): string {
  return text === "" ? text : withPlainBlanks(text.normalize("NFC"));
}

const ADD_RANGE = "if it is correct, raise the maximum or add its range first, with folio config add-range";

function pastMaximum({ maximum }: { readonly maximum: number }): Mismatch {
  return { kind: "beyond_maximum", reason: `exceeds the maximum of ${maximum}: ${ADD_RANGE}` };
}
