import { eachRow, type StateStore } from "../../../raft/machine.js";
import { deferredSkipOf, owesRestoreSkip, skipBeforeDraw } from "../../bounds/bounds.js";
import { NO_FLOOR, type SeriesRef } from "../../state/series.js";
import { ALL_SERIES, sequenceRange } from "../codec/row-keys.js";
import { seriesOfRow } from "../codec/rows.js";
import { SequenceMachine } from "../sequence-machine.js";
import { seriesOfDeferredSkip } from "../tables/pauses.js";
import type { SequenceTables } from "../tables/tables.js";

// The lost or replaced cluster may itself come from a restore, whose safety distance some series haven't skipped yet.
// That distance stands for the numbers that the earlier restore lost, so the next one inherits it.

/** A series that has yet to skip up to the counter `last`. */
export interface OwedSkip extends SeriesRef {
  readonly last: number;
}

export interface OwedSkips {
  readonly counters: readonly OwedSkip[];
  /** The safety distance, if the pause hasn't ended, so that a list may still bring back other series; otherwise 0. */
  readonly pausedDistance: number;
}

/** @param state flushed @returns undefined if it skips nothing */
export async function readOwedSkips(state: StateStore): Promise<OwedSkips | undefined> {
  const { tables, pause } = new SequenceMachine(state);
  if (tables.restore() === undefined) return undefined;
  const counters: OwedSkip[] = [];
  const add = ({ prefix, period, scopeKey }: SeriesRef) => {
    const last = owedUpTo(tables, { prefix, period, scopeKey });
    if (last !== NO_FLOOR) counters.push({ prefix, period, scopeKey, last });
  };
  for await (const row of eachRow(state, ALL_SERIES)) add(seriesOfRow(row));
  for (const skip of await readSkipsWithoutSeries(tables, state)) counters.push(skip);
  return counters.length > 0 || pause !== undefined ? { counters, pausedDistance: pause?.distance ?? 0 } : undefined;
}

/** The deferred skips of series that don't exist yet. @param state flushed */
export async function readSkipsWithoutSeries(tables: SequenceTables, state: StateStore): Promise<OwedSkip[]> {
  const skips: OwedSkip[] = [];
  for await (const row of eachRow(state, sequenceRange("deferred", undefined))) {
    const name = seriesOfDeferredSkip(row);
    const last = owedUpTo(tables, name);
    if (last !== NO_FLOOR) skips.push({ ...name, last });
  }
  return skips;
}

/** The last counter that a series has yet to skip for a restore; NO_FLOOR if there is none. */
export function owedUpTo(tables: SequenceTables, name: SeriesRef): number {
  const { prefix, period, scopeKey } = name;
  const series = tables.series(prefix, period, scopeKey);
  const definition = owesRestoreSkip(tables, prefix, series) ? tables.sequence(prefix)?.definition : undefined;
  // A restore below level 18 left its distance to all series that it hadn't moved.
  const pending = definition && skipBeforeDraw(tables, definition, name, series, NO_FLOOR, tables.restore()?.time ?? 0);
  return Math.max(deferredSkipOf(tables, name, series)?.last ?? NO_FLOOR, pending?.range?.last ?? NO_FLOOR);
}
