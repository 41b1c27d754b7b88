import pg from "pg";
import type { Query } from "./database.js";
import { setupFailure } from "./database-settings.js";
import { hasId, type Row, rowColumns } from "./read.js";
import { type Table, touchAssignment } from "./table.js";
import type { Waits } from "./waits.js";

/** A row as it was read, and what it drew. */
export interface Drawn {
  readonly row: Row;
  readonly number: string;
  readonly dated: string;
}

/** A row as it is now. */
interface Current extends Row {
  readonly number: string;
  readonly isFinal: boolean;
}

/** A lock timeout, and a deadlock. */
const LOCK_STATES = ["55P03", "40P01"];
const STATEMENT_TIMEOUT = "57014";
/** The guard reads a row as jsonb, which can't hold every json value. */
const UNTRANSLATABLE_CHARACTER = "22P05";
/** PostgreSQL can't lock or update this kind of view. */
const VIEW_STATES = ["0A000", "55000"];

/** An UPDATE that succeeded, but didn't store what it was given. */
class NotStored extends Error {}

/** A timeout, which may only mean that this many rows are too many for a slow machine. */
export class PageTooLong extends Error {
  constructor(readonly length: number) {
    super(`a page of ${length} rows timed out, so the next ones are shorter`);
  }
}

/** Saves the numbers, and sets aside the rows that can't take theirs. @returns how many it saved */
export async function savePage(query: Query, table: Table, drawn: readonly Drawn[], waits: Waits): Promise<number> {
  // A deferred constraint would fail the whole commit. And the application waits while we hold its rows' locks, so we
  // wait only briefly for a lock that one of its triggers needs.
  await query("SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL lock_timeout = '200ms'");
  return saveOrSplit(query, table, drawn, waits);
}

/** Fails if the table can't be written to. It changes no row. */
export async function checkWritable(query: Query, table: Table): Promise<void> {
  try {
    await readCurrent(query, table, [], "FOR NO KEY UPDATE");
    await update(query, table, []);
  } catch (error) {
    if (table.kind !== "view" || !(error instanceof pg.DatabaseError && VIEW_STATES.includes(error.code ?? "")))
      throw error;
    throw setupFailure(
      `the database reports: ${error.message}. A view must select from one table, and the command can only write to ` +
        `plain columns. Use a subquery instead of a join, and a command for each table of a UNION. ` +
        "See docs/reference/number-rows.md#a-view",
    );
  }
}

/** If one row fails the UPDATE, halving the rows finds out which. */
async function saveOrSplit(query: Query, table: Table, drawn: readonly Drawn[], waits: Waits): Promise<number> {
  await query("SAVEPOINT saving");
  try {
    const { saved, others } = await save(query, table, drawn);
    await query("RELEASE saving");
    for (const [one, current] of others) explain(one, current, table, waits);
    return saved;
  } catch (error) {
    if (!(error instanceof pg.DatabaseError || error instanceof NotStored)) throw error;
    const { code = "", constraint = "" } = error instanceof pg.DatabaseError ? error : {};
    if (code === STATEMENT_TIMEOUT && drawn.length > 1) throw new PageTooLong(drawn.length);
    await query("ROLLBACK TO saving; RELEASE saving");
    // Don't blame the rows for a fault of the whole table, such as a revoked grant.
    await checkWritable(query, table);
    if (drawn.length === 1) {
      const [{ row, number }] = drawn as [Drawn];
      const reason = `it drew ${number}, but saving that needs a lock that another transaction holds`;
      if (LOCK_STATES.includes(code)) waits.setLockedAside(row.id, "elsewhere", reason);
      else waits.setRowAside(row.id, `${code} ${constraint}`, `${number} can't be saved: ${causeOf(error)}`);
      return 0;
    }
    // We have waited once. Otherwise each half would wait for the same lock again.
    await query("SET LOCAL lock_timeout = '1ms'");
    const middle = Math.ceil(drawn.length / 2);
    const first = await saveOrSplit(query, table, drawn.slice(0, middle), waits);
    return first + (await saveOrSplit(query, table, drawn.slice(middle), waits));
  }
}

