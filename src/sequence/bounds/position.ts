import { highestOfOtherSpellings } from "../compat/spellings.js";
import type { CivilDate } from "../definition/civil-date.js";
import type { Definition } from "../definition/definition.js";
import { periodStartDays } from "../definition/period.js";
import type { ScopeValues } from "../definition/template/template.js";
import { floorFor, type Sequence } from "../state/ledger.js";
import type { NormalForms } from "../state/normalize.js";
import { applyFloor, NO_FLOOR, nextCounter, type Series } from "../state/series.js";
import type { SequenceState } from "../state/state.js";
import { carriedCounter } from "./carried-counters.js";
import { deferredSkipOf } from "./deferred-skips.js";
import { dormantSinceRestore } from "./dormant-counters.js";
import { type PendingSkip, skipBeforeDraw, wasRaised } from "./skips.js";

// Where a series continues. Usually that is one step after its counter, but five things can hold it higher:
//
// | bound                                                 | a draw      | an import   | an operator's reset      |
// | texts issued under earlier settings (state/ledger.ts) | stays above | stays above | needs `force` to go back |
// | a site's other spellings (compat/spellings.ts)        | stays above | stays above | needs `force` to go back |
// | a carried counter (carried-counters.ts)               | stays above | ignores it  | may go back              |
// | a restore's safety distance (deferred-skips.ts)       | skips it    | ignores it  | needs `force` to go back |
// | the end of an unfinished import (list-ends.ts)        | skips it    | ignores it  | needs `force` to go back |
//
// Previews and restores ask as a draw does: a preview predicts one, and a safety distance begins where the lost draws
// began.

export type Purpose = "draw" | "import" | "reset";

/** Names a series. */
export interface SeriesLookup {
  readonly place: { readonly date: CivilDate; readonly period: string; readonly scopeKey: string };
  /** Normalized. */
  readonly scope: ScopeValues;
  /** The scope as the caller sent it; undefined leaves out its other spellings. */
  readonly given: (NormalForms & { readonly scope: ScopeValues }) | undefined;
}

/** A series and its bounds. A bound that doesn't exist is NO_FLOOR. */
export interface SeriesPosition {
  /** The stored series; undefined before its first draw, import or reset. */
  readonly found: Series | undefined;
  /** Other series may have issued the same texts up to this counter. */
  readonly issued: number;
  readonly carried: number;
  /** The highest bound that holds for the purpose. New numbers must be above it. */
  readonly floor: number;
  /** What a draw must skip after that; undefined for other purposes. */
  readonly pending?: PendingSkip | undefined;
}

export function locate(
  purpose: Purpose,
  state: SequenceState,
  sequence: Sequence,
  lookup: SeriesLookup,
  time: number,
): SeriesPosition {
  const { definition, ledger } = sequence;
  const { place } = lookup;
  const found = state.series(definition.prefix, place.period, place.scopeKey);
  const firstDay = periodStartDays(place.date, definition);
  const issued = Math.max(floorFor(ledger, found, firstDay), highestOfOtherSpellings(state, definition, lookup, found));
  const carried = ledger.carried.length === 0 ? NO_FLOOR : carriedBound(state, sequence, place, found);
  const doubtful = found === undefined ? dormantSinceRestore(state, sequence, firstDay) : NO_FLOOR;
  const floor = purpose === "draw" ? Math.max(issued, carried, doubtful) : issued;
  const pending = purpose === "draw" ? skipBeforeDraw(state, definition, place, found, floor, time) : undefined;
  return { found, issued, carried, floor, pending };
}

/** Leaves out a counter that was carried for lost draws if the series' deferred skip passes it, and records the gap. */
function carriedBound(
  state: SequenceState,
  sequence: Sequence,
  place: SeriesLookup["place"],
  found: Series | undefined,
): number {
  const skip = deferredSkipOf(state, { ...place, prefix: sequence.ledger.prefix }, found);
  return carriedCounter(sequence, found, place.date, (one) => !one.isLost || one.counter > (skip?.last ?? NO_FLOOR));
}

type Bounded = Pick<SeriesPosition, "found" | "floor" | "pending">;

/** The first slot above the counter and the floor; undefined if it would exceed the maximum. */
export function firstSlot(definition: Definition, { found, floor }: Bounded): number | undefined {
  return nextCounter(definition, found?.current, floor);
}

/** The first slot after the pending skip. Granted ranges can move a draw further (draws/ranges.ts). */
export function firstFresh(definition: Definition, { found, floor, pending }: Bounded): number | undefined {
  return nextCounter(definition, pending?.range?.last ?? found?.current, floor);
}

/**
 * If only a carried counter leaves a series without numbers, the value to which a reset frees it; otherwise undefined.
 */
export function freeingReset(definition: Definition, { found, issued, carried }: SeriesPosition): number | undefined {
  const own = firstSlot(definition, { found, floor: issued });
  if (own === undefined || firstSlot(definition, { found, floor: Math.max(issued, carried) }) !== undefined) {
    return undefined;
  }
  return Math.max(0, own - definition.step, issued, found?.guard ?? NO_FLOOR);
}

/**
 * The series to change. Creates it if it is new, and raises its guard to the floor.
 * @param leavesSkip whether the command leaves a restore's skip to the next draw
 */
export function openSeries(
  state: SequenceState,
  { definition, ledger }: Sequence,
  place: SeriesLookup["place"],
  { found, floor }: Bounded,
  leavesSkip = false,
): Series {
  const series = found ?? state.newSeries(definition.prefix, place.period, place.scopeKey);
  // Only its old generation says that a raised series must skip again. Say that a redone change continues above 501,
  // where lost draws got 502 and 503. With the new generation, 503 would follow an import of 502, or a reset to it.
  const stillOwesSkip = leavesSkip && found !== undefined && wasRaised(state, found);
  applyFloor(series, floor, stillOwesSkip ? series.floorGeneration : ledger.floor.generation);
  // The floor includes the counters of a site's other spellings, so later commands needn't look them up again.
  if (definition.scope !== "global") series.hasPassedSpellings = true;
  return series;
}
