import type { CommandContext } from "../apply-context.js";
import { daysFromCivil, YEAR_MAX } from "../definition/civil-date.js";
import { daysOfSeries } from "../definition/closed-periods.js";
import { type Definition, isSameValue } from "../definition/definition.js";
import { dayOfPeriod } from "../definition/period.js";
import { countUngranted } from "../definition/ranges.js";
import { localDate } from "../definition/time-zone.js";
import { isSameForm } from "../definition-checks/uniqueness.js";
import { reaches } from "../draws/select-series.js";
import { BEFORE_ALL_DAYS, type CarriedCounter, NOTHING_ISSUED, type Sequence } from "../state/ledger.js";
import { currentCounter, type DeferredSkip, NO_FLOOR, type Series, type SeriesRef } from "../state/series.js";
import { identityText } from "../state/series-identity.js";
import type { SequencePause, SequenceState } from "../state/state.js";
import { appendCarried, carriedCounter } from "./carried-counters.js";
import { deferredSkipOf, distanceEnd, putDeferredSkip } from "./deferred-skips.js";
import type { SeriesLookup } from "./position.js";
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

/** Where the safety distance ends that a resumed sequence's series has yet to pass; NO_FLOOR if there is none. */
export function distanceAhead(
  state: SequenceState,
  sequence: Sequence,
  { date, period, scopeKey }: SeriesLookup["place"],
  series: Series | undefined,
): number {
  const { ledger } = sequence;
  if (pauseOf(state, ledger.prefix) !== undefined) return NO_FLOOR;
  const skip = deferredSkipOf(state, { prefix: ledger.prefix, period, scopeKey }, series);
  const carried = carriedCounter(sequence, series, date, ({ isLost }) => isLost === true);
  return Math.max(skip?.last ?? NO_FLOOR, carried > (series?.guard ?? NO_FLOOR) ? carried : NO_FLOOR);
}

/** Pauses a sequence, and leaves skips to these series' next draws. A lost sequence gets both when it is created again. */
export function pauseSequence(
  state: SequenceState,
  prefix: string,
  counters: readonly (Omit<SeriesRef, "prefix"> & Omit<DeferredSkip, "since">)[],
  since: number,
): void {
  state.pauses.put(prefix, state.pauses.of(prefix) ?? NOTHING_TO_SKIP);
  for (const { period, scopeKey, last, issued } of counters) {
    extendSkip(state, { prefix, period, scopeKey }, { since, last, issued });
  }
}

/** A sequence that is created during the pause may be a lost one, so it waits for its lists too. */
export function pauseNewSequence(state: SequenceState, prefix: string): void {
  const { distance } = state.restore()?.pause ?? {};
  if (distance === undefined) return;
  const known = state.pauses.of(prefix) ?? NOTHING_TO_SKIP;
  state.pauses.put(prefix, { ...known, gap: known.highest === NOTHING_ISSUED ? 0 : distance });
}

/**
 * An import ignores a counter that a reset has left and a change has carried over, but the lost draws continued above
 * it. So a paused series that begins with such a draw's number has no hole below that counter.
 * @param first the first imported counter
 * @returns that counter; NO_FLOOR if there is none
 */
export function floorOfLostDraws(
  state: SequenceState,
  sequence: Sequence,
  { place, found }: { readonly place: SeriesLookup["place"]; readonly found: Series | undefined },
  first: number,
): number {
  if (found?.run !== undefined || pauseOf(state, sequence.ledger.prefix) === undefined) return NO_FLOOR;
  const carried = carriedCounter(sequence, found, place.date, ({ isLost }) => !isLost);
  return carried < first ? carried : NO_FLOOR;
}

