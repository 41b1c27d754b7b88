import { propertiesOf } from "../../lib/properties.js";
import type { NumberRange } from "../../sequence/public/requests.js";

/** One parsed line of an export. */
export type ExportedRecord = Readonly<Record<string, unknown>>;

/** The counters that an export covers in one series. */
export interface Account {
  readonly period: string;
  readonly scopeKey: string;
  readonly epoch: number;
  readonly first: number;
  readonly last: number;
  /** Numbers that no record accounts for. */
  readonly missing: readonly NumberRange[];
}

interface Series {
  readonly period: string;
  readonly scopeKey: string;
  readonly epoch: number;
  first: number | undefined;
  /** The counter's current value. */
  reached: number | undefined;
  readonly missing: NumberRange[];
  /** The number of definition changes when the counter last moved. */
  changes: number;
  /** The number of definition changes at the last draw. Imports don't count. */
  drawnChanges?: number;
  /** Whether its latest numbers came from an import. */
  wasImported?: boolean;
}

/** Tracks a sequence's counters through an export to find missing numbers. */
export class CompletenessCheck {
  readonly #series = new Map<string, Series>();
  readonly #isPart: boolean;
  #changes = 0;
  /** The highest counter since the first reset, and what that was at the last change of the definition. */
  #reset = -1;
  #carried = -1;

  /** @param isPart whether the export may lack the sequence's first records */
  constructor(isPart: boolean) {
    this.#isPart = isPart;
  }

  /**
   * Follows one record. Numbers are issued by a draw, an import ("takenOver"), a reservation, or the confirmation of a
   * reservation that only draws its numbers when it is confirmed (`drawn`).
   */
  read(record: ExportedRecord): void {
    const { kind } = record;
    // A changed definition may skip ahead to avoid issuing a number twice.
    if (kind === "configured") {
      this.#changes++;
      this.#carried = this.#reset;
    }
    if (kind === "reset") this.#reset = Math.max(this.#reset, Number(record["new_value"]));
    if (kind === "reset") this.#skipTo(this.#getSeries(record), record, Number(record["new_value"]));
    if (kind !== "reset" && record["skipped"] !== undefined && record["filled"] !== true) {
      // An import skipped numbers that the old system never issued, or a draw skipped a safety distance or an unfinished import.
      const last = parseRanges([record["skipped"]])[0]?.last;
      if (last !== undefined) this.#skipTo(this.#getSeries(record), record, last);
    }
    // A fill imports numbers below the counter. If a partial export begins with one, don't take it as the counter's
    // value.
    if (record["filled"] === true && this.#getSeries(record).reached === undefined) return;
    if (
      kind === "drawn" ||
      kind === "takenOver" ||
      kind === "reserved" ||
      (kind === "confirmed" && record["drawn"] === true)
    ) {
      // The record's `ranges` has all numbers that it issued, and `reused` those that had been released before. Only
      // new numbers advance the counter, and they are higher than any reused one. For example, with the counter at 9, a
      // draw may reuse 3 and add 10. So ignore each range that ends at or below the highest reused number.
      const highestReused = parseRanges(record["reused"]).at(-1)?.last ?? -1;
      const fresh = parseRanges(record["ranges"]).filter(({ last }) => last > highestReused);
      for (const range of fresh) this.#draw(record, range);
    }
  }

  report(): readonly Account[] {
    return [...this.#series.values()].flatMap(({ period, scopeKey, epoch, first, reached, missing }) =>
      first === undefined || reached === undefined ? [] : [{ period, scopeKey, epoch, first, last: reached, missing }],
    );
  }

  #getSeries(record: ExportedRecord): Series {
    // A record leaves out the fields that have their default value.
    const [period, scopeKey] = [String(record["period"] ?? ""), String(record["scope_key"] ?? "")];
    const epoch = Number(record["epoch"] ?? 0);
    const key = JSON.stringify([period, scopeKey, epoch]);
    const found = this.#series.get(key);
    if (found !== undefined) return found;
    const series = {
      period,
      scopeKey,
      epoch,
      first: undefined,
      reached: undefined,
      missing: [],
      changes: this.#changes,
    };
    this.#series.set(key, series);
    return series;
  }

  #skipTo(series: Series, record: ExportedRecord, reached: number): void {
    const skipped = parseRanges([record["skipped"]])[0];
    series.first ??= skipped?.first;
    series.reached = reached;
    series.changes = this.#changes;
  }

  #draw(record: ExportedRecord, { first, last }: NumberRange): void {
    const [series, step] = [this.#getSeries(record), Number(record["step"] ?? 1)];
    const { reached } = series;
    // A draw can include released numbers, which were already counted.
    if (reached !== undefined && last <= reached) return;
    const isImport = record["kind"] === "takenOver";
    // An import can stay below a counter that the change carried over, so the jump only comes with the first draw.
    // A partial export may begin after the reset, so it can't tell how high that counter is.
    const carried = this.#isPart && series.wasImported && !isImport ? Number.POSITIVE_INFINITY : this.#carried;
    const isCarried = series.drawnChanges !== this.#changes && first - step <= carried;
    // Numbers are missing if the draw leaves a hole, unless the definition has changed since the counter last moved.
    if (reached !== undefined && first > reached + step && series.changes === this.#changes && !isCarried) {
      series.missing.push({ first: reached + step, last: first - step });
    }
    if (this.#reset >= 0) this.#reset = Math.max(this.#reset, last);
    series.wasImported = isImport;
    if (!isImport) series.drawnChanges = this.#changes;
    series.first ??= first;
    series.reached = last;
    series.changes = this.#changes;
  }
}

function parseRanges(value: unknown): readonly NumberRange[] {
  const listed: readonly unknown[] = Array.isArray(value) ? value : [];
  return listed.flatMap((range) => {
    const { first_counter: first, last_counter: last } = propertiesOf(range);
    return typeof first === "number" && typeof last === "number" ? [{ first, last }] : [];
  });
}
