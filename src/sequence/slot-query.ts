import type { AuditRecord } from "./audit-trail.js";
import type { CivilDate } from "./definition/civil-date.js";
import type { SlotState } from "./state/slot-states.js";

/** Slots of a sequence that no document carries, in the order of their series and counters. */
export interface GapsQuery {
  readonly kind: "gaps";
  /** A sequence or a pattern. */
  readonly prefix: string;
  /** The previous page's `next`. */
  readonly after: GapCursor | undefined;
  readonly limit: number;
  readonly states: readonly SlotState[];
  /**
   * Lists issued numbers instead, draw by draw: those drawn in this time (ms since the epoch, inclusive / exclusive) and never
   * confirmed. In a system that confirms its numbers, they are gaps in its books.
   */
  readonly unconfirmed?: { readonly since: number; readonly before: number };
}

/** Where a page ended. */
export interface GapCursor {
  readonly prefix: string;
  /** undefined: after the whole sequence. */
  readonly position: GapPosition | undefined;
}

export interface GapPosition {
  readonly period: string;
  readonly scopeKey: string;
  readonly epoch: number;
  readonly counter: number;
}

/** Checks that every slot has exactly one state, and counts the slots in each. */
export interface ValidationQuery {
  readonly kind: "validation";
  /** undefined: all sequences. */
  readonly prefix: string | undefined;
  readonly after: SeriesRef | undefined;
  /** The number of series per page. */
  readonly limit: number;
  /** Only series that issued a number twice. */
  readonly onlyRepeated?: boolean;
}

export interface SeriesRef {
  readonly prefix: string;
  readonly period: string;
  readonly scopeKey: string;
}

/** Consecutive slots with the same state and reason. */
export interface Gap {
  readonly prefix: string;
  readonly period: string;
  readonly scopeKey: string;
  readonly epoch: number;
  readonly first: number;
  readonly last: number;
  readonly count: number;
  readonly state: SlotState;
  /** The first and last full number; undefined if they were never issued. */
  readonly numbers: { readonly first: string; readonly last: string } | undefined;
  /** The draw of their last holder. */
  readonly draw: AuditRecord | undefined;
  /** Changes since that draw, oldest first. The last one made them a gap, unless their reservation expired. */
  readonly changes: readonly AuditRecord[];
  /** For unconfirmed numbers: their document date, after any corrections. */
  readonly date?: CivilDate;
  /** If the profile declares unused numbers and these are from an imported list: their date by that list. */
  readonly listedOn?: CivilDate;
}

export interface GapsAnswer {
  readonly kind: "gaps";
  readonly gaps: readonly Gap[];
  readonly next: GapCursor | undefined;
}

export interface SeriesCount extends SeriesRef {
  readonly epoch: number;
  /** The lowest and highest slot so far; undefined if there are none. */
  readonly first: number | undefined;
  readonly last: number | undefined;
  readonly states: Readonly<Record<Exclude<SlotState, "unreached">, number>>;
  /** Violated invariants, as sentences. */
  readonly problems: readonly string[];
  /** Numbers that were issued twice without a release in between. */
  readonly repeated: readonly RepeatedNumber[];
}

export interface RepeatedNumber {
  readonly counter: number;
  readonly fullNumber: string;
}

export interface ValidationAnswer {
  readonly kind: "validation";
  readonly series: readonly SeriesCount[];
  readonly isMore: boolean;
}
