// What a start would do. It draws nothing, and writes nothing.

import type { Api } from "../../api-calls/calls.js";
import { unless } from "../../api-calls/errors.js";
import { isPrefix, localName } from "../../sequence/public/names.js";
import { type OutputFormat, writeCsv, writeJson, writeLine } from "../output/output.js";
import { type Column, formatCell, writeRows } from "../output/tables.js";
import type { Database, Query } from "./database.js";
import { isKnown, isRejection, unknownNumber } from "./draws.js";
import { missingIndexes } from "./indexes.js";
import type { Layout } from "./layout.js";
import { findNumbersAhead } from "./numbers-ahead.js";
import { isWaiting, type NumberedRow, readLatestNumbered } from "./read.js";
import { checkWritable } from "./save.js";
import { findTable, type Table } from "./table.js";

/** A dry run reads the whole table, which may not have its indexes yet. */
export const DRY_RUN_STATEMENT_MS = 600_000;
/** How many shapes of numbers are looked up in each sequence. */
const SHAPES_MAX = 10;

interface Counts {
  readonly prefix: string;
  readonly waiting: number;
  readonly earliest_date: string | null;
  readonly latest_date: string | null;
  /** The waiting rows that Folio will date. */
  readonly undated: number;
}

/** A sequence's numbers that only differ in their digits. A provisional number or an old format has its own shape. */
interface Shape {
  readonly example: string;
  readonly rows: number;
  /** Those of the rows that have no `final_at`. */
  readonly drafts: number;
  /** One of the numbers of the drafts, and one of the final rows. Once looked up, null if Folio knows it. */
  readonly draft_example: string | null;
  readonly final_example: string | null;
}

interface Findings {
  /** null if Folio rejects the prefix. */
  readonly exists: boolean | null;
  readonly would_stop: boolean;
  /** Why the sequence would draw nothing. */
  readonly problem: string | null;
  readonly unknown_numbers: readonly Shape[];
}

interface Sequence extends Counts, Findings {
  readonly latest_number: string | null;
  /** Numbers that the table has and Folio could still draw: the highest of each series. */
  readonly could_repeat: readonly string[];
}

interface DryRun {
  readonly table: string;
  readonly sequences: readonly Sequence[];
  readonly missing_indexes: readonly string[];
}

export async function dryRun(database: Database, folio: Api, layout: Layout): Promise<DryRun> {
  const { table, indexes, counts, latest, shapes } = await database.transaction((query) => survey(query, layout));
  // This checks the address and the key, even for an empty table.
  await folio.call("getCluster", {});
  const checked: Omit<Sequence, "could_repeat">[] = [];
  for (const count of counts) {
    const { prefix } = count;
    const findings = await lookUp(folio, table, prefix, latest.get(prefix), shapes.get(prefix) ?? []);
    checked.push({ ...count, latest_number: latest.get(prefix)?.number ?? null, ...findings });
  }
  // Folio knows the latest number of these, so they exist, and they would draw.
  const drawing = checked.filter(({ problem, latest_number }) => problem === null && latest_number !== null);
  const prefixes = drawing.map(({ prefix }) => prefix);
  const ahead = await findNumbersAhead(database, folio, table, prefixes);
  const sequences = checked.map((sequence) => ({ ...sequence, could_repeat: ahead.get(sequence.prefix) ?? [] }));
  return { table: table.name, sequences, missing_indexes: indexes };
}

/** Whether every sequence would draw, and only numbers that the table doesn't have. */
export function isReady({ sequences }: DryRun): boolean {
  return sequences.every(({ problem, could_repeat }) => problem === null && could_repeat.length === 0);
}

