import type { StateRow } from "../../../../raft/machine.js";
import type { Definition } from "../../../definition/definition.js";
import { runFrom } from "../../../slots/slots.js";
import { ATTEMPT_PREFIX, isAttemptId } from "../../../state/normalize.js";
import type { NumberRange, Series, SeriesRef } from "../../../state/series.js";
import { sizeOf, within } from "../../../state/slot-ranges.js";
import { auditRows, commandsFor, entryOfRow } from "../../audit/audit-rows.js";
import { mergeSpans, type Span, spansOf, spansWithin } from "../../audit/journal-scan.js";
import { decodeResult } from "../../codec/results.js";
import { documentKey, seriesKey } from "../../codec/row-keys.js";
import type { Reading } from "../../reading.js";
import { epochsOf, seriesOf } from "../slots/series-scan.js";
import { documentDate } from "../slots/slot-history.js";
import { eachStretchList, type SlotScan, type Stretch } from "../slots/stretches.js";
import type { Gap } from "./gap.js";
import { counterAfter, type GapPage, type GapPosition, LOOKUP_COST } from "./gap-page.js";

// Lists numbers that are still `issued`, one entry per draw. Imported numbers are left out: another system issued them.

const LAST_COUNTER = Number.MAX_SAFE_INTEGER;
/** Each page of a list reads these entries again, so there mustn't be many. */
const ENTRIES_MAX = 5000;
const COMMANDS_MAX = 20_000;
const COMMANDS_PER_SLICE = 128;
/** Reading on over this many counters costs less than starting again after them. */
const NEAR_COUNTERS = 1000;

/** Adds a sequence's entries to the page. @returns where it stopped; undefined at the sequence's end */
export async function addUnconfirmed(
  scan: SlotScan,
  page: GapPage,
  prefix: string,
  after: GapPosition | undefined,
): Promise<GapPosition | undefined> {
  if (page.query.unconfirmed?.onlyAttempts && !(await hasAttempts(scan.reading, prefix))) return undefined;
  for await (const [series, counters] of candidates(scan, page, prefix, after)) {
    const { period, scopeKey, epoch } = series;
    const from = counterAfter(after, series);
    if (page.isFull && counters.length === 0) return { period, scopeKey, epoch, counter: from - 1 };
    page.work += LOOKUP_COST;
    for (const range of spansWithin(counters, { first: from, last: LAST_COUNTER })) {
      const counter = await addDraws(scan, page, series, range);
      if (counter !== undefined) return { period, scopeKey, epoch, counter };
    }
  }
  return undefined;
}

/**
 * Whether the sequence ever drew for an attempt. If its callers never confirm, this one read saves a lookup for each of
 * its numbers.
 */
async function hasAttempts(reading: Reading, prefix: string): Promise<boolean> {
  const start = documentKey(prefix, ATTEMPT_PREFIX);
  return (await reading.page({ gte: start, lt: `${start}~`, limit: 1 })).length > 0;
}

/** @returns the counter after which the page was full; undefined if all of them fit */
async function addDraws(
  scan: SlotScan,
  page: GapPage,
  series: Series,
  counters: NumberRange,
): Promise<number | undefined> {
  for await (const stretches of eachStretchList(scan, series, counters.first, false)) {
    for (const stretch of stretches) {
      if (stretch.first > counters.last) return undefined;
      const counter =
        stretch.state === "issued" ? await addIssued(scan, page, series, stretch, counters.last) : pass(page, stretch);
      if (counter !== undefined) return counter;
    }
  }
  return undefined;
}

/** Counts the work for a stretch with nothing to list. @returns the counter before it, if the page is full */
function pass(page: GapPage, { first }: Stretch): number | undefined {
  if (page.isFull) return first - 1;
  page.work++;
  return undefined;
}

/**
 * Adds an entry for each draw of an issued stretch that begins at the counter `upTo` or below.
 * @returns the counter after which the page was full; undefined if all of them fit
 */
