// Finds the user's table or view, and the column for each role. docs/number-rows.md describes the roles.

import pg from "pg";
import type { Query } from "./database.js";
import { setupFailure } from "./database-settings.js";
import { type Layout, REQUIRED_ROLES, type Role, SCOPE_ROLES, type ScopeRole } from "./layout.js";

const TEXT = ["text", "character varying"];
const WITHOUT_ZONE = "timestamp without time zone";
const TIME = ["timestamp with time zone", WITHOUT_ZONE];
export const VOIDED_AT_TYPES = [...TIME, "date"];
/** Other types would change what is stored: a timestamp can be in another year, and char(n) pads a number. */
const TYPES: Readonly<Record<Use, readonly string[]>> = {
  id: ["uuid", ...TEXT],
  prefix: TEXT,
  number: TEXT,
  final_at: TIME,
  dated: ["date"],
  site: TEXT,
  partition: TEXT,
  document_type: TEXT,
  voided_at: VOIDED_AT_TYPES,
  "--touch": TIME,
};
type Use = Role | "--touch";

const COLUMNS_HELP = "See docs/reference/number-rows.md#the-columns";

export interface Column {
  readonly name: string;
  /** Only this form, which PostgreSQL has quoted, goes into SQL. */
  readonly quoted: string;
  readonly type: string;
  /** For a timestamp, its digits after the second. */
  readonly precision: number;
}

export interface Table {
  /** Quoted for SQL. */
  readonly name: string;
  readonly kind: "table" | "partitioned" | "view" | "other";
  /** The columns in use. */
  readonly columns: Readonly<Record<"id" | "number" | "final_at" | "dated", Column> & Partial<Record<Use, Column>>>;
  /** The expression for each role, in a query that calls the table `t`. */
  readonly sql: Readonly<Record<Exclude<Role, "voided_at">, string>>;
  readonly idType: "uuid" | "text";
  /** The optional roles that it has. */
  readonly scope: readonly ScopeRole[];
  /** Names it and its columns, for the log. */
  readonly description: string;
}

const INVALID_NAME = "42602";
const KINDS: Readonly<Record<string, Table["kind"]>> = { r: "table", p: "partitioned", v: "view" };

/** @throws CommandFailure if the table lacks a column, or one has another type or two roles */
export async function findTable(query: Query, layout: Layout): Promise<Table> {
  const found = await query<Column & { table: string; kind: string }>(
    `SELECT attrelid::regclass::text AS table, relkind AS kind, attname AS name, quote_ident(attname) AS quoted,
       format_type(atttypid, NULL) AS type, coalesce(nullif(atttypmod, -1), 6) AS precision
     FROM pg_attribute JOIN pg_class ON pg_class.oid = attrelid
     WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped`,
    [layout.name],
  ).catch((error: unknown) => {
    // Before PostgreSQL 16, to_regclass fails for a name such as My Invoices, instead of finding nothing.
    if (error instanceof pg.DatabaseError && error.code === INVALID_NAME) return [];
    throw error;
  });
  if (found[0] === undefined) {
    throw setupFailure(
      `there is no table or view ${layout.name}. Write it as in SQL, such as billing.invoices or '"Invoice"'`,
    );
  }
  const { table: name, kind } = found[0];
  const existing = new Map(found.map((column) => [column.name, column]));
  const uses = usesOf(layout, existing);
  const faults = [...conflictsOf(layout, uses), ...wrongTypesOf(uses, existing)];
  if (faults.length > 0) throw setupFailure(`in ${name}, ${faults.join("; ")}. ${COLUMNS_HELP}`);

  const used: Partial<Table["columns"]> = Object.fromEntries(uses.map(([use, column]) => [use, existing.get(column)]));
  const columns = used as Table["columns"];
  const expression = (role: Role) => {
    const constant = role === "prefix" ? (layout.prefix ?? "") : "";
    return columns[role] === undefined ? `${pg.escapeLiteral(constant)}::text` : `t.${columns[role].quoted}`;
  };
  const sequence = layout.prefix === undefined ? "" : ` from ${layout.prefix}`;
  return {
    name,
    kind: KINDS[kind] ?? "other",
    columns,
    sql: Object.fromEntries(
      [...REQUIRED_ROLES, ...SCOPE_ROLES].map((role) => [role, expression(role)]),
    ) as Table["sql"],
    idType: columns.id.type === "uuid" ? "uuid" : "text",
    scope: SCOPE_ROLES.filter((role) => role in columns),
    description: `${name}${sequence}, with the columns ${uses.map(labelOf).join(", ")}`,
  };
}

