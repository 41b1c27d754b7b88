import type { AuditRecord } from "../../../audit-trail.js";
import type { Explainable } from "../../../report/skipped-parts.js";
import { marksOfShortRun, type SlotMark, stateOf } from "../../../slots/slots.js";
import type { NumberRange, Run, Series } from "../../../state/series.js";
import { indexFrom, type SlotRange, within } from "../../../state/slot-ranges.js";
import type { SlotState } from "../../../state/slot-states.js";
import { epochRange, marksKey, marksRangeUpTo } from "../../codec/row-keys.js";
import { decodeMarks } from "../../codec/rows.js";
import type { Pace, Reading } from "../../reading.js";
import { SlotHistory } from "./slot-history.js";

// A series stores runs (the counters that it drew in a row), fills (those that imports added between runs) and marks
// (what happened to slots since). This file merges them into one ascending list, in which every slot has a state.

const RUNS_PER_SLICE = 100;
/** A row holds up to 1024 marks. */
const MARK_ROWS_PER_SCAN = 8;
const MARKS_PER_SLICE = 1000;

/**
 * Consecutive slots in the same state. Without a mark, slots in a run are issued and slots between runs are skipped.
 */
export interface Stretch extends SlotRange {
  readonly state: SlotState;
  readonly mark: SlotMark | undefined;
  /** For skipped slots: the audit record of the command that skipped them, if known. */
  readonly passing?: AuditRecord | undefined;
  /** For skipped slots: their newest explanation. */
  readonly explanation?: AuditRecord | undefined;
}

/** What one query's scans of many series share: the entries that they decoded, and their work since the last pause. */
export interface SlotScan {
  readonly reading: Reading;
  readonly history: SlotHistory;
  readonly pace: Pace;
}

/** The scan of one series' epoch. */
interface Walk extends SlotScan {
  readonly series: Series;
  readonly from: number;
  readonly withSkipped: boolean;
  readonly fills: readonly Run[];
}

export function startSlotScan(reading: Reading): SlotScan {
  return { reading, history: new SlotHistory(reading), pace: reading.pace(MARKS_PER_SLICE) };
}

/**
 * Yields the slots of a series' epoch in order, from a counter on. A slot that changes during the scan is reported in
 * its old or new state, but never left out. Each confirmed number can be a stretch, and an asynchronous step costs more
 * than reading one, so they come in lists, none of which is empty.
 * @param withSkipped false: leave out skipped slots, which saves looking up their reasons
 */
export async function* eachStretchList(
  scan: SlotScan,
  series: Series,
  from: number,
  withSkipped = true,
): AsyncGenerator<readonly Stretch[]> {
  const { reading } = scan;
  // The fills are copied, because apply changes them during the scan.
  const walk = { ...scan, series, from, withSkipped, fills: [...reading.tables.fills.of(series)] };
  const begin = ordinalOfRun(walk, from);
  let before = runAt(walk, begin - 1);
  for (let ordinal = begin; ordinal <= series.sealedRuns; ordinal++) {
    const run = runAt(walk, ordinal);
    if (run === undefined) break;
    if (ordinal % RUNS_PER_SLICE === 0) await reading.pause();
    for await (const stretch of betweenRuns(walk, before, run)) yield [stretch];
    if (run.last >= from) yield* inRun(walk, run, from);
    before = run;
  }
  const { step = 1 } = reading.tables.sequence(series.prefix)?.definition ?? {};
  const end = series.current + step;
  for await (const stretch of betweenRuns(walk, before, { first: end, last: end, step })) yield [stretch];
}

/** The skipped slots from this counter on; undefined if the counter wasn't skipped. */
export async function skippedAt(scan: SlotScan, series: Series, counter: number): Promise<Stretch | undefined> {
  if (counter > series.current) return undefined;
  const [stretch] = (await eachStretchList(scan, series, counter).next()).value ?? [];
  return stretch?.state === "skipped" && stretch.first === counter ? stretch : undefined;
}

/** The last run that begins at the counter or before it; the first one if there is none. */
function ordinalOfRun(walk: Walk, counter: number): number {
  let low = 0;
  let high = walk.series.sealedRuns;
  while (low < high) {
    const middle = (low + high + 1) >>> 1;
    if ((runAt(walk, middle)?.first ?? Number.POSITIVE_INFINITY) <= counter) low = middle;
    else high = middle - 1;
  }
  return low;
}

function runAt({ reading, series }: Walk, ordinal: number): Run | undefined {
  if (ordinal < 0) return undefined;
  return ordinal === series.sealedRuns ? series.run : reading.tables.sealedRun(series, ordinal);
}

