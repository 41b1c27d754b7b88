import { ListError } from "../spreadsheet/errors.js";
import { COLUMNS_MAX, type Sheet } from "../spreadsheet/rows.js";
import { plainName, rankOfName, roleOfName } from "./column-names.js";
import { type FoundColumns, findColumns } from "./columns.js";
import type { ColumnQuestion } from "./number-column.js";
import type { ListSheet } from "./select-sheets.js";

/**
 * Lists that were pasted together have several headers, and their columns may differ. This makes one table of them.
 * @throws ListError
 */
export function withOneHeader(list: ListSheet, question: ColumnQuestion): ListSheet {
  const { sheet, found } = list;
  if (found.namesLine === 0) return list;
  const names = [...found.names];
  /** By the header's line: for each column of the table, its place below that header. */
  const headers = new Map<number, readonly number[] | undefined>();
  sheet.each((cells, line) => {
    if (line <= found.namesLine || !isHeader(cells, found, question)) return;
    if (cells.join("\n") === found.names.join("\n")) return void headers.set(line, undefined);
    const places = placesOf(names, cells, found);
    for (const [place, name] of cells.entries()) {
      if (name === "" || places.includes(place)) continue;
      names.push(name);
      places.push(place);
    }
    if (names.length > COLUMNS_MAX) throw new ListError(`it has more than ${COLUMNS_MAX} columns`, line);
    headers.set(line, places);
  });
  if (headers.size === 0) return list;
  const table: Sheet = {
    ...sheet,
    columnNames: names,
    each: (visit, most) => {
      let places: readonly number[] | undefined;
      sheet.each((cells, line) => {
        if (headers.has(line)) places = headers.get(line);
        else if (line > found.namesLine) visit(places?.map((place) => cells[place] ?? "") ?? cells, line);
      }, most);
    },
  };
  return { sheet: table, found: { ...findColumns(table, question), linesAbove: found.linesAbove } };
}

function isHeader(
  cells: readonly string[],
  { names, parts: [main = 0] }: FoundColumns,
  { fits }: ColumnQuestion,
): boolean {
  if (cells.some((text) => /^-?\d/.test(text) || fits(text))) return false;
  const name = plainName(names[main] ?? "");
  if (name !== "" && cells.some((text) => plainName(text) === name)) return true;
  const roles = cells.map(roleOfName);
  return cells.some((text) => rankOfName(text) === 3) || (roles.includes("number") && roles.includes("date"));
}

/** Where a later header has each column: under the same name, or under one that means the same. -1: nowhere. */
function placesOf(names: readonly string[], header: readonly string[], found: FoundColumns): number[] {
  const plain = header.map(plainName);
  const places = names.map((name) => (name === "" ? -1 : plain.indexOf(plainName(name))));
  const byRank = [...header.entries()].sort(([, one], [, other]) => rankOfName(other) - rankOfName(one));
  for (const [role, column] of Object.entries(found.places)) {
    if (places[column] !== -1) continue;
    const wanted = column === found.parts[0] ? [role, "number"] : [role];
    const same = byRank.find(([place, name]) => wanted.includes(roleOfName(name) ?? "") && !places.includes(place));
    places[column] = same?.[0] ?? -1;
  }
  return places;
}
