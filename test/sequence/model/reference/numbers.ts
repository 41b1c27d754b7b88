/** Computes which numbers a request must get, and checks that no number is issued twice. */

import type { Draw, ScopeValues } from "../../../../src/sequence/command.js";
import {
  type Books,
  type Call,
  entryIndex,
  expectSame,
  findSeries,
  gapDate,
  type Holding,
  insist,
  MANUAL_LEVEL,
  mayBeOffStep,
  noteReach,
  periodOf,
  type Reasons,
  type Sequence,
  type Series,
  startSeries,
} from "./books.js";
import { type Days, daysBetween, daysOfPeriod, includes, isDate } from "./calendar.js";
import { carriedTo, doubtfulCounter, insistNotSkipped, noteIssued, resetNotes } from "./carried.js";
import { endReuse, forgetExpired, latestDate, latestKeptDate, noteDraw, orderFloor } from "./date-order.js";
import { isBeforeTakeover } from "./earlier-periods.js";
import {
  lacksCentury,
  lacksScope,
  localName,
  numberFormat,
  profileAllowsNumbers,
  scopeName,
  tenantPart,
} from "./formats.js";
import { hasText } from "./letters.js";
import { counterName, deferredSkip, isLostNumber, pausesOf } from "./pause.js";
import { countersForDistance, firstUsable, isGrantedOn, isInRangeInUse, rangeOf, skipCounters } from "./ranges.js";

export type Wanted = Pick<Draw, "prefix" | "count" | "contiguous" | "scope" | "documentDate">;

/** The series that a request is for. */
export interface Target {
  readonly sequence: Sequence;
  readonly date: string;
  readonly scope: ScopeValues;
  readonly period: string;
  readonly scopeKey: string;
  readonly days: Days;
  readonly series: Series | undefined;
  /** The floor: another series may have issued the same full numbers up to this counter. -1 if there is none. */
  readonly floor: number;
  /** New numbers are above this counter. */
  readonly guard: number;
  /** Draws also stay above this counter, which a reset set under other settings. Imports and resets needn't. */
  readonly carried: number;
  /** Only draws, and the restores that stand in for them, stay above this one. */
  readonly doubtful: number;
}

export function findTarget(books: Books, wanted: Pick<Wanted, "prefix" | "scope" | "documentDate">): Target {
  const { prefix, scope, documentDate } = wanted;
  const sequence = books.sequenceOrNew(prefix);
  const { settings } = sequence;
  const date = isDate(documentDate) ? documentDate : books.today(sequence);
  const [period, scopeKey] = [periodOf(date, settings, sequence.datedYears), scopeName(settings, scope)];
  const days = daysOfPeriod(period, settings);
  const series = findSeries(sequence, period, scopeKey);
  const floor = days.first > sequence.floor.lastDate ? -1 : sequence.floor.counter;
  const guard = Math.max(series?.guard ?? -1, series?.floor === sequence.floor ? -1 : floor);
  const skipsTo = deferredSkip(books, { sequence, period, scopeKey })?.last ?? -1;
  return {
    sequence,
    date,
    scope,
    period,
    scopeKey,
    days,
    series,
    floor,
    guard,
    // A deferred skip that passes the counter for lost draws records a gap instead.
    carried: carriedTo({ sequence, series, days }, ({ isLost, counter }) => !isLost || counter > skipsTo),
    doubtful: doubtfulCounter(books, { sequence, series, days }),
  };
}

/** The target's series, after a call that uses it was accepted. */
export function useSeries(target: Target): Series {
  const series = target.series ?? startSeries(target.sequence, target);
  series.guard = Math.max(series.guard, target.guard);
  series.floor = target.sequence.floor;
  return series;
}

/** The reasons that apply to every new document date. */
export function dateReasons(
  books: Books,
  { provenance }: Pick<Draw, "provenance">,
  target: Pick<Target, "sequence" | "date">,
  documentDate: string,
): Reasons {
  const { sequence, date } = target;
  const { anyDate, daysAhead } = sequence.settings;
  const closing = sequence.closedDays.get(date);
  return {
    "VALIDATION_ERROR: its date is too far ahead":
      documentDate !== "" && !anyDate && daysBetween(books.today(sequence), date) > daysAhead,
    "CONFLICT: its day is closed": closing === "hard" || (closing === "soft" && provenance.isAdministrator !== true),
    "CONFLICT: the sequence is not valid on its date": !isValidOn(sequence, date),
  };
}

