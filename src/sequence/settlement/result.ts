import type { Settled as SettledRecord } from "../../generated/folio/sequence/v1/sequence.js";
import { invariant } from "../../lib/assert.js";
import { skipOf, withSkip } from "../bounds/bounds.js";
import type { History } from "../command-kind.js";
import { type CivilDate, formatCivilDate, parseCivilDate } from "../definition/civil-date.js";
import type { Definition } from "../definition/definition.js";
import { EMPTY_SCOPE, presentScope, type ScopeValues } from "../definition/template/template.js";
import type { LastChange } from "../slots/slots.js";
import type { DrawSkip, NumberRange } from "../state/series.js";

/** The result of confirming, releasing or voiding numbers. */
export interface Settlement {
  readonly prefix: string;
  readonly period: string;
  readonly epoch: number;
  readonly scopeKey: string;
  readonly ranges: readonly NumberRange[];
  /** For a reservation: how its numbers are formatted. A caller that names a single number already knows. */
  readonly written: Written | undefined;
  /** This was a retry, and nothing changed. */
  readonly repeated: boolean;
  /** The confirming command also drew the numbers (late binding). */
  readonly drawn: boolean;
  /** The slots that a late reservation skipped when it drew its numbers. */
  readonly skipped?: DrawSkip;
  /** The previous change of each slot, by which queries follow a slot's history backwards. */
  readonly earlier: readonly LastChange[];
  /** The released numbers won't be reused, despite the gap policy, because their period is closed. */
  readonly isClosed?: true;
}

export interface Written {
  readonly definition: Definition;
  readonly date: CivilDate;
  readonly scope: ScopeValues;
}

export function settledRecord(settlement: Settlement): SettledRecord {
  const { prefix, period, epoch, scopeKey, repeated, drawn, written, ranges, earlier } = settlement;
  return withSkip(settlement.skipped, {
    prefix,
    period,
    epoch,
    scopeKey,
    repeated,
    drawn,
    skipped: undefined,
    skippedEnd: undefined,
    isClosed: settlement.isClosed === true,
    ranges: [...ranges],
    earlier: [...earlier],
    definitionVersion: written?.definition.version ?? 0,
    date: written === undefined ? "" : formatCivilDate(written.date),
    scope: written && presentScope(written.scope),
  });
}

export function settlementOf(record: SettledRecord, history: History): Settlement {
  const { skipped: range, isSkipListed, skippedEnd, movedFrom, ...unskipped } = record;
  const { definitionVersion, date: day, scope = EMPTY_SCOPE, isClosed, ...rest } = unskipped;
  const skipped = skipOf({ skipped: range, isSkipListed, skippedEnd, movedFrom });
  const settlement = { ...rest, ...(isClosed && { isClosed }), ...(skipped && { skipped }) };
  if (definitionVersion === 0) return { ...settlement, written: undefined };
  const date = parseCivilDate(day);
  invariant(date !== undefined, "numbers must have a date to be formatted");
  return {
    ...settlement,
    written: { definition: history.definitionVersion(record.prefix, definitionVersion), date, scope },
  };
}

export const SETTLED_FIELDS = {
  period: "text",
  epoch: "integer",
  scopeKey: "text",
  ranges: "ranges",
} as const;

/** The audit fields that all settlements share; undefined if nothing changed. */
export function settlementDetails({ period, epoch, scopeKey, ranges, repeated }: SettledRecord) {
  return repeated ? undefined : { period, epoch, scopeKey, ranges };
}
