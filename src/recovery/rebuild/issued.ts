import { eachRow, type JournalEntry, readJournal, type StateStore } from "../../raft/machine.js";
import { blockIdAt, readHeader } from "../../raft/offline.js";
import type { Command } from "../../sequence/command.js";
import type { NumberFormat } from "../../sequence/definition/definition-template.js";
import { isSameFormat } from "../../sequence/definition/overlap-index.js";
import type { GrantedRanges } from "../../sequence/definition/ranges.js";
import { isSkipping } from "../../sequence/draws/since-restore.js";
import { decodeCommand } from "../../sequence/machine/codec/commands.js";
import { ALL_SERIES } from "../../sequence/machine/codec/row-keys.js";
import { seriesOfRow } from "../../sequence/machine/codec/rows.js";
import { SequenceMachine } from "../../sequence/machine/sequence-machine.js";
import type { SeriesRef } from "../../sequence/state/series.js";
import { scopeKeyOf } from "../../sequence/state/series-identity.js";
import type { HistoryEnd, Restore } from "../../sequence/state/state.js";
import { type History, hasApplied } from "../archive/histories.js";
import type { ShopUsage } from "../state-machines.js";

// What a state says about the numbers that were issued, for a restore that must not repeat them.

/** How far one series got in some state. A restore must continue above that. */
export interface Reach extends SeriesRef {
  /** The highest counter that was or may have been issued. */
  readonly highest: number;
  /** How many slots that is from the sequence's start. */
  readonly slots: number;
  /** The sequence's ranges in that state, if it has any. The restored definition may lack some. */
  readonly ranges?: GrantedRanges;
  /**
   * Whether the series drew, confirmed or imported after the restore point. That can be true even if `highest` hasn't
   * moved, when it used numbers that were released or reserved at that point.
   */
  readonly hasDrawn: boolean;
  /** The formats of those draws. */
  readonly formats: readonly FormatReach[];
}

interface FormatReach {
  readonly format: NumberFormat;
  /** The highest counter that was drawn in it. */
  readonly highest: number;
}

/** The last entry that a restore or recovery keeps. */
export interface RestorePoint {
  /** In ms since the epoch. */
  readonly time: number;
  readonly index: number;
  /** The restored data. Comparing journals with it shows where another history branched off. */
  readonly history: History;
}

/** What happened after the point that is restored. */
export interface LaterHistory {
  /** The clusters that the new one continues. */
  readonly clusters: readonly string[];
  /** Where each history ended, even if it couldn't be read that far. */
  readonly ends?: readonly HistoryEnd[];
  readonly reaches: readonly Reach[];
  readonly skippings?: readonly Skipping[];
  /** The shop's ids at the end of each history. */
  readonly shops?: readonly ShopUsage[];
  /** The time of the newest entry of `clusters`, in ms since the epoch. */
  readonly time: number;
  /** Numbers per second of the busiest sequence, shortly before `time`. */
  readonly rate: number;
  /** Some entries couldn't be replayed, so `reaches` lacks their numbers. */
  readonly hasHole?: boolean;
}

/** The data of a stopped node, which a restore replaces. */
export interface ReplacedData {
  readonly folder: string;
  /** Where its counters stand. The safety distance must cover that. */
  readonly reaches: readonly Reach[];
  /** Like `reaches`, but with what its journal shows after the point that is restored. */
  readonly issued: readonly Reach[];
  readonly skipping?: Skipping | undefined;
  /** The shop's ids in the folder, and in the data that was moved aside there, if that was read. */
  readonly shops?: readonly ShopUsage[];
}

/** A state's pending skips. They stand for numbers that earlier restores lost, so the next restore inherits them. */
export interface Skipping extends Pick<Restore, "skips"> {
  /**
   * The cluster whose state this is. Every restore creates a new cluster, so this also identifies the state's latest
   * restore.
   */
  readonly clusterId: string | undefined;
  /**
   * The index of the entry in which each series last skipped, by `counterId`. Skips that began later are still pending
   * for it.
   */
  readonly restoredIndexes: ReadonlyMap<string, number>;
}