export function isValidOn({ settings: { validFrom, validUntil } }: Sequence, date: string): boolean {
  return date >= validFrom && (validUntil === "" || date <= validUntil);
}

export function isBackdated(books: Books, sequence: Sequence, date: string): boolean {
  const { anyDate, daysBack } = sequence.settings;
  return !anyDate && daysBetween(date, books.today(sequence)) > daysBack;
}

export function malformedReasons({ count, documentDate }: Pick<Wanted, "count" | "documentDate">): Reasons {
  return {
    "VALIDATION_ERROR: its count is 0": count < 1,
    "VALIDATION_ERROR: its date doesn't exist": documentDate !== "" && !isDate(documentDate),
  };
}

/** Why a request for new numbers must be rejected. */
export function drawReasons(books: Books, command: Pick<Draw, "provenance">, target: Target, wanted: Wanted): Reasons {
  const { prefix } = wanted;
  const { sequence, series, date } = target;
  const { settings } = sequence;
  const counters = nextCounters(books, target, wanted);
  const [first = 0] = counters;
  const fresh = counters.filter((counter) => !series?.slots.has(counter));
  return {
    ...malformedReasons(wanted),
    ...dateReasons(books, command, target, wanted.documentDate),
    "NOT_FOUND: there is no such sequence": books.sequence(prefix) === undefined && !isCreatedByDraw(books, prefix),
    "CONFLICT: the tenant is suspended": books.suspended.has(tenantPart(prefix)),
    "VALIDATION_ERROR: it has no tenant": settings.tenantRequired,
    "CONFLICT: the sequence is not active": !settings.isActive,
    "VALIDATION_ERROR: a site, partition or type is missing": lacksScope(settings, wanted.scope),
    "VALIDATION_ERROR: the format can't show its year": lacksCentury(settings, date),
    "VALIDATION_ERROR: its date is too far back": isBackdated(books, sequence, date),
    "CONFLICT: a previous system may have used its period": isBeforeTakeover(target),
    "CONFLICT: it is dated before the last number": settings.chronological && date < latestDate(books, series),
    "EXHAUSTED: the maximum is reached": fresh.some((counter) => counter > settings.maximum),
    "EXHAUSTED: its range has too few numbers": rangeOf(settings, first) !== rangeOf(settings, counters.at(-1)),
    "CONFLICT: its range is not valid on its date": first <= settings.maximum && !isGrantedOn(settings, first, date),
    "CONFLICT: the profile has no such number": !profileAllowsNumbers(prefix, settings, target, fresh),
  };
}

/** Judges a request for new numbers, and returns its series if it was accepted. */
export function admit(books: Books, call: Call, wanted: Wanted, must: Reasons, may: Reasons): Target | undefined {
  const { prefix } = wanted;
  const target = findTarget(books, wanted);
  const { sequence } = target;
  const exceedsMaximum = (counters: readonly number[]) => counters.some((one) => one > sequence.settings.maximum);
  const isOpen = isReuseOpen(target, wanted);
  const reasons: Reasons = { ...must, ...drawReasons(books, call.command, target, wanted) };
  const allowed: Reasons = {
    ...may,
    "EXHAUSTED: an older level may have lost released numbers":
      isOpen && exceedsMaximum(nextCounters(books, target, { ...wanted, contiguous: true })),
  };
  const meant =
    "detail" in call.result && call.level >= 10 ? /Did you mean (.*)\?/.exec(call.result.detail)?.[1] : undefined;
  insist(meant === undefined || tenantPart(meant) === tenantPart(prefix), `${meant} was suggested for ${prefix}`);
  if (!books.wasAccepted(call, reasons, allowed)) return undefined;
  books.sequences.set(prefix, sequence);
  return target;
}

/** A tenant's sequence doesn't get the default format if a sequence without a tenant has its name. */
function isCreatedByDraw(books: Books, prefix: string): boolean {
  const shared = books.sharedDefinition(prefix);
  if (shared !== undefined) return !shared.settings.tenantRequired;
  return books.cluster.autoCreate && books.sequence(localName(prefix).toUpperCase()) === undefined;
}

