import { invariant } from "../../lib/assert.js";
import type { Definition } from "../definition/definition.js";
import { type Refused, refused } from "../refusal.js";

/** Inclusive, first <= last, in steps of the definition. */
export interface NumberRange {
  readonly first: number;
  readonly last: number;
}

/** No floor; below every counter. */
export const NO_FLOOR = -1;

/** Identifies one counter of a sequence, as its row key does. */
export interface SeriesRef {
  readonly prefix: string;
  /** "" if it never resets, else a name such as 2026 or 2026-11. */
  readonly period: string;
  /** "" if the scope is global, else a text such as "site=HQ". */
  readonly scopeKey: string;
}

/** One counter. Created by its first draw or reset, and changed in place by apply. */
export interface Series extends SeriesRef {
  /** Starts at 0, and grows whenever the counter goes back over issued numbers. */
  epoch: number;
  /**
   * How many of the preceding epochs still have valid numbers. An epoch stays valid if it ended because the counter
   * restarted in a new format (a "new series"). A forced reset in the same format invalidates all earlier epochs.
   */
  keptEpochs: number;
  /**
   * The latest epoch that began with a restart in a new format for which the caller passed `force`; 0 if none did. When
   * a caller names a number by its counter alone, numbers from this epoch on are preferred to older ones.
   */
  forcedEpoch: number;
  /** Set if this object is one of the `keptEpochs`. Its numbers can still be settled, but no more are drawn from it. */
  hasEnded?: true;
  /** The definition's version when the series last issued a number; 0 if that was before level 9. */
  lastVersion: number;
  /** The last number drawn, or what a reset set: the next number is one step further. */
  current: number;
  /** A reset below this would hand out numbers again. NO_FLOOR while there are none; at most `current`. */
  guard: number;
  /** The run of numbers drawn last in this epoch; undefined before the epoch's first. */
  run: Run | undefined;
  /** How many earlier runs of this epoch have their own rows (SequenceState.sealRun). */
  sealedRuns: number;
  /** Numbers drawn, over all epochs. */
  issued: number;
  /** Entry time of the last draw, ms. */
  lastGenerated: number | undefined;
  /** The date that the last draw was for, in days since 1970-01-01; undefined if that draw was before level 3. */
  lastDay: number | undefined;
  /** For a chronological series: its latest document dates, so that `lastDay` can go back (slots/date-order.ts). */
  recentDays: readonly DayCount[];
  /** The generation of the last floor that the series has moved above (ledger.ts). */
  floorGeneration: number;
  /**
   * Old versions kept a separate series for each spelling of a scope value, such as "HQ" and "HQ ". True once this
   * counter has moved above the counters of those other spellings (compat/spellings.ts).
   */
  hasPassedSpellings: boolean;
  /** The entry of the last draw; 0 before the first. */
  lastIndex: number;
  /** How many ranges this epoch's pool has (pool.ts). Draws don't read the pool if this is 0. */
  pooled: number;
  /** How many numbers of this epoch were released and won't be reused. */
  gaps: number;
  /** The newest entry that released or voided any of its numbers; 0 if none did. */
  endedIndex: number;
  /**
   * The last imported number that advanced the counter, as opposed to filling a hole; undefined if this epoch has none.
   */
  takenUntil: number | undefined;
  /** Imports have filled skipped slots of this epoch (slots/fills.ts). */
  hasFills: boolean;
  /**
   * The series skipped a restore's safety distance in this epoch. An import may then list numbers that Folio drew
   * itself, since operators import a full list of their documents after a restore (draws/import-rules.ts).
   */
  wasRestored: boolean;
  /** Counters from this one on were skipped by the latest restore, or drawn after it; undefined if that is unknown. */
  firstAfterRestore: number | undefined;
  /** The entry in which this epoch last skipped a whole safety distance (bounds/skips.ts); 0 if it never did. */
  restoredIndex: number;
  /** Set by an import that hasn't reached the end of its list (bounds/list-ends.ts). */
  listEnd: ListEnd | undefined;
  /** The definition's version when a reset last went below a carried counter (bounds/carried-counters.ts); 0 if none did. */
  loweredVersion: number;
  /**
   * Where a reset had left the counter before a restore's skip moved it on; NO_FLOOR if no reset held it. undefined if
   * no restore has moved it in this epoch since level 16.
   */
  resetBeforeSkip: number | undefined;
  /** It may have been cancelled since, so read it through bounds/deferred-skips.ts. */
  deferredSkip: DeferredSkip | undefined;
}

