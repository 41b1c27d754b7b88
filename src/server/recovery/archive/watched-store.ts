import type { Clock } from "../../../lib/clock.js";
import type { Bytes, Listing } from "./layout.js";
import type { Store } from "./store.js";

/**
 * Wraps a store to track how long it has been unresponsive. Calls to a hung network share never fail, so that is the
 * only sign of the outage.
 */
export class WatchedStore implements Store {
  readonly name: string;
  readonly isBucket: boolean;
  /** When a listing last succeeded, in monotonic ms. */
  listedAt = Number.NEGATIVE_INFINITY;
  readonly #store: Store;
  readonly #clock: Clock;
  #waiting = 0;
  #silentSince = 0;

  constructor(store: Store, clock: Clock) {
    this.name = store.name;
    this.isBucket = store.isBucket === true;
    this.#store = store;
    this.#clock = clock;
  }

  /** How long calls have waited without any of them ending. Full backups and deletions may take long, and don't count. */
  get silentMs(): number {
    return this.#waiting === 0 ? 0 : this.#clock.monotonic() - this.#silentSince;
  }

  async #watch<Result>(call: Promise<Result>): Promise<Result> {
    if (this.#waiting++ === 0) this.#silentSince = this.#clock.monotonic();
    try {
      return await call;
    } finally {
      this.#waiting--;
      this.#silentSince = this.#clock.monotonic();
    }
  }

  async list(folder: string): Promise<Listing> {
    const listing = await this.#watch(this.#store.list(folder));
    this.listedAt = this.#clock.monotonic();
    return listing;
  }

  size(key: string): Promise<number> {
    return this.#watch(this.#store.size(key));
  }

  async *read(key: string, start?: number): AsyncIterable<Uint8Array> {
    const chunks = this.#store.read(key, start)[Symbol.asyncIterator]();
    yield* {
      [Symbol.asyncIterator]: () => ({
        next: () => this.#watch(chunks.next()),
        return: async () => (await chunks.return?.()) ?? { done: true as const, value: undefined },
      }),
    };
  }

  write(key: string, bytes: Bytes): Promise<void> {
    const written = this.#store.write(key, bytes);
    // Segments come as an array and are quick to write. A full backup comes as a stream, and isn't watched.
    return Array.isArray(bytes) ? this.#watch(written) : written;
  }

  remove(folder: string, names: readonly string[]): Promise<void> {
    return this.#store.remove(folder, names);
  }

  close(): void {
    this.#store.close();
  }
}
