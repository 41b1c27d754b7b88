import { type Definition, seriesFields } from "../../sequence/public/definitions.js";
import { numberRenderer, type PlacedCounter, placeReader, templateOf } from "../../sequence/public/formats.js";
import { localName, tenantOf } from "../../sequence/public/names.js";
import type { SequenceFormats } from "../api-calls/format-history.js";
import { hasNumber } from "./match-numbers.js";
import { COLUMN_ROLES, type ColumnRole } from "./number-lists/column-names.js";
import {
  type ListOptions,
  type NumberList,
  readNumberList,
  type SpareColumn,
  type TableSource,
} from "./number-lists/number-list.js";
import { type Answer, ListQuestion } from "./number-lists/question.js";
import type { RowOptions } from "./number-lists/row-filter.js";
import { EmptyList, NoRows } from "./number-lists/table.js";
import { ListError } from "./spreadsheet/errors.js";
import type { FileOptions } from "./spreadsheet/open-sheets.js";
import type { Lacking } from "./tally.js";

type NamedColumns = { readonly [Role in Exclude<ColumnRole, "number" | "tenant"> as `${Role}Column`]?: string };

/** How to read the files. The field names match the command-line options. */
export interface ReadOptions extends NamedColumns, RowOptions, FileOptions, Answer {
  /** false: a row that only looks like a number of the sequence is left out like any other. */
  readonly nearMissCheck?: boolean;
  /** The list has every number in use, so an empty list means that no number is in use. */
  readonly complete?: true;
}

export interface ListFile {
  readonly name: string;
  readonly bytes: Buffer;
}

/** Several files as one list. Its columns, examples and sheets are those of the first file. */
export interface JoinedList extends NumberList {
  readonly files: readonly (NumberList & { readonly name: string })[];
}

export interface DocumentUse extends Pick<ListOptions, "usesDocuments"> {
  /**
   * The last numbers of unfinished imports that began before any draw named a document. A list with one of these
   * numbers is taken as a rerun of that import.
   */
  readonly earlierEnds?: readonly string[];
}

/** The sequence that a list is read for. */
export interface ListedSequence
  extends SequenceFormats,
    DocumentUse,
    Pick<ListOptions, "isComparison" | "tenantZones" | "dashTwins"> {}

/** @throws ListError that names the file; NoRows if no file has a row, unless the list is complete */
export async function readListFiles(
  given: readonly ListFile[],
  sequence: ListedSequence,
  options: ReadOptions,
): Promise<JoinedList> {
  try {
    return await readFiles(given, sequence, options);
  } catch (error) {
    if (error instanceof NoRows && options.complete) return emptyList(given);
    const ends = new Set(sequence.earlierEnds);
    if (!(error instanceof ListQuestion) || ends.size === 0) throw error;
    // This may be the rerun of an interrupted import. If callers only began to send document ids after the first run,
    // the reader now asks about a column that it ignored then. Read the list as before, so that the same command still
    // works.
    const list = await readFiles(given, { ...sequence, usesDocuments: false }, options);
    let isRerun = false;
    list.each(({ text }) => {
      isRerun ||= ends.has(text);
    });
    if (!isRerun) throw error;
    const note = "This list continues an unfinished import, and is read without documents as it was then.";
    return { ...list, notes: [...list.notes, note] };
  }
}

async function readFiles(
  given: readonly ListFile[],
  { formats, ...sequence }: ListedSequence,
  options: ReadOptions,
): Promise<JoinedList> {
  const [number, ...numberParts] = options.numberColumn ?? [];
  const columns = COLUMN_ROLES.map((role) => [role, role === "number" ? number : options[`${role}Column`]]);
  const named = Object.fromEntries(columns.filter(([, name]) => typeof name === "string"));
  const search = searchCriteria(formats);
  const { tenantColumn, sheet: sheets } = options;
  const only =
    search.tenant && tenantColumn ? [...(options.only ?? []), `${tenantColumn}=${search.tenant}`] : options.only;
  const criteria = { ...options, ...sequence, ...search, named, numberParts, sheets, only };
  const files: JoinedList["files"][number][] = [];
  const emptyNotes: string[] = [];
  for (const { name, bytes } of given) {
    try {
      files.push({ ...(await readNumberList(bytes, criteria, files.at(-1)?.pages)), name });
    } catch (error) {
      const mayOthersHaveRows = emptyNotes.length < given.length - 1;
      if (error instanceof EmptyList && mayOthersHaveRows) emptyNotes.push(`${name}: its list is empty`);
      else throw inFile(name, error);
    }
  }
  const list = joinFiles(files);
  if ((only ?? options.skip) !== undefined) requireRows(list);
  return { ...list, notes: [...list.notes, ...emptyNotes] };
}

