import type { CommandContext } from "../apply-context.js";
import { firstFresh, locate, raisedToCarried, skipsWithin } from "../bounds/bounds.js";
import { type CivilDate, formatCivilDate } from "../definition/civil-date.js";
import { periodOf } from "../definition/period.js";
import { rangeHolding } from "../definition/ranges.js";
import type { ScopeValues } from "../definition/template/template.js";
import { localDate } from "../definition/time-zone.js";
import { profiledDrawRefusal } from "../definition-checks/profiles.js";
import { numberRenderer } from "../format/render.js";
import { isRefused, type Refused } from "../refusal.js";
import { limitsOfDraw } from "../slots/date-order.js";
import { countFree, lowestFree, NO_REUSE } from "../slots/pool.js";
import type { Sequence } from "../state/ledger.js";
import { normalForms, normalizedScope } from "../state/normalize.js";
import type { Provenance } from "../state/provenance.js";
import { currentCounter, type Series } from "../state/series.js";
import { scopeKeyOf } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";
import { type Allocation, planAllocation, planInSequence, rangesOf } from "./allocate.js";
import { mayReuseOn, nextGranted, rangeToDrawFrom } from "./ranges.js";
import { type RangeUse, rangeUse } from "./remaining.js";
import { dateRefusal, scopeRefusal } from "./select-series.js";

// Predicts the next draw, for statuses, previews and warnings. It plans the draw as apply would, but changes no state.

/** The series that a draw would use. */
export interface Prospect {
  readonly sequence: Sequence;
  /** As the caller sent it. */
  readonly scope: ScopeValues;
  /** Default: today. */
  readonly date?: CivilDate | undefined;
}

/** Where a series' counter stands, whether or not a draw would be accepted. */
export interface Standing {
  readonly period: string;
  readonly series: Series | undefined;
  readonly currentCounter: number;
  /** A released number, or the next new one; undefined if the maximum is reached. */
  readonly nextCounter: number | undefined;
  /** Where the counter will stand after any skip that the next draw must make. It can lie beyond the maximum. */
  readonly reach: number;
  /** How many numbers are left, and of how many; undefined if the counter has no limit. */
  readonly use: RangeUse | undefined;
}

export function standingOf(state: SequenceState, prospect: Prospect, context: CommandContext): Standing {
  const { sequence } = prospect;
  const { definition, template } = sequence;
  const { steadyTime, time } = context;
  const { step } = definition;
  const { date = localDate(context.time, definition.zoneTransitions) } = prospect;
  const period = periodOf(date, definition);
  const given = { scope: prospect.scope, ...normalForms(prospect.scope, "") };
  const scope = normalizedScope(given);
  const place = { date, period, scopeKey: scopeKeyOf(definition.scope, scope) };
  const position = locate("draw", state, sequence, { place, scope, given }, context.time);
  const { found: series, carried, floor, pending } = position;
  const fresh = firstFresh(definition, position);
  const mayReuse = pending === undefined && series !== undefined && mayReuseOn(definition, series, date);
  const limits = mayReuse ? limitsOfDraw(state, sequence, series, date, context) : NO_REUSE;
  const granted = fresh === undefined ? fresh : nextGranted(definition, fresh, date, time);
  const pooled = definition.gapPolicy === "reuse" ? series : undefined;
  const released = pooled && lowestFree(state, pooled, { count: 1, step, steadyTime, limits });
  const current = currentCounter(definition, series, floor);
  // Whether a number can be formatted for this date and scope. Only then can a profile's length limit be checked.
  const hasText = (dateRefusal(definition, template, date) ?? scopeRefusal(template, scope)) === undefined;
  return {
    period,
    series,
    currentCounter: raisedToCarried(current, carried, step),
    reach: fresh === undefined ? Math.max(current, floor) + (pending?.slots ?? 0) * step : fresh - step,
    nextCounter: released?.ranges[0]?.first ?? granted,
    use: rangeUse(
      definition,
      fresh === undefined ? definition.maximum : fresh - step,
      time,
      hasText ? { date, scope } : undefined,
      pooled && (() => countFree(state, pooled, { steadyTime, limits })),
    ),
  };
}

