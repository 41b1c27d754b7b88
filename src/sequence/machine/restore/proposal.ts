import type { StateStore } from "../../../raft/machine.js";
import type { Definition } from "../../definition/definition.js";
import { templateOf } from "../../definition/definition-template.js";
import { lastWithinWidth } from "../../definition/template/counter.js";
import { distanceInSlots } from "../../draws/ranges.js";
import { SequenceMachine } from "../sequence-machine.js";
import { newestFirst, usesOf } from "./journal-uses.js";
import { definitionsOf } from "./known-series.js";
import { byPrefix, type Reach } from "./reaches.js";

/** The safety distances that a restore offers. */
export interface Proposal {
  /** What `auto` skips: enough if the cluster has kept drawing until now. */
  readonly distance: number;
  /** Enough if it stopped with the newest known entry. */
  readonly ifStopped: number;
  /**
   * Examples of templates whose counters would exceed their padded width or their maximum after skipping `distance`.
   */
  readonly outgrown: readonly string[];
}

const FORMATS_SHOWN_MAX = 20;

/** What the estimate is based on. A `Reach` is the highest counter of one series. */
interface Knowledge {
  /** Numbers per second of the busiest sequence. */
  readonly rate: number;
  /** Since the newest known entry. */
  readonly elapsedMs: number;
  /** Where the counters stand, in the state and in later histories. */
  readonly known: readonly Reach[];
  /** ms since the epoch. */
  readonly now: number;
}

/**
 * Estimates a safety distance from the recent rate of draws.
 * @param state must be flushed, because its rows are scanned
 */
export async function propose(state: StateStore, { rate, elapsedMs, known, now }: Knowledge): Promise<Proposal> {
  const distance = proposeDistance(rate, elapsedMs);
  const knownOf = byPrefix(known);
  const outgrown = new Set<string>();
  for await (const definition of definitionsOf(state)) {
    const { prefix, start, step } = definition;
    const counters = knownOf.get(prefix)?.map(({ highest }) => highest) ?? [start - step];
    if (!counters.some((counter) => outgrows(definition, counter, distance, now))) continue;
    if (outgrown.add(definition.template || prefix).size >= FORMATS_SHOWN_MAX) break;
  }
  return { distance, ifStopped: proposeDistance(rate, 0), outgrown: [...outgrown] };
}

/**
 * Whether skipping `distance` after `counter` passes the maximum or the padded width, as from 9990 to 10091 in {SEQ:4}.
 */
function outgrows(definition: Definition, counter: number, distance: number, now: number): boolean {
  const next = counter + (distanceInSlots(definition, counter + 1, distance, now) + 1) * definition.step;
  const limits = [definition.maximum, lastWithinWidth(templateOf(definition).counter) ?? definition.maximum];
  return limits.some((limit) => counter < limit && next > limit);
}

const DISTANCE_MIN = 100;
const DISTANCE_MAX = 1_000_000_000;
/** Covers the draws between a disaster and a restore that follows at once, and a clock that is a little behind. */
const MARGIN_MS = 10_000;

/** Twice what the rate would have drawn since the newest entry, rounded up to two significant digits. */
export function proposeDistance(numbersPerSecond: number, elapsedMs: number): number {
  const estimate = Math.max(DISTANCE_MIN, (2 * numbersPerSecond * (Math.max(0, elapsedMs) + MARGIN_MS)) / 1000);
  const unit = 10 ** (Math.floor(Math.log10(estimate)) - 1);
  return Math.min(DISTANCE_MAX, Math.ceil(estimate / unit) * unit);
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
