import type { CommandContext } from "../apply-context.js";
import { isHardClosed } from "../definition/closed-periods.js";
import { periodEndDays, periodStartDays } from "../definition/period.js";
import { rangeHolding } from "../definition/ranges.js";
import type { ScopeValues } from "../definition/template/template.js";
import { profiledDrawRefusal } from "../definition-checks/profiles.js";
import { type DrawTarget, futureRefusal, resolveDrawTarget } from "../draws/select-series.js";
import { numberRenderer } from "../format/render.js";
import { isRefused } from "../refusal.js";
import { keyRefusal } from "../state/api-keys.js";
import { messageIdOf } from "../state/idempotency-record.js";
import { NOTHING_ISSUED, recordReach, type Sequence } from "../state/ledger.js";
import { normalizedScope } from "../state/normalize.js";
import type { Provenance } from "../state/provenance.js";
import {
  type EndNote,
  hasDrawn,
  type ListEnd,
  NO_FLOOR,
  type NumberRange,
  type Series,
  type SeriesRef,
} from "../state/series.js";
import type { SequenceState } from "../state/state.js";
import { awaitsList, isSkipping } from "./since-restore.js";

// An import takes many commands, and may stop after any of them. So its first command announces the last number that
// the list has for each series: the list end. A draw that comes before the import has finished skips past that end
// (skips.ts), and the rest of the list later fills the skipped slots.

/** The list's last number in one series. */
export interface LastListed {
  readonly counter: number;
  /** Already composed (NFC). */
  readonly scope: ScopeValues;
  readonly documentDate: string;
}

/** Where the list of an unfinished import ends in a series. */
export interface UnfinishedImport extends SeriesRef {
  readonly counter: number;
  readonly fullNumber: string;
  /** The series has passed the end, so the missing numbers are a gap. */
  readonly isSkipped: boolean;
  readonly note: EndNote | undefined;
}

/**
 * The most list ends in one command: 1000 for the series that an API call imports into, and 1000 for the rest of its
 * list.
 */
export const ENDS_MAX = 2000;
/**
 * How many lower list ends a series keeps in `ListEnd.replaced`. This affects stored rows, so changing it needs a new
 * level.
 */
const REPLACED_MAX = 9;

/**
 * Stores the list ends that an import command announces. Ignores any end whose own import would be rejected.
 * @returns the full numbers of the new ends, for the audit record
 */
export function noteEnds(
  state: SequenceState,
  sequence: Sequence,
  { ends = [], provenance }: { readonly ends?: readonly LastListed[]; readonly provenance: Provenance },
  context: CommandContext,
): readonly string[] {
  const { keyId, principal } = provenance;
  const noted: string[] = [];
  const { prefix } = sequence.definition;
  for (const end of ends) {
    const place = placeOf(state, sequence, end, keyId, context);
    if (place === undefined) continue;
    const { counter } = end;
    const name = { prefix, period: place.period, scopeKey: place.scopeKey };
    const series = state.series(prefix, name.period, name.scopeKey);
    const earlier = endOf(state, name, series);
    if (counter <= (series?.guard ?? NO_FLOOR) || rejectsImportsAboveCounter(state, series)) continue;
    if (earlier !== undefined && counter <= earlier.counter) {
      putEnd(state, name, series, withLowerEnd(earlier, counter, series));
      countAsIssued(state, sequence, counter, place.day);
      continue;
    }
    let listEnd: ListEnd = { since: earlier?.since ?? context.index, counter, note: undefined, replaced: undefined };
    const fullNumber = numberRenderer(sequence.definition, place.date, normalizedScope(end))(counter);
    const note = { messageId: messageIdOf(context), principal, time: context.time, fullNumber };
    listEnd = { ...listEnd, note, replaced: openEnds(earlier, series) };
    state.indexUnfinished(name, true);
    noted.push(fullNumber);
    putEnd(state, name, series, listEnd);
    countAsIssued(state, sequence, counter, place.day);
  }
  return noted;
}

/**
 * Whether imports above the counter must be rejected, because Folio drew the latest number itself: two systems would be
 * issuing numbers at once. That doesn't apply after a restore, when the list holds Folio's own lost draws.
 */
export function rejectsImportsAboveCounter(state: SequenceState, series: Series | undefined): boolean {
  if (series === undefined || isSkipping(state.restore()) || awaitsList(state, series)) return false;
  return hasDrawn(series) && series.current === series.run?.last;
}

/**
 * Records in the ledger that the previous system issued numbers up to `last`, so that no new definition repeats them.
 */
