import { periodOf } from "../../../definition/period.js";
import { localDate } from "../../../definition/time-zone.js";
import type { Found, Query } from "../../../query.js";
import type { Gap } from "../../../query-types/gaps.js";
import type { FoundNumber } from "../../../query-types/numbers.js";
import type { Sequence } from "../../../state/ledger.js";
import { normalForms, normalizedScope } from "../../../state/normalize.js";
import type { Series, SeriesRef } from "../../../state/series.js";
import { scopeKeyOf } from "../../../state/series-identity.js";
import type { Reading } from "../../reading.js";
import { gapOf } from "../gaps/gap-scan.js";
import { isSameSeries, selectedSeries } from "../slots/series-scan.js";
import { SlotHistory } from "../slots/slot-history.js";
import { eachStretchList, startSlotScan } from "../slots/stretches.js";
import type { NumberLookups } from "./number-lookups.js";
import { numbersAt, sequenceWithOtherCheck, slotsNamed } from "./number-search.js";

/** Limits a search by counter: a daily sequence has a number 1 for every day. */
const SAME_COUNTER_MAX = 50;

type Search = Query<"number"> | Query<"counterSearch">;

/** Finds numbers by their text or counter. On request, it adds their explanations, or says why there are none. */
export async function searchNumbers(reading: Reading, query: Search, lookups: NumberLookups) {
  const numbers = await (query.kind === "number" ? lookups.find(reading, query) : numbersWithCounter(reading, query));
  const isMissing = numbers.length === 0 && query.kind === "number";
  const wrongCheckOf = isMissing ? await sequenceWithOtherCheck(reading, query) : undefined;
  if (wrongCheckOf !== undefined) return { numbers, wrongCheckOf };
  if (query.withReasons !== true) return { numbers };
  if (numbers.length === 0) return { numbers, skipped: await findSkipped(reading, query) };
  const history = new SlotHistory(reading);
  const explained: FoundNumber[] = [];
  for (const found of numbers) explained.push({ ...found, explanations: await history.explanations(found) });
  return { numbers: explained };
}

/** Finds the draws of a counter in one series. */
export async function findCounter(
  reading: Reading,
  { definition }: Sequence,
  query: Query<"counter">,
  lookups: NumberLookups,
): Promise<Found<"counter">> {
  const { now } = reading;
  const { counter, scope } = query;
  const isCurrent = query.period === "" && query.scopeKey === undefined;
  const period = isCurrent ? periodOf(localDate(now, definition.zoneTransitions), definition) : query.period;
  const scopeKey =
    query.scopeKey ?? scopeKeyOf(definition.scope, normalizedScope({ scope, ...normalForms(scope, "") }));
  const slot = { period, scopeKey, counter };
  return { kind: "counter", numbers: await lookups.findSlot(reading, query, slot) };
}

/** Finds the numbers with a given counter in the named series, or else in those that drew most recently. */
async function numbersWithCounter(reading: Reading, query: Query<"counterSearch">): Promise<readonly FoundNumber[]> {
  const history = new SlotHistory(reading);
  const found: FoundNumber[] = [];
  for (const { prefix, period, scopeKey } of await recentSeries(reading, query)) {
    found.push(...(await numbersAt(reading, history, prefix, { period, scopeKey, counter: query.counter })));
    await reading.pause();
  }
  return found;
}

/** Finds a gap in which the number or counter was skipped. */
async function findSkipped(reading: Reading, query: Search): Promise<Gap | undefined> {
  const scan = startSlotScan(reading);
  const slots =
    query.kind === "number"
      ? await slotsNamed(reading, query)
      : (await recentSeries(reading, query)).map((series) => ({ ...series, counter: query.counter }));
  for (const { prefix, period, scopeKey, counter } of slots) {
    const series = reading.tables.series(prefix, period, scopeKey);
    if (series === undefined || counter > series.current) continue;
    const [stretch] = (await eachStretchList(scan, series, counter).next()).value ?? [];
    if (stretch?.state === "skipped" && stretch.first === counter) return gapOf(scan, series, stretch);
  }
  return undefined;
}

async function recentSeries(reading: Reading, query: Query<"counterSearch">): Promise<readonly SeriesRef[]> {
  const { prefix, counter } = query;
  if (prefix !== undefined && query.series !== undefined) return [{ prefix, ...query.series }];
  const recent: Series[] = [];
  for await (const series of selectedSeries(reading, { prefix, after: undefined })) {
    if (counter > series.current) continue;
    // One lookup finds the numbers of all epochs.
    if (series.epoch > 0 && recent.some((other) => isSameSeries(series, other))) continue;
    // Newest first. Series that drew in the same entry stay in the scan's order.
    const place = recent.findIndex((other) => other.lastIndex < series.lastIndex);
    recent.splice(place === -1 ? recent.length : place, 0, series);
    if (recent.length > SAME_COUNTER_MAX) recent.pop();
  }
  return recent;
}
