import { Table } from "../../../raft/state-machine/table.js";
import type { StateStore } from "../../../raft/storage/state-store.js";

/** A table that uses the state store's keys as its own. */
export function storedUnderKey<Row extends object>(
  state: Pick<StateStore, "get" | "put">,
  capacity: number,
  decode: (bytes: Uint8Array) => Row,
  encode: (row: Row) => Uint8Array,
): Table<Row> {
  const load = (key: string) => {
    const bytes = state.get(key);
    return bytes && decode(bytes);
  };
  return new Table({ capacity, load, store: (key, row) => state.put(key, encode(row)) });
}
