import type { RowRange, StateRow } from "../../../../raft/machine.js";
import type { Definition } from "../../../definition/definition.js";
import { periodOf } from "../../../definition/period.js";
import { type Limit, mayStop, type Stop } from "../../../draws/stops.js";
import type { Rules } from "../../../levels.js";
import type { SeriesRef } from "../../../state/series.js";
import { definitionKey, definitionRange, seriesRangeFrom } from "../../codec/row-keys.js";
import { seriesOfRow } from "../../codec/rows.js";
import type { Reading } from "../../reading.js";
import { CHANGED_MAX } from "../../tables/changed-sequences.js";
import { SharedZones } from "../../tables/zone-cache.js";
import { type Collected, collectStops, todayOf } from "./stop-checks.js";
import { StopFindings } from "./stop-findings.js";

/** The scan yields to the event loop after this many sequences or series. */
const ROWS_PER_SLICE = 100;
const SLICES_PER_CALL = 10;
const DEFINITIONS_PER_PAGE = 1000;
const SERIES_PER_PAGE = 2 * ROWS_PER_SLICE;
/** In every time zone, midnight falls on a quarter hour of UTC. So no sequence's date changes within one such step. */
const ZONE_STEP_MS = 15 * 60_000;

/** Work that yields after each slice instead of pausing, so that a later call can continue it. */
type Slices<Outcome = void> = AsyncGenerator<void, Outcome, undefined>;

interface FinishedScan extends Collected {
  readonly time: number;
  readonly rules: Rules;
  /** The version of `ChangedSequences` when the scan began. */
  readonly version: number;
}

/** `value` is undefined if the sequence doesn't exist. */
type DefinitionRow = { readonly value: Uint8Array | undefined };

export interface UpcomingLimits {
  /** The time at which these results were current, ms since the epoch; undefined if no scan has finished. */
  readonly time: number | undefined;
  /** The limits that are near or reached, most urgent first. */
  readonly near: readonly Stop[];
  /** false: there may be more. */
  readonly isComplete: boolean;
  /**
   * For metrics: the nearest limit of each kind per sequence name, over all tenants and counters. Only the most urgent
   * names.
   */
  readonly nearestByName: readonly Limit[];
  /** The next scan needs more calls. */
  readonly isScanning: boolean;
}

/**
 * Scans all sequences and counters for limits that will stop their draws (draws/stops.ts). Each call advances the scan
 * by a bounded amount, and returns the result of the last complete scan. In a small cluster one call completes a scan,
 * so the result is current. In a large one it is older, but no caller has to wait for a whole scan.
 * Until a date may have changed, a scan only rereads the sequences that have changed since the last one.
 */
export class StopScan {
  #latest: Omit<UpcomingLimits, "isScanning"> = { time: undefined, near: [], isComplete: false, nearestByName: [] };
  #finished: FinishedScan | undefined;
  #running: Slices<FinishedScan> | undefined;
  #advancing: Promise<void> | undefined;

  async read(reading: Reading): Promise<UpcomingLimits> {
    // Concurrent callers share one scan, so it must not end when the first of them disconnects.
    this.#advancing ??= this.#advance(reading.detached()).finally(() => {
      this.#advancing = undefined;
    });
    await this.#advancing;
    return { isScanning: this.#running !== undefined, ...this.#latest };
  }

  async #advance(reading: Reading): Promise<void> {
    const slices = this.#running ?? scan(reading, this.#finished);
    // If a slice throws, the next call starts over.
    this.#running = undefined;
    for (let count = 0; count < SLICES_PER_CALL; count++) {
      const { done, value: finished } = await slices.next();
      if (done === true) {
        this.#finished = finished;
        this.#latest = { time: finished.time, ...finished.findings.result() };
        return;
      }
      await reading.pause();
    }
    this.#running = slices;
  }
}

