// Detects a list that mixes several number series of the old system, such as invoices and credit notes that both count
// from 1, and finds the column that tells them apart. Only one of them belongs to the sequence.

import { withoutNull } from "../../../sequence/public/names.js";
import { abridge } from "../spreadsheet/rows.js";
import { namesOtherSubject, plainName, roleOfName } from "./column-names.js";
import { isFolioExport } from "./folio-export.js";
import { isDigitsOnly, type NumberTable } from "./number-column.js";
import { readWrittenDate } from "./parse-date.js";
import { answerFlags, ListQuestion } from "./question.js";
import { columnName } from "./table.js";

export interface SeriesCriteria {
  /** A number of the sequence. */
  readonly example: string;
  readonly prefix?: string;
  readonly isComparison?: boolean;
}

/** The column that tells the sequence's rows from those of other series. */
export interface SeriesChoice {
  readonly index: number;
  /** The value in the sequence's own rows. */
  readonly value: string;
  readonly otherValues: readonly string[];
  readonly otherRows: number;
}

/** The rows that the user has chosen so far, and by which columns. */
interface Selection {
  readonly isChosen: (cells: readonly string[]) => boolean;
  readonly only: ReadonlyMap<number, unknown>;
  readonly skip: ReadonlyMap<number, unknown>;
  readonly scopeColumns: readonly (number | undefined)[];
}

/** The rows that have one value in a column, and their counters. */
interface Group {
  rows: number;
  /** Consecutive rows with the same counter count once. */
  counters: number;
  previous: number;
  min: number;
  max: number;
}

interface Column {
  readonly index: number;
  readonly name: string;
  readonly groups: ReadonlyMap<string, Group>;
  /** Without the empty one. */
  readonly values: readonly string[];
}

const SERIES_NAME = /^(?:series?|seria|prefix|prefijo|nummernkreis)$/;
const TYPE_NAME = /^(?:transactiontype|vouchertype|tipo(?:de|di)?(?:documento|comprobante))$/;
const LIKE_PREFIX = /^[A-Z][A-Z\d]{0,3}$/;
const VALUES_MAX = 100;
/**
 * A column with more values than BLOCKS_MAX isn't taken to separate series. If the counters of two values are more than
 * DISTANT apart, they are more likely two series than one with cancelled invoices in between.
 */
const BLOCKS_MAX = 10;
const DISTANT = 50;

export function comparable(text = ""): string {
  return text.normalize("NFKC").trim().toLowerCase();
}

/**
 * Whether another column may be needed to tell which series a row belongs to. That is so for bare counters, numbers
 * that are split over several columns, and numbers that are only digits. A number such as RE-71 shows its series.
 */
export function needsSeries({ hasCounters, parts, names }: NumberTable, criteria: SeriesCriteria): boolean {
  return (hasCounters || parts.length > 1 || isDigitsOnly(criteria)) && !isFolioExport(names);
}

/**
 * Finds the column that has the sequence's prefix in some rows and other series in the rest.
 * @param note gets a remark about each column that only might tell series apart
 * @throws ListQuestion if a column seems to tell series apart, but not which one is the sequence's
 */
