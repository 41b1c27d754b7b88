import type { Closing } from "../definition/closed-periods.js";
import type { Definition } from "../definition/definition.js";
import type { Template } from "../definition/template/template.js";
import { NO_FLOOR, type Series } from "./series.js";

/** Totals over all series of a sequence. Changed in place by apply. */
export interface Ledger {
  readonly prefix: string;
  /** Numbers drawn, over all series and epochs. */
  issued: number;
  /** Entry time of the last draw, ms. */
  lastGenerated: number | undefined;
  /** The highest counter ever drawn; NOTHING_ISSUED before the first. */
  highest: number;
  /** The latest day that a number was drawn for, in days since 1970-01-01; BEFORE_ALL_DAYS before the first. */
  latestDay: number;
  /** The numbers drawn in the current definition's form. `FormUse` explains what a form is. */
  form: FormUse;
  /** Every other form that numbers were drawn in. */
  pastForms: readonly FormUse[];
  floor: Floor;
  /** The newest entry with an audit row for this sequence; 0 before the first. */
  auditedIndex: number;
  /**
   * The floor generation that this sequence started with; 0 unless a sequence of this name was deleted before. Rows of
   * the deleted sequence's series stay in the store, and are recognized by their lower `floorGeneration`.
   */
  readonly firstGeneration: number;
  /** The sequence has always normalized document ids (normalize.ts), so lookups needn't try other spellings. */
  readonly hasEqualTexts: boolean;
  /** The log entry that created the sequence; 0 if that was before level 9. */
  readonly createdIndex: number;
  /**
   * The last entry in which a caller accepted that existing sequences may produce the same numbers as this one; 0 if
   * none.
   */
  overlapAllowedIndex: number;
  /** The entry of the last reset; 0 if there was none since level 15. */
  resetIndex: number;
  /** The definition's version at an operator's last reset; 0 if there was none since level 16. */
  resetVersion: number;
  carried: readonly CarriedCounter[];
  /** Set while the form has changed, and no draw, import or reset has followed. */
  lastUse: LastUse | undefined;
  /** `highest` and `latestDay` without the skips of restores; undefined until the first of those. */
  unskipped: Extent | undefined;
  /** `unskipped` as it was when the last restore moved a counter. */
  atRestore: Extent | undefined;
  /** The entry that last resumed the sequence with complete lists, which cancels all earlier deferred skips; 0 if none. */
  completeIndex: number;
  /**
   * A draw opens no counter in a period that ends before this day (draws/earlier-periods.ts), in days since 1970-01-01;
   * undefined unless the sequence began with an import or reset.
   */
  takeoverDay: number | undefined;
}

/** How far a sequence's numbers go. */
export type Extent = Pick<Ledger, "highest" | "latestDay">;

/** The bounds under which a sequence was last used, so that a change that is taken back can return to them. */
export interface LastUse {
  /** The definition's version. */
  readonly version: number;
  readonly floor: Floor;
  readonly carried: readonly CarriedCounter[];
  /** A change has followed during the skipping. Going back to these bounds would drop what that change carried. */
  readonly precedesRedoneChange?: boolean | undefined;
}

/** A counter's value, and the days that it stood for, in days since 1970-01-01. */
export interface DatedCounter {
  readonly counter: number;
  readonly firstDay: number;
  readonly lastDay: number;
}

/** Where a reset had left a counter when the reset rule or scope changed (bounds/carried-counters.ts). */
export interface CarriedCounter extends DatedCounter {
  /** The `identityText` of the settings that the counter belongs to; "" if it was merged, or is for a restore. */
  readonly identity: string;
  /** The version of the definition that ended those settings. */
  readonly version: number;
  /** It doesn't apply to the current format. */
  readonly isDormant: boolean;
  /** The only formats that it applies to, by a version of each; undefined until Folio has issued numbers beyond it. */
  readonly tiedTo?: { readonly versions: readonly number[] } | undefined;
  /** It stands for the draws that a restore may have lost, so complete lists remove it (bounds/pause.ts). */
  readonly isLost?: boolean | undefined;
}

/** What a later sequence of the same name needs from a deleted one. */
export interface FormerSequence {
  /** The version of its last definition. */
  readonly version: number;
  /** The generation of its last floor. */
  readonly generation: number;
  /** The version of its first definition; 0 if it was deleted before level 7. */
  readonly firstVersion: number;
}

/**
 * Summarizes the numbers that were drawn in one form. A form is a template, ignoring the counter's width, together with
 * the settings that divide the sequence into series: reset rule, scope and fiscal year. Changes of the definition are
 * checked against these, so that no number is repeated (sequence/definition-checks/uniqueness.ts).
 */
export interface FormUse {
  /** A version of the definition that has this form. */
  readonly version: number;
  readonly widthLeast: number;
  readonly widthMost: number;
  /** The highest counter drawn in it; NOTHING_ISSUED if none was. */
  highest: number;
  /**
   * Whether every draw in this form updated its series' `lastVersion`. If so, a series whose `lastVersion` is below
   * `version` has no number in this form. False if the form was first used before level 9,
   * which introduced `lastVersion`.
   */
  isTracked: boolean;
  /** A counter has since restarted in a new format, so it may now be below the numbers drawn in this form. */
  readonly isSuperseded: boolean;
}

