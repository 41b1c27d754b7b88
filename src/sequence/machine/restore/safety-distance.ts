import { invariant } from "../../../lib/assert.js";
import type { StateStore } from "../../../raft/machine.js";
import { firstSlot, locate, openEnd } from "../../bounds/bounds.js";
import type { Command, Provenance, Reset } from "../../command.js";
import type { Definition } from "../../definition/definition.js";
import { isSameFormat } from "../../definition/overlap-index.js";
import { dayOfPeriod } from "../../definition/period.js";
import { countUngranted } from "../../definition/ranges.js";
import { localDate } from "../../definition/time-zone.js";
import { distanceInSlots } from "../../draws/ranges.js";
import { reaches } from "../../draws/select-series.js";
import type { CommandResult, NumberRange, RefusalCode } from "../../result.js";
import { NO_FLOOR, roomFrom, type SeriesRef } from "../../state/series.js";
import { scopeValuesOf } from "../../state/series-identity.js";
import type { HistoryEnd, LostCounter } from "../../state/state.js";
import type { SequenceMachine } from "../sequence-machine.js";
import type { SequenceTables } from "../tables/tables.js";
import {
  highestPerSequence,
  type Inherited,
  inheritedBy,
  inheritedByNewSeries,
  inheritFromArchive,
  inheritFromReplaced,
  type OwedSkips,
} from "./inherited-skips.js";
import { type CandidateSeries, candidateSeries, definitionsOf, type Window } from "./known-series.js";
import { byPrefix, counterId, mergeReaches, type Reach } from "./reaches.js";

export type EncodedCommands = readonly { readonly machine: number; readonly payload: Uint8Array }[];

/** What skipping needs from a stopped node's data. */
interface StoppedNode {
  readonly machine: SequenceMachine;
  /** The log's newest entry. */
  readonly end: { readonly index: number };
  /** Applies the commands and `alongside` as one entry with this timestamp, and returns the commands' results. */
  run(commands: readonly Command[], time: number, alongside?: EncodedCommands): Promise<readonly CommandResult[]>;
  flush(): Promise<void>;
}

/** The outcome of skipping one series. */
export interface SkippedSeries extends SeriesRef {
  /**
   * true: it had a row. false: it may exist only in the lost data, because its period started later or other data has
   * it.
   */
  readonly isKnown: boolean;
  readonly outcome: /** Journalled as skipped, and never issued from now on. `isLast`: the series has no number left. */
    | { readonly kind: "skipped"; readonly range: NumberRange; readonly slots: number; readonly isLast: boolean }
    /** It already had no numbers left. */
    | { readonly kind: "exhausted" }
    /** It belongs to an earlier reset rule or scope, so nothing draws from it. */
    | { readonly kind: "unreachable" }
    /** The reset was rejected, as draws would be. */
    | { readonly kind: "refused"; readonly code: RefusalCode; readonly detail: string };
}

export interface SkipOptions {
  /** Slots per series. */
  readonly distance: number;
  /** Numbers that were issued although the state lacks them. The distance starts after them. */
  readonly known?: readonly Reach[];
  /** The state and `known` together have every number of an archive. */
  readonly readsArchive?: boolean;
  /** The pending skips of archived clusters that came from other restores. */
  readonly laterSkippings?: readonly OwedSkips[];
  /** The data that the restore replaces. Its numbers are all known, so no distance is added to them. */
  readonly replaced?: readonly { readonly issued: readonly Reach[]; readonly skipping?: OwedSkips | undefined }[];
  /** The ids of the clusters that the new one continues. */
  readonly predecessors?: readonly string[];
  readonly ends?: readonly HistoryEnd[];
  readonly provenance: Provenance;
  /** The reason for the audit trail. */
  readonly reason: string;
  readonly window: Window;
  /**
   * Other machines' commands, for the entry that records the restore. They must not come later: once that entry
   * exists, a resumed recovery no longer reads the archived histories.
   */
  readonly alongside?: EncodedCommands;
}

/** A reset that skips, and its entry in the report if it succeeds. */
interface Plan {
  readonly reset: Reset;
  readonly done: SkippedSeries | undefined;
}

const RESETS_PER_ENTRY = 500;

/**
 * Advances every series that may have been drawn from since the surviving state. It uses real resets, so the journal
 * shows the slots as skipped. A series near its maximum skips as far as it can. Then it records the restore, which makes
 * all other series skip at their first draw.
 */
