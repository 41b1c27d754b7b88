import type { Definition } from "../../../sequence/public/definitions.js";
import { lookAlikeReader } from "../../../sequence/public/formats.js";
import { ListError } from "../spreadsheet/errors.js";
import { isDecoration, statedRowCount } from "../spreadsheet/printed-table.js";
import { COLUMNS_MAX, type Row, type Sheet, type VisitRow } from "../spreadsheet/rows.js";
import { type ColumnRole, namesOtherFigure, namesPaperNumber, plainName, roleOfName } from "./column-names.js";
import { dashRepairer } from "./look-alikes.js";
import type { OtherTexts } from "./other-texts.js";

/** How many rows are searched for the header. A title, an address or a period may precede it. */
const TITLE_ROWS_MAX = 30;
const SAMPLE_ROWS = 200;
/** A table is read several times. Up to this many cells stay in memory; a larger one is parsed again each time. */
const CACHED_CELLS_MAX = 2_000_000;

/** The criteria for choosing a list's columns. */
export interface ColumnCriteria extends Partial<OtherTexts> {
  /** Whether a text is a full number of the sequence. */
  readonly fits: (text: string) => boolean;
  /** The formats behind `fits`. */
  readonly formats?: readonly Definition[];
  /** A number of the sequence, for messages. */
  readonly example: string;
  /** The columns that the user chose, by name or position (3, or C). */
  readonly named: Readonly<Partial<Record<ColumnRole, string>>>;
  /** The further columns of a number that is split over several, in order. */
  readonly numberParts?: readonly string[] | undefined;
}

/** A sheet's data rows under one header. */
export interface Table {
  readonly sheet: Sheet;
  /** One for each column; "" if it has no name. */
  readonly names: readonly string[];
  readonly each: (visit: VisitRow) => void;
  /** Whether any cell has a `Flaw`. If none has, the check of the cells is skipped. */
  readonly hasFlaws: boolean;
  readonly rowsAboveHeader: readonly Row[];
  /** The last line, if it only counts the rows, as in "(6 rows)". `each` leaves it out. */
  readonly rowCountLine: number | undefined;
  /** The columns that continue under another name after a later header. */
  readonly renamed: readonly { readonly index: number; readonly name: string; readonly line: number }[];
}

/** The sheet has no list of numbers, but another one may. */
export class NoNumbers extends ListError {}

/** A well-formed list without rows, such as an API's last page. A file without any content may be a failed download. */
export class EmptyList extends NoNumbers {}

/** An empty list without a row that could have been mistaken for its header or title, as CN-3,Invoice could. */
export class NoRows extends EmptyList {}

/**
 * Finds a sheet's header, and lines up the sections of a list that was pasted together.
 * @param previousNames the header of the previous sheet, for one that continues it without its own
 * @throws ListError
 */
export function readTable(sheet: Sheet, criteria: ColumnCriteria, previousNames: readonly string[] = []): Table {
  const eachRow: Sheet["each"] = (visit, limit) =>
    sheet.each((cells, line, flaws) => isDecoration(cells) || visit(cells, line, flaws), limit);
  const sample: Row[] = [];
  eachRow((cells, line) => sample.push({ cells, line }), SAMPLE_ROWS);
  const isJsonArray = sheet.columnNames !== undefined && sheet.jsonObject === undefined;
  if (sample.length === 0) throw new (isJsonArray ? NoRows : NoNumbers)("no rows found");
  const respell = rowRespeller(sample, criteria);
  const respelt = sample.map(({ cells, line }) => ({ cells: respell(cells), line }));
  const header = sheet.columnNames === undefined ? findHeader(respelt, criteria) : undefined;
  const hasNumbers = respelt.some(({ cells }) => cells.some(criteria.fits));
  const names = [...(sheet.columnNames ?? header?.cells ?? (hasNumbers ? previousNames : []))];
  const headerLine = header?.line ?? 0;
  const isLaterHeader = header && laterHeaderTest(header, sample, criteria);
  /**
   * For each later header, by its line: the index of each column in the rows below it; undefined if it repeats the
   * first header.
   */
  const sections = new Map<number, readonly number[] | undefined>();
  const renamed: Table["renamed"][number][] = [];
  let hasFirstColumns = true;
  const cache: Row[] = [];
  let cellCount = 0;
  let hasFlaws = false;
  let last: Row | undefined;
  eachRow((cells, line, flaws) => {
    if (line <= headerLine) return;
    last = { cells, line, flaws };
    hasFlaws ||= flaws !== undefined;
    cellCount += cells.length;
    if (cellCount <= CACHED_CELLS_MAX) cache.push(last);
    else cache.length = 0;
    if (isLaterHeader?.(cells) && isLaterHeader(respell(cells))) {
      hasFirstColumns = cells.join("\n") === header?.cells.join("\n");
      sections.set(line, hasFirstColumns ? undefined : alignSection(names, cells));
      for (const column of renamedColumns(names, cells, sections.get(line))) renamed.push({ ...column, line });
    } else if (hasFirstColumns) while (names.length < cells.length) names.push("");
    if (names.length > COLUMNS_MAX) throw new ListError(`the file has more than ${COLUMNS_MAX} columns`, line);
  });
  const rowCountLine = findRowCount(last, criteria);
  const each = (visit: VisitRow): void => {
    let indexes: readonly number[] | undefined;
    const visitAligned: VisitRow = (cells, line, flaws) => {
      if (sections.has(line)) indexes = sections.get(line);
      else if (line > headerLine && line !== rowCountLine) {
        const aligned = indexes?.map((index) => cells[index] ?? "") ?? cells;
        visit(aligned, line, flaws && (indexes?.map((index) => flaws[index]) ?? flaws));
      }
    };
    if (cellCount > CACHED_CELLS_MAX) eachRow(visitAligned);
    else for (const { cells, line, flaws } of cache) visitAligned(cells, line, flaws);
  };
  return {
    sheet,
    names,
    each,
    renamed,
    hasFlaws,
    rowCountLine,
    rowsAboveHeader: sample.filter(({ line }) => line < headerLine),
  };
}

