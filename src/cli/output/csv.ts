import { property } from "../../admin/json.js";
import { BYTE_ORDER_MARK, csvLine } from "../../lib/csv-writer.js";

/**
 * Writes rows as CSV under a header of the property names.
 * @param goesOn an earlier page has already written the header
 */
export function writeCsv(rows: readonly unknown[], names: readonly string[], goesOn = false): void {
  const lines = rows.map((row) => csvLine(names.map((name) => property(row, name))));
  if (!goesOn) lines.unshift((process.stdout.isTTY ? "" : BYTE_ORDER_MARK) + csvLine(names));
  process.stdout.write(lines.join(""));
}
