import { lettersOf } from "../../../sequence/public/formats.js";
import { withoutNull } from "../../../sequence/public/names.js";
import { type NumberTest, numberTest } from "./cell-text.js";
import {
  findRange,
  hintsAtDocument,
  mentionsInvoice,
  type NumberName,
  namesOnlyFigure,
  namesOtherFigure,
  numberName,
  plainness,
  roleOfName,
} from "./column-names.js";
import { dashRepairer } from "./look-alikes.js";
import { rejectJoinedPages, rejectNestedRows } from "./nested-rows.js";
import { mayLookScientific, numberJoiner, numberRepairer } from "./number-text.js";
import { readWrittenDate } from "./parse-date.js";
import { areIdentical, askForColumn, type Candidate, type ColumnChoice, choose } from "./question.js";
import { type ColumnCriteria, describeColumns, EmptyList, findColumn, NoNumbers, NoRows, type Table } from "./table.js";

/** A table whose numbers have been found. */
export interface NumberTable extends Table {
  /** Whether it has bare counters instead of full numbers. */
  readonly hasCounters: boolean;
  /** The columns that make up a number; usually one. */
  readonly parts: readonly [number, ...number[]];
  /** The column with the last number of each row's range. */
  readonly last: number | undefined;
  readonly numbers: ColumnChoice;
  /** Whether the column's name says that it holds documents' numbers. */
  readonly isPlainlyNamed: boolean;
  /** Undoes what a spreadsheet did to a number. */
  readonly repair: (text: string) => string;
  readonly mayBeNumber: NumberTest;
  readonly numberIn: (cells: readonly string[]) => string;
}

interface Column extends Candidate {
  readonly sample: string[];
  readonly kind: NumberName | undefined;
  /** Whether any cell is a number of the sequence. */
  hasNumbers: boolean;
  /** Whether any of those numbers has a letter. Only set if the sequence's counter has letters. */
  hasLetters: boolean;
  /** Whether any cell is an amount such as 12.50. */
  hasFractions: boolean;
}

