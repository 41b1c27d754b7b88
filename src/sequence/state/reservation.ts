import type { CommandPlace } from "../apply-context.js";
import type { ScopeValues } from "../definition/template/template.js";
import type { Drawn } from "./draw-request.js";
import type { Texts } from "./normalize.js";
import type { NumberRange } from "./series.js";
import { scopeKeyOf } from "./series-identity.js";
import type { ChangePlace } from "./slot-mark.js";

/** As many numbers of a series may be reserved at a time: each may become a range of its own in the pool. */
export const RESERVED_MAX = 10_000;
export const RESERVED_MS_MAX = 366 * 86_400_000;

/** Numbers held for a limited time, stored under the message id of the reserving command. */
export interface Reservation {
  readonly prefix: string;
  readonly count: number;
  /** Its numbers are drawn when they are confirmed. */
  readonly late: boolean;
  /** The steady time from which on it can no longer be confirmed, ms. */
  readonly freeAt: number;
  readonly scope: ScopeValues;
  /** The scope in Unicode's normal form NFD; absent where it is ASCII. */
  readonly decomposed: Texts | undefined;
  readonly documentDate: string;
  /** undefined: not before it is confirmed. */
  readonly drawn: ReservedNumbers | undefined;
  /** Confirmed or released as a whole: what is answered when that is asked again. */
  readonly settled: SettledReservation | undefined;
}

/** Numbers, and what tells how they are written. */
export interface ReservedNumbers extends Pick<Drawn, "period" | "epoch" | "ranges"> {
  readonly scopeKey: string;
  readonly definitionVersion: number;
  readonly place: ChangePlace;
  /** Entry time, ms. */
  readonly time: number;
}

export interface SettledReservation {
  readonly outcome: "confirmed" | "released";
  readonly ranges: readonly NumberRange[];
  /** The document they are for; "" if none was given. */
  readonly documentRef: string;
}

/** @param place of the command that drew them */
export function reservedNumbers(drawn: Drawn, { index, ordinal, time }: CommandPlace): ReservedNumbers {
  const { period, epoch, ranges, definition, scope } = drawn;
  const scopeKey = scopeKeyOf(definition.scope, scope);
  return { period, epoch, ranges, scopeKey, definitionVersion: definition.version, place: { index, ordinal }, time };
}
