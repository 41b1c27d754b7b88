// The queries that read the table's rows.

import { isUuid } from "../../sequence/public/names.js";
import type { Query } from "./database.js";
import type { ScopeRole } from "./layout.js";
import type { Table } from "./table.js";

/** The first key of the advisory lock that lets one copy work at a time. The second is the table's. */
const NUMBERING_LOCK = 4711;

/** A NULL is "". */
export interface Row extends Readonly<Partial<Record<ScopeRole, string>>> {
  readonly id: string;
  readonly prefix: string;
  readonly dated: string;
}

export interface WaitingRow extends Row {
  /** Its own date is after today. */
  readonly isAhead: boolean;
}

export interface NumberedRow {
  readonly id: string;
  readonly number: string;
  /** Since 1970. An old row without a `final_at` has -Infinity. */
  readonly finalAtMs: number;
}

/** The condition for a waiting row. The table's index for them has the same. */
export function isWaiting({ sql }: Table): string {
  return `(${sql.number} IS NULL OR ${sql.number} = '') AND ${sql.final_at} IS NOT NULL`;
}

/** The select list for a `Row`. JSON writes dates in one way, whatever the server's DateStyle. */
export function rowColumns({ scope, sql }: Table): string {
  const texts = (["id", "prefix", ...scope] as const).map((role) => `coalesce(${sql[role]}::text, '') AS ${role}`);
  return `${texts.join(", ")}, coalesce(to_json(${sql.dated}) #>> '{}', '') AS dated`;
}

/** The condition for the ids in $1. As a subquery, they make PostgreSQL use the index even with stale statistics. */
export function hasId({ idType, sql }: Table): string {
  return `${sql.id} = ANY (ARRAY (SELECT unnest($1::${idType}[])))`;
}

/** Whether this transaction got the lock. It keeps it until it ends. */
export async function tryLock(query: Query, { name }: Table): Promise<boolean> {
  const lock = `SELECT pg_try_advisory_xact_lock(${NUMBERING_LOCK}, $1::regclass::oid::int) AS mine`;
  return (await query<{ mine: boolean }>(lock, [name]))[0]?.mine === true;
}

export interface PageFilter {
  readonly length: number;
  /** The latest `final_at` to include. */
  readonly until: string;
  readonly exceptIds: readonly string[];
  readonly exceptPrefixes: readonly string[];
}

export interface Page {
  readonly rows: readonly WaitingRow[];
  /** The page's ids that match several rows of the table. */
  readonly repeatedIds: ReadonlySet<string>;
  /** The latest numbered row, for each of the page's sequences that has one. */
  readonly latest: ReadonlyMap<string, NumberedRow>;
}

/** Reads the rows that have waited longest. It leaves no lock on the table, which would hold up an ALTER TABLE. */
export async function readPage(query: Query, table: Table, filter: PageFilter): Promise<Page> {
  const { id, prefix, final_at, dated } = table.sql;
  // With stale statistics, PostgreSQL would sort the whole backlog, or all of a sequence's rows, for each page.
  await query("SAVEPOINT reading; SET LOCAL enable_sort = off");
  const rows = await query<WaitingRow>(
    `SELECT ${rowColumns(table)}, (${dated} > (now() AT TIME ZONE 'UTC')::date) IS TRUE AS "isAhead"
     FROM ${table.name} t WHERE ${isWaiting(table)} AND ${final_at} <= $1
       AND NOT $2::jsonb ? coalesce(${id}::text, '') AND NOT $3::jsonb ? coalesce(${prefix}, '')
     ORDER BY ${final_at}, ${id} LIMIT (SELECT ${filter.length})`,
    [filter.until, asKeys(filter.exceptIds), asKeys(filter.exceptPrefixes)],
  );
  // Nothing is drawn for an empty page, so its transaction ends at once.
  if (rows.length === 0) return { rows, repeatedIds: new Set(), latest: new Map() };
  const repeatedIds = await findRepeatedIds(query, table, rows);
  const latest = await readLatestNumbered(query, table, [...new Set(rows.map((row) => row.prefix))]);
  await query("ROLLBACK TO reading; RELEASE reading");
  return { rows, repeatedIds, latest };
}

