/** The reference's rules for a restore's pause and deferred skips (docs/reference/recovery.md), and their judges. */

import type { Command } from "../../../../src/sequence/command.js";
import { listPaused, readIncompleteness } from "../../../../src/sequence/public/queries.js";
import {
  type Books,
  type Call,
  entryIndex,
  type Form,
  findSeries,
  type Holding,
  periodOf,
  type Reasons,
  type Sequence,
  type Series,
  type Settings,
  same,
} from "./books.js";
import { ALL_DAYS, daysOfPeriod } from "./calendar.js";
import { carriedTo, carryLost, issuedExtent, type Place, resetNotes } from "./carried.js";
import { countersForDistance } from "./ranges.js";
import { type Folio, read } from "./reader.js";

type CallOf<Kind extends Command["kind"]> = Call<Extract<Command, { readonly kind: Kind }>>;

export interface CounterName {
  readonly sequence: Pick<Sequence, "prefix">;
  readonly period: string;
  readonly scopeKey: string;
}

/** What a counter skips at its next draw. */
interface DeferredSkip extends CounterName {
  readonly since: number;
  /** The last counter to skip; -1 if the skip is empty. */
  last: number;
  /** The highest number that the archive has; -1 if it has none. */
  issued: number;
}

/** What a paused sequence counts as issued if it resumes without complete lists. */
interface Pause {
  highest: number;
  lastDate: string;
  gap: number;
  /** The sequence doesn't exist, and only the archive knows it. */
  isLost?: boolean;
}

class Pauses {
  /** The safety distance; undefined unless a pause has begun and not ended. */
  distance: number | undefined;
  readonly sequences = new Map<string, Pause>();
  /** The sequences that have resumed in this pause. Any other that exists is paused, even if it is new. */
  readonly resumed = new WeakSet<Sequence>();
  readonly skips = new Map<string, DeferredSkip>();
  /**
   * The lost numbers that must never be issued again, whatever `skips` predicts. Each is a full number, after its prefix
   * if that holds for the whole sequence, and otherwise after its `counterName`.
   */
  readonly lostNumbers = new Set<string>();
}

const PAUSES = new WeakMap<Books, Pauses>();

export function pausesOf(books: Books): Pauses {
  const pauses = PAUSES.get(books) ?? new Pauses();
  PAUSES.set(books, pauses);
  return pauses;
}

export function counterName({ sequence, period, scopeKey }: CounterName): string {
  return `${sequence.prefix} ${period}/${scopeKey}`;
}

export function deferredSkip(books: Books, counter: CounterName): DeferredSkip | undefined {
  return pausesOf(books).skips.get(counterName(counter));
}

export function isLostNumber(books: Books, { series, text }: Holding): boolean {
  return [series.sequence.prefix, counterName(series)].some((name) =>
    pausesOf(books).lostNumbers.has(`${name} ${text}`),
  );
}

/** Whether the sequence waits to resume on its own, or doesn't exist while the pause lasts. */
export function awaitsResumption(books: Books, prefix: string): boolean {
  const { distance, resumed } = pausesOf(books);
  const sequence = books.sequence(prefix);
  return distance !== undefined && (sequence === undefined || !resumed.has(sequence));
}

/** A restore below level 18 pauses all sequences together. */
export function isPaused(books: Books, prefix: string): boolean {
  return books.skips.length > 0 || awaitsResumption(books, prefix);
}

/** Whether a list may have numbers of the counter that Folio drew itself. */
export function awaitsList(books: Books, counter: CounterName): boolean {
  return awaitsResumption(books, counter.sequence.prefix) || deferredSkip(books, counter) !== undefined;
}

function pauseOf(books: Books, prefix: string): Pause {
  const { sequences, distance } = pausesOf(books);
  const pause = sequences.get(prefix) ?? { highest: -1, lastDate: "", gap: 0 };
  sequences.set(prefix, pause);
  if (pause.isLost && books.sequence(prefix)) Object.assign(pause, { gap: distance ?? 0, isLost: false });
  return pause;
}

