import type { Command } from "@commander-js/extra-typings";
import { FolioError } from "../../../client/error.js";
import { fileStem } from "../../../sequence/public/names.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { type ExitCode, exitCode, exitCodeOf } from "../../api-calls/exit-code.js";
import { collect, items } from "../../api-calls/pages.js";
import type { Definition } from "../../api-calls/responses.js";
import { type Listing, writeListing } from "../output/output.js";
import { formatCell } from "../output/tables.js";
import { type ConnectionOptions, connect } from "./connection.js";
import { type OptionsOf, optionGroup } from "./define-command.js";
import { createFolder } from "./file-errors.js";
import { requireConsent } from "./prompt.js";
import { countOutcomes, describeOutcomes, groupNotes, isOutage, type Row } from "./sequence-outcomes.js";

/** A command that asks for confirmation declares its own --yes. */
export type ManyOptions = ConnectionOptions & OptionsOf<typeof addDryRun> & { readonly yes?: true };

interface Named {
  readonly prefix: string;
}

/**
 * Records one sequence's warnings and notes. Pass the same lines that the command prints for a single sequence. They
 * are printed with or without --yes, and even if the sequence fails afterwards.
 * @param fields more fields for the sequence's row in JSON
 */
export type Note = (lines: readonly string[], fields?: object) => void;

/** One command's work for each of many sequences. */
interface Task<Sequence> {
  /** Asked after the preview; absent if the task changes nothing in the cluster. */
  readonly question?: (count: number) => string;
  /** The output folder, if the task saves a file for each sequence. */
  readonly folder?: string;
  /** How many sequences to work on concurrently. Default: one at a time, in order. */
  readonly atOnce?: number;
  /** The prefix of the list's last sequence, if it may only run once all others have succeeded. */
  readonly last?: string;
  /**
   * After a failure, the summary advises running the command again. If that could do harm, this returns other advice.
   */
  readonly rerunProblem?: (rows: readonly Row[]) => string | undefined;
  /** A warning that ends the summary if some sequences aren't done. */
  readonly caution?: string;
  /** Called once all sequences have been previewed. */
  readonly onPreviewed?: () => void;
  /** More fields for the JSON output. */
  readonly report?: () => object;
  /** Prints the outcome instead of the usual table. */
  readonly print?: (rows: readonly Row[]) => void;
  /** Says what `run` would do; `isDone` if an earlier run has done it. Changes nothing. */
  preview(sequence: Sequence, note: Note): Promise<{ readonly detail: string; readonly isDone: boolean }>;
  /** Absent if the preview is all there is to do. @returns what it did */
  run?(sequence: Sequence, note: Note): Promise<string>;
}

const OUTCOMES: Listing = {
  list: "sequences",
  columns: [
    ["SEQUENCE", "prefix"],
    ["OUTCOME", "outcome"],
    ["DETAIL", "detail"],
  ],
  names: ["prefix", "outcome", "detail", "notes"],
};
const PROGRESS_MS = 2000;

export const PATTERN_HELP =
  "the sequence, or a pattern: 'acme:*', '*:INV', or '*' for all sequences that have no tenant";

export const addDryRun = optionGroup((command: Command) =>
  command.option("--dry-run", "show what would happen without changing anything"),
);

/** Prints the dry run for one sequence in the same form as for a pattern. */
export function previewOne(prefix: string, options: ManyOptions, preview: Task<Named>["preview"]): Promise<void> {
  return forEach([{ prefix }], options, { preview });
}

export async function listSequences(pattern: string, options: ConnectionOptions): Promise<Definition[]> {
  return (await collect(items(connect(options), "listSequences", { prefix: pattern }))).entries;
}

/** Runs `forEach` on the sequences that a pattern selects. */
export async function forEachSequence(pattern: string, options: ManyOptions, task: Task<Definition>): Promise<void> {
  return forEach(requireMatch(pattern, await listSequences(pattern, options)), options, task);
}

export function requireMatch<Sequence>(pattern: string, sequences: readonly Sequence[]): readonly Sequence[] {
  if (sequences.length === 0) throw new CommandFailure(exitCode.notFound, `no sequence matches ${pattern}`);
  return sequences;
}

/**
 * Previews the task for each sequence, asks, and runs it. One failure doesn't stop the others.
 * @throws CommandFailure if any sequence failed, with the first failure's exit code
 */
