import { eachRow, type StateStore, scanRows } from "../../../raft/machine.js";
import { ALL_DAYS, daysOfPeriod } from "../../definition/closed-periods.js";
import type { Definition } from "../../definition/definition.js";
import type { SeriesRef } from "../../state/series.js";
import type { Pause } from "../audit/reader.js";
import { seriesKey, seriesRange, seriesRangeIn } from "../codec/row-keys.js";
import { seriesOfRow } from "../codec/rows.js";

/**
 * Yields the series that share a day with a period, in key order from `after` on. It reads one row of each other
 * period. A single key range would miss the series of an earlier reset rule, whose names sort differently.
 */
export async function* seriesInPeriod(
  state: StateStore,
  definition: Definition,
  { period, after }: { readonly period: string; readonly after: Omit<SeriesRef, "prefix"> | undefined },
  pause: Pause,
): AsyncGenerator<SeriesRef> {
  const { prefix } = definition;
  const wanted = daysOfPeriod(definition, period) ?? ALL_DAYS;
  const all = seriesRange(prefix);
  let gte = after === undefined ? all.gte : seriesKey({ prefix, ...after });
  for (;;) {
    const [first] = await scanRows(state, { ...all, gte, limit: 1 });
    if (first === undefined) return;
    const name = seriesOfRow(first).period;
    const days = daysOfPeriod(definition, name) ?? ALL_DAYS;
    const range = { ...seriesRangeIn(prefix, name), gte: first.key };
    if (days.first <= wanted.last && wanted.first <= days.last) {
      for await (const row of eachRow(state, range, pause)) yield seriesOfRow(row);
    }
    gte = range.lt;
    await pause();
  }
}
