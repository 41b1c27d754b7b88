import { invariant } from "../../lib/assert.js";
import type { StateStore } from "../../raft/storage/state-store.js";
import type { Provenance, Reset } from "../../sequence/command.js";
import { pendingSkip } from "../../sequence/commands/restore.js";
import { isSameFormat } from "../../sequence/definition/overlap-index.js";
import { dayOfPeriod, periodStartDays } from "../../sequence/definition/period.js";
import { localDate } from "../../sequence/definition/time-zone.js";
import type { SequenceTables } from "../../sequence/machine/tables/tables.js";
import type { CommandResult, NumberRange, RefusalCode } from "../../sequence/result.js";
import { floorFor } from "../../sequence/state/ledger.js";
import { NO_FLOOR, nextCounter, roomFrom } from "../../sequence/state/series.js";
import { scopeValuesOf } from "../../sequence/state/series-identity.js";
import type { LostCounter, RestoreSkip } from "../../sequence/state/state.js";
import { type Reach, type Skipping, seriesId } from "./issued.js";
import {
  type CandidateSeries,
  candidateSeries,
  definitionsOf,
  reaches,
  type SeriesName,
  type Window,
} from "./known-series.js";
import type { OfflineNode } from "./offline-node.js";

/** The outcome of skipping one series. */
export interface SkippedSeries extends SeriesName {
  /** true: it had a row. false: its period started later, so it may exist in the lost data. */
  readonly isKnown: boolean;
  readonly outcome: /** Journalled as skipped: no document will ever carry these. `isLast`: the series has no number left. */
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
  /** Numbers in the data that the restore replaces. */
  readonly replaced?: readonly Reach[];
  /** What the lost or replaced data still had to skip, if it was restored itself. */
  readonly inherited?: readonly Skipping[];
  /** The ids of the clusters that the new one continues. */
  readonly predecessors?: readonly string[];
  readonly provenance: Provenance;
  /** The reason for the audit trail. */
  readonly reason: string;
  readonly window: Window;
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
  node: OfflineNode,
  state: StateStore,
  options: SkipOptions,
): Promise<readonly SkippedSeries[]> {
  const { known = [], replaced = [], predecessors = [], provenance, reason, window } = options;
  const { tables } = node.machine;
  const since = node.end.index + 1;
  // The state's own skips still count.
  const own = tables.restore()?.skips ?? [];
  const isNew = (skip: RestoreSkip) =>
    !own.some((other) => other.since === skip.since && other.distance === skip.distance);
  const inherited = (options.inherited ?? []).map((other) => ({ ...other, skips: other.skips.filter(isNew) }));
  const { report, advanced } = await resetKnownSeries(node, state, { ...options, inherited });
  // The distance is meant to cover the replaced numbers, but may fall short of them with another start or step.
  const uncovered = replaced.map((reach) => ({ ...reach, highest: reach.highest - options.distance }));
  const lost = highestPerSequence([
    ...[...known, ...uncovered].map((reach) => lostCounter(tables, reach, advanced.has(seriesId(reach)))),
    ...inherited.flatMap(({ skips }) => skips.flatMap((skip) => skip.lost)),
  ]);
  const skip = { since, distance: options.distance + inheritedDistance(inherited), lost };
  // A cluster that is held at an older level rejects this.
  await node.run([{ kind: "noteRestore", provenance, predecessors, skip, reason }], window.to);
  await node.checkpoint();
  return report;
}

/** The slots that the series, or any new one, still had to skip in the lost data. */
function inheritedDistance(inherited: readonly Skipping[], series?: SeriesName): number {
  const pending = inherited.filter(({ advanced }) => series === undefined || !advanced.has(seriesId(series)));
  return Math.max(0, ...pending.map(({ skips }) => skips.reduce((sum, { distance }) => sum + distance, 0)));
}

/** The highest issued counter of a series that its reset doesn't cover; NO_FLOOR if there is none. */
function lostCounter(tables: SequenceTables, reach: Reach, wasReset: boolean): LostCounter {
  const { prefix, period, scopeKey, highest, formats } = reach;
  const definition = tables.sequence(prefix)?.definition;
  const isCovered = wasReset && highest <= (tables.series(prefix, period, scopeKey)?.guard ?? NO_FLOOR);
  // A new series in a format that the restore has lost could start at 0, so it must skip all of that format's counters.
  const others = formats.filter(({ format }) => definition !== undefined && !isSameFormat(definition, format));
  return { prefix, counter: Math.max(isCovered ? NO_FLOOR : highest, ...others.map((other) => other.highest)) };
}

