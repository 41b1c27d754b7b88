import type { Configure } from "../../../command.js";
import type { ScopeValues } from "../../../definition/template/template.js";
import { upcomingNumbers } from "../../../draws/next-draw.js";
import { SOME_SCOPE } from "../../../format/typos.js";
import { rulesAt } from "../../../levels.js";
import type { Found, Query } from "../../../query.js";
import type { Sequence } from "../../../state/ledger.js";
import { dryRun, dryRunCorrection, dryRunImport } from "../../dry-run.js";
import type { Reading } from "../../reading.js";
import { scopesToWatch, watchNextNumbers } from "./moved-numbers.js";
import { readResetCounters } from "./reset-counters.js";
import { checkCorrection } from "./text-checks.js";

const PREVIEWED_NUMBERS = 3;

export async function tryDefinitions(reading: Reading, query: Query<"dryRun">): Promise<Found<"dryRun">> {
  const commands: Configure[] = [];
  const watched: (readonly ScopeValues[])[] = [];
  for (const command of query.commands) {
    watched.push(await scopesToWatch(reading, command));
    commands.push({ ...command, resetCounters: await readResetCounters(reading, command) });
  }
  const sample = { count: PREVIEWED_NUMBERS, isSample: true };
  const context = reading.commandContext(rulesAt(query.level));
  const outcomes = reading.withRows((rows) =>
    dryRun(
      rows,
      commands,
      context,
      (tables, sequence) => upcomingNumbers(tables, { sequence, scope: SOME_SCOPE }, sample, context).fullNumbers,
      (tables, prefix, ordinal) => watchNextNumbers(tables, prefix, watched[ordinal] ?? [], context),
    ),
  );
  return { kind: "dryRun", outcomes };
}

export function tryImport(reading: Reading, { kind, commands, level }: Query<"importDryRun">): Found<"importDryRun"> {
  const context = reading.commandContext(rulesAt(level));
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
