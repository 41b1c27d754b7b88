// Reads the applications' lists, which have the columns of `folio table list` and may mix any sequences.

import { unescapeFormulas } from "../../../lib/csv-writer.js";
import { isPrefix, withoutNull, withTenant } from "../../../sequence/public/names.js";
import { normalizeText } from "../match-numbers.js";
import { plainName } from "../number-lists/column-names.js";
import { DateColumn, type DateReading, meansNoDate } from "../number-lists/date-column.js";
import type { ListedNumber } from "../number-lists/number-list.js";
import type { DateOrder } from "../number-lists/parse-date.js";
import { isWaitingRow, LIST_COLUMNS } from "../number-lists/table-list.js";
import { cellError } from "../spreadsheet/cell-check.js";
import { ListError, lineInSheet } from "../spreadsheet/errors.js";
import type { FileOptions } from "../spreadsheet/open-sheets.js";
import { isDecoration, statedRowCount } from "../spreadsheet/printed-table.js";
import type { Line, VisitRow } from "../spreadsheet/rows.js";
import { type SheetInfo, streamRows } from "../spreadsheet/stream-file.js";
import { Spool } from "./spool.js";

/** Each different date of a file stays in memory. These are 270 years of days. */
const DATES_MAX = 100_000;
/** The limits of POST /import, in characters. Its error couldn't name the file or the line. */
const LENGTHS_MAX: Readonly<Record<string, number>> = { full_number: 1000, document_ref: 200 };

/** One row of a list. It is an array, because millions of them go through temporary files. */
export type ListRow = readonly [fullNumber: string, date: string, documentRef: string, isVoid: boolean, line: Line];

export interface ListOptions extends FileOptions {
  readonly dateOrder?: DateOrder | undefined;
}

interface ListFile {
  readonly name: string;
  readonly dates: DateColumn;
  readonly dateTexts: Set<string>;
  /** By time zone. */
  readonly readings: Map<string, DateReading>;
}

/** The rows of all files, by sequence. */
export class ApplicationLists {
  /** Each row has its date as written, and comes with the index of its file. */
  readonly #rows = new Spool<readonly [number, ...ListRow]>();
  /** The ids of the rows that have no number yet. */
  readonly #waiting = new Spool<string>();
  readonly #files: ListFile[] = [];
  readonly #options: ListOptions;

  constructor(options: ListOptions) {
    this.#options = options;
  }

  get prefixes(): readonly string[] {
    return this.#rows.keys();
  }

  countOf(prefix: string): number {
    return this.#rows.count(prefix);
  }

  waitingIdsOf(prefix: string): Iterable<string> {
    return this.#waiting.read(prefix);
  }

