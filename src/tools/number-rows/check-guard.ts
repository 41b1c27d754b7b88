// Decides whether a table's guard protects the rows that the command numbers.

import { folioCommand, shellWord } from "../../lib/shell-word.js";
import { type BaseTable, findBaseTable, type Obstacle } from "./base-table.js";
import type { Query } from "./database.js";
import { ROW_TRIGGER } from "./guard-sql.js";
import { type InstalledGuard, readTriggers, type Triggers } from "./installed-guard.js";
import type { Layout } from "./layout.js";
import type { Table } from "./table.js";

export interface GuardFindings {
  /** Why the table must not be numbered, and the cure; null if it may be. */
  readonly problem: string | null;
  readonly warnings: readonly string[];
}

export async function checkGuard(query: Query, table: Table, layout: Layout): Promise<GuardFindings> {
  if (layout.isUnguarded) return { problem: null, warnings: [] };
  const base = await findBaseTable(query, table);
  if ("obstacle" in base) return { problem: obstacleText(base), warnings: [] };
  const { guard, isActive, later } = await readTriggers(query, base);
  const cure = `Run the SQL that this prints, as the table's owner: ${guardCommand(layout)}`;
  if (guard === undefined) {
    const advice = "It freezes every column that you don't name in --free, such as a status";
    return { problem: `${base.label} has no guard for its final rows. ${advice}. ${cure} --free ''`, warnings: [] };
  }
  const fault = isActive ? faultOf(guard, base) : "is disabled or incomplete";
  const problem = fault === undefined ? laterTriggersText(later) : `the guard of ${base.label} ${fault}. ${cure}`;
  return { problem, warnings: warningsOf(guard, base) };
}

export function obstacleText({ obstacle }: Obstacle): string {
  return `${obstacle}, so no guard can protect its final rows. To number them anyway, run folio number-rows with --unguarded`;
}

/** @returns null if there are none */
export function laterTriggersText(later: Triggers["later"]): string | null {
  if (later.length === 0) return null;
  return (
    `a trigger runs after the guard, so it can change a final row. Give it a name that sorts before ${ROW_TRIGGER}: ` +
    `ALTER TRIGGER ${later[0]} RENAME TO …`
  );
}

function faultOf(guard: InstalledGuard, { names, fixed, columns }: BaseTable): string | undefined {
  const finalAt = columns.find(({ name }) => name === names.final_at)?.quoted;
  const isForTheseColumns =
    guard.finalAt === names.final_at &&
    guard.condition === `((old.${finalAt} IS NOT NULL))` &&
    guard.number === names.number &&
    guard.dated === names.dated &&
    (names.voided_at === "" || guard.voidedAt === names.voided_at);
  if (!isForTheseColumns) return "was made for other columns";
  const loose = [...guard.free, ...guard.fillOnce].find((name) => fixed.has(name));
  if (loose !== undefined) return `lets ${loose} change, on which a row's number depends`;
  const touch = names["--touch"];
  return touch === "" || guard.free.includes(touch) ? undefined : `freezes ${touch}, which --touch must set`;
}

function warningsOf(guard: InstalledGuard, { label, columns }: BaseTable): string[] {
  const named = [guard.voidedAt, ...guard.fillOnce, ...guard.free].filter((name) => name !== "");
  const gone = named.filter((name) => !columns.some((column) => column.name === name));
  return gone.map((name) => `the guard names ${name}, which ${label} lacks. If it was renamed, print the guard again`);
}

function guardCommand({ name, columns = {}, prefix, touch }: Layout): string {
  const pairs = Object.entries(columns).map((pair) => pair.join("="));
  const options = Object.entries({ "--columns": pairs.join(), "--prefix": prefix, "--touch": touch });
  const words = options.flatMap(([flag, value]) => (value ? [flag, shellWord(value)] : []));
  return folioCommand("table guard", [name], words.join(" "));
}
