import type { StateStore } from "../../../raft/machine.js";
import type { Definition } from "../../definition/definition.js";
import { countUsable, todayOf } from "../../draws/ranges.js";
import { NO_FLOOR } from "../../state/series.js";
import { SequenceMachine } from "../sequence-machine.js";
import { owedUpTo } from "./inherited-skips.js";
import { counterId, type Reach } from "./reaches.js";

export interface Shortfall {
  readonly folder: string;
  readonly reach: Reach;
  /** The safety distance that would cover it. */
  readonly slots: number;
}

/** Finds the series of the replaced data that is furthest ahead of what the restore knows. */
export function findShortfall(
  state: StateStore,
  replaced: readonly { readonly folder: string; readonly reaches: readonly Reach[] }[],
  known: readonly Reach[],
  now: number,
): Shortfall | undefined {
  const { tables } = new SequenceMachine(state);
  const highest = new Map(known.map((reach) => [counterId(reach), reach.highest]));
  let worst: Shortfall | undefined;
  for (const { folder, reaches } of replaced) {
    for (const reach of reaches) {
      const definition = tables.sequence(reach.prefix)?.definition;
      const reached = highest.get(counterId(reach)) ?? (definition && definition.start - definition.step);
      // The replaced data may have skipped an earlier restore's distance, which the restored state has yet to skip.
      const owed = owedUpTo(tables, reach);
      const from = owed === NO_FLOOR ? reached : Math.max(owed, reached ?? owed);
      const slots = distanceAfter(from, reach, definition, now);
      if (slots > (worst?.slots ?? 0)) worst = { folder, reach, slots };
    }
  }
  return worst;
}

/**
 * The safety distance that takes a series from `from` to `reach.highest`. If the sequence has ranges, only the counters
 * inside them count, as they do when skipping.
 */
function distanceAfter(
  from: number | undefined,
  reach: Reach,
  definition: Definition | undefined,
  now: number,
): number {
  const { highest, slots } = reach;
  // The restored definition may lack some of the replaced data's ranges.
  const { ranges = [] } = reach.definition ?? {};
  if (ranges.length === 0) return from === undefined ? slots : Math.ceil((highest - from) / (definition?.step ?? 1));
  const today = todayOf(definition ?? { zoneTransitions: [] }, now);
  return countUsable(ranges, (from ?? -1) + 1, today) - countUsable(ranges, highest + 1, today);
}
