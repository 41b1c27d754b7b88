import { invariant } from "../../lib/assert.js";
import { NO_FLOOR, type Run, type Series } from "../state/series.js";
import type { ChangePosition, SlotMark } from "../state/slot-mark.js";
import { indexFrom, replaceAlignedSlots, type SlotRange } from "../state/slot-ranges.js";
import type { MarkedState } from "../state/slot-states.js";
import type { Fills, SequenceState } from "../state/state.js";

export type { ChangePosition, LastChange, SlotMark } from "../state/slot-mark.js";

/** Consecutive slots of one run that have the same mark, or none. */
export interface Stretch extends SlotRange {
  readonly mark: SlotMark | undefined;
}

/**
 * A placeholder position that means "the command that first drew this slot". Marks don't store that command's real log
 * position. Queries look it up in the slot index instead (`SequenceState.indexSlot`).
 */
export const FIRST_DRAW: ChangePosition = { index: 0, ordinal: 0 };

/** The marks of this many slots of a run share a row. */
const SLOTS_PER_ROW = 1024;

/**
 * Read access to a series' runs, which are stored in three places. The latest run is `series.run`. Each earlier one is
 * "sealed": it is finished, and has its own row. Fills, which imports added to holes, are in a separate list.
 */
type Runs = Pick<SequenceState, "sealedRun"> & { readonly fills: Pick<Fills, "of"> };

/** The run of this epoch in which the number was drawn or imported; undefined if it is in none. */
export function runOf(state: Runs, series: Series, counter: number): Run | undefined {
  const run = runFrom(state, series, counter);
  if (hasSlot(run, counter)) return run;
  if (!series.hasFills) return undefined;
  // Before level 7, an import could add the fill 10, 20, 30 around a run at 15. For 15,
  // `runFrom` returns that fill, which doesn't have the slot. So search again without the fills.
  const hidden = countedRunFrom(state, series, counter);
  return hasSlot(hidden, counter) ? hidden : undefined;
}

export function hasSlot(run: Run | undefined, counter: number): boolean {
  return run !== undefined && counter >= run.first && (counter - run.first) % run.step === 0;
}

/** The first run that ends at the counter or later, fills included. */
export function runFrom(state: Runs, series: Series, counter: number): Run | undefined {
  const run = countedRunFrom(state, series, counter);
  if (!series.hasFills) return run;
  const fill = fillFrom(state, series, counter);
  return fill === undefined || (run !== undefined && run.first < fill.first) ? run : fill;
}

/** The first fill that ends at the counter or later. */
export function fillFrom(state: Runs, series: Series, counter: number): Run | undefined {
  const fills = state.fills.of(series);
  return fills[indexFrom(fills, counter)];
}

/** Whether an import issued the slot, which must be in a run. */
export function isImportedSlot(state: Runs, series: Series, counter: number): boolean {
  return counter <= (series.takenUntil ?? NO_FLOOR) || hasSlot(fillFrom(state, series, counter), counter);
}

/** Like `runFrom`, but ignores fills: it searches only the runs that advanced the counter. */
function countedRunFrom(state: Runs, series: Series, counter: number): Run | undefined {
  const { run } = series;
  if (run === undefined || counter > run.last) return undefined;
  if (counter >= run.first) return run;
  const ordinal = sealedRunsBelow(state, series, counter);
  return ordinal === series.sealedRuns ? run : state.sealedRun(series, ordinal);
}

/** The first counter of the hole that a skipped slot is in. Fills don't divide a hole. */
export function holeStart(state: Runs, series: Series, skipped: number): number {
  if (series.run !== undefined && series.run.last < skipped) return series.run.last + 1;
  const below = sealedRunsBelow(state, series, skipped);
  return below === 0 ? 0 : state.sealedRun(series, below - 1).last + 1;
}

