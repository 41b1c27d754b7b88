import type { Command } from "commander";
import { allSequences } from "../../admin/audit-reader.js";
import { CommandFailure } from "../../admin/errors.js";
import { type ExitCode, exitCode, exitCodeOf } from "../../admin/exit-code.js";
import type { Definition } from "../../admin/responses.js";
import { FolioError } from "../../client/error.js";
import { escapeInvisible } from "../../lib/escape-invisible.js";
import { fileStem } from "../../sequence/tenants.js";
import { type Listing, writeListing } from "../output/output.js";
import { type ConnectionOptions, connect } from "./connection.js";
import { isInteractive, requireYes } from "./prompt.js";

export interface ManyOptions extends ConnectionOptions {
  readonly dryRun?: true;
  readonly yes?: true;
}

/** One command's work for each sequence that a pattern selects. */
interface Task {
  /** Asked after the preview; absent if the task changes nothing in the cluster. */
  readonly question?: (count: number) => string;
  readonly writesFiles?: true;
  /** Says what `run` would do; `isDone` if an earlier run has done it. Changes nothing. */
  preview(sequence: Definition): Promise<{ readonly detail: string; readonly isDone: boolean }>;
  /** @returns what it did */
  run(sequence: Definition): Promise<string>;
}

interface Row {
  readonly prefix: string;
  outcome: "planned" | "done" | "skipped" | "failed";
  detail: string;
}

const OUTCOMES: Listing = {
  list: "sequences",
  columns: [
    ["SEQUENCE", "prefix"],
    ["OUTCOME", "outcome"],
    ["DETAIL", "detail"],
  ],
};
const PROGRESS_MS = 2000;
/** Every other sequence would fail in the same way, each after its own timeout. */
const FATAL: readonly ExitCode[] = [exitCode.notExecuted, exitCode.outcomeUnknown];

export const PATTERN_HELP =
  "the sequence, or a pattern: 'acme:*', '*:INV', or '*' for all sequences that have no tenant";

export function addDryRun(command: Command): Command {
  return command.option("--dry-run", "show what would happen without changing anything (requires a pattern)");
}

/** @throws CommandFailure for --dry-run without a pattern, which would otherwise make the change */
export function rejectDryRun({ dryRun }: ManyOptions): void {
  if (dryRun) throw new CommandFailure(exitCode.usage, "--dry-run requires a pattern, such as 'acme:*'");
}

/**
 * Previews the task for each selected sequence, asks, and runs it. One failure doesn't stop the others.
 * @throws CommandFailure if any sequence failed, with the first failure's exit code
 */
export async function forEachSequence(pattern: string, options: ManyOptions, task: Task): Promise<void> {
  const rows = new Map<Definition, Row>();
  for await (const sequence of allSequences(connect(options), pattern)) {
    rows.set(sequence, { prefix: sequence.prefix, outcome: "planned", detail: "" });
  }
  if (rows.size === 0) throw new CommandFailure(exitCode.notFound, `no sequence matches ${pattern}`);
  const failures: ExitCode[] = [];
  const stems = new Map<string, string>();
  await eachPlanned("checked", rows, failures, async (sequence, row) => {
    if (task.writesFiles) claimFileName(stems, sequence.prefix);
    const { detail, isDone } = await task.preview(sequence);
    Object.assign(row, { detail, outcome: isDone ? "skipped" : "planned" });
  });
  const print = () => writeListing(options.output, { sequences: [...rows.values()] }, OUTCOMES);
  const planned = [...rows.values()].filter(({ outcome }) => outcome === "planned").length;
  if (!options.dryRun && planned > 0) {
    if (task.question !== undefined && !options.yes) {
      print();
      if (!isInteractive())
        throw new CommandFailure(
          exitCode.usage,
          "nothing was changed: pass --yes to confirm when not running in a terminal",
        );
      await requireYes(task.question(planned), "nothing was changed");
    }
    await eachPlanned("finished", rows, failures, async (sequence, row) => {
      Object.assign(row, { detail: await task.run(sequence), outcome: "done" });
    });
  }
  print();
  const [first] = failures;
  if (first !== undefined) {
    throw new CommandFailure(
      first,
      `${failures.length} of ${rows.size} sequences failed. It is safe to run this again`,
    );
  }
}

async function eachPlanned(
  verb: string,
  rows: ReadonlyMap<Definition, Row>,
  failures: ExitCode[],
  work: (sequence: Definition, row: Row) => Promise<void>,
): Promise<void> {
  const planned = [...rows].filter(([, { outcome }]) => outcome === "planned");
  let printedAt = performance.now();
  for (const [index, [sequence, row]] of planned.entries()) {
    if (failures.some((code) => FATAL.includes(code))) return;
    try {
      await work(sequence, row);
    } catch (error) {
      if (!(error instanceof CommandFailure || error instanceof FolioError)) throw error;
      failures.push(error instanceof FolioError ? exitCodeOf(error.code) : error.exitCode);
      Object.assign(row, { outcome: "failed", detail: error.message });
      process.stderr.write(`${row.prefix}: ${escapeInvisible(error.message)}\n`);
    }
    if (performance.now() - printedAt < PROGRESS_MS) continue;
    printedAt = performance.now();
    process.stderr.write(`${verb} ${index + 1} of ${planned.length} sequences\n`);
  }
}

/** Where file names ignore case, a rerun would mistake INV's file for inv's. */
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
