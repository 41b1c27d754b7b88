import type { Definition } from "../../sequence/definition/definition.js";
import { COLUMN_ROLES, type ColumnRole } from "../number-lists/column-names.js";
import { type ListOptions, type NumberList, readNumberList } from "../number-lists/number-list.js";
import type { RowChoices } from "../number-lists/row-filter.js";
import { listQuestion } from "../number-lists/search-criteria.js";
import { ListError } from "../spreadsheet/errors.js";
import { namesNumber } from "./match-numbers.js";

type NamedColumns = { readonly [Role in Exclude<ColumnRole, "number"> as `${Role}Column`]?: string };

/** What the user says about the files, under the names of the command line's options. */
export interface ListReadingOptions
  extends NamedColumns,
    RowChoices,
    Pick<ListOptions, "dateOrder" | "encoding" | "separator"> {
  readonly numberColumn?: readonly string[];
  readonly sheet?: readonly string[];
}

export interface ListFile {
  readonly name: string;
  readonly bytes: Buffer;
}

/** Several files as one list. Its columns, examples and sheets are those of the first file. */
export interface JoinedList extends NumberList {
  readonly files: readonly (NumberList & { readonly name: string })[];
}

export interface ListedSequence {
  /** Its definitions, newest first. */
  readonly forms: readonly Definition[];
  readonly timeZone: string;
}

/** @throws ListError that names the file */
export async function readListFiles(
  given: readonly ListFile[],
  { forms, timeZone }: ListedSequence,
  options: ListReadingOptions,
): Promise<JoinedList> {
  const [number, ...numberParts] = options.numberColumn ?? [];
  const columns = COLUMN_ROLES.map((role) => [role, role === "number" ? number : options[`${role}Column`]]);
  const named = Object.fromEntries(columns.filter(([, name]) => name !== undefined));
  const question = { ...options, ...listQuestion(forms), named, numberParts, timeZone, sheets: options.sheet };
  const files: JoinedList["files"][number][] = [];
  for (const { name, bytes } of given) {
    const list = await readNumberList(bytes, question).catch((error: unknown) => {
      throw error instanceof ListError ? new ListError(`${name}: ${error.message}`) : error;
    });
    files.push({ ...list, name });
  }
  const list = joined(files);
  if ((options.only ?? options.skip) !== undefined) requireRows(list);
  return list;
}

function joined(files: JoinedList["files"]): JoinedList {
  const [first] = files;
  if (first === undefined) throw new ListError("no file was given");
  if (files.length === 1) return { ...first, files };
  const other = files.find(({ hasCounters }) => hasCounters !== first.hasCounters);
  if (other !== undefined) {
    throw new ListError(
      `${first.name} and ${other.name}: one has counters and one full numbers, so use them one at a time`,
    );
  }
  return {
    ...first,
    files,
    notes: files.flatMap(({ name, notes }) => notes.map((note) => `${name}: ${note}`)),
    each: (visit) => {
      for (const { name, each } of files) each((row) => visit({ ...row, line: `${name}:${row.line}` }));
    },
  };
}

/** After a typo in a value, the empty list would agree with anything. */
function requireRows(list: JoinedList): void {
  let hasRows = false;
  list.each((row) => {
    hasRows ||= namesNumber(row);
  });
  if (!hasRows) throw new ListError(`${namesOf(list)}: no row is left: check the values of --only and --skip`);
}

export function namesOf({ files }: JoinedList): string {
  return files.map(({ name }) => name).join(", ");
}

/** Whether the list's documents are surely ids, and not remarks in a column such as Reference. */
export function namesDocuments({ columns }: NumberList, { documentColumn }: ListReadingOptions): boolean {
  return documentColumn !== undefined || columns.document === "document_ref";
}