/** Whether the sequence is paused, and has a counter with something to skip. */
export function mayHaveLostNumbers(books: Books, prefix: string): boolean {
  return awaitsResumption(books, prefix) && pauseOf(books, prefix).highest >= 0;
}

/** The days of the counter's period; undefined if it belongs to another reset rule or scope. */
export function daysInUse({ settings, datedYears }: Sequence, { period, scopeKey }: CounterName) {
  const days = daysOfPeriod(period.replace(/-FY\d+$/, ""), settings);
  const hasScope = (scopeKey.split("=")[0] || "global") === settings.scope;
  return hasScope && periodOf(days.first, settings, datedYears) === period ? days : undefined;
}

function currentOf(sequence: Sequence, { period, scopeKey }: CounterName): number {
  return findSeries(sequence, period, scopeKey)?.current ?? sequence.settings.start - sequence.settings.step;
}

function countGranted({ settings: { ranges, step } }: Sequence, after: number, last: number): number {
  if (ranges.length === 0) return Math.max(0, Math.floor((last - after) / step));
  const sizes = ranges.map(({ start, maximum }) => Math.min(last, maximum) - Math.max(after, start - 1));
  return sizes.reduce((sum, size) => sum + Math.max(0, size), 0);
}

function extendSkip(books: Books, call: Call, counter: CounterName, last: number, issued = -1): void {
  const skip = deferredSkip(books, counter) ?? { ...counter, since: entryIndex(call), last: -1, issued: -1 };
  Object.assign(skip, { last: Math.max(skip.last, last), issued: Math.max(skip.issued, issued) });
  pausesOf(books).skips.set(counterName(counter), skip);
  const sequence = books.sequence(counter.sequence.prefix);
  const pause = pauseOf(books, counter.sequence.prefix);
  if (sequence === undefined) {
    Object.assign(pause, { highest: Math.max(pause.highest, skip.last), lastDate: ALL_DAYS.last, isLost: true });
    return;
  }
  const days = daysInUse(sequence, counter);
  if (days === undefined) return;
  const highest = Math.min(skip.last, sequence.settings.maximum);
  pause.highest = Math.max(pause.highest, highest);
  if (days.last > pause.lastDate) pause.lastDate = days.last;
  pause.gap = Math.max(pause.gap, countGranted(sequence, currentOf(sequence, counter), highest));
}

/** During the pause, the safety distance begins after whatever an import or a reset has brought back. */
export function followCounter(books: Books, call: Call, counter: CounterName & { readonly sequence: Sequence }): void {
  const { sequence, period, scopeKey } = counter;
  const { distance } = pausesOf(books);
  if (distance === undefined || !awaitsResumption(books, sequence.prefix)) return;
  const { settings } = sequence;
  const current = currentOf(sequence, counter);
  const slots = countersForDistance(settings, current + 1, distance, books.today(sequence));
  const place = {
    sequence,
    series: findSeries(sequence, period, scopeKey),
    days: daysInUse(sequence, counter) ?? ALL_DAYS,
  };
  const carried = carriedTo(place, ({ isLost }) => isLost === true);
  extendSkip(books, call, { sequence, period, scopeKey }, Math.max(carried, current + slots * settings.step));
}

