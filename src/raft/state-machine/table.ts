/**
 * Decoded rows in memory, changed in place: what was put is encoded only by `flush`, so a busy row
 * costs one record per flush. Bounded to `capacity` rows, save for those not flushed yet, which are
 * never dropped. Beyond it, rows go one by one that were not asked for in the last round.
 */
export class Table<Row extends object> {
  readonly #load: (key: string) => Row | undefined;
  readonly #store: (key: string, row: Row) => void;
  readonly #capacity: number;
  /** Asked for in this round, which lasts until `#old` is empty. */
  #young = new Map<string, Row>();
  #old = new Map<string, Row>();
  /** What goes next of `#old`. One iterator for all of them: a new one would pass over every row that went before. */
  #leaving = this.#old.keys();
  #dirty = new Map<string, Row>();

  constructor(options: {
    readonly capacity: number;
    readonly load: (key: string) => Row | undefined;
    readonly store: (key: string, row: Row) => void;
  }) {
    this.#capacity = Math.max(1, options.capacity);
    this.#load = options.load;
    this.#store = options.store;
  }

  get(key: string): Row | undefined {
    const young = this.#young.get(key);
    if (young !== undefined) return young;
    const row = this.#dirty.get(key) ?? this.#old.get(key) ?? this.#load(key);
    if (row !== undefined) this.#keep(key, row);
    return row;
  }

  /** The row was changed, or is new. */
  put(key: string, row: Row): void {
    if (this.#dirty.get(key) === row) return;
    this.#dirty.set(key, row);
    if (this.#young.get(key) !== row) this.#keep(key, row);
  }

  /** There is no such row any more; deleting what is stored is the caller's affair. */
  remove(key: string): void {
    this.#young.delete(key);
    this.#old.delete(key);
    this.#dirty.delete(key);
  }

  flush(): void {
    for (const [key, row] of this.#dirty) this.#store(key, row);
    // A cleared one would hold on to its old tables until the next whole garbage collection.
    this.#dirty = new Map();
  }

  /** Everything is forgotten, changed or not: what `load` finds from now on counts. */
  clear(): void {
    this.#young.clear();
    this.#old.clear();
    this.#dirty.clear();
  }

  #keep(key: string, row: Row): void {
    this.#old.delete(key);
    this.#young.set(key, row);
    if (this.#young.size + this.#old.size > this.#capacity) this.#dropOne();
  }

  #dropOne(): void {
    if (this.#old.size === 0) {
      this.#old = this.#young;
      this.#leaving = this.#old.keys();
      this.#young = new Map();
    }
    const { value } = this.#leaving.next();
    if (value !== undefined) this.#old.delete(value);
  }
}
