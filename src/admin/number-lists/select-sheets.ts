import { ListError } from "../spreadsheet/errors.js";
import type { Sheet } from "../spreadsheet/rows.js";
import { plainName } from "./column-names.js";
import { type FoundColumns, findColumns, NoNumbers } from "./columns.js";
import type { ColumnQuestion } from "./number-column.js";

export interface ListSheet {
  readonly sheet: Sheet;
  readonly found: FoundColumns;
}

interface Question extends ColumnQuestion {
  /** What the user named: names, or places from 1 on. */
  readonly sheets?: readonly string[] | undefined;
}

/** Names that say for certain that a column has the documents' numbers. */
const SURE_RANK = 2;

/** All sheets that hold a list of the same shape, hidden ones too. @throws ListError where it is not clear which those are */
export function listsIn(sheets: readonly Sheet[], question: Question): readonly ListSheet[] {
  const { sheets: named = [] } = question;
  if (named.length > 0) {
    const wanted = named.map((name) => sheetNamed(sheets, name));
    const { lists, faults } = readingsOf(wanted, question);
    if (faults[0] !== undefined) throw faults[0];
    return lists;
  }
  const { lists, faults, doubts } = readingsOf(sheets, question);
  const sure = lists.filter(({ found }) => found.rank >= SURE_RANK);
  if (doubts[0] !== undefined && sure.length === 0) throw doubts[0];
  // Any number may be an amount, too: then a sheet counts whose columns say what they hold.
  const read = /^\d+$/.test(question.example) && sure.length > 0 ? sure : lists;
  const [first] = read;
  if (first === undefined) throw faults[0] ?? new ListError("it is empty");
  const other = read.find(({ found }) => !isAlike(first.found, found));
  if (other !== undefined) throw differing(first, other);
  return read;
}

interface Readings {
  readonly lists: readonly ListSheet[];
  readonly faults: readonly ListError[];
  /** Those of sheets that may have the list. */
  readonly doubts: readonly ListError[];
}

function readingsOf(sheets: readonly Sheet[], question: Question): Readings {
  const lists: ListSheet[] = [];
  const faults: ListError[] = [];
  const doubts: ListError[] = [];
  for (const sheet of sheets) {
    try {
      lists.push({ sheet, found: findColumns(sheet, question, lists.at(-1)?.found.names) });
    } catch (error) {
      if (!(error instanceof ListError)) throw error;
      const fault = sheets.length === 1 ? error : error.in(sheet.name);
      faults.push(fault);
      if (!(error instanceof NoNumbers)) doubts.push(fault);
    }
  }
  return { lists, faults, doubts };
}

function sheetNamed(sheets: readonly Sheet[], name: string): Sheet {
  const plain = (text: string) => text.trim().toLowerCase();
  const found =
    sheets.find((sheet) => sheet.name === name) ??
    sheets.find((sheet) => plain(sheet.name) === plain(name)) ??
    (/^\d{1,3}$/.test(name) ? sheets[Number(name) - 1] : undefined);
  if (found !== undefined) return found;
  const names = sheets.map((sheet) => sheet.name).filter((one) => one !== "");
  throw new ListError(
    names.length === 0
      ? "it has no sheets, as a workbook has"
      : `there is no sheet ${name}; it has ${names.join(", ")}`,
  );
}

function isAlike(one: FoundColumns, other: FoundColumns): boolean {
  const [names, others] = [one, other].map(({ names }) => new Set(names.map(plainName).filter((name) => name !== "")));
  if (names === undefined || others === undefined) return false;
  const common = [...names].filter((name) => others.has(name)).length;
  return numberName(one) === numberName(other) && common * 2 >= Math.max(names.size, others.size);
}

function numberName({ places, names }: FoundColumns): string {
  const place = places.number ?? places.counter ?? 0;
  return plainName(names[place] ?? "") || String(place);
}

function differing(...lists: readonly ListSheet[]): ListError {
  const phrases = lists.map(({ sheet, found }) => {
    const examples = found.examples.number ?? found.examples.counter ?? [];
    return `${sheet.name} (${examples.join(", ")})`;
  });
  return new ListError(
    `its sheets have such numbers in different columns: ${phrases.join(" and ")}. Name those with the list by --sheet, each once`,
  );
}
