import type { Configure } from "../../../command.js";
import type { ScopeValues } from "../../../definition/template/template.js";
import { upcomingNumbers } from "../../../draws/next-draw.js";
import { SOME_SCOPE } from "../../../format/typos.js";
import type { Found, Query } from "../../../query.js";
import type { ConfigureDryRun } from "../../../query-types/dry-runs.js";
import type { Sequence } from "../../../state/ledger.js";
import { dryRun, dryRunCorrection, dryRunImport, type ScratchRows } from "../../dry-run.js";
import type { Reading } from "../../reading.js";
import { scopesToWatch, watchNextNumbers } from "./moved-numbers.js";
import { readResetCounters } from "./reset-counters.js";
import { checkCorrection } from "./text-checks.js";

const PREVIEWED_NUMBERS = 3;
/** The definitions that are tried without a pause: a few milliseconds. */
const COMMANDS_PER_SLICE = 25;

/** Tries the changes in order. Each sees the earlier ones, and each sequence is shown as of one moment. */
export async function tryDefinitions(reading: Reading, query: Query<"dryRun">): Promise<Found<"dryRun">> {
  const sample = { count: PREVIEWED_NUMBERS, isSample: true };
  const context = reading.commandContext();
  const written: ScratchRows = new Map();
  const outcomes: ConfigureDryRun[] = [];
  for (const slice of slicesOf(query.commands)) {
    if (outcomes.length > 0) await reading.pause();
    const watched = new Map<Configure, readonly ScopeValues[]>();
    for (const command of slice) {
      const scopes = await scopesToWatch(reading, command);
      watched.set({ ...command, resetCounters: await readResetCounters(reading, command) }, scopes);
    }
    const tried = reading.withRows((rows) =>
      dryRun(rows, [...watched.keys()], context, {
        written,
        nextNumbers: (tables, sequence) =>
          upcomingNumbers(tables, { sequence, scope: SOME_SCOPE }, sample, context).fullNumbers,
        watch: (tables, command) => watchNextNumbers(tables, command.prefix, watched.get(command) ?? [], context),
      }),
    );
    outcomes.push(...tried);
  }
  return { kind: "dryRun", outcomes };
}

/**
 * Keeps all commands for a sequence in one slice. After a pause, its scratch rows may no longer fit the rows that draws
 * have changed meanwhile.
 */
function* slicesOf(commands: readonly Configure[]): Generator<readonly Configure[]> {
  const lastIndexOf = new Map(commands.map(({ prefix }, index) => [prefix, index]));
  let first = 0;
  let last = 0;
  for (const [index, { prefix }] of commands.entries()) {
    last = Math.max(last, first + COMMANDS_PER_SLICE - 1, lastIndexOf.get(prefix) ?? index);
    if (index < Math.min(last, commands.length - 1)) continue;
    yield commands.slice(first, index + 1);
    first = index + 1;
  }
}

export function tryImport(reading: Reading, { kind, commands }: Query<"importDryRun">): Found<"importDryRun"> {
  const context = reading.commandContext();
  return { kind, results: reading.withRows((rows) => dryRunImport(rows, commands, context)) };
}

export async function tryCorrection(
  reading: Reading,
  sequence: Sequence,
  { kind, command }: Query<"correction">,
): Promise<Found<"correction">> {
  const result = reading.withRows((rows) => dryRunCorrection(rows, command, reading.commandContext()));
  return { kind, result, ...(await checkCorrection(reading, sequence, command)) };
}
