import { type CivilDate, civilFromDays } from "../definition/civil-date.js";
import { dayText } from "../definition/closed-periods.js";
import {
  type Between,
  type CounterLookups,
  countersBetween,
  drawnAfter,
  drawnBefore,
  jumpsBeforeFirst,
} from "./between.js";
import { describeChange } from "./descriptions.js";
import { type Figures, gapFigures, outlineFigures, type PeriodSeries, periodSeries, rangeFigures } from "./figures.js";
import { type Change, LISTED_MAX, type PeriodRecords } from "./period-records.js";
import { type ExportedRecord, readRanges, type SeriesName, seriesId, seriesName } from "./records.js";

/** What a report needs from the state, because the period's own records don't say it. */
export interface ReportLookups extends CounterLookups {
  /** Finds the latest draw of a counter. */
  number(series: SeriesName, counter: number): Promise<LookedUpNumber | undefined>;
}

interface LookedUpNumber {
  readonly day: number;
  readonly documentRef: string;
  /** Where its series would have begun; absent unless a floor may have made it begin higher. */
  readonly start?: number;
  /** Formats a counter like this number, optionally for another date. */
  write(counter: number, date?: CivilDate): string;
}

export type ReportLists = Awaited<ReturnType<typeof writeReport>>;

interface Sources {
  readonly records: PeriodRecords;
  readonly lookups: ReportLookups;
  /** Lets a node do other work. */
  readonly pause?: () => Promise<void>;
}

type Ends = SeriesName & { readonly first_counter: number; readonly last_counter: number };
type Counters = Ends & { readonly count: number };

const JUMP_REASON = "the counter continued above the numbers issued under other settings, so that none is issued twice";
const FIRST_JUMP_REASON =
  "the counter began above the numbers issued under other settings, so that none is issued twice";

/**
 * Completes a period's figures with full numbers, descriptions, and what lies between its numbers. Nothing here is
 * stored or replayed, and `folio verify` recomputes only the figures (figures.ts), so a change needs no level.
 * test/released/logs/reports.slow.test.ts compares the result with the last release's.
 * @param now ms since the epoch
 */
export async function writeReport(sources: Sources, now: number) {
  const { changes, closed, afterClose } = sources.records;
  const all = periodSeries(sources.records, now);
  await sources.pause?.();
  const figures = outlineFigures(sources.records, all);
  await sources.pause?.();
  const describe = (change: Partial<Change> = {}) => describeChange(change, (record) => recordTexts(sources, record));
  const described = (listed: Figures["changes"], from: readonly Change[]) =>
    mapSequentially(listed, async (one, place) => ({ ...one, description: await describe(from[place]) }));
  const between = await listBetween(sources, figures.series, all);
  return {
    ...figures,
    series: await mapSequentially(figures.series, (series) => writeSeries(sources, series)),
    gaps: await mapSequentially(figures.gaps, (gap) => writeGap(sources, gapFigures(gap))),
    open: await mapSequentially(figures.open, (gap) => writeGap(sources, gapFigures(gap))),
    changes: await described(figures.changes, changes),
    closed: figures.closed && { ...figures.closed, description: await describe(closed && { record: closed }) },
    after_close: await described(figures.after_close, afterClose),
    other_periods: between.otherPeriods,
    jumps: between.jumps,
    not_granted: between.notGranted,
    omitted: figures.omitted + between.omitted,
  };
}

/** A series' first and last number in the period, and the drawn numbers next to them. */
async function writeSeries(sources: Sources, series: Figures["series"][number]) {
  const runs = await sources.lookups.runs(series);
  const [previous, next] = [drawnBefore(runs, series.first_counter), drawnAfter(runs, series.last_counter)];
  return {
    ...series,
    ...(await drawnTexts(sources, series)),
    previous_full_number: previous === undefined ? null : await fullNumber(sources, series, previous),
    next_full_number: next === undefined ? null : await fullNumber(sources, series, next),
  };
}

async function writeGap(sources: Sources, gap: Figures["gaps"][number]) {
  if (gap.state === "skipped") return { ...gap, ...(await undrawnTexts(sources, gap)), document_ref: "" };
  const found = await sources.lookups.number(gap, gap.first_counter);
  return { ...gap, ...(await drawnTexts(sources, gap)), document_ref: found?.documentRef ?? "" };
}

/** Lists the counters that aren't the period's own, from the number before each series' first up to its last. */
async function listBetween(sources: Sources, listed: Figures["series"], all: readonly PeriodSeries[]) {
  const ofPeriod = new Map(all.map(({ name, ranges }) => [seriesId(name), ranges]));
  const otherPeriods: Awaited<ReturnType<typeof writeOtherPeriod>>[] = [];
  const jumps: Awaited<ReturnType<typeof writeJump>>[] = [];
  const notGranted: (Counters & Awaited<ReturnType<typeof undrawnTexts>>)[] = [];
  const lists = { drawn: otherPeriods, skipped: otherPeriods, jump: jumps, notGranted };
  let omitted = 0;
  for (const series of listed) {
    const name = seriesName(series);
    const previous = drawnBefore(await sources.lookups.runs(name), series.first_counter);
    const early = previous === undefined ? await firstJumps(sources, series, all) : [];
    const fitting = early.slice(0, LISTED_MAX - jumps.length);
    jumps.push(...fitting);
    omitted += early.length - fitting.length;
    const bounds = { first: previous ?? series.first_counter, last: series.last_counter };
    for await (const found of countersBetween(sources.lookups, name, ofPeriod.get(seriesId(name)) ?? [], bounds)) {
      const counters = { ...name, ...rangeFigures(found.range) };
      if (lists[found.kind].length >= LISTED_MAX) omitted++;
      else if (found.kind === "jump") jumps.push(await writeJump(sources, counters));
      else if (found.kind === "notGranted")
        notGranted.push({ ...counters, ...(await undrawnTexts(sources, counters)) });
      else otherPeriods.push(await writeOtherPeriod(sources, counters, found));
    }
  }
  return { otherPeriods, jumps, notGranted, omitted };
}

