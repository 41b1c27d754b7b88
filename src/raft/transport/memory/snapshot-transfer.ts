import { invariant } from "../../../lib/assert.js";
import type { SnapshotAnswer, SnapshotFetch, SnapshotSink, SnapshotSource } from "../transport.js";

export interface MemorySnapshotOptions {
  readonly sink: SnapshotSink;
  /** Requests the snapshot from the sending node. */
  readonly request: (done: (answer: SnapshotAnswer) => void) => void;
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
  #isOver = false;
  #stopClock: (() => void) | undefined;

  constructor(options: MemorySnapshotOptions) {
    this.#options = options;
    this.#await();
    options.toSource(() => {
      if (this.#isSourceDone) return;
      this.#isRequested = true;
      options.request((answer) => this.#answered(answer));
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

  #answered(answer: SnapshotAnswer): void {
    invariant(this.#source === undefined, "a request for a snapshot is answered once");
    if ("refusal" in answer) {
      this.#reportFailure(answer.refusal);
      return;
    }
    this.#source = answer.source;
    // Cut or cancelled while the sender was preparing the snapshot.
    if (this.#isSourceDone) answer.source.close();
    else this.#ask(answer.source);
  }

  #ask(source: SnapshotSource): void {
    if (this.#isSourceDone) return;
    let isAnswered = false;
    source.next((failure, chunk) => {
      invariant(!isAnswered, "a source answers once each time it is asked");
      isAnswered = true;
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
    this.#stopClock?.();
    let isTaken = false;
    this.#options.sink.chunk(chunk, () => {
      invariant(!isTaken, "a chunk is taken once");
      isTaken = true;
      if (this.#isSinkDone) return;
      this.#await();
      this.#options.toSource(() => this.#ask(source));
    });
  }

  #await(): void {
    this.#stopClock = this.#options.awaiting?.(() => {
      this.#options.toSource(() => this.#endSource());
      this.#end(this.#options.failure("no chunk came for too long"));
    });
  }

  #end(failure: Error | undefined): void {
    if (this.#isSinkDone) return;
    this.#endSink();
    this.#options.sink.ended(failure);
  }

  #endSink(): void {
    this.#isSinkDone = true;
    this.#stopClock?.();
    this.#checkOver();
  }

  #endSource(): void {
    if (this.#isSourceDone) return;
    this.#isSourceDone = true;
    this.#source?.close();
    this.#checkOver();
  }

  #checkOver(): void {
    if (this.#isOver || !this.#isSinkDone || !this.#isSourceDone) return;
    this.#isOver = true;
    this.#options.over();
  }
}
