import type { CommandContext } from "../apply-context.js";
import type { CommandKind } from "../command-kind.js";
import {
  CLOSING_MODES,
  CLOSINGS_MAX,
  closingIn,
  daysOfPeriod,
  dayText,
  withDays,
} from "../definition/closed-periods.js";
import { enterAudit } from "../draws/allocate.js";
import { invalid, type Refused, refused } from "../rejection.js";
import type { Provenance } from "../state/provenance.js";
import type { SequenceState } from "../state/state.js";

/** Documents of a period take no more numbers of the sequence, or do so again. */
export interface ClosePeriod {
  readonly kind: "closePeriod";
  readonly provenance: Provenance;
  readonly prefix: string;
  /** Any year, quarter, month, week or day, whatever the reset rule. */
  readonly period: string;
  /** soft or hard; open: what was closed softly is open again. */
  readonly mode: string;
  readonly reason: string;
}

export interface PeriodClosed {
  readonly kind: "periodClosed";
  readonly prefix: string;
  readonly period: string;
  readonly mode: string;
  /** YYYY-MM-DD, the first and the last day of the period. */
  readonly firstDay: string;
  readonly lastDay: string;
  /** false: it was so already. */
  readonly changed: boolean;
}

const AUDIT_FIELDS = { period: "text", mode: "text", firstDay: "text", lastDay: "text", reason: "text" } as const;

export const CLOSE_PERIOD: CommandKind<ClosePeriod, PeriodClosed, typeof AUDIT_FIELDS> = {
  result: "periodClosed",
  level: 3,
  toMessage: (command) => command,
  fromMessage: (message, provenance) => ({ kind: "closePeriod", provenance, ...message }),
  apply: applyClosePeriod,
  toRecord: ({ firstDay, lastDay, changed }) => ({ firstDay, lastDay, changed }),
  fromRecord: (record, { prefix, period, mode }) => ({ kind: "periodClosed", prefix, period, mode, ...record }),
  audit: {
    fields: AUDIT_FIELDS,
    detailsOf: ({ firstDay, lastDay, changed }, { period, mode, reason }) =>
      changed ? { period, mode, firstDay, lastDay, reason } : undefined,
  },
};

function applyClosePeriod(
  state: SequenceState,
  { prefix, period, mode: wanted }: ClosePeriod,
  context: CommandContext,
): PeriodClosed | Refused {
  const mode = CLOSING_MODES.find((one) => one === wanted);
  if (mode === undefined && wanted !== "open") return invalid("mode", "mode must be soft, hard or open");
  const sequence = state.sequence(prefix);
  if (sequence === undefined) return refused("NOT_FOUND", "prefix", `there is no sequence ${prefix}`);
  const { definition, closings } = sequence;
  const days = daysOfPeriod(definition, period);
  if (days === undefined) {
    return invalid("period", `"${period}" is no period: expected 2026, 2026-Q4, 2026-11, 2026-W47 or 2026-11-20`);
  }
  const kept = closingIn(closings, days, "hard");
  if (kept !== undefined && mode === undefined) {
    const detail = `${prefix} is closed for good from ${dayText(kept.first)} to ${dayText(kept.last)}`;
    return refused("CONFLICT", "period", detail);
  }
  const next = withDays(closings, days, mode);
  if (next.length > CLOSINGS_MAX) {
    const detail = `${prefix} has ${CLOSINGS_MAX} closings that do not touch each other, and can have no more`;
    return refused("CONFLICT", "period", detail);
  }
  const changed = JSON.stringify(next) !== JSON.stringify(closings);
  if (changed) {
    sequence.closings = next;
    state.putClosings(sequence);
    enterAudit(state, sequence, context.index);
  }
  const [firstDay, lastDay] = [dayText(days.first), dayText(days.last)];
  return { kind: "periodClosed", prefix, period, mode: wanted, firstDay, lastDay, changed };
}
