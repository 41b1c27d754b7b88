import { eachRow } from "../../../raft/state-machine/row-scan.js";
import type { StateStore } from "../../../raft/storage/state-store.js";
import { definitionRange, formerRange, prefixOfKey } from "../codec/row-keys.js";
import type { SequenceTables } from "./tables.js";

const PREFIXES_PER_SLICE = 100;

/** The prefixes of all existing and deleted sequences, each once. */
export async function* eachPrefix(
  state: StateStore,
  tables: SequenceTables,
  pause: () => Promise<void>,
): AsyncGenerator<string> {
  for (const range of [definitionRange, formerRange]) {
    for await (const { key } of eachRow(state, { ...range(""), limit: PREFIXES_PER_SLICE }, pause)) {
      const prefix = prefixOfKey(key);
      if (range === definitionRange || tables.sequence(prefix) === undefined) yield prefix;
    }
  }
}
