import type { Closing, Days } from "../definition/closed-periods.js";
import type { SlotRange } from "./slot-ranges.js";
import type { MarkedState } from "./slot-states.js";

/** What is stored about slots that changed after their first draw. */

/** A command's place in the log. Index 0 stands for the first draw of a slot: who needs to know finds it by the slot's index row. */
export interface ChangePlace {
  readonly index: number;
  readonly ordinal: number;
}

/** What became of slots that more happened to than their first draw: what has no mark, and was drawn, is issued. */
export interface SlotMark extends SlotRange {
  readonly state: MarkedState;
  /** The command that drew them for their current holder. */
  readonly life: ChangePlace;
  /** The command that changed them last; its record names the one before, and so on to the first. */
  readonly change: ChangePlace;
  /** Of reserved ones: the steady time from which on they are released, ms. */
  readonly freeAt: number;
}

/** Slots and the command that had changed them last, before another one did. */
export interface LastChange extends ChangePlace {
  readonly first: number;
  readonly last: number;
}

/** Numbers that were released, or will be once a reservation runs out: no sweep has to bring them back. */
export interface PoolRange extends SlotRange {
  /** The steady time from which on they are free, ms; 0: at once. */
  readonly freeAt: number;
  /** They stay a gap then: the gap policy was `keep` when they were reserved. */
  readonly stays: boolean;
  /** The date that they were drawn for, in days since 1970-01-01; absent: unknown. */
  readonly day?: number | undefined;
}

/** Of one epoch of a series, in order. Changed in place by apply. */
export interface Pool {
  readonly ranges: PoolRange[];
  /** Where the search for free ones may begin; undefined: with the first. */
  earliest: EarliestFree | undefined;
}

/** No reusable range that ends below the counter is free before this steady time, ms. */
export interface EarliestFree {
  readonly counter: number;
  readonly until: number;
  /** It holds only while these are in force. */
  readonly closings: readonly Closing[];
  readonly days: Days;
}