  /** @param timeZone the sequence's, for dates that have a time */
  *rowsOf(prefix: string, timeZone: string): Generator<ListRow> {
    for (const [index, fullNumber, date, documentRef, isVoid, line] of this.#rows.read(prefix)) {
      const file = this.#files[index] as ListFile;
      yield [fullNumber, this.#days(file, timeZone).get(date) ?? "", documentRef, isVoid, `${file.name}:${line}`];
    }
  }

  /**
   * Reads a file, and checks every row. A file with only a header is an application without numbers.
   * @returns how many numbered and waiting rows it has, and its encoding if that had to be assumed
   * @throws ListError
   */
  async add(path: string, name: string) {
    const file: ListFile = { name, dates: new DateColumn(), dateTexts: new Set(), readings: new Map() };
    const index = this.#files.push(file) - 1;
    let [count, waiting, hasHeader] = [0, 0, false];
    const addRow = (values: readonly string[], line: Line) => {
      if (isWaitingRow(values)) {
        // Its prefix and id aren't checked. They may be the reason why it waits, and then they match no number.
        const [, , documentRef = "", , sequence = "", tenant = ""] = values;
        if (documentRef !== "") this.#waiting.add(withTenant(tenant, sequence), documentRef);
        waiting += 1;
        return;
      }
      const [prefix, row] = parseRow(values, line);
      const [, date] = row;
      if (!file.dateTexts.has(date) && !meansNoDate(date)) file.dates.add(date, line);
      if (file.dateTexts.add(date).size > DATES_MAX)
        throw new ListError(`document_date has more than ${DATES_MAX} values: export days such as 2026-12-31`, line);
      this.#rows.add(prefix, [index, ...row]);
      count += 1;
    };
    const onHeader = () => {
      hasHeader = true;
    };
    const assumedEncoding = await streamRows(path, this.#options, (sheet) => sheetReader(sheet, onHeader, addRow));
    if (!hasHeader) throw new ListError("the file is empty or cut off: export it again");
    // Dates that are ambiguous or contradict each other must fail now, before any sequence is compared.
    this.#days(file, "UTC");
    return { count, waiting, assumedEncoding };
  }

  close(): void {
    this.#rows.close();
    this.#waiting.close();
  }

  #days({ dates, readings }: ListFile, timeZone: string): DateReading {
    const reading = readings.get(timeZone) ?? dates.days(this.#options.dateOrder, timeZone);
    readings.set(timeZone, reading);
    return reading;
  }
}

export function toListedNumber([text, date, documentRef, isVoid, line]: ListRow): ListedNumber {
  return { line, text, last: "", date, documentRef, isVoid, site: "", partition: "", documentType: "" };
}

/** Finds a sheet's header, and passes on the rows below it. */
function sheetReader(
  sheet: SheetInfo,
  onHeader: () => void,
  add: (values: readonly string[], line: Line) => void,
): VisitRow {
  let columns: readonly number[] | undefined;
  const readHeader = (names: readonly string[], line?: Line) => {
    columns = findColumns(names, line);
    onHeader();
  };
  if (sheet.columnNames?.length === 0) onHeader();
  else if (sheet.columnNames !== undefined) readHeader(sheet.columnNames);
  return (cells, number, flaws) => {
    const line = lineInSheet(sheet.name, number);
    const isOneCell = cells.every((text, index) => index === 0 || text === "");
    // A title may precede the header, and a printed table ends with a line such as "(6 rows)".
    if (isOneCell && (columns === undefined || statedRowCount(cells[0] ?? "") !== undefined)) return;
    if (isDecoration(cells)) return;
    // Files that were joined with `cat` have several headers.
    if (columns === undefined || cells.some((text) => /^\W?full.?number$/i.test(text))) return readHeader(cells, line);
    const values = columns.map((column, index) => {
      const [name = "", text, flaw] = [LIST_COLUMNS[index], cells[column], flaws?.[column]];
      if (flaw !== undefined) throw cellError(flaw, { name, text, line: number }).inSheet(sheet.name);
      if (text === undefined && sheet.isCsv)
        throw new ListError(
          `the row has no ${name}. If the file is cut off, export it again. Run your own query with psql -X`,
          line,
        );
      // `folio table list` puts an apostrophe before a text that a spreadsheet would run.
      return withoutNull(sheet.isCsv && text?.includes("'") ? unescapeFormulas(text) : text);
    });
    add(values, line);
  };
}

function checkLength(name: string, text: string, line: Line): void {
  const limit = LENGTHS_MAX[name];
  if (limit === undefined || text.length <= limit) return;
  const { length } = [...normalizeText(text)];
  if (length > limit) throw new ListError(`${name} has ${length} characters; expected at most ${limit}`, line);
}

/** @returns the index of each of `LIST_COLUMNS` */
function findColumns(header: readonly string[], line: Line | undefined): readonly number[] {
  const names = header.map(plainName);
  return LIST_COLUMNS.map((name) => {
    const index = names.indexOf(plainName(name));
    if (index !== -1 && index === names.lastIndexOf(plainName(name))) return index;
    const problem = index === -1 ? `the header has no column ${name}` : `the header has the column ${name} twice`;
    throw new ListError(`${problem}; expected the columns of folio table list: ${LIST_COLUMNS.join(", ")}`, line);
  });
}

function parseRow(values: readonly string[], line: Line): [prefix: string, row: ListRow] {
  const [fullNumber = "", date = "", documentRef = "", status = "", sequence = "", tenant = ""] = values;
  const reject = (name: string, text: string, expected: string) =>
    new ListError(
      `${name} is ${text === "" ? "empty" : JSON.stringify(text.slice(0, 80))}; expected ${expected}`,
      line,
    );
  if (fullNumber === "") throw reject("full_number", "", "a number, unless the status is waiting");
  for (const [index, name] of LIST_COLUMNS.entries()) checkLength(name, values[index] ?? "", line);
  const state = status.toLowerCase();
  if (state !== "valid" && state !== "void") throw reject("status", status, "valid or void");
  if (!isPrefix(sequence)) throw reject("sequence", sequence, "the name of a sequence, such as INV");
  const prefix = withTenant(tenant, sequence);
  if (!isPrefix(prefix)) throw reject("tenant", tenant, "a tenant's id, such as acme, or nothing");
  return [prefix, [fullNumber, date, documentRef, state === "void", line]];
}