function countAsIssued(state: SequenceState, sequence: Sequence, last: number, day: number): void {
  const { ledger } = sequence;
  if (ledger.form.highest === NOTHING_ISSUED) ledger.form.isTracked = true;
  recordReach(ledger, { last, day });
  state.putLedger(sequence);
}

/**
 * Remembers a list end below the current one, as a fallback in case the higher one was a typo and is given up. It gets
 * no audit record, because every later call of the same import may announce such an end.
 */
function withLowerEnd(earlier: ListEnd, counter: number, series: Series | undefined): ListEnd {
  const { replaced } = withEnd(earlier, { since: earlier.since, counter, note: undefined, replaced: undefined });
  return { ...earlier, replaced: openEnds(replaced, series) };
}

/** Stores a series' end in its row, or in a separate one if the series doesn't exist yet. */
export function putEnd(
  state: SequenceState,
  name: SeriesRef,
  series: Series | undefined,
  listEnd: ListEnd | undefined,
): void {
  if (series === undefined) state.putListEnd(name, listEnd);
  else state.putSeries(Object.assign(series, { listEnd }));
}

/** Inserts an end into a chain of replaced ends, which is descending. */
function withEnd(chain: ListEnd | undefined, added: ListEnd): ListEnd {
  if (chain === undefined || chain.counter < added.counter) return { ...added, replaced: chain };
  return chain.counter === added.counter ? chain : { ...chain, replaced: withEnd(chain.replaced, added) };
}

/** Trims a chain of list ends to the highest `max`, and drops those that the series has already passed. */
export function openEnds(
  end: ListEnd | undefined,
  series: Series | undefined,
  max = REPLACED_MAX,
): ListEnd | undefined {
  if (end === undefined || max === 0 || end.counter <= (series?.guard ?? NO_FLOOR)) return undefined;
  return { ...end, replaced: openEnds(end.replaced, series, max - 1) };
}

/** The series that a list end belongs to; undefined if an import of that number by this caller would be rejected. */
function placeOf(
  state: SequenceState,
  { definition, template, closings }: Sequence,
  end: LastListed,
  keyId: string | undefined,
  { time, steadyTime }: CommandContext,
): DrawTarget | undefined {
  const { counter, documentDate } = end;
  const scope = normalizedScope(end);
  const place = resolveDrawTarget(definition, template, { documentDate, scope }, time);
  if (isRefused(place) || counter > definition.maximum) return undefined;
  if (definition.ranges.length > 0 && rangeHolding(definition.ranges, counter) === undefined) return undefined;
  // The date of a list end may only be a guess within its period. So ignore the end only if the whole period is closed.
  const days = { first: periodStartDays(place.date, definition), last: periodEndDays(place.date, definition) };
  if (isHardClosed(closings, days)) return undefined;
  const about = { prefix: definition.prefix, site: () => scope.site };
  const refusal =
    futureRefusal(definition, documentDate, place.day, time) ??
    profiledDrawRefusal(definition, { first: counter, last: counter }, { ...place, scope }) ??
    (keyId === undefined ? undefined : keyRefusal(state.keyRing(), keyId, about, steadyTime));
  return refusal === undefined ? place : undefined;
}

/** Removes the list end once the import has reached it. The caller must call `putSeries` afterwards. */
export function advanceToEnd(state: SequenceState, series: Series, imported: NumberRange): void {
  if (series.listEnd !== undefined && imported.last >= series.listEnd.counter) forgetEnd(state, series);
}

/** Removes the list end. The caller must call `putSeries` afterwards. */
export function forgetEnd(state: SequenceState, series: Series): void {
  if (series.listEnd !== undefined) state.indexUnfinished(series, false);
  series.listEnd = undefined;
}

/** The end that no import has reached yet. A draw may have skipped past it. */
export function endOf(
  state: Pick<SequenceState, "listEnd">,
  name: SeriesRef,
  series: Series | undefined,
): ListEnd | undefined {
  return series === undefined ? state.listEnd(name) : series.listEnd;
}

/**
 * The counter of the list end that the next draw must skip past; NO_FLOOR if there is none, or the guard has reached
 * it.
 */
export function openEnd(
  state: Pick<SequenceState, "listEnd">,
  prefix: string,
  { period, scopeKey }: Pick<Series, "period" | "scopeKey">,
  series: Series | undefined,
): number {
  const end = endOf(state, { prefix, period, scopeKey }, series);
  return end !== undefined && end.counter > (series?.guard ?? NO_FLOOR) ? end.counter : NO_FLOOR;
}
