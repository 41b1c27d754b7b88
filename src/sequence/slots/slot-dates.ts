import type { Message } from "../../lib/messages.js";
import type { CommandContext } from "../apply-context.js";
import { daysFromCivil } from "../definition/civil-date.js";
import { ALL_DAYS, closingIn, type Days, dayText, frozenRefusal, nearestDay } from "../definition/closed-periods.js";
import type { Definition } from "../definition/definition.js";
import { dayOfPeriod, periodEndDays, periodStartDays } from "../definition/period.js";
import { ungrantedParts } from "../definition/ranges.js";
import { localDate } from "../definition/time-zone.js";
import { isRefused, phrase, type Refused } from "../refusal.js";
import { reuseFloor, type Sequence } from "../state/ledger.js";
import { type NumberRange, planReset, type Series } from "../state/series.js";
import type { SkippedDay, SlotMark } from "../state/slot-mark.js";
import { indexFrom, replaceSlots } from "../state/slot-ranges.js";
import type { SequenceState } from "../state/state.js";
import { isSamePosition } from "./slots.js";

// Assigns every slot to one day, which decides the period report that lists it. A drawn slot has its document's date. A
// skipped slot has the date of the draw, import or reset that skipped it. Once a day is hard-closed, its slots can't
// change. Days are counted from 1970-01-01, and undefined means that the day is unknown.

/** The corrected date of a number's current draw; undefined if it was never corrected. */
export function correctedDay(
  state: SequenceState,
  series: Series,
  counter: number,
  mark: SlotMark | undefined,
): number | undefined {
  const corrected = mark && state.dates.corrected(series, counter);
  return mark && corrected && isSamePosition(corrected.drawnBy, mark.drawnBy) ? corrected.day : undefined;
}

/** Rejects a change to slots of a hard-closed day. A slot with an unknown day may belong to any day of its series. */
export function frozenSlotRefusal(
  sequence: Sequence,
  series: Series,
  day: number | undefined,
  { field, change }: { readonly field: string; readonly change: Message },
): Refused | undefined {
  if (sequence.closings.length === 0) return undefined;
  const days = day === undefined ? seriesDays(sequence, series) : { first: day, last: day };
  return frozenRefusal(sequence, days, field, change);
}

function seriesDays({ definition }: Sequence, { period }: Series): Days {
  const date = dayOfPeriod(period, definition);
  return date ? { first: periodStartDays(date, definition), last: periodEndDays(date, definition) } : ALL_DAYS;
}

/** Stores the day that newly skipped slots count for. */
export function dateSkipped(
  state: SequenceState,
  series: Series,
  { first, last }: NumberRange,
  { day, definition }: { readonly day: number; readonly definition: Definition },
): void {
  if (first > last) return;
  putSkippedDay(state, series, { first, last, day });
  for (const part of ungrantedParts(definition.ranges, { first, last })) {
    putSkippedDay(state, series, { ...part, day, isUngranted: true });
  }
}

export function putSkippedDay(state: SequenceState, series: Series, slots: Omit<SkippedDay, "step">): void {
  const skipped = state.dates.skipped(series);
  const areAlike = (a: SkippedDay, b: SkippedDay) =>
    a.day === b.day && a.isUngranted === b.isUngranted && a.addedBy === undefined && b.addedBy === undefined;
  replaceSlots(skipped, slots, { ...slots, step: 1 }, areAlike);
  state.dates.putSkipped(series, skipped);
}

/**
 * The days that the skipped slots in these ranges count for. The set includes undefined if a slot has no stored day,
 * because it was skipped before level 7. Steps are ignored: importing 10, 20, 30 also
 * removes a gap at 15 from the reports, so the day of 15 is included.
 */
export function skippedDays(
  state: SequenceState,
  series: Series,
  ranges: readonly NumberRange[],
): ReadonlySet<number | undefined> {
  const days = new Set<number | undefined>();
  for (const { first, last } of ranges) {
    const skipped = state.dates.skipped(series);
    for (let next = first, index = indexFrom(skipped, first); next <= last; index++) {
      const range = skipped[index];
      if (range === undefined || range.first > next) days.add(undefined);
      if (range === undefined || range.first > last) break;
      days.add(range.day);
      next = range.last + 1;
    }
  }
  return days;
}

/** Rejects an attempt to fill or undo a gap of a hard-closed day. */
export function frozenGapRefusal(
  state: SequenceState,
  { sequence, found }: { readonly sequence: Sequence; readonly found: Series | undefined },
  ranges: readonly NumberRange[],
  field: string,
): Refused | undefined {
  if (found === undefined || sequence.closings.length === 0) return undefined;
  for (const day of skippedDays(state, found, ranges)) {
    const refusal = frozenSlotRefusal(sequence, found, day, { field, change: phrase("cannotFill") });
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

/** Rejects a reset that could repeat a number of a hard-closed day, or go back over one of its gaps. */
export function frozenResetRefusal(
  state: SequenceState,
  target: {
    readonly sequence: Sequence;
    readonly found: Series | undefined;
    readonly days: Days;
    readonly floor: number;
  },
  reset: Parameters<typeof planReset>[3],
): Refused | undefined {
  const { sequence, found, days, floor } = target;
  const { newValue } = reset;
  // Plan with `force`. Otherwise the caller would first be told to pass `force`, only to be rejected here.
  const plan = planReset(sequence.definition, found, floor, { ...reset, force: true });
  if (isRefused(plan) || plan.isNewSeries) return undefined;
  const { oldValue, newEpoch } = plan;
  const field = "newValue";
  if (!newEpoch) return frozenGapRefusal(state, target, [{ first: newValue + 1, last: oldValue }], field);
  // Below a floor, series of other periods may have issued the same texts.
  const atRisk = newValue < reuseFloor(sequence.ledger, days.first) ? ALL_DAYS : days;
  return frozenRefusal(sequence, atRisk, field, phrase("cannotRepeat"));
}

/**
 * Stores the day that the slots of a forward reset count for: the nearest day of the series' period that isn't hard-closed.
 * The caller has checked that there is one.
 *
 * @returns the day, unless reports can compute it from the time of the reset
 */
export function dateReset(
  state: SequenceState,
  { sequence, series, days }: { readonly sequence: Sequence; readonly series: Series; readonly days: Days },
  skipped: NumberRange,
  { time }: CommandContext,
): { readonly documentDate?: string } {
  if (skipped.first > skipped.last) return {};
  const { day, ...moved } = openDay(sequence, days, time);
  dateSkipped(state, series, skipped, { day, definition: sequence.definition });
  return moved;
}

/**
 * The day nearest to today among `days` that isn't hard-closed. `documentDate` is only set if a hard close forced the
 * choice of another day.
 */
export function openDay(
  sequence: Sequence,
  days: Days,
  time: number,
): { readonly day: number; readonly documentDate?: string } {
  const nearest = nearestDay(days, daysFromCivil(localDate(time, sequence.definition.zoneTransitions)));
  const closing = closingIn(sequence.closings, { first: nearest, last: nearest }, "hard");
  const day = closing === undefined ? nearest : closing.last < days.last ? closing.last + 1 : closing.first - 1;
  return day === nearest ? { day } : { day, documentDate: dayText(day) };
}
