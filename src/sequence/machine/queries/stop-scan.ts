import { eachRow, type StateStore } from "../../../raft/machine.js";
import type { CommandContext } from "../../apply-context.js";
import { daysFromCivil } from "../../definition/civil-date.js";
import { dayOfPeriod, periodEndDays } from "../../definition/period.js";
import { EMPTY_SCOPE } from "../../definition/template/template.js";
import { localDate } from "../../definition/time-zone.js";
import { standingOf } from "../../draws/next-draw.js";
import { isNear, type Limit, mayStop, rangeLimit, urgency, validityLimit } from "../../draws/stops.js";
import type { Found } from "../../query.js";
import { scopeValuesOf } from "../../state/series-identity.js";
import { localName, tenantOf } from "../../tenants.js";
import type { Pause } from "../audit/reader.js";
import { definitionRange, type SeriesRef, seriesRangeFrom } from "../codec/row-keys.js";
import { seriesOfRow } from "../codec/rows.js";
import { scratchOver } from "../dry-run.js";
import { SequenceTables } from "../tables/tables.js";
import { SharedZones } from "../tables/zone-cache.js";

/** The node's thread is free again after this many sequences or series. */
const ROWS_PER_SLICE = 100;
const SLICES_PER_CALL = 10;
const NEAR_MAX = 1000;
/** Each name becomes a label of a metric. */
const NAMES_MAX = 100;

type Result = Omit<Found<"stops">, "kind" | "isScanning">;

/**
 * Looks at every sequence and counter for limits, again and again. Each call does a bounded share of that, and answers
 * from the last finished scan. So a small cluster's answer is always fresh, and no caller waits for a large one's.
 */
export class StopScan {
  readonly #state: StateStore;
  readonly #tables: SequenceTables;
  readonly #pause: Pause;
  #latest: Result = { time: undefined, near: [], isComplete: false, nearestByName: [] };
  #running: Scan | undefined;
  #advancing: Promise<void> | undefined;

  /** @param pause the node's own: callers share a scan, so none of them may cancel it */
  constructor(state: StateStore, tables: SequenceTables, pause: Pause) {
    this.#state = state;
    this.#tables = tables;
    this.#pause = pause;
  }

  async read(context: CommandContext): Promise<Found<"stops">> {
    this.#advancing ??= this.#advance(context).finally(() => {
      this.#advancing = undefined;
    });
    await this.#advancing;
    return { kind: "stops", isScanning: this.#running !== undefined, ...this.#latest };
  }

  async #advance(context: CommandContext): Promise<void> {
    const scan = this.#running ?? new Scan(this.#state, this.#tables, context);
    // If a slice throws, the next call starts over.
    this.#running = undefined;
    for (let slice = 0; slice < SLICES_PER_CALL; slice++) {
      if ((await scan.slices.next()).done === true) {
        this.#latest = scan.result();
        return;
      }
      await this.#pause();
    }
    this.#running = scan;
  }
}

class Scan {
  readonly slices = this.#walk();
  readonly #state: StateStore;
  readonly #tables: SequenceTables;
  readonly #context: CommandContext;
  readonly #near = new MostUrgent(NEAR_MAX);
  readonly #byName = { range: new MostUrgent(NAMES_MAX), validity: new MostUrgent(NAMES_MAX) };
  #nearCount = 0;

  constructor(state: StateStore, tables: SequenceTables, context: CommandContext) {
    this.#state = state;
    this.#tables = tables;
    this.#context = context;
  }

