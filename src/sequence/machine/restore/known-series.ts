import { invariant } from "../../../lib/assert.js";
import { eachRow, type StateStore } from "../../../raft/machine.js";
import { locate } from "../../bounds/bounds.js";
import { civilFromDays, daysFromCivil } from "../../definition/civil-date.js";
import type { Definition } from "../../definition/definition.js";
import { dayOfPeriod, periodOf } from "../../definition/period.js";
import { localDate } from "../../definition/time-zone.js";
import { reaches } from "../../draws/select-series.js";
import type { SeriesRef } from "../../state/series.js";
import { scopeValuesOf } from "../../state/series-identity.js";
import { definitionRange, seriesRange } from "../codec/row-keys.js";
import { decodeDefinition, seriesOfRow } from "../codec/rows.js";
import type { SequenceTables } from "../tables/tables.js";

/** A series that may have been drawn from since the surviving state. */
export interface CandidateSeries extends SeriesRef {
  /**
   * true: it has a row. false: it may exist only in the lost data, because its period started later or other data has
   * it.
   */
  readonly isKnown: boolean;
  /** false if it belongs to another reset rule or scope than the current definition's. */
  readonly isReachable: boolean;
}

/** Times in ms since the epoch. The period in which the lost data may have drawn numbers. */
export interface Window {
  /** The time of the newest surviving entry. */
  readonly from: number;
  /** Now; or the newest entry's time where that is ahead. */
  readonly to: number;
  /** This machine's clock. If the cluster's clock was set back, lost numbers may have been drawn today. */
  readonly now: number;
}

/** Yields all current definitions, ordered by prefix. */
export async function* definitionsOf(state: StateStore): AsyncGenerator<Definition> {
  for await (const { value } of eachRow(state, definitionRange(""))) yield decodeDefinition(value);
}

/**
 * Returns every series of the sequence that has a row, in any period and scope. For each known scope, it adds the
 * series of the periods in the window.
 * @param others series that are known to exist in the lost data
 */
export async function candidateSeries(
  state: StateStore,
  definition: Definition,
  window: Window,
  others: readonly SeriesRef[] = [],
): Promise<readonly CandidateSeries[]> {
  const { prefix, scope } = definition;
  const candidates: CandidateSeries[] = [];
  const scopeKeys = new Set<string>(scope === "global" ? [""] : []);
  const known = new Set<string>();
  for await (const row of eachRow(state, seriesRange(prefix))) {
    const { period, scopeKey } = seriesOfRow(row);
    // `reaches` says whether the current definition can still draw in this period and scope.
    const isReachable = reaches(definition, period, scopeKey);
    candidates.push({ prefix, period, scopeKey, isKnown: true, isReachable });
    // A site stays known after a change of the reset rule.
    if (scopeValuesOf(scope, scopeKey) !== undefined) scopeKeys.add(scopeKey);
    if (isReachable) known.add(nameOf(period, scopeKey));
  }
  for (const { period, scopeKey } of others) {
    if (scopeValuesOf(scope, scopeKey) !== undefined) scopeKeys.add(scopeKey);
    if (known.has(nameOf(period, scopeKey)) || !reaches(definition, period, scopeKey)) continue;
    candidates.push({ prefix, period, scopeKey, isKnown: false, isReachable: true });
    known.add(nameOf(period, scopeKey));
  }
  for (const period of periodsIn(definition, window)) {
    for (const scopeKey of scopeKeys) {
      if (known.has(nameOf(period, scopeKey))) continue;
      candidates.push({ prefix, period, scopeKey, isKnown: false, isReachable: true });
    }
  }
  return candidates;
}

/** Where a draw in a reachable series would continue. */
export function drawPosition(tables: SequenceTables, { prefix, period, scopeKey }: SeriesRef, time: number) {
  const sequence = tables.sequence(prefix);
  invariant(sequence !== undefined, "a sequence that has a definition must also exist in the state");
  const { definition } = sequence;
  const date = period === "" ? localDate(time, definition.zoneTransitions) : dayOfPeriod(period, definition);
  const scope = scopeValuesOf(definition.scope, scopeKey);
  invariant(date !== undefined && scope !== undefined, "a series that accepts draws must have a date and a scope");
  // Each stored spelling of a site is a candidate itself, so there is no need to look the others up.
  const lookup = { place: { date, period, scopeKey }, scope, given: undefined };
  return { definition, scope, position: locate("draw", tables, sequence, lookup, time) };
}

/** The periods that contain today or a day of the window, in the definition's time zone. */
function periodsIn(definition: Definition, { from, to, now }: Window): ReadonlySet<string> {
  const first = daysFromCivil(localDate(from, definition.zoneTransitions));
  const last = daysFromCivil(localDate(Math.max(from, to), definition.zoneTransitions));
  const periods = new Set([periodOf(localDate(now, definition.zoneTransitions), definition)]);
  for (let day = first; day <= last; day++) periods.add(periodOf(civilFromDays(day), definition));
  return periods;
}

function nameOf(period: string, scopeKey: string): string {
  return `${period}/${scopeKey}`;
}
