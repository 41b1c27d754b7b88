import type { CommandContext } from "../apply-context.js";
import { daysFromCivil, YEAR_MAX } from "../definition/civil-date.js";
import { daysOfSeries } from "../definition/closed-periods.js";
import type { Definition } from "../definition/definition.js";
import { countUngranted } from "../definition/ranges.js";
import { localDate } from "../definition/time-zone.js";
import { isSameForm } from "../definition-checks/uniqueness.js";
import { reaches } from "../draws/select-series.js";
import { BEFORE_ALL_DAYS, type CarriedCounter, NOTHING_ISSUED, type Sequence } from "../state/ledger.js";
import { currentCounter, type DeferredSkip, NO_FLOOR, type SeriesRef } from "../state/series.js";
import { identityText } from "../state/series-identity.js";
import type { SequencePause, SequenceState } from "../state/state.js";
import { appendCarried } from "./carried-counters.js";
import { deferredSkipOf, distanceEnd, putDeferredSkip } from "./deferred-skips.js";
import { recordSkip } from "./restored-counters.js";
import { pauseOf } from "./since-restore.js";

// A restore pauses every sequence, until an operator has imported its lost numbers and resumes it. Only the nodes hold
// draws back (server/node/draw-pause.ts). Imports, resets and changes follow their ordinary rules meanwhile, so redoing
// the lost ones in their order brings back the lost state exactly.
//
// Lost draws that no list has may have followed each of those commands. So each also extends what the sequence skips if
// it resumes without complete lists. All of that is kept apart from the counters and the ledger, where complete lists
// couldn't take it back.

const LAST_DAY = daysFromCivil({ year: YEAR_MAX, month: 12, day: 31 });
const NOTHING_TO_SKIP: SequencePause = { highest: NOTHING_ISSUED, latestDay: BEFORE_ALL_DAYS, gap: 0 };

/** Pauses a sequence, and leaves skips to these series' next draws. A lost sequence only gets the skips. */
export function pauseSequence(
  state: SequenceState,
  prefix: string,
  counters: readonly (Omit<SeriesRef, "prefix"> & Omit<DeferredSkip, "since">)[],
  since: number,
): void {
  if (state.sequence(prefix) !== undefined) state.pauses.put(prefix, state.pauses.of(prefix) ?? NOTHING_TO_SKIP);
  for (const { period, scopeKey, last, issued } of counters) {
    extendSkip(state, { prefix, period, scopeKey }, { since, last, issued });
  }
}

/** A sequence that is created during the pause may be a lost one, so it waits for its lists too. */
export function pauseNewSequence(state: SequenceState, prefix: string): void {
  if (state.restore()?.pause !== undefined) state.pauses.put(prefix, NOTHING_TO_SKIP);
}

/** Makes the safety distance follow a paused series' counter, after an import or a reset has moved that. */
export function followCounter(state: SequenceState, name: SeriesRef, { index, time }: CommandContext): void {
  const { prefix, period, scopeKey } = name;
  const pause = state.restore()?.pause;
  const definition = pause && pauseOf(state, prefix) && state.sequence(prefix)?.definition;
  if (pause === undefined || definition === undefined) return;
  const counter = currentCounter(definition, state.series(prefix, period, scopeKey), NO_FLOOR);
  const last = distanceEnd(definition, counter, pause.distance, time);
  extendSkip(state, { prefix, period, scopeKey }, { since: index, last, issued: NO_FLOOR });
}

