// What the command reads from the user's table or view. docs/number-rows.md describes the columns.

import { isUuid } from "../../sequence/public/names.js";
import type { Query } from "./database.js";
import { setupFailure } from "./database-settings.js";

const TEXT = ["text", "character varying"];
/** Other types would change what is stored: a timestamp can be in another year, and char(n) pads a number. */
const COLUMNS = {
  id: ["uuid", "text"],
  prefix: TEXT,
  number: TEXT,
  final_at: ["timestamp with time zone", "timestamp without time zone"],
  dated: ["date"],
};
const SCOPE_COLUMNS = ["site", "partition", "document_type"] as const;
type ScopeColumn = (typeof SCOPE_COLUMNS)[number];

/** The first key of the advisory lock by which copies take turns. The second is the table's. */
const TURN_LOCK = 4711;
/** The manual's index has the same condition. */
const WAITING = "(number IS NULL OR number = '') AND final_at IS NOT NULL";

export interface Table {
  /** Quoted for SQL. */
  readonly name: string;
  readonly idType: string;
  /** The optional columns that it has. */
  readonly scope: readonly ScopeColumn[];
}

/** A NULL is "". */
export interface Row extends Readonly<Partial<Record<ScopeColumn, string>>> {
  readonly id: string;
  readonly prefix: string;
  readonly dated: string;
}

export interface WaitingRow extends Row {
  /** Its own date is after today. */
  readonly isAhead: boolean;
}

/** @throws CommandFailure if the table lacks a column, or one has another type */
export async function findTable(query: Query, given: string): Promise<Table> {
  const columns = await query<{ table: string; name: string; type: string }>(
    `SELECT attrelid::regclass::text AS table, attname AS name, format_type(atttypid, NULL) AS type
     FROM pg_attribute WHERE attrelid = to_regclass($1) AND NOT attisdropped`,
    [given],
  );
  const name = columns[0]?.table;
  if (name === undefined) {
    throw setupFailure(
      `there is no table or view ${given}. Write it as in SQL, such as billing.invoices or '"Invoice"'`,
    );
  }
  const types = new Map(columns.map(({ name, type }) => [name, type]));
  const scope = SCOPE_COLUMNS.filter((column) => types.has(column));
  const faults = [...Object.entries(COLUMNS), ...scope.map((column) => [column, TEXT] as const)]
    .filter(([column, allowed]) => !allowed.includes(types.get(column) ?? ""))
    .map(([column, allowed]) => `${column} must be ${allowed.join(" or ")}, but is ${types.get(column) ?? "missing"}`);
  if (faults.length > 0) {
    throw setupFailure(`in ${name}, ${faults.join("; ")}. See docs/number-rows.md#an-existing-table`);
  }
  return { name, idType: types.get("id") ?? "", scope };
}

/** The select list for a `Row`. JSON writes dates in one way, whatever the server's DateStyle. */
export function rowColumns({ scope }: Table): string {
  const texts = ["id", "prefix", ...scope].map((column) => `coalesce(t.${column}::text, '') AS ${column}`);
  return `${texts.join(", ")}, coalesce(to_json(t.dated) #>> '{}', '') AS dated`;
}

/** The condition for the ids in $1. As a subquery, they make PostgreSQL use the index even with stale statistics. */
export function hasId({ idType }: Table): string {
  return `t.id = ANY (ARRAY (SELECT unnest($1::${idType}[])))`;
}

/** Whether this transaction has the turn. It keeps it until it ends. */
export async function takeTurn(query: Query, { name }: Table): Promise<boolean> {
  const lock = `SELECT pg_try_advisory_xact_lock(${TURN_LOCK}, $1::regclass::oid::int) AS mine`;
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
  /** The number of the latest numbered row, for each of the page's sequences that has one. */
  readonly witnesses: ReadonlyMap<string, string>;
}

