import type { Client, ClientReadableStream, Metadata } from "@grpc/grpc-js";
import { invariant } from "../../../lib/assert.js";
import { errorText } from "../../../lib/thrown.js";
import type { LogIndex, NodeId } from "../../core/types.js";
import { decodeChunk, encodeFetch } from "../codec/frames.js";
import { FETCH_OPTIONS, identify, identityOf, PEER_SERVICE } from "../protocol.js";
import { snapshotFailure } from "../snapshot-limits.js";
import type { SnapshotFetch, SnapshotSink } from "../transport.js";
import type { PeerSecurity } from "./tls.js";

export interface GrpcSnapshotFetchOptions {
  readonly self: NodeId;
  readonly from: NodeId;
  /** host:port */
  readonly address: string;
  readonly security: PeerSecurity;
  /** The snapshot must include this entry. */
  readonly least: LogIndex;
  readonly sink: SnapshotSink;
  /** How long to wait for the connection, and for each chunk. */
  readonly idleMs: number;
  /** Called when the fetch ends without `cancel`, before the sink is told. */
  readonly onDone: (fetch: GrpcSnapshotFetch) => void;
}

/**
 * Downloads a snapshot over its own channel, so that no Raft message waits behind it. The sink is called in separate
 * microtasks, because grpc-js would swallow its exceptions.
 */
export class GrpcSnapshotFetch implements SnapshotFetch {
  readonly #options: GrpcSnapshotFetchOptions;
  readonly #client: Client;
  readonly #call: ClientReadableStream<Buffer>;
  #idle: NodeJS.Timeout | undefined;
  /** The sink hasn't taken the last chunk yet. */
  #isHeld = false;
  /** The sender has ended the stream. */
  #isEnded = false;
  #isDone = false;
  #hasResponded = false;

  constructor(options: GrpcSnapshotFetchOptions) {
    this.#options = options;
    const { self, from, address, security, least } = options;
    const { path, requestSerialize, responseDeserialize } = PEER_SERVICE.fetchSnapshot;
    this.#client = security.open(address, FETCH_OPTIONS, from);
    this.#call = this.#client.makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      encodeFetch(least),
      identify(self),
    );
    this.#call.on("error", (error: Error) => this.#end(error.message));
    this.#call.on("metadata", (metadata: Metadata) => this.#checkResponder(metadata));
    this.#call.on("data", (bytes: Buffer) => this.#read(bytes));
    // "end" follows an error, or an orderly close by the sender.
    this.#call.on("end", () => this.#finish());
    this.#await();
  }

  cancel(): void {
    if (this.#isDone) return;
    this.#isDone = true;
    clearTimeout(this.#idle);
    this.#call.cancel();
    this.#client.close();
  }

  #checkResponder(metadata: Metadata): void {
    const responder = identityOf(metadata);
    const { from, address, security } = this.#options;
    this.#hasResponded = true;
    // While a cluster switches to TLS, the result decides whether the next connection to this address uses it.
    security.tried(address, true);
    if (responder !== from) this.#end(`${address} identifies itself as node ${responder ?? "(no id)"}`);
  }

  /** Starts the timeout for the next chunk. */
  #await(): void {
    const { idleMs } = this.#options;
    this.#idle = setTimeout(() => this.#end(`no data received for ${idleMs} ms`), idleMs);
  }

  #read(bytes: Buffer): void {
    if (this.#isDone) return;
    this.#call.pause();
    clearTimeout(this.#idle);
    const chunk = this.#decode(bytes);
    if (chunk === undefined) return;
    this.#isHeld = true;
    queueMicrotask(() => {
      if (!this.#isDone) this.#options.sink.chunk(chunk, this.#takenOnce());
    });
  }

  #takenOnce(): () => void {
    let isTaken = false;
    return () => {
      invariant(!isTaken, "a chunk must be acknowledged only once");
      isTaken = true;
      this.#isHeld = false;
      if (this.#isDone) return;
      if (this.#isEnded) {
        this.#end(undefined);
        return;
      }
      this.#await();
      this.#call.resume();
    };
  }

  /** grpc-js ends even a paused stream right after its last chunk, which the sink may not have taken yet. */
  #finish(): void {
    this.#isEnded = true;
    if (!this.#isHeld) this.#end(undefined);
  }

  #decode(bytes: Buffer): Uint8Array | undefined {
    try {
      return decodeChunk(bytes);
    } catch (error) {
      this.#end(`malformed chunk: ${errorText(error)}`);
      return undefined;
    }
  }

  #end(reason: string | undefined): void {
    if (this.#isDone) return;
    this.cancel();
    const { from, address, security, sink, onDone } = this.#options;
    if (!this.#hasResponded) security.tried(address, false);
    onDone(this);
    queueMicrotask(() => sink.ended(reason === undefined ? undefined : snapshotFailure(from, reason)));
  }
}
