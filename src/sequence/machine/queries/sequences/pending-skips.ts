import { isSkipping, owesRestoreSkip, skipsWithin, wasImportedSinceRestore } from "../../../bounds/bounds.js";
import { daysOfSeries, isHardClosed } from "../../../definition/closed-periods.js";
import { periodOf } from "../../../definition/period.js";
import { localDate } from "../../../definition/time-zone.js";
import { reaches } from "../../../draws/select-series.js";
import type { SeriesRef } from "../../../state/series.js";
import { definitionRange, sequenceRange, seriesKey } from "../../codec/row-keys.js";
import { decodeDefinition, seriesOfRow } from "../../codec/rows.js";
import type { Reading } from "../../reading.js";
import type { SequenceTables } from "../../tables/tables.js";

const COUNTERS_MAX = 1000;
/** The most rows that are read. `folio end-skipping` waits for this search, and must not time out. */
const ROWS_MAX = 200_000;
const ROWS_PER_SCAN = 100;

export interface PendingSkips {
  readonly isSkipping: boolean;
  readonly counters: readonly SeriesRef[];
  readonly isMore: boolean;
}

/**
 * Lists the counters that could repeat a lost draw if the skipping ended now: they haven't skipped the safety distance
 * yet, and have had no import since the restore. It isn't marked as long, because `folio end-skipping` must not queue
 * behind the caller's reports.
 */
export async function listPendingSkips(reading: Reading): Promise<PendingSkips> {
  const { tables } = reading;
  const restore = tables.restore();
  // From level 18 on, a counter's skip outlasts the pause, so ending that puts none at risk.
  if (restore?.pause !== undefined) return { isSkipping: true, counters: [], isMore: false };
  if (!isSkipping(restore)) return { isSkipping: false, counters: [], isMore: false };
  const found = new Map<string, SeriesRef>();
  let [rows, isMore] = [0, false];
  for await (const name of candidates(reading)) {
    if (name !== undefined && isPending(tables, name)) found.set(seriesKey(name), name);
    isMore = found.size > COUNTERS_MAX || ++rows > ROWS_MAX;
    if (isMore) break;
  }
  const counters = [...found].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, name]) => name);
  return { isSkipping: true, counters: counters.slice(0, COUNTERS_MAX), isMore };
}

/**
 * Yields once for each row: a counter that may be pending, or undefined. Most rows can be ruled out without loading
 * their sequence.
 */
async function* candidates(reading: Reading) {
  const { tables, now } = reading;
  const used = new Set<string>();
  for await (const row of reading.rows({ ...sequenceRange("s", undefined), limit: ROWS_PER_SCAN })) {
    const series = seriesOfRow(row);
    const { prefix, period, scopeKey } = series;
    // The row may belong to a deleted sequence.
    if (tables.formerSequence(prefix) !== undefined && tables.series(prefix, period, scopeKey) === undefined) {
      yield undefined;
      continue;
    }
    used.add(prefix);
    yield owesRestoreSkip(tables, prefix, series) ? { prefix, period, scopeKey } : undefined;
  }
  // A sequence that was defined again after the restore has no series yet, so list the series of today's period for it.
  for await (const { value } of reading.rows({ ...definitionRange(""), limit: ROWS_PER_SCAN })) {
    const definition = decodeDefinition(value);
    const { prefix, ranges, zoneTransitions } = definition;
    if (used.has(prefix) && ranges.length === 0) yield undefined;
    else yield { prefix, period: periodOf(localDate(now, zoneTransitions), definition), scopeKey: "" };
  }
}

function isPending(tables: SequenceTables, name: SeriesRef): boolean {
  const { prefix, period, scopeKey } = name;
  const sequence = tables.sequence(prefix);
  if (sequence === undefined || wasImportedSinceRestore(tables, name)) return false;
  const { definition, closings } = sequence;
  const series = tables.series(prefix, period, scopeKey);
  // No draw can reach a shared sequence that requires a tenant, a series of an earlier reset rule or scope, or a period
  // that is closed for good.
  const takesNoDraws =
    definition.tenantRequired ||
    (series !== undefined && !reaches(definition, period, scopeKey)) ||
    isHardClosed(closings, daysOfSeries(definition, period));
  if (takesNoDraws) return false;
  return owesRestoreSkip(tables, prefix, series) || skipsWithin(tables, definition, 0, definition.maximum);
}
