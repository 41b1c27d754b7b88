import { invariant } from "../../../src/lib/assert.js";
import type {
  SnapshotFetch,
  SnapshotResponse,
  SnapshotSink,
  SnapshotSource,
} from "../../../src/raft/transport/transport.js";

export interface MemorySnapshotOptions {
  readonly sink: SnapshotSink;
  /** Requests the snapshot from the sending node. */
  readonly request: (done: (response: SnapshotResponse) => void) => void;
  /** Turns the sender's refusal or failure into the receiver's error. */
  readonly failure: (reason: string) => Error;
  /** Calls back later at the sending node. Where the network loses that, it calls `cut`. */
  readonly toSource: (callback: () => void) => void;
  /** Calls back later at the receiving node. Where the network loses that, it calls `cut`. */
  readonly toSink: (callback: () => void) => void;
  /** Calls back later at the receiving node, which notices by itself that the sender is lost. */
  readonly noticed: (callback: () => void) => void;
  /**
   * Starts the receiver's timeout for a chunk, and returns the function that cancels it. Without it, the receiver waits
   * forever.
   */
  readonly awaiting?: (tooLong: () => void) => () => void;
  /** Called when both sides have finished. */
  readonly over: () => void;
}

/**
 * A snapshot transfer in an in-memory network, one chunk at a time. The network decides whether and when each step
 * arrives. Both ends see the same events as in a real transfer.
 */
export class MemorySnapshot implements SnapshotFetch {
  readonly #options: MemorySnapshotOptions;
  #isRequested = false;
  #source: SnapshotSource | undefined;
  #isSinkDone = false;
  #isSourceDone = false;
  #isDone = false;
  #cancelTimer: (() => void) | undefined;

  constructor(options: MemorySnapshotOptions) {
    this.#options = options;
    this.#await();
    options.toSource(() => {
      if (this.#isSourceDone) return;
      this.#isRequested = true;
      options.request((response) => this.#onResponse(response));
    });
  }

  /** The sender is sending the snapshot or preparing it. */
  get isServed(): boolean {
    return this.#isRequested && !this.#isSourceDone;
  }

  cancel(): void {
    if (this.#isSinkDone) return;
    this.#endSink();
    this.#options.toSource(() => this.#endSource());
  }

  /** Ends the transfer at each side that is still alive, after a lost step or a lost node. */
  cut(reason: string): void {
    this.#endSource();
    if (!this.#isSinkDone) this.#options.noticed(() => this.#end(this.#options.failure(reason)));
  }

  /** The receiving node is gone, and gets no more events. */
  receiverGone(): void {
    this.#endSink();
    this.#endSource();
  }

  #onResponse(response: SnapshotResponse): void {
    invariant(this.#source === undefined, "a snapshot request must get only one response");
    if ("refusal" in response) {
      this.#reportFailure(response.refusal);
      return;
    }
    this.#source = response.source;
    // The transfer was cut or cancelled while the sender was preparing the snapshot.
    if (this.#isSourceDone) response.source.close();
    else this.#readNext(response.source);
  }

  #readNext(source: SnapshotSource): void {
    if (this.#isSourceDone) return;
    let hasResponded = false;
    source.next((failure, chunk) => {
      invariant(!hasResponded, "a snapshot source must respond only once per read");
      hasResponded = true;
      if (this.#isSourceDone) return;
      if (failure !== undefined) {
        this.#reportFailure(failure.message);
        return;
      }
      if (chunk === undefined) this.#endSource();
      this.#options.toSink(() => this.#arrive(source, chunk));
    });
  }

  #reportFailure(reason: string): void {
    if (this.#isSourceDone) return;
    this.#endSource();
    this.#options.toSink(() => this.#end(this.#options.failure(reason)));
  }

  #arrive(source: SnapshotSource, chunk: Uint8Array | undefined): void {
    if (this.#isSinkDone) return;
    if (chunk === undefined) {
      this.#end(undefined);
      return;
    }
    this.#cancelTimer?.();
    let isTaken = false;
    this.#options.sink.chunk(chunk, () => {
      invariant(!isTaken, "a chunk must be acknowledged only once");
      isTaken = true;
      if (this.#isSinkDone) return;
      this.#await();
      this.#options.toSource(() => this.#readNext(source));
    });
  }

  #await(): void {
    this.#cancelTimer = this.#options.awaiting?.(() => {
      this.#options.toSource(() => this.#endSource());
      this.#end(this.#options.failure("timed out waiting for the next chunk"));
    });
  }

  #end(failure: Error | undefined): void {
    if (this.#isSinkDone) return;
    this.#endSink();
    this.#options.sink.ended(failure);
  }

  #endSink(): void {
    this.#isSinkDone = true;
    this.#cancelTimer?.();
    this.#checkOver();
  }

  #endSource(): void {
    if (this.#isSourceDone) return;
    this.#isSourceDone = true;
    this.#source?.close();
    this.#checkOver();
  }

  #checkOver(): void {
    if (this.#isDone || !this.#isSinkDone || !this.#isSourceDone) return;
    this.#isDone = true;
    this.#options.over();
  }
}