/** The list of files that have only a header. */
function emptyList(given: readonly ListFile[]): JoinedList {
  const table = { sheet: "", hasCounters: false, needsSeries: false, countColumn: undefined, spareColumns: [] };
  const list: NumberList = {
    ...table,
    columns: {},
    examples: {},
    alternatives: {},
    each: () => {},
    mayBeNumber: () => false,
    isOtherText: () => false,
    tables: [],
    sheets: [],
    isEscaped: false,
    assumedEncoding: undefined,
    notes: ["The list has no rows."],
  };
  return { ...list, files: given.map(({ name }) => ({ ...list, name })) };
}

function inFile(name: string, error: unknown): unknown {
  if (!(error instanceof ListError)) return error;
  const message = `${name}: ${error.message}`;
  return error instanceof NoRows ? new NoRows(message) : error.reworded(message);
}

function searchCriteria(formats: ListedSequence["formats"]) {
  const [definition] = formats;
  const readers = formats.map(placeReader);
  return {
    fits: (text: string) => readers.some((read) => isLikely(read(text))),
    formats,
    prefix: localName(definition.prefix),
    tenant: tenantOf(definition.prefix),
    showsType: [...templateOf(definition).scopeFields].includes("documentType"),
    scopeFields: [...templateOf(definition).scopeFields, ...seriesFields(definition.scope)],
    example: exampleNumber(definition),
    countersNeedDates: templateOf(definition).dateTokens.size > 0,
    isChronological: definition.chronological,
  };
}

/**
 * Whether a text was parsed as a number with a plausible year. A year such as 0025 means that a spreadsheet damaged it.
 */
function isLikely(number: PlacedCounter | undefined): boolean {
  return number !== undefined && (number.place.date === "" || number.place.date >= "1900");
}

function exampleNumber(definition: Definition): string {
  const now = new Date();
  const today = { year: now.getUTCFullYear(), month: now.getUTCMonth() + 1, day: now.getUTCDate() };
  const scope = { site: "SITE", partition: "PARTITION", documentType: "TYPE" };
  return numberRenderer(definition, today, scope)(definition.start);
}

function joinFiles(files: JoinedList["files"]): JoinedList {
  const [first] = files;
  if (first === undefined) throw new ListError("no file was given");
  if (files.length === 1) return { ...first, files };
  const other = files.find(({ hasCounters }) => hasCounters !== first.hasCounters);
  if (other !== undefined) {
    throw new ListError(
      `${first.name} and ${other.name}: one file contains only counter values and the other contains full document numbers, so process them separately`,
    );
  }
  return {
    ...first,
    files,
    isOtherText: (text) => files.every(({ isOtherText }) => isOtherText(text)),
    notes: files.flatMap(({ name, notes }) => notes.map((note) => `${name}: ${note}`)),
    each: (visit, exclude) => {
      for (const { name, each } of files) {
        each(
          (row) => visit({ ...row, line: `${name}:${row.line}` }),
          (reason, place) => exclude?.(reason, `${name}:${place}`),
        );
      }
    },
  };
}

/** A typo in a filter value would leave an empty list, which would pass any comparison. */
function requireRows(list: JoinedList): void {
  let hasRows = false;
  list.each((row) => {
    hasRows ||= hasNumber(row, list.mayBeNumber);
  });
  if (!hasRows) throw new ListError(`${fileNames(list)}: no rows match: check the values of --only and --skip`);
}

export function fileNames({ files }: JoinedList): string {
  return files.map(({ name }) => name).join(", ");
}

/** Whether the list's documents are known to be ids rather than free text in a column such as Reference. */
export function hasDocumentIds({ columns }: NumberList, { documentColumn }: ReadOptions): boolean {
  return documentColumn !== undefined || columns.document === "document_ref";
}

/**
 * The reasons that the verdict gives for rows without a document or a date, based on the options and the columns found.
 */
export function lackingReasons({ files }: JoinedList, options: ReadOptions): Lacking {
  const tables = files.flatMap((file) => file.tables);
  const reasonFor = <Cell>(role: "document" | "date", inCell: Cell) => {
    if (options[`${role}s`] === false) return "option";
    if (tables.some(({ columns }) => role in columns)) return inCell;
    return tables.some(({ alternatives }) => role in alternatives) ? "no_column" : undefined;
  };
  return { documents: reasonFor("document", "empty" as const), dates: reasonFor("date", "unreadable" as const) };
}

/** The names of the document columns in all files and sheets. */
export function documentColumns({ files }: JoinedList): readonly string[] {
  return [...new Set(files.flatMap(({ tables }) => tables.flatMap(({ columns }) => columns.document ?? [])))];
}

/** Describes the list with the columns in which a comparison found Folio's documents. */
export function withDocumentColumns(list: JoinedList, found: ReadonlyMap<TableSource, SpareColumn>): JoinedList {
  const update = (table: TableSource): TableSource => {
    const column = found.get(table);
    if (column === undefined) return table;
    const { document: _, ...alternatives } = table.alternatives;
    const columns = { ...table.columns, document: column.name };
    return { ...table, columns, examples: { ...table.examples, document: column.examples }, alternatives };
  };
  const files = list.files.map((file) => ({ ...file, tables: file.tables.map(update) }));
  return { ...list, ...files[0]?.tables[0], files };
}