/** How many sealed runs end below the counter. */
function sealedRunsBelow(state: Runs, series: Series, counter: number): number {
  let low = 0;
  let high = series.sealedRuns;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (state.sealedRun(series, middle).last < counter) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** @param steadyTime decides whether a reservation has expired */
export function stateOf(mark: SlotMark | undefined, steadyTime: number): MarkedState {
  if (mark === undefined) return "issued";
  return mark.state === "reserved" && mark.freeAt <= steadyTime ? "released" : mark.state;
}

/** The slot's mark; undefined if the slot is unchanged since its first draw, or was never drawn. */
export function markOf(
  state: Runs & Pick<SequenceState, "slotMarks">,
  series: Series,
  counter: number,
): SlotMark | undefined {
  const run = runOf(state, series, counter);
  if (run === undefined) return undefined;
  const marks = state.slotMarks(series, rowOf(run, counter));
  const mark = marks[indexFrom(marks, counter)];
  return mark !== undefined && mark.first <= counter ? mark : undefined;
}

/** Splits drawn slots into stretches with the same mark, in order. The marks must not change during the iteration. */
export function* stretchesOf(
  state: Runs & Pick<SequenceState, "slotMarks">,
  series: Series,
  { first, last, step }: SlotRange,
): Generator<Stretch, void, undefined> {
  for (let next = first; next <= last; ) {
    const run = runOf(state, series, next);
    invariant(run !== undefined, () => `${next} of ${series.prefix} was drawn`);
    const row = rowOf(run, next);
    const end = Math.min(last, run.last, row + (SLOTS_PER_ROW - 1) * run.step);
    let from = next;
    const marks = state.slotMarks(series, row);
    for (let index = indexFrom(marks, from); index < marks.length; index++) {
      const mark = marks[index];
      if (mark === undefined || mark.first > end) break;
      if (mark.first > from) yield { first: from, last: mark.first - run.step, step: run.step, mark: undefined };
      const marked = { first: Math.max(from, mark.first), last: Math.min(end, mark.last), step: run.step, mark };
      yield marked;
      from = marked.last + run.step;
    }
    if (from <= end) yield { first: from, last: end, step: run.step, mark: undefined };
    next = end + step;
  }
}

/** Sets the mark of slots, which must all be in one run. */
export function markSlots(state: SequenceState, series: Series, mark: SlotMark): void {
  const { first, last, step } = mark;
  const run = runOf(state, series, first);
  invariant(
    run !== undefined && last <= run.last && step === run.step,
    "a range of slots being marked must lie within a single run of consecutive numbers",
  );
  for (let next = first; next <= last; ) {
    const row = rowOf(run, next);
    const end = Math.min(last, row + (SLOTS_PER_ROW - 1) * step);
    const marks = state.slotMarks(series, row);
    replaceAlignedSlots(marks, { first: next, last: end }, { ...mark, first: next, last: end }, areAlike);
    state.putSlotMarks(series, row, marks);
    next = end + step;
  }
}

/** The marks of a run that fits in one row; undefined for a longer run. */
export function marksOfShortRun(
  state: Pick<SequenceState, "slotMarks">,
  series: Series,
  { first, last, step }: Run,
): readonly SlotMark[] | undefined {
  return (last - first) / step < SLOTS_PER_ROW ? state.slotMarks(series, first) : undefined;
}

/** The first slot of the row that holds the counter's mark. */
function rowOf({ first, step }: Run, counter: number): number {
  const index = (counter - first) / step;
  return first + (index - (index % SLOTS_PER_ROW)) * step;
}

function areAlike(a: SlotMark, b: SlotMark): boolean {
  return (
    a.state === b.state &&
    a.freeAt === b.freeAt &&
    isSamePosition(a.change, b.change) &&
    isSamePosition(a.drawnBy, b.drawnBy)
  );
}

export function isSamePosition(a: ChangePosition, b: ChangePosition): boolean {
  return a.index === b.index && a.ordinal === b.ordinal;
}
