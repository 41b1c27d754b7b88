import type { Definition } from "../definition/definition.js";
import type { CarriedCounter, Sequence } from "../state/ledger.js";
import { NO_FLOOR } from "../state/series.js";
import type { SequenceState } from "../state/state.js";
import { owesRestoreSkip } from "./skips.js";

type Versions = (version: number) => Definition;

/**
 * Whether a level below 16 has carried a counter since the restore and made it dormant,
 * perhaps only because of the restore's skip. The lost draws may then have continued from it.
 */
export function mayStemFromSkip(state: SequenceState, prefix: string, one: CarriedCounter, versions: Versions) {
  if (!one.isDormant || one.tiedTo !== undefined || !owesRestoreSkip(state, prefix, undefined)) return false;
  return versions(one.version).updatedAt >= (state.restore()?.time ?? 0);
}

/** The highest such counter that reaches this day, for a series that has yet to begin; NO_FLOOR if there is none. */
export function dormantSinceRestore(state: SequenceState, { ledger }: Sequence, firstDay: number): number {
  const { prefix, carried } = ledger;
  if (carried.length === 0) return NO_FLOOR;
  const versions = (version: number) => state.definitionVersion(prefix, version);
  const doubtful = carried.filter((one) => one.lastDay >= firstDay && mayStemFromSkip(state, prefix, one, versions));
  return Math.max(NO_FLOOR, ...doubtful.map(({ counter }) => counter));
}