export function findSeries(
  table: NumberTable,
  selection: Selection,
  criteria: SeriesCriteria,
  note: (remark: string) => void,
): SeriesChoice | undefined {
  if (!needsSeries(table, criteria)) return undefined;
  const { isChosen, only, skip, scopeColumns } = selection;
  const indexes = [...table.names.keys()].filter((index) => !scopeColumns.includes(index));
  const columns = countValues(table, indexes, isChosen).map((groups, at): Column => {
    const index = indexes[at] ?? 0;
    return { index, name: table.names[index] ?? "", groups, values: [...groups.keys()].filter((one) => one !== "") };
  });
  const candidates = columns.filter((column) => isNamed(column) || holdsCodes(column));
  const { prefix = "", example } = criteria;
  // The values that would mark the sequence's own rows: its prefix, or the text that its numbers start with. These can
  // differ, as when the sequence INV issues RE-0071.
  const heads = [prefix, /^\p{L}+/u.exec(example)?.[0], /^(?!\d{4})\w+(?=[-/ ])/.exec(example)?.[0]].map(comparable);
  const ownValue = ({ values }: Column) =>
    heads.flatMap((head) => values.filter((value) => comparable(value) === head))[0];
  // If the user passed --only for the series or type column, the rows are already selected. --only on another column
  // just removes that column from the candidates.
  const named = candidates.find(isSeriesName) ?? candidates.find(isNamed);
  if (named !== undefined && only.has(named.index)) return undefined;
  const open = candidates.filter(({ index }) => !only.has(index));
  const matching = open.filter((entry) => ownValue(entry) !== undefined);
  const [match, other] = matching.some(isNamed) ? matching.filter(isNamed) : matching;
  if (other !== undefined && matching.some(({ groups }) => groups.size > 1)) throw askForRows(table, matching);
  if (match !== undefined) return chooseValue(match, ownValue(match) ?? "");
  // If each row is a range of numbers, such as a receipt book, even one series has holes between its rows' counters.
  // Holes then prove nothing, so only suspect the columns whose names suggest a series or a type.
  const suspects = open.filter(
    (entry) => !table.parts.includes(entry.index) && (table.last === undefined || isNamed(entry)),
  );
  // Distant blocks of counters only make an import ask. A comparison just reports a second series as differences, but
  // an import would move the counter past that series' numbers.
  const doubtful = suspects.filter((one) => mayTellSeries(one) || (!criteria.isComparison && formsBlocks(one)));
  for (const { index, values } of suspects.filter(
    (suspect) => !doubtful.includes(suspect) && (splitsCounters(suspect) || formsBlocks(suspect)),
  )) {
    const name = columnName(table, index);
    const flag = answerFlags({ only: [`${name}=${values[0]}`] });
    note(`column ${name} may distinguish several series (${abridge(values)}): use ${flag} to select one`);
  }
  if (doubtful.length === 0 || doubtful.some(({ index }) => skip.has(index))) return undefined;
  throw askForRows(table, doubtful.some(isNamed) ? doubtful.filter(isNamed) : doubtful);
}

function isSeriesName({ name }: Column): boolean {
  return SERIES_NAME.test(plainName(name));
}

function isTypeName(name: string): boolean {
  return roleOfName(name) === "type" || TYPE_NAME.test(plainName(name));
}

function isNamed(column: Column): boolean {
  return isSeriesName(column) || isTypeName(column.name);
}

/** Whether the cells are a few short codes, or kinds of documents, and the name doesn't say currency, status or the like. */
function holdsCodes({ name, values }: Column): boolean {
  const isCode = (value: string) => /^[\p{L}\p{N}._/-]{1,12}$/u.test(value) || isKind(value);
  return (
    values.length < VALUES_MAX && values.every(isCode) && !namesOtherSubject(name) && roleOfName(name) !== "document"
  );
}

/** Whether a cell names a kind of document, such as "Invoice". It reuses the words for number columns' names. */
function isKind(value: string): boolean {
  return roleOfName(value) === "number" && value.length > 3;
}

/** Whether the column's name and values suggest that it separates series, such as "Type" with RE and GS. */
function mayTellSeries(column: Column): boolean {
  const { name, values, groups } = column;
  if (isSeriesName(column)) return values.length > 0;
  if (values.length < 2) return false;
  if (isTypeName(name) || values.some(isKind)) return values.some((value) => isKind(value) || LIKE_PREFIX.test(value));
  if (values.every((value) => /^[A-Z]{1,4}$/.test(value))) return !isOneRun([...groups.values()]);
  return values.every((value) => /^\p{L}{1,2}\d?$/u.test(value)) && splitsCounters(column);
}

/**
 * Whether the column's values split the counters into blocks that are far apart, such as 1 to 80 and 5001 to 5020. For
 * numeric codes in a document type column, any hole or overlap between the blocks is enough.
 */
