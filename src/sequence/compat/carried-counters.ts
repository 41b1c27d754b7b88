import type { Definition } from "../definition/definition.js";
import { isSpeltAlike } from "../definition-checks/uniqueness.js";
import { withAdded } from "../draws/carried-counters.js";
import { owesRestoreSkip } from "../draws/skips.js";
import { type CarriedCounter, type DatedCounter, NOTHING_ISSUED, type Sequence } from "../state/ledger.js";
import { NO_FLOOR } from "../state/series.js";
import { identityText } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";

type Versions = (version: number) => Definition;

/**
 * Carries counters over as before the rule `tiesCarriedCounters`. Every change of format then decided anew which ones
 * are dormant, and took a restore's skip for issued numbers.
 */
export function carryWithoutTies(
  sequence: Sequence,
  before: Definition,
  counters: readonly DatedCounter[],
  versions: Versions,
): void {
  const { definition, ledger } = sequence;
  if (ledger.carried.length + counters.length === 0) return;
  ledger.carried = withAdded(sequence, before, counters);
  if (counters.length > 0 && identityText(before) !== identityText(definition)) {
    ledger.floor = { ...ledger.floor, generation: ledger.floor.generation + 1 };
  }
  if (isSpeltAlike(before, definition)) return;
  const isNewFormat =
    ledger.form.highest === NOTHING_ISSUED &&
    !ledger.pastForms.some(({ version }) => isSpeltAlike(versions(version), definition));
  ledger.carried = ledger.carried.map((one) => ({
    ...one,
    isDormant: isNewFormat && ledger.highest >= one.counter && ledger.latestDay >= one.firstDay,
  }));
}

/**
 * Whether `carryWithoutTies` has carried a counter since the restore and made it dormant, perhaps only because of the
 * restore's skip. The lost draws may then have continued from it.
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
