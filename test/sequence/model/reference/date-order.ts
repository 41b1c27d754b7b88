/** The dates that a chronological series accepts, and the released numbers that fit them. */

import { type Books, type CounterMemory, type Holding, insist, NEW_SERIES_LEVEL, type Series } from "./books.js";

/** From this level on, a chronological series forgets the dates of released numbers, and may reuse them. */
export const REUSE_IN_ORDER_LEVEL = 16;

const isFree = (books: Books, holding: Holding) => books.stateOf(holding) === "released" && holding.isReusable;

/** Whether the number was drawn since the series began to keep its dates. */
export function isRemembered({ counter, series: { memory } }: Holding): boolean {
  const bound = memory.highestBefore.get(memory.lastDate) ?? (memory.lastDate === "" ? -1 : Number.POSITIVE_INFINITY);
  return memory.recentDates !== undefined && counter > bound;
}

/** The expired reservations whose dates the series still keeps, although they block nothing. */
function expiredIn(books: Books, series: Series): Holding[] {
  if (books.level < REUSE_IN_ORDER_LEVEL) return [];
  const hasExpired = (holding: Holding) => holding.state === "reserved" && books.stateOf(holding) === "released";
  return [...series.slots.values()].filter((one) => hasExpired(one) && !one.expiry && isRemembered(one));
}

/** The latest date that the series keeps. */
export function latestKeptDate({ lastDate, recentDates = [], voidDates }: CounterMemory): string {
  return [lastDate, ...recentDates, ...voidDates].sort().at(-1) ?? "";
}

/** A chronological series accepts no date before this one. */
export function latestDate(books: Books, series: Series | undefined): string {
  if (series === undefined) return "";
  const recentDates = [...(series.memory.recentDates ?? [])];
  for (const { date } of expiredIn(books, series)) removeOne(recentDates, date);
  return latestKeptDate({ ...series.memory, recentDates });
}

function removeOne(dates: string[], date: string): void {
  if (dates.includes(date)) dates.splice(dates.indexOf(date), 1);
}

/** Records a number's date. Only the latest days stay correctable; older ones are merged into `lastDate`. */
export function rememberDate(
  { level }: Books,
  { memory }: Series,
  date: string,
  list: "recentDates" | "voidDates" = "recentDates",
) {
  if (memory.recentDates === undefined || date <= memory.lastDate) return;
  memory[list]?.push(date);
  const kept = level >= 17 ? 62 : 8;
  memory.lastDate = [...new Set([...memory.recentDates, ...memory.voidDates])].sort().at(-kept - 1) ?? memory.lastDate;
  memory.recentDates = memory.recentDates.filter((date) => date > memory.lastDate);
  memory.voidDates = memory.voidDates.filter((date) => date > memory.lastDate);
}

export function forgetDate({ memory }: Series, date: string, list: "recentDates" | "voidDates" = "recentDates") {
  removeOne(memory[list] ?? [], date);
  const isKept = [memory.lastDate, ...(memory.recentDates ?? []), ...memory.voidDates].includes(date);
  if (!isKept) memory.highestBefore.delete(date);
}

export function forgetExpired(books: Books, series: Series): void {
  for (const holding of expiredIn(books, series)) {
    forgetDate(series, holding.date);
    holding.expiry = "forgotten";
  }
}

/** After a restore, no number is reused, and the reservations that have expired by then keep their dates. */
export function endReuse(books: Books, series: Series | undefined): void {
  for (const holding of series?.slots.values() ?? []) {
    holding.isReusable = false;
    if (books.stateOf(holding) === "released") holding.expiry ??= "overlooked";
  }
}

/** From now on, the series only knows one date. */
export function keepOnlyDate({ memory }: Series, lastDate: string): void {
  Object.assign(memory, { lastDate, recentDates: undefined, voidDates: [], highestBefore: new Map() });
  memory.isInOrder = false;
}

/** A draw for this date only reuses numbers above this counter. */
export function orderFloor(books: Books, series: Series | undefined, date: string): number {
  const holdings = [...(series?.slots.values() ?? [])];
  const highestKept = Math.max(-1, ...holdings.filter((one) => !isFree(books, one)).map(({ counter }) => counter));
  const lastNumbers = holdings.filter(({ counter }) => counter > highestKept).map(({ counter }) => counter);
  return Math.min(series?.memory.highestBefore.get(date) ?? Number.POSITIVE_INFINITY, Math.min(...lastNumbers) - 1);
}

/**
 * Records the date of a draw, and checks the order of the series' numbers.
 * @param floor the result of `orderFloor` before the draw
 */
export function noteDraw(books: Books, holdings: readonly Holding[], floor: number): void {
  const [{ series, date, counter, settings }] = holdings as [Holding];
  const { memory } = series;
  if (!settings.chronological || books.level < NEW_SERIES_LEVEL) {
    keepOnlyDate(series, date);
    return;
  }
  const isFirst = memory.recentDates === undefined;
  memory.recentDates ??= [];
  for (const _ of holdings) rememberDate(books, series, date);
  if (books.level >= REUSE_IN_ORDER_LEVEL) {
    const { highestBefore } = memory;
    const earliest = isFirst || memory.lastDate !== "" ? [memory.lastDate] : [];
    const bound = Math.min(floor, counter - 1);
    for (const day of [...highestBefore.keys(), ...memory.recentDates, ...memory.voidDates, ...earliest]) {
      highestBefore.set(day, Math.min(highestBefore.get(day) ?? bound, bound));
    }
  }
  if (memory.isInOrder) insistInOrder(books, series);
}

/** The promise of a chronological series. It needs nothing of what the series remembers. */
function insistInOrder(books: Books, series: Series): void {
  const inUse = [...series.slots.values()]
    .filter((holding) => !["released", "void"].includes(books.stateOf(holding)))
    .sort((a, b) => a.counter - b.counter);
  for (const [place, { text, date }] of inUse.entries()) {
    const before = inUse[place - 1];
    insist(before === undefined || before.date <= date, `${text} is dated before ${before?.text}`);
  }
}
