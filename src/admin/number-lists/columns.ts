import { ListError } from "../spreadsheet/errors.js";
import { type Row, type Rows, textsIn } from "../spreadsheet/rows.js";
import { type ColumnRole, plainName, rangeIn, rankOfName, roleOfName } from "./column-names.js";
import { type ColumnQuestion, examplesOf, numberColumn } from "./number-column.js";
import { joinedReading, numberReading } from "./number-text.js";
import { readWrittenDate } from "./parse-date.js";

/** Above the names of the columns there may be a title, an address, a period. */
const TITLE_ROWS_MAX = 30;
const SAMPLE_ROWS = 200;

export interface FoundColumns {
  readonly places: Readonly<Partial<Record<ColumnRole, number>>>;
  readonly names: readonly string[];
  /** The list begins below this line. */
  readonly namesLine: number;
  /** What the column says of itself, as rankOfName has it. */
  readonly rank: number;
  /** What stands in each column first. */
  readonly examples: Readonly<Partial<Record<ColumnRole, readonly string[]>>>;
  /** Of a number as it stands there, the number. */
  readonly read: (text: string) => string;
  /** The columns of the number or counter; mostly one. */
  readonly parts: readonly number[];
  readonly numberIn: (cells: readonly string[]) => string;
  /** Lines above the names that have a number of the sequence in its column. */
  readonly linesAbove: readonly number[];
}

/** No column holds numbers: another sheet may. */
export class NoNumbers extends ListError {}

/**
 * @param above names of the sheet before, for one that has none
 * @throws ListError where several columns may hold the numbers, or a named one is not there; NoNumbers
 */
export function findColumns(rows: Rows, question: ColumnQuestion, above: readonly string[] = []): FoundColumns {
  const sample: Row[] = [];
  rows.each((cells, line) => sample.push({ cells, line }), SAMPLE_ROWS);
  if (sample.length === 0) throw new NoNumbers("it is empty");
  const top = rows.columnNames === undefined ? namesRow(sample, question) : undefined;
  const hasNumbers = sample.some(({ cells }) => cells.some(question.fits));
  const names = rows.columnNames ?? top?.cells ?? (hasNumbers ? above : []);
  const namesLine = top?.line ?? 0;
  const below = firstSection(
    sample.filter(({ line }) => line > namesLine),
    top?.cells ?? [],
  );
  const places = placesIn(names, below, question);
  const main = places.number ?? places.counter;
  if (main === undefined) {
    throw new NoNumbers(
      `no column holds numbers such as ${question.example}; ${listOf(names)}: name it by --number-column`,
    );
  }
  const fits = places.number === undefined ? () => false : question.fits;
  const read = numberReading(fits, textsIn(below, main));
  const parts = [main, ...(question.numberParts ?? []).map((name) => requirePlace(name, names, below))];
  const join = joinedReading(fits, parts.length);
  const numberIn = (cells: readonly string[]) =>
    parts.length === 1 ? read(cells[main] ?? "") : join(parts.map((place) => cells[place] ?? ""));
  const examples = Object.entries(places).map(([role, place]) => [role, examplesOf(textsIn(below, place))]);
  if (parts.length > 1) examples.push(["number", examplesOf(below.map(({ cells }) => numberIn(cells)))]);
  const rank = rankOfName(names[main] ?? "");
  const linesAbove = sample
    .filter(({ line, cells }) => line < namesLine && fits(cells[main] ?? ""))
    .map(({ line }) => line);
  return { places, names, namesLine, rank, examples: Object.fromEntries(examples), read, parts, numberIn, linesAbove };
}

/** The rows up to a header that has the columns in other places. */
function firstSection(below: readonly Row[], names: readonly string[]): readonly Row[] {
  const isMoved = (text: string, place: number) => text !== "" && text !== names[place] && names.includes(text);
  const end = below.findIndex(({ cells }) => cells.some(isMoved) && !cells.some((text) => /\d/.test(text)));
  return end > 0 ? below.slice(0, end) : below;
}

type Places = { [Role in ColumnRole]?: number };

function placesIn(names: readonly string[], below: readonly Row[], question: ColumnQuestion): Places {
  const places = namedPlaces(question.named, names, below);
  if (places.number === undefined && places.counter === undefined) {
    const number = numberColumn(names, below, question);
    if (number !== undefined) places.number = number;
  }
  const range = rangeIn(names);
  if (range !== undefined && range.first === (places.number ?? places.counter)) places.last ??= range.last;
  for (const [place, name] of names.entries()) {
    const role = roleOfName(name);
    if (role !== undefined && role !== "number" && !Object.values(places).includes(place)) places[role] ??= place;
  }
  const date = places.date ?? dateColumn(below, Object.values(places));
  return date === undefined ? places : { ...places, date };
}