function causeOf(error: Error): string {
  const isUnreadable = error instanceof pg.DatabaseError && error.code === UNTRANSLATABLE_CHARACTER;
  return isUnreadable ? `${error.message}. The guard can't read a json column that has \\u0000` : error.message;
}

/** @returns how many rows it saved, and the others with their current values; undefined if a row is gone */
async function save(query: Query, table: Table, drawn: readonly Drawn[]) {
  // Unlike FOR UPDATE, this lock doesn't conflict with that of a foreign key, as when a payment is being added.
  const ours = await readCurrent(query, table, drawn, "FOR NO KEY UPDATE SKIP LOCKED");
  const isReady = (one: Drawn) => isUnchanged(one, ours.get(one.row.id), table);
  const [ready, rest] = [drawn.filter(isReady), drawn.filter((one) => !isReady(one))];
  if (ready.length > 0) await update(query, table, ready);
  const current = rest.length === 0 ? ours : await readCurrent(query, table, rest);
  return { saved: ready.length, others: rest.map((one) => [one, current.get(one.row.id)] as const) };
}

async function readCurrent(query: Query, table: Table, drawn: readonly Drawn[], lock = "") {
  const { number, final_at } = table.sql;
  const rows = await query<Current>(
    `SELECT ${rowColumns(table)}, coalesce(${number}, '') AS number, ${final_at} IS NOT NULL AS "isFinal"
     FROM ${table.name} t WHERE ${hasId(table)} ${lock}`,
    [drawn.map(({ row }) => row.id)],
  );
  return new Map(rows.map((row) => [row.id, row]));
}

/**
 * Each row looks its values up in one JSON object. With stale statistics, a join could compare every pair of rows, and
 * a condition that matches the index of waiting rows could scan the whole backlog.
 */
async function update(query: Query, table: Table, drawn: readonly Drawn[]): Promise<void> {
  const values = Object.fromEntries(drawn.map(({ row, number, dated }) => [row.id, [number, dated]]));
  const { columns, sql } = table;
  const [number, dated] = [`$2::jsonb -> ${sql.id}::text ->> 0`, `($2::jsonb -> ${sql.id}::text ->> 1)::date`];
  const updated = await query<{ isStored: boolean | null }>(
    `UPDATE ${table.name} t
     SET ${columns.number.quoted} = ${number}, ${columns.dated.quoted} = ${dated}${touchAssignment(table)}
     WHERE ${hasId(table)} AND coalesce(${sql.number}, '') = ''
     RETURNING ${sql.number} = ${number} AND ${sql.dated} = ${dated} AS "isStored"`,
    [drawn.map(({ row }) => row.id), JSON.stringify(values)],
  );
  if (updated.length !== drawn.length || updated.some(({ isStored }) => !isStored)) {
    throw new NotStored(
      `a trigger or rule changed or skipped the update, or the ${columns.id.name} matches several rows`,
    );
  }
}

function isUnchanged({ row, dated }: Drawn, current: Current | undefined, { scope }: Table): boolean {
  if (current === undefined || current.number !== "" || !current.isFinal) return false;
  const isSameSeries = (["prefix", ...scope] as const).every((role) => current[role] === row[role]);
  return isSameSeries && (current.dated === "" || current.dated === dated);
}

function explain(drawn: Drawn, current: Current | undefined, table: Table, waits: Waits): void {
  const { row, number, dated } = drawn;
  // The application's own call was faster.
  if (current?.number === number) return;
  if (isUnchanged(drawn, current, table)) {
    waits.setLockedAside(row.id, "row", `it drew ${number}, but is locked by another transaction`);
  } else if (current?.number === "" && current.isFinal && current.prefix === row.prefix) {
    waits.setRowAside(row.id, "changed", `it was changed after it drew ${number}, dated ${dated}`);
  } else {
    const fate = current?.number ? `has the number ${current.number}` : "was deleted, reopened or moved";
    waits.noteUnused(`${number} of ${row.prefix}, drawn for ${row.id}, which ${fate}`);
  }
}
