import { setImmediate as turn } from "node:timers/promises";
import { BYTE_ORDER_MARK, csvLine } from "../../lib/csv-writer.js";
import { AUDIT_COLUMNS } from "./export-columns.js";
import type { RecordPage } from "./export-pages.js";

/** Only NDJSON can be verified: its lines are what is signed. The others are tables for spreadsheets. */
export const EXPORT_TYPES = {
  ndjson: "application/x-ndjson",
  csv: "text/csv",
  xlsx: "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
} as const;

/** An export covers one sequence, so it needs no column for the prefix. */
const COLUMNS = ["record", ...AUDIT_COLUMNS.filter((name) => name !== "prefix")];
/** The rows that are compressed without a pause: a few milliseconds. */
const ROWS_PER_SLICE = 100;

type PageWriter = (page: RecordPage) => Promise<string | Uint8Array>;

/** Creates a writer for one export. Pass it the pages in order. */
export async function exportWriter(format: keyof typeof EXPORT_TYPES): Promise<PageWriter> {
  if (format === "ndjson") return async ({ lines }) => lines.map((line) => `${line}\n`).join("");
  return format === "csv" ? csvWriter() : workbookWriter();
}

function csvWriter(): PageWriter {
  let head = BYTE_ORDER_MARK + csvLine(COLUMNS);
  return async ({ lines }) => {
    const text = head + lines.map((line) => csvLine(rowOf(line))).join("");
    head = "";
    return text;
  };
}

async function workbookWriter(): Promise<PageWriter> {
  // Loaded on demand, because most nodes never need the library.
  const { WorkbookWriter } = await import("../../lib/xlsx-writer.js");
  const workbook = new WorkbookWriter(COLUMNS);
  return async ({ lines, next }) => {
    for (const [place, line] of lines.entries()) {
      if (place % ROWS_PER_SLICE === 0) await turn();
      workbook.add(rowOf(line));
    }
    if (next === undefined) workbook.end();
    return workbook.take();
  };
}

function rowOf(line: string): readonly unknown[] {
  const record: Readonly<Record<string, unknown>> = JSON.parse(line);
  return COLUMNS.map((name) => record[name]);
}
