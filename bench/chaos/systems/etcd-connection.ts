import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { Client, credentials, type ServiceError } from "@grpc/grpc-js";
import { callSize } from "../callers.js";
import type { Request, Result } from "../history.js";
import { ATTEMPT_MS, type Connection, withRetries } from "../system.js";

/** A protobuf field by its number. The numbers here are those of etcd's rpc.proto and kv.proto. */
type Field = readonly [number, string | number | readonly Field[]];

function encode(fields: readonly Field[]): Uint8Array {
  const writer = new BinaryWriter();
  for (const [number, value] of fields) {
    if (typeof value === "number") writer.tag(number, WireType.Varint).int64(value);
    else
      writer
        .tag(number, WireType.LengthDelimited)
        .bytes(typeof value === "string" ? Buffer.from(value) : encode(value));
  }
  return writer.finish();
}

/** The integer at a path of field numbers, following the first of repeated fields; 0 if it is absent. */
function readInteger(message: Uint8Array, [wanted, ...rest]: readonly number[]): number {
  const reader = new BinaryReader(message);
  while (reader.pos < reader.len) {
    const [number, type] = reader.tag();
    if (number === wanted) return rest.length === 0 ? Number(reader.int64()) : readInteger(reader.bytes(), rest);
    reader.skip(type);
  }
  return 0;
}

const TXN = { compare: 1, success: 2, failure: 3 } as const;
const COMPARE = { key: 3, version: 4 } as const;
const OPERATION = { range: 1, put: 2 } as const;
const [KEY, PUT_PREV_KV, RANGE_REVISION] = [1, 4, 4];

const TXN_SUCCEEDED = [2];
/** responses, response_put, prev_kv, version */
const TXN_PREVIOUS_VERSION = [3, 2, 2, 4];
/** responses, response_range, kvs, mod_revision */
const TXN_DOCUMENT_REVISION = [3, 1, 2, 3];
/** kvs, version */
const RANGE_VERSION = [2, 4];

/** Raises the version of the sequence's key and records the document, unless the document is already there. */
function drawTransaction({ sequence, document }: Request): Field[] {
  const key = `${sequence}/${document}`;
  const documentKey: Field = [KEY, key];
  const isNew: Field[] = [
    [COMPARE.key, key],
    [COMPARE.version, 0],
  ];
  const raise: Field[] = [
    [KEY, sequence],
    [PUT_PREV_KV, 1],
  ];
  return [
    [TXN.compare, isNew],
    [TXN.success, [[OPERATION.put, raise]]],
    [TXN.success, [[OPERATION.put, [documentKey]]]],
    [TXN.failure, [[OPERATION.range, [documentKey]]]],
  ];
}

function invoke(client: Client, method: string, request: readonly Field[], deadline: number): Promise<Buffer> {
  const same = (bytes: Buffer) => bytes;
  return new Promise((resolve, reject) => {
    const done = (error: ServiceError | null, response?: Buffer) =>
      response === undefined ? reject(error) : resolve(response);
    client.makeUnaryRequest(`/etcdserverpb.KV/${method}`, same, same, Buffer.from(encode(request)), { deadline }, done);
  });
}

/**
 * Numbers a document as safely as Folio does. The counter is the version of the sequence's key, and a retry reads that version
 * as of the revision that recorded its document. A batch takes one version and multiplies it by its size.
 */
async function attempt(client: Client, request: Request): Promise<Result> {
  const { op, sequence, count } = request;
  const deadline = Date.now() + ATTEMPT_MS;
  const versionAt = async (revision: number) =>
    readInteger(
      await invoke(
        client,
        "Range",
        [
          [KEY, sequence],
          [RANGE_REVISION, revision],
        ],
        deadline,
      ),
      RANGE_VERSION,
    );
  const draw = async () => {
    const response = await invoke(client, "Txn", drawTransaction(request), deadline);
    if (readInteger(response, TXN_SUCCEEDED) === 1) return readInteger(response, TXN_PREVIOUS_VERSION) + 1;
    return versionAt(readInteger(response, TXN_DOCUMENT_REVISION));
  };
  try {
    const last = (await (op === "read" ? versionAt(0) : draw())) * callSize(sequence);
    return { outcome: "ok", first: op === "read" ? last : last - count + 1, last };
  } catch (error) {
    // etcd's own errors don't say whether a proposal can still be committed.
    const { details = String(error) } = error as Partial<ServiceError>;
    return { outcome: details.startsWith("No connection established") ? "failed" : "unknown", error: details };
  }
}

/** A node that is back is called again within a tenth of a second. */
const CHANNEL_OPTIONS = {
  "grpc.initial_reconnect_backoff_ms": 100,
  "grpc.max_reconnect_backoff_ms": 100,
  "grpc.enable_http_proxy": 0,
};

/** @param addresses host:port of nodes 1 to n */
export function connectToEtcd(addresses: readonly string[], retries: boolean): Connection {
  const clients = addresses.map((address) => new Client(address, credentials.createInsecure(), CHANNEL_OPTIONS));
  return {
    protocol: "grpc",
    call(request, nodes) {
      const at = (node: number) => attempt(clients[node - 1] as Client, request);
      return retries ? withRetries(nodes, at) : at(nodes[0] as number);
    },
    close() {
      for (const client of clients) client.close();
    },
  };
}