export interface Upcoming {
  /** In the order of single draws. */
  readonly fullNumbers: readonly string[];
  /** Why a draw would be rejected, if `fullNumbers` is empty. */
  readonly refusal: Refused | undefined;
}

/** Predictions draw as an administrator, so that they ignore soft-closed periods, which only block some callers. */
const ADMINISTRATOR: Provenance = {
  principal: "",
  clientId: "",
  generatedBy: "",
  correlationId: "",
  requestId: "",
  isAdministrator: true,
};

/**
 * The next numbers, up to `count`.
 * @param isSample shows what a tenant's copy of the sequence would draw, if the sequence itself requires a tenant
 */
export function upcomingNumbers(
  state: SequenceState,
  { sequence, scope, date }: Prospect,
  { count, isSample = false }: { readonly count: number; readonly isSample?: boolean },
  context: CommandContext,
): Upcoming {
  const { prefix, tenantRequired } = sequence.definition;
  const given = { scope, ...normalForms(scope, ""), provenance: ADMINISTRATOR };
  const documentDate = date === undefined ? "" : formatCivilDate(date);
  const request = { prefix, contiguous: false, scope: normalizedScope(given), documentDate };
  const plan = (count: number) =>
    isSample && tenantRequired && sequence.definition.isActive
      ? planInSequence(state, sequence, false, { ...request, count }, given, context)
      : planAllocation(state, { ...request, count }, given, context);
  const first = plan(1);
  if (isRefused(first)) return { fullNumbers: [], refusal: first };
  const { reuse, fresh, place } = longestPlan(first, count, plan);
  const { step } = sequence.definition;
  const counters = rangesOf(reuse, fresh, step).flatMap((range) =>
    Array.from({ length: (range.last - range.first) / step + 1 }, (_, index) => range.first + index * step),
  );
  for (const counter of countersOfLaterRanges(first, counters[0] ?? 0, request.scope, context)) {
    if (counters.length >= count) break;
    // Stop at a range with a skip point: its first number depends on whether `folio end-skipping` has run by then.
    const { maximum = counter } = rangeHolding(sequence.definition.ranges, counter) ?? {};
    if (skipsWithin(state, sequence.definition, (counters[0] ?? 0) + 1, maximum)) break;
    counters.push(counter);
  }
  const render = numberRenderer(sequence.definition, place.date, request.scope);
  return { fullNumbers: counters.map(render), refusal: undefined };
}

/** Yields the counters of the granted ranges after the current one. A batch can't reach them, but single draws will. */
function* countersOfLaterRanges(
  { sequence: { definition }, place: { date } }: Allocation,
  counter: number,
  scope: ScopeValues,
  { time }: CommandContext,
): Generator<number> {
  const current = rangeHolding(definition.ranges, counter);
  for (let next = (current?.maximum ?? definition.maximum) + 1; next <= definition.maximum; next++) {
    const range = rangeToDrawFrom(definition, next, date, time);
    if (isRefused(range)) return;
    next = Math.max(next, range.start);
    if (profiledDrawRefusal(definition, { first: next, last: next }, { date, scope }) !== undefined) return;
    yield next;
  }
}

/** Bisects for the largest count that a draw accepts. */
function longestPlan(single: Allocation, most: number, plan: (count: number) => Allocation | Refused): Allocation {
  let [longest, accepted, refused] = [single, 1, most + 1];
  for (let count = most; count > accepted; count = Math.floor((accepted + refused) / 2)) {
    const planned = plan(count);
    if (isRefused(planned)) refused = count;
    else [longest, accepted] = [planned, count];
  }
  return longest;
}
