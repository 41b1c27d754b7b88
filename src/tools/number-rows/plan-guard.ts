// Chooses the guard that `folio table guard` prints, from the user's options and from the guard that the table has.

import { type BaseTable, findBaseTable } from "./base-table.js";
import { laterTriggersText, obstacleText } from "./check-guard.js";
import type { Query } from "./database.js";
import { setupFailure } from "./database-settings.js";
import { type Guard, guardSql } from "./guard-sql.js";
import { readTriggers } from "./installed-guard.js";
import type { Layout } from "./layout.js";
import { findTable, VOIDED_AT_TYPES } from "./table.js";

/** A list that isn't given is the installed guard's. */
export interface Lists {
  readonly free?: readonly string[] | undefined;
  readonly fillOnce?: readonly string[] | undefined;
}

/** @throws CommandFailure if the options don't fit the table, or no guard could protect it */
export async function planGuard(query: Query, layout: Layout, given: Lists) {
  const base = await findBaseTable(query, await findTable(query, layout));
  if ("obstacle" in base) throw setupFailure(obstacleText(base));
  const { guard: installed, later } = await readTriggers(query, base);
  const { names } = base;
  const voidedAt = layout.columns?.voided_at === undefined ? usualVoidedAt(base, installed) : names.voided_at;
  const nameable = base.columns.map(({ name }) => name).filter((name) => !base.fixed.has(name) && name !== voidedAt);
  const choices = `The columns that you can name are: ${nameable.join(", ") || "(none)"}`;
  if (installed === undefined && given.free === undefined) {
    throw setupFailure(
      `name the columns of ${base.label} that may change in a final row, such as a status, with --free. ` +
        `For none, pass --free ''. ${choices}`,
    );
  }
  const touched = names["--touch"] === "" ? [] : [names["--touch"]];
  const [newFree, newFillOnce] = [[...(given.free ?? []), ...touched], given.fillOnce ?? []];
  for (const name of [...newFree, ...newFillOnce]) {
    if (!nameable.includes(name)) throw setupFailure(`${whyNotNameable(name, base)}. ${choices}`);
    if (newFree.includes(name) && newFillOnce.includes(name)) {
      throw setupFailure(`${name} can't be both free and filled once`);
    }
  }
  const bypass = laterTriggersText(later);
  if (bypass !== null) throw setupFailure(bypass);

  const kept = keptLists(installed, given);
  const isKept = (name: string) => nameable.includes(name) && ![...newFree, ...newFillOnce].includes(name);
  const free = [...new Set([...kept.free.filter(isKept), ...newFree])];
  const fillOnce = [...new Set([...kept.fillOnce.filter(isKept), ...newFillOnce])];
  const dropped = [...kept.free, ...kept.fillOnce].filter((name) => !nameable.includes(name));
  const guard = { finalAt: names.final_at, number: names.number, dated: names.dated, voidedAt, fillOnce, free };
  const warnings = [
    ...dropped.map((name) => `${whyNotNameable(name, base)}, so the new guard leaves it out of its lists`),
    ...base.columns.filter(({ type }) => type === "bytea").map(({ name }) => largeValuesWarning(name)),
  ];
  return { sql: guardSql(base, guard), warnings };
}

/** The installed guard's lists that no new one replaces. */
function keptLists(installed: Guard | undefined, given: Lists) {
  const kept = (list: keyof Lists) => (given[list] === undefined ? (installed?.[list] ?? []) : []);
  return { free: kept("free"), fillOnce: kept("fillOnce") };
}

function usualVoidedAt({ label, columns }: BaseTable, installed: Guard | undefined): string {
  const wanted = installed?.voidedAt || "voided_at";
  const column = columns.find(({ name }) => name === wanted);
  if (column === undefined && !installed?.voidedAt) return "";
  if (column !== undefined && VOIDED_AT_TYPES.includes(column.type)) return wanted;
  throw setupFailure(
    `in ${label}, ${wanted} (voided_at) must be a timestamp or a date, but is ${column?.type ?? "missing"}. ` +
      "Name another column with --columns voided_at=NAME, or none with --columns voided_at=",
  );
}

function whyNotNameable(name: string, { label, columns }: BaseTable): string {
  return columns.some((column) => column.name === name)
    ? `${name} must stay protected, because a row's number depends on it`
    : `${label} has no column ${name}`;
}

function largeValuesWarning(name: string): string {
  return (
    `${name} is a bytea column. The guard reads it in every update, even if it is free, which takes about 3 ms for ` +
    "200 kB. Keep large files in another table"
  );
}