type Assignment = readonly [use: Use, column: string];

/** A role has the column that the user named, or else the one with its own name. */
function usesOf({ columns = {}, prefix, touch }: Layout, existing: ReadonlyMap<string, Column>): Assignment[] {
  const optional: readonly Role[] = prefix === undefined ? SCOPE_ROLES : ["prefix", ...SCOPE_ROLES];
  const roles = [...REQUIRED_ROLES, ...SCOPE_ROLES]
    .filter((role) => columns[role] !== "")
    .filter((role) => !optional.includes(role) || role in columns || existing.has(role))
    .map((role): Assignment => [role, columns[role] ?? role]);
  if (columns.voided_at) roles.push(["voided_at", columns.voided_at]);
  return touch === undefined ? roles : [...roles, ["--touch", touch]];
}

function labelOf([use, column]: Assignment): string {
  return use === column ? column : `${column} (${use})`;
}

function conflictsOf({ columns = {}, prefix }: Layout, uses: readonly Assignment[]): string[] {
  const faults: string[] = [];
  const prefixColumn = uses.find(([use]) => use === "prefix")?.[1];
  if (prefixColumn === undefined && prefix === undefined) faults.push("leaving out the prefix column needs --prefix");
  if (prefixColumn !== undefined && prefix !== undefined) {
    const advice = "prefix" in columns ? "" : " (if it means something else, leave it out with --columns prefix=)";
    faults.push(`--prefix can't be used beside the prefix column ${prefixColumn}${advice}`);
  }
  for (const [position, [use, column]] of uses.entries()) {
    const other = uses.slice(0, position).find(([, taken]) => taken === column)?.[0];
    if (other === undefined) continue;
    const unnamed = SCOPE_ROLES.find((role) => role === column && !(role in columns));
    const advice = unnamed === undefined ? "" : ` (leave one out with --columns ${unnamed}=)`;
    faults.push(`${column} can't be both ${other} and ${use}${advice}`);
  }
  return faults;
}

function wrongTypesOf(uses: readonly Assignment[], existing: ReadonlyMap<string, Column>): string[] {
  const wrong = uses.filter(([use, column]) => !TYPES[use].includes(existing.get(column)?.type ?? ""));
  const faults = wrong.map(([use, column]) => {
    const actual = existing.get(column)?.type ?? "missing";
    return `${labelOf([use, column])} must be ${TYPES[use].join(" or ")}, but is ${actual}`;
  });
  const isMissing = wrong.some(([, column]) => !existing.has(column));
  return isMissing ? [...faults, "give your columns' exact names in --columns"] : faults;
}

/** The assignment that sets the column of --touch, if there is one, for the end of a SET list. */
export function touchAssignment({ columns: { "--touch": column } }: Table): string {
  if (column === undefined) return "";
  const { quoted, type, precision } = column;
  // now() is the start of the page, and the application may have saved the row since.
  const time =
    type === WITHOUT_ZONE
      ? `(statement_timestamp() AT TIME ZONE 'UTC')::timestamp(${precision})`
      : `statement_timestamp()::timestamptz(${precision})`;
  // A column of whole seconds often has this second already. A cache would then miss the change.
  const next = `t.${quoted} + interval '${10 ** (6 - precision)} microseconds'`;
  return `, ${quoted} = coalesce(nullif(${time}, t.${quoted}), ${next})`;
}
