import { invariant } from "../../../lib/assert.js";
import type { Disk, DiskOperation } from "../disk.js";
import { StorageFailure } from "../log-store.js";
import { allocateRow, seal } from "../row-checksum.js";
import type { StateBuilder, StateRow } from "../state-store.js";
import { CheckpointMarkers } from "./checkpoint-markers.js";
import { completionRow } from "./generations.js";
import { isStateKey } from "./keys.js";

/** Rows are written in synced batches of this size, so that none can be lost from the middle. */
const BATCH_BYTES = 1024 * 1024;

type Phase = "filling" | "finished" | "failed" | "gone";

/**
 * Builds a state on its own disk. Every batch is synced: after a power loss, LevelDB's write-ahead log can lose
 * unsynced batches from its middle and keep its end, so a final synced write would prove nothing about earlier ones.
 * Every batch also has a checkpoint marker, so a batch that is lost later leaves a gap in their numbers.
 */
export class DiskStateBuilder implements StateBuilder {
  readonly generation: number;
  readonly disk: Disk;
  readonly trail: CheckpointMarkers;
  readonly #abandoned: (done: () => void) => void;
  #phase: Phase = "filling";
  #isBusy = false;
  #gathered: DiskOperation[] = [];
  #gatheredBytes = 0;
  #lastKey = "";
  #rows = 0;

  /** @param abandoned removes the disk once it is idle, and allows the next build */
  constructor(disk: Disk, { generation, abandoned }: { generation: number; abandoned: (done: () => void) => void }) {
    this.disk = disk;
    this.generation = generation;
    this.trail = CheckpointMarkers.resume([], disk.location);
    this.#abandoned = abandoned;
  }

  add(rows: readonly StateRow[], done: (failure: StorageFailure | undefined) => void): void {
    this.#begin();
    for (const { key, value } of rows) {
      invariant(isStateKey(key), () => `the state's key ${JSON.stringify(key)} is printable ASCII`);
      invariant(key > this.#lastKey, () => `rows come in the order of their keys (${key} after ${this.#lastKey})`);
      this.#lastKey = key;
      this.#rows += 1;
      this.#gathered.push({ type: "put", key, value: seal(key, allocateRow(value)) });
      this.#gatheredBytes += key.length + value.length;
    }
    if (this.#gatheredBytes >= BATCH_BYTES) this.#flush(done);
    else this.disk.defer(() => this.#end(undefined, done));
  }

  finish(done: (failure: StorageFailure | undefined) => void): void {
    this.#begin();
    this.#gathered.push(completionRow(this.generation, this.#rows));
    this.#flush((failure) => {
      if (failure === undefined && this.#phase === "filling") this.#phase = "finished";
      done(failure);
    });
  }

  abandon(done: () => void): void {
    invariant(this.#phase !== "gone", "a state that is built is abandoned once, and never after it was adopted");
    this.#phase = "gone";
    this.#abandoned(done);
  }

  /** Transfers ownership of the disk and the trail to the caller. */
  handOver(): void {
    invariant(this.#phase === "finished" && !this.#isBusy, "only a state that was built whole is adopted");
    this.#phase = "gone";
  }

  /** Closes the disk on shutdown. The next open removes it. */
  async close(): Promise<void> {
    if (this.#phase === "gone") return;
    this.#phase = "gone";
    await this.disk.close();
  }

  #begin(): void {
    invariant(
      this.#phase === "filling" && !this.#isBusy,
      "a state is built by one call at a time, until it is finished",
    );
    this.#isBusy = true;
  }

  #flush(done: (failure: StorageFailure | undefined) => void): void {
    const operations = [...this.trail.advance(this.#gatheredBytes), ...this.#gathered];
    this.#gathered = [];
    this.#gatheredBytes = 0;
    this.disk.write(operations, (error) => this.#end(error, done));
  }

  #end(error: Error | undefined, done: (failure: StorageFailure | undefined) => void): void {
    this.#isBusy = false;
    if (error === undefined) {
      done(undefined);
      return;
    }
    if (this.#phase === "filling") this.#phase = "failed";
    const message = `The state that is being built in ${this.disk.location} could not be written: ${error.message}`;
    done(new StorageFailure("WRITE_FAILED", message, { cause: error }));
  }
}
