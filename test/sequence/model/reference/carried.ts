/** What becomes of a reset when the reset rule, the scope or the format changes. */

import type { ScopeValues } from "../../../../src/sequence/command.js";
import { type Books, gapDate, insist, type Sequence, type Series } from "./books.js";
import { addDays, type Days, daysOfPeriod, includes } from "./calendar.js";

interface Carried {
  readonly counter: number;
  days: Days;
  /** The settings whose series has this counter. */
  readonly origin: string;
  isDormant: boolean;
  /** The series that a reset has taken below it. */
  readonly lowered: Set<Series["memory"]>;
}

interface ResetNotes {
  carried: Carried[];
  /** The numbers that resets have skipped. They check the promise itself, whatever `carried` predicts. */
  skipped: { readonly counter: number; readonly date: string; readonly scopeKey: string }[];
}

interface Place {
  readonly sequence: Sequence;
  readonly series: Series | undefined;
  readonly days: Days;
}

const NOTES = new WeakMap<Sequence, ResetNotes>();

export function resetNotes(sequence: Sequence): ResetNotes {
  const notes = NOTES.get(sequence) ?? { carried: [], skipped: [] };
  NOTES.set(sequence, notes);
  return notes;
}

function binding({ sequence, series, days }: Place): Carried[] {
  return resetNotes(sequence)
    .carried.filter((one) => !one.isDormant && !(series && one.lowered.has(series.memory)))
    .filter((one) => one.days.first <= days.last && days.first <= one.days.last);
}

/** Draws continue above this counter; -1 if no reset was carried over. */
export function carriedTo(place: Place): number {
  return Math.max(-1, ...binding(place).map(({ counter }) => counter));
}

function nearestDay(books: Books, sequence: Sequence, { first, last }: Days): string {
  return [first, books.today(sequence), last].sort()[1] as string;
}

export function noteReset(books: Books, series: Series, days: Days, skipped: readonly number[]): void {
  const { sequence, scopeKey, current = 0 } = series;
  const notes = resetNotes(sequence);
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
      .map((series) => ({ counter: series.current ?? -1, last: lastProtectedDay(books, series, days, start) }))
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
    });
    sequence.hadFloor = true;
  }
}

/** "" if the series' issued numbers already say where it stands. */
function lastProtectedDay(books: Books, series: Series, days: Days, start: number): string {
  const { sequence, current = -1, runEnd, passed } = series;
  if (current !== runEnd && current >= start) return nearestDay(books, sequence, days);
  const edges = passed.flatMap(({ first, last }) => [first, last + 1]).filter((counter) => counter <= current);
  const latest =
    edges
      .map((counter) => gapDate(series, counter) ?? "")
      .sort()
      .at(-1) ?? "";
  return latest > sequence.lastDate && days.last > sequence.lastDate ? latest : "";
}
