// Finds the columns of a list that hold Folio's document ids.

import type { SpareColumn, TableSource } from "../number-lists/number-list.js";
import { scoreColumns, type TableScores } from "./column-scores.js";
import {
  addDocument,
  comparedForm,
  type Documented,
  type EachRow,
  isIssuedForDocument,
  type Origin,
} from "./listed-documents.js";

/** A column that replaces a sheet's main one for its imported numbers, or for its drawn ones. */
export interface SecondColumn {
  readonly table: TableSource;
  readonly origin: Origin;
  readonly column: SpareColumn;
}

/** The columns that a comparison takes its documents from. */
export interface DocumentColumns {
  /** For each sheet, the column that was recognised by its values. It replaces any that was chosen by its name. */
  readonly found: ReadonlyMap<TableSource, SpareColumn>;
  readonly second: readonly SecondColumn[];
  /** The names of the columns that seem to hold documents too, but lost to one that matches more of Folio's. */
  readonly passedOver: readonly string[];
}

/**
 * Finds the column of each sheet that holds Folio's document ids, and reads the list's ids from it.
 * @param isCertain the chosen columns are known to hold ids, so they are compared even if nothing matches
 */
export function recogniseDocuments(each: EachRow, numbers: readonly Documented[], isCertain: boolean): DocumentColumns {
  const issued = new Set(numbers.flatMap(({ issuedFor }) => issuedFor.map((one) => comparedForm(one.documentRef))));
  const scores = scoreColumns(each, issued);
  const origins = [...new Set(numbers.filter(isIssuedForDocument).flatMap(({ origin }) => origin ?? []))];
  const byOrigin =
    origins.length > 1 ? origins.map((origin) => ({ origin, tables: scoreColumns(each, issued, origin) })) : [];
  const found = new Map<TableSource, SpareColumn>();
  const second: SecondColumn[] = [];
  const losers: string[] = [];
  const doubted = new Set<TableSource | undefined>();
  // Matches minus mismatches in the chosen columns of all sheets. If mismatches prevail, those columns probably hold
  // something else, and a sheet without a better column isn't compared. Otherwise they do hold ids, so a sheet whose
  // ids are all wrong is reported as different.
  const lead = [...scores.values()].reduce((sum, { chosen }) => sum + chosen.agreeing * 2 - chosen.compared, 0);
  for (const [table, tableScores] of scores) {
    const [best, ...rest] = rankColumns(tableScores);
    if (table === undefined || best === undefined) {
      if (lead < 0 && !isCertain && !tableScores.chosen.holdsDocuments) doubted.add(table);
      continue;
    }
    for (const { origin, tables } of byOrigin) {
      const column = findSecondColumn(tables.get(table), best.column);
      if (column !== undefined) second.push({ table, origin, column });
    }
    if (best.score === tableScores.chosen) continue;
    found.set(table, best.column);
    const differing = rest.filter(({ score }) => score.agreeing < score.compared);
    losers.push(...[table.columns.document ?? []].flat(), ...differing.map(({ column }) => column.name));
  }
  const passedOver = losers.filter((name) => !second.some(({ column }) => column.name === name));
  const columns = { found, second, passedOver };
  if (found.size + second.length + doubted.size > 0) readAgain(each, columns, doubted);
  return columns;
}

/** The columns that seem to hold Folio's ids, best first. */
function rankColumns({ chosen, columns, documented }: TableScores): TableScores["columns"] {
  // A column that was chosen by its name is kept as long as it seems to hold the ids. Switching to one that matches
  // better would hide the very mismatches that the user is looking for.
  if (chosen.holdsDocuments) return columns.filter(({ score }) => score === chosen);
  const matching = columns.filter(({ score }) => score.holdsDocuments);
  if (matching.length > 0) return matching.sort((a, b) => b.score.agreeing - a.score.agreeing);
  // A column with most of the ids, all in wrong rows, was shifted or sorted on its own. One with only a few of them
  // may name the invoice that a row corrects.
  return columns.filter(({ score: { movedIds } }) => movedIds.size > 1 && movedIds.size * 2 > documented.size);
}

/**
 * Old numbers may have been imported with one kind of id, while draws send another. So if the main column matches none
 * of either group, that group gets its own. Choosing a column for each row instead would hide swapped ids.
 */
function findSecondColumn(scores: TableScores | undefined, main: SpareColumn): SpareColumn | undefined {
  if (scores === undefined || scores.columns.some(({ column, score }) => column === main && score.isRelated))
    return undefined;
  return rankColumns(scores)[0]?.column;
}

/**
 * Reads each number's ids again, now from the recognised columns. A row's `spare` holds its cells in the columns that
 * had no role so far. Numbers from the `doubted` sheets, where no column matches Folio's ids, are marked.
 */
function readAgain(each: EachRow, { found, second }: DocumentColumns, doubted: ReadonlySet<TableSource | undefined>) {
  const cleared = new Set<Documented>();
  each(({ spare, documentRef, isVoid }, number) => {
    if (!cleared.has(number)) number.documents.clear();
    cleared.add(number);
    if (documentRef !== "" && doubted.has(spare?.table)) number.isDoubted = true;
    const own = second.find(({ table, origin }) => table === spare?.table && origin === number.origin);
    const column = own?.column ?? (spare && found.get(spare.table));
    if (spare === undefined || column === undefined) addDocument(number, documentRef);
    // Skip void rows: a cancellation often has its own id, which would look like a second document for the number.
    else if (!isVoid) addDocument(number, spare.cells[spare.table.spareColumns.indexOf(column)] ?? "");
  });
}