/** A restore's safety distance, which a series skips at its next draw (bounds/deferred-skips.ts). */
export interface DeferredSkip {
  /** The entry that recorded it. */
  readonly since: number;
  /** The last counter to skip; NO_FLOOR if there is none. */
  readonly last: number;
  /** The highest counter that the archive or replaced data shows as issued; NO_FLOOR if they show none. */
  readonly issued: number;
}

/** Where the list of an unfinished import ends in a series. */
export interface ListEnd {
  readonly counter: number;
  /** The entry in which the import began. */
  readonly since: number;
  /**
   * The end's audit record. undefined if the end was announced before level 12, or when
   * the series already had a higher end.
   */
  readonly note: EndNote | undefined;
  /**
   * The lower list end that this one replaced. It applies again if an operator gives up the import with the higher end.
   */
  readonly replaced: ListEnd | undefined;
}

/** Identifies the audit record of the import command that announced a list end. */
export interface EndNote {
  readonly messageId: string;
  readonly principal: string;
  /** Entry time, ms. */
  readonly time: number;
  readonly fullNumber: string;
}

/** The slots that a draw skipped before its own numbers. */
export interface DrawSkip extends NumberRange {
  /** A restore's safety distance, the rest of an unfinished import, or only the move to the next granted range. */
  readonly cause: "restore" | "import" | "nextRange";
  /** The list end that the draw skipped past. Only set if that end has an audit record (`note`). */
  readonly end?: ListEnd | undefined;
  /**
   * The slots from this counter on were skipped to reach the next granted range: they had expired or were never
   * granted.
   */
  readonly movedFrom?: number | undefined;
}

/** How many numbers are dated on a day. */
export interface DayCount {
  readonly day: number;
  /** The numbers in use. Before level 16, numbers still counted after a release or a void. */
  readonly count: number;
  /**
   * How many void numbers block earlier dates, because they may be cancelled invoices; undefined: none. It doesn't say
   * which ones. So if two void numbers have this day and only one blocks, correcting the other's date may lift the block.
   */
  readonly voids?: number | undefined;
  /** No number above this counter is dated before the day; undefined if that is unknown. */
  readonly highestBefore?: number | undefined;
}

export const NO_DAYS: readonly DayCount[] = [];

/** Numbers drawn without a hole: first, first + step, …, last. */
export interface Run {
  readonly first: number;
  last: number;
  readonly step: number;
}

export type Slots = Pick<Definition, "start" | "step" | "maximum">;

/** The step as records show it; undefined for the usual step of 1. */
export function recordedStep({ step }: Pick<Slots, "step">): number | undefined {
  return step === 1 ? undefined : step;
}

export interface SeriesReset {
  readonly oldValue: number;
  readonly newEpoch: boolean;
  /**
   * The counter restarts in a format that it hasn't used yet. No text can repeat, so the old epoch's numbers stay
   * valid.
   */
  readonly isNewSeries?: true;
  readonly skipped: NumberRange | undefined;
}

export function newSeries(prefix: string, period: string, scopeKey: string, epoch = 0): Series {
  return {
    prefix,
    period,
    scopeKey,
    epoch,
    keptEpochs: 0,
    forcedEpoch: 0,
    lastVersion: 0,
    current: 0,
    guard: NO_FLOOR,
    run: undefined,
    sealedRuns: 0,
    issued: 0,
    lastGenerated: undefined,
    lastDay: undefined,
    recentDays: NO_DAYS,
    floorGeneration: 0,
    hasPassedSpellings: false,
    lastIndex: 0,
    pooled: 0,
    gaps: 0,
    endedIndex: 0,
    takenUntil: undefined,
    hasFills: false,
    wasRestored: false,
    firstAfterRestore: undefined,
    restoredIndex: 0,
    listEnd: undefined,
    loweredVersion: 0,
    resetBeforeSkip: undefined,
    deferredSkip: undefined,
  };
}

/**
 * The next counter above the floor; undefined if it would exceed the maximum. Never computes a sum beyond the maximum,
 * so it stays within the safe integers.
 */
export function nextCounter(slots: Slots, current: number | undefined, floor: number): number | undefined {
  const { start, step, maximum } = slots;
  if (current === undefined && start > floor) return start <= maximum ? start : undefined;
  const from = current ?? start;
  const base = from >= floor ? from : floor - ((floor - from) % step);
  return base > maximum - step ? undefined : base + step;
}

/** How many numbers fit from `next` on. */
export function roomFrom(slots: Slots, next: number): number {
  const distance = slots.maximum - next;
  return (distance - (distance % slots.step)) / slots.step + 1;
}

