// Reads a table's list of numbers, as `folio import`, `reconcile` and `finish-restore` take it.

import { shellWord } from "../../lib/shell-word.js";
import { ANY } from "../../sequence/public/names.js";
import type { Query } from "./database.js";
import { setupFailure } from "./database-settings.js";
import { readGuardsVoidedAt } from "./installed-guard.js";
import type { Layout } from "./layout.js";
import { isWaiting } from "./read.js";
import { findTable, type Table } from "./table.js";

const FETCH_ROWS = 5000;

/** How PostgreSQL writes a date as each kind of period. */
const PERIOD_FORMATS = [
  [/^\d{4}$/, "YYYY"],
  [/^\d{4}-Q[1-4]$/, 'YYYY-"Q"Q'],
  [/^\d{4}-(0[1-9]|1[0-2])$/, "YYYY-MM"],
  [/^\d{4}-W(0[1-9]|[1-4]\d|5[0-3])$/, 'IYYY-"W"IW'],
  [/^\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])$/, "YYYY-MM-DD"],
] as const;

export function periodFormat(period: string): string | undefined {
  return PERIOD_FORMATS.find(([pattern]) => pattern.test(period))?.[1];
}

export interface ListFilter {
  /** A prefix, or `*:INV` for that sequence of every tenant. */
  readonly sequence?: string | undefined;
  /** One that has a `periodFormat`. It leaves out the waiting rows, which may not have their date yet. */
  readonly period?: string | undefined;
  /** The user's own condition for the numbered rows. */
  readonly where?: string | undefined;
}

/**
 * Passes the rows on in pages, of which only the first can be empty. One cursor reads them all, so they are from one
 * snapshot.
 */
export async function listTable(
  query: Query,
  layout: Layout,
  filter: ListFilter,
  write: (rows: readonly unknown[]) => Promise<void>,
): Promise<void> {
  const table = await findTableWithVoidedAt(query, layout);
  await declareCursor(query, table, filter);
  const fetch = () => query(`FETCH ${FETCH_ROWS} FROM list`);
  let rows = await fetch();
  if (rows.length === 0 && filter.sequence !== undefined) await rejectIfOnlyTenants(query, table, filter.sequence);
  do {
    await write(rows);
    rows = await fetch();
  } while (rows.length > 0);
}

/** If the guard has such a column, the list must have it too, or void numbers would be listed as valid. */
async function findTableWithVoidedAt(query: Query, layout: Layout): Promise<Table> {
  const table = await findTable(query, layout);
  if (layout.columns?.voided_at !== undefined) return table;
  const usual = "SELECT FROM pg_attribute WHERE attrelid = to_regclass($1) AND attname = 'voided_at'";
  const hasUsual = (await query(usual, [layout.name])).length > 0;
  const voidedAt = (await readGuardsVoidedAt(query, layout.name)) ?? (hasUsual ? "voided_at" : "");
  return findTable(query, { ...layout, columns: { ...layout.columns, voided_at: voidedAt } });
}

/** The condition for the sequence in $1. */
function isInSequence({ sql: { prefix } }: Table): string {
  return `$1 IN (${prefix}, '${ANY}' || substring(${prefix} FROM ':[^:]*$'))`;
}

async function declareCursor(query: Query, table: Table, { sequence, period, where = "true" }: ListFilter) {
  const { id, prefix, number, dated } = table.sql;
  const voidedAt = table.columns.voided_at;
  const isVoid = voidedAt === undefined ? "false" : `t.${voidedAt.quoted} IS NOT NULL`;
  // The user's condition has its own line, because it may end with a comment.
  await query(
    `DECLARE list NO SCROLL CURSOR FOR
     SELECT ${number} AS full_number, to_char(${dated}::timestamp, 'YYYY-MM-DD') AS document_date,
       ${id}::text AS document_ref,
       CASE WHEN coalesce(${number}, '') = '' THEN 'waiting' WHEN ${isVoid} THEN 'void' ELSE 'valid' END AS status,
       substring(${prefix} FROM '[^:]*$') AS sequence, substring(${prefix} FROM '(.*):') AS tenant
     FROM ${table.name} t
     WHERE ($1::text IS NULL OR ${isInSequence(table)})
       AND ($2::text IS NULL OR to_char(${dated}::timestamp, $3) = $2)
       AND ($2::text IS NULL AND ${isWaiting(table)} OR ${number} <> '' AND (
         ${where}
       ))`,
    [sequence, period, period && periodFormat(period)],
  );
}

/** `--sequence INV` would silently list nothing from a table whose prefixes all have a tenant. */
async function rejectIfOnlyTenants(query: Query, table: Table, sequence: string): Promise<void> {
  const hasRows = async (wanted: string) =>
    (await query(`SELECT FROM ${table.name} t WHERE ${isInSequence(table)} LIMIT 1`, [wanted])).length > 0;
  const ofTenants = `${ANY}:${sequence}`;
  if ((await hasRows(sequence)) || !(await hasRows(ofTenants))) return;
  throw setupFailure(`only tenants have rows of ${sequence}. To list them, pass --sequence ${shellWord(ofTenants)}`);
}