/** Runs once the sequence has its new settings. */
export function followChange(
  books: Books,
  call: Call,
  sequence: Sequence,
  change: { readonly before: Settings; readonly hasOtherCounters: boolean; readonly hasOtherFormat: boolean },
): void {
  const { prefix, settings, floor } = sequence;
  if (!awaitsResumption(books, prefix)) return;
  followRanges(books, call, sequence, change.before);
  const { carried, issued } = resetNotes(sequence);
  const resets = carried.flatMap(({ counter, isLost, isDormant }) => (isLost || isDormant ? [] : counter));
  if (!change.hasOtherCounters && !(change.hasOtherFormat && (floor.counter >= 0 || resets.length > 0))) return;
  const [pause, today] = [pauseOf(books, prefix), books.today(sequence)];
  const known = Math.max(sequence.highest, ...resets);
  const end = known + countersForDistance(settings, known + 1, pausesOf(books).distance ?? 0, today) * settings.step;
  pause.highest = Math.max(pause.highest, known < 0 ? -1 : Math.min(end, settings.maximum));
  if (pause.highest < 0) return;
  carryLost(books, sequence, { counter: pause.highest, lastDate: ALL_DAYS.last }, today, true);
  sequence.hadFloor = true;
  pause.lastDate = [pause.lastDate, today, issued.lastDate].sort().at(-1) as string;
  pause.gap = Math.max(pause.gap, countGranted(sequence, 0, pause.highest));
}

/** New ranges make the skip longer by the distance, unless it lies within ranges that have stayed the same. */
function followRanges(books: Books, call: Call, sequence: Sequence, before: Settings): void {
  const { settings } = sequence;
  const only = { sequence, period: "", scopeKey: "" };
  const { last } = deferredSkip(books, only) ?? {};
  if (last === undefined) return;
  const isWithin = before.ranges.length > 0 && last <= before.maximum;
  const compared = ({ ranges }: Settings) => JSON.stringify(ranges.filter(({ start }) => !isWithin || start <= last));
  if (compared(before) === compared(settings)) return;
  const slots = countersForDistance(settings, last + 1, pausesOf(books).distance ?? 0, books.today(sequence));
  extendSkip(books, call, only, last + slots * settings.step);
}

/** Where the distance ends that a resumed sequence's counter has yet to pass; -1 if there is none. */
export function distanceAhead(books: Books, target: CounterName & Place): number {
  if (awaitsResumption(books, target.sequence.prefix)) return -1;
  const carried = carriedTo(target, ({ isLost }) => isLost === true);
  return Math.max(deferredSkip(books, target)?.last ?? -1, carried > (target.series?.guard ?? -1) ? carried : -1);
}

/**
 * @param carriesLost as it was before the reset
 * @param ended the series of the earlier format, if the counter restarts in a new one
 */
export function followReset(
  books: Books,
  call: Call,
  series: Series,
  { startsOver, carriesLost, ended }: { startsOver: boolean; carriesLost: boolean; ended: Series | undefined },
): void {
  const skip = deferredSkip(books, series);
  const isPaused = awaitsResumption(books, series.sequence.prefix);
  const isBelow = !isPaused && (series.current ?? 0) < (skip?.last ?? -1);
  if (skip !== undefined && isPaused && ended !== undefined) {
    if (skip.issued <= Math.max(-1, ...ended.slots.keys())) skip.issued = -1;
  } else if (skip !== undefined && (startsOver || isBelow)) Object.assign(skip, { last: -1, issued: -1 });
  if (skip !== undefined || carriesLost) followCounter(books, call, series);
}

/** A deletion and complete lists both accept that the sequence's lost numbers may repeat. */
export function cancelSkips(books: Books, prefix: string): void {
  const { skips, sequences, lostNumbers } = pausesOf(books);
  sequences.delete(prefix);
  for (const names of [skips, lostNumbers]) {
    for (const name of names.keys()) if (name.startsWith(`${prefix} `)) names.delete(name);
  }
}

/** The command's counters are taken as given. life.ts and pause-procedure.ts check that they protect enough. */
export function judgePause(books: Books, call: CallOf<"pauseSequence">): void {
  const { prefix, counters } = call.command;
  books.wasAccepted(call, {});
  const sequence = books.sequence(prefix);
  if (sequence !== undefined) pausesOf(books).resumed.delete(sequence);
  for (const { last, issued, ...name } of counters) {
    extendSkip(books, call, { sequence: { prefix }, ...name }, last, issued);
  }
}

