import { daysFromCivil } from "../definition/civil-date.js";
import type { Definition } from "../definition/definition.js";
import { localDate } from "../definition/time-zone.js";
import { isSameForm, isSpeltAlike } from "../definition-checks/uniqueness.js";
import {
  BEFORE_ALL_DAYS,
  type CarriedCounter,
  type DatedCounter,
  type Extent,
  type LastUse,
  NOTHING_ISSUED,
  type Sequence,
} from "../state/ledger.js";
import { NO_FLOOR } from "../state/series.js";
import { identityText } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";
import { appendCarried, withAdded } from "./carried-counters.js";
import { mayStemFromSkip } from "./dormant-counters.js";
import { issuedExtent } from "./restored-counters.js";
import { isSkipping } from "./since-restore.js";

// What a change of the format, reset rule, scope or fiscal year does to the bounds in position.ts. README.md shows each
// of these rules in an example.
//
// 1. A carried counter holds in every format until Folio has issued numbers beyond it, since a new format may just be a
//    correction that matches the previous system's. From then on it is *tied* to the formats that were used until then,
//    and is dormant in all others.
// 2. A change counts from the sequence's last use: its last draw, import or reset. So two changes in a row end where
//    one would, and a change that is taken back moves nothing, unless a restore may have lost draws in between.
// 3. After a restore, a change may be the repetition of a lost one. If it raises a bound, the lost draws began above
//    that, so every series skips the safety distance again.
// 4. Lost draws may also have come between two such changes. Say that format A is at 500, format B drew 501 to 510, and
//    a yearly rule then continued above those. When both changes are redone, B seems unused, and would start again. So
//    until the skipping ends, no counter becomes dormant, and `lostBound` is carried too. That includes a change that
//    is taken back. It gets its former floor, so a reset without `force` can undo a mistake.

export interface Change {
  readonly before: Definition;
  readonly lastUse: LastUse;
  /** The counters that resets have moved under the settings of `before`. */
  readonly counters: readonly DatedCounter[];
  /** Lost draws may have used the settings of `before`. `lastUse` then describes those settings. */
  readonly followsLostDraws: boolean;
  /** Reads an earlier version of the definition. */
  readonly versions: (version: number) => Definition;
}

/** Updates the ledger of a sequence whose definition has just replaced `before`, and whose floor is already set. */
export function carryOver(state: SequenceState, sequence: Sequence, change: Change): void {
  const { definition, ledger } = sequence;
  const { before, lastUse, counters, followsLostDraws, versions } = change;
  if (isSameForm(definition, before)) return;
  if (isSameForm(definition, versions(lastUse.version))) {
    const keepsFloor = ledger.floor.counter !== NO_FLOOR && mayHaveLostUse(state, change);
    const floor = keepsFloor ? { ...ledger.floor, skipGeneration: lastUse.floor.skipGeneration } : lastUse.floor;
    Object.assign(ledger, { floor, carried: lastUse.carried, lastUse: undefined });
    return;
  }
  const knownUse = ledger.lastUse ?? lastUse;
  const extent = issuedExtent(state, ledger);
  const carried = withAdded(sequence, before, counters).map((one) => {
    if (followsLostDraws && !one.isDormant) return one;
    const tiedTo = one.tiedTo ?? formatsToTie(state, sequence, one, extent, change);
    const holds = tiedTo?.versions.some((version) => isSpeltAlike(versions(version), definition)) ?? true;
    return { ...one, tiedTo, isDormant: !holds };
  });
  const heldBefore = (one: CarriedCounter) => lastUse.carried.some((old) => !old.isDormant && isSame(old, one));
  const lost = followsLostDraws ? lostBound(sequence, change) : undefined;
  const isRaised =
    ledger.floor.counter !== NO_FLOOR ||
    (lost !== undefined && hasNewSeries(sequence, change)) ||
    carried.some((one) => !one.isDormant && !heldBefore(one));
  // Reports only look for jumps in a sequence whose floor has a new generation.
  const generation = ledger.floor.generation + (isRaised ? 1 : 0);
  const skipGeneration = isRaised && isSkipping(state.restore()) ? generation : lastUse.floor.skipGeneration;
  Object.assign(ledger, { floor: { ...ledger.floor, generation, skipGeneration }, carried, lastUse });
  if (followsLostDraws || knownUse.precedesRedoneChange)
    keepKnownUse(state, sequence, { ...change, lastUse: knownUse });
  if (lost !== undefined) ledger.carried = appendCarried(carried, [lost], "", definition.version);
}

