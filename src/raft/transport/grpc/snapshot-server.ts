import { status } from "@grpc/grpc-js";
import { invariant } from "../../../lib/assert.js";
import { encodeChunk } from "../codec/frames.js";
import { SNAPSHOTS_SERVED_MAX, TOO_MANY_SNAPSHOTS } from "../snapshot-limits.js";
import type { SnapshotResponse, SnapshotSource } from "../transport.js";
import { endInbound, type SnapshotCall } from "./server.js";
import type { StreamEnd } from "./stream.js";

/** The snapshots that this node is sending. */
export class ServedSnapshots {
  readonly #stallMs: number;
  readonly #open = new Set<ServedSnapshot>();

  /** @param stallMs how long a receiver may leave a chunk untaken */
  constructor(stallMs: number) {
    this.#stallMs = stallMs;
  }

  /** @param request called later. If the receiver has left by the time it responds, its source is still closed */
  serve(call: SnapshotCall, request: (done: (response: SnapshotResponse) => void) => void): void {
    if (this.#open.size >= SNAPSHOTS_SERVED_MAX) {
      endInbound(call, { code: status.RESOURCE_EXHAUSTED, details: TOO_MANY_SNAPSHOTS });
      return;
    }
    const served = new ServedSnapshot({ call, stallMs: this.#stallMs, onDone: () => this.#open.delete(served) });
    this.#open.add(served);
    // Call `request` in a microtask, because grpc-js would swallow its exceptions.
    queueMicrotask(() => request((response) => served.onResponse(response)));
  }

  endAll(end: StreamEnd): void {
    for (const served of [...this.#open]) served.end(end);
  }
}

/** Sends one snapshot, reading each chunk when the previous one has been written. */
class ServedSnapshot {
  readonly #call: SnapshotCall;
  readonly #stallMs: number;
  readonly #onDone: () => void;
  #source: SnapshotSource | undefined;
  #stalled: NodeJS.Timeout | undefined;
  #isDone = false;

  constructor(options: { readonly call: SnapshotCall; readonly stallMs: number; readonly onDone: () => void }) {
    this.#call = options.call;
    this.#stallMs = options.stallMs;
    this.#onDone = options.onDone;
    this.#call.on("cancelled", () => this.#finish());
    this.#call.on("close", () => this.#finish());
  }

  onResponse(response: SnapshotResponse): void {
    invariant(this.#source === undefined, "a snapshot request must get only one response");
    if ("refusal" in response) {
      this.end({ code: status.FAILED_PRECONDITION, details: response.refusal });
      return;
    }
    this.#source = response.source;
    // The caller left while the snapshot was being prepared.
    if (this.#isDone) response.source.close();
    else this.#readNext(response.source);
  }

  /** Aborts the transfer and tells the receiver why. */
  end(end: StreamEnd): void {
    if (this.#isDone) return;
    endInbound(this.#call, end);
    this.#finish();
  }

  #readNext(source: SnapshotSource): void {
    if (this.#isDone) return;
    let hasResponded = false;
    source.next((failure, chunk) => {
      invariant(!hasResponded, "a snapshot source must respond only once per read");
      hasResponded = true;
      if (this.#isDone) return;
      if (failure !== undefined) this.end({ code: status.ABORTED, details: failure.message });
      else if (chunk !== undefined) this.#write(source, chunk);
      else {
        this.#call.end();
        this.#finish();
      }
    });
  }

  /** A write completes when the receiver's flow-control window admits it, so unread data stays in the source. */
  #write(source: SnapshotSource, chunk: Uint8Array): void {
    const details = `the receiver read nothing for ${this.#stallMs} ms`;
    this.#stalled = setTimeout(() => this.end({ code: status.DEADLINE_EXCEEDED, details }), this.#stallMs);
    this.#call.write(encodeChunk(chunk), (error: Error | null | undefined) => {
      clearTimeout(this.#stalled);
      // A failed write also ends the call, whose handlers clean up.
      if (!error) queueMicrotask(() => this.#readNext(source));
    });
  }

  #finish(): void {
    if (this.#isDone) return;
    this.#isDone = true;
    clearTimeout(this.#stalled);
    this.#onDone();
    this.#source?.close();
  }
}