/** Yields a run's slots from the counter `from` on, split wherever their mark changes, in a list for each row of marks. */
async function* inRun(walk: Walk, run: Run, from: number): AsyncGenerator<readonly Stretch[]> {
  const { step } = run;
  let next = from <= run.first ? run.first : run.first + Math.ceil((from - run.first) / step) * step;
  for await (const marks of marksFrom(walk, run, next)) {
    await walk.pace(marks.length);
    const isPastRun = (marks.at(-1)?.first ?? 0) > run.last;
    const stretches = stretchesUpToLastMark(marks, { first: next, last: run.last, step }, walk.reading.steadyTime);
    const last = stretches.at(-1);
    if (last !== undefined) {
      next = last.last + step;
      yield stretches;
    }
    if (isPastRun) break;
  }
  if (next <= run.last) yield [{ first: next, last: run.last, step, state: "issued", mark: undefined }];
}

/** Splits slots at these marks. The slots after the last mark are left out, because the next row may mark them. */
function stretchesUpToLastMark(marks: readonly SlotMark[], slots: SlotRange, steadyTime: number): Stretch[] {
  const { step } = slots;
  const stretches: Stretch[] = [];
  let next = slots.first;
  for (const mark of marks) {
    if (mark.first > slots.last) break;
    if (mark.last < next) continue;
    if (mark.first > next)
      stretches.push({ first: next, last: mark.first - step, step, state: "issued", mark: undefined });
    const [first, last] = [Math.max(next, mark.first), Math.min(mark.last, slots.last)];
    stretches.push({ first, last, step, state: stateOf(mark, steadyTime), mark });
    next = last + step;
  }
  return stretches;
}

async function* marksFrom({ reading, series }: Walk, run: Run, counter: number): AsyncGenerator<readonly SlotMark[]> {
  const few = marksOfShortRun(reading.tables, series, run);
  if (few !== undefined) {
    // The marks are copied, because apply changes them in place.
    yield [...few];
    return;
  }
  // The previous row may include the counter.
  const upTo = marksRangeUpTo(series, series.epoch, counter);
  const [row] = await reading.page({ ...upTo, limit: 1, reverse: true });
  const gte = row?.key ?? marksKey(series, counter);
  const range = { ...epochRange("e", series), gte, limit: MARK_ROWS_PER_SCAN };
  for await (const { value } of reading.rows(range)) yield decodeMarks(value);
}

/** The slots between two runs: those that imports filled, and those that are still skipped. */
async function* betweenRuns(walk: Walk, before: Run | undefined, next: Run): AsyncGenerator<Stretch> {
  const { reading, from, withSkipped, fills } = walk;
  const skipped: Stretch[] = [];
  if (withSkipped) for await (const stretch of skippedBetween(walk, before, next)) skipped.push(stretch);
  const bounds = { first: Math.max(from, (before?.last ?? -1) + 1), last: next.first - 1 };
  let gapFrom = bounds.first;
  // The fill before the page's first counter may come from an import that reaches beyond it.
  for (let index = Math.max(0, indexFrom(fills, bounds.first) - 1); ; index++) {
    const fill = fills[index];
    if (fill === undefined || fill.first >= next.first) break;
    if (index % RUNS_PER_SLICE === 0) await reading.pause();
    for await (const part of importsOf(walk, fill, skipped, bounds.first)) {
      yield* partsWithin(skipped, { first: gapFrom, last: part.first - 1 });
      // A fill from before level 7 may span the next run (slots/slots.ts). Its rest follows that run.
      const own = { first: Math.max(bounds.first, part.first), last: Math.min(bounds.last, part.last, fill.last) };
      yield* inFill(walk, fill, own);
      gapFrom = Math.max(gapFrom, part.last + 1);
    }
  }
  yield* partsWithin(skipped, { ...bounds, first: gapFrom });
}

async function* inFill(walk: Walk, fill: Run, bounds: NumberRange): AsyncGenerator<Stretch> {
  if (bounds.first > bounds.last) return;
  for await (const stretches of inRun(walk, fill, bounds.first)) {
    for (const stretch of stretches) {
      if (stretch.first > bounds.last) return;
      yield* partsWithin([stretch], bounds);
    }
  }
}

/**
 * Splits a fill into the ranges that were imported, if skipped slots lie between its steps. As in a report, those within
 * one range are no longer gaps, and those between two ranges still are. The last range may reach into the next run.
 */