const SAMPLE_CELLS = 200;
const REMEMBERED_MAX = 50_000;
const FRACTION = /\d[.,](?:[1-9]\d?|0[1-9])$/;
/** Digits with a short text before or after them, such as RE-71. */
const DECORATED = /^\D{1,12}\d+\D{0,4}$|^\d+[-/ ]?\p{L}{1,3}$/u;
const FIGURE = /^[-\d.,'’\s]+$/;

/** Whether the sequence's numbers are only digits, so that any amount or row number looks like one. */
export function isDigitsOnly({ example }: Pick<ColumnCriteria, "example">): boolean {
  return /^\d+$/.test(example);
}

/** @throws ListQuestion if several columns may hold the numbers; NoNumbers if none does */
export function findNumbers(table: Table, criteria: ColumnCriteria): NumberTable {
  const { named, numberParts = [] } = criteria;
  const range = findRange(table.names);
  const namedLast = named.last === undefined ? undefined : findColumn(table, named.last);
  const columns = scanColumns(table, criteria, range?.first);
  const name = named.number ?? named.counter;
  const claimed = [range?.last, namedLast, named.tenant === undefined ? undefined : findColumn(table, named.tenant)];
  const unclaimed = columns.filter(({ index }) => !claimed.includes(index));
  const numbers =
    name === undefined ? chooseNumbers(table, unclaimed, criteria) : choose(columns[findColumn(table, name)], []);
  const main = columns[numbers.chosen?.index ?? -1];
  if (main === undefined) rejectWithoutNumbers(table, columns, criteria);
  if (name === undefined && roleOfName(main.name) === undefined) {
    // With plain digits, a line item's "number" fits too.
    const needed = isDigitsOnly(criteria) ? 2 : 1;
    rejectJoinedPages(table.sheet, (field) => criteria.fits(field.text) && plainness(field.name) >= needed);
  }
  const hasCounters =
    name === undefined ? !main.hasNumbers && roleOfName(main.name) === "counter" : named.number === undefined;
  const fits = hasCounters ? () => false : criteria.fits;
  const restoresDigits = hasCounters || !criteria.formats?.some(mayLookScientific);
  const repair = numberRepairer(fits, main.sample, restoresDigits, hasCounters ? {} : criteria);
  const parts = [main.index, ...numberParts.map((part) => findColumn(table, part))] as const;
  // The dashes between joined cells are our own, so they don't show that a text is something else.
  const withDashes = dashRepairer(fits, { formats: criteria.formats });
  const join = numberJoiner((text) => fits(withDashes(text)), parts.length, restoresDigits);
  return {
    ...table,
    hasCounters,
    parts,
    last: namedLast ?? (range?.first === main.index ? range.last : undefined),
    numbers,
    isPlainlyNamed: namesOwnNumber(main),
    repair,
    mayBeNumber: numberTest(criteria.formats),
    numberIn: (cells) =>
      parts.length === 1
        ? repair(cells[main.index] ?? "")
        : withDashes(join(parts.map((index) => withoutNull(cells[index])))),
  };
}

function rejectWithoutNumbers(table: Table, columns: readonly Column[], { fits, example }: ColumnCriteria): never {
  rejectNestedRows(table.sheet, ({ text }) => fits(text));
  const isEmpty = columns.every(({ sample }) => sample.length === 0) && columns.some(({ kind }) => kind);
  const hasOnlyNames = table.rowsAboveHeader.length === 0 && !/\d/.test(table.names.join());
  if (isEmpty && hasOnlyNames) throw new NoRows("no rows found below the header");
  const problem = `no column contains numbers like ${example}; ${describeColumns(table.names)}. Choose one with --number-column`;
  throw isEmpty ? new EmptyList(problem) : new NoNumbers(problem);
}

/** Reads every row, since a column may be empty, or hold other documents' numbers, for thousands of them. */
function scanColumns(table: Table, criteria: ColumnCriteria, rangeStart: number | undefined): readonly Column[] {
  const { fits } = criteria;
  const mayBeNumber = numberTest(criteria.formats);
  // The repair only reads 1.000 as a thousand if the column also has a short whole number. Pretend that it has "1",
  // because it is better to keep a column as a candidate than to overlook it.
  const repair = numberRepairer(fits, ["1"], true, criteria);
  const mayBeFigure = isDigitsOnly(criteria);
  const mayHaveLetters = criteria.formats?.some(lettersOf);
  // Tenants and dates repeat in many rows, and rejecting a text is slow.
  const others = new Set<string>();
  const isNumber = (text: string) => {
    if (others.has(text)) return false;
    const isFit = fits(text) || ((mayBeFigure || !FIGURE.test(text)) && fits(repair(text)));
    if (!isFit && others.size < REMEMBERED_MAX) others.add(text);
    return isFit;
  };
  const columns = table.names.map((name, index): Column => {
    const kind = numberName(name) ?? (index === rangeStart ? "document" : undefined);
    return { index, name, kind, sample: [], hasNumbers: false, hasLetters: false, hasFractions: false };
  });
  const add = (column: Column, text: string): void => {
    if (text === "") return;
    if (mayBeFigure) column.hasFractions ||= FRACTION.test(text);
    if (!column.hasNumbers && mayBeNumber(text) && isNumber(text)) {
      column.hasNumbers = true;
      // Examples should show the sequence's numbers, even if they start far down.
      if (column.sample.length === SAMPLE_CELLS) column.sample.length = 0;
    }
    if (mayHaveLetters && column.hasNumbers) column.hasLetters ||= /\p{L}/u.test(text) && isNumber(text);
    if (column.sample.length < SAMPLE_CELLS) column.sample.push(text);
  };
  table.each((cells) => {
    for (const column of columns) add(column, withoutNull(cells[column.index]));
  });
  return columns;
}

/** A hexadecimal counter fits the row id 1001 too. So a column of mere digits needs a specific name to beat one with 100A. */
function chooseNumbers(table: Table, columns: readonly Column[], criteria: ColumnCriteria): ColumnChoice {
  const choice = chooseCandidate(table, columns, criteria);
  const chosen = columns.find((column) => column === choice.chosen);
  if (chosen === undefined || chosen.hasLetters || namesOwnNumber(chosen)) return choice;
  const possible = columns.filter((column) => column === chosen || holdsCounterTexts(column, criteria));
  if (possible.length > 1) throw askForColumn("number", table, possible);
  return choice;
}

/** Whether most cells fit a counter with letters, and can't be the figures or dates that the column's name may suggest. */
function holdsCounterTexts({ name, sample, hasLetters }: Column, { fits, formats }: ColumnCriteria): boolean {
  if (!formats?.some(lettersOf) || sample.filter(fits).length * 2 <= sample.length) return false;
  const isDate = (text: string) => Object.keys(readWrittenDate(text)).length > 0;
  return hasLetters || (roleOfName(name) === "date" && !sample.some(isDate));
}

function chooseCandidate(table: Table, columns: readonly Column[], criteria: ColumnCriteria): ColumnChoice {
  const isAllDigits = isDigitsOnly(criteria);
  const candidates = columns.filter(({ hasNumbers, name }) => hasNumbers && !(isAllDigits && namesOtherFigure(name)));
  const [first] = candidates;
  if (first === undefined) return choose(chooseByName(table, columns), []);
  const winner = plainlyNamed(candidates, isAllDigits);
  if (winner !== undefined) return choose(winner, candidates);
  const isNamed = first.kind !== undefined || roleOfName(first.name) === "counter";
  const rivals = columns.filter((column) => !candidates.includes(column) && isRival(column, isNamed, isAllDigits));
  if (rivals.length === 0 && (candidates.length === 1 || areIdentical(table, candidates)))
    return choose(first, candidates);
  throw askForColumn(
    "number",
    table,
    columns.filter(
      (column) => candidates.includes(column) || rivals.includes(column) || holdsCounterTexts(column, criteria),
    ),
  );
}

/**
 * Whether a column that isn't a candidate might still be the number column, so that the user must be asked.
 * @param isCandidateNamed the candidate's name suggests numbers; only then does a name such as "Amount" rule this
 * column out
 * @param isAllDigits the sequence's numbers are plain digits
 */
function isRival(column: Column, isCandidateNamed: boolean, isAllDigits: boolean): boolean {
  const { name, kind, sample, hasNumbers, hasFractions } = column;
  if (hasNumbers) return !hasFractions && !(isCandidateNamed && namesOnlyFigure(name));
  // If "Invoice no." has other numbers, or none at all, the column that fits is probably something else.
  if (namesOwnNumber(column)) return isAllDigits || hasDigits(column);
  const isDecorated = isAllDigits && sample.filter((text) => DECORATED.test(text)).length * 2 > sample.length;
  return isDecorated && (!isCandidateNamed || (kind !== undefined && !hintsAtDocument(name)));
}

/**
 * The only candidate whose name says that it holds the numbers, if there is exactly one. If the sequence's numbers are
 * plain digits (`isAllDigits`), the name must be specific, such as "Invoice no." or "Document no.". Otherwise "No." or "ID"
 * is enough. A column such as "Quote no." never wins, but it prevents another from winning.
 */
function plainlyNamed(candidates: readonly Column[], isAllDigits: boolean): Column | undefined {
  const [named, other] = candidates.filter((candidate) =>
    isAllDigits ? namesOwnNumber(candidate) : candidate.kind !== undefined,
  );
  if (named === undefined || other !== undefined || named.kind === "paper") return undefined;
  const isContested = candidates.some((candidate) => candidate !== named && mentionsInvoice(candidate.name));
  return named.kind === "invoice" || !isContested ? named : undefined;
}

/** If no cell holds a full number, picks a column by its name, so that each row gets its own error message. */
function chooseByName(table: Table, columns: readonly Column[]): Column | undefined {
  const filled = columns.filter(hasDigits);
  const counters = filled.filter(({ name }) => roleOfName(name) === "counter");
  const named = filled.find(namesOwnNumber);
  if (named !== undefined || counters.length === 1) return named ?? counters[0];
  if (counters.length > 1) {
    throw new NoNumbers(
      `several columns could contain the counters; ${describeColumns(table.names)}. Choose one with --counter-column`,
    );
  }
  const [generic, other] = filled.filter(({ kind }) => kind !== undefined);
  return other === undefined ? generic : undefined;
}

/** Whether the name is specific, such as "Invoice no.", unlike "No." or "ID". */
function namesOwnNumber({ kind }: Column): boolean {
  return kind !== undefined && kind !== "generic";
}

function hasDigits({ sample }: Column): boolean {
  return sample.some((text) => /\d/.test(text));
}
