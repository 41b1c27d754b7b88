import { plainName } from "./column-names.js";
import type { Table } from "./table.js";
import { LIST_COLUMNS } from "./table-list.js";

/**
 * A row of Folio's own export. Its numbers are read from `ranges`, because a reservation's record has no full numbers,
 * and a batch may not be consecutive.
 */
export interface ExportedRow {
  readonly ranges: string;
  readonly kind: string;
  readonly prefix: string;
  readonly period: string;
  /** RFC 3339. */
  readonly time: string;
  /** The step of `ranges`; undefined if the export doesn't tell. */
  readonly step: number | undefined;
}

/** Whether the row takes its numbers out of use. */
export function isEnding(row: ExportedRow | undefined): boolean {
  return row?.kind === "released" || row?.kind === "voided";
}

export function isFolioExport(names: readonly string[]): boolean {
  return ["ranges", "period", "time", "kind", "first_full_number"].every((name) => names.includes(name));
}

/** @returns undefined for another program's list */
export function exportedRowReader(names: readonly string[]): ((cells: readonly string[]) => ExportedRow) | undefined {
  if (!isFolioExport(names)) return undefined;
  /** The step of each reservation, by message id. The row of its confirmation doesn't repeat it. */
  const reservedSteps = new Map<string, number | undefined>();
  return (cells) => {
    const cell = (name: string) => cells[names.indexOf(name)] ?? "";
    const count = Number(cell("count"));
    // Records leave out a step of 1.
    const own = Number(cell("step")) || (names.includes("step") && count > 0 ? 1 : undefined);
    if (cell("kind") === "reserved" && count > 1) reservedSteps.set(cell("message_id"), own);
    const step = own ?? reservedSteps.get(cell("reservation"));
    return {
      prefix: cell("prefix"),
      kind: cell("kind"),
      ranges: cell("ranges"),
      period: cell("period"),
      time: cell("time"),
      step,
    };
  };
}

/** Finds `count` in rows shaped like the body of POST /import. In other lists, a "count" column counts other things. */
export function findCountColumn(names: readonly string[]): number | undefined {
  return names.includes("full_number") && names.includes("count") ? names.indexOf("count") : undefined;
}

/** The first columns of each CSV file in which Folio lists documents. Later versions only append columns. */
const OWN_HEADERS = {
  export: "record,time,kind,first_full_number,last_full_number,count,document_ref",
  audit: "time,kind,prefix,first_full_number,last_full_number,count,document_ref",
  unconfirmed: "first_full_number,last_full_number,count,generated_at,document_ref",
  gaps: "first_full_number,last_full_number,first_counter,last_counter,count,period,scope_key",
  report: "first_full_number,last_full_number,count,state,time,reason,document_ref",
  find: "full_number,prefix,counter,period,generated_at,document_ref",
  reconcile: "kind,first_full_number,last_full_number,count,lines,listed_documents,document_ref",
  settle: "full_number,lines,document_ref,old_state,outcome",
  table: LIST_COLUMNS.join(),
};

/** Whether Folio wrote the table as CSV, and so put an apostrophe before texts that look like formulas. */
export function isOwnCsv({ sheet, names }: Table): boolean {
  const header = `${names.join(",")},`;
  return sheet.isCsv === true && Object.values(OWN_HEADERS).some((start) => header.startsWith(`${start},`));
}

export function namesMessageId(name: string): boolean {
  return plainName(name) === "messageid";
}

/** Whether the text has the form of Folio's message ids, such as 12-0. A column of that name may also hold an email's. */
export function isMessageId(text: string): boolean {
  return /^\d+-\d+$/.test(text);
}