async function* importsOf(
  { history, series }: Walk,
  fill: Run,
  skipped: readonly Stretch[],
  from: number,
): AsyncGenerator<NumberRange> {
  const { first, last, step } = fill;
  const isOffStep = (slots: Stretch) =>
    (slots.first - first) % step !== 0 || (slots.last > slots.first && slots.step % step !== 0);
  if (step === 1 || ![...partsWithin(skipped, { first, last: last + step - 1 })].some(isOffStep)) return yield fill;
  const { prefix, period, scopeKey, epoch } = series;
  for (let counter = within(fill, { first, last: from })?.last ?? first; counter <= last; ) {
    const uses = await history.of(prefix, { period, scopeKey, counter });
    const ranges = uses.find((use) => use.epoch === epoch)?.draw.ranges;
    const end = ranges?.find((range) => range.first <= counter && counter <= range.last)?.last ?? last;
    yield { first: counter, last: end };
    counter = end + step;
  }
}

/** Yields the skipped slots between two runs, from a counter on. */
async function* skippedBetween(walk: Walk, before: Run | undefined, next: Run): AsyncGenerator<Stretch> {
  const { history, series, from } = walk;
  const hole = { first: before === undefined ? 0 : before.last + 1, last: next.first - 1 };
  // Before a drawn run, the counter stood one step below the run's first number. Any slot above that isn't a gap: a
  // reset may have skipped it, but another reset went back over it.
  const isImported = next.first <= (series.takenUntil ?? -1);
  const reached = isImported ? hole.last : next.first - next.step;
  // The exception is the hole below the first run: an import there records it as skipped right up to that run.
  const isBelowRuns = before === undefined && series.hasFills && series.run !== undefined;
  const last = isBelowRuns ? hole.last : reached;
  if (Math.max(from, hole.first) > last) return;
  const passed = await history.skippedIn(series, { ...hole, last });
  // Resets at old levels wrote no index row. If no record explains the hole, assume that such a reset skipped it.
  if (passed.length === 0 && !hasUngranted(walk, hole) && (await history.mayHaveUnindexedResets(series.prefix))) {
    yield* skippedWithoutRecord(walk, hole, skippedBefore(next, before ?? runBeforeStart(walk)));
  }
  for (const slots of passed) {
    const { record } = slots;
    const reachesRun = record.kind === "takenOver" && (record.skipped?.last ?? 0) <= hole.last;
    const kept = reachesRun ? slots : within(slots, { first: 0, last: reached });
    if (kept !== undefined) yield* skippedFrom({ ...slots, ...kept }, from);
  }
}

async function* skippedWithoutRecord(
  { history, series, from }: Walk,
  hole: NumberRange,
  skipped: SlotRange | undefined,
) {
  if (skipped === undefined) return;
  for (const slots of await history.explainedIn(series, hole, skipped)) yield* skippedFrom(slots, from);
}

/** Whether the hole starts with slots that lay outside all granted ranges, and so aren't a gap. */
function hasUngranted({ reading, series }: Walk, { first, last }: NumberRange): boolean {
  const dated = reading.tables.dates.skipped(series);
  const slots = dated[indexFrom(dated, first)];
  return slots?.isUngranted === true && slots.first <= last;
}

/** An imaginary run that ends right before the series' first slot. */
function runBeforeStart({ reading, series }: Walk): Run | undefined {
  const definition = reading.tables.sequence(series.prefix)?.definition;
  // A later epoch begins after its forced reset. Lower slots belong to the previous epoch.
  if (definition === undefined || series.epoch > 0) return undefined;
  const { start, step } = definition;
  return { first: start - step, last: start - step, step };
}

/** Slots between two runs; undefined if there are none. */
function skippedBefore({ first, step }: Run, before: Run | undefined): SlotRange | undefined {
  if (before === undefined || before.last + step >= first) return undefined;
  const [from, to] = [before.last + step, first - step];
  return { first: from, last: to - ((to - from) % step), step };
}

function* skippedFrom(slots: Explainable<AuditRecord>, from: number): Generator<Stretch> {
  const { first, last, step, record: passing, explanation } = slots;
  const begin = first >= from ? first : first + Math.ceil((from - first) / step) * step;
  if (begin <= last) yield { first: begin, last, step, state: "skipped", mark: undefined, passing, explanation };
}

function* partsWithin(stretches: readonly Stretch[], bounds: NumberRange): Generator<Stretch> {
  for (let index = indexFrom(stretches, bounds.first); ; index++) {
    const stretch = stretches[index];
    if (stretch === undefined || stretch.first > bounds.last) return;
    const part = within(stretch, bounds);
    if (part !== undefined) yield { ...stretch, ...part };
  }
}