/** Whether the reference can't predict which released numbers come next, because an older level may have lost some. */
export function isReuseOpen({ sequence, series }: Target, { contiguous }: Pick<Wanted, "contiguous">): boolean {
  const isReused = sequence.settings.gapPolicy === "reuse" && !contiguous;
  const isFreed = ({ state }: Holding) => state === "released" || state === "reserved";
  return isReused && mayBeOffStep(sequence) && [...(series?.slots.values() ?? [])].some(isFreed);
}

/** The lowest released numbers, if they are reused, and then new ones. */
export function nextCounters(books: Books, target: Target, wanted: Pick<Wanted, "count" | "contiguous">): number[] {
  const { sequence, series, days } = target;
  const { gapPolicy, step, chronological } = sequence.settings;
  const floor = Math.max(target.floor, chronological ? orderFloor(books, series, target.date) : -1);
  // Numbers released below level 6 have no stored date, so any closed day in their period prevents their reuse.
  const isClosed = ({ date, changedBy }: Holding) =>
    changedBy.level < 6
      ? [...sequence.closedDays.keys()].some((day) => includes(days, day))
      : sequence.closedDays.has(date);
  const distance = pendingDistance(books, target);
  const mayReuse = gapPolicy === "reuse" && !wanted.contiguous && distance === undefined;
  const reused = [...(mayReuse ? (series?.slots.values() ?? []) : [])]
    .filter(
      (candidate) =>
        books.stateOf(candidate) === "released" &&
        candidate.isReusable &&
        candidate.counter > floor &&
        hasText(sequence.settings, candidate.counter) &&
        isInRangeInUse(candidate.series, candidate.counter) &&
        isGrantedOn(sequence.settings, candidate.counter, target.date) &&
        !isClosed(candidate),
    )
    .map(({ counter }) => counter)
    .sort((a, b) => a - b);
  const next = nextCounter(target) + (distance ?? 0) * step;
  const first = reused.length > 0 ? next : firstUsable(sequence.settings, next, [target.date, books.today(sequence)]);
  return [...reused, ...countersFrom(first, wanted.count, step)].slice(0, wanted.count);
}

/** The first counter that was never reached. */
export function nextCounter({ sequence, series, guard, carried, doubtful }: Target): number {
  const { start, step } = sequence.settings;
  return firstAbove(
    Math.max(guard, carried, doubtful),
    series?.current === undefined ? start : series.current + step,
    step,
  );
}

export function listEndOf({ sequence, period, scopeKey }: Target) {
  return sequence.listEnds.get(`${period}/${scopeKey}`);
}

/** Draws skip up to this counter: an unfinished import's end, and the slot after it if the end is between two steps. */
function listReach(target: Target): number {
  const end = listEndOf(target)?.counter ?? -1;
  return end > (target.series?.guard ?? -1) ? end + target.sequence.settings.step - 1 : Number.NEGATIVE_INFINITY;
}

/** How many counters the series skips before its next draw; undefined if no restore or unfinished import concerns it. */
function pendingDistance(books: Books, target: Target): number | undefined {
  const { step } = target.sequence.settings;
  const listed = countersBetween(nextCounter(target), listReach(target), step).length;
  return restoreDistance(books, target) ?? (listed > 0 ? listed : undefined);
}

/**
 * How many counter values the next draw skips because of a restore: up to a skip point and the safety distance beyond
 * it if the draw reaches one, or else `owedDistance`.
 */
function restoreDistance(books: Books, target: Target): number | undefined {
  const { sequence } = target;
  const { settings } = sequence;
  const owed = owedDistance(books, target);
  const next = Math.max(nextCounter(target) + (owed ?? 0), listReach(target) + 1);
  const { maximum = -1 } = rangeOf(settings, firstUsable(settings, next, [books.today(sequence)])) ?? {};
  const point = sequence.skipPoints.find((one) => one <= maximum);
  return point === undefined ? owed : distanceAfter(books, target, books.skips, point - 1);
}

