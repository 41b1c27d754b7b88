import type { StateRow } from "../../../../raft/machine.js";
import type { NumberRange, SeriesRef } from "../../../state/series.js";
import { auditRows, commandsFor, entryOfRow } from "../../audit/audit-rows.js";
import { mergeSpans, type Span } from "../../audit/journal-scan.js";
import { decodeResult } from "../../codec/results.js";
import { seriesKey } from "../../codec/row-keys.js";
import type { Reading } from "../../reading.js";

/** Each page of a list reads these entries again, so there mustn't be many. */
const ENTRIES_MAX = 5000;
const COMMANDS_MAX = 20_000;
const COMMANDS_PER_SLICE = 128;
/** Reading on over this many counters costs less than starting again after them. */
const NEAR_COUNTERS = 1000;

export interface DrawnCounters extends SeriesRef {
  /** Ascending. They include all that were drawn, in any epoch, and some others. */
  readonly counters: readonly NumberRange[];
}

/** Finds the counters that a sequence drew in some entries, in the order of their series; undefined if there are too many. */
export async function countersDrawnIn(
  reading: Reading,
  { prefix, spans }: { readonly prefix: string; readonly spans: readonly Span[] },
): Promise<readonly DrawnCounters[] | undefined> {
  const rows: StateRow[] = [];
  for await (const more of auditRows(reading, prefix, spans)) if (rows.push(...more) > ENTRIES_MAX) return undefined;
  const bySeries = new Map<string, SeriesRef & { readonly counters: NumberRange[] }>();
  const pace = reading.pace(COMMANDS_PER_SLICE);
  let commands = 0;
  for (const row of rows) {
    const entry = entryOfRow(reading, row);
    commands += entry.commands.length;
    if (commands > COMMANDS_MAX) return undefined;
    for (const { record } of commandsFor(prefix, entry)) {
      const { $case, value } = decodeResult(record);
      if ($case !== "drawn") continue;
      const series = { prefix, period: value.period, scopeKey: value.scopeKey, counters: [...value.ranges] };
      const key = seriesKey(series);
      if (bySeries.get(key)?.counters.push(...value.ranges) === undefined) bySeries.set(key, series);
    }
    await pace(entry.commands.length);
  }
  return [...bySeries]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([, series]) => ({ ...series, counters: mergeSpans(series.counters, NEAR_COUNTERS) }));
}