/** The pause begins with a restore's last command, or ends. */
export function setDistance(books: Books, distance: number | undefined): void {
  // A lost sequence that was created again got its gap from the distance of that time.
  for (const { prefix } of books.living) pauseOf(books, prefix);
  pausesOf(books).distance = distance;
}

export function judgeResume(books: Books, call: CallOf<"resumeSequence">): void {
  const { prefix, isComplete } = call.command;
  const sequence = books.sequence(prefix);
  const must: Reasons = {
    "NOT_FOUND: there is no such sequence": sequence === undefined,
    "CONFLICT: after an older restore, all resume together": books.skips.length > 0,
  };
  if (!books.wasAccepted(call, must) || sequence === undefined) return;
  const wasPaused = awaitsResumption(books, prefix);
  const pause = pauseOf(books, prefix);
  const { lastDate, gap } = pause;
  const highest = Math.min(pause.highest, sequence.settings.maximum);
  const result = Object(call.result);
  same("was paused, gap", [result.wasPaused, result.gap], [wasPaused, isComplete || !wasPaused ? 0 : gap]);
  if (!wasPaused) return;
  pausesOf(books).resumed.add(sequence);
  pausesOf(books).sequences.delete(prefix);
  const notes = resetNotes(sequence);
  if (isComplete) {
    cancelSkips(books, prefix);
    notes.carried = notes.carried.filter(({ isLost }) => !isLost);
    notes.lastUse &&= { ...notes.lastUse, carried: notes.lastUse.carried.filter(({ isLost }) => !isLost) };
  } else if (highest >= 0) {
    const form = sequence.forms.at(-1) as Form;
    // Nothing says which counters lost numbers in a form that has no other.
    if (form.highest < 0) form.hasOldNumbers = true;
    form.highest = Math.max(form.highest, highest);
    sequence.highest = Math.max(sequence.highest, highest);
    if (lastDate > sequence.lastDate) sequence.lastDate = lastDate;
    Object.assign(notes, { issuedAtRestore: issuedExtent(books, sequence), lastUse: undefined });
  }
}

export async function judgePaused(books: Books, folio: Folio): Promise<void> {
  const { distance } = pausesOf(books);
  const listed: unknown[] = [];
  for (let after: string | undefined = ""; after !== undefined; ) {
    const page: Awaited<ReturnType<typeof listPaused>> = await folio.query(listPaused, { after, limit: 2 });
    same("the pause's safety distance", page?.distance, distance);
    listed.push(...(page?.sequences ?? []));
    after = page?.next;
  }
  const paused = books.living.filter(({ prefix }) => awaitsResumption(books, prefix));
  const expected = paused.map(({ prefix }) => ({ prefix, gap: pauseOf(books, prefix).gap }));
  same("paused sequences", listed, expected);
}

/** The counters whose last archived number no import has brought back, each with that number. */
export function lackingIn(books: Books, sequence: Sequence): string[] {
  const skips = [...pausesOf(books).skips.values()].filter((skip) => skip.sequence.prefix === sequence.prefix);
  const isLacking = ({ period, scopeKey, issued }: DeferredSkip) =>
    issued > Math.max(-1, ...(findSeries(sequence, period, scopeKey)?.slots.keys() ?? []));
  return skips.filter(isLacking).map(({ period, scopeKey, issued }) => `${period}/${scopeKey} ${issued}`);
}

export async function judgeIncompleteness(books: Books, folio: Folio, sequence: Sequence): Promise<void> {
  const { isDrawnByPlugin, lacking } = await read(folio, readIncompleteness, { prefix: sequence.prefix });
  same(`whether a plugin draws from ${sequence.prefix}`, isDrawnByPlugin, false);
  const found = lacking.map(({ period, scopeKey, counter }) => `${period}/${scopeKey} ${counter}`);
  same(`what the lists of ${sequence.prefix} lack`, found.sort(), lackingIn(books, sequence).sort());
}
