/** What becomes of a reset when the reset rule, the scope or the format changes. */

import type { ScopeValues } from "../../../../src/sequence/command.js";
import { type Books, type Form, gapDate, insist, type Sequence, type Series, type Settings } from "./books.js";
import { ALL_DAYS, addDays, type Days, daysOfPeriod, includes } from "./calendar.js";

interface Carried {
  readonly counter: number;
  days: Days;
  /** The settings whose series has this counter. */
  readonly origin: string;
  isDormant: boolean;
  /** The series that a reset has taken below it. */
  readonly lowered: Set<Series["memory"]>;
  /** When it was carried over. */
  readonly time: number;
  /** The formats that it holds in, once numbers beyond it were issued. */
  tiedTo?: readonly Settings[] | undefined;
  /** It stands for the draws that a restore may have lost, so complete lists remove it. */
  readonly isLost?: boolean;
}

/** From this level on, counters are tied to formats, and a restore's skip is no reset. */
export const TIES_LEVEL = 16;

/** The highest counter and the latest date that have a number. */
interface Extent {
  readonly highest: number;
  readonly lastDate: string;
}

const NO_EXTENT: Extent = { highest: -1, lastDate: "" };

/** The form and the bounds that a sequence had at its last draw, import or reset. */
export interface LastUse extends Pick<Form, "settings" | "datedYears">, Pick<ResetNotes, "carried" | "skipsAgain"> {
  readonly floor: Sequence["floor"];
  readonly floorCounter: number;
  /** When a change left that form. */
  readonly leftAt: number;
  /** A change has followed during the skipping, so a return to this form only gets its floor back. */
  readonly precedesRedoneChange?: true;
}

interface ResetNotes {
  carried: Carried[];
  /** Only set while changes have followed it. */
  lastUse?: LastUse | undefined;
  /** The settings at an operator's last reset. */
  resetSettings?: Settings;
  issued: Extent;
  issuedAtRestore?: Extent;
  /** The series that skip a restore's distance again, because a change has raised their bounds. */
  skipsAgain: Set<Series>;
  readonly resetBeforeSkip: Map<Series, number>;
  /** The numbers that resets have skipped. They check the promise itself, whatever `carried` predicts. */
  skipped: { readonly counter: number; readonly date: string; readonly scopeKey: string }[];
}

export interface Place {
  readonly sequence: Sequence;
  readonly series: Series | undefined;
  readonly days: Days;
}

const NOTES = new WeakMap<Sequence, ResetNotes>();

export function resetNotes(sequence: Sequence): ResetNotes {
  const notes = NOTES.get(sequence) ?? {
    carried: [],
    skipped: [],
    issued: NO_EXTENT,
    skipsAgain: new Set(),
    resetBeforeSkip: new Map(),
  };
  NOTES.set(sequence, notes);
  return notes;
}

/** Notes a number that was drawn, imported or announced. */
export function noteIssued(sequence: Sequence, counter: number, date: string): void {
  const notes = resetNotes(sequence);
  const { highest, lastDate } = notes.issued;
  notes.issued = { highest: Math.max(highest, counter), lastDate: date > lastDate ? date : lastDate };
  notes.lastUse = undefined;
}

/** Whether a restore may have lost numbers of the sequence, and the skipping hasn't ended. */
function isSkipping({ skips }: Books, { prefix }: Sequence): boolean {
  return skips.some(({ distance, lost }) => distance > 0 || lost.some((one) => one.prefix === prefix));
}

/** Whether a change must assume that lost draws have used the sequence's current settings. */
export function followsLostDraws(books: Books, sequence: Sequence): boolean {
  return books.level >= 17 && isSkipping(books, sequence);
}

