import type { Days } from "../definition/closed-periods.js";
import { dayText } from "../definition/closed-periods.js";
import {
  DEFINITION_SETTINGS,
  type Definition,
  type DefinitionChange,
  isSameValue,
  SETTING_NAMES,
  settingNeeds,
} from "../definition/definition.js";
import { hasExpired } from "../definition/ranges.js";
import { todayOf } from "../draws/ranges.js";
import { isSkipping } from "../draws/since-restore.js";
import { type Rules, supports } from "../levels.js";
import type { Refused } from "../refusal.js";
import { refused } from "../refusal.js";
import { runOf } from "../slots/slots.js";
import type { NumberRange, Series } from "../state/series.js";
import type { SequenceState } from "../state/state.js";

/**
 * Before its level, a setting always has its default, such as an empty list of `ranges`. A caller that sends back the definition that it
 * has read includes that value, and must not have to wait until all members know the setting. So it is left out.
 */
export function changeForOlderMembers(change: DefinitionChange, rules: Rules): DefinitionChange {
  const known = { ...change };
  for (const name of SETTING_NAMES) {
    const isDefault = isSameValue(change[name], DEFINITION_SETTINGS[name].initial);
    if (isDefault && !supports(rules, settingNeeds(name))) delete known[name];
  }
  return known;
}

/** Before `fills`, a list could only repeat numbers that one run of earlier imports holds. */
export function wereImported(state: SequenceState, series: Series, { first, last }: NumberRange): boolean {
  if (series.takenUntil === undefined || last > series.takenUntil) return false;
  const run = runOf(state, series, first);
  return run !== undefined && last <= run.last;
}

/** Before `hardCloseFreezes`, any hard close rejected a reopening, and a rejection named the days that were asked for. */
export function closedForGood(prefix: string, { first, last }: Days): Refused {
  return refused("CONFLICT", "period", "closedForGood", { prefix, first: dayText(first), last: dayText(last) });
}

/** Before `documentsKeepNumbers`, a document's retry had to repeat even its date. */
export function anyChangeMismatch(prefix: string): Refused {
  return refused("IDEMPOTENCY_MISMATCH", "documentRef", "documentChanged", { prefix });
}

/** Before `skipsAtChangedRanges`, a series only skipped again if it had expired when it got its first ranges. */
export function renewSkipForFirstRanges(
  state: SequenceState,
  before: Definition,
  next: Definition,
  time: number,
): void {
  const areFirst = before.ranges.length === 0 && next.ranges.length > 0;
  if (!areFirst || !isSkipping(state.restore()) || !hasExpired(before, todayOf(before, time))) return;
  const series = state.series(next.prefix, "", "");
  if (series !== undefined) state.putSeries(Object.assign(series, { restoredIndex: 0 }));
}