export async function forEach<Sequence extends Named>(
  sequences: readonly Sequence[],
  options: ManyOptions,
  task: Task<Sequence>,
): Promise<void> {
  const rows = new Map<Sequence, Row>(
    sequences.map((one) => [one, { prefix: one.prefix, outcome: "planned", detail: "", notes: [] }]),
  );
  const all = [...rows.values()];
  const { folder, run, atOnce = 1 } = task;
  const failures: ExitCode[] = [];
  // The notes that haven't been printed yet, as [prefix, note].
  const unprinted: (readonly [string, string])[] = [];
  const noteFor =
    (row: Row): Note =>
    (lines, fields) => {
      const added = lines.map((line) => line.trim()).filter((line) => !row.notes.includes(line));
      for (const line of added) unprinted.push([row.prefix, line]);
      Object.assign(row, fields).notes.push(...added);
    };
  const stems = new Map<string, string>();
  await eachPlanned("checked", rows, failures, atOnce, async (sequence, row) => {
    if (folder !== undefined) claimFileName(stems, sequence.prefix);
    const { detail, isDone } = await task.preview(sequence, noteFor(row));
    Object.assign(row, { detail, outcome: isDone ? "skipped" : "planned" });
  });
  task.onPreviewed?.();
  const print = () => {
    if (task.print) task.print(all);
    else writeListing(options.output, { sequences: all, summary: countOutcomes(all), ...task.report?.() }, OUTCOMES);
    // After the table, which may have thousands of rows.
    for (const line of groupNotes(unprinted.splice(0))) process.stderr.write(`${formatCell(line)}\n`);
  };
  const { planned } = countOutcomes(all);
  if (run !== undefined && !options.dryRun && planned > 0) {
    if (task.question !== undefined && !options.yes) {
      print();
      await requireConsent(task.question(planned));
    }
    if (folder !== undefined) await createFolder(folder);
    await eachPlanned("finished", rows, failures, atOnce, async (sequence, row) => {
      const isHeld = row.prefix === task.last && failures.length > 0;
      if (isHeld) row.detail = "not changed until all others have succeeded";
      else Object.assign(row, { detail: await run(sequence, noteFor(row)), outcome: "done" });
    });
  }
  print();
  const [first] = failures;
  if (first === undefined) return;
  const advice = failures.every(isOutage)
    ? "It is safe to run this again"
    : "Fix what failed before you run this again";
  const sentences = [describeOutcomes(all), task.rerunProblem?.(all) ?? advice, task.caution];
  throw new CommandFailure(first, sentences.filter(Boolean).join(". "));
}

/**
 * Runs `work` for each sequence whose outcome is still "planned", `atOnce` at a time, and adds the exit code of each
 * failure to `failures`. It stops early if the cluster doesn't respond. `verb` is for the progress line.
 */
async function eachPlanned<Sequence>(
  verb: "checked" | "finished",
  rows: ReadonlyMap<Sequence, Row>,
  failures: ExitCode[],
  atOnce: number,
  work: (sequence: Sequence, row: Row) => Promise<void>,
): Promise<void> {
  const planned = [...rows].filter(([, { outcome }]) => outcome === "planned");
  // This outcome remains only for the rows that an early stop leaves untouched.
  for (const [, row] of planned) row.outcome = "not_reached";
  // All concurrent loops share this iterator, so each sequence is taken once.
  const waiting = planned.values();
  let printedAt = performance.now();
  let count = 0;
  const workOff = async () => {
    for (const [sequence, row] of waiting) {
      if (failures.some(isOutage)) return;
      await work(sequence, row).catch((error: unknown) => {
        const code = reportFailure(row, error);
        // A preview changes nothing, so its outcome is always known.
        row.outcome = code === exitCode.outcomeUnknown && verb === "finished" ? "unknown" : "failed";
        failures.push(code);
      });
      count += 1;
      if (performance.now() - printedAt < PROGRESS_MS) continue;
      printedAt = performance.now();
      process.stderr.write(`${verb} ${count} of ${planned.length} sequences\n`);
    }
  };
  await Promise.all(Array.from({ length: atOnce }, workOff));
}

function reportFailure(row: Row, error: unknown): ExitCode {
  if (!(error instanceof CommandFailure || error instanceof FolioError)) throw error;
  row.detail = error.message;
  process.stderr.write(`${formatCell(`${row.prefix}: ${error.message}`)}\n`);
  return error instanceof FolioError ? exitCodeOf(error.code) : error.exitCode;
}

/**
 * Rejects a sequence whose file name differs from another's only in letter case. On a case-insensitive file system, a
 * rerun would take the file of INV for that of inv, and skip it.
 */
function claimFileName(stems: Map<string, string>, prefix: string): void {
  const stem = fileStem(prefix).toLowerCase();
  const other = stems.get(stem);
  if (other !== undefined) {
    throw new CommandFailure(
      exitCode.conflict,
      `the file name collides with that of ${other}: run the command for this sequence separately`,
    );
  }
  stems.set(stem, prefix);
}
