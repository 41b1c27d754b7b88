// Prints a dry run's findings, with advice.

import { tenantOf } from "../../../sequence/public/names.js";
import type { DryRun, Sequence } from "../../number-rows/dry-run.js";
import { type OutputFormat, writeCsv, writeJson, writeLine } from "../output/output.js";
import { type Column, formatCell, writeRows } from "../output/tables.js";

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

function undefinedNote(prefix: string): string {
  const cure = tenantOf(prefix) === "" ? "Define it with folio config set" : "Add its tenant with folio tenants add";
  return `${prefix} isn't defined. ${cure}, unless it is a typo.`;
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
  const isBlocked = couldRepeat || sequences.some((one) => one.would_stop && !one.is_other_document);
  if (isBlocked || shapes.some(({ final_example }) => final_example !== null)) advice.push(...CURES_FOR_FINAL_ROWS);
  if (couldRepeat) advice.push(...CURES_FOR_REPEATS);
  return advice;
}

function notesOf({ table, sequences, missing_indexes, guard_problem, guard_warnings }: DryRun): string[] {
  const notes: string[] = [];
  for (const sequence of sequences) {
    const { prefix, exists, problem, unknown_numbers, could_repeat } = sequence;
    if (could_repeat.length > 0) notes.push(repeatNote(sequence));
    if (problem !== null) notes.push(`${prefix || "(no prefix)"} would draw nothing: ${problem}`);
    if (exists === false) notes.push(undefinedNote(prefix));
    for (const { example, rows, drafts, may_be_more } of unknown_numbers) {
      const ofDrafts = drafts === 0 ? "" : `, of which not final: ${drafts}`;
      const count = may_be_more ? `at least ${rows}` : rows;
      notes.push(`${prefix}: Folio doesn't know ${example} (rows with such a number: ${count}${ofDrafts})`);
    }
  }
  notes.push(...adviceOn(sequences));
  if (missing_indexes.length > 0) notes.push(`${table} lacks these indexes:`, ...missing_indexes);
  notes.push(...guard_warnings.map((warning) => `warning: ${warning}`));
  if (guard_problem !== null) notes.push(`The command wouldn't start: ${guard_problem}`);
  return [...notes, "This was a dry run: nothing was drawn or written."];
}