/** Reads the rows that have waited longest. It leaves no lock on the table, which would hold up an ALTER TABLE. */
export async function readPage(query: Query, table: Table, filter: PageFilter): Promise<Page> {
  // With stale statistics, PostgreSQL would sort the whole backlog, or all of a sequence's rows, for each page.
  await query("SAVEPOINT reading; SET LOCAL enable_sort = off");
  const rows = await query<WaitingRow>(
    `SELECT ${rowColumns(table)}, (dated > (now() AT TIME ZONE 'UTC')::date) IS TRUE AS "isAhead"
     FROM ${table.name} t WHERE ${WAITING} AND final_at <= $1
       AND NOT $2::jsonb ? coalesce(t.id::text, '') AND NOT $3::jsonb ? coalesce(t.prefix, '')
     ORDER BY t.final_at, t.id LIMIT (SELECT ${filter.length})`,
    [filter.until, asKeys(filter.exceptIds), asKeys(filter.exceptPrefixes)],
  );
  // Nothing is drawn for an empty page, so its transaction ends at once.
  if (rows.length === 0) return { rows, repeatedIds: new Set(), witnesses: new Map() };
  const repeatedIds = await findRepeatedIds(query, table, rows);
  // Old rows may have a number but no final_at.
  const numbered = `SELECT number FROM ${table.name} t WHERE t.prefix = wanted.prefix AND number <> ''`;
  const latest = await query<{ prefix: string; number: string | null }>(
    `SELECT prefix, coalesce(
       (${numbered} AND final_at IS NOT NULL ORDER BY final_at DESC, id DESC LIMIT 1),
       (${numbered} AND final_at IS NULL ORDER BY final_at DESC, id DESC LIMIT 1)
     ) AS number FROM unnest($1::text[]) AS wanted (prefix)`,
    [[...new Set(rows.map(({ prefix }) => prefix))]],
  );
  await query("ROLLBACK TO reading; RELEASE reading");
  return {
    rows,
    repeatedIds,
    witnesses: new Map(latest.flatMap(({ prefix, number }) => (number === null ? [] : [[prefix, number]]))),
  };
}

/** PostgreSQL finds a key of a JSON object quickly. It would compare each row with all of a long array. */
function asKeys(texts: readonly string[]): string {
  return JSON.stringify(Object.fromEntries(texts.map((text) => [text, 0])));
}

/** Folio takes a UUID for the same document in either letter case. */
async function findRepeatedIds(query: Query, table: Table, rows: readonly Row[]): Promise<ReadonlySet<string>> {
  const ids = rows.map(({ id }) => id).filter((id) => id !== "");
  const uuids = table.idType === "text" ? ids.filter(isUuid) : [];
  const repeated = await query<{ ids: string[] }>(
    `SELECT array_agg(id::text) AS ids FROM ${table.name} t WHERE ${hasId(table)}
     GROUP BY CASE WHEN id::text LIKE '________-____-____-____-____________' THEN lower(id::text) ELSE id::text END
     HAVING count(*) > 1`,
    [[...ids, ...uuids.flatMap((id) => [id.toLowerCase(), id.toUpperCase()])]],
  );
  return new Set(repeated.flatMap(({ ids }) => ids));
}

/** The latest `final_at` of the rows that are waiting now. */
export async function latestWaiting(query: Query, { name }: Table): Promise<string> {
  const select = `SELECT to_json(max(final_at)) #>> '{}' AS latest FROM ${name} WHERE ${WAITING}`;
  return (await query<{ latest: string | null }>(select))[0]?.latest ?? "-infinity";
}

export interface Backlog {
  readonly prefix: string;
  readonly count: number;
  /** One of the rows. */
  readonly id: string;
}

/** Counts each sequence's waiting rows. */
export function countWaiting(query: Query, { name }: Table, until: string): Promise<Backlog[]> {
  return query(
    `SELECT coalesce(prefix, '') AS prefix, count(*)::int AS count, coalesce(min(id::text), '') AS id
     FROM ${name} WHERE ${WAITING} AND final_at <= $1 GROUP BY 1`,
    [until],
  );
}
