import type { Message } from "../../lib/messages.js";
import type { CommandContext } from "../apply-context.js";
import { type CivilDate, civilFromDays, daysFromCivil } from "../definition/civil-date.js";
import type { Definition } from "../definition/definition.js";
import { dayOfPeriod } from "../definition/period.js";
import { localDate } from "../definition/time-zone.js";
import { phrase, type Refused, refused } from "../refusal.js";
import { countedAbove, limitLastDay, limitsInOrder, recountDay } from "../slots/date-order.js";
import {
  isClosedDay,
  isPoolFull,
  NO_REUSE,
  POOL_RANGES_MAX,
  putIntoPool,
  type ReuseLimits,
  reuseLimits,
  takeFromPool,
  tidyPool,
} from "../slots/pool.js";
import { frozenSlotRefusal } from "../slots/slot-dates.js";
import { FIRST_DRAW, isImportedSlot, type LastChange, markSlots, type Stretch, stateOf } from "../slots/slots.js";
import type { Sequence } from "../state/ledger.js";
import type { Series } from "../state/series.js";
import { sizeOf } from "../state/slot-ranges.js";
import { mayBecome } from "../state/slot-states.js";
import type { SequenceState } from "../state/state.js";
import type { Settlement } from "./result.js";

/** The states that callers can move a drawn number to. */
export type SettledState = "confirmed" | "released" | "void";

export interface Slots {
  readonly sequence: Sequence;
  readonly series: Series;
  readonly stretches: readonly Stretch[];
  /** The date that they were drawn for, in days since 1970-01-01; undefined: unknown. */
  readonly day: number | undefined;
}

/** Why the slots can't move to the state `to`; undefined if they can. */
export function settlingRefusal(
  state: SequenceState,
  { sequence, series, stretches, day }: Slots,
  to: SettledState,
  context: CommandContext,
  nameOf: (counter: number) => string | Message,
): Refused | undefined {
  const { steadyTime } = context;
  for (const { first, mark } of stretches) {
    const from = stateOf(mark, steadyTime);
    if (!mayBecome(from, to)) return refused("CONFLICT", "counter", REASONS[from], { number: nameOf(first) });
    // Even on a hard-closed day, open reservations can be settled, and numbers confirmed: that changes no total in a
    // report.
    if (from === "reserved" || to === "confirmed") continue;
    const change = phrase(to === "void" ? "cannotVoid" : "cannotRelease", { number: nameOf(first) });
    const frozen = frozenSlotRefusal(sequence, series, day, { field: "counter", change });
    if (frozen !== undefined) return frozen;
  }
  if (to !== "released" || series.pooled < POOL_RANGES_MAX) return undefined;
  if (!isPoolFull(state, series, steadyTime, limitsForTidying(state, sequence, series, context))) return undefined;
  return refused("NOT_EXECUTED", "", "poolFull", { max: POOL_RANGES_MAX });
}

const REASONS = {
  issued: "isIssued",
  reserved: "isReserved",
  confirmed: "isConfirmed",
  released: "isReleased",
  void: "isVoid",
} as const;