export async function skipAhead(
  node: StoppedNode,
  state: StateStore,
  options: SkipOptions,
): Promise<readonly SkippedSeries[]> {
  const { known = [], replaced = [], laterSkippings = [], provenance, reason, window } = options;
  const { predecessors = [], ends = [] } = options;
  const { tables } = node.machine;
  const since = node.end.index + 1;
  const archived = options.readsArchive === true ? known : undefined;
  const inherited = [
    ...inheritFromArchive(laterSkippings),
    ...replaced.flatMap(({ skipping }) =>
      inheritFromReplaced(tables, skipping, { archived, distance: options.distance }),
    ),
  ];
  const passed = replaced.flatMap(({ issued }) => issued);
  const { report, advanced } = await resetKnownSeries(node, state, { ...options, inherited, passed });
  const lostOf = (reach: Reach) => lostCounter(tables, reach, advanced.has(counterId(reach)));
  const earlier = inheritedByNewSeries(tables, inherited);
  const lost = highestPerSequence([
    ...known.map(lostOf),
    // A draw continues at the lost counter plus the distance. The replaced data's numbers are all known and need no
    // distance, so subtract it here.
    ...passed.map(lostOf).map(({ prefix, counter }) => ({ prefix, counter: counter - options.distance })),
    ...earlier.lost.values(),
  ]);
  const skip = { since, distance: options.distance + earlier.distance, lost: [...lost.values()] };
  await node.run([{ kind: "noteRestore", provenance, predecessors, ends, skip, reason }], window.to, options.alongside);
  await node.flush();
  return report;
}

interface ResetOptions extends SkipOptions {
  readonly inherited: readonly Inherited[];
  /** The numbers of the replaced data. */
  readonly passed: readonly Reach[];
}

/**
 * The highest counter that a series issued in the lost data, unless its reset has already passed it (then NO_FLOOR). It
 * is recorded with the restore, so that the sequence's other series continue above it.
 */
function lostCounter(tables: SequenceTables, reach: Reach, wasReset: boolean): LostCounter {
  const { prefix, period, scopeKey, highest, formats } = reach;
  const definition = tables.sequence(prefix)?.definition;
  const isCovered = wasReset && highest <= (tables.series(prefix, period, scopeKey)?.guard ?? NO_FLOOR);
  // The lost data may have used a format that the restored definition lacks. If that format is configured again, its
  // series could start at 0, so its counters always count as lost.
  const others = formats.filter(({ format }) => definition !== undefined && !isSameFormat(definition, format));
  return { prefix, counter: Math.max(isCovered ? NO_FLOOR : highest, ...others.map((other) => other.highest)) };
}

/** @returns the report, and the series that were reset, by `counterId` */
async function resetKnownSeries(node: StoppedNode, state: StateStore, options: ResetOptions) {
  const { distance, known = [], passed } = options;
  const report: SkippedSeries[] = [];
  const advanced = new Set<string>();
  if (distance === 0 && known.length + passed.length + options.inherited.length === 0) return { report, advanced };
  // Series are found by scanning rows, which needs a flush.
  await node.flush();
  const [knownOf, passedOf] = [byPrefix(known), byPrefix(passed)];
  for await (const definition of definitionsOf(state)) {
    const plans: Plan[] = [];
    const [archived = [], replaced = []] = [knownOf.get(definition.prefix), passedOf.get(definition.prefix)];
    const [issuedIn, passedIn] = [highestIn(definition, archived), highestIn(definition, replaced)];
    for (const candidate of await candidateSeries(state, definition, options.window, [...archived, ...replaced])) {
      const inherited = inheritedBy(options.inherited, candidate);
      const issued = Math.max(issuedIn(candidate), inherited.counter);
      const counters = { issued, passed: passedIn(candidate), inheritedDistance: inherited.distance };
      if (distance + inherited.distance === 0 && Math.max(counters.issued, counters.passed) === NO_FLOOR) continue;
      const plan = planReset(node.machine.tables, candidate, counters, options);
      if ("reset" in plan) plans.push(plan);
      else report.push(plan);
    }
    for (let at = 0; at < plans.length; at += RESETS_PER_ENTRY) {
      report.push(...(await applyResets(node, plans.slice(at, at + RESETS_PER_ENTRY), options.window.to, advanced)));
    }
  }
  return { report, advanced };
}

/** Looks up the counter that a series must pass because of these numbers; NO_FLOOR if there is none. */
function highestIn(definition: Definition, drawn: readonly Reach[]): (series: SeriesRef) => number {
  const highest = new Map(mergeReaches(drawn).map((reach) => [counterId(reach), reach.highest]));
  // The lost data may have changed the reset rule or scope. Its series may then have produced the same texts as any
  // series here, so all must pass their highest counter.
  const foreign = drawn.filter(({ period, scopeKey }) => !reaches(definition, period, scopeKey));
  const floor = foreign.reduce((max, reach) => Math.max(max, reach.highest), NO_FLOOR);
  return (series) => Math.max(floor, highest.get(counterId(series)) ?? NO_FLOOR);
}