  result(): Result {
    return {
      time: this.#context.time,
      near: this.#near.list(),
      isComplete: this.#nearCount <= NEAR_MAX,
      nearestByName: [...this.#byName.range.list(), ...this.#byName.validity.list()],
    };
  }

  async *#walk(): AsyncGenerator<void, void, undefined> {
    const zones = new SharedZones();
    const prefixes: string[] = [];
    let rows = 0;
    for await (const { value } of eachRow(this.#state, definitionRange(""))) {
      const definition = zones.decode(value);
      if (mayStop(definition, localDate(this.#context.time, definition.zoneTransitions)))
        prefixes.push(definition.prefix);
      if (++rows % ROWS_PER_SLICE !== 0) continue;
      yield* this.#walkSeries(this.#checkSequences(prefixes.splice(0)));
      yield;
    }
    yield* this.#walkSeries(this.#checkSequences(prefixes));
  }

  async *#walkSeries(sequences: readonly Omit<SeriesRef, "scopeKey">[]): AsyncGenerator<void, void, undefined> {
    const series: SeriesRef[] = [];
    for (const { prefix, period } of sequences) {
      for await (const row of eachRow(this.#state, seriesRangeFrom(prefix, period))) {
        if (series.push(seriesOfRow(row)) < ROWS_PER_SLICE) continue;
        this.#checkSeries(series.splice(0));
        yield;
      }
    }
    this.#checkSeries(series);
  }

  /** The current rows, until the next `await`. They have their own caches, so that a scan evicts no busy sequence. */
  #view(): SequenceTables {
    this.#tables.writeBack();
    return new SequenceTables(scratchOver(this.#state));
  }

  /** @returns the sequences that have more counters than today's unscoped one, with their current periods */
  #checkSequences(prefixes: readonly string[]): Omit<SeriesRef, "scopeKey">[] {
    if (prefixes.length === 0) return [];
    const tables = this.#view();
    return prefixes.flatMap((prefix) => {
      const sequence = tables.sequence(prefix);
      if (sequence === undefined || tables.isSuspended(tenantOf(prefix))) return [];
      const { definition, ledger } = sequence;
      const today = localDate(this.#context.time, definition.zoneTransitions);
      const standing = standingOf(tables, { sequence, scope: EMPTY_SCOPE }, this.#context);
      this.#note(validityLimit(definition, today));
      this.#note(rangeLimit(definition, standing, { laterPeriod: "", scopeKey: "" }));
      const hasMore = definition.scope !== "global" || ledger.latestDay > periodEndDays(today, definition);
      return hasMore ? [{ prefix, period: standing.period }] : [];
    });
  }

  #checkSeries(series: readonly SeriesRef[]): void {
    if (series.length === 0) return;
    const tables = this.#view();
    for (const { prefix, period, scopeKey } of series) {
      const sequence = tables.sequence(prefix);
      if (sequence === undefined) continue;
      const { definition } = sequence;
      const scope = scopeValuesOf(definition.scope, scopeKey);
      if (scope === undefined) continue;
      const first = dayOfPeriod(period, definition);
      const today = localDate(this.#context.time, definition.zoneTransitions);
      const isLater = first !== undefined && daysFromCivil(first) > daysFromCivil(today);
      if (!isLater && scopeKey === "") continue;
      const standing = standingOf(tables, { sequence, scope, date: isLater ? first : today }, this.#context);
      // The row may be from an earlier reset rule, or from a deleted sequence of this name.
      if (standing.period !== period || standing.series === undefined) continue;
      this.#note(rangeLimit(definition, standing, { laterPeriod: isLater ? period : "", scopeKey }));
    }
  }

  #note(limit: Limit | undefined): void {
    if (limit === undefined) return;
    this.#byName[limit.kind].add(localName(limit.definition.prefix), limit);
    if (isNear(limit)) this.#near.add(String(this.#nearCount++), limit);
  }
}

/** Keeps the most urgent limit of each key, for the most urgent keys. */
class MostUrgent {
  readonly #keysMax: number;
  #limits = new Map<string, Limit>();

  constructor(keysMax: number) {
    this.#keysMax = keysMax;
  }

  add(key: string, limit: Limit): void {
    const known = this.#limits.get(key);
    if (known === undefined || urgency(limit) > urgency(known)) this.#limits.set(key, limit);
    if (this.#limits.size >= 2 * this.#keysMax) this.#limits = new Map(this.#ranked());
  }

  list(): Limit[] {
    return this.#ranked().map(([, limit]) => limit);
  }

  #ranked(): [string, Limit][] {
    return [...this.#limits].sort(([, a], [, b]) => urgency(b) - urgency(a)).slice(0, this.#keysMax);
  }
}
