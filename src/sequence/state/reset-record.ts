import type { NumberRange } from "./series.js";

/** The result of a reset. */
export interface ResetRecord {
  readonly period: string;
  readonly epoch: number;
  /** The series' own counter, from which reports count the skipped slots. */
  readonly oldValue: number;
  /** The carried counter that draws would have continued from, if it was above `oldValue`. */
  readonly carriedValue?: number | undefined;
  /** The carried counter itself, if it lies between two steps and so is above the value before the reset. */
  readonly exactValue?: number | undefined;
  readonly newValue: number;
  /** The slots that a forward reset skipped. */
  readonly skipped: NumberRange | undefined;
  /**
   * The counters that the reset went back over within its epoch. What is left of a gap keeps its reason. Resets below
   * level 18 lack this field, and give the rest their own reason.
   */
  readonly undone?: NumberRange | undefined;
  /** The series' scope key, such as "site=HQ"; "" if the scope is global. */
  readonly scopeKey?: string;
  /** The version of the definition in force. */
  readonly version?: number;
  /** The day under which reports list the skipped slots, YYYY-MM-DD. Only set if the usual day is hard-closed. */
  readonly documentDate?: string | undefined;
  /** The counter started again in a new format, and the earlier numbers stay valid. */
  readonly isNewSeries?: boolean | undefined;
  /** Only set for a resend, which changed nothing: the request id of the reset that first used the key. */
  readonly resendOf?: string | undefined;
}

/** The row that is stored under a reset's key. */
export interface KeyedReset {
  /** The fields that a resend must repeat. */
  readonly fingerprint: string;
  /** The result for a resend. */
  readonly result:
    | (ResetRecord & { readonly scopeKey: string; readonly version: number; readonly undone: NumberRange | undefined })
    | undefined;
}