/** Updates the last scan's findings if that is enough, and otherwise reads every sequence. */
async function* scan(reading: Reading, last: FinishedScan | undefined): Slices<FinishedScan> {
  const { now: time, rules, machine } = reading;
  const start = { time, rules, version: machine.changed.version, pooled: new Set<string>() };
  const outdated = last && outdatedSince(reading, last);
  if (last !== undefined && outdated !== undefined) {
    const updated = { ...start, findings: outdated.size === 0 ? last.findings : last.findings.without(outdated) };
    yield* scanDefinitions(reading, updated, definitionRows(reading, outdated));
    if (!updated.findings.mayLackStops) return updated;
  }
  const full = { ...start, findings: new StopFindings() };
  yield* scanDefinitions(reading, full, eachRowIn(reading, [definitionRange("")], DEFINITIONS_PER_PAGE));
  return full;
}

/** The sequences for which a new scan might find something else; undefined: all. */
function outdatedSince({ now, rules, machine }: Reading, last: FinishedScan): ReadonlySet<string> | undefined {
  const isSameDay = Math.floor(now / ZONE_STEP_MS) === Math.floor(last.time / ZONE_STEP_MS);
  if (!isSameDay || rules !== last.rules || last.pooled.size >= CHANGED_MAX) return undefined;
  const prefixes = machine.changed.since(last.version);
  return prefixes && new Set([...prefixes, ...last.pooled]);
}

/** Picks the sequences that can stop at all, and scans their series. */
async function* scanDefinitions(
  reading: Reading,
  collected: Collected,
  rows: AsyncIterable<DefinitionRow> | Iterable<DefinitionRow>,
): Slices {
  const zones = new SharedZones();
  const definitions: Definition[] = [];
  let count = 0;
  for await (const { value } of rows) {
    const definition = value && zones.decode(value);
    if (definition && mayStop(definition, todayOf(reading.now, definition))) definitions.push(definition);
    if (++count % ROWS_PER_SLICE !== 0) continue;
    yield* scanSeries(reading, collected, definitions.splice(0));
    yield;
  }
  yield* scanSeries(reading, collected, definitions);
}

/** Checks the sequences together with their first series, so that most are read only once. */
async function* scanSeries(reading: Reading, collected: Collected, definitions: readonly Definition[]): Slices {
  if (definitions.length === 0) return;
  const prefixes = definitions.map(({ prefix }) => prefix);
  const ranges = definitions
    .filter(({ scope, resetRule }) => scope !== "global" || resetRule !== "never")
    .map((definition) => seriesRangeFrom(definition.prefix, periodOf(todayOf(reading.now, definition), definition)));
  const series: SeriesRef[] = [];
  for await (const row of eachRowIn(reading, ranges, SERIES_PER_PAGE)) {
    if (series.push(seriesOfRow(row)) <= ROWS_PER_SLICE) continue;
    collectStops(reading, collected, prefixes.splice(0), series.splice(0));
    yield;
  }
  collectStops(reading, collected, prefixes, series);
}

function* definitionRows(reading: Reading, prefixes: ReadonlySet<string>): Generator<DefinitionRow> {
  for (const key of [...prefixes].map(definitionKey).sort()) yield { value: reading.get(key) };
}

/**
 * Yields the rows of many small key ranges. It scans across them and drops the rows in between, because a separate scan
 * for each range would cost several times as much.
 */
async function* eachRowIn(reading: Reading, ranges: readonly RowRange[], limit: number): AsyncGenerator<StateRow> {
  const left = ranges.toSorted((a, b) => (a.gte < b.gte ? 1 : -1));
  const lt = left[0]?.lt ?? "";
  let after = "";
  for (let range = left.at(-1); range !== undefined; range = left.at(-1)) {
    const rows = await reading.page({ gte: after < range.gte ? range.gte : `${after} `, lt, limit });
    for (const row of rows) {
      while (row.key >= (left.at(-1)?.lt ?? lt)) left.pop();
      if (row.key >= (left.at(-1)?.gte ?? lt)) yield row;
      after = row.key;
    }
    if (rows.length < limit) return;
  }
}
