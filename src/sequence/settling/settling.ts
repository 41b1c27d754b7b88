import type { CommandContext } from "../apply-context.js";
import type { Definition } from "../definition/definition.js";
import { dayOfPeriod, periodStartDays } from "../definition/period.js";
import { type Refused, refused } from "../refusal.js";
import { isPoolFull, POOL_RANGES_MAX, putIntoPool, takeFromPool, tidyPool } from "../slots/pool.js";
import { FIRST_DRAW, type LastChange, markSlots, type Stretch, stateOf } from "../slots/slots.js";
import { reuseFloor, type Sequence } from "../state/ledger.js";
import type { Series } from "../state/series.js";
import { sizeOf } from "../state/slot-ranges.js";
import { mayBecome } from "../state/slot-states.js";
import type { SequenceState } from "../state/state.js";

/** What callers do to numbers that were drawn. */
export type SettledState = "confirmed" | "released" | "void";

export interface Slots {
  readonly sequence: Sequence;
  readonly series: Series;
  readonly stretches: readonly Stretch[];
}

/** Why the slots cannot become that; undefined if they can. */
export function settlingProblem(
  state: SequenceState,
  { sequence, series, stretches }: Slots,
  to: SettledState,
  { steadyTime }: CommandContext,
  nameOf: (counter: number) => string,
): Refused | undefined {
  for (const { first, mark } of stretches) {
    const from = stateOf(mark, steadyTime);
    if (!mayBecome(from, to)) return refused("CONFLICT", "counter", `${nameOf(first)} is ${from}: ${REASONS[from]}`);
  }
  if (to !== "released" || !isPoolFull(state, series, steadyTime, returnFloor(sequence, series))) return undefined;
  const detail = `${POOL_RANGES_MAX} released numbers of the series wait to be drawn again, which is as many as may be`;
  return refused("NOT_EXECUTED", "", detail);
}

const REASONS = {
  issued: "it was drawn for good",
  reserved: "it waits to be confirmed",
  confirmed: "it is in use for good, and may only be declared void",
  released: "it belongs to nobody",
  void: "it stays a gap for good",
} as const;

/** The caller has checked the transition. @returns the commands that last changed the slots */
export function settleSlots(
  state: SequenceState,
  { sequence, series, stretches }: Slots,
  to: SettledState,
  { index, ordinal, steadyTime }: CommandContext,
): readonly LastChange[] {
  const change = { index, ordinal };
  const earlier: LastChange[] = [];
  const floor = returnFloor(sequence, series);
  if (series.pooled >= POOL_RANGES_MAX) tidyPool(state, series, steadyTime, floor);
  for (const { mark, ...slots } of stretches) {
    const { first, last } = slots;
    earlier.push({ first, last, ...(mark?.change ?? FIRST_DRAW) });
    if (mark?.state === "reserved" || mark?.state === "released") {
      // What was released and is in no pool stayed a gap.
      series.gaps -= sizeOf(slots) - takeFromPool(state, series, slots);
    }
    if (to === "released") {
      if (sequence.definition.gapPolicy === "reuse" && first > floor) {
        putIntoPool(state, series, { ...slots, freeAt: 0, stays: false });
      } else series.gaps += sizeOf(slots);
    }
    markSlots(state, series, { ...slots, state: to, life: mark?.life ?? FIRST_DRAW, change, freeAt: 0 });
  }
  if (to !== "confirmed") series.endedIndex = index;
  state.putSeries(series);
  return earlier;
}

/** Released numbers of the series up to here are not handed out again. */
function returnFloor({ definition, ledger }: Sequence, { period }: Series): number {
  const start = periodStart(period, definition);
  return start === undefined ? Number.POSITIVE_INFINITY : reuseFloor(ledger, start);
}

/** undefined: the definition has no such periods any more. */
function periodStart(period: string, definition: Definition): number | undefined {
  if (definition.resetRule === "never") return period === "" ? Number.NEGATIVE_INFINITY : undefined;
  const day = dayOfPeriod(period, definition);
  return day && periodStartDays(day, definition);
}
