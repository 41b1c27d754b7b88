import { eachRow, type RowRange, type StateRow, type StateStore, scanRows } from "../../../raft/machine.js";
import type { CommandContext } from "../../apply-context.js";
import { type CivilDate, daysFromCivil } from "../../definition/civil-date.js";
import type { Definition } from "../../definition/definition.js";
import { dayOfPeriod, periodOf } from "../../definition/period.js";
import { EMPTY_SCOPE } from "../../definition/template/template.js";
import { localDate } from "../../definition/time-zone.js";
import { type Prospect, type Standing, standingOf } from "../../draws/next-draw.js";
import { futureDateLimit, mayStop, rangeLimit, validityLimit } from "../../draws/stops.js";
import type { Found } from "../../query.js";
import { withoutExpired } from "../../slots/date-order.js";
import type { Sequence } from "../../state/ledger.js";
import type { SeriesRef } from "../../state/series.js";
import { scopeValuesOf } from "../../state/series-identity.js";
import { tenantOf } from "../../tenants.js";
import type { Pause } from "../audit/reader.js";
import { definitionKey, definitionRange, seriesRangeFrom } from "../codec/row-keys.js";
import { seriesOfRow } from "../codec/rows.js";
import { scratchOver } from "../dry-run.js";
import type { SequenceMachine } from "../sequence-machine.js";
import { CHANGED_MAX, type ChangedSequences } from "../tables/changed-sequences.js";
import { SequenceTables } from "../tables/tables.js";
import { SharedZones } from "../tables/zone-cache.js";
import { StopFindings } from "./stop-findings.js";

/** The scan yields to the event loop after this many sequences or series. */
const ROWS_PER_SLICE = 100;
const SLICES_PER_CALL = 10;
/** In every time zone, midnight falls on a quarter hour of UTC. So no sequence's date changes within one such step. */
const ZONE_STEP_MS = 15 * 60_000;

type ScannedMachine = Pick<SequenceMachine, "tables" | "changed">;
/** `value` is undefined if the sequence doesn't exist. */
type DefinitionRow = { readonly value: Uint8Array | undefined };
type Result = Omit<Found<"upcomingLimits">, "kind" | "isScanning">;

/**
 * Scans all sequences and counters for limits that will stop their draws (draws/stops.ts). Each call advances the scan
 * by a bounded amount, and returns the result of the last complete scan. In a small cluster one call completes a scan,
 * so the result is current. In a large one it is older, but no caller has to wait for a whole scan.
 * Until a date may have changed, a scan only rereads the sequences that have changed since the last one.
 */
export class StopScan {
  readonly #state: StateStore;
  readonly #machine: ScannedMachine;
  readonly #pause: Pause;
  #latest: Result = { time: undefined, near: [], isComplete: false, nearestByName: [] };
  #finished: Scan | undefined;
  #running: Scan | undefined;
  #advancing: Promise<void> | undefined;

  /** @param pause the node's own, not a request's, which throws on a disconnect: several callers share one scan */
  constructor(state: StateStore, machine: ScannedMachine, pause: Pause) {
    this.#state = state;
    this.#machine = machine;
    this.#pause = pause;
  }

  async read(context: CommandContext): Promise<Found<"upcomingLimits">> {
    this.#advancing ??= this.#advance(context).finally(() => {
      this.#advancing = undefined;
    });
    await this.#advancing;
    return { kind: "upcomingLimits", isScanning: this.#running !== undefined, ...this.#latest };
  }

  async #advance(context: CommandContext): Promise<void> {
    const scan = this.#running ?? new Scan(this.#state, this.#machine, context, this.#finished);
    // If a slice throws, the next call starts over.
    this.#running = undefined;
    for (let slice = 0; slice < SLICES_PER_CALL; slice++) {
      if ((await scan.slices.next()).done === true) {
        [this.#finished, this.#latest] = [scan, scan.result()];
        return;
      }
      await this.#pause();
    }
    this.#running = scan;
  }
}

