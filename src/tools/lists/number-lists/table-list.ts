// The list that `folio table list` writes. A query on another database can write the same columns.

import { unescapeFormulas } from "../../../lib/csv-writer.js";
import { withoutNull } from "../../../sequence/public/names.js";
import type { Sheet, VisitRow } from "../spreadsheet/rows.js";

export const LIST_COLUMNS = ["full_number", "document_date", "document_ref", "status", "sequence", "tenant"] as const;
const DOCUMENT_REF = LIST_COLUMNS.indexOf("document_ref");

/** Whether the row is a final document that has no number yet. @param cells in the order of `LIST_COLUMNS` */
export function isWaitingRow([fullNumber, , , status = ""]: readonly string[]): boolean {
  return withoutNull(fullNumber) === "" && status.toLowerCase() === "waiting";
}

/**
 * Makes such a list read as if it had no waiting rows, so that their dates, ids and tenants can't influence an import or
 * a comparison. Any other sheet is returned unchanged.
 */
export function withoutWaitingRows(sheet: Sheet): Sheet {
  let names = sheet.columnNames;
  sheet.each((cells) => {
    names ??= cells;
  }, 1);
  if (names?.join() !== LIST_COLUMNS.join()) return sheet;
  // The reader of ids needs them as they are written: see `escapedRef`.
  const unescaped = (text: string, index: number) =>
    sheet.isCsv && index !== DOCUMENT_REF && text.includes("'") ? unescapeFormulas(text) : text;
  const filtered =
    (visit: VisitRow): VisitRow =>
    (cells, ...rest) => {
      if (!isWaitingRow(cells)) visit(cells.map(unescaped), ...rest);
    };
  return {
    ...sheet,
    each(visit, limit) {
      if (limit === undefined) return sheet.each(filtered(visit));
      // Waiting rows don't count towards the limit, and the rest of a large file shouldn't be read for a sample.
      for (let wanted = limit; ; wanted *= 2) {
        const rows: Parameters<VisitRow>[] = [];
        sheet.each((...row) => rows.push(row), wanted);
        const kept = rows.filter(([cells]) => !isWaitingRow(cells));
        if (kept.length < limit && rows.length === wanted) continue;
        for (const row of kept.slice(0, limit)) filtered(visit)(...row);
        return;
      }
    },
  };
}