function highestPerSequence(counters: readonly LostCounter[]): readonly LostCounter[] {
  const highest = new Map<string, LostCounter>();
  for (const lost of counters) {
    if (lost.counter > (highest.get(lost.prefix)?.counter ?? NO_FLOOR)) highest.set(lost.prefix, lost);
  }
  return [...highest.values()];
}

/** @returns the report, and the series that were reset, by `seriesId` */
async function resetKnownSeries(node: OfflineNode, state: StateStore, options: SkipOptions) {
  const { distance, known = [] } = options;
  const report: SkippedSeries[] = [];
  const advanced = new Set<string>();
  if (distance === 0 && known.length === 0) return { report, advanced };
  // Series are found by scanning rows, which needs a checkpoint.
  await node.checkpoint();
  for await (const definition of definitionsOf(state)) {
    const plans: Plan[] = [];
    const own = known.filter(({ prefix }) => prefix === definition.prefix);
    const highest = new Map(own.map((reach) => [seriesId(reach), reach.highest]));
    // Series of a later reset rule or scope may have produced the same texts as any series here.
    const foreign = own.filter(({ period, scopeKey }) => !reaches(definition, period, scopeKey));
    const floor = foreign.reduce((max, reach) => Math.max(max, reach.highest), NO_FLOOR);
    for (const candidate of await candidateSeries(state, definition, options.window, own)) {
      const issued = Math.max(floor, highest.get(seriesId(candidate)) ?? NO_FLOOR);
      if (distance === 0 && issued === NO_FLOOR) continue;
      const plan = planReset(node.machine.tables, candidate, issued, options);
      if ("reset" in plan) plans.push(plan);
      else report.push(plan);
    }
    for (let at = 0; at < plans.length; at += RESETS_PER_ENTRY) {
      report.push(...(await applyResets(node, plans.slice(at, at + RESETS_PER_ENTRY), options.window.to, advanced)));
    }
  }
  return { report, advanced };
}

/** @param issued the highest counter that is known to have been issued since */
function planReset(
  tables: SequenceTables,
  candidate: CandidateSeries,
  issued: number,
  options: SkipOptions,
): Plan | SkippedSeries {
  const { prefix, period, scopeKey, isKnown, isReachable } = candidate;
  const name = { prefix, period, scopeKey, isKnown };
  if (!isReachable) return { ...name, outcome: { kind: "unreachable" } };
  const sequence = tables.sequence(prefix);
  invariant(sequence !== undefined, "a sequence that has a definition must also exist in the state");
  const { definition, ledger } = sequence;
  const date =
    period === "" ? localDate(options.window.to, definition.zoneTransitions) : dayOfPeriod(period, definition);
  const scope = scopeValuesOf(definition.scope, scopeKey);
  invariant(
    date !== undefined && scope !== undefined,
    "a series that still accepts draws must have a date and a scope",
  );
  const series = tables.series(prefix, period, scopeKey);
  const floor = floorFor(ledger, series, periodStartDays(date, definition));
  const first = nextCounter(definition, series?.current, floor);
  const { provenance, reason } = options;
  const resetTo = (newValue: number): Reset => {
    return { kind: "reset", provenance, prefix, newValue, reason, force: false, scope, period, mayBeIssued: true };
  };
  if (first === undefined) {
    const exhausted: SkippedSeries = { ...name, outcome: { kind: "exhausted" } };
    if (series === undefined) return exhausted;
    // Any of its numbers may have been released and drawn again since, so the reset withholds them.
    return { reset: resetTo(Math.max(series.current, floor)), done: exhausted };
  }
  const room = roomFrom(definition, first);
  // In the lost data, the series may have skipped an earlier restore's distance before it drew.
  const own = pendingSkip(tables, definition, series, floor)?.slots ?? 0;
  // The lost data may have had a smaller step, so the counter goes to the slot at or after its highest number.
  const reached = Math.max(own, issued === NO_FLOOR ? 0 : Math.ceil((issued - first) / definition.step) + 1);
  const slots = Math.min(reached + inheritedDistance(options.inherited ?? [], name) + options.distance, room);
  const last = first + (slots - 1) * definition.step;
  // Only released numbers were drawn again, and the reset withholds them.
  if (slots === 0) return { reset: resetTo(Math.max(0, last)), done: undefined };
  return {
    reset: resetTo(last),
    done: { ...name, outcome: { kind: "skipped", range: { first, last }, slots, isLast: slots === room } },
  };
}

/** @param advanced gets the series whose resets succeed */
async function applyResets(
  node: OfflineNode,
  plans: readonly Plan[],
  time: number,
  advanced: Set<string>,
): Promise<readonly SkippedSeries[]> {
  const results = await node.run(
    plans.map(({ reset }) => reset),
    time,
  );
  for (const result of results) if (result.kind === "reset") advanced.add(seriesId({ scopeKey: "", ...result }));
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
