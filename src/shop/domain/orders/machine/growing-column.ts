const FIRST_CAPACITY = 1024;

type Values = Uint8Array | Uint32Array | Float64Array;

/** A typed array of whole numbers that grows as needed. Unset ids read as 0. */
export class GrowingColumn<Kind extends Values> {
  readonly #create: (length: number) => Kind;
  #values: Kind;

  constructor(create: (length: number) => Kind) {
    this.#create = create;
    this.#values = create(FIRST_CAPACITY);
  }

  /** The underlying array, for scans. It is valid until the next `set`, and may be longer than the highest id. */
  get values(): Kind {
    return this.#values;
  }

  set(id: number, value: number): void {
    if (id >= this.#values.length) {
      const grown = this.#create(Math.max(id + 1, this.#values.length * 2));
      grown.set(this.#values);
      this.#values = grown;
    }
    this.#values[id] = value;
  }
}