class Scan {
  readonly slices: AsyncGenerator<void, void, undefined>;
  readonly #state: StateStore;
  readonly #tables: SequenceTables;
  readonly #context: CommandContext;
  /** The version of `ChangedSequences` when the scan began. */
  readonly #version: number;
  #findings = new StopFindings();
  /** The sequences whose pool matters. Reservations expire without a log entry, so these can change at any time. */
  readonly #pooled = new Set<string>();

  constructor(state: StateStore, { tables, changed }: ScannedMachine, context: CommandContext, last: Scan | undefined) {
    this.#state = state;
    this.#tables = tables;
    this.#context = context;
    this.#version = changed.version;
    const outdated = last === undefined ? undefined : last.#outdatedAt(context, changed);
    this.slices = last && outdated ? this.#update(last.#findings, outdated) : this.#walkAll();
  }

  /** The sequences for which a new scan might find something else; undefined: all. */
  #outdatedAt({ time, rules }: CommandContext, changed: ChangedSequences): ReadonlySet<string> | undefined {
    const isSameDay = Math.floor(time / ZONE_STEP_MS) === Math.floor(this.#context.time / ZONE_STEP_MS);
    if (!isSameDay || rules !== this.#context.rules || this.#pooled.size >= CHANGED_MAX) return undefined;
    const prefixes = changed.since(this.#version);
    return prefixes && new Set([...prefixes, ...this.#pooled]);
  }

  result(): Result {
    return { time: this.#context.time, ...this.#findings.result() };
  }

  async *#update(last: StopFindings, outdated: ReadonlySet<string>): AsyncGenerator<void, void, undefined> {
    this.#findings = outdated.size === 0 ? last : last.without(outdated);
    yield* this.#walk(definitionRows(this.#state, outdated));
    if (!this.#findings.mayLackStops) return;
    this.#findings = new StopFindings();
    yield* this.#walkAll();
  }

  #walkAll(): AsyncGenerator<void, void, undefined> {
    return this.#walk(eachRow(this.#state, definitionRange("")));
  }

  async *#walk(stored: AsyncIterable<DefinitionRow> | Iterable<DefinitionRow>): AsyncGenerator<void, void, undefined> {
    const zones = new SharedZones();
    const definitions: Definition[] = [];
    let rows = 0;
    for await (const { value } of stored) {
      const definition = value && zones.decode(value);
      if (definition && mayStop(definition, this.#today(definition))) definitions.push(definition);
      if (++rows % ROWS_PER_SLICE !== 0) continue;
      yield* this.#walkSeries(definitions.splice(0));
      yield;
    }
    yield* this.#walkSeries(definitions);
  }

  /** Checks the sequences together with their first series, so that most are read only once. */
  async *#walkSeries(definitions: readonly Definition[]): AsyncGenerator<void, void, undefined> {
    if (definitions.length === 0) return;
    const prefixes = definitions.map(({ prefix }) => prefix);
    const ranges = definitions
      .filter(({ scope, resetRule }) => scope !== "global" || resetRule !== "never")
      .map((definition) => seriesRangeFrom(definition.prefix, periodOf(this.#today(definition), definition)));
    const series: SeriesRef[] = [];
    this.#tables.writeBack();
    for await (const row of eachRowIn(this.#state, ranges)) {
      if (series.push(seriesOfRow(row)) <= ROWS_PER_SLICE) continue;
      this.#check(prefixes.splice(0), series.splice(0));
      yield;
    }
    this.#check(prefixes, series);
  }

  #check(prefixes: readonly string[], series: readonly SeriesRef[]): void {
    this.#tables.writeBack();
    // These tables have their own caches, so that a scan evicts no busy sequence. They are stale after an `await`.
    const tables = new SequenceTables(scratchOver(this.#state));
    const drawing = (prefix: string) => (tables.isSuspended(tenantOf(prefix)) ? undefined : tables.sequence(prefix));
    for (const sequence of prefixes.map(drawing)) if (sequence !== undefined) this.#checkSequence(tables, sequence);
    for (const one of series) {
      const sequence = drawing(one.prefix);
      if (sequence !== undefined) this.#checkSeries(tables, sequence, one);
    }
  }

  /**
   * Checks the sequence's validity dates and its counter for today. With a scope, that is the counter that a new site
   * would get.
   */
  #checkSequence(tables: SequenceTables, sequence: Sequence): void {
    const { definition } = sequence;
    const standing = this.#standing(tables, { sequence, scope: EMPTY_SCOPE });
    if (definition.scope === "global") this.#noteFutureDate(tables, definition, standing);
    this.#findings.add(validityLimit(definition, standing, this.#today(definition)));
    this.#findings.add(rangeLimit(definition, standing, { laterPeriod: "", scopeKey: "" }, this.#context.time));
  }

  #checkSeries(tables: SequenceTables, sequence: Sequence, { period, scopeKey }: SeriesRef): void {
    const { definition } = sequence;
    const scope = scopeValuesOf(definition.scope, scopeKey);
    const first = dayOfPeriod(period, definition);
    const isLater = first !== undefined && daysFromCivil(first) > daysFromCivil(this.#today(definition));
    if (scope === undefined || (!isLater && scopeKey === "")) return;
    const standing = this.#standing(tables, { sequence, scope, date: isLater ? first : undefined });
    // The row may be from an earlier reset rule, or from a deleted sequence of this name.
    if (standing.period !== period || standing.series === undefined) return;
    if (!isLater) this.#noteFutureDate(tables, definition, standing);
    this.#findings.add(
      rangeLimit(definition, standing, { laterPeriod: isLater ? period : "", scopeKey }, this.#context.time),
    );
  }

  #standing(tables: SequenceTables, prospect: Prospect): Standing {
    const standing = standingOf(tables, prospect, this.#context);
    const { prefix, gapPolicy, chronological } = prospect.sequence.definition;
    const changesOnExpiry = gapPolicy === "reuse" || chronological;
    if (changesOnExpiry && standing.series?.pooled && this.#pooled.size < CHANGED_MAX) this.#pooled.add(prefix);
    return standing;
  }

  #today({ zoneTransitions }: Definition): CivilDate {
    return localDate(this.#context.time, zoneTransitions);
  }

  #noteFutureDate(tables: SequenceTables, definition: Definition, standing: Standing): void {
    const series = withoutExpired(tables, standing.series, this.#context);
    this.#findings.add(futureDateLimit(definition, series, this.#today(definition)));
  }
}

function* definitionRows(state: StateStore, prefixes: ReadonlySet<string>): Generator<DefinitionRow> {
  for (const key of [...prefixes].map(definitionKey).sort()) yield { value: state.get(key) };
}

/**
 * Yields the rows of many small key ranges. It scans across them and drops the rows in between, because a separate scan
 * for each range would cost several times as much.
 */
async function* eachRowIn(state: StateStore, ranges: readonly RowRange[]): AsyncGenerator<StateRow> {
  const left = ranges.toSorted((a, b) => (a.gte < b.gte ? 1 : -1));
  const lt = left[0]?.lt ?? "";
  let after = "";
  for (let range = left.at(-1); range !== undefined; range = left.at(-1)) {
    const limit = 2 * ROWS_PER_SLICE;
    const rows = await scanRows(state, { gte: after < range.gte ? range.gte : `${after} `, lt, limit });
    for (const row of rows) {
      while (row.key >= (left.at(-1)?.lt ?? lt)) left.pop();
      if (row.key >= (left.at(-1)?.gte ?? lt)) yield row;
      after = row.key;
    }
    if (rows.length < limit) return;
  }
}
