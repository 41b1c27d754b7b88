import type { Closing } from "../definition/closed-periods.js";
import type { Definition } from "../definition/definition.js";
import type { Template } from "../definition/template/template.js";
import type { Rules } from "../levels.js";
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
  /** The form of the definition in force. */
  form: FormUse;
  /** Every other form that numbers were drawn in. */
  pastForms: readonly FormUse[];
  floor: Floor;
  /** The newest entry with an audit row for this sequence; 0 before the first. */
  auditedIndex: number;
  /** Series with a lower floor generation belong to a deleted sequence of this name; 0 if there was none. */
  readonly firstGeneration: number;
  /** Created after texts were normalized (normalize.ts), so no document is stored under another spelling. */
  readonly hasEqualTexts: boolean;
  /** The entry that created it; 0 if that was before `overlapRecords`. */
  readonly createdIndex: number;
  /** The last entry that allowed it to overlap the sequences that existed then; 0 if none did. */
  overlapAllowedIndex: number;
}

/** What a later sequence of the same name needs from a deleted one. */
export interface FormerSequence {
  /** The version of its last definition. */
  readonly version: number;
  /** The generation of its last floor. */
  readonly generation: number;
  /** The version of its first definition; 0 if it was deleted before `checksDeletedSeries`. */
  readonly firstVersion: number;
}

/** Which numbers were drawn in one form (sequence/definition-checks/uniqueness.ts). */
export interface FormUse {
  /** A version of the definition that has this form. */
  readonly version: number;
  readonly widthLeast: number;
  readonly widthMost: number;
  /** The highest counter drawn in it; NOTHING_ISSUED if none was. */
  highest: number;
  /** Every series that has numbers in this form has a `lastVersion` of at least `version`. */
  isTracked: boolean;
  /** A new series began after its numbers, so a counter may now be below them. */
  readonly isSuperseded: boolean;
}

/** Series continue above `counter`, except those whose periods begin after `latestDay`. */
export interface Floor {
  readonly counter: number;
  readonly latestDay: number;
  /** 0 if there is no floor. Each new floor gets the next number, so that a series applies it once. */
  readonly generation: number;
}

/** A sequence as apply sees it. */
export interface Sequence {
  definition: Definition;
  template: Template;
  readonly ledger: Ledger;
  /** Ascending; most sequences have none. */
  closings: readonly Closing[];
  /**
   * A cache (sequence/machine/tables/series.ts): the unscoped series that changed last. Most sequences have only one.
   */
  series: Series | undefined;
}

export const NOTHING_ISSUED = -1;
/** Earlier than the first day of the year 1, in days since 1970-01-01. */
export const BEFORE_ALL_DAYS = -1_000_000;

/** Most sequences have no closings, past forms or floor. They share these values, which saves memory. */
export const NO_CLOSINGS: readonly Closing[] = [];
export const NO_PAST_FORMS: readonly FormUse[] = [];
const UNSET_FLOOR: Floor = { counter: NO_FLOOR, latestDay: BEFORE_ALL_DAYS, generation: 0 };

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
export function recordFormat({ definition, ledger: { form } }: Sequence, series: Series, rules: Rules): void {
  if (!rules.newSeries) return;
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
 * Released numbers of the period up to this counter are not reused: another series may have produced the same texts
 * since they were drawn (sequence/definition-checks/uniqueness.ts).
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
  if (last > ledger.highest) ledger.highest = last;
  if (last > ledger.form.highest) ledger.form.highest = last;
  if (day > ledger.latestDay) ledger.latestDay = day;
}