/** The counters and the inherited distance that one series' reset must skip. */
interface Counters {
  /** The distances start after this counter. */
  readonly issued: number;
  /** The reset goes at least to this counter. */
  readonly passed: number;
  readonly inheritedDistance: number;
}

/**
 * Plans the reset that moves one series past the numbers that it may have issued in the lost data. With counter 13 in
 * the state, 20 in the archive and a distance of 100, it resets to 120. Returns only a report if no reset is needed.
 */
function planReset(
  tables: SequenceTables,
  candidate: CandidateSeries,
  { issued, passed, inheritedDistance }: Counters,
  options: SkipOptions,
): Plan | SkippedSeries {
  const { prefix, period, scopeKey, isKnown, isReachable } = candidate;
  const name = { prefix, period, scopeKey, isKnown };
  if (!isReachable) return { ...name, outcome: { kind: "unreachable" } };
  const sequence = tables.sequence(prefix);
  invariant(sequence !== undefined, "a sequence that has a definition must also exist in the state");
  const { definition } = sequence;
  const date =
    period === "" ? localDate(options.window.to, definition.zoneTransitions) : dayOfPeriod(period, definition);
  const scope = scopeValuesOf(definition.scope, scopeKey);
  invariant(
    date !== undefined && scope !== undefined,
    "a series that still accepts draws must have a date and a scope",
  );
  // Each stored spelling of a site is a candidate itself, and all their resets go to the normalized series. So the
  // highest of them wins without a lookup of the others.
  const lookup = { place: { date, period, scopeKey }, scope, given: undefined };
  const position = locate("draw", tables, sequence, lookup, options.window.to);
  const { found: series, floor } = position;
  const first = firstSlot(definition, position);
  const { provenance, reason } = options;
  const resetTo = (newValue: number): Reset => {
    return { kind: "reset", provenance, prefix, newValue, reason, force: false, scope, period, mayBeIssued: true };
  };
  if (first === undefined) {
    const exhausted: SkippedSeries = { ...name, outcome: { kind: "exhausted" } };
    if (series === undefined) return exhausted;
    // The series is used up, but reset it anyway. The lost data may have reissued its released numbers, and a reset
    // keeps them from being reused.
    return { reset: resetTo(Math.max(series.current, floor)), done: exhausted };
  }
  const room = roomFrom(definition, first);
  // The lost data may have had a smaller step, so this rounds up.
  const slotsTo = (counter: number) => (counter === NO_FLOOR ? 0 : Math.ceil((counter - first) / definition.step) + 1);
  // In the lost data, the series may have skipped an earlier restore's distance or an unfinished import before it drew.
  const pending = position.pending?.slots ?? 0;
  // `openEnd` is the list end of an unfinished import.
  const highest = Math.max(issued, openEnd(tables, prefix, candidate, series));
  // Adds a distance to a count of slots. Slots outside the granted ranges don't count towards the distance.
  const after = (slots: number, distance: number) =>
    slots + distanceInSlots(definition, first + slots * definition.step, distance, options.window.to);
  const wanted = after(Math.max(pending, after(Math.max(0, slotsTo(highest)), inheritedDistance)), options.distance);
  const slots = Math.min(Math.max(wanted, slotsTo(passed)), room);
  const last = first + (slots - 1) * definition.step;
  // The counter needn't move, because the lost data only reissued released numbers. The reset keeps those from being
  // reused.
  if (slots === 0) return { reset: resetTo(Math.max(0, last)), done: undefined };
  const granted = slots - countUngranted(definition.ranges, { first, last });
  return {
    reset: resetTo(last),
    done: { ...name, outcome: { kind: "skipped", range: { first, last }, slots: granted, isLast: slots === room } },
  };
}

/** @param advanced gets the series whose resets succeed */
async function applyResets(
  node: StoppedNode,
  plans: readonly Plan[],
  time: number,
  advanced: Set<string>,
): Promise<readonly SkippedSeries[]> {
  const results = await node.run(
    plans.map(({ reset }) => reset),
    time,
  );
  for (const result of results) if (result.kind === "reset") advanced.add(counterId({ scopeKey: "", ...result }));
  return plans.flatMap(({ done }, index) => (done === undefined ? [] : [withResult(done, results[index])]));
}

function withResult(done: SkippedSeries, result: CommandResult | undefined): SkippedSeries {
  if (result?.kind === "refused") {
    const { code, detail } = result;
    return { ...done, outcome: { kind: "refused", code, detail } };
  }
  invariant(result?.kind === "reset", "a reset must either succeed or be rejected");
  return done;
}
