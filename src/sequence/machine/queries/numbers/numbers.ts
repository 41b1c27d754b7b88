import { periodOf } from "../../../definition/period.js";
import type { ScopeValues } from "../../../definition/template/template.js";
import { localDate } from "../../../definition/time-zone.js";
import type { NumberSlot } from "../../../format/parse.js";
import type { FoundNumber } from "../../../found-number.js";
import { normalForms, normalizedScope } from "../../../state/normalize.js";
import type { Series, SeriesRef } from "../../../state/series.js";
import { scopeKeyOf } from "../../../state/series-identity.js";
import { isOneSequence } from "../../../tenants.js";
import type { Reading } from "../../reading.js";
import { type Absent, isAbsent, sequenceOf } from "../existence.js";
import { type Gap, gapOf } from "../gaps/gap.js";
import type { Caches } from "../queries.js";
import { isSameSeries, selectedSeries } from "../slots/series-scan.js";
import { SlotHistory } from "../slots/slot-history.js";
import { skippedAt, startSlotScan } from "../slots/stretches.js";
import { numbersAt, sequenceWithOtherCheck, slotsNamed, type TextSearch } from "./number-search.js";

/** Limits a search by counter: a daily sequence has a number 1 for every day. */
const SAME_COUNTER_MAX = 50;

interface WithReasons {
  /** Also look up the numbers' explanations, or why the number was skipped. */
  readonly withReasons?: true;
}

interface CounterSearch extends WithReasons {
  /** A prefix or pattern; undefined: all sequences. */
  readonly prefix: string | undefined;
  readonly counter: number;
  /** Only this series of the sequence is searched. */
  readonly series?: Omit<NumberSlot, "counter">;
}

export interface Counter {
  readonly prefix: string;
  readonly counter: number;
  /** "" means the current period, unless `scopeKey` is given. */
  readonly period: string;
  readonly scope: ScopeValues;
  /** Selects the series by its key in audit records, instead of by `scope`. */
  readonly scopeKey?: string;
  /** Return only this many of the number's newest draws; absent: all. */
  readonly maxDraws?: number;
}

export interface FoundNumbers {
  /**
   * Oldest first within a sequence. There are several where a number was released and drawn again, sequences write the
   * same text, or a forced reset repeated it.
   */
  readonly numbers: readonly FoundNumber[];
  /** With `withReasons`, if there are no numbers: a gap that starts with the number, because it was skipped. */
  readonly skipped?: Gap | undefined;
  /** If there are no numbers: a sequence whose format the text matches in everything but its check digits. */
  readonly wrongCheckOf?: string;
}

/** Who drew a full number, when, and what became of it. */
export async function findNumber(
  reading: Reading,
  search: TextSearch & WithReasons,
  { lookups }: Caches,
): Promise<FoundNumbers> {
  const numbers = await lookups.find(reading, search);
  const wrongCheckOf = numbers.length === 0 ? await sequenceWithOtherCheck(reading, search) : undefined;
  if (wrongCheckOf !== undefined) return { numbers, wrongCheckOf };
  if (search.withReasons !== true) return { numbers };
  if (numbers.length > 0) return { numbers: await withExplanations(reading, numbers) };
  return { numbers, skipped: await findSkipped(reading, await slotsNamed(reading, search)) };
}
findNumber.isLong = ({ prefix }: TextSearch) => !isOneSequence(prefix);

/** Finds the numbers with a given counter in the named series, or else in those that drew most recently. */
export async function searchCounter(reading: Reading, search: CounterSearch): Promise<FoundNumbers> {
  const slots = (await recentSeries(reading, search)).map((series) => ({ ...series, counter: search.counter }));
  const history = new SlotHistory(reading);
  const numbers: FoundNumber[] = [];
  for (const { prefix, period, scopeKey, counter } of slots) {
    numbers.push(...(await numbersAt(reading, history, prefix, { period, scopeKey, counter })));
    await reading.pause();
  }
  if (search.withReasons !== true) return { numbers };
  if (numbers.length > 0) return { numbers: await withExplanations(reading, numbers) };
  return { numbers, skipped: await findSkipped(reading, slots) };
}

/** Finds the draws of a counter in one series. */
export async function findCounter(
  reading: Reading,
  query: Counter,
  { lookups }: Caches,
): Promise<FoundNumbers | Absent> {
  const sequence = sequenceOf(reading, query.prefix);
  if (isAbsent(sequence)) return sequence;
  const { definition } = sequence;
  const { now } = reading;
  const { counter, scope } = query;
  const isCurrent = query.period === "" && query.scopeKey === undefined;
  const period = isCurrent ? periodOf(localDate(now, definition.zoneTransitions), definition) : query.period;
  const scopeKey =
    query.scopeKey ?? scopeKeyOf(definition.scope, normalizedScope({ scope, ...normalForms(scope, "") }));
  const slot = { period, scopeKey, counter };
  return { numbers: await lookups.findSlot(reading, query, slot) };
}

async function withExplanations(reading: Reading, numbers: readonly FoundNumber[]): Promise<readonly FoundNumber[]> {
  const history = new SlotHistory(reading);
  const explained: FoundNumber[] = [];
  for (const found of numbers) explained.push({ ...found, explanations: await history.explanations(found) });
  return explained;
}

/** Finds a gap in which one of the slots was skipped. */
async function findSkipped(reading: Reading, slots: readonly (SeriesRef & NumberSlot)[]): Promise<Gap | undefined> {
  const scan = startSlotScan(reading);
  for (const { prefix, period, scopeKey, counter } of slots) {
    const series = reading.tables.series(prefix, period, scopeKey);
    const stretch = series && (await skippedAt(scan, series, counter));
    if (series !== undefined && stretch !== undefined) return gapOf(scan, series, stretch);
  }
  return undefined;
}

async function recentSeries(reading: Reading, query: CounterSearch): Promise<readonly SeriesRef[]> {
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