/** How many counter values the series must skip for restores that it hasn't yet skipped for; undefined if none. */
export function owedDistance(books: Books, target: Target): number | undefined {
  const skipsAgain =
    books.skips.length > 0 && target.series !== undefined && resetNotes(target.sequence).skipsAgain.has(target.series);
  return skipsAgain ? distanceAfter(books, target, books.skips, -1) : firstOwedDistance(books, target);
}

/** The same, without the second skip that a change can cause. */
function firstOwedDistance(books: Books, target: Target): number | undefined {
  const { last } = deferredSkip(books, target) ?? {};
  const { step } = target.sequence.settings;
  if (last !== undefined) return countersBetween(nextCounter(target), Math.max(last, listReach(target)), step).length;
  const skips = books.skips.filter(({ since }) => since > (target.series?.restoredIndex ?? 0));
  return distanceAfter(books, target, skips, -1);
}

/** The sequence's skip points, or none if the restores left nothing to skip. */
export function activeSkipPoints(books: Books, target: Target): readonly number[] {
  return distanceAfter(books, target, books.skips, -1) === undefined ? [] : target.sequence.skipPoints;
}

function distanceAfter(books: Books, target: Target, skips: Books["skips"], counter: number): number | undefined {
  const { prefix, settings } = target.sequence;
  const distance = skips.reduce((sum, skip) => sum + skip.distance, 0);
  const lost = skips.flatMap((skip) => skip.lost.flatMap((item) => (item.prefix === prefix ? item.counter : [])));
  if (distance + lost.length === 0) return undefined;
  const next = nextCounter(target);
  const known = countersBetween(next, Math.max(listReach(target), counter, ...lost), settings.step).length;
  return known + countersForDistance(settings, next + known, distance, books.today(target.sequence));
}

/** Records that the series has nothing more to skip, and that counters from `first` on are newer than the restore. */
export function noteRestored(series: Series, call: Call, first: number): void {
  Object.assign(series, { restoredAt: call.level, restoredIndex: entryIndex(call), firstAfterRestore: first });
}

/** The first of `first`, `first + step`, `first + 2 * step`, … that is above `guard`. */
export function firstAbove(guard: number, first: number, step: number): number {
  return first > guard ? first : first + (Math.floor((guard - first) / step) + 1) * step;
}

export function countersFrom(first: number, count: number, step: number): number[] {
  return Array.from({ length: count }, (_, index) => first + index * step);
}

export function countersBetween(first: number, last: number, step = 1): number[] {
  return countersFrom(first, Math.max(0, Math.floor((last - first) / step) + 1), step);
}

/** Checks that an accepted request got the expected next numbers, and records them. */
export function issueNext(
  books: Books,
  call: Call,
  target: Target,
  wanted: Wanted,
  initial: Pick<Holding, "state" | "expiresAt">,
): Holding[] {
  const counters = call.numbers.map(({ counter }) => counter);
  const fresh = counters.filter((counter) => !target.series?.slots.has(counter));
  insist(counters.length === wanted.count, `${counters.length} numbers instead of ${wanted.count}`);
  insistNotSkipped(target, fresh);
  if (isReuseOpen(target, wanted)) {
    if (call.level >= MANUAL_LEVEL) books.verdicts.open.push("an older level may have lost released numbers");
    expectSame(call, "new counters", fresh, nextCounters(books, target, { count: fresh.length, contiguous: true }));
  } else expectSame(call, "counters", counters, nextCounters(books, target, wanted));
  const distance = pendingDistance(books, target);
  const next = nextCounter(target);
  const { ranges, step } = target.sequence.settings;
  const skipped = countersFrom(next, ranges.length > 0 ? Math.max(0, (fresh[0] ?? 0) - next) : (distance ?? 0), step);
  const isRestored = restoreDistance(books, target) !== undefined;
  const wasOwed = firstOwedDistance(books, target) !== undefined;
  if (isRestored) target.sequence.skipPoints = target.sequence.skipPoints.filter((point) => point > (fresh[0] ?? 0));
  const floor = orderFloor(books, target.series, target.date);
  const isPlain =
    fresh.length === counters.length && target.series && latestKeptDate(target.series.memory) === target.date;
  if (target.series !== undefined && !isPlain) forgetExpired(books, target.series);
  if (isRestored) endReuse(books, target.series);
  const { series, holdings } = enterNumbers(books, call, target, initial);
  skipCounters(series, skipped);
  passOver(series, call, next, skipped.at(-1) ?? -1, target.date);
  resetNotes(target.sequence).skipsAgain.delete(series);
  if (wasOwed) noteRestored(series, call, next);
  pausesOf(books).skips.delete(counterName(series));
  const lost = holdings.find(
    (holding) => isLostNumber(books, holding) || lostNames(holding).some((name) => books.lostTexts.has(name)),
  );
  insist(lost === undefined, `${lost?.text} was issued before the restore, and again`);
  noteDraw(books, holdings, floor);
  series.hasDrawn ||= fresh.length > 0;
  series.runEnd = fresh.at(-1) ?? series.runEnd;
  return holdings;
}

