import type { AuditRecord } from "../audit-trail.js";
import type { CivilDate } from "../definition/civil-date.js";
import type { Absent, Kind } from "../query-kind.js";
import type { SeriesRef } from "../state/series.js";
import type { SlotState } from "../state/slot-states.js";
import type { FormattedNumber } from "./audit.js";

/** Scans of the slots of whole series. */
export interface GapQueries {
  /** Slots of a sequence that no document carries, in the order of their series and counters. */
  gaps: Kind<
    {
      /** A sequence or a pattern. */
      prefix: string;
      /** The previous page's `next`. */
      after: GapCursor | undefined;
      limit: number;
      states: readonly SlotState[];
      /** Only the series that share a day with this period. */
      period?: string | undefined;
      /**
       * Lists issued numbers instead, draw by draw: those drawn in this time (ms since the epoch, inclusive /
       * exclusive) and never confirmed. If the caller confirms every number that it uses, these are the ones that it
       * lost. Numbers with a `DocumentOwner` are left out, unless `withOwned` is set.
       */
      unconfirmed?: {
        readonly since: number;
        readonly before: number;
        readonly withOwned?: boolean;
        readonly onlyAttempts?: boolean;
      };
    },
    { gaps: readonly Gap[]; next: GapCursor | undefined },
    Absent
  >;

  /** Checks that every slot has exactly one state, and counts the slots in each. */
  validation: Kind<
    {
      /** undefined: all sequences. */
      prefix: string | undefined;
      after: SeriesRef | undefined;
      /** The number of series per page. */
      limit: number;
      /** Only series that issued a number twice. */
      onlyRepeated?: boolean;
      /** The page ends after a limited amount of work, even if it is still empty. */
      mayEndEarly?: boolean;
    },
    { series: readonly SeriesCount[]; next: SeriesRef | undefined },
    Absent
  >;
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
  /** For unconfirmed numbers: the name of their `DocumentOwner`, if any. */
  readonly owner?: string;
  /**
   * For numbers that an imported list left out, if the profile requires declaring them: the date of the next listed
   * number.
   */
  readonly listedOn?: CivilDate;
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

export interface SeriesCount extends SeriesRef {
  readonly epoch: number;
  /** The lowest and highest slot so far; undefined if there are none. */
  readonly first: number | undefined;
  readonly last: number | undefined;
  readonly states: Readonly<Record<Exclude<SlotState, "unreached">, number>>;
  /** Violated invariants, as sentences. */
  readonly problems: readonly string[];
  /** Numbers that were issued twice without a release in between. */
  readonly repeated: readonly FormattedNumber[];
}