function formsBlocks({ name, values, groups }: Column): boolean {
  if (values.length < 2 || values.length > BLOCKS_MAX) return false;
  const blocks = [...groups.values()].sort((a, b) => a.min - b.min);
  if (isTypeName(name) && values.every((value) => /^\d+$/.test(value))) return !isOneRun(blocks);
  const isDate = (value: string) => Object.keys(readWrittenDate(value)).length > 0;
  if (blocks.every(({ counters }) => counters === 1) || values.every(isDate)) return false;
  return blocks.some(({ min }, at) => at > 0 && blocks.slice(0, at).every(({ max }) => min - max > DISTANT));
}

/** Whether the column groups the counters into several runs. A column of ids or amounts has a group for each row. */
function splitsCounters({ values, groups }: Column): boolean {
  const all = [...groups.values()];
  return values.length > 1 && all.filter(({ counters }) => counters > 1).length > 1 && !isOneRun(all);
}

/** Whether the groups' counters form one run: no counter is in two groups, and no hole lies between the groups. */
function isOneRun(groups: readonly Group[]): boolean {
  const span = Math.max(...groups.map(({ max }) => max)) - Math.min(...groups.map(({ min }) => min)) + 1;
  const counters = groups.reduce((sum, group) => sum + group.counters, 0);
  return counters <= span && groups.reduce((sum, { min, max }) => sum + max - min + 1, 0) >= span;
}

function chooseValue({ index, groups }: Column, value: string): SeriesChoice {
  const others = [...groups].filter(([one]) => comparable(one) !== comparable(value));
  const otherRows = others.reduce((sum, [, { rows }]) => sum + rows, 0);
  return { index, value, otherValues: others.map(([one]) => one || "empty"), otherRows };
}

function askForRows(table: NumberTable, columns: readonly Column[]): ListQuestion {
  const choices = columns.flatMap(({ index, groups }) => {
    const name = columnName(table, index);
    const values = [...groups.keys()];
    const single = values.map((value) => ({
      label: `${name} is ${value || "empty"}`,
      answer: { only: [`${name}=${value}`] },
    }));
    const all = {
      label: `All rows, regardless of ${name}`,
      answer: { only: values.map((value) => `${name}=${value}`) },
    };
    return values.length === 1 || values.length > VALUES_MAX ? single : [...single, all];
  });
  const found = columns.map(({ index, values }) => `column ${columnName(table, index)} has ${abridge(values)}`);
  const [{ index, values }] = columns as [Column];
  const example = answerFlags({ only: [`${columnName(table, index)}=${values.find(isKind) ?? values[0]}`] });
  return new ListQuestion(
    `${found.join(" and ")}: select the rows that belong to this sequence, for example with ${example} (repeat for each value)`,
    { text: "Which rows belong to this sequence?", choices },
  );
}

/** Groups the rows that have a number by their value in each of these columns. Values beyond VALUES_MAX share one group. */
export function countValues(
  table: NumberTable,
  indexes: readonly number[],
  isCounted: (cells: readonly string[]) => boolean,
): readonly ReadonlyMap<string, Group>[] {
  const columns = indexes.map((index) => ({ index, groups: new Map<string, Group>() }));
  if (columns.length === 0) return [];
  table.each((cells) => {
    if (!table.parts.some((part) => table.mayBeNumber(cells[part])) || !isCounted(cells)) return;
    const counter = Number(/\d+$/.exec(table.numberIn(cells))?.[0] ?? 0);
    for (const { index, groups } of columns) {
      const cell = withoutNull(cells[index]);
      const value = groups.has(cell) || groups.size < VALUES_MAX ? cell : "…";
      const group = groups.get(value) ?? { rows: 0, counters: 0, previous: -1, min: counter, max: counter };
      group.rows += 1;
      if (counter !== group.previous) group.counters += 1;
      group.previous = counter;
      group.min = Math.min(group.min, counter);
      group.max = Math.max(group.max, counter);
      groups.set(value, group);
    }
  });
  return columns.map(({ groups }) => groups);
}