/** The counter before the next one, as a status shows it. May be negative before the first draw. */
export function currentCounter(slots: Slots, series: Series | undefined, floor: number): number {
  if (series !== undefined) return series.current;
  return (nextCounter(slots, undefined, floor) ?? slots.start) - slots.step;
}

/**
 * Appends fresh numbers to the series.
 * @param seal stores the previous run if the draw doesn't continue it
 */
export function appendRange(
  series: Series,
  draw: {
    readonly range: NumberRange;
    readonly count: number;
    readonly step: number;
    readonly time: number;
    readonly startsRun?: boolean;
  },
  seal: (run: Run) => void,
): void {
  const { range, step } = draw;
  const { run } = series;
  invariant(range.first > series.guard, "a new number must be higher than all earlier numbers in its epoch");
  if (run !== undefined && run.step === step && range.first === run.last + step && !draw.startsRun) {
    run.last = range.last;
  } else {
    if (run !== undefined) {
      seal(run);
      series.sealedRuns++;
    }
    series.run = { first: range.first, last: range.last, step };
  }
  series.current = range.last;
  series.guard = range.last;
  series.issued += draw.count;
  series.lastGenerated = draw.time;
}

/**
 * Plans a reset to `newValue`. Going back below an issued number needs `force` or a new format. Going back over slots
 * that an earlier reset skipped doesn't, as long as no draw has followed that reset.
 */
export function planReset(
  slots: Slots,
  series: Series | undefined,
  floor: number,
  reset: { readonly newValue: number; readonly force: boolean; readonly isFormatNew?: boolean },
): SeriesReset | Refused {
  const { newValue } = reset;
  const guard = Math.max(series?.guard ?? NO_FLOOR, floor);
  const oldValue = currentCounter(slots, series, floor);
  if (newValue < guard) {
    if (reset.isFormatNew === true) return { oldValue, newEpoch: true, isNewSeries: true, skipped: undefined };
    if (reset.force) return { oldValue, newEpoch: true, skipped: undefined };
    return refused("CONFLICT", "newValue", "resetNeedsForce", { guard, newValue });
  }
  return { oldValue, newEpoch: false, skipped: skippedSlots(slots, series, floor, reset) };
}

/** The slots above everything drawn and above the floor, up to the new value. */
function skippedSlots(
  slots: Slots,
  series: Series | undefined,
  floor: number,
  { newValue }: { readonly newValue: number },
): NumberRange | undefined {
  const guard = series?.guard ?? NO_FLOOR;
  let drawn = series?.run?.last ?? (series !== undefined && series.epoch > 0 ? guard : undefined);
  let { start } = slots;
  if (series !== undefined) {
    // An existing series continues from its counter, even if `start` has since been raised above it.
    start = Math.min(start, series.current + slots.step);
    // A recreated sequence's series starts above epoch 0 without any reset, so its guard is unset and nothing was
    // drawn.
    if (drawn === NO_FLOOR) drawn = undefined;
  }
  const first = nextCounter({ ...slots, start }, drawn, Math.max(floor, guard));
  if (first === undefined || first > newValue) return undefined;
  return { first, last: newValue - ((newValue - first) % slots.step) };
}

/** @param seal stores the last run of the epoch that ends */
export function moveCounter(series: Series, newValue: number, newEpoch: boolean, seal: (run: Run) => void): void {
  series.current = newValue;
  if (!newEpoch) return;
  if (series.run !== undefined) seal(series.run);
  series.epoch++;
  series.keptEpochs = 0;
  series.guard = newValue;
  series.run = undefined;
  series.sealedRuns = 0;
  series.pooled = 0;
  series.gaps = 0;
  series.takenUntil = undefined;
  series.hasFills = false;
  series.wasRestored = false;
  series.firstAfterRestore = undefined;
  series.restoredIndex = 0;
  series.resetBeforeSkip = undefined;
}

/** Treats everything up to the current counter as issued, so that no reset goes back without force. */
export function guardCurrent(series: Series): void {
  series.guard = series.current;
}

/** Raises the series' guard to the floor, and records that this generation of the floor has been applied. */
export function applyFloor(series: Series, floor: number, generation: number): void {
  series.floorGeneration = generation;
  if (floor > series.guard) series.guard = floor;
}

/** Whether Folio itself drew the numbers at the end of the last run. */
export function hasDrawn(series: Series): boolean {
  return series.run !== undefined && series.run.last !== series.takenUntil;
}