async function addIssued(
  scan: SlotScan,
  page: GapPage,
  series: Series,
  stretch: Stretch,
  upTo: number,
): Promise<number | undefined> {
  const { since = 0 } = page.query.unconfirmed ?? {};
  if (since > 0) {
    page.work += LOOKUP_COST;
    // A stretch's slots were drawn in order. If its last one was drawn before `since`, one lookup rules out all of them.
    if (await wasDrawnBefore(scan, series, stretch, since)) return pass(page, stretch);
  }
  for (let first = stretch.first; first <= Math.min(stretch.last, upTo); ) {
    if (page.isFull) return first - 1;
    page.work += LOOKUP_COST;
    const gap = await drawAt(scan, series, { ...stretch, first });
    if (isListed(page, gap)) page.gaps.push(gap);
    first = gap.last + stretch.step;
  }
  return undefined;
}

function isListed({ query }: GapPage, { owner, draw }: Gap): boolean {
  const { since = 0, before = Number.POSITIVE_INFINITY, withOwned, onlyAttempts } = query.unconfirmed ?? {};
  const { kind, time = since, documentRef = "" } = draw ?? {};
  if (owner !== undefined && !withOwned) return false;
  if (onlyAttempts && !isAttemptId(documentRef)) return false;
  return kind !== "takenOver" && time >= since && time < before;
}

/**
 * Yields series in order, each with the counters that it may have drawn in the query's time. Bisection finds where
 * those begin, but it has to visit every series, and misses reused numbers. So if a sequence keeps adding series, or
 * reuses numbers, the journal of that time is tried first.
 */
async function* candidates(
  scan: SlotScan,
  page: GapPage,
  prefix: string,
  after: GapPosition | undefined,
): AsyncGenerator<[Series, readonly NumberRange[]]> {
  const { reading } = scan;
  const { since = 0 } = page.query.unconfirmed ?? {};
  const sequence = reading.tables.sequence(prefix);
  if (sequence === undefined) return;
  const mayReuse = since > 0 && hasEverReused(reading, sequence.definition);
  const prefersJournal = since > 0 && (mayReuse || sequence.definition.resetRule !== "never");
  // The sequences of a pattern share entries, which each of them would decode again.
  const drawn = prefersJournal && prefix === page.query.prefix ? await drawnInTime(reading, page) : undefined;
  if (drawn === undefined) {
    for await (const series of seriesOf(reading, prefix, after))
      yield [series, await countersSince(scan, series, since, mayReuse, page)];
    return;
  }
  const start = after === undefined ? "" : seriesKey({ prefix, ...after });
  for (const one of drawn.filter((series) => seriesKey(series) >= start)) {
    for (const series of epochsOf(reading, one, after)) yield [series, one.counters];
  }
}

async function countersSince(scan: SlotScan, series: Series, since: number, mayReuse: boolean, page: GapPage) {
  if (isBefore(scan.reading, series.lastGenerated ?? since, since)) return [];
  const first = since === 0 || mayReuse ? 0 : await firstSince(scan, series, since, page);
  return [{ first, last: LAST_COUNTER }];
}

function hasEverReused(reading: Reading, { prefix, version, gapPolicy }: Definition): boolean {
  for (let earlier = 1; earlier < version; earlier++) {
    if (reading.tables.definitionVersion(prefix, earlier).gapPolicy === "reuse") return true;
  }
  return gapPolicy === "reuse";
}

function drawnInTime(reading: Reading, { query: { prefix, unconfirmed } }: GapPage) {
  const { since: from = 0, before: to = Number.POSITIVE_INFINITY } = unconfirmed ?? {};
  const newest = reading.node.appliedIndex();
  const inTime = spansOf(reading, { from, to }, { newest, clockSetBackAt: reading.tables.clockSetBackAt() });
  const spans = inTime.map(({ first, last }) => ({ first, last: Math.min(last, newest) }));
  return countersDrawnIn(reading, { prefix, spans });
}