/** Makes the safety distance follow a paused series' counter, after an import or a reset has moved that. */
export function followCounter(state: SequenceState, name: SeriesRef, { index, time }: CommandContext): void {
  const { prefix, period, scopeKey } = name;
  const pause = state.restore()?.pause;
  const sequence = pause && pauseOf(state, prefix) && state.sequence(prefix);
  if (pause === undefined || sequence === undefined) return;
  const { definition } = sequence;
  const series = state.series(prefix, period, scopeKey);
  const date = dayOfPeriod(period, definition) ?? localDate(time, definition.zoneTransitions);
  // The series now has numbers below what a change carried for lost draws. Only a skip records the gap in between.
  const carried = carriedCounter(sequence, series, date, ({ isLost }) => isLost === true);
  const counter = currentCounter(definition, series, NO_FLOOR);
  const last = Math.max(carried, distanceEnd(definition, counter, pause.distance, time));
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
  if (pause === undefined) return;
  if (definition === undefined) {
    state.pauses.put(prefix, { ...pause, highest: Math.max(pause.highest, skip.last), latestDay: LAST_DAY });
    return;
  }
  if (!reaches(definition, period, scopeKey)) return;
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
 * A new reset rule or scope has series without deferred skips, and a new format may raise a series above its skip. Lost
 * draws may have followed, and have begun above any counter of the sequence. So all series continue above the distance
 * after the highest one, as a carried counter.
 * @param generation that of the ledger's floor before the change
 */
export function followChange(
  state: SequenceState,
  sequence: Sequence,
  { before, generation }: { readonly before: Definition; readonly generation: number },
  context: CommandContext,
): void {
  const { definition, ledger } = sequence;
  const { prefix, zoneTransitions, version } = definition;
  followRanges(state, definition, before, context);
  const [pause, distance] = [pauseOf(state, prefix), state.restore()?.pause?.distance];
  if (pause === undefined || distance === undefined || isSameForm(definition, before)) return;
  const resets = ledger.carried.filter(({ isLost, isDormant }) => !isLost && !isDormant);
  const mayRaise = ledger.floor.counter !== NO_FLOOR || resets.length > 0;
  if (identityText(definition) === identityText(before) && !mayRaise) return;
  const known = Math.max(ledger.highest, ...resets.map(({ counter }) => counter));
  const end = known === NOTHING_ISSUED ? known : distanceEnd(definition, known, distance, context.time);
  const highest = Math.max(pause.highest, Math.min(end, definition.maximum));
  if (highest === NOTHING_ISSUED) return;
  const today = daysFromCivil(localDate(context.time, zoneTransitions));
  const lastDay = Math.max(today, (ledger.unskipped ?? ledger).latestDay);
  const lost = { counter: highest, firstDay: BEFORE_ALL_DAYS, lastDay, isLost: true };
  ledger.carried = appendCarried(ledger.carried, [lost], "", version);
  // Reports only look for jumps in a sequence whose floor has a new generation.
  if (ledger.floor.generation <= generation) ledger.floor = { ...ledger.floor, generation: generation + 1 };
  state.putLedger(sequence);
  const gap = Math.max(pause.gap, countSlots(definition, 0, highest));
  state.pauses.put(prefix, { highest, latestDay: Math.max(pause.latestDay, lastDay), gap });
}

/**
 * A lost change of the ranges may have come at any point of the deferred skip, and taken the draws to another range. So
 * the distance is counted again from the skip's end, unless the change only concerns later ranges.
 */
function followRanges(
  state: SequenceState,
  next: Definition,
  before: Definition,
  { index, time }: CommandContext,
): void {
  const { prefix } = next;
  // A sequence with ranges has only one series.
  const name = { prefix, period: "", scopeKey: "" };
  const distance = pauseOf(state, prefix) && state.restore()?.pause?.distance;
  const { last } = deferredSkipOf(state, name, state.series(prefix, "", "")) ?? {};
  if (distance === undefined || last === undefined || isSameValue(before.ranges, next.ranges)) return;
  const reached = ({ ranges }: Definition) => ranges.filter(({ start }) => start <= last);
  if (before.ranges.length > 0 && last <= before.maximum && isSameValue(reached(before), reached(next))) return;
  extendSkip(state, name, { since: index, last: distanceEnd(next, last, distance, time), issued: NO_FLOOR });
}

/**
 * Ends a sequence's pause. The caller must put the ledger afterwards.
 * @param isComplete its lists have every number that was issued, so it skips nothing, not even for earlier restores
 */
export function resumeSequence(
  state: SequenceState,
  { definition, ledger }: Sequence,
  pause: SequencePause,
  { isComplete, index }: { readonly isComplete: boolean; readonly index: number },
): void {
  state.pauses.put(ledger.prefix, undefined);
  if (!isComplete) {
    // The skips count as issued from now on, so that no later change of the definition can go back below them.
    const last = Math.min(pause.highest, definition.maximum);
    if (last !== NOTHING_ISSUED) recordSkip(state, ledger, { last, day: pause.latestDay });
    return;
  }
  const withoutLost = (carried: readonly CarriedCounter[]) => carried.filter(({ isLost }) => isLost !== true);
  ledger.completeIndex = index;
  ledger.carried = withoutLost(ledger.carried);
  ledger.lastUse &&= { ...ledger.lastUse, carried: withoutLost(ledger.lastUse.carried) };
}
