import type { RowRange, StateRow } from "../../../../raft/machine.js";
import { ALL_DAYS, daysOfPeriod } from "../../../definition/closed-periods.js";
import type { Definition } from "../../../definition/definition.js";
import type { Series, SeriesRef } from "../../../state/series.js";
import { isOneSequence, selects, sortKey } from "../../../tenants.js";
import { eachPrefix } from "../../audit/prefixes.js";
import { ALL_SERIES, seriesKey, seriesRange, seriesRangeIn } from "../../codec/row-keys.js";
import { seriesOfRow } from "../../codec/rows.js";
import type { Reading } from "../../reading.js";

const ROWS_PER_SCAN = 100;

type SeriesCursor = Pick<SeriesRef, "period" | "scopeKey"> & { readonly epoch?: number };

/** Yields the series of all selected sequences, starting after the cursor `after`. */
export async function* selectedSeries(
  reading: Reading,
  { prefix, after }: { readonly prefix: string | undefined; readonly after: SeriesRef | undefined },
): AsyncGenerator<Series> {
  // A cursor comes from the caller, and may name any sequence.
  if (after !== undefined && (prefix === undefined || selects(prefix, after.prefix))) {
    for await (const series of seriesOf(reading, after.prefix, after)) if (!isSameSeries(series, after)) yield series;
  }
  const scan = new SeriesScan(reading, prefix);
  for await (const item of eachPrefix(reading, prefix, after?.prefix)) {
    if (after === undefined || sortKey(item) > sortKey(after.prefix)) yield* scan.seriesOf(item);
  }
}

/**
 * Reads the series of many sequences. Most have few, and opening a scan costs as much as reading dozens of rows. So a
 * page goes on into the following sequences, which are usually asked for next.
 */
class SeriesScan {
  readonly #reading: Reading;
  readonly #end: string;
  /** The latest page, and the range of which it has all rows. */
  #page: RowRange & { readonly rows: readonly StateRow[] } = { gte: "", lt: "", rows: [] };

  /** @param selected a prefix or a pattern; undefined: all sequences */
  constructor(reading: Reading, selected: string | undefined) {
    this.#reading = reading;
    this.#end = (selected !== undefined && isOneSequence(selected) ? seriesRange(selected) : ALL_SERIES).lt;
  }

  /** Yields the valid epochs of a sequence's series in key order. */
  async *seriesOf(prefix: string): AsyncGenerator<Series> {
    const { gte: first, lt } = seriesRange(prefix);
    for (let gte = first; gte < lt; gte = this.#page.lt) {
      if (gte < this.#page.gte || gte >= this.#page.lt) await this.#read(gte);
      for (const row of this.#page.rows) {
        if (row.key >= lt) break;
        if (row.key >= gte) yield* epochsOf(this.#reading, seriesOfRow(row), undefined);
      }
    }
  }

  async #read(gte: string): Promise<void> {
    await this.#reading.pause();
    const rows = await this.#reading.page({ gte, lt: this.#end, limit: ROWS_PER_SCAN + 1 });
    this.#page = { gte, lt: rows[ROWS_PER_SCAN]?.key ?? this.#end, rows: rows.slice(0, ROWS_PER_SCAN) };
  }
}

/** Yields the valid epochs of a sequence's series in key order, starting with `after`. */
export async function* seriesOf(
  reading: Reading,
  prefix: string,
  after: SeriesCursor | undefined,
): AsyncGenerator<Series> {
  const range = seriesRange(prefix);
  const gte = after === undefined ? range.gte : seriesKey({ prefix, ...after });
  for await (const row of reading.rows({ ...range, gte, limit: ROWS_PER_SCAN })) {
    yield* epochsOf(reading, seriesOfRow(row), after);
  }
}

/** Yields the valid epochs of one series, without those before `after`. */
export function* epochsOf(
  reading: Reading,
  { prefix, period, scopeKey }: SeriesRef,
  after: SeriesCursor | undefined,
): Generator<Series> {
  const { tables } = reading;
  // The series of a deleted sequence still have rows, but the tables hide them.
  const series = tables.series(prefix, period, scopeKey);
  if (series === undefined) return;
  const newest = { ...series, run: series.run && { ...series.run } };
  const from = after?.period === period && after.scopeKey === scopeKey ? (after.epoch ?? 0) : 0;
  for (let epoch = Math.max(from, newest.epoch - newest.keptEpochs); epoch < newest.epoch; epoch++) {
    const ended = tables.validEpoch(newest, epoch);
    if (ended !== undefined) yield ended;
  }
  yield newest;
}

/**
 * Yields the series that share a day with a period, in key order from `after` on. It reads one row of each other
 * period. A single key range would miss the series of an earlier reset rule, whose names sort differently.
 */
export async function* seriesInPeriod(
  reading: Reading,
  definition: Definition,
  { period, after }: { readonly period: string; readonly after: Omit<SeriesRef, "prefix"> | undefined },
): AsyncGenerator<SeriesRef> {
  const { prefix } = definition;
  const wanted = daysOfPeriod(definition, period) ?? ALL_DAYS;
  const all = seriesRange(prefix);
  let gte = after === undefined ? all.gte : seriesKey({ prefix, ...after });
  for (;;) {
    const [first] = await reading.page({ ...all, gte, limit: 1 });
    if (first === undefined) return;
    const name = seriesOfRow(first).period;
    const days = daysOfPeriod(definition, name) ?? ALL_DAYS;
    const range = { ...seriesRangeIn(prefix, name), gte: first.key };
    if (days.first <= wanted.last && wanted.first <= days.last) {
      for await (const row of reading.rows(range)) yield seriesOfRow(row);
    }
    gte = range.lt;
    await reading.pause();
  }
}

export function isSameSeries(one: SeriesRef, other: SeriesRef | undefined): boolean {
  return one.scopeKey === other?.scopeKey && one.period === other.period && one.prefix === other.prefix;
}
