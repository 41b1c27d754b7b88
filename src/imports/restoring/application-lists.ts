// Reads the applications' lists, which have the columns of docs/examples/export.sql and may mix any sequences.

import { isPrefix, withoutNull, withTenant } from "../../sequence/public/names.js";
import { plainName } from "../number-lists/column-names.js";
import { DateColumn, type DateReading } from "../number-lists/date-column.js";
import type { ListedNumber } from "../number-lists/number-list.js";
import type { DateOrder } from "../number-lists/parse-date.js";
import { cellError } from "../spreadsheet/cell-check.js";
import { ListError, lineInSheet } from "../spreadsheet/errors.js";
import type { FileOptions } from "../spreadsheet/open-sheets.js";
import { isDecoration, statedRowCount } from "../spreadsheet/printed-table.js";
import type { Line, VisitRow } from "../spreadsheet/rows.js";
import { type SheetInfo, streamRows } from "../spreadsheet/stream-file.js";
import { Spool } from "./spool.js";

export const LIST_COLUMNS = ["full_number", "document_date", "document_ref", "status", "sequence", "tenant"] as const;
/** Each different date of a file stays in memory. These are 270 years of days. */
const DATES_MAX = 100_000;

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

  /** @param timeZone the sequence's, for dates that have a time */
  *rowsOf(prefix: string, timeZone: string): Generator<ListRow> {
    for (const [index, fullNumber, date, documentRef, isVoid, line] of this.#rows.read(prefix)) {
      const file = this.#files[index] as ListFile;
      yield [fullNumber, this.#days(file, timeZone).get(date) ?? "", documentRef, isVoid, `${file.name}:${line}`];
    }
  }

  /**
   * Reads a file, and checks every row. A file with only a header is an application without numbers.
   * @returns how many rows it has, and its encoding if that had to be assumed
   * @throws ListError
   */
  async add(path: string, name: string) {
    const file: ListFile = { name, dates: new DateColumn(), dateTexts: new Set(), readings: new Map() };
    const index = this.#files.push(file) - 1;
    let [count, hasHeader] = [0, false];
    const addRow = (prefix: string, row: ListRow) => {
      const [, date, , , line] = row;
      file.dates.add(date, line);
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
    return { count, assumedEncoding };
  }

  close(): void {
    this.#rows.close();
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
function sheetReader(sheet: SheetInfo, onHeader: () => void, add: (prefix: string, row: ListRow) => void): VisitRow {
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
        throw new ListError(`the row has no ${name}. If the file is cut off, export it again, with psql -X`, line);
      return withoutNull(text);
    });
    add(...parseRow(values, line));
  };
}

/** @returns the index of each of `LIST_COLUMNS` */
function findColumns(header: readonly string[], line: Line | undefined): readonly number[] {
  const names = header.map(plainName);
  return LIST_COLUMNS.map((name) => {
    const index = names.indexOf(plainName(name));
    if (index !== -1 && index === names.lastIndexOf(plainName(name))) return index;
    const problem = index === -1 ? `the header has no column ${name}` : `the header has the column ${name} twice`;
    throw new ListError(`${problem}; expected the columns of export.sql: ${LIST_COLUMNS.join(", ")}`, line);
  });
}

function parseRow(values: readonly string[], line: Line): [prefix: string, row: ListRow] {
  const [fullNumber = "", date = "", documentRef = "", status = "", sequence = "", tenant = ""] = values;
  const reject = (name: string, text: string, expected: string) =>
    new ListError(
      `${name} is ${text === "" ? "empty" : JSON.stringify(text.slice(0, 80))}; expected ${expected}`,
      line,
    );
  if (fullNumber === "") throw reject("full_number", "", "a number. Export only the documents that have one");
  const state = status.toLowerCase();
  if (state !== "valid" && state !== "void") throw reject("status", status, "valid or void");
  if (!isPrefix(sequence)) throw reject("sequence", sequence, "the name of a sequence, such as INV");
  const prefix = withTenant(tenant, sequence);
  if (!isPrefix(prefix)) throw reject("tenant", tenant, "a tenant's id, such as acme, or nothing");
  return [prefix, [fullNumber, date, documentRef, state === "void", line]];
}
