import type { StorageFailure } from "../../storage/log-store.js";
import type { SnapshotHeader } from "../../storage/snapshot/header.js";
import { SnapshotEncoder } from "../../storage/snapshot/stream.js";
import type { StateView } from "../../storage/state-store.js";
import type { SnapshotSource } from "../../transport/transport.js";
import type { ByteRateLimiter } from "../byte-rate-limiter.js";
import { LIMITS } from "../options.js";
import type { Clock } from "../ports.js";
import { splitChunk } from "./pieces.js";

type Answer = (failure: Error | undefined, chunk: Uint8Array | undefined) => void;

interface CheckpointSourceOptions {
  readonly header: SnapshotHeader;
  readonly view: StateView;
  /** The receiver takes large chunks in pieces (pieces.ts). */
  readonly splitsChunks: boolean;
  readonly rateLimiter: ByteRateLimiter;
  readonly clock: Clock;
  /** Called once; without a failure when all of it was taken. */
  readonly over: (source: CheckpointSource, failure: string | undefined) => void;
  /** This node's own state is damaged. */
  readonly unreadable: (failure: StorageFailure) => void;
}

/** A checkpoint's rows as a snapshot: chunk by chunk, as fast as they are taken and no faster than the limit. */
export class CheckpointSource implements SnapshotSource {
  readonly header: SnapshotHeader;
  readonly startedAt: number;
  readonly #options: CheckpointSourceOptions;
  readonly #encoder = new SnapshotEncoder();
  #stage: "header" | "rows" | "ended" = "header";
  /** The unsent pieces of the current chunk. */
  #pieces: Uint8Array[] = [];
  #bytes = 0;
  /** The pending request for a chunk. */
  #asking: Answer | undefined;
  /** When the last chunk was handed out: monotonic ms. */
  #handedOutAt: number;
  #isOver = false;

  constructor(options: CheckpointSourceOptions) {
    this.#options = options;
    this.header = options.header;
    this.startedAt = options.clock.monotonic();
    this.#handedOutAt = this.startedAt;
  }

  /** The bytes sent so far. */
  get bytes(): number {
    return this.#bytes;
  }

  next(done: Answer): void {
    if (this.#isOver) {
      done(new Error("the snapshot is not sent any more"), undefined);
      return;
    }
    this.#asking = done;
    if (this.#sendPiece()) return;
    switch (this.#stage) {
      case "header":
        this.#stage = "rows";
        this.#handOut(this.#encoder.header(this.header));
        return;
      case "rows":
        this.#options.view.next(LIMITS.snapshotChunkBytes, (failure, rows) => {
          if (this.#isOver) return;
          if (failure !== undefined) {
            this.end(failure.message);
            this.#options.unreadable(failure);
          } else if (rows.length > 0) this.#handOut(this.#encoder.rows(rows));
          else {
            this.#stage = "ended";
            this.#handOut(this.#encoder.end());
          }
        });
        return;
      case "ended":
        // Record success first: the receiver closes the source when it is answered, which would look like an abort.
        this.#finish(undefined);
        this.#answer(undefined, undefined);
    }
  }

  #handOut(chunk: Uint8Array): void {
    this.#pieces = this.#options.splitsChunks ? splitChunk(chunk) : [chunk];
    this.#sendPiece();
  }

  /** @returns false if no piece is left */
  #sendPiece(): boolean {
    const piece = this.#pieces.shift();
    if (piece === undefined) return false;
    this.#options.rateLimiter.spend(piece.length, () => {
      if (this.#isOver) return;
      this.#bytes += piece.length;
      this.#answer(undefined, piece);
    });
    return true;
  }

  #answer(failure: Error | undefined, chunk: Uint8Array | undefined): void {
    const asking = this.#asking;
    this.#asking = undefined;
    this.#handedOutAt = this.#options.clock.monotonic();
    asking?.(failure, chunk);
  }

  /** Whether the receiver has stopped asking for chunks. */
  isStalled(now: number): boolean {
    return this.#asking === undefined && now - this.#handedOutAt >= LIMITS.snapshotStallMs;
  }

  close(): void {
    this.#finish("the receiver gave it up");
  }

  /** Ends the transfer from this side. A pending request gets the reason. */
  end(reason: string): void {
    if (this.#isOver) return;
    this.#finish(reason);
    this.#answer(new Error(reason), undefined);
  }

  #finish(failure: string | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#options.view.close();
    this.#options.over(this, failure);
  }
}
