import { BinaryReader } from "@bufbuild/protobuf/wire";
import { Client, credentials, type ServiceError } from "@grpc/grpc-js";
import { drawTransaction, encode, type Field, KEY, RANGE_REVISION } from "../../systems/etcd.js";
import { callSize } from "../callers.js";
import type { Request, Result } from "../history.js";
import { ATTEMPT_MS, type CallerStyle, type Connection, withRetries } from "../system.js";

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

const TXN_SUCCEEDED = [2];
/** The protobuf field numbers of responses.response_put.prev_kv.version. */
const TXN_PREVIOUS_VERSION = [3, 2, 2, 4];
/** The field numbers of responses.response_range.kvs.mod_revision. */
const TXN_DOCUMENT_REVISION = [3, 1, 2, 3];
/** The field numbers of kvs.version. */
const RANGE_VERSION = [2, 4];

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
async function attempt(client: Client, request: Request, attemptMs: number): Promise<Result> {
  const { op, sequence, count } = request;
  const deadline = Date.now() + attemptMs;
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
    const response = await invoke(client, "Txn", drawTransaction(sequence, request.document), deadline);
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

/** Reconnects to a restarted node within 100 ms. */
const CHANNEL_OPTIONS = {
  "grpc.initial_reconnect_backoff_ms": 100,
  "grpc.max_reconnect_backoff_ms": 100,
  "grpc.enable_http_proxy": 0,
};

/** @param addresses host:port of nodes 1 to n */
export function connectToEtcd(
  addresses: readonly string[],
  { retries, attemptMs = ATTEMPT_MS }: CallerStyle,
): Connection {
  const clients = addresses.map((address) => new Client(address, credentials.createInsecure(), CHANNEL_OPTIONS));
  return {
    protocol: "grpc",
    call(request, nodes) {
      const at = async (node: number) => ({
        ...(await attempt(clients[node - 1] as Client, request, attemptMs)),
        node,
      });
      return retries ? withRetries(nodes, at) : at(nodes[0] as number);
    },
    close() {
      for (const client of clients) client.close();
    },
  };
}