/**
 * The counters that a series jumped over before its very first number. Leaves out those whose texts the period already
 * has, from a series of an earlier reset rule.
 */
async function firstJumps(sources: Sources, series: Ends, all: readonly PeriodSeries[]) {
  const { lookups } = sources;
  const first = await lookups.number(series, series.first_counter);
  if (first?.start === undefined || first.start >= series.first_counter) return [];
  const others = all.filter(({ name }) => name.scope_key === series.scope_key && name.period !== series.period);
  const known = await mapSequentially(others, async ({ name, ranges }) => {
    const counter = ranges.find(({ state }) => state !== "skipped")?.first ?? 0;
    return (await lookups.number(name, counter))?.write(counter) === first.write(counter) ? ranges : [];
  });
  const ascending = known.flat().sort((a, b) => a.first - b.first);
  const name = seriesName(series);
  return mapSequentially(await jumpsBeforeFirst(lookups, name, first.start, ascending), (range) =>
    writeJump(sources, { ...name, ...rangeFigures(range) }, FIRST_JUMP_REASON),
  );
}

async function writeJump(sources: Sources, range: Counters, reason = JUMP_REASON) {
  return { ...range, reason, ...(await undrawnTexts(sources, range)) };
}

/** Describes a range that counts for other periods, by the dates of its first and last number. */
async function writeOtherPeriod(sources: Sources, range: Counters, { kind, skippedOn }: Between) {
  const dayOf = async (counter: number) => skippedOn ?? (await sources.lookups.number(range, counter))?.day ?? 0;
  const [first, last] = [await dayOf(range.first_counter), await dayOf(range.last_counter)];
  const sides = new Set([first, last].map((day) => (day < sources.records.days.first ? "earlier" : "later")));
  return {
    ...range,
    ...(await (kind === "drawn" ? drawnTexts(sources, range) : undrawnTexts(sources, range))),
    state: kind,
    dated: sides.size === 1 ? [...sides].join() : "earlier and later",
    first_date: dayText(first),
    last_date: dayText(last),
  };
}

async function fullNumber({ lookups }: Sources, series: SeriesName, counter: number): Promise<string> {
  return (await lookups.number(series, counter))?.write(counter) ?? String(counter);
}

async function drawnTexts(sources: Sources, range: Ends) {
  const { first_counter: first, last_counter: last } = range;
  const text = await fullNumber(sources, range, first);
  return { first_full_number: text, last_full_number: last === first ? text : await fullNumber(sources, range, last) };
}

function recordTexts(sources: Sources, record: ExportedRecord) {
  const ranges = readRanges(record);
  const ends = { first_counter: ranges.at(0)?.first ?? 0, last_counter: ranges.at(-1)?.last ?? 0 };
  return drawnTexts(sources, { ...seriesName(record), ...ends });
}

/** Numbers that were never drawn have no text, so they borrow the format of a drawn one, or stay bare counters. */
async function undrawnTexts(sources: Sources, range: Ends) {
  const model = await formatModel(sources, range);
  const write = (counter: number) => model?.write(counter) ?? String(counter);
  return { first_full_number: write(range.first_counter), last_full_number: write(range.last_counter) };
}

/**
 * Picks a drawn number to use as the pattern for formatting undrawn ones. Returns undefined if there is no single
 * pattern, because the format or the date in the text changes within the period.
 */
async function formatModel({ records, lookups }: Sources, range: Ends): Promise<LookedUpNumber | undefined> {
  const counter = range.first_counter;
  const find = (drawn: number | undefined) => (drawn === undefined ? undefined : lookups.number(range, drawn));
  const ofPeriod = records.numbers.series.get(seriesId(range))?.numbers ?? [];
  if (ofPeriod.length === 0) {
    const before = await find(drawnBefore(await lookups.runs(range), counter));
    return before?.write(counter) === before?.write(counter, civilFromDays(records.days.first)) ? before : undefined;
  }
  const first = await find(ofPeriod.at(0)?.first);
  const last = (await find(ofPeriod.at(-1)?.last)) ?? first;
  return first?.write(counter) === last?.write(counter) ? first : undefined;
}

async function mapSequentially<Item, Mapped>(
  items: readonly Item[],
  map: (item: Item, place: number) => Promise<Mapped>,
) {
  const mapped: Mapped[] = [];
  for (const [index, item] of items.entries()) mapped.push(await map(item, index));
  return mapped;
}
