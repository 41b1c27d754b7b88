import {
  StoredCorrectedDate,
  StoredFills,
  StoredSkippedDays,
  StoredSlotIndex,
} from "../../../generated/folio/sequence/v1/sequence.js";
import type { WireWriter } from "../../../lib/protobuf-writer.js";
import { type StateStore, storedUnderKey, Table } from "../../../raft/machine.js";
import type { Sequence } from "../../state/ledger.js";
import type { Run, Series, SeriesRef } from "../../state/series.js";
import type { CorrectedDate, SkippedDay, SlotDates } from "../../state/slot-mark.js";
import type { Fills } from "../../state/state.js";
import { correctedDateKey, filledSlotKey, fillsKey, seriesKey, skippedDaysKey, slotKey } from "../codec/row-keys.js";
import { decodeSeries, encodeSeries } from "../codec/rows.js";

/**
 * Caches decoded series. Most sequences have one unscoped series at a time. That one is kept on its sequence and stored
 * with it, so a draw needs no lookup among hundreds of thousands. All others are in a table.
 */
export class SeriesTable {
  readonly #state: Pick<StateStore, "get" | "put">;
  readonly #sequences: Pick<Table<Sequence>, "get" | "put">;
  readonly #others: Table<Series>;
  readonly #writer: WireWriter;

  constructor(
    state: Pick<StateStore, "get" | "put">,
    sequences: Pick<Table<Sequence>, "get" | "put">,
    capacity: number,
    writer: WireWriter,
  ) {
    this.#writer = writer;
    this.#state = state;
    this.#sequences = sequences;
    this.#others = new Table({
      capacity,
      load: (path) => this.#load(path),
      store: (_path, series) => this.store(series),
    });
  }

  /** @param sequence undefined if it doesn't exist */
  get(sequence: Sequence | undefined, place: SeriesRef): Series | undefined {
    const series = sequence?.series;
    const isOnSequence = series !== undefined && series.period === place.period && series.scopeKey === place.scopeKey;
    return isOnSequence ? series : this.#others.get(pathOf(place));
  }

  /** Stores a new or changed series. */
  put(series: Series): void {
    const sequence = series.scopeKey === "" ? this.#sequences.get(series.prefix) : undefined;
    if (sequence === undefined) {
      this.#others.put(pathOf(series), series);
      return;
    }
    if (sequence.series !== series) {
      this.setApart(sequence);
      // A series is cached in one place only.
      this.#others.remove(pathOf(series));
      sequence.series = series;
    }
    this.#sequences.put(series.prefix, sequence);
  }

  /** Moves the sequence's own series to the table. */
  setApart(sequence: Sequence): void {
    if (sequence.series !== undefined) this.#others.put(pathOf(sequence.series), sequence.series);
    sequence.series = undefined;
  }

  store(series: Series): void {
    this.#state.put(seriesKey(series), encodeSeries(series, this.#writer));
  }

  writeBack(): void {
    this.#others.writeBack();
  }

  clear(): void {
    this.#others.clear();
  }

  #load(path: string): Series | undefined {
    const [prefix = "", period = "", ...scope] = path.split("/");
    const key = { prefix, period, scopeKey: scope.join("/") };
    const bytes = this.#state.get(seriesKey(key));
    return bytes && decodeSeries(key, bytes);
  }
}

/** Prefixes and periods contain no slash, so only the last part can. */
function pathOf({ prefix, period, scopeKey }: SeriesRef): string {
  return `${prefix}/${period}/${scopeKey}`;
}

/** How many series each of the two tables below caches. */
const SERIES_KEPT = 50;

/** Stores the days that slots count for. Skipped days become rows in `writeBack`: an import changes the same row thousands of times. */
export class DateTable implements SlotDates {
  #touched: (number | undefined)[] = [];
  readonly #state: Pick<StateStore, "get" | "put">;
  readonly #skipped: Table<SkippedDay[]>;

  constructor(state: Pick<StateStore, "get" | "put">) {
    this.#state = state;
    this.#skipped = storedUnderKey<SkippedDay[]>(
      state,
      SERIES_KEPT,
      (bytes) => StoredSkippedDays.decode(bytes).ranges.map((range) => ({ ...range, step: 1 })),
      (ranges) => StoredSkippedDays.encode({ ranges }).finish(),
    );
  }

  /**
   * Notes that the current command changes slots dated on this day, so that the report of that day's period finds it.
   */
  touch(day: number | undefined): void {
    this.#touched.push(day);
  }

  /** Returns the days whose slots the current command changed, and forgets them. */
  takeTouched(): readonly (number | undefined)[] {
    const touched = this.#touched;
    this.#touched = [];
    return touched;
  }

  corrected(series: Series, counter: number): CorrectedDate | undefined {
    const bytes = this.#state.get(correctedDateKey(series, counter));
    if (bytes === undefined) return undefined;
    const { day, index, ordinal } = StoredCorrectedDate.decode(bytes);
    return { day, drawnBy: { index, ordinal } };
  }

  putCorrected(series: Series, counter: number, { day, drawnBy }: CorrectedDate): void {
    this.#state.put(correctedDateKey(series, counter), StoredCorrectedDate.encode({ day, ...drawnBy }).finish());
  }

  skipped(series: Series): SkippedDay[] {
    return this.#skipped.get(skippedDaysKey(series)) ?? [];
  }

  putSkipped(series: Series, ranges: SkippedDay[]): void {
    this.#skipped.put(skippedDaysKey(series), ranges);
  }

  writeBack(): void {
    this.#skipped.writeBack();
  }

  clear(): void {
    this.#skipped.clear();
    this.#touched = [];
  }
}

/** Fills stay decoded in memory and become rows in `writeBack`: an import changes the same row thousands of times. */
export class FillTable implements Fills {
  readonly #state: Pick<StateStore, "get" | "put">;
  readonly #runs: Table<Run[]>;
  readonly #writer: WireWriter;

  constructor(state: Pick<StateStore, "get" | "put">, writer: WireWriter) {
    this.#writer = writer;
    this.#state = state;
    this.#runs = storedUnderKey<Run[]>(
      state,
      SERIES_KEPT,
      (bytes) => StoredFills.decode(bytes).runs,
      (runs) => StoredFills.encode({ runs }, this.#writer).finish(),
    );
  }

  of(series: Series): Run[] {
    return (series.hasFills ? this.#runs.get(fillsKey(series)) : undefined) ?? [];
  }

  put(series: Series, runs: Run[]): void {
    this.#runs.put(fillsKey(series), runs);
  }

  index(series: Series, first: number, index: number): void {
    this.#state.put(filledSlotKey(series, first), StoredSlotIndex.encode({ index }, this.#writer).finish());
  }

  isSlotIndexed(series: Series, first: number): boolean {
    return this.#state.get(slotKey(series, first)) !== undefined;
  }

  /**
   * Whether an entry drew or skipped slots starting at `first`, and the DateTable may lack the skipped ones. False if
   * the index row has `isDated`, by which a reset says that it stored them there.
   */
  mayBeUndated(series: Series, first: number): boolean {
    const bytes = this.#state.get(slotKey(series, first));
    return bytes !== undefined && StoredSlotIndex.decode(bytes).isDated !== true;
  }

  writeBack(): void {
    this.#runs.writeBack();
  }

  clear(): void {
    this.#runs.clear();
  }
}
