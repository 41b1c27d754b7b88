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
  const { tables, errors, doubts } = readTables(named.length > 0 ? named : sheets, sheets.length > 1, criteria);
  if (named.length > 0 && errors[0] !== undefined) throw errors[0];
  if (named.length > 0) return tables;
  const sure = tables.filter(({ isPlainlyNamed }) => isPlainlyNamed);
  // Among plain digits any sheet with amounts seems to hold numbers, so a sheet that names them wins.
  const isSettled = isDigitsOnly(criteria) && sure.length > 0;
  if (doubts[0] !== undefined && !isSettled) throw doubts[0];
  const selected = isSettled ? sure : tables;
  const [first] = selected;
  if (first === undefined) throw errors[0] ?? new ListError("it is empty");
  const other = selected.find((table) => !isAlike(first, table));
  if (other === undefined) return selected;
  const [one, two] = [first, other].map(
    ({ sheet, numbers }) => `${sheet.name} (${firstExamples(numbers.chosen?.sample ?? []).join(", ")})`,
  );
  throw new ListError(
    `its sheets have numbers in different columns: ${one} and ${two}. Give --sheet once for each sheet with the list`,
  );
}

/** `doubts` are the errors of sheets that may hold the list. */
function readTables(sheets: readonly Sheet[], isOneOfSeveral: boolean, criteria: ColumnCriteria) {
  const tables: NumberTable[] = [];
  const errors: ListError[] = [];
  const doubts: ListError[] = [];
  for (const sheet of sheets) {
    try {
      tables.push(findNumbers(readTable(sheet, criteria, tables.at(-1)?.names), criteria));
    } catch (error) {
      if (!(error instanceof ListError)) throw error;
      const located = isOneOfSeveral ? error.inSheet(sheet.name) : error;
      errors.push(located);
      if (!(error instanceof NoNumbers)) doubts.push(located);
    }
  }
  return { tables, errors, doubts };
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
      ? "it isn't a workbook, so it has no sheets"
      : `there is no sheet ${name}; it has ${names.join(", ")}`,
  );
}

/** Whether two sheets name their numbers alike and share at least half of their columns. */
function isAlike(one: NumberTable, other: NumberTable): boolean {
  const namesOf = ({ names }: NumberTable) => new Set(names.map(plainName).filter((name) => name !== ""));
  const numberName = ({ names, parts: [place] }: NumberTable) => plainName(names[place] ?? "") || String(place);
  const [names, others] = [namesOf(one), namesOf(other)];
  const common = [...names].filter((name) => others.has(name)).length;
  return numberName(one) === numberName(other) && common * 2 >= Math.max(names.size, others.size);
}