/** Carries a counter for all periods up to `lastDate`, but for none after today's and that of the latest number. */
export function carryLost(
  books: Books,
  sequence: Sequence,
  { counter, lastDate }: Sequence["floor"],
  today: string,
  isLost = false,
): void {
  const { carried, issued } = resetNotes(sequence);
  const latest = issued.lastDate > today ? issued.lastDate : today;
  const days = { ...ALL_DAYS, last: lastDate < latest ? lastDate : latest };
  if (counter >= 0)
    carried.push({ counter, days, origin: "", isDormant: false, lowered: new Set(), time: books.time, isLost });
}

/** The numbers that count as issued beyond a carried counter. Until the skipping ends, those of before the restore. */
export function issuedExtent(books: Books, sequence: Sequence): Extent {
  const { issued, issuedAtRestore } = resetNotes(sequence);
  if (!isSkipping(books, sequence)) return issued;
  const restored = books.calls.findLastIndex(
    ({ command }) => command.kind === "noteRestore" && books.skips.includes(command.skip),
  );
  const creates = ({ command, result }: Books["calls"][number]) =>
    Object(command).prefix === sequence.prefix && result.kind !== "refused";
  const deleted = books.calls.findLastIndex((call) => creates(call) && call.command.kind === "delete");
  const isNewer = books.calls.findIndex((call, at) => at > deleted && creates(call)) > restored;
  return issuedAtRestore ?? (isNewer ? issued : NO_EXTENT);
}

/** Where a reset had left a counter that a restore has moved; -1 if none had, and undefined if its own value counts. */
function resetBelowSkip(books: Books, series: Series): number | undefined {
  const { sequence, current = -1, guard, runEnd, firstAfterRestore } = series;
  const noted = resetNotes(sequence).resetBeforeSkip.get(series);
  if (books.level < TIES_LEVEL || !Number.isFinite(firstAfterRestore) || current > guard) return undefined;
  if (current === runEnd) return isSkipping(books, sequence) ? noted : undefined;
  return noted ?? (firstAfterRestore - 1 === runEnd ? -1 : firstAfterRestore - 1);
}

/** What a restore's skip must remember of the series that it is about to move. */
export function resetToRemember(books: Books, series: Series | undefined): number {
  if (series === undefined) return -1;
  const { current = -1, runEnd, sequence } = series;
  const isHeld = current !== runEnd || lastSkippedDate(series) > resetNotes(sequence).issued.lastDate;
  return resetBelowSkip(books, series) ?? (isHeld ? current : -1);
}

export function noteSkip(books: Books, series: Series, remembered: number, days: Days): void {
  const { sequence, current = -1 } = series;
  const notes = resetNotes(sequence);
  if (books.level < TIES_LEVEL) {
    noteIssued(sequence, current, days.last);
    return;
  }
  notes.issuedAtRestore = issuedExtent(books, sequence);
  notes.resetBeforeSkip.set(series, Math.min(remembered, current));
}

/** Whether an older level made the counter dormant since the restore, perhaps only because of the restore's skip. */
export function isDoubtful(books: Books, sequence: Sequence, { isDormant, tiedTo, time }: Carried): boolean {
  const isUntied = books.level >= TIES_LEVEL && isDormant && tiedTo === undefined;
  return isUntied && isSkipping(books, sequence) && time >= books.restoreTime;
}

/** A series that has yet to begin continues above this counter too; -1 if there is none. */
export function doubtfulCounter(books: Books, { sequence, series, days }: Place): number {
  const reaching = resetNotes(sequence).carried.filter((one) => series === undefined && one.days.last >= days.first);
  return Math.max(-1, ...reaching.filter((one) => isDoubtful(books, sequence, one)).map(({ counter }) => counter));
}

function binding({ sequence, series, days }: Place): Carried[] {
  return resetNotes(sequence)
    .carried.filter((one) => !one.isDormant && !(series && one.lowered.has(series.memory)))
    .filter((one) => one.days.first <= days.last && days.first <= one.days.last);
}

