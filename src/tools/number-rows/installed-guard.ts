// Reads a table's guard from the catalogue, which needs no grants.

import type { BaseTable } from "./base-table.js";
import type { Query } from "./database.js";
import { GUARD_FUNCTION, type Guard, ROW_TRIGGER, TRUNCATE_TRIGGER } from "./guard-sql.js";

/** The bits of pg_trigger.tgtype. */
const [ROW, BEFORE, DELETE, UPDATE, TRUNCATE] = [1, 2, 8, 16, 32];
const BEFORE_ROW_UPDATE = BEFORE | ROW | UPDATE;

/** A trigger's arguments as an array. They are stored as bytes, each with a zero at its end. */
const ARGUMENTS = `ARRAY (SELECT convert_from(decode(argument, 'escape'), getdatabaseencoding())
  FROM unnest(string_to_array(encode(tgargs, 'escape'), E'\\\\000')) argument)`;
const CALLS_GUARD = `tgfoid IN (SELECT oid FROM pg_proc WHERE proname = '${GUARD_FUNCTION}')`;
const IS_ROW_TRIGGER = `tgname = '${ROW_TRIGGER}' AND tgnargs = 6 AND ${CALLS_GUARD}`;

export interface InstalledGuard extends Guard {
  /** The row trigger's condition, as PostgreSQL prints it. */
  readonly condition: string | null;
}

export interface Triggers {
  readonly guard: InstalledGuard | undefined;
  /** Both of the guard's triggers run, for every column and in every partition. */
  readonly isActive: boolean;
  /** The triggers that run after the guard, and so can change any column. Each is written as `name ON table`. */
  readonly later: readonly string[];
}

interface Trigger {
  readonly name: string;
  readonly label: string;
  readonly type: number;
  readonly isEnabled: boolean;
  readonly isWholeGuard: boolean;
  readonly isOnRoot: boolean;
  readonly isLater: boolean;
}

export async function readTriggers(query: Query, { oid }: BaseTable): Promise<Triggers> {
  const [guard] = await query<InstalledGuard>(
    `SELECT list[1] AS "finalAt", list[2] AS number, list[3] AS dated, list[4] AS "voidedAt",
       list[5]::text[] AS "fillOnce", list[6]::text[] AS free,
       substring(pg_get_triggerdef(oid) FROM ' FOR EACH ROW WHEN (.*) EXECUTE ') AS condition
     FROM (SELECT oid, ${ARGUMENTS} AS list FROM pg_trigger WHERE tgrelid = $1 AND ${IS_ROW_TRIGGER}) found`,
    [oid],
  );
  const all = await query<Trigger>(
    `SELECT tgname AS name, quote_ident(tgname) || ' ON ' || tgrelid::regclass::text AS label, tgtype AS type,
       tgenabled IN ('O', 'A') AS "isEnabled", ${CALLS_GUARD} AND tgattr = ''::int2vector AS "isWholeGuard",
       tgrelid = $1::oid AS "isOnRoot", tgname > '${ROW_TRIGGER}' AS "isLater"
     FROM pg_trigger WHERE tgrelid IN (SELECT $1::oid UNION SELECT relid FROM pg_partition_tree($1::oid))
     ORDER BY tgrelid, tgname`,
    [oid],
  );
  const runs = (type: number) => (one: Trigger) => one.isEnabled && one.isWholeGuard && one.type === type;
  // Each partition has a copy of the row trigger, which can be disabled but not dropped. It has none of the other.
  const isActive =
    all.filter(({ name }) => name === ROW_TRIGGER).every(runs(BEFORE_ROW_UPDATE | DELETE)) &&
    all.filter(({ name, isOnRoot }) => name === TRUNCATE_TRIGGER && isOnRoot).some(runs(BEFORE | TRUNCATE));
  const changesRows = ({ isEnabled, type }: Trigger) => isEnabled && (type & BEFORE_ROW_UPDATE) === BEFORE_ROW_UPDATE;
  return {
    guard,
    isActive,
    later: all.filter((one) => one.isLater && changesRows(one)).map(({ label }) => label),
  };
}

/**
 * The column that the guard of this table, or of a table behind this view, has as `voided_at`. Unlike `findBaseTable`,
 * it also works for a user who can only read.
 */
export async function readGuardsVoidedAt(query: Query, name: string): Promise<string | undefined> {
  const found = await query<{ column: string }>(
    `WITH RECURSIVE source (relation) AS (
       SELECT to_regclass($1)::oid
       UNION SELECT refobjid FROM source JOIN pg_rewrite rule ON ev_class = relation AND ev_type = '1'
         JOIN pg_depend ON classid = 'pg_rewrite'::regclass AND objid = rule.oid AND refclassid = 'pg_class'::regclass
     )
     SELECT (${ARGUMENTS})[4] AS column FROM source JOIN pg_trigger ON tgrelid = relation WHERE ${IS_ROW_TRIGGER}`,
    [name],
  );
  return found.find(({ column }) => column !== "")?.column;
}