/** The numbered row with the latest `final_at`, for each of these sequences that has one. */
export async function readLatestNumbered(query: Query, { name, sql }: Table, prefixes: readonly string[]) {
  const last = (condition: string) =>
    `SELECT json_build_object('id', coalesce(${sql.id}::text, ''), 'number', ${sql.number},
       'seconds', coalesce(extract(epoch FROM ${sql.final_at})::text, '-Infinity')) FROM ${name} t
     WHERE ${sql.prefix} = wanted.prefix AND ${sql.number} <> '' AND ${sql.final_at} ${condition}
     ORDER BY ${sql.final_at} DESC, ${sql.id} DESC LIMIT 1`;
  // Old rows may have a number but no final_at.
  const latest = await query<{ prefix: string; row: { id: string; number: string; seconds: string } | null }>(
    `SELECT prefix, coalesce((${last("IS NOT NULL")}), (${last("IS NULL")})) AS row
     FROM unnest($1::text[]) AS wanted (prefix)`,
    [prefixes],
  );
  const rows = new Map<string, NumberedRow>();
  for (const { prefix, row } of latest) {
    if (row !== null) rows.set(prefix, { id: row.id, number: row.number, finalAtMs: 1000 * Number(row.seconds) });
  }
  return rows;
}

/** PostgreSQL finds a key of a JSON object quickly. It would compare each row with all of a long array. */
function asKeys(texts: readonly string[]): string {
  return JSON.stringify(Object.fromEntries(texts.map((text) => [text, 0])));
}

/** Folio takes a UUID for the same document in either letter case. */
async function findRepeatedIds(query: Query, table: Table, rows: readonly Row[]): Promise<ReadonlySet<string>> {
  const ids = rows.map(({ id }) => id).filter((id) => id !== "");
  const uuids = table.idType === "text" ? ids.filter(isUuid) : [];
  const text = `${table.sql.id}::text`;
  const repeated = await query<{ ids: string[] }>(
    `SELECT array_agg(${text}) AS ids FROM ${table.name} t WHERE ${hasId(table)}
     GROUP BY CASE WHEN ${text} LIKE '________-____-____-____-____________' THEN lower(${text}) ELSE ${text} END
     HAVING count(*) > 1`,
    [[...ids, ...uuids.flatMap((id) => [id.toLowerCase(), id.toUpperCase()])]],
  );
  return new Set(repeated.flatMap(({ ids }) => ids));
}

/** The latest `final_at` of the rows that are waiting now. */
export async function latestWaiting(query: Query, table: Table): Promise<string> {
  const select = `SELECT to_json(max(${table.sql.final_at})) #>> '{}' AS latest
    FROM ${table.name} t WHERE ${isWaiting(table)}`;
  return (await query<{ latest: string | null }>(select))[0]?.latest ?? "-infinity";
}

export interface Backlog {
  readonly prefix: string;
  readonly count: number;
  /** One of the rows. */
  readonly id: string;
}

/** Counts each sequence's waiting rows. */
export function countWaiting(query: Query, table: Table, until: string): Promise<Backlog[]> {
  const { id, prefix, final_at } = table.sql;
  return query(
    `SELECT coalesce(${prefix}, '') AS prefix, count(*)::int AS count, coalesce(min(${id}::text), '') AS id
     FROM ${table.name} t WHERE ${isWaiting(table)} AND ${final_at} <= $1 GROUP BY 1`,
    [until],
  );
}

export interface WaitingTotal {
  readonly count: number;
  /** 0 if no row is waiting. */
  readonly oldestSeconds: number;
}

/** It only needs the index of the waiting rows. A `final_at` without a time zone counts as UTC. */
export async function totalWaiting(query: Query, table: Table): Promise<WaitingTotal | undefined> {
  const [total] = await query<WaitingTotal>(
    `SELECT count(*)::int AS count,
       greatest(extract(epoch FROM now()) - extract(epoch FROM min(${table.sql.final_at})), 0)::float AS "oldestSeconds"
     FROM ${table.name} t WHERE ${isWaiting(table)}`,
  );
  return total;
}
