import { status } from "@grpc/grpc-js";
import { invariant } from "../../../lib/assert.js";
import { encodeChunk } from "../codec/frames.js";
import { SNAPSHOTS_SERVED_MAX, TOO_MANY_SNAPSHOTS } from "../snapshot-limits.js";
import type { SnapshotAnswer, SnapshotSource } from "../transport.js";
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
  serve(call: SnapshotCall, request: (done: (answer: SnapshotAnswer) => void) => void): void {
    if (this.#open.size >= SNAPSHOTS_SERVED_MAX) {
      endInbound(call, { code: status.RESOURCE_EXHAUSTED, details: TOO_MANY_SNAPSHOTS });
      return;
    }
    const served = new ServedSnapshot({ call, stallMs: this.#stallMs, over: () => this.#open.delete(served) });
    this.#open.add(served);
    // Not from within grpc-js, which would swallow what it throws.
    queueMicrotask(() => request((answer) => served.answered(answer)));
  }

  endAll(end: StreamEnd): void {
    for (const served of [...this.#open]) served.end(end);
  }
}

/** Sends one snapshot, reading each chunk when the previous one has been written. */
class ServedSnapshot {
  readonly #call: SnapshotCall;
  readonly #stallMs: number;
  readonly #over: () => void;
  #source: SnapshotSource | undefined;
  #stalled: NodeJS.Timeout | undefined;
  #isOver = false;

  constructor(options: { readonly call: SnapshotCall; readonly stallMs: number; readonly over: () => void }) {
    this.#call = options.call;
    this.#stallMs = options.stallMs;
    this.#over = options.over;
    this.#call.on("cancelled", () => this.#finish());
    this.#call.on("close", () => this.#finish());
  }

  answered(answer: SnapshotAnswer): void {
    invariant(this.#source === undefined, "a request for a snapshot is answered once");
    if ("refusal" in answer) {
      this.end({ code: status.FAILED_PRECONDITION, details: answer.refusal });
      return;
    }
    this.#source = answer.source;
    // The caller left while the snapshot was being prepared.
    if (this.#isOver) answer.source.close();
    else this.#ask(answer.source);
  }

  /** Aborts the transfer and tells the receiver why. */
  end(end: StreamEnd): void {
    if (this.#isOver) return;
    endInbound(this.#call, end);
    this.#finish();
  }

  #ask(source: SnapshotSource): void {
    if (this.#isOver) return;
    let isAnswered = false;
    source.next((failure, chunk) => {
      invariant(!isAnswered, "a source answers once each time it is asked");
      isAnswered = true;
      if (this.#isOver) return;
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
    const details = `the receiver took nothing for ${this.#stallMs} ms`;
    this.#stalled = setTimeout(() => this.end({ code: status.DEADLINE_EXCEEDED, details }), this.#stallMs);
    this.#call.write(encodeChunk(chunk), (error: Error | null | undefined) => {
      clearTimeout(this.#stalled);
      // A failed write also ends the call, and that is where it is noticed.
      if (!error) queueMicrotask(() => this.#ask(source));
    });
  }

  #finish(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    clearTimeout(this.#stalled);
    this.#over();
    this.#source?.close();
  }
}