/** The names under which `Books.lostTexts` may have the number. */
export function lostNames({ series, text }: Holding): readonly [withoutArchive: string, withArchive: string] {
  const { prefix } = series.sequence;
  return [tenantPart(prefix) + text, `${prefix} ${text}`];
}

/** Records the result's numbers, after checking their formatting and that none of them is already in use. */
export function enterNumbers(
  books: Books,
  call: Call,
  target: Target,
  initial: Pick<Holding, "state" | "expiresAt">,
): { readonly series: Series; readonly holdings: Holding[] } {
  const { result, command } = call;
  const { sequence, date, scope, period } = target;
  const { prefix, settings } = sequence;
  insist("ranges" in result && result.period === period, `the numbers are not of the period "${period}"`);
  const series = useSeries(target);
  insist(series.epoch === result.epoch, `epoch ${result.epoch} instead of ${series.epoch}`);
  const format = numberFormat(prefix, settings, date, scope);
  const bare = numberFormat(prefix, { ...settings, padding: 0 }, date, scope);
  const issue = { drawId: call.id, issuedBy: command.kind, issuedAt: call.time, changedBy: call };
  const holdings = call.numbers.map(({ counter, text }) => {
    insist(text === format(counter), `${text} should read ${format(counter)}`);
    insist(isGrantedOn(settings, counter, date), `${text} is in no range that is valid on ${date}`);
    const earlier = series.slots.get(counter);
    const rivals = sequence.holdings.filter((other) => other.text === text && !mayRepeat(other, series));
    for (const other of [...rivals, earlier]) {
      const state = other === undefined ? "released" : books.stateOf(other);
      insist(state === "released", `${text} was issued again, although ${other?.text} of ${other?.drawId} is ${state}`);
    }
    const oldDate = series.skipped.delete(counter) ? gapDate(series, counter) : earlier?.date;
    sequence.changes.push({ date, call }, { date: oldDate ?? date, call });
    const [step, isReusable] = [earlier?.step ?? settings.step, settings.gapPolicy === "reuse"];
    const holding = {
      counter,
      text,
      bareText: bare(counter),
      series,
      settings,
      scope,
      step,
      date,
      isReusable,
      ...issue,
      ...initial,
    };
    series.slots.set(counter, holding);
    series.current = Math.max(series.current ?? counter, counter);
    series.lowest = Math.min(series.lowest, counter, settings.start);
    series.guard = Math.max(series.guard, counter);
    noteReach(series, call.level, counter, date);
    noteIssued(sequence, counter, date);
    sequence.holdings.push(holding);
    return holding;
  });
  return { series, holdings };
}

/** Only a forced reset repeats numbers. Below a floor, those can be numbers of another series. */
function mayRepeat({ series: earlier }: Holding, series: Series): boolean {
  const { hadFloor, wasForced } = series.sequence;
  return earlier.isForgotten || (wasForced && hadFloor && earlier !== series);
}

/** Records that the counter values from `first` to `last` were skipped. Reports list them under `date`. */
export function passOver(series: Series, call: Call, first: number, last: number, date: string): void {
  if (first > last || call.level < MANUAL_LEVEL) return;
  series.passed.push({ first, last, date });
}

export function scopeText({ site, partition, documentType }: ScopeValues): string {
  return [site, partition, documentType].map((text) => text.trim()).join("|");
}

export function textsOf(numbers: readonly { readonly text: string }[]): string[] {
  return numbers.map(({ text }) => text);
}