async function survey(query: Query, layout: Layout) {
  const table = await findTable(query, layout);
  // Even an UPDATE of no rows runs the table's statement triggers.
  await query("SAVEPOINT checking");
  await checkWritable(query, table);
  await query("ROLLBACK TO checking; RELEASE checking");
  const counts = await countRows(query, table);
  const prefixes = counts.map(({ prefix }) => prefix);
  const latest = await readLatestNumbered(query, table, prefixes);
  return { table, counts, latest, shapes: await readShapes(query, table), indexes: await missingIndexes(query, table) };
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

/** Each sequence's most common shapes. */
async function readShapes(query: Query, { name, sql }: Table): Promise<ReadonlyMap<string, readonly Shape[]>> {
  const sequences = await query<{ prefix: string; shapes: Shape[] }>(
    `SELECT prefix, to_json((array_agg(shape ORDER BY size DESC, digitless))[1:${SHAPES_MAX}]) AS shapes FROM (
       SELECT coalesce(${sql.prefix}, '') AS prefix, translate(${sql.number}, '0123456789', '') AS digitless,
         count(*) AS size, json_build_object('example', max(${sql.number}), 'rows', count(*),
           'drafts', count(*) FILTER (WHERE ${sql.final_at} IS NULL),
           'draft_example', max(${sql.number}) FILTER (WHERE ${sql.final_at} IS NULL),
           'final_example', max(${sql.number}) FILTER (WHERE ${sql.final_at} IS NOT NULL)) AS shape
       FROM ${name} t WHERE ${sql.number} <> '' GROUP BY 1, 2
     ) grouped GROUP BY 1`,
  );
  return new Map(sequences.map(({ prefix, shapes }) => [prefix, shapes]));
}

async function lookUp(
  folio: Api,
  table: Table,
  prefix: string,
  latest: NumberedRow | undefined,
  shapes: readonly Shape[],
): Promise<Findings> {
  const rejected = { exists: null, would_stop: false, unknown_numbers: [] };
  if (prefix === "") return { ...rejected, problem: `these rows have no ${table.columns.prefix?.name}` };
  if (!isPrefix(prefix)) return { ...rejected, problem: "it isn't a valid prefix" };
  try {
    const exists = await isDefined(folio, prefix);
    const unknown = await unknownShapes(folio, prefix, shapes);
    const wouldStop = latest !== undefined && !(await isKnown(folio, prefix, latest.number));
    const problem = wouldStop ? unknownNumber(latest, table.columns.id.name) : null;
    return { exists, would_stop: wouldStop, problem, unknown_numbers: unknown };
  } catch (error) {
    if (!isRejection(error)) throw error;
    return { ...rejected, problem: `Folio rejects it: ${error.message}` };
  }
}

async function unknownShapes(folio: Api, prefix: string, shapes: readonly Shape[]): Promise<Shape[]> {
  const ifUnknown = async (number: string | null) =>
    number === null || (await isKnown(folio, prefix, number)) ? null : number;
  const unknown: Shape[] = [];
  for (const shape of shapes) {
    const [draft_example, final_example] = [await ifUnknown(shape.draft_example), await ifUnknown(shape.final_example)];
    const example = [draft_example, final_example].includes(shape.example)
      ? shape.example
      : (final_example ?? draft_example);
    if (example !== null) unknown.push({ ...shape, example, draft_example, final_example });
  }
  return unknown;
}

/** A tenant's first draw copies the shared sequence, if that is defined for tenants. */
async function isDefined(folio: Api, prefix: string): Promise<boolean> {
  if ((await unless(["NOT_FOUND"], folio.call("getSequence", { prefix }))) !== undefined) return true;
  const shared = localName(prefix);
  if (shared === prefix) return false;
  return (await unless(["NOT_FOUND", "FORBIDDEN"], folio.call("getSequence", { prefix: shared })))?.per_tenant === true;
}

const yesOrNo = (value: unknown) => (value === null ? "" : value ? "yes" : "no");
const COLUMNS: readonly Column[] = [
  ["Prefix", "prefix"],
  ["Waiting", "waiting"],
  ["Dated from", "earliest_date"],
  ["Dated to", "latest_date"],
  ["Undated", "undated"],
  ["Exists", "exists", yesOrNo],
  ["Would stop", "would_stop", yesOrNo],
  ["Latest number", "latest_number"],
];

export function writeDryRun(output: OutputFormat, report: DryRun): void {
  if (output === "json") writeJson(report);
  else if (output === "table") writeRows(report.sequences, COLUMNS, "No row is waiting or numbered.\n");
  else writeCsv(report.sequences, [...COLUMNS.map(([, name]) => name), "problem"]);
  for (const note of notesOf(report).map(formatCell)) {
    if (output === "table") writeLine(note);
    else if (output === "csv") process.stderr.write(`${note}\n`);
  }
}

const CURES_FOR_FINAL_ROWS = [
  "A final row's number may be on an invoice that was sent, so keep it, and find out why Folio doesn't know it:",
  "- This is the wrong cluster: correct FOLIO_SERVER, and don't import.",
  "- Folio was restored: follow the steps after a restore.",
  "- The old numbers were never imported: import them.",
  "- It has an older format, or the sequence started above it: leave it. If it stops the sequence, hide it with a view.",
  "See docs/reference/number-rows.md#if-a-sequence-stops",
];

const CURES_FOR_REPEATS = [
  "A number that could be drawn again can't be left as it is. If this is the right cluster, and it wasn't restored:",
  "- Import the old numbers. If Folio has already drawn in that series, first do the reset below.",
  "- Or move the counter past that number: folio reset PREFIX NUMBER --period PERIOD --reason TEXT",
  "  Leave out --period if the counter never restarts. If each site has its own counter, add --site.",
  "- Or, if it is from a year that gets no more invoices, reject those dates: folio config set PREFIX --valid-from DATE",
  "See docs/reference/number-rows.md#the-dry-run",
];

/** How many of a sequence's numbers a note names. */
const NAMED_MAX = 5;

function repeatNote({ prefix, could_repeat }: Sequence): string {
  const more = could_repeat.length > NAMED_MAX ? ` and ${could_repeat.length - NAMED_MAX} more` : "";
  const numbers = could_repeat.slice(-NAMED_MAX).join(", ") + more;
  return `${prefix} could draw a number that the table already has: ${numbers}. Don't start the command yet.`;
}

/** Only a draft's number may be cleared. A final row would draw another, although its customer has the old one. */
function adviceOn(sequences: readonly Sequence[]): string[] {
  const shapes = sequences.flatMap(({ unknown_numbers }) => unknown_numbers);
  const advice: string[] = [];
  const draft = shapes.find(({ draft_example }) => draft_example !== null)?.draft_example;
  if (draft !== undefined) {
    advice.push(
      `${draft} is on a row that isn't final. Clear provisional numbers of drafts, because a row that has a number ` +
        "never gets another. If that row is an issued invoice, keep its number, and set its final_at.",
    );
  }
  const couldRepeat = sequences.some(({ could_repeat }) => could_repeat.length > 0);
  const isBlocked = couldRepeat || sequences.some(({ would_stop }) => would_stop);
  if (isBlocked || shapes.some(({ final_example }) => final_example !== null)) advice.push(...CURES_FOR_FINAL_ROWS);
  if (couldRepeat) advice.push(...CURES_FOR_REPEATS);
  return advice;
}

function notesOf({ table, sequences, missing_indexes }: DryRun): string[] {
  const notes: string[] = [];
  for (const sequence of sequences) {
    const { prefix, exists, problem, unknown_numbers, could_repeat } = sequence;
    if (could_repeat.length > 0) notes.push(repeatNote(sequence));
    if (problem !== null) notes.push(`${prefix || "(no prefix)"} would draw nothing: ${problem}`);
    if (exists === false) notes.push(`${prefix} isn't defined. Define it with folio config set, unless it is a typo.`);
    for (const { example, rows, drafts } of unknown_numbers) {
      const ofDrafts = drafts === 0 ? "" : `, of which not final: ${drafts}`;
      notes.push(`${prefix}: Folio doesn't know ${example} (rows with such a number: ${rows}${ofDrafts})`);
    }
  }
  notes.push(...adviceOn(sequences));
  if (missing_indexes.length > 0) notes.push(`${table} lacks these indexes:`, ...missing_indexes);
  return [...notes, "This was a dry run: nothing was drawn or written."];
}
