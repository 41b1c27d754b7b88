import { withAdded } from "../bounds/bounds.js";
import type { Definition } from "../definition/definition.js";
import { isSpeltAlike } from "../definition-checks/uniqueness.js";
import { type DatedCounter, NOTHING_ISSUED, type Sequence } from "../state/ledger.js";
import { identityText } from "../state/series-identity.js";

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