/** Returns a function that corrects the misspelt numbers in a row, so that the row isn't dropped as a header. */
function rowRespeller(sample: readonly Row[], criteria: ColumnCriteria) {
  const { fits, formats = [], mayBeTitle } = criteria;
  const [withDashes, readers] = [dashRepairer(fits, criteria), formats.map(lookAlikeReader)];
  const isColumnName = columnNameTest(criteria);
  const columns = new Set(sample.map(({ cells }) => cells.findIndex((text) => fits(withDashes(text)))));
  return (cells: readonly string[]) =>
    cells.map((text, index) => {
      // If the counter has letters, a header such as "Code" looks like one.
      if (!columns.has(index) || !/\p{N}/u.test(text)) return withDashes(text);
      if (fits(text) || mayBeTitle?.(text)) return text;
      if (isColumnName(text)) return withDashes(text);
      return readers.map((read) => read(text)?.fullNumber).find(Boolean) ?? text;
    });
}

/** Returns a test for the names of columns that the user chose, or that have a known meaning. */
function columnNameTest({ named }: ColumnCriteria): (text: string) => boolean {
  const wanted = new Set(Object.values(named).map(plainName));
  return (text) => wanted.has(plainName(text)) || roleOfName(text) !== undefined;
}

/**
 * Returns the last row's line if it only counts the rows. The count isn't compared exactly, because an empty row
 * prints as a blank line, and a long value as several. But a count beyond the number of lines shows that rows are lost.
 */
function findRowCount(last: Row | undefined, { fits }: ColumnCriteria): number | undefined {
  if (last === undefined || filledCells(last) > 1) return undefined;
  const [text = ""] = last.cells;
  const count = statedRowCount(text);
  return count !== undefined && count < last.line && !fits(text) ? last.line : undefined;
}

/**
 * Finds the header: the row without numbers that has the most recognised column names, or else the last row above the
 * numbers.
 */
