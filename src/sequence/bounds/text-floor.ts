import { highestOfOtherSpellings, type Spelt } from "../compat/spellings.js";
import type { CivilDate } from "../definition/civil-date.js";
import { periodStartDays } from "../definition/period.js";
import { reuseFloor, type Sequence } from "../state/ledger.js";
import type { Series } from "../state/series.js";
import type { SequenceState } from "../state/state.js";

/**
 * Like `issued` in position.ts, for a counter that would go back or a hole that would be filled: the sequence's floor
 * counts even if the series has already moved above it.
 * @param found undefined if the same goes for other spellings
 */
export function textFloor(
  state: SequenceState,
  { definition, ledger }: Sequence,
  lookup: Spelt & { readonly place: { readonly date: CivilDate } },
  found: Series | undefined,
): number {
  return Math.max(
    reuseFloor(ledger, periodStartDays(lookup.place.date, definition)),
    highestOfOtherSpellings(state, definition, lookup, found),
  );
}
