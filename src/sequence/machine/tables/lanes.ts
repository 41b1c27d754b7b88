import { StoredMemo } from "../../../generated/folio/sequence/v1/sequence.js";
import { invariant } from "../../../lib/assert.js";
import type { WireWriter } from "../../../lib/protobuf-writer.js";
import { type StateStore, Table } from "../../../raft/machine.js";
import type { Lane } from "../../state/idempotency-record.js";
import { keyedDrawKey } from "../codec/row-keys.js";
import { decodeIdempotencyRecord, encodeIdempotencyRecord } from "../codec/rows.js";

const LANES_KEPT = 10_000;

/** Lanes stay decoded, so a busy one costs a row for each flush instead of each draw. */
export class LaneTable extends Table<Lane> {
  constructor(state: Pick<StateStore, "get" | "put">, writer: WireWriter) {
    super({
      capacity: LANES_KEPT,
      load: (id) => {
        const bytes = state.get(rowKey(id));
        return bytes && decodeLane(id, bytes);
      },
      store: (id, { record, newest }) => state.put(rowKey(id), encodeIdempotencyRecord(record, writer, newest)),
    });
  }
}

/** A lane's row is stored among the idempotency keys, so that their sweep also deletes expired lanes. */
function rowKey(id: string): string {
  const space = id.indexOf(" ");
  return keyedDrawKey({ prefix: "", operation: "lane", principal: id.slice(space + 1), key: id.slice(0, space) });
}

function decodeLane(id: string, bytes: Uint8Array): Lane {
  const { newest } = StoredMemo.decode(bytes);
  invariant(newest !== undefined, "a stored idempotency lane must have at least one entry");
  return { id, newest, record: decodeIdempotencyRecord(bytes) };
}
