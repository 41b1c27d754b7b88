import type { StateStore } from "../../raft/machine.js";
import type { CommandContext } from "../apply-context.js";
import { covering, owesRestoreSkip, pauseOf, readingPoint } from "../bounds/bounds.js";
import type { ConfigureDryRun, MovedNumber } from "../change-advice.js";
import { CONFIGURE, type Configure } from "../commands/configure.js";
import { CORRECT_DATE, type CorrectDate, type DateCorrected } from "../commands/correct-date.js";
import { IMPORT, type Import, type Imported } from "../commands/import.js";
import type { Rules } from "../levels.js";
import type { Refused } from "../refusal.js";
import type { DatedCounter, Sequence } from "../state/ledger.js";
import { identityText } from "../state/series-identity.js";
import { SequenceTables } from "./tables/tables.js";

type Rows = Pick<StateStore, "get" | "put" | "delete">;

/** An empty state, for dry runs of a new cluster's definitions. */
export const NO_ROWS: Pick<Rows, "get"> = { get: () => undefined };

/** The rows that a dry run has written; undefined for a deleted one. */
export type ScratchRows = Map<string, Uint8Array | undefined>;

interface DryRunOptions {
  /** Previews a sequence's next numbers after a command. */
  readonly nextNumbers?: (tables: SequenceTables, sequence: Sequence) => readonly string[];
  /** Is called before each command, and the function that it returns afterwards. */
  readonly watch?: (tables: SequenceTables, command: Configure) => () => MovedNumber | undefined;
  /** Has the changes of an earlier dry run that this one continues, and gets this one's. */
  readonly written?: ScratchRows;
}

/**
 * Applies the commands in order to scratch rows, by the same rules as apply. The state doesn't change.
 * @param state the current state, with its caches written back
 */
export function dryRun(
  state: Pick<Rows, "get">,
  commands: readonly Configure[],
  context: Moment,
  { nextNumbers = () => [], watch, written }: DryRunOptions = {},
): readonly ConfigureDryRun[] {
  const tables = new SequenceTables(scratchOver(state, written));
  const entry = entryOf(context);
  const outcomes = commands.map((command, ordinal) => {
    const { prefix, resetCounters } = command;
    const before = tables.sequence(prefix)?.definition;
    const generation = tables.sequence(prefix)?.ledger.floor.generation;
    // A real change would read outdated counters again, so they are no reason to predict a rejection.
    const counters = resetCounters && { ...resetCounters, ...readingPoint(tables.sequence(prefix)) };
    const read = { prefix, before, ...(resetCounters && { resetCounters }) };
    const findMoved = watch?.(tables, command);
    const result = CONFIGURE.apply(tables, { ...command, resetCounters: counters }, { ...entry, ordinal });
    const after = result.kind === "refused" ? undefined : tables.sequence(prefix);
    if (after === undefined) return { ...read, result, nextNumbers: [] };
    const { floor } = after.ledger;
    const isNewFloor = generation !== undefined && floor.generation > generation;
    const moved = findMoved?.();
    const effects = { ...(isNewFloor && { floor }), ...(moved && { moved }) };
    const outcome = { ...read, result, nextNumbers: nextNumbers(tables, after), ...effects };
    if (before === undefined || identityText(before) === identityText(after.definition)) return outcome;
    return { ...outcome, ...carriedEffects(tables, after, prefix) };
  });
  tables.writeBack();
  return outcomes;
}

/** Describes the counters that a new reset rule or scope has carried over. */
function carriedEffects(
  tables: SequenceTables,
  { ledger }: Sequence,
  prefix: string,
): Pick<ConfigureDryRun, "reset" | "carriesHighest"> {
  if (owesRestoreSkip(tables, prefix, undefined) || (pauseOf(tables, prefix)?.gap ?? 0) > 0)
    return { carriesHighest: true };
  const { floor } = ledger;
  // A counter that was carried for a restore belongs to no settings, and no reset has moved it.
  const carried = ledger.carried.filter(({ isDormant, identity }) => !isDormant && identity !== "");
  const beyondFloor: readonly DatedCounter[] = carried.filter(
    ({ counter, lastDay }) => counter > floor.counter || lastDay > floor.latestDay,
  );
  return beyondFloor.length > 0 ? { reset: beyondFloor.reduce(covering) } : {};
}

/** Dry-runs import commands. */
export function dryRunImport(
  state: Pick<Rows, "get">,
  commands: readonly Import[],
  context: Moment,
): readonly (Imported | Refused)[] {
  const tables = new SequenceTables(scratchOver(state));
  const entry = entryOf(context);
  return commands.map((command, ordinal) => IMPORT.apply(tables, command, { ...entry, ordinal }));
}

export function dryRunCorrection(
  state: Pick<Rows, "get">,
  command: CorrectDate,
  context: Moment,
): DateCorrected | Refused {
  return CORRECT_DATE.apply(new SequenceTables(scratchOver(state)), command, { ...entryOf(context), ordinal: 0 });
}

export interface Moment {
  readonly time: number;
  /** The time by which reservations expire; default: `time`. */
  readonly steadyTime?: number;
  readonly rules: Rules;
}

function entryOf({ time, rules, steadyTime = time }: Moment): Omit<CommandContext, "ordinal"> {
  return { time, rules, steadyTime, stamp: time, index: 0 };
}

/** A scratch layer over the state. Its writes never reach the state. */
export function scratchOver(state: Pick<Rows, "get">, written: ScratchRows = new Map()): Rows {
  return {
    get: (key) => (written.has(key) ? written.get(key) : state.get(key)),
    // The bytes may belong to a writer that is reused.
    put: (key, value) => written.set(key, value.slice()),
    delete: (key) => written.set(key, undefined),
  };
}
