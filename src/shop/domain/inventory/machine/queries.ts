import {
  StoredEvent,
  StoredProduct,
  StoredShare,
  StoredStore,
} from "../../../../generated/folio/inventory/v1/inventory.js";
import { invariant } from "../../../../lib/assert.js";
import { eachRow, type StateStore, scanRows } from "../../../../raft/machine.js";
import type { FeedPage, HistoryFilter, HistoryPage, PastChange } from "../history.js";
import type {
  EventKind,
  EventPage,
  KnownStore,
  Product,
  ProductPage,
  ProductWindow,
  Share,
  StockEvent,
} from "../state.js";
import type { InventoryMachine } from "./inventory-machine.js";
import {
  ALL_DELETIONS,
  ALL_STORES,
  eventKey,
  eventRange,
  eventsBefore,
  offsetOf,
  parseShareKey,
  productEventRange,
  productIdOf,
  productKey,
  productRange,
  shareRange,
  storeIdOf,
} from "./keys.js";
import { ProductSearch } from "./product-search.js";
import { productOf } from "./stock-tables.js";

const ROWS_PER_SCAN = 1000;
const HISTORY_ROWS_PER_SCAN = 200;
const SHARES_MAX = 10_000;
const BOOKMARKS_MAX = 100;

type ListedStore = KnownStore & { readonly storeId: string };

/** A known position in the list of products. */
interface Bookmark {
  readonly offset: number;
  /** The key of the product before that offset. */
  readonly after: string;
  /** The bookmark only holds for this version of the list. */
  readonly listVersion: number;
}

/** The result of a lookup that ignores case, spaces and hyphens in a product id. */
export type ProductMatch =
  | { readonly kind: "known"; readonly productId: string }
  /** Several products match, and none exactly. */
  | { readonly kind: "ambiguous"; readonly productIds: readonly string[] }
  | { readonly kind: "deleted"; readonly productId: string }
  | { readonly kind: "unknown" };

/** Reads stock from the newest applied state. */
export class InventoryQueries {
  readonly #state: StateStore;
  readonly #machine: InventoryMachine;
  readonly #pause: () => Promise<void>;
  readonly #search: ProductSearch;
  /** Built at the first lookup without an exact match, and kept up to date from then on. */
  #spellings: Promise<ProductSpellings> | undefined;
  /** Where the latest pages began, so that a caller who pages by offset doesn't make us count from 0 each time. */
  #bookmarks: readonly Bookmark[] = [];

  /** @param pause yields to the event loop */
  constructor(state: StateStore, machine: InventoryMachine, pause: () => Promise<void>) {
    this.#state = state;
    this.#machine = machine;
    this.#pause = pause;
    this.#search = new ProductSearch(state, machine.tables, pause);
  }

  product(productId: string): Product | undefined {
    return this.#machine.tables.product(productId);
  }

