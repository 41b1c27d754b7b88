// Finds the table that holds the rows, and so gets the guard. Behind a view, its columns can have other names.

import type { Query } from "./database.js";
import type { TableName } from "./guard-sql.js";
import { SCOPE_ROLES } from "./layout.js";
import type { Column, Table } from "./table.js";

/** These decide which number a row draws. */
const DRAW_ROLES = ["id", "prefix", ...SCOPE_ROLES] as const;
/** The guard and the command name these columns, so in a view they can't be expressions. */
const PLAIN_USES = ["number", "dated", "final_at", "voided_at", "--touch"] as const;
type PlainUse = (typeof PLAIN_USES)[number];

export interface BaseColumn extends Pick<Column, "name" | "quoted" | "type"> {
  /** If it is generated, the columns that it is computed from. */
  readonly sources: readonly string[];
}

export interface BaseTable extends TableName {
  readonly oid: number;
  /** Its name as in SQL. */
  readonly label: string;
  readonly columns: readonly BaseColumn[];
  /** Its own name for each of these columns; "" if that one isn't in use. */
  readonly names: Readonly<Record<PlainUse, string>>;
  /** The columns that have a role, and those that they are computed from. None may be free, or be filled later. */
  readonly fixed: ReadonlySet<string>;
}

/** Why no guard can protect the rows. */
export interface Obstacle {
  readonly obstacle: string;
}

/** How the command's columns come from those of the table. */
interface Mapping {
  /** undefined for an expression. */
  plainName(column: Column, candidates: readonly BaseColumn[]): string | undefined;
  isDrawnFrom(candidate: BaseColumn): boolean;
}

export async function findBaseTable(query: Query, table: Table): Promise<BaseTable | Obstacle> {
  const { oid, mapping } = await (table.kind === "view" ? lookBehindView : lookAtTable)(query, table);
  const [base] = await query<Omit<BaseTable, "columns" | "names" | "fixed"> & { takesTriggers: boolean }>(
    `SELECT c.oid, c.oid::regclass::text AS label, relname AS name,
       CASE WHEN NOT pg_table_is_visible(c.oid) THEN nspname END AS schema,
       relkind = 'p' OR relkind = 'r' AND NOT EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid) AS "takesTriggers"
     FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
     WHERE c.oid = coalesce(pg_partition_root($1::oid), $1::oid)`,
    [oid],
  );
  if (base?.takesTriggers !== true) {
    return { obstacle: `the rows of ${table.name} aren't stored in one plain or partitioned table` };
  }
  const columns = await readColumns(query, base.oid);
  const names = { number: "", dated: "", final_at: "", voided_at: "", "--touch": "" };
  for (const use of PLAIN_USES) {
    const column = table.columns[use];
    const name = column === undefined ? "" : mapping.plainName(column, columns);
    if (name === undefined) return { obstacle: `the view ${table.name} computes its ${use}` };
    names[use] = name;
  }
  const guarded = [names.number, names.dated, names.final_at, names.voided_at];
  const withRoles = columns.filter((column) => guarded.includes(column.name) || mapping.isDrawnFrom(column));
  return { ...base, columns, names, fixed: new Set(withRoles.flatMap(({ name, sources }) => [name, ...sources])) };
}

/** Up to PostgreSQL 14, a generated column depends on its sources. In later versions, its expression does. */
function readColumns(query: Query, oid: number): Promise<BaseColumn[]> {
  return query(
    `SELECT attname AS name, quote_ident(attname) AS quoted, format_type(atttypid, NULL) AS type, ARRAY (
       SELECT source.attname::text FROM pg_depend
       JOIN pg_attribute source ON source.attrelid = refobjid AND source.attnum = refobjsubid
       WHERE refclassid = 'pg_class'::regclass AND refobjid = a.attrelid AND refobjsubid <> a.attnum AND (
         classid = 'pg_class'::regclass AND objid = a.attrelid AND objsubid = a.attnum
         OR classid = 'pg_attrdef'::regclass
           AND objid = (SELECT oid FROM pg_attrdef WHERE adrelid = a.attrelid AND adnum = a.attnum))
     ) AS sources
     FROM pg_attribute a WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped ORDER BY attnum`,
    [oid],
  );
}

const columnsOf = ({ columns }: Table, uses: readonly (keyof Table["columns"])[]) =>
  uses.flatMap((use) => columns[use] ?? []);

async function lookAtTable(query: Query, table: Table) {
  const [found] = await query<{ oid: number }>("SELECT $1::regclass::oid AS oid", [table.name]);
  const mapping: Mapping = {
    plainName: ({ name }) => name,
    isDrawnFrom: (candidate) => columnsOf(table, DRAW_ROLES).some(({ name }) => name === candidate.name),
  };
  return { oid: found?.oid, mapping };
}

interface UpdatePlan {
  readonly Schema?: string;
  readonly "Relation Name"?: string;
  readonly Output?: readonly string[];
  readonly Plans?: readonly { readonly "Parent Relationship": string }[];
}

const NAME = '(?:"(?:[^"]|"")+"|\\w+)';
const ALIAS = new RegExp(`^${NAME}\\.`);
/** A string, whose contents must not count as names, or a name with its table's alias. */
const TOKEN = new RegExp(`'(?:[^']|'')*'|${NAME}(?:\\.${NAME})?`, "g");

/**
 * The catalogue doesn't say which column of a view comes from where. But the plan of an UPDATE names the table that it
 * would write to, and has the returned columns as expressions of that table's.
 */
async function lookBehindView(query: Query, table: Table) {
  const [plain, drawing] = [columnsOf(table, PLAIN_USES), columnsOf(table, DRAW_ROLES)];
  const [row] = await query<{ "QUERY PLAN": { Plan: UpdatePlan }[] }>(
    `EXPLAIN (VERBOSE, FORMAT JSON) UPDATE ${table.name} SET ${table.columns.number.quoted} = NULL WHERE false
     RETURNING ${[...plain, ...drawing].map(({ quoted }) => quoted).join(", ")}`,
  );
  const plan = row?.["QUERY PLAN"][0]?.Plan ?? {};
  const { Output: expressions = [], Plans: children = [] } = plan;
  const alias = ALIAS.exec(expressions[0] ?? "")?.[0] ?? "";
  const subqueries = children.filter((child) => child["Parent Relationship"] === "SubPlan");
  const texts = textsIn([expressions.slice(plain.length), subqueries]);
  const tokens = new Set(texts.flatMap((text) => text.match(TOKEN) ?? []));
  const mapping: Mapping = {
    plainName: (column, candidates) =>
      candidates.find(({ quoted }) => alias + quoted === expressions[plain.indexOf(column)])?.name,
    isDrawnFrom: ({ quoted }) => tokens.has(alias + quoted),
  };
  // A cast to regclass would need a grant on the table's schema.
  const [found] = await query<{ oid: number }>(
    "SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = $1 AND relname = $2",
    [plan.Schema, plan["Relation Name"]],
  );
  return { oid: found?.oid, mapping };
}

function textsIn(json: unknown): string[] {
  if (typeof json === "string") return [json];
  return typeof json === "object" && json !== null ? Object.values(json).flatMap(textsIn) : [];
}
