import type { Found, Query } from "../../../query.js";
import type { SeriesMonth } from "../../../query-types/periods.js";
import { countByMonth, numbersByMonth } from "../../../report/month-counts.js";
import { spansWithin } from "../../audit/journal-scan.js";
import { readEntries } from "../../audit/month-index.js";
import type { Reading } from "../../reading.js";

const RANGES_PER_SLICE = 1000;

/** Counts each series' numbers by document month. Like a report, it skips the inside of each run of draws. */
export async function countMonths(reading: Reading, query: Query<"monthCounts">): Promise<Found<"monthCounts">> {
  const { kind, prefix, days, calendars, entries, time } = query;
  const applied = { first: 1, last: reading.node.appliedIndex() };
  const spans = spansWithin(entries ?? [applied], applied);
  const numbers = numbersByMonth(calendars, days);
  await readEntries(reading, prefix, { spans, mayMergeDraws: () => true }, (records) => {
    for (const record of records) numbers.read(record);
  });
  const counts: SeriesMonth[] = [];
  const pace = reading.pace(RANGES_PER_SLICE);
  for (const series of numbers.series.values()) {
    for (const count of countByMonth(series, time)) counts.push({ series: series.name, count });
    await pace(series.numbers.length);
  }
  return { kind, counts };
}