function findHeader(sample: readonly Row[], criteria: ColumnCriteria): Row | undefined {
  const { fits } = criteria;
  const isColumnName = columnNameTest(criteria);
  const isKnown = (text: string) => isColumnName(text) || namesOtherFigure(text);
  const isNumber = (text: string) => fits(text) || /^[\d.,'’]+$/.test(text);
  const first = sample.findIndex(({ cells }) => cells.some(isNumber));
  let best: { readonly row: Row; readonly known: number } | undefined;
  let widthAbove = 0;
  for (const [index, row] of sample.slice(0, TITLE_ROWS_MAX).entries()) {
    const width = filledCells(row);
    // A row below the first number can still be the header, if it is wider than all rows above it. That number was then
    // part of the title, such as a year or a customer number.
    const mayBeHeader = first === -1 || index < first || width > widthAbove;
    widthAbove = Math.max(widthAbove, width);
    if (!mayBeHeader || row.cells.some(isNumber)) continue;
    if (first > 0 && index > first && isSecondHeader(row, best?.row ?? sample[first - 1], sample[first], isNumber))
      break;
    const known = row.cells.filter(isKnown).length;
    if (known > (best?.known ?? 0)) best = { row, known };
  }
  const above = sample.slice(0, first === -1 ? TITLE_ROWS_MAX : Math.min(first, TITLE_ROWS_MAX));
  // If the numbers start far down, the rows above them are data too, and the header is the first of the widest.
  const widest = Math.max(...above.map(filledCells));
  const isFarDown = first === -1 || first > TITLE_ROWS_MAX;
  const guess = isFarDown ? above.find((row) => filledCells(row) === widest) : above.at(-1);
  return best?.row ?? guess;
}

function filledCells({ cells }: Row): number {
  return cells.filter((text) => text !== "").length;
}

/**
 * Whether `row` is the header of a later section rather than the first one. It is if `earlier` already looks like a
 * header: one of its names is above a number in `numbers`, and either means a number or recurs in `row`.
 */
function isSecondHeader(
  row: Row,
  earlier: Row | undefined,
  numbers: Row | undefined,
  isNumber: (text: string) => boolean,
): boolean {
  if (earlier === undefined || numbers === undefined || earlier.line > numbers.line) return false;
  // A row with one cell, above a row with only a year, is probably a title such as "Invoices" above "2025".
  if (filledCells(earlier) === 1 && /^(?:19|20)\d\d$/.test(numbers.cells.join(""))) return false;
  return earlier.cells.some((name, index) => {
    if (name === "" || namesOtherFigure(name)) return false;
    return isNumber(numbers.cells[index] ?? "") && (roleOfName(name) === "number" || row.cells.includes(name));
  });
}

/**
 * Returns a test for the header of a later section: a row without numbers that names a number column. A footer such as
 * "Total" fails it.
 */
function laterHeaderTest(header: Row, sample: readonly Row[], { fits }: ColumnCriteria) {
  const first = sample.find(
    ({ line, cells }) => line > header.line && cells.some((text) => /\d/.test(text) || fits(text)),
  );
  const numberNames = header.cells.filter((name, index) => {
    const text = first?.cells[index] ?? "";
    return roleOfName(name) === "number" || fits(text) || (/^\d+$/.test(text) && !namesOtherFigure(name));
  });
  const known = new Set(numberNames.map(plainName).filter((name) => name !== ""));
  return (cells: readonly string[]): boolean => {
    if (cells.some((text) => /^-?\d/.test(text) || fits(text))) return false;
    if (cells.join("\n") === header.cells.join("\n") || cells.some((text) => known.has(plainName(text)))) return true;
    const roles = cells.map(roleOfName);
    return cells.some(namesPaperNumber) || (roles.includes("number") && roles.includes("date"));
  };
}

/** Finds each column in a later header, by its name or else its role, and appends that header's new columns to `names`. */
function alignSection(names: string[], header: readonly string[]): readonly number[] {
  const plain = header.map(plainName);
  const indexes = names.map((name) => (name === "" ? -1 : plain.indexOf(plainName(name))));
  const unmatched = (role: ColumnRole) =>
    [...header.keys()].filter((index) => !indexes.includes(index) && roleOfName(header[index] ?? "") === role);
  for (const [column, name] of names.entries()) {
    const role = roleOfName(name);
    if (indexes[column] !== -1 || role === undefined) continue;
    const [match = -1, other] = unmatched(role);
    if (other === undefined) indexes[column] = match;
  }
  for (const [index, name] of header.entries()) {
    if (name === "" || indexes.includes(index)) continue;
    names.push(name);
    indexes.push(index);
  }
  return indexes;
}

function renamedColumns(names: readonly string[], header: readonly string[], indexes: readonly number[] = []) {
  return indexes
    .map((at, index) => ({ index, name: header[at] ?? "" }))
    .filter(({ index, name }) => name !== "" && plainName(name) !== plainName(names[index] ?? ""));
}

/** Finds a column by its name or position (3, or C). @throws NoNumbers that lists the columns */
export function findColumn({ names }: Pick<Table, "names">, name: string): number {
  const exact = names.indexOf(name);
  const index =
    exact === -1 ? names.findIndex((candidate) => candidate !== "" && plainName(candidate) === plainName(name)) : exact;
  if (index !== -1) return index;
  const position = /^\d{1,4}$/.test(name) ? Number(name) : /^[A-Za-z]{1,2}$/.test(name) ? positionOfLetters(name) : 0;
  if (position >= 1 && position <= names.length) return position - 1;
  throw new NoNumbers(`column ${name} not found; ${describeColumns(names)}`);
}

function positionOfLetters(letters: string): number {
  return [...letters.toUpperCase()].reduce((position, letter) => position * 26 + letter.charCodeAt(0) - 64, 0);
}

/** The text by which findColumn() finds this column again: its name if that is unique, otherwise its position. */
export function columnName({ names }: Table, index: number): string {
  const name = names[index] ?? "";
  return name !== "" && names.indexOf(name) === index ? name : String(index + 1);
}

export function describeColumns(names: readonly string[]): string {
  const known = names.filter((name) => name !== "").map((name) => name.slice(0, 40));
  if (known.length === 0) return "the columns have no names";
  return `the columns are ${known.slice(0, 20).join(", ")}${known.length > 20 ? " and others" : ""}`;
}