/** Raises the series' deferred skip to at least `wanted`, and the sequence's pause with it. */
function extendSkip(state: SequenceState, name: SeriesRef, wanted: DeferredSkip): void {
  const { prefix, period, scopeKey } = name;
  const series = state.series(prefix, period, scopeKey);
  const { since, last, issued } = deferredSkipOf(state, name, series) ?? wanted;
  const skip = { since, last: Math.max(last, wanted.last, NO_FLOOR), issued: Math.max(issued, wanted.issued) };
  putDeferredSkip(state, name, series, skip);
  const [definition, pause] = [state.sequence(prefix)?.definition, state.pauses.of(prefix)];
  if (definition === undefined || pause === undefined || !reaches(definition, period, scopeKey)) return;
  const highest = Math.min(skip.last, definition.maximum);
  state.pauses.put(prefix, {
    highest: Math.max(pause.highest, highest),
    // Lost draws may have been dated in the future, so assume the last day of the period.
    latestDay: Math.max(pause.latestDay, Math.min(daysOfSeries(definition, period).last, LAST_DAY)),
    gap: Math.max(pause.gap, countSlots(definition, currentCounter(definition, series, NO_FLOOR), highest)),
  });
}

/** How many granted numbers lie after `counter`, up to `last`. */
function countSlots({ step, ranges }: Definition, counter: number, last: number): number {
  if (last <= counter) return 0;
  return Math.floor((last - counter) / step) - countUngranted(ranges, { first: counter + step, last });
}

/**
 * Follows a paused sequence's change of definition, which may repeat a lost one.
 *
 * The series of a new reset rule or scope have no deferred skips, but lost draws may have used them, and have begun
 * above any counter of the sequence. So they continue above the highest deferred skip, as a carried counter.
 * @param generation that of the ledger's floor before the change
 */
export function followChange(
  state: SequenceState,
  { definition, ledger }: Sequence,
  { before, generation }: { readonly before: Definition; readonly generation: number },
  context: CommandContext,
): void {
  const { prefix, ranges, zoneTransitions, version } = definition;
  // A sequence with ranges has only one series, and its lost draws may have come from a range that is new here.
  const onlySeries = { prefix, period: "", scopeKey: "" };
  if (ranges.length > 0 && deferredSkipOf(state, onlySeries, state.series(prefix, "", "")) !== undefined) {
    followCounter(state, onlySeries, context);
  }
  const pause = pauseOf(state, prefix);
  if (pause === undefined || pause.highest === NOTHING_ISSUED || isSameForm(definition, before)) return;
  if (identityText(definition) === identityText(before) && ledger.floor.counter === NO_FLOOR) return;
  const today = daysFromCivil(localDate(context.time, zoneTransitions));
  const lastDay = Math.min(pause.latestDay, Math.max(today, (ledger.unskipped ?? ledger).latestDay));
  const lost = { counter: pause.highest, firstDay: BEFORE_ALL_DAYS, lastDay, isLost: true };
  ledger.carried = appendCarried(ledger.carried, [lost], "", version);
  // Reports only look for jumps in a sequence whose floor has a new generation.
  if (ledger.floor.generation <= generation) ledger.floor = { ...ledger.floor, generation: generation + 1 };
  state.pauses.put(prefix, { ...pause, gap: Math.max(pause.gap, countSlots(definition, 0, pause.highest)) });
}

/**
 * Ends a sequence's pause. The caller must put the ledger afterwards.
 * @param isComplete its lists have every number that was issued, so it skips nothing, not even for earlier restores
 */
export function resumeSequence(
  state: SequenceState,
  { ledger }: Sequence,
  pause: SequencePause,
  { isComplete, index }: { readonly isComplete: boolean; readonly index: number },
): void {
  state.pauses.put(ledger.prefix, undefined);
  if (!isComplete) {
    // The skips count as issued from now on, so that no later change of the definition can go back below them.
    if (pause.highest !== NOTHING_ISSUED) recordSkip(state, ledger, { last: pause.highest, day: pause.latestDay });
    return;
  }
  const withoutLost = (carried: readonly CarriedCounter[]) => carried.filter(({ isLost }) => isLost !== true);
  ledger.completeIndex = index;
  ledger.carried = withoutLost(ledger.carried);
  ledger.lastUse &&= { ...ledger.lastUse, carried: withoutLost(ledger.lastUse.carried) };
}
