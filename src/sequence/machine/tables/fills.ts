import { StoredFills, StoredSlotIndex } from "../../../generated/folio/sequence/v1/sequence.js";
import type { WireWriter } from "../../../raft/state-machine/protobuf-writer.js";
import { storedUnderKey, type Table } from "../../../raft/state-machine/table.js";
import type { StateStore } from "../../../raft/storage/state-store.js";
import type { Segment, Series } from "../../state/series.js";
import type { Fills } from "../../state/state.js";
import { filledSlotKey, fillsKey, slotKey } from "../codec/row-keys.js";

const SERIES_KEPT = 50;

/** Fills stay decoded in memory and become rows in `flush`: an import changes the same row thousands of times. */
export class FillTable implements Fills {
  readonly #state: Pick<StateStore, "get" | "put">;
  readonly #runs: Table<Segment[]>;
  readonly #writer: WireWriter;

  constructor(state: Pick<StateStore, "get" | "put">, writer: WireWriter) {
    this.#writer = writer;
    this.#state = state;
    this.#runs = storedUnderKey<Segment[]>(
      state,
      SERIES_KEPT,
      (bytes) => StoredFills.decode(bytes).runs,
      (runs) => StoredFills.encode({ runs }, this.#writer).finish(),
    );
  }

  of(series: Series): Segment[] {
    return (series.hasFills ? this.#runs.get(fillsKey(series)) : undefined) ?? [];
  }

  put(series: Series, runs: Segment[]): void {
    this.#runs.put(fillsKey(series), runs);
  }

  index(series: Series, first: number, index: number): void {
    this.#state.put(filledSlotKey(series, first), StoredSlotIndex.encode({ index }, this.#writer).finish());
  }

  isSlotIndexed(series: Series, first: number): boolean {
    return this.#state.get(slotKey(series, first)) !== undefined;
  }

  flush(): void {
    this.#runs.flush();
  }

  clear(): void {
    this.#runs.clear();
  }
}
