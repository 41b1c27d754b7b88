/** Which part of a list is wanted; newest first, as all of them are. */
export interface Window {
  readonly limit: number;
  /** So many newer ones are passed over. */
  readonly offset: number;
  /** In place of the offset: the next ones older or newer than this id, wherever it stands by now. */
  readonly beside?: { readonly id: number; readonly direction: "older" | "newer" } | undefined;
}

/** Takes all ids that match, newest first, and keeps those of one page. */
export class PageOfIds {
  readonly #window: Window;
  #ids: number[] = [];
  /** Of the matches, those newer than the page. */
  #newer = 0;
  #total = 0;

  constructor(window: Window) {
    this.#window = window;
  }

  add(id: number): void {
    const { limit, offset, beside } = this.#window;
    const place = this.#total++;
    if (beside?.direction === "newer") {
      if (id > beside.id) this.#addNewer(id);
      return;
    }
    const isPassedOver = beside === undefined ? place < offset : id >= beside.id;
    if (isPassedOver) this.#newer++;
    else if (this.#ids.length < limit) this.#ids.push(id);
  }

  /** Only the last ones stay: those next to the id. */
  #addNewer(id: number): void {
    const { limit } = this.#window;
    this.#ids.push(id);
    if (this.#ids.length < 2 * limit) return;
    this.#ids = this.#ids.slice(-limit);
    this.#newer += limit;
  }

  get page(): IdPage {
    const ids = this.#ids.slice(-this.#window.limit);
    return { ids, newer: this.#newer + this.#ids.length - ids.length, total: this.#total };
  }
}

export interface Page<Item> extends Omit<IdPage, "ids"> {
  /** Newest first. */
  readonly items: readonly Item[];
}

export interface IdPage {
  /** Newest first. */
  readonly ids: readonly number[];
  /** How many match and are newer than these. */
  readonly newer: number;
  /** Of all that match. */
  readonly total: number;
}

export interface UserFilter {
  /** Part of the name or the address, whatever its case and accents. */
  readonly search?: string | undefined;
  readonly active?: boolean | undefined;
  /** Deleted ones only; else none of them. */
  readonly deleted?: boolean;
}

export interface OrderFilter {
  readonly userId?: number | undefined;
  /** Any of them. */
  readonly productIds?: readonly string[] | undefined;
  readonly status?: string | undefined;
  /** Deleted ones only; else none of them. */
  readonly deleted?: boolean;
  readonly invoiceNumber?: string | undefined;
  /** When it was placed, ms since the epoch: from the first on, and before the second. */
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  /** Both included. */
  readonly totalMin?: number | undefined;
  readonly totalMax?: number | undefined;
}