function namedPlaces(named: ColumnQuestion["named"], names: readonly string[], below: readonly Row[]): Places {
  const places: Places = {};
  for (const [role, name] of Object.entries(named)) {
    places[role as ColumnRole] = requirePlace(name, names, below);
  }
  return places;
}

/** @throws NoNumbers that lists the columns */
export function requirePlace(name: string, names: readonly string[], below: readonly Row[]): number {
  const place = placeNamed(name, names, below);
  if (place === undefined) throw new NoNumbers(`there is no column ${name}; ${listOf(names)}`);
  return place;
}

/** The row that names most columns, and has no number itself; where none is known by name, the last one above the numbers. */
function namesRow(sample: readonly Row[], { fits, named }: ColumnQuestion): Row | undefined {
  const wanted = new Set(Object.values(named).map(plainName));
  const isNumber = (text: string) => fits(text) || /^[\d.,'’]+$/.test(text);
  const first = sample.findIndex(({ cells }) => cells.some(isNumber));
  let best: { readonly row: Row; readonly known: number } | undefined;
  let widthAbove = 0;
  for (const [place, row] of sample.slice(0, TITLE_ROWS_MAX).entries()) {
    const width = row.cells.filter((text) => text !== "").length;
    // Above the names there may be a year or a customer's number, but no row of the list.
    const isAbove = first === -1 || place < first || width > widthAbove;
    widthAbove = Math.max(widthAbove, width);
    if (!isAbove || row.cells.some(isNumber)) continue;
    if (first > 0 && place > first && isSecondHeader(row, best?.row ?? sample[first - 1], sample[first], isNumber))
      break;
    const known = row.cells.filter((text) => wanted.has(plainName(text)) || rankOfName(text) !== 0).length;
    if (known > (best?.known ?? 0)) best = { row, known };
  }
  return best?.row ?? (first === -1 ? undefined : sample.slice(0, Math.min(first, TITLE_ROWS_MAX)).at(-1));
}

/** Whether the row heads more of a list that has begun: an earlier row has the same kind of name above a number. */
function isSecondHeader(
  row: Row,
  earlier: Row | undefined,
  numbers: Row | undefined,
  isNumber: (text: string) => boolean,
): boolean {
  if (earlier === undefined || numbers === undefined || earlier.line > numbers.line) return false;
  // A single word above a number may be a title above a year.
  if (earlier.cells.filter((name) => name !== "").length === 1 && /^(?:19|20)\d\d$/.test(numbers.cells.join("")))
    return false;
  return earlier.cells.some((name, place) => {
    if (name === "" || (rankOfName(name) < 0 && roleOfName(name) !== "counter")) return false;
    return isNumber(numbers.cells[place] ?? "") && (roleOfName(name) === "number" || row.cells.includes(name));
  });
}

function placeNamed(name: string, names: readonly string[], below: readonly Row[]): number | undefined {
  const exact = names.indexOf(name);
  const place = exact === -1 ? names.findIndex((one) => plainName(one) === plainName(name)) : exact;
  if (place !== -1) return place;
  const counted = /^\d{1,4}$/.test(name) ? Number(name) - 1 : /^[A-Za-z]{1,2}$/.test(name) ? placeOfLetters(name) : -1;
  return counted >= 0 && below.some(({ cells }) => counted < cells.length) ? counted : undefined;
}

function placeOfLetters(letters: string): number {
  let place = 0;
  for (const letter of letters.toUpperCase()) place = place * 26 + letter.charCodeAt(0) - 64;
  return place - 1;
}

/** The only one that holds nothing but dates. */
function dateColumn(below: readonly Row[], taken: readonly number[]): number | undefined {
  const width = Math.max(0, ...below.map(({ cells }) => cells.length));
  const places = Array.from({ length: width }, (_, place) => place).filter((place) => {
    const texts = textsIn(below, place);
    return (
      !taken.includes(place) && texts.length > 0 && texts.every((text) => Object.keys(readWrittenDate(text)).length > 0)
    );
  });
  return places.length === 1 ? places[0] : undefined;
}

function listOf(names: readonly string[]): string {
  const known = names.filter((name) => name !== "").map((name) => name.slice(0, 40));
  if (known.length === 0) return "its columns have no names";
  return `it has the columns ${known.slice(0, 20).join(", ")}${known.length > 20 ? " and others" : ""}`;
}