  /**
   * Finds the product with this id, or else the only one whose id differs just in case, spaces or hyphens.
   * @throws StorageFailure
   */
  async match(productId: string): Promise<ProductMatch> {
    const { tables } = this.#machine;
    if (tables.product(productId) !== undefined) return { kind: "known", productId };
    const like = (await this.#readSpellings()).like(productId);
    const existing = like.filter((id) => tables.product(id) !== undefined);
    const [only, ...others] = existing;
    if (others.length > 0) return { kind: "ambiguous", productIds: existing };
    if (only !== undefined) return { kind: "known", productId: only };
    const deleted = like.find((id) => tables.isDeleted(id));
    return deleted === undefined ? { kind: "unknown" } : { kind: "deleted", productId: deleted };
  }

  #readSpellings(): Promise<ProductSpellings> {
    if (this.#spellings !== undefined) return this.#spellings;
    const reading = this.#buildSpellings();
    this.#spellings = reading;
    // Don't cache a failure, so that the next query tries again.
    reading.catch(() => {
      if (this.#spellings === reading) this.#spellings = undefined;
    });
    return reading;
  }

  async #buildSpellings(): Promise<ProductSpellings> {
    const { tables } = this.#machine;
    const spellings = new ProductSpellings();
    tables.observer = {
      created: (productId) => spellings.add(productId),
      reloaded: () => {
        tables.observer = undefined;
        this.#spellings = undefined;
      },
    };
    // Scans read the store, not the cache, so write cached changes to the store first.
    tables.writeBack();
    for (const range of [productRange(""), ALL_DELETIONS]) {
      const rows = eachRow(this.#state, { ...range, limit: ROWS_PER_SCAN }, this.#pause);
      for await (const { key } of rows) spellings.add(productIdOf(key));
    }
    return spellings;
  }

  /** A page of products, by id. @throws StorageFailure */
  async products(window: ProductWindow): Promise<ProductPage> {
    const { offset, limit, behind, search } = window;
    if (search) return this.#search.page(search, window);
    const { tables } = this.#machine;
    const total = tables.productCount;
    // Scans read the store, not the cache, so write cached changes to the store first.
    tables.writeBack();
    const { listVersion } = tables;
    let { offset: skipped, after } =
      behind === undefined ? this.#nearestBookmark(offset) : { offset: 0, after: productKey(behind) };
    while (skipped < Math.min(offset, total)) {
      const rows = await scanRows(this.#state, {
        ...productRange(after),
        limit: Math.min(ROWS_PER_SCAN, offset - skipped),
      });
      const last = rows.at(-1);
      if (last === undefined) break;
      skipped += rows.length;
      after = last.key;
      await this.#pause();
    }
    if (offset >= total) return { products: [], total };
    if (behind === undefined) {
      this.#bookmarks = [...this.#bookmarks, { offset, after, listVersion }].slice(-BOOKMARKS_MAX);
    }
    const rows = await scanRows(this.#state, { ...productRange(after), limit });
    const products = rows.map(({ key, value }) => productOf(productIdOf(key), StoredProduct.decode(value)));
    return { products, total };
  }

  /** The last known position at or before an offset. */
  #nearestBookmark(offset: number): Bookmark {
    const { listVersion } = this.#machine.tables;
    let nearest = { offset: 0, after: "", listVersion };
    for (const bookmark of this.#bookmarks) {
      const isNearer = bookmark.offset > nearest.offset && bookmark.offset <= offset;
      if (isNearer && bookmark.listVersion === listVersion) nearest = bookmark;
    }
    return nearest;
  }

  /** The shares of a store, or of all stores if `storeId` is "". @throws StorageFailure */
  async shares(storeId: string): Promise<readonly Share[]> {
    const rows = await scanRows(this.#state, { ...shareRange(storeId), limit: SHARES_MAX });
    return rows.map(({ key, value }) => ({ ...parseShareKey(key), quantity: StoredShare.decode(value).quantity }));
  }

  /** Every store that has registered or has had a share. @throws StorageFailure */
  async stores(): Promise<readonly ListedStore[]> {
    const stores: ListedStore[] = [];
    for await (const { key, value } of eachRow(this.#state, ALL_STORES)) {
      stores.push({ storeId: storeIdOf(key), ...StoredStore.decode(value) });
    }
    return stores;
  }

  /** A page of stock changes, newest first. @throws StorageFailure */
  async history({ from, to, limit, ...filter }: HistoryFilter): Promise<HistoryPage> {
    const found: PastChange[] = [];
    for await (const change of this.#changesBefore(filter)) {
      // The scan runs from newest to oldest, so stop at the first change before `from`. If the clock was set back, an
      // even older change may have a timestamp after `from`. It is left out too, since it happened before this one.
      if (change.time < from) break;
      if (change.time >= to) continue;
      if (found.length === limit) return { changes: found, next: found.at(-1)?.offset };
      found.push(change);
    }
    return { changes: found, next: undefined };
  }

  async *#changesBefore({
    productId,
    before,
  }: Pick<HistoryFilter, "productId" | "before">): AsyncGenerator<PastChange> {
    for (let end = Math.min(before, this.#machine.tables.eventCount); ; await this.#pause()) {
      const range = productId === undefined ? eventsBefore(end) : productEventRange(productId, end);
      const rows = await scanRows(this.#state, { ...range, limit: HISTORY_ROWS_PER_SCAN, reverse: true });
      for (const { key, value } of rows) {
        end = offsetOf(key);
        yield productId === undefined ? { ...toEvent(StoredEvent.decode(value)), offset: end } : this.#changeAt(end);
      }
      if (rows.length < HISTORY_ROWS_PER_SCAN) return;
    }
  }

  #changeAt(offset: number): PastChange {
    const row = this.#state.get(eventKey(offset));
    invariant(row !== undefined, () => `stock event ${offset} is missing`);
    return { ...toEvent(StoredEvent.decode(row)), offset };
  }

  /** A page of one product's changes from an offset on, oldest first. @throws StorageFailure */
  async changesOf(productId: string, page: { readonly offset: number; readonly limit: number }): Promise<FeedPage> {
    const end = this.#machine.tables.eventCount;
    const changes: PastChange[] = [];
    let { offset } = page;
    // The oldest events may lack a `movement`. They aren't in the product's index, so each one has to be read.
    for (; offset < end && changes.length < page.limit; offset++) {
      const change = this.#changeAt(offset);
      if (change.movement !== undefined) break;
      if (change.product.productId === productId) changes.push(change);
      if (offset % HISTORY_ROWS_PER_SCAN === 0) await this.#pause();
    }
    const limit = page.limit - changes.length;
    if (offset >= end || limit === 0) return { changes, end };
    const rows = await scanRows(this.#state, { ...productEventRange(productId, end, offset), limit });
    return { changes: [...changes, ...rows.map(({ key }) => this.#changeAt(offsetOf(key)))], end };
  }

  /** @throws StorageFailure */
  async events({ offset, limit }: { readonly offset: number; readonly limit: number }): Promise<EventPage> {
    const end = this.#machine.tables.eventCount;
    if (offset >= end) return { events: [], end };
    const rows = await scanRows(this.#state, { ...eventRange(offset), limit: Math.min(limit, end - offset) });
    return { events: rows.map(({ value }) => toEvent(StoredEvent.decode(value))), end };
  }
}

function toEvent({ kind, productId, product, time, documentNumber, movement }: StoredEvent): StockEvent {
  invariant(product !== undefined, "a stock event must have a product");
  // Only the domain writes events, so the kind is valid.
  return { kind: kind as EventKind, product: productOf(productId, product), time, documentNumber, movement };
}

/** Spaces, hyphens and dashes of every width, and invisible characters. */
const IGNORED_CHARACTERS = /[\s\p{Dash_Punctuation}\p{Format}\u2212]/gu;

/** Normalizes a product id: no case, spaces or hyphens. */
function spellingOf(productId: string): string {
  return productId.normalize("NFC").replace(IGNORED_CHARACTERS, "").toLowerCase();
}

/**
 * An index from normalized to actual product ids, which takes about 20 MB for 100 000 products. Ids are never removed
 * from it, so the caller must check whether each product still exists.
 */
class ProductSpellings {
  readonly #ids = new Map<string, readonly string[]>();

  add(productId: string): void {
    const spelling = spellingOf(productId);
    const known = this.#ids.get(spelling) ?? [];
    if (spelling !== "" && !known.includes(productId)) this.#ids.set(spelling, [...known, productId]);
  }

  /** All ids that equal this one, ignoring case, spaces and hyphens. */
  like(productId: string): readonly string[] {
    return this.#ids.get(spellingOf(productId)) ?? [];
  }
}
