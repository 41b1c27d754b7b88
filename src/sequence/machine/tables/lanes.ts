import { StoredMemo } from "../../../generated/folio/sequence/v1/sequence.js";
import { invariant } from "../../../lib/assert.js";
import type { WireWriter } from "../../../raft/state-machine/protobuf-writer.js";
import { Table } from "../../../raft/state-machine/table.js";
import type { StateStore } from "../../../raft/storage/state-store.js";
import type { Lane } from "../../state/idempotency-record.js";
import { keyedDrawKey } from "../codec/row-keys.js";
import { decodeIdempotencyRecord, encodeIdempotencyRecord } from "../codec/rows.js";

const LANES_KEPT = 10_000;

/** Lanes stay decoded, so a busy one costs a row for each checkpoint instead of each draw. */
export class LaneTable extends Table<Lane> {
  constructor(state: Pick<StateStore, "get" | "put">, writer: WireWriter) {
    super({
      capacity: LANES_KEPT,
      load: (id) => {
        const bytes = state.get(rowKey(id));
        return bytes && decodeLane(id, bytes);
      },
      store: (id, { memo, newest }) => state.put(rowKey(id), encodeIdempotencyRecord(memo, writer, newest)),
    });
  }
}

/** Among the other keys, so that the same sweep deletes it. */
function rowKey(id: string): string {
  const space = id.indexOf(" ");
  return keyedDrawKey({ prefix: "", operation: "lane", principal: id.slice(space + 1), key: id.slice(0, space) });
}

function decodeLane(id: string, bytes: Uint8Array): Lane {
  const { newest } = StoredMemo.decode(bytes);
  invariant(newest !== undefined, "a stored lane has a turn");
  return { id, newest, memo: decodeIdempotencyRecord(bytes) };
}
