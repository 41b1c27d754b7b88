import { AUDIT_COLUMNS } from "../audit-columns.js";
import { BYTE_ORDER_MARK, csvLine } from "../wire/csv-table.js";

/** Records as a table for spreadsheets. It cannot be verified: what is signed are the lines of JSON. */

/** All are of one sequence. */
const COLUMNS = ["record", ...AUDIT_COLUMNS.filter((name) => name !== "prefix")];

export function csvHeader(): string {
  return `${BYTE_ORDER_MARK}${csvLine(COLUMNS)}`;
}

/** @param line a record as an export has it */
export function csvRow(line: string): string {
  const record: Readonly<Record<string, unknown>> = JSON.parse(line);
  return csvLine(COLUMNS.map((name) => record[name]));
}
