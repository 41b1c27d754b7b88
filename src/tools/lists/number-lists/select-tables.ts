import { ListError } from "../spreadsheet/errors.js";
import type { Sheet } from "../spreadsheet/rows.js";
import { plainName } from "./column-names.js";
import { findNumbers, isDigitsOnly, type NumberTable } from "./number-column.js";
import { firstExamples } from "./question.js";
import { type ColumnCriteria, NoNumbers, readTable } from "./table.js";

export interface SheetCriteria extends ColumnCriteria {
  /** The sheets that the user chose, by name or by position from 1. By default, all that hold the list. */
  readonly sheets?: readonly string[] | undefined;
}

/** Selects all sheets that hold a list of the same shape, even hidden ones. @throws ListError if it is unclear which */
export function selectTables(sheets: readonly Sheet[], criteria: SheetCriteria): readonly NumberTable[] {
  const named = criteria.sheets?.map((name) => findSheet(sheets, name)) ?? [];
  const { tables, errors, ambiguities } = readTables(named.length > 0 ? named : sheets, sheets.length > 1, criteria);
  if (named.length > 0 && errors[0] !== undefined) throw errors[0];
  if (named.length > 0) return tables;
  const sure = tables.filter(({ isPlainlyNamed }) => isPlainlyNamed);
  // If the sequence's numbers are plain digits, any sheet with amounts seems to hold some. Prefer the sheets whose
  // column names say so.
  const isDecidedByName = isDigitsOnly(criteria) && sure.length > 0;
  if (ambiguities[0] !== undefined && !isDecidedByName) throw ambiguities[0];
  const selected = isDecidedByName ? sure : tables;
  const [first] = selected;
  if (first === undefined) throw errors[0] ?? new ListError("the file is empty");
  const other = selected.find((table) => !isAlike(first, table));
  if (other === undefined) return selected;
  const [one, two] = [first, other].map(
    ({ sheet, numbers }) => `${sheet.name} (${firstExamples(numbers.chosen?.sample ?? []).join(", ")})`,
  );
  throw new ListError(
    `the sheets have numbers in different columns: ${one} and ${two}. Pass --sheet for each sheet to read`,
  );
}

/** `ambiguities` are the errors of sheets that may hold the list. */
function readTables(sheets: readonly Sheet[], isOneOfSeveral: boolean, criteria: ColumnCriteria) {
  const tables: NumberTable[] = [];
  const errors: ListError[] = [];
  const ambiguities: ListError[] = [];
  for (const sheet of sheets) {
    try {
      tables.push(findNumbers(readTable(sheet, criteria, tables.at(-1)?.names), criteria));
    } catch (error) {
      if (!(error instanceof ListError)) throw error;
      const located = isOneOfSeveral ? error.inSheet(sheet.name) : error;
      errors.push(located);
      if (!(error instanceof NoNumbers)) ambiguities.push(located);
    }
  }
  return { tables, errors, ambiguities };
}

function findSheet(sheets: readonly Sheet[], name: string): Sheet {
  const plain = (text: string) => text.trim().toLowerCase();
  const found =
    sheets.find((sheet) => sheet.name === name) ??
    sheets.find((sheet) => plain(sheet.name) === plain(name)) ??
    (/^\d{1,3}$/.test(name) ? sheets[Number(name) - 1] : undefined);
  if (found !== undefined) return found;
  const names = sheets.map((sheet) => sheet.name).filter((one) => one !== "");
  throw new ListError(
    names.length === 0
      ? "the file isn't a workbook, so it has no sheets"
      : `sheet ${name} not found; the sheets are ${names.join(", ")}`,
  );
}

/** Whether two sheets name their numbers alike and share at least half of their columns. */
function isAlike(a: NumberTable, b: NumberTable): boolean {
  const namesOf = ({ names }: NumberTable) => new Set(names.map(plainName).filter((name) => name !== ""));
  const numberName = ({ names, parts: [index] }: NumberTable) => plainName(names[index] ?? "") || String(index);
  const [names, others] = [namesOf(a), namesOf(b)];
  const common = [...names].filter((name) => others.has(name)).length;
  return numberName(a) === numberName(b) && common * 2 >= Math.max(names.size, others.size);
}
