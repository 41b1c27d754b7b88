const FIRST_CAPACITY = 1024;

type Values = Uint8Array | Uint32Array | Float64Array;

/** Whole numbers by id, in as little memory as they take; 0 where none was set. */
export class GrowingColumn<Kind extends Values> {
  readonly #create: (length: number) => Kind;
  #values: Kind;

  constructor(create: (length: number) => Kind) {
    this.#create = create;
    this.#values = create(FIRST_CAPACITY);
  }

  /** To look through many: good until the next `set`. At least as many as were set. */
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