/** Draws continue above this counter; -1 if no reset was carried over. */
export function carriedTo(place: Place, counts: (carried: Carried) => boolean): number {
  return Math.max(
    -1,
    ...binding(place)
      .filter(counts)
      .map(({ counter }) => counter),
  );
}

function nearestDay(books: Books, sequence: Sequence, { first, last }: Days): string {
  return [first, books.today(sequence), last].sort()[1] as string;
}

export function noteReset(books: Books, series: Series, days: Days, skipped: readonly number[]): void {
  const { sequence, scopeKey, current = 0 } = series;
  const notes = resetNotes(sequence);
  notes.lastUse = undefined;
  const undone = binding({ sequence, series, days }).filter(
    ({ counter }) => counter >= current + sequence.settings.step,
  );
  if (undone.length > 0) for (const one of notes.carried) one.lowered.add(series.memory);
  for (const one of scopeKey === "" ? undone : []) {
    if (one.days.last <= days.last) one.days = { ...one.days, last: addDays(days.first, -1) };
  }
  notes.carried = notes.carried.filter((one) => one.days.first <= one.days.last);
  const isOtherValue = (other: string) => other !== scopeKey && other.split("=")[0] === scopeKey.split("=")[0];
  const date = nearestDay(books, sequence, days);
  notes.skipped = [
    ...notes.skipped.filter((one) => one.counter <= current || !includes(days, one.date) || isOtherValue(one.scopeKey)),
    ...skipped.map((counter) => ({ counter, date, scopeKey })),
  ];
}

export function insistNotSkipped(
  { sequence, date, scope }: { readonly sequence: Sequence; readonly date: string; readonly scope: ScopeValues },
  counters: readonly number[],
): void {
  const keys = ["", `site=${scope.site}`, `partition=${scope.partition}`, `document_type=${scope.documentType}`];
  const skipped = resetNotes(sequence).skipped.find(
    (one) => one.date === date && keys.includes(one.scopeKey) && counters.includes(one.counter),
  );
  insist(skipped === undefined, `number ${skipped?.counter} was issued, although a reset had skipped it`);
}

/** Carries over the highest counter of each period, among the series that a reset has moved. */
export function carryOver(
  books: Books,
  sequence: Sequence,
  inUse: readonly Series[],
  origin: string,
  nextStart: number,
): void {
  const start = Math.min(sequence.settings.start, nextStart);
  for (const period of new Set(inUse.map((series) => series.period))) {
    const days = daysOfPeriod(period, sequence.settings);
    const moved = inUse
      .filter((series) => series.period === period)
      .map((series) => counterToCarry(books, series, days, start))
      .filter(({ last }) => last !== "");
    const last = moved
      .map((one) => one.last)
      .sort()
      .at(-1);
    if (last === undefined) continue;
    const counter = Math.max(...moved.map((one) => one.counter));
    resetNotes(sequence).carried.push({
      counter,
      days: { ...days, last },
      origin,
      isDormant: false,
      lowered: new Set(),
      time: books.time,
    });
    sequence.hadFloor = true;
  }
}

/** `last` is the last day that it protects; "" if the series' issued numbers already say where it stands. */
function counterToCarry(books: Books, series: Series, days: Days, start: number) {
  const { sequence, current = -1, runEnd } = series;
  const belowSkip = resetBelowSkip(books, series);
  const today = nearestDay(books, sequence, days);
  if (belowSkip !== undefined) return { counter: belowSkip, last: belowSkip >= start ? today : "" };
  if (current !== runEnd && current >= start) return { counter: current, last: today };
  const latest = lastSkippedDate(series);
  return { counter: current, last: latest > sequence.lastDate && days.last > sequence.lastDate ? latest : "" };
}

function lastSkippedDate(series: Series): string {
  const { current = -1, passed } = series;
  const edges = passed.flatMap(({ first, last }) => [first, last + 1]).filter((counter) => counter <= current);
  const dates = edges.map((counter) => gapDate(series, counter) ?? "");
  return dates.sort().at(-1) ?? "";
}
