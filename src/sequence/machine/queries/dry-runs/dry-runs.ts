import type { CommandContext } from "../../../apply-context.js";
import { type ConfigureDryRun, MOVING_SETTINGS, type MovedNumber } from "../../../change-advice.js";
import type { Configure } from "../../../command.js";
import type { Import, Imported } from "../../../commands/import.js";
import { type Definition, isSameValue } from "../../../definition/definition.js";
import { periodOf } from "../../../definition/period.js";
import type { ScopeValues } from "../../../definition/template/template.js";
import { localDate } from "../../../definition/time-zone.js";
import { standingOf, upcomingNumbers } from "../../../draws/next-draw.js";
import { SOME_SCOPE } from "../../../format/typos.js";
import type { Refused } from "../../../refusal.js";
import { scopeValuesOf, seriesFields } from "../../../state/series-identity.js";
import { seriesRangeIn } from "../../codec/row-keys.js";
import { seriesOfRow } from "../../codec/rows.js";
import { dryRun, dryRunImport, type ScratchRows } from "../../dry-run.js";
import type { Reading } from "../../reading.js";
import type { SequenceTables } from "../../tables/tables.js";
import { type Absent, isAbsent, sequenceOf } from "../existence.js";
import { readResetCounters } from "./reset-counters.js";

const PREVIEWED_NUMBERS = 3;
/** The definitions that are tried without a pause: a few milliseconds. */
const COMMANDS_PER_SLICE = 25;
/** How many sites are compared. A bound that moves any counter also moves the lowest, so those are chosen. */
const SCOPES_MAX = 20;

/**
 * Tries the changes in order, without proposing them. Each sees the earlier ones, and each sequence is shown as of one
 * moment.
 */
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

/** The sites, partitions or types to compare, and last one that has no counter; empty if the change can't move any. */
async function scopesToWatch(reading: Reading, { prefix, change }: Configure): Promise<readonly ScopeValues[]> {
  const { tables, now } = reading;
  const definition = tables.sequence(prefix)?.definition;
  if (definition === undefined) return [];
  if (MOVING_SETTINGS.every((name) => isSameValue(change[name] ?? definition[name], definition[name]))) return [];
  const [field] = seriesFields(definition.scope);
  if (field === undefined) return [SOME_SCOPE];
  let lowest: { readonly counter: number; readonly scope: ScopeValues }[] = [];
  for await (const row of reading.rows(seriesRangeIn(prefix, todaysPeriod(definition, now)))) {
    const { scopeKey, current: counter } = seriesOfRow(row);
    const value = scopeValuesOf(definition.scope, scopeKey)?.[field];
    if (value === undefined) continue;
    lowest.push({ counter, scope: { ...SOME_SCOPE, [field]: value } });
    lowest = lowest.sort((a, b) => a.counter - b.counter).slice(0, SCOPES_MAX);
  }
  return [...lowest.map(({ scope }) => scope), SOME_SCOPE];
}

function todaysPeriod(definition: Definition, now: number): string {
  return periodOf(localDate(now, definition.zoneTransitions), definition);
}

/**
 * Finds out whether a change moves today's next number. Call it before the change, and the function that it returns
 * afterwards. That returns the first number that moved.
 */
function watchNextNumbers(
  tables: SequenceTables,
  prefix: string,
  scopes: readonly ScopeValues[],
  context: CommandContext,
): () => MovedNumber | undefined {
  const predict = () => scopes.map((scope) => nextNumber(tables, prefix, scope, context));
  const before = predict();
  return () => {
    for (const [at, to] of predict().entries()) {
      const from = before[at];
      if (from?.counter === undefined || to === undefined || from.counter === to.counter) continue;
      return to.counter === undefined ? { from: from.text, refusal: to.refusal } : { from: from.text, to: to.text };
    }
    return undefined;
  };
}

function nextNumber(tables: SequenceTables, prefix: string, scope: ScopeValues, context: CommandContext) {
  const sequence = tables.sequence(prefix);
  if (sequence === undefined) return undefined;
  const counter = standingOf(tables, { sequence, scope }, context).nextCounter;
  const { fullNumbers, refusal } = upcomingNumbers(tables, { sequence, scope }, { count: 1, isSample: true }, context);
  // A sequence that is inactive, for example, has a next counter but no text.
  return { counter, text: fullNumbers[0] ?? `counter ${counter}`, refusal: refusal?.detail };
}