/**
 * After a change of settings, every series must continue above `counter`, or it could repeat a text that the old
 * settings issued. Periods that begin after `latestDay` are exempt, because no number was issued for them.
 */
export interface Floor {
  readonly counter: number;
  readonly latestDay: number;
  /** 0 if there is no floor. Each new floor gets the next number, so that a series applies it once. */
  readonly generation: number;
  /** A series that hasn't applied this generation skips a restore's safety distance again (bounds/skips.ts); 0 if none. */
  readonly skipGeneration: number;
}

/** A sequence as apply sees it. */
export interface Sequence {
  definition: Definition;
  template: Template;
  readonly ledger: Ledger;
  /** The ranges of closed days, ascending. Most sequences have none. */
  closings: readonly Closing[];
  /**
   * Caches the most recently changed series without a scope (sequence/machine/tables/series.ts). In most sequences, all
   * draws go to that series.
   */
  series: Series | undefined;
}

export const NOTHING_ISSUED = -1;
/** Earlier than the first day of the year 1, in days since 1970-01-01. */
export const BEFORE_ALL_DAYS = -1_000_000;

/** Most sequences have no closings, past forms or floor. They share these values, which saves memory. */
export const NO_CLOSINGS: readonly Closing[] = [];
export const NO_PAST_FORMS: readonly FormUse[] = [];
export const NOTHING_CARRIED: readonly CarriedCounter[] = [];
const UNSET_FLOOR: Floor = { counter: NO_FLOOR, latestDay: BEFORE_ALL_DAYS, generation: 0, skipGeneration: 0 };

export function sharedFloor(floor: Floor): Floor {
  const isUnset = floor.generation === 0 && floor.counter === NO_FLOOR && floor.latestDay === BEFORE_ALL_DAYS;
  return isUnset ? UNSET_FLOOR : floor;
}

/** @param former a deleted sequence of that name */
export function emptyLedger(prefix: string, width: number, former?: FormerSequence): Ledger {
  const version = (former?.version ?? 0) + 1;
  const generation = former === undefined ? 0 : former.generation + 1;
  return {
    prefix,
    issued: 0,
    lastGenerated: undefined,
    highest: NOTHING_ISSUED,
    latestDay: BEFORE_ALL_DAYS,
    form: unusedForm(version, width),
    pastForms: NO_PAST_FORMS,
    floor: sharedFloor({ ...UNSET_FLOOR, generation }),
    auditedIndex: 0,
    firstGeneration: generation,
    hasEqualTexts: false,
    createdIndex: 0,
    overlapAllowedIndex: 0,
    resetIndex: 0,
    resetVersion: 0,
    carried: NOTHING_CARRIED,
    lastUse: undefined,
    unskipped: undefined,
    atRestore: undefined,
    completeIndex: 0,
    takeoverDay: undefined,
  };
}

export function unusedForm(version: number, width: number): FormUse {
  return {
    version,
    widthLeast: width,
    widthMost: width,
    highest: NOTHING_ISSUED,
    isTracked: false,
    isSuperseded: false,
  };
}

/** Notes that the series is about to issue numbers in the current form. Call it before `recordDraw` or `recordReach`. */
export function recordFormat({ definition, ledger: { form } }: Sequence, series: Series): void {
  if (form.highest === NOTHING_ISSUED) form.isTracked = true;
  series.lastVersion = definition.version;
}

/** Whether the series is known to have no number in the current form. */
export function isFormUnused({ form }: Ledger, series: Series): boolean {
  return form.highest === NOTHING_ISSUED || (form.isTracked && series.lastVersion < form.version);
}

/** The counter that the series must stay above; NO_FLOOR if there is none or the series has applied it already. */
export function floorFor(ledger: Ledger, series: Series | undefined, periodStartDays: number): number {
  const { counter, latestDay, generation } = ledger.floor;
  if (generation === (series?.floorGeneration ?? 0)) return NO_FLOOR;
  return periodStartDays > latestDay ? NO_FLOOR : counter;
}

/**
 * The counter up to which a period's released numbers must not be reused. After a change of settings, another series
 * may have produced the same texts (sequence/definition-checks/uniqueness.ts).
 */
export function reuseFloor({ floor }: Ledger, periodStartDays: number): number {
  return periodStartDays > floor.latestDay ? NO_FLOOR : floor.counter;
}

export function recordDraw(ledger: Ledger, draw: { last: number; count: number; day: number; time: number }): void {
  ledger.issued += draw.count;
  ledger.lastGenerated = draw.time;
  recordReach(ledger, draw);
}

/** Records that numbers up to `last` were or may have been issued, in the current form and for days up to `day`. */
export function recordReach(ledger: Ledger, { last, day }: { readonly last: number; readonly day: number }): void {
  extend(ledger, last, day);
  if (ledger.unskipped !== undefined) extend(ledger.unskipped, last, day);
  if (last > ledger.form.highest) ledger.form.highest = last;
  ledger.lastUse = undefined;
}

function extend(extent: Extent, last: number, day: number): void {
  if (last > extent.highest) extent.highest = last;
  if (day > extent.latestDay) extent.latestDay = day;
}
