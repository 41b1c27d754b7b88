/** A sequence that began with an import or reset opens no counter in an earlier period (docs/taking-over.md). */

import type { Books, Sequence, Series } from "./books.js";
import type { Days } from "./calendar.js";

/** The series that a call is for. */
interface Target extends Pick<Series, "sequence" | "period" | "scopeKey"> {
  readonly date: string;
  readonly days: Days;
  readonly series: Series | undefined;
}

const GUARD_LEVEL = 18;

/** The date on which each sequence took over from a previous system. */
const takeoverDates = new WeakMap<Sequence, string>();

/** Call it for an accepted import or operator's reset, before its numbers are entered. */
export function noteTakeover(books: Books, { sequence, period, days, date }: Target, hasOldNumbers: boolean): void {
  if (books.level < GUARD_LEVEL) return;
  const first = period === "" ? date : days.first;
  const known = takeoverDates.get(sequence);
  const today = books.today(sequence);
  if (known === undefined && hasOldNumbers && sequence.holdings.length === 0) takeoverDates.set(sequence, first);
  const earliest = [first, today].sort()[1] as string;
  if (known !== undefined && known > earliest) takeoverDates.set(sequence, earliest);
}

export function isBeforeTakeover({ sequence, series, period, scopeKey, days }: Target): boolean {
  const isKnown = series !== undefined || sequence.listEnds.has(`${period}/${scopeKey}`);
  return !isKnown && days.last < (takeoverDates.get(sequence) ?? "");
}