/** A counter below which nothing was drawn at that time or later, in a series that never reused a number. */
async function firstSince(
  { reading, history }: SlotScan,
  series: Series,
  since: number,
  page: GapPage,
): Promise<number> {
  // Imports fill holes in any order, so only the runs that advanced the counter are in the order of time.
  const counted = { ...series, hasFills: false };
  let low = 0;
  for (let high = series.current + 1; low < high; page.work += LOOKUP_COST) {
    const middle = low + Math.floor((high - low) / 2);
    const run = runFrom(reading.tables, counted, middle);
    const counter = run && within(run, { first: middle, last: high - 1 })?.first;
    const use = counter === undefined ? undefined : await history.latestUse(series, counter);
    if (counter !== undefined && use !== undefined && isBefore(reading, use.draw.time, since)) low = counter + 1;
    else high = middle;
  }
  return low;
}

/** Whether a draw, and so every earlier one, was before a time. If the clock was set back, those can have later times. */
function isBefore(reading: Reading, drawnAt: number, time: number): boolean {
  return drawnAt + reading.node.setBackMs() < time;
}

async function wasDrawnBefore(
  { reading, history }: SlotScan,
  series: Series,
  { last, mark }: Stretch,
  time: number,
): Promise<boolean> {
  const draw = mark === undefined ? (await history.latestUse(series, last))?.draw : undefined;
  return draw?.kind === "drawn" && isBefore(reading, draw.time, time);
}

/** The slots at the start of a stretch that one command drew. */
async function drawAt(
  { reading, history }: SlotScan,
  series: Series,
  { first, last: end, step, state }: Stretch,
): Promise<Gap> {
  const { prefix, period, scopeKey, epoch } = series;
  const use = await history.latestUse(series, first);
  const range = use?.draw.ranges?.find((range) => range.first <= first && first <= range.last);
  const last = Math.min(end, range?.last ?? first);
  const render = use && reading.renderer(use);
  const numbers = render && { first: render(first), last: render(last) };
  const slots = { prefix, period, scopeKey, epoch, first, last, count: sizeOf({ first, last, step }), state };
  const owner = reading.node.documentOwners?.find(({ machine }) => use?.joinedMachines.includes(machine));
  return {
    ...slots,
    numbers,
    draw: use?.draw,
    changes: use?.changes ?? [],
    ...(use && { date: documentDate(use) }),
    ...(owner && { owner: owner.name }),
  };
}

interface DrawnCounters extends SeriesRef {
  /** Ascending. They include all that were drawn, in any epoch, and some others. */
  readonly counters: readonly NumberRange[];
}

/** Finds the counters that a sequence drew in some entries, in the order of their series; undefined if there are too many. */
async function countersDrawnIn(
  reading: Reading,
  { prefix, spans }: { readonly prefix: string; readonly spans: readonly Span[] },
): Promise<readonly DrawnCounters[] | undefined> {
  const rows: StateRow[] = [];
  for await (const more of auditRows(reading, prefix, spans)) if (rows.push(...more) > ENTRIES_MAX) return undefined;
  const bySeries = new Map<string, SeriesRef & { readonly counters: NumberRange[] }>();
  const pace = reading.pace(COMMANDS_PER_SLICE);
  let commands = 0;
  for (const row of rows) {
    const entry = entryOfRow(reading, row);
    commands += entry.commands.length;
    if (commands > COMMANDS_MAX) return undefined;
    for (const { record } of commandsFor(prefix, entry)) {
      const { $case, value } = decodeResult(record);
      if ($case !== "drawn") continue;
      const series = { prefix, period: value.period, scopeKey: value.scopeKey, counters: [...value.ranges] };
      const key = seriesKey(series);
      if (bySeries.get(key)?.counters.push(...value.ranges) === undefined) bySeries.set(key, series);
    }
    await pace(entry.commands.length);
  }
  return [...bySeries]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([, series]) => ({ ...series, counters: mergeSpans(series.counters, NEAR_COUNTERS) }));
}
