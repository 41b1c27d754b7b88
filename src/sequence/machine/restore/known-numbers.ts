import { invariant } from "../../../lib/assert.js";
import { firstSlot } from "../../bounds/bounds.js";
import type { Provenance, Reset } from "../../command.js";
import { countUngranted } from "../../definition/ranges.js";
import type { CommandResult, NumberRange, RefusalCode } from "../../result.js";
import { NO_FLOOR, roomFrom, type SeriesRef } from "../../state/series.js";
import type { SequenceTables } from "../tables/tables.js";
import { type CandidateSeries, drawPosition, type Window } from "./known-series.js";
import type { Reach } from "./reaches.js";

// The numbers that the archive or the replaced data shows as issued are skipped at once, by ordinary resets. So they
// never repeat, however the sequence resumes, and the audit trail shows them as skipped until an import fills them.

/** The outcome of skipping one series. */
export interface SkippedSeries extends SeriesRef {
  /** true: it had a row. false: only the archive or the replaced data has it. */
  readonly isKnown: boolean;
  readonly outcome: /** Journalled as skipped, and never issued from now on. `isLast`: the series has no number left. */
    | { readonly kind: "skipped"; readonly range: NumberRange; readonly slots: number; readonly isLast: boolean }
    /** It already had no numbers left. */
    | { readonly kind: "exhausted" }
    /** It belongs to an earlier reset rule or scope, so nothing draws from it. */
    | { readonly kind: "unreachable" }
    /** The reset was rejected, as draws would be. */
    | { readonly kind: "refused"; readonly code: RefusalCode; readonly detail: string };
}

/**
 * Plans the reset that moves one series past the numbers that it issued in the lost data.
 * @returns the reset, if one is needed, and the series' entry in the report if that succeeds
 */
export function planKnownSkip(
  tables: SequenceTables,
  candidate: CandidateSeries,
  { issued }: Reach,
  { provenance, reason, window }: { readonly provenance: Provenance; readonly reason: string; readonly window: Window },
): { readonly reset?: Reset; readonly done?: SkippedSeries } {
  const { prefix, period, scopeKey, isKnown, isReachable } = candidate;
  const name = { prefix, period, scopeKey, isKnown };
  if (issued === NO_FLOOR) return {};
  if (!isReachable) return { done: { ...name, outcome: { kind: "unreachable" } } };
  const { definition, scope, position } = drawPosition(tables, candidate, window.to);
  const { found: series, floor } = position;
  const first = firstSlot(definition, position);
  const resetTo = (newValue: number): Reset => {
    return { kind: "reset", provenance, prefix, newValue, reason, force: false, scope, period, mayBeIssued: true };
  };
  // A counter that needn't move is reset anyway. The lost data may have reissued its released numbers, and a reset keeps
  // them from being reused.
  if (first === undefined) {
    const done: SkippedSeries = { ...name, outcome: { kind: "exhausted" } };
    return series === undefined ? { done } : { reset: resetTo(Math.max(series.current, floor)), done };
  }
  const room = roomFrom(definition, first);
  // The lost data may have had a smaller step, so this rounds up.
  const slots = Math.min(Math.max(0, Math.ceil((issued - first) / definition.step) + 1), room);
  const last = first + (slots - 1) * definition.step;
  if (slots === 0) return series === undefined ? {} : { reset: resetTo(Math.max(0, last)) };
  const granted = slots - countUngranted(definition.ranges, { first, last });
  return {
    reset: resetTo(last),
    done: { ...name, outcome: { kind: "skipped", range: { first, last }, slots: granted, isLast: slots === room } },
  };
}

/** The entry in the report, once the reset has been applied. */
export function withResult(done: SkippedSeries, result: CommandResult): SkippedSeries {
  if (result.kind === "refused") {
    const { code, detail } = result;
    return { ...done, outcome: { kind: "refused", code, detail } };
  }
  invariant(result.kind === "reset", "a reset must either succeed or be rejected");
  return done;
}