/** @param state flushed @returns undefined if it skips nothing */
export async function readSkipping(state: StateStore): Promise<Skipping | undefined> {
  const restore = new SequenceMachine(state).tables.restore();
  if (!isSkipping(restore)) return undefined;
  const restoredIndexes = new Map<string, number>();
  for await (const row of eachRow(state, ALL_SERIES)) {
    const series = seriesOfRow(row);
    restoredIndexes.set(counterId(series), series.restoredIndex);
  }
  return { clusterId: readHeader(state).configuration?.clusterId, skips: restore.skips, restoredIndexes };
}

export function counterId({ prefix, period, scopeKey }: SeriesRef): string {
  return `${prefix}/${period}/${scopeKey}`;
}

/**
 * Reads every series of a flushed state, including those of deleted sequences.
 * @param journal draws after this point count even if a forced reset or a deletion has since made the state forget them
 */
export async function readReaches(
  state: StateStore,
  journal?: { readonly after: RestorePoint; readonly last: number },
): Promise<readonly Reach[]> {
  const machine = new SequenceMachine(state);
  const reaches = new Map<string, Reach>();
  // Raises a series' reach to at least `counter`.
  const note = (name: SeriesRef, counter: number, isDraw: boolean, format?: NumberFormat) => {
    const { prefix, period, scopeKey } = name;
    const { start = 1, step = 1, ranges = [] } = machine.tables.sequence(prefix)?.definition ?? {};
    const before = reaches.get(counterId(name));
    const highest = Math.max(counter, before?.highest ?? counter);
    const slots = Math.max(1, Math.ceil((highest - start) / step) + 1);
    const formats = addFormat(before?.formats ?? [], format, counter);
    const hasDrawn = isDraw || before?.hasDrawn === true;
    const granted = ranges.length > 0 && { ranges };
    reaches.set(counterId(name), { prefix, period, scopeKey, highest, slots, hasDrawn, formats, ...granted });
  };
  for await (const row of eachRow(state, ALL_SERIES)) {
    const series = seriesOfRow(row);
    const last = Math.max(series.guard, series.listEnd?.counter ?? series.guard);
    if (last >= 0) note(series, last, false);
  }
  for (const entry of newestFirst(state, journal?.last ?? 0)) {
    if (journal === undefined || isRestored(state, entry, journal.after)) break;
    for (const use of usesOf(machine, entry)) {
      for (const last of lastCounters(use)) note(seriesOf(use), last, use.kind !== "reset", usedFormat(use));
    }
  }
  return [...reaches.values()];
}

/** Whether the restored data has this journal entry too, so that its numbers aren't lost. */
function isRestored(state: StateStore, entry: JournalEntry, { time, index, history }: RestorePoint): boolean {
  if (entry.index <= history.appliedIndex) {
    const block = blockIdAt(state, entry.index);
    return block !== undefined && hasApplied(history, block);
  }
  // A survivor's log can go beyond its journal, so there is no hash to compare for this entry. Require both the time
  // and the index to fit: the clock may have been set back, and another cluster may have used the same index.
  return entry.time <= time && entry.index <= index;
}

function addFormat(formats: readonly FormatReach[], format: NumberFormat | undefined, counter: number) {
  if (format === undefined) return formats;
  const known = formats.find((other) => isSameFormat(other.format, format));
  if (known !== undefined && known.highest >= counter) return formats;
  return [...formats.filter((other) => other !== known), { format, highest: counter }];
}

/** Keeps the furthest position of each series across these histories. */
export function mergeReaches(reaches: readonly Reach[]): readonly Reach[] {
  const merged = new Map<string, Reach>();
  for (const reach of reaches) {
    const other = merged.get(counterId(reach)) ?? reach;
    merged.set(counterId(reach), {
      ...reach,
      highest: Math.max(reach.highest, other.highest),
      slots: Math.max(reach.slots, other.slots),
      hasDrawn: reach.hasDrawn || other.hasDrawn,
      formats: [...new Set([...reach.formats, ...other.formats])],
    });
  }
  return [...merged.values()];
}