/** Remembers the last use that the state knows. A return to its form gets that use's floor, as without a restore. */
function keepKnownUse(state: SequenceState, { definition, ledger }: Sequence, change: Change): void {
  const { lastUse, versions } = change;
  const isTakenBack = isSameForm(definition, versions(lastUse.version));
  ledger.lastUse = isTakenBack ? undefined : { ...lastUse, precedesRedoneChange: true };
  if (!isTakenBack || ledger.floor.counter === NO_FLOOR || mayHaveLostUse(state, change)) return;
  ledger.floor = { ...ledger.floor, counter: lastUse.floor.counter, latestDay: lastUse.floor.latestDay };
}

function hasNewSeries({ definition }: Sequence, { before }: Change): boolean {
  return identityText(definition) !== identityText(before);
}

/**
 * The counter above which lost draws may have continued after this change; undefined if there is none. New series may
 * have got a floor, which is the highest counter of any period. Series that go on may have risen to the former floor.
 */
function lostBound(sequence: Sequence, change: Change): DatedCounter | undefined {
  const { definition, ledger } = sequence;
  const { floor, carried } = change.lastUse;
  const today = daysFromCivil(localDate(definition.updatedAt, definition.zoneTransitions));
  const latestDay = Math.max(today, (ledger.unskipped ?? ledger).latestDay);
  const highest = Math.max(ledger.highest, ...[...carried, ...change.counters].map(({ counter }) => counter));
  const mayHaveHadFloor = hasNewSeries(sequence, change) || ledger.floor.counter !== NO_FLOOR;
  const bound = mayHaveHadFloor ? { counter: highest, latestDay } : floor;
  if (bound.counter === NO_FLOOR) return undefined;
  return { counter: bound.counter, firstDay: BEFORE_ALL_DAYS, lastDay: Math.min(bound.latestDay, latestDay) };
}

/**
 * Whether a restore may have lost draws that followed the last known use, in another form. Its resets would count as a
 * use, but it has none for a form whose series are all unknown, as after a change to a counter for each site.
 */
function mayHaveLostUse(state: SequenceState, { lastUse, versions }: Change): boolean {
  const restore = state.restore();
  return isSkipping(restore) && versions(lastUse.version + 1).updatedAt < restore.time;
}

/** undefined while Folio has issued no number beyond the counter. */
function formatsToTie(
  state: SequenceState,
  sequence: Sequence,
  one: CarriedCounter,
  { highest, latestDay }: Extent,
  { before, lastUse, versions }: Change,
): CarriedCounter["tiedTo"] {
  const { form, pastForms, resetVersion } = sequence.ledger;
  const forms = [form, ...pastForms].filter((use) => use.highest !== NOTHING_ISSUED);
  const used = [...new Set([...forms.map(({ version }) => version), lastUse.version, resetVersion || lastUse.version])];
  if (!one.isDormant) return highest >= one.counter && latestDay >= one.firstDay ? { versions: used } : undefined;
  // Only an older level leaves a counter dormant without tying it. It stays dormant in the format that it was left in.
  if (mayStemFromSkip(state, before.prefix, one, versions)) return undefined;
  return { versions: used.filter((version) => !isSpeltAlike(versions(version), before)) };
}

function isSame(a: CarriedCounter, b: CarriedCounter): boolean {
  return a.version === b.version && a.counter === b.counter && a.firstDay === b.firstDay && a.lastDay === b.lastDay;
}
