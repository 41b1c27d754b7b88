import type { WireWriter } from "../../../raft/state-machine/protobuf-writer.js";
import { Table } from "../../../raft/state-machine/table.js";
import type { StateStore } from "../../../raft/storage/state-store.js";
import type { Sequence } from "../../state/ledger.js";
import type { Series } from "../../state/series.js";
import { type SeriesPlace, seriesKey } from "../codec/row-keys.js";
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
  get(sequence: Sequence | undefined, place: SeriesPlace): Series | undefined {
    const series = sequence?.series;
    const isBeside = series !== undefined && series.period === place.period && series.scopeKey === place.scopeKey;
    return isBeside ? series : this.#others.get(pathOf(place));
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

  flush(): void {
    this.#others.flush();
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

/** Neither prefix nor period holds a slash, so the last part may. */
function pathOf({ prefix, period, scopeKey }: SeriesPlace): string {
  return `${prefix}/${period}/${scopeKey}`;
}