export function byPrefix(all: readonly Reach[]): ReadonlyMap<string, readonly Reach[]> {
  const groups = new Map<string, Reach[]>();
  for (const reach of all) {
    const group = groups.get(reach.prefix) ?? [];
    group.push(reach);
    groups.set(reach.prefix, group);
  }
  return groups;
}

/** The series that are ahead of the restored state, or have drawn since. */
export function beyond(reaches: readonly Reach[], restored: readonly Reach[]): readonly Reach[] {
  const highest = new Map(restored.map((reach) => [counterId(reach), reach.highest]));
  return reaches.filter((reach) => reach.hasDrawn || reach.highest > (highest.get(counterId(reach)) ?? -1));
}

function* newestFirst(state: StateStore, last: number): Generator<JournalEntry> {
  for (let index = last; index > 0; index--) {
    const entry = readJournal(state, index);
    if (entry !== undefined) yield entry;
  }
}

/** The entry's draws, reservations, confirmations and imports, without retries, and its resets by an earlier restore. */
function usesOf(machine: SequenceMachine, { index, time, commands }: JournalEntry) {
  return commands.flatMap(({ machine: id, payload, record, ordinal }) => {
    if (id !== machine.id || record.length === 0) return [];
    const result = machine.outcomeOf(payload, record, { index, ordinal, time });
    const isNew =
      ((result.kind === "drawn" || result.kind === "reserved") && !result.replayed) ||
      ((result.kind === "confirmed" || result.kind === "takenOver") && !result.repeated) ||
      (result.kind === "reset" && skipsDistance(decodeCommand(payload)));
    return isNew ? [result] : [];
  });
}

/**
 * Whether an earlier restore made this reset to skip its safety distance. Only such resets have `mayBeIssued`, which
 * makes the skipped slots count as issued.
 */
function skipsDistance(command: Command): boolean {
  return command.kind === "reset" && command.mayBeIssued === true;
}

type Use = ReturnType<typeof usesOf>[number];

function lastCounters(use: Use): readonly number[] {
  return use.kind === "reset" ? [use.newValue] : use.ranges.map(({ last }) => last);
}

function usedFormat(use: Use): NumberFormat | undefined {
  if (use.kind === "reset") return undefined;
  return use.kind === "confirmed" ? use.written?.definition : use.definition;
}

function seriesOf(use: Use): SeriesRef {
  const scopeKey = "definition" in use ? scopeKeyOf(use.definition.scope, use.scope) : (use.scopeKey ?? "");
  return { prefix: use.prefix, period: use.period, scopeKey };
}

/** The rate is the highest average over the last minute, hour and day. */
const WINDOWS_MS = [60_000, 3_600_000, 86_400_000];
/** Draws are averaged over at least this long, so that a new cluster's first few don't look like a high rate. */
const SPAN_MIN_MS = 10_000;
const COMMANDS_READ_MAX = 100_000;

/** Numbers per second of the busiest sequence, shortly before the state's newest entry. */
export function recentRate(state: StateStore, newest: { readonly index: number; readonly time: number }): number {
  const windows = WINDOWS_MS.map((ms) => ({ ms, counts: new Map<string, number>() }));
  const machine = new SequenceMachine(state);
  let age = 0;
  let read = 0;
  for (const entry of newestFirst(state, newest.index)) {
    age = Math.max(age, newest.time - entry.time);
    const within = windows.filter(({ ms }) => age <= ms);
    if (within.length === 0 || read > COMMANDS_READ_MAX) break;
    read += entry.commands.length;
    for (const use of usesOf(machine, entry)) {
      if (use.kind !== "drawn" && use.kind !== "reserved") continue;
      for (const { counts } of within) counts.set(use.prefix, (counts.get(use.prefix) ?? 0) + use.count);
    }
  }
  const rates = windows.map(({ ms, counts }) => {
    const highestCount = [...counts.values()].reduce((a, b) => Math.max(a, b), 0);
    return (1000 * highestCount) / Math.max(SPAN_MIN_MS, Math.min(ms, age));
  });
  return Math.max(...rates);
}
