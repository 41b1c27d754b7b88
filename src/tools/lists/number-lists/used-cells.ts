import { CellCheck, cellError, isUnreadable } from "../spreadsheet/cell-check.js";
import { abridge, type Row } from "../spreadsheet/rows.js";
import type { DetailCriteria, Details, ScopeColumns } from "./detail-columns.js";
import { findCountColumn } from "./folio-export.js";
import type { NumberTable } from "./number-column.js";
import type { RowFilter } from "./row-filter.js";
import { columnName } from "./table.js";

const OTHER_DOCUMENTS = ", choose another column with --document-column, or pass --no-documents";

/**
 * Checks the used columns for cells whose text may not be their value, such as #N/A or a rounded long number. Dates
 * aren't checked here, because all unreadable ones are reported together.
 * @returns warnings
 * @throws ListError
 */
export function checkCells(
  table: NumberTable & RowFilter & Details,
  scope: ScopeColumns,
  { scopeFields = [], named, isComparison }: DetailCriteria,
): readonly string[] {
  if (!table.hasFlaws) return [];
  const withNames = (...indexes: readonly (number | undefined)[]) =>
    new Map(indexes.filter((index) => index !== undefined).map((index) => [index, columnName(table, index)]));
  const filters = withNames(...table.filterColumns, named.tenant === undefined ? undefined : scope.tenant);
  const numbers = withNames(...table.parts, table.last);
  const documents = withNames(table.document.chosen?.index);
  const others = withNames(
    findCountColumn(table.names),
    ...(table.hasCounters ? scopeFields : []).map((field) => scope[field === "documentType" ? "type" : field]),
  );
  const cellCheck = new CellCheck();
  const ignoredLines: number[] = [];
  table.each((cells, line, flaws) => {
    if (flaws === undefined || !table.parts.some((index) => flaws[index] || table.mayBeNumber(cells[index]))) return;
    const row = { cells, line, flaws };
    cellCheck.check(row, filters);
    if (!table.isKept(cells)) return;
    requireExact(row, numbers);
    cellCheck.check(row, others);
    for (const [index, name] of documents) {
      const flaw = flaws[index];
      if (!isUnreadable(flaw)) cellCheck.check(row, documents);
      // A comparison may still find the ids in another column.
      else if (isComparison && table.isDocumentGuessed) ignoredLines.push(line);
      else throw cellError(flaw, { name, text: cells[index], line }, OTHER_DOCUMENTS);
    }
  });
  if (ignoredLines.length === 0) return cellCheck.warnings;
  const [name] = documents.values();
  return [...cellCheck.warnings, `unreadable cells in column ${name} are ignored: lines ${abridge(ignoredLines)}`];
}

/** A warning isn't enough for a rounded number: the counter would continue too low, and repeat the real ones. */
function requireExact({ cells, line, flaws }: Row, columns: ReadonlyMap<number, string>): void {
  for (const [index, name] of columns) {
    const flaw = flaws?.[index];
    if (flaw !== undefined) throw cellError(flaw, { name, text: cells[index], line });
  }
}
