import { invariant } from "../../../lib/assert.js";
import type { ViewRange } from "../disk.js";
import type { KeyFilterSettings, StateView } from "../state-store.js";

/** The filter's size on a node: 16 bits for each of 16 million keys, at which one lookup in 750 still reaches the disk. */
export const FILTER_BYTES = 32 * 1024 * 1024;

/** A key sets one bit in each word of one block, so a lookup touches one cache line. */
const BLOCK_WORDS = 8;
/** Keys that differ only in letter case share a block, so looking up a second spelling needs no access to main memory. */
const LOWER_CASE_BIT = 0x20;
/** Rows read per turn of the event loop while the filter loads. */
const PAGE_BYTES = 64 * 1024;
/**
 * The page size when only keys are loaded. It is large enough for a view's maximum of 4 096 rows, which take about 5
 * ms. Lookups are slow until the filter is loaded, so loading quickly matters more than short pauses.
 */
const KEYS_PAGE_BYTES = 1024 * 1024;

type OpenView = (range: ViewRange) => StateView;

/** A blocked Bloom filter. Its hash needs no secret: a false positive only costs the lookup that it would have saved. */
class BloomFilter {
  readonly #words: Int32Array;

  /** @param bytes a power of two, at least one block */
  constructor(bytes: number) {
    this.#words = new Int32Array(bytes / Int32Array.BYTES_PER_ELEMENT);
  }

  clear(): void {
    this.#words.fill(0);
  }

  /** Sets the key's bits if `isAdded`. @returns whether all of them were set before */
  visit(key: string, isAdded: boolean): boolean {
    let block = 0;
    let bits = 1;
    for (let position = 0; position < key.length; position++) {
      const code = key.charCodeAt(position);
      block = Math.imul(block ^ (code | LOWER_CASE_BIT), 0x9e3779b1);
      block ^= block >>> 15;
      bits = Math.imul(bits ^ code, 0x85ebca6b);
      bits ^= bits >>> 13;
    }
    const words = this.#words;
    const first = block & (words.length - BLOCK_WORDS);
    let missing = 0;
    for (let at = first; at < first + BLOCK_WORDS; at++) {
      bits = Math.imul(bits ^ (bits >>> 16), 0x2c1b3c6d) + at;
      const bit = 1 << (bits >>> 27);
      missing |= bit & ~(words[at] as number);
      if (isAdded) (words[at] as number) |= bit;
    }
    return missing === 0;
  }
}

/**
 * A Bloom filter that tells which keys are certainly not on disk, so that LevelDB isn't asked for them. LevelDB compacts
 * a table after a few hundred lookups have searched it in vain, so lookups of new keys would make it rewrite the whole
 * state again and again.
 *
 * A wrong "absent" would hide a row from its machine. So the filter is only used once it holds every key on the disk:
 * it loads a view that is opened between two flushes, and every later flush adds its keys before they leave the overlay.
 */
export class KeyFilter {
  readonly settings: KeyFilterSettings;
  readonly #bytes: number;
  /**
   * Allocated up front, because so large an array makes V8 run a full collection, which the first command would wait for.
   * Its pages take no memory until a key touches them.
   */
  #bloom: BloomFilter | undefined;
  /** "unused" until `load` or the first lookup, so that a tool that only reads the state loads nothing. */
  #state: "unused" | "wanted" | "loading" | "complete" | "off" = "unused";
  #views: StateView[] = [];
  #keysAdded = 0;
  /** Deleted keys stay in a Bloom filter, so it is loaded again after this many additions. */
  #reloadAt = 0;
  #hasWatchedKey: boolean;

  /** @param hasMissedKeys whether the overlay already has keys, which `watch` hasn't seen */
  constructor(bytes: number, settings: KeyFilterSettings, hasMissedKeys = false) {
    this.settings = settings;
    this.#hasWatchedKey = hasMissedKeys;
    this.#bytes = bytes;
    this.#bloom = new BloomFilter(bytes);
  }

  isAbsent(key: string): boolean {
    if (!this.#isFiltered(key)) return false;
    if (this.#state === "unused") this.#state = "wanted";
    return this.#state === "complete" && this.#bloom?.visit(key, false) === false;
  }

  get mayHaveWatchedKeys(): boolean {
    return this.#state !== "complete" || this.#hasWatchedKey;
  }

  /**
   * Call this when a key enters the overlay, not when it is flushed: while `mayHaveWatchedKeys` is false, the machine
   * doesn't look for such keys in the overlay either.
   */
  watch(key: string): void {
    this.#hasWatchedKey ||= this.settings.isWatched(key);
  }

  add(key: string): void {
    if ((this.#state !== "loading" && this.#state !== "complete") || !this.#isFiltered(key)) return;
    this.#bloom?.visit(key, true);
    this.#keysAdded += 1;
  }

  /**
   * Loads an unused filter when the store has just been opened. Opening has verified every block on the disk, so this
   * reads only the keys, in a third of the time. Later loads verify each row, because a damaged block could hide keys
   * from a scan.
   */
  load(openView: OpenView): void {
    invariant(this.#state === "unused", "the key filter must be loaded before the first lookup");
    this.#state = "wanted";
    this.refresh(openView, true);
  }

  /** Starts loading in the background if that is due. No flush may be in flight. */
  refresh(openView: OpenView, keysOnly = false): void {
    const isWorn = this.#state === "complete" && this.#keysAdded >= this.#reloadAt;
    if (this.#state !== "wanted" && !isWorn) return;
    this.#state = "loading";
    // A new filter is empty, and clearing it would touch every page while callers wait.
    if (isWorn) this.#bloom?.clear();
    this.#keysAdded = 0;
    this.#views = this.settings.prefixes.map((prefix) => openView({ gte: prefix, lt: `${prefix}\x7f`, keysOnly }));
    this.#loadPage(keysOnly ? KEYS_PAGE_BYTES : PAGE_BYTES);
  }

  close(): void {
    this.#state = "off";
    this.#bloom = undefined;
    for (const view of this.#views.splice(0)) view.close();
  }

  #isFiltered(key: string): boolean {
    for (const prefix of this.settings.prefixes) if (key.startsWith(prefix)) return true;
    return false;
  }

  #loadPage(bytes: number): void {
    const view = this.#views[0];
    if (view === undefined) {
      this.#state = "complete";
      this.#reloadAt = this.#keysAdded + Math.max(this.#keysAdded, this.#bytes / 2);
      return;
    }
    view.next(bytes, (failure, rows) => {
      // After a failure all lookups go to the disk, which reports the damage to the caller that needs the row.
      if (failure !== undefined) this.close();
      if (this.#state !== "loading") return;
      for (const { key } of rows) {
        this.watch(key);
        this.add(key);
      }
      if (rows.length === 0) this.#views.shift()?.close();
      this.#loadPage(bytes);
    });
  }
}
