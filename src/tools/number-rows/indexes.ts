// Finds the indexes that a table lacks. An ORM's next migration drops those that its model doesn't declare.

import type { Query } from "./database.js";
import { isWaiting } from "./read.js";
import type { Column, Table } from "./table.js";

interface PlanNode {
  readonly "Node Type": string;
  readonly Filter?: string;
  readonly Plans?: readonly PlanNode[];
}

/** @returns a statement for each missing index. A view has no indexes, so it lacks none */
export async function missingIndexes(query: Query, table: Table): Promise<readonly string[]> {
  if (table.kind !== "table" && table.kind !== "partitioned") return [];
  const { id, number, final_at, prefix } = table.columns;
  const sequence = prefix === undefined ? [] : [prefix];
  const [waiting, numbered] = [`${number.quoted} IS NULL OR ${number.quoted} = ''`, `${number.quoted} <> ''`];
  // A partitioned table's unique indexes must include the key of its partitions.
  const canBeUnique = table.kind === "table";
  const create = (isUnique: boolean, keys: readonly Column[], condition?: string) =>
    `CREATE ${isUnique ? "UNIQUE " : ""}INDEX ON ${table.name} (${namesOf(keys)})${condition ? ` WHERE ${condition}` : ""};`;
  const missing: string[] = [];

  // Each ORM spells a condition differently, and only the planner knows which it can use. With these settings, it
  // only sorts if no index has the rows in order.
  await query(`SAVEPOINT planning; SET LOCAL enable_sort = off; SET LOCAL enable_incremental_sort = off;
    SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off`);
  if ((await plan(query, table, [id], "true")).some(isSort)) missing.push(create(canBeUnique, [id]));
  if (canBeUnique && !(await hasUniqueNumbers(query, table))) {
    missing.push(create(true, [...sequence, number], numbered));
  }
  // With a filter, each poll would skip all the numbered rows.
  if ((await plan(query, table, [final_at, id], isWaiting(table))).some((node) => isSort(node) || "Filter" in node)) {
    missing.push(create(false, [final_at, id], waiting));
  }
  if ((await plan(query, table, [...sequence, final_at, id], numbered)).some(isSort)) {
    missing.push(create(false, [...sequence, final_at, id], numbered));
  }
  await query("ROLLBACK TO planning; RELEASE planning");
  return missing;
}

const namesOf = (columns: readonly Column[]) => columns.map(({ quoted }) => quoted).join(", ");
const isSort = (node: PlanNode) => node["Node Type"] === "Sort";

/** All the steps of the plan for reading these rows in this order. */
async function plan(query: Query, { name }: Table, order: readonly Column[], condition: string): Promise<PlanNode[]> {
  const [row] = await query<{ "QUERY PLAN": { Plan: PlanNode }[] }>(
    `EXPLAIN (FORMAT JSON) SELECT FROM ${name} t WHERE ${condition} ORDER BY ${namesOf(order)} LIMIT 1`,
  );
  const withChildren = (node: PlanNode): PlanNode[] => [node, ...(node.Plans ?? []).flatMap(withChildren)];
  return (row?.["QUERY PLAN"] ?? []).flatMap(({ Plan }) => withChildren(Plan));
}

/** An index that also has the id would allow any duplicate. */
async function hasUniqueNumbers(query: Query, { name, columns }: Table): Promise<boolean> {
  const indexes = await query(
    `SELECT FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey[0:indnkeyatts - 1])
     WHERE indrelid = $1::regclass AND indisunique AND indisvalid
     GROUP BY indexrelid HAVING bool_or(attname = $2) AND NOT bool_or(attname = $3)`,
    [name, columns.number.name, columns.id.name],
  );
  return indexes.length > 0;
}