/** Moves the slots to the state `to`. The caller has checked the transition. */
export function settleSlots(
  state: SequenceState,
  { sequence, series, stretches, day }: Slots,
  to: SettledState,
  context: CommandContext,
): Pick<Settlement, "earlier" | "isClosed"> {
  const { index, ordinal, steadyTime } = context;
  // File this command under the numbers' document date, so that the report of that period finds it.
  state.dates.touch(day);
  const change = { index, ordinal };
  const earlier: LastChange[] = [];
  const limits = limitsOf(sequence, series);
  const isReusable = to === "released" && sequence.definition.gapPolicy === "reuse";
  if (series.pooled >= POOL_RANGES_MAX) {
    tidyPool(state, series, steadyTime, limitsForTidying(state, sequence, series, context));
  }
  for (const { mark, ...slots } of stretches) {
    const { first, last } = slots;
    earlier.push({ first, last, ...(mark?.change ?? FIRST_DRAW) });
    if (mark?.state === "reserved" || mark?.state === "released") {
      // `series.gaps` counts the released slots that aren't in the pool. These slots are changing state, so subtract
      // those that the pool didn't have. Stop at 0, because old versions could lose a slot from the pool without
      // counting it (`isTorn` in slots/pool.ts).
      const pooled = takeFromPool(state, series, slots);
      series.gaps = Math.max(0, series.gaps - (sizeOf(slots) - pooled));
    }
    if (to === "released") {
      if (isReusable && first > limits.floor && !precedesRestore(state, series, first)) {
        putIntoPool(state, series, { ...slots, freeAt: 0, stays: false, day });
      } else series.gaps += sizeOf(slots);
    }
    markSlots(state, series, { ...slots, state: to, drawnBy: mark?.drawnBy ?? FIRST_DRAW, change, freeAt: 0 });
  }
  // `endedIndex` tells retries of earlier draws to check whether their numbers are still theirs.
  if (to !== "confirmed") {
    series.endedIndex = index;
    forgetDay(state, { sequence, series, stretches, day }, to, context);
  }
  state.putSeries(series);
  return isReusable && isClosedDay(limits, day) ? { earlier, isClosed: true } : { earlier };
}

/**
 * A released number no longer blocks earlier dates in a chronological series. A void one may be a cancelled invoice,
 * so it still does, unless it was dated ahead: that is a typo, and would block the series until that day.
 */
function forgetDay(
  state: SequenceState,
  { sequence, series, stretches, day }: Slots,
  to: "released" | "void",
  { time, steadyTime }: CommandContext,
): void {
  const newest = state.series(series.prefix, series.period, series.scopeKey);
  if (newest === undefined || day === undefined) return;
  const today = daysFromCivil(localDate(time, sequence.definition.zoneTransitions));
  const isAhead = day > today;
  for (const stretch of stretches) {
    const { mark } = stretch;
    const isForgotten = mark?.state === "released" || (mark?.state === "reserved" && mark.freeAt === 0);
    if (!isForgotten && (isAhead || stretch.first > countedAbove(newest))) {
      const stillBlocks = to === "void" && !isAhead && stateOf(mark, steadyTime) !== "released";
      recountDay(newest, day, -sizeOf(stretch), stillBlocks ? sizeOf(stretch) : 0);
    }
    if (isAhead && series.hasEnded !== true) limitLastDay(newest, stretch.last, today);
  }
  state.putSeries(newest);
}

/**
 * Whether a released number must not be reused because of a restore. The lost entries may have released any number from
 * before the restore and given it to another document. They may also have issued a counter that was imported since,
 * even under another text.
 */
function precedesRestore(state: SequenceState, series: Series, counter: number): boolean {
  const { firstAfterRestore } = series;
  if (firstAfterRestore === undefined) return false;
  return counter < firstAfterRestore || isImportedSlot(state, series, counter);
}

/** A full pool also gives up the numbers that don't fit a chronological series' latest date. */
function limitsForTidying(state: SequenceState, sequence: Sequence, series: Series, context: CommandContext) {
  const { steadyTime } = context;
  const limits = limitsOf(sequence, series);
  return limitsInOrder(state, sequence, series, limits, { day: series.lastDay ?? 0, steadyTime });
}

function limitsOf(sequence: Sequence, series: Series): ReuseLimits {
  const date = dayIn(series.period, sequence.definition);
  return date === undefined ? NO_REUSE : reuseLimits(sequence, series, date);
}

/** A day in the period; undefined if the definition no longer has such periods. */
function dayIn(period: string, definition: Definition): CivilDate | undefined {
  if (definition.resetRule === "never") return period === "" ? civilFromDays(0) : undefined;
  return dayOfPeriod(period, definition);
}
