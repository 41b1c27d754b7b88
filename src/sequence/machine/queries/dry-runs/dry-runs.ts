import type { ConfigureDryRun } from "../../../change-advice.js";
import type { Configure } from "../../../command.js";
import type { Import, Imported } from "../../../commands/import.js";
import type { ScopeValues } from "../../../definition/template/template.js";
import { upcomingNumbers } from "../../../draws/next-draw.js";
import { SOME_SCOPE } from "../../../format/typos.js";
import type { Refused } from "../../../refusal.js";
import { dryRun, dryRunImport, type ScratchRows } from "../../dry-run.js";
import type { Reading } from "../../reading.js";
import { type Absent, isAbsent, sequenceOf } from "../existence.js";
import { scopesToWatch, watchNextNumbers } from "./moved-numbers.js";
import { readResetCounters } from "./reset-counters.js";

const PREVIEWED_NUMBERS = 3;
/** The definitions that are tried without a pause: a few milliseconds. */
const COMMANDS_PER_SLICE = 25;

/** Tries the changes in order, without proposing them. Each sees the earlier ones, and each sequence is shown as of one moment. */
export async function tryDefinitions(
  reading: Reading,
  commands: readonly Configure[],
): Promise<readonly ConfigureDryRun[]> {
  const sample = { count: PREVIEWED_NUMBERS, isSample: true };
  const context = reading.commandContext();
  const written: ScratchRows = new Map();
  const outcomes: ConfigureDryRun[] = [];
  for (const slice of slicesOf(commands)) {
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
  return outcomes;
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

/** A dry run of an import. All commands are for the sequence `prefix`. */
export function tryImport(
  reading: Reading,
  { prefix, commands }: { prefix: string; commands: readonly Import[] },
): readonly (Imported | Refused)[] | Absent {
  const sequence = sequenceOf(reading, prefix, { orShared: true });
  if (isAbsent(sequence)) return sequence;
  const context = reading.commandContext();
  return reading.withRows((rows) => dryRunImport(rows, commands, context));
}
