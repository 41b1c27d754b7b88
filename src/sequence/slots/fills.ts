import { NO_FLOOR, type NumberRange, type Series } from "../state/series.js";
import { indexFrom, type SlotRange, sizeOf, within } from "../state/slot-ranges.js";
import type { SequenceState } from "../state/state.js";
import { hasSlot, runFrom, runOf } from "./slots.js";

/** The most fills per series. They share one row, which is rewritten on every change. */
export const FILLS_MAX = 20_000;
/** How often one command's numbers may alternate between known and skipped. */
export const PARTS_MAX = 1000;
/** How many of the following runs `findOffStep` examines. */
const OFF_STEP_RUNS_MAX = 10;

/** The numbers of an import, split into those that the series already has, has skipped, and hasn't reached yet. */
export interface Parts {
  /** Each lies within one run. */
  readonly known: readonly SlotRange[];
  /** The counter has passed them, and no run has them. */
  readonly skipped: readonly SlotRange[];
  readonly unreached: SlotRange | undefined;
}

/** Splits the range. Stops after more than PARTS_MAX parts. */
export function splitIntoParts(state: SequenceState, series: Series, range: SlotRange): Parts {
  const { step } = range;
  const known: SlotRange[] = [];
  const skipped: SlotRange[] = [];
  const end = Math.min(range.last, series.current);
  for (let first = range.first; first <= end && known.length + skipped.length <= PARTS_MAX; ) {
    const run = runFrom(state, series, first);
    const isKnown = run !== undefined && run.first <= first;
    let until = run === undefined ? end : run.first - 1;
    if (isKnown) {
      const isOnRun = run.step === step && hasSlot(run, first);
      until = isOnRun ? run.last : first;
    }
    const last = within(range, { first, last: Math.min(end, until) })?.last ?? first;
    (isKnown ? known : skipped).push({ first, last, step });
    first = last + step;
  }
  return { known, skipped, unreached: within(range, { first: series.current + 1, last: range.last }) };
}

/**
 * Whether the slot belongs to the current epoch. After a forced reset to 50, the slots up to 50 belong to the previous
 * one.
 */
export function isOfEpoch(state: SequenceState, series: Series, counter: number, start: number): boolean {
  if (series.epoch === 0 || counter > (runFrom(state, series, 0)?.first ?? series.guard)) return true;
  // The slot is below the epoch's first run. It only belongs to this epoch if the epoch has drawn or skipped slots from
  // the definition's `start` on.
  return counter >= start && state.fills.isSlotIndexed(series, start);
}

/**
 * Whether the fill continues the run. A run is never extended downwards, because its marks are stored by their distance
 * from its first slot.
 */
function continues(run: SlotRange | undefined, { first, step }: SlotRange): boolean {
  return run?.step === step && run.last + step === first;
}

/** Whether the series stays within FILLS_MAX. Fills that extend a run take no room. */
export function hasRoomFor(state: SequenceState, series: Series, fills: readonly SlotRange[]): boolean {
  const runs = state.fills.of(series);
  const added = fills.filter((fill) => !continues(runs[indexFrom(runs, fill.first) - 1], fill));
  return runs.length + added.length <= FILLS_MAX;
}

/**
 * Finds a number that would fall between two consecutive numbers if `part` of the list were imported, such as 15
 * between 10 and 20 with a step of 10. Runs, pools and reports store 10 and 20 as one range, which would hide 15.
 */
export function findOffStep(
  state: SequenceState,
  series: Series,
  list: NumberRange,
  part: SlotRange,
): number | undefined {
  const { first, last, step } = part;
  const has = (counter: number) =>
    (counter >= list.first && counter <= list.last) || runOf(state, series, counter) !== undefined;
  const inner = {
    first: has(first - step) ? first - step + 1 : first,
    last: has(last + step) ? last + step - 1 : last,
  };
  const run = runFrom(state, series, inner.first);
  const enclosed = run && within(run, inner);
  if (enclosed !== undefined) return enclosed.first;
  let next = runFrom(state, series, last + 1);
  // An import from before level 7 may have put the next run between two steps, so look beyond it too.
  for (let left = OFF_STEP_RUNS_MAX; left > 0; left--) {
    if (next === undefined || next.first - Math.max(next.step, step) >= first) break;
    const before = next.first - next.step;
    if (before < first && runOf(state, series, before) !== undefined) return first;
    next = runFrom(state, series, next.last + 1);
  }
  return undefined;
}

/** Records imported slots as a fill. The caller must call `putSeries` afterwards. */
export function addFill(state: SequenceState, series: Series, fill: SlotRange, entry: number): void {
  const { first, last, step } = fill;
  const fills = state.fills.of(series);
  const index = indexFrom(fills, first);
  const before = fills[index - 1];
  if (before !== undefined && continues(before, fill)) fills[index - 1] = { ...before, last };
  else fills.splice(index, 0, { first, last, step });
  series.hasFills = true;
  series.current = Math.max(series.current, last);
  series.guard = Math.max(series.guard, last);
  series.issued += sizeOf(fill);
  state.fills.put(series, fills);
  state.fills.index(series, first, entry);
}

/** The highest counter that a draw or an import has issued in the series' epoch; NO_FLOOR if there is none. */
export function lastIssued(state: SequenceState, series: Series): number {
  return Math.max(series.run?.last ?? NO_FLOOR, state.fills.of(series).at(-1)?.last ?? NO_FLOOR);
}
