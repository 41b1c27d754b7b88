import type { CivilDate } from "../definition/civil-date.js";
import type { Days } from "../definition/closed-periods.js";
import type { Definition } from "../definition/definition.js";
import { periodEndDays, periodStartDays } from "../definition/period.js";
import type { CarriedCounter, DatedCounter, Sequence } from "../state/ledger.js";
import { NO_FLOOR, type Series } from "../state/series.js";
import { identityText } from "../state/series-identity.js";

// A reset to 4710 usually means that a previous system issued the numbers up to 4710. A new reset rule or scope has new
// series, which would issue them again. So the change *carries* the counter over: draws for its days continue above it.
// Unlike a floor, it binds only draws. Folio hasn't issued those numbers, so an import may list them, and a reset may go
// back over them without `force`. carry-over.ts says in which formats it holds.

/** Where resets have left a sequence's counters. Apply can't scan the series, so the command brings this along. */
export interface ResetCounters {
  /** The definition's version and the ledger's `resetIndex` when they were read; 0 if the sequence didn't exist. */
  readonly version: number;
  readonly resetIndex: number;
  readonly counters: readonly DatedCounter[];
}

/** Limits the counters of a command and of a ledger. It affects stored rows, so changing it needs a new level. */
const CARRIED_MAX = 32;

export function readingPoint(sequence: Sequence | undefined): Omit<ResetCounters, "counters"> {
  return { version: sequence?.definition.version ?? 0, resetIndex: sequence?.ledger.resetIndex ?? 0 };
}

/** Whether a reset or another change has been applied since the counters were read. */
export function isOutdated({ version, resetIndex }: ResetCounters, { definition, ledger }: Sequence): boolean {
  return version !== definition.version || resetIndex !== ledger.resetIndex;
}

/** One counter that covers both. */
export function covering(a: DatedCounter, b: DatedCounter): DatedCounter {
  return {
    counter: Math.max(a.counter, b.counter),
    firstDay: Math.min(a.firstDay, b.firstDay),
    lastDay: Math.max(a.lastDay, b.lastDay),
  };
}

/** Merges the first counters of a list that is too long. */
export function withinLimit<Item>(counters: readonly Item[], merge: (a: Item, b: Item) => Item): readonly Item[] {
  if (counters.length <= CARRIED_MAX) return counters;
  return [counters.slice(0, 1 - CARRIED_MAX).reduce(merge), ...counters.slice(1 - CARRIED_MAX)];
}

/** The ledger's carried counters plus these, if the definition divides the series in another way than `before`. */
export function withAdded(
  { definition, ledger }: Sequence,
  before: Definition,
  counters: readonly DatedCounter[],
): readonly CarriedCounter[] {
  const [identity, nextIdentity] = [identityText(before), identityText(definition)];
  if (identity === nextIdentity) return ledger.carried;
  // A return to earlier settings finds their series as it left them.
  const kept = ledger.carried.filter((one) => one.identity !== nextIdentity);
  return appendCarried(kept, counters, identity, definition.version);
}

/** @param version the definition that carries the counters over */
export function appendCarried(
  kept: readonly CarriedCounter[],
  counters: readonly DatedCounter[],
  identity: string,
  version: number,
): readonly CarriedCounter[] {
  const added = counters.map((one) => ({ ...one, identity, version, isDormant: false }));
  const merge = (a: CarriedCounter, b: CarriedCounter) => ({
    ...covering(a, b),
    identity: "",
    version: b.version,
    isDormant: false,
  });
  return withinLimit([...kept, ...added], merge);
}

/**
 * The carried counter that a draw for this date must stay above; NO_FLOOR if there is none.
 * @param counts selects the carried counters to consider
 */
export function carriedCounter(
  { definition, ledger }: Sequence,
  series: Series | undefined,
  date: CivilDate,
  counts: (carried: CarriedCounter) => boolean,
): number {
  const days = { first: periodStartDays(date, definition), last: periodEndDays(date, definition) };
  let highest = NO_FLOOR;
  for (const one of ledger.carried) {
    if (binds(one, series, days) && counts(one)) highest = Math.max(highest, one.counter);
  }
  return highest;
}

/**
 * The value that draws continue from: a series' own counter, raised in whole steps up to a carried one. With a step of
 * 10, a series at 1 that must stay above 4715 stands at 4711.
 */
export function raisedToCarried(own: number, carried: number, step: number): number {
  if (carried === NO_FLOOR || carried <= own) return own;
  // An unused series may stand below 0, so the distance can exceed the safe integers.
  return carried - Number((BigInt(carried) - BigInt(own)) % BigInt(step));
}

function binds(carried: CarriedCounter, series: Series | undefined, days: Days): boolean {
  const isLowered = series !== undefined && series.loweredVersion >= carried.version;
  return !carried.isDormant && !isLowered && carried.firstDay <= days.last && days.first <= carried.lastDay;
}

/** Frees a series that was just reset from the carried counters that its next number wouldn't exceed. */
export function goBelowCarried({ definition, ledger }: Sequence, series: Series, days: Days): void {
  const next = series.current + definition.step;
  const undone = ledger.carried.filter((one) => one.counter >= next && binds(one, series, days));
  if (undone.length === 0) return;
  series.loweredVersion = definition.version;
  if (definition.scope !== "global") return;
  // No other series has these days, so the next change of settings must not bring the counter back for them.
  ledger.carried = ledger.carried
    .map((one) => (undone.includes(one) && one.lastDay <= days.last ? { ...one, lastDay: days.first - 1 } : one))
    .filter(({ firstDay, lastDay }) => firstDay <= lastDay);
}
