import type { StorageFailure } from "./log-store.js";

export interface StateRow {
  readonly key: string;
  readonly value: Uint8Array;
}

export interface StateRange {
  /** Inclusive lower bound. */
  readonly gte: string;
  /** Exclusive upper bound. */
  readonly lt: string;
  readonly limit: number;
  readonly reverse?: boolean;
}

/**
 * The rows of one flushed state in key order, unaffected by later writes. Close it promptly: it pins the disk
 * space of rows that have changed since.
 */
export interface StateView {
  /**
   * Reads the next page: as many rows as fit into `bytesMax`, at least one, and none at the end. Calls `done` once,
   * never synchronously; one call at a time (asserted). After a failure, such as DAMAGED for a corrupt row, nothing
   * more is read.
   */
  next(bytesMax: number, done: (failure: StorageFailure | undefined, rows: readonly StateRow[]) => void): void;
  /** Idempotent, and allowed at any time. A `next` in flight still completes. */
  close(): void;
}

/**
 * Builds a new state beside the live one. It takes effect only when the log names its generation. One call at a time
 * (asserted); `done` is called once, never synchronously. After a failure, only `abandon` is allowed.
 */
export interface StateBuilder {
  readonly generation: number;
  /** Adds rows in strictly ascending key order (asserted). */
  add(rows: readonly StateRow[], done: (failure: StorageFailure | undefined) => void): void;
  /** Makes all added rows durable and marks the state as complete, so that it can be adopted. */
  finish(done: (failure: StorageFailure | undefined) => void): void;
  /**
   * Removes the new state, even with a call in flight; at most once, and never after `adopt`. It can't fail: leftovers
   * are removed by the next open or build.
   */
  abandon(done: () => void): void;
}

export interface KeyFilterSettings {
  /** The prefixes of keys that are often looked up and rarely found. */
  readonly prefixes: readonly string[];
  /** Picks those keys under the prefixes that `mayHaveWatchedKeys` is about. It runs for every row that is written. */
  isWatched(key: string): boolean;
}

/**
 * The state of one node: an overlay in memory over the rows on disk. Apply reads and changes
 * the overlay synchronously; `flush` makes everything in it durable as one synced batch.
 *
 * Keys are printable ASCII (asserted), so that JavaScript's string order is the order on disk.
 */
export interface StateStore {
  /** Answers lookups of missing keys from memory. One machine may ask for this; otherwise nothing is filtered. */
  filterKeys(settings: KeyFilterSettings): void;
  /**
   * Starts loading the Bloom filter of stored keys (state/key-filter.ts), which otherwise loads after the first lookup.
   * It may only be called before that lookup. Until the filter is loaded, lookups go to the disk.
   */
  loadFilter(): void;
  /** False only if the key filter is certain that the store has no watched key. */
  readonly mayHaveWatchedKeys?: boolean;
  /** Overlay first, then a flush in flight, then disk (synchronously). */
  get(key: string): Uint8Array | undefined;
  put(key: string, value: Uint8Array): void;
  delete(key: string): void;
  /** Marks the state that `rollBack` returns to. Every flush does so, too. */
  savepoint(): void;
  /** Undoes all changes since the newest savepoint. */
  rollBack(): void;
  /**
   * From the next flush on, versions without levels (src/raft/state-machine/feature-levels.ts) refuse this state
   * as written by a newer version.
   */
  requireLevels(): void;
  /**
   * Reads the note: a value that the replica stores with the state, but that is local to this node, so no view, scan or
   * snapshot includes it. It is empty in a state from a `StateBuilder`, and undefined if none was ever written.
   */
  readNote(): Uint8Array | undefined;
  /** Replaces the note as part of the next flush. */
  writeNote(note: Uint8Array): void;
  /** Bytes of keys and values in the overlay that no flush has taken yet. */
  readonly overlayBytes: number;
  readonly flushing: boolean;
  /**
   * Freezes the overlay and writes it atomically and durably; calls `done` once, never
   * synchronously. At most one in flight (asserted). After a failure every later one fails too.
   */
  flush(done: (failure: StorageFailure | undefined) => void): void;
  /** Reads a page of the current rows, including the overlay. For queries only, never for apply. */
  scan(range: StateRange, done: (failure: StorageFailure | undefined, rows: StateRow[]) => void): void;
  /** Increases with each installed snapshot. The log records the current generation. */
  readonly generation: number;
  /** The rows of the last completed flush, all or those of a range; asserted: no flush is in flight. */
  openView(range?: Pick<StateRange, "gte" | "lt">): StateView;
  /**
   * Starts building a later generation, after removing any leftovers of an earlier attempt. One build at a time
   * (asserted). Calls `done` once, never synchronously.
   */
  build(
    generation: number,
    done: (failure: StorageFailure | undefined, builder: StateBuilder | undefined) => void,
  ): void;
  /**
   * Switches to the finished builder's rows and drops the overlay. No flush may be in flight (asserted). Open
   * scans and views finish on the old rows, which are then removed in the background.
   */
  adopt(builder: StateBuilder): void;
  /**
   * Ends views and builders that are still open.
   * @param refusal what `get` and `scan` throw from now on. Without it, such a call is a bug
   */
  close(refusal?: Error): Promise<void>;
}
