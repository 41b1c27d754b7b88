// Reports what a start would do. It draws nothing, and writes nothing.

import { isPrefix } from "../../sequence/public/names.js";
import type { Api } from "../api-calls/calls.js";
import { checkGuard } from "./check-guard.js";
import type { Database, Query } from "./database.js";
import { checkExistence } from "./existence.js";
import { missingIndexes } from "./indexes.js";
import { checkLatest, isPaused, type LatestCheck } from "./latest-number.js";
import type { Layout } from "./layout.js";
import { findNumbersAhead } from "./numbers-ahead.js";
import { isWaiting, type NumberedRow, readLatestNumbered } from "./read.js";
import { isRejection } from "./rejections.js";
import { checkWritable } from "./save.js";
import { findTable, type Table } from "./table.js";
import { findUnknown, readShapes, type Shape, type UnknownNumbers } from "./unknown-numbers.js";

interface Counts {
  readonly prefix: string;
  readonly waiting: number;
  readonly earliest_date: string | null;
  readonly latest_date: string | null;
  /** The waiting rows that Folio will date. */
  readonly undated: number;
}

interface Findings {
  /** null if Folio rejects the prefix. */
  readonly exists: boolean | null;
  readonly would_stop: boolean;
  /** Why the sequence would draw nothing. */
  readonly problem: string | null;
  /** It would stop because Folio drew its latest number for another document. */
  readonly is_other_document: boolean;
  readonly unknown_numbers: readonly UnknownNumbers[];
}

export interface Sequence extends Counts, Findings {
  readonly latest_number: string | null;
  /** Numbers that the table has and Folio could still draw: the highest of each series. */
  readonly could_repeat: readonly string[];
}

export interface DryRun {
  readonly table: string;
  readonly sequences: readonly Sequence[];
  readonly missing_indexes: readonly string[];
  /** Why the command wouldn't start, and the cure. */
  readonly guard_problem: string | null;
  readonly guard_warnings: readonly string[];
}

export async function dryRun(database: Database, folio: Api, layout: Layout): Promise<DryRun> {
  const { table, guard, indexes, counts, latest, shapes } = await database.transaction((query) =>
    survey(query, layout),
  );
  // This checks the address and the key, even for an empty table.
  await folio.call("getCluster", {});
  const check = { idName: table.columns.id.name, switchedAtMs: layout.switchedAtMs };
  const checked: Omit<Sequence, "could_repeat">[] = [];
  for (const count of counts) {
    const { prefix } = count;
    const findings = await lookUp(folio, table, check, {
      prefix,
      hasWaiting: count.waiting > 0,
      latest: latest.get(prefix),
      shapes: shapes.get(prefix) ?? [],
    });
    checked.push({ ...count, latest_number: latest.get(prefix)?.number ?? null, ...findings });
  }
  // Folio knows the latest number of these, so they exist, and they would draw.
  const drawing = checked.filter(({ problem, latest_number }) => problem === null && latest_number !== null);
  const prefixes = drawing.map(({ prefix }) => prefix);
  const ahead = await findNumbersAhead(database, folio, table, prefixes);
  const sequences = checked.map((sequence) => ({ ...sequence, could_repeat: ahead.get(sequence.prefix) ?? [] }));
  return {
    table: table.name,
    sequences,
    missing_indexes: indexes,
    guard_problem: guard.problem,
    guard_warnings: guard.warnings,
  };
}

/** Whether the command would start, and every sequence would draw, and only numbers that the table doesn't have. */
export function isReady({ sequences, guard_problem }: DryRun): boolean {
  return (
    guard_problem === null &&
    sequences.every(({ problem, could_repeat }) => problem === null && could_repeat.length === 0)
  );
}

async function survey(query: Query, layout: Layout) {
  const table = await findTable(query, layout);
  // Even an UPDATE of no rows runs the table's statement triggers.
  await query("SAVEPOINT checking");
  await checkWritable(query, table);
  await query("ROLLBACK TO checking; RELEASE checking");
  const guard = await checkGuard(query, table, layout);
  const counts = await countRows(query, table);
  const prefixes = counts.map(({ prefix }) => prefix);
  const latest = await readLatestNumbered(query, table, prefixes);
  return {
    table,
    guard,
    counts,
    latest,
    shapes: await readShapes(query, table),
    indexes: await missingIndexes(query, table),
  };
}

/** It includes the sequences that only have numbered rows, since their next invoice could stop them. */
function countRows(query: Query, table: Table): Promise<Counts[]> {
  const { prefix, number, dated } = table.sql;
  const waiting = isWaiting(table);
  return query(
    `SELECT coalesce(${prefix}, '') AS prefix, count(*) FILTER (WHERE ${waiting})::int AS waiting,
       to_json(min(${dated}) FILTER (WHERE ${waiting})) AS earliest_date,
       to_json(max(${dated}) FILTER (WHERE ${waiting})) AS latest_date,
       count(*) FILTER (WHERE ${waiting} AND ${dated} IS NULL)::int AS undated
     FROM ${table.name} t WHERE ${number} <> '' OR ${waiting} GROUP BY 1 ORDER BY 1`,
  );
}

/** The survey of one sequence's rows. */
interface Surveyed {
  readonly prefix: string;
  readonly hasWaiting: boolean;
  readonly latest: NumberedRow | undefined;
  readonly shapes: readonly Shape[];
}

async function lookUp(
  folio: Api,
  table: Table,
  check: LatestCheck,
  { prefix, hasWaiting, latest, shapes }: Surveyed,
): Promise<Findings> {
  const rejected = { exists: null, would_stop: false, is_other_document: false, unknown_numbers: [] };
  if (prefix === "") return { ...rejected, problem: `these rows have no ${table.columns.prefix?.name}` };
  if (!isPrefix(prefix)) return { ...rejected, problem: "it isn't a valid prefix" };
  try {
    const { exists, refusal } = await checkExistence(folio, prefix);
    const unknown = await findUnknown(folio, prefix, shapes);
    const disagreement = latest && (await checkLatest(folio, prefix, latest, check));
    const found = { exists, unknown_numbers: unknown };
    if (disagreement === undefined) {
      // A sequence that only has old rows may have been deleted, or split into tenants.
      return { ...found, would_stop: false, is_other_document: false, problem: hasWaiting ? refusal : null };
    }
    const { problem, causes, isOtherDocument } = disagreement;
    if (await isPaused(folio, prefix)) {
      return {
        ...found,
        would_stop: false,
        is_other_document: false,
        problem: "it is paused after a restore: run folio finish-restore first",
      };
    }
    // The report has its own, longer advice on unknown numbers.
    const text = isOtherDocument ? `${problem}. ${causes}` : problem;
    return { ...found, would_stop: true, is_other_document: isOtherDocument, problem: text };
  } catch (error) {
    if (!isRejection(error)) throw error;
    return { ...rejected, problem: `Folio rejects it: ${error.message}` };
  }
}
