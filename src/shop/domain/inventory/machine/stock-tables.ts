import { BinaryWriter } from "@bufbuild/protobuf/wire";
import {
  StoredCounts,
  StoredDeletion,
  StoredEvent,
  StoredJournal,
  StoredKey,
  StoredKeyPlace,
  StoredProduct,
  StoredShare,
  StoredStore,
} from "../../../../generated/folio/inventory/v1/inventory.js";
import { invariant } from "../../../../lib/assert.js";
import { type StateStore, Table } from "../../../../raft/machine.js";
import type { Movement } from "../history.js";
import type { IdempotencyEntry, KnownStore, Product, StockEvent, StockState } from "../state.js";
import {
  COUNTS_KEY,
  deletionKey,
  eventKey,
  idempotencyRowKey,
  journalKey,
  keyQueueKey,
  productEventKey,
  productKey,
  shareKey,
  storeKey,
} from "./keys.js";

/** The empty value of index rows, which hold all their information in the key. */
const NOTHING = new Uint8Array();
const PRODUCT_CACHE_SIZE = 20_000;
/** Each new idempotency key removes up to this many expired ones, so they never pile up. */
const EVICTIONS_PER_KEY = 2;

/** Notified of new products during apply. No result depends on it. */
export interface ProductObserver {
  created(productId: string): void;
  /** The store's content was replaced. */
  reloaded(): void;
}

/**
 * Implements `StockState` on the state store. Products are read and changed often, so they are cached in decoded form,
 * and only encoded into rows by `writeBack`.
 */
export class StockTables implements StockState {
  readonly #state: Pick<StateStore, "get" | "put" | "delete">;
  readonly #products: Table<Product>;
  /** Reused for every row. */
  readonly #writer = new BinaryWriter();
  #counts: StoredCounts;
  /**
   * The counts row is only written after a change. Older Folio versions without this machine never write it, so writing
   * it unconditionally would make the nodes' rows differ during a rolling upgrade.
   */
  #countsAreDirty = false;
  observer: ProductObserver | undefined;
  /** Collects the movements of the command that is being applied. No result depends on it. */
  movements: Movement[] = [];
  /** Changes whenever the list of product ids may have changed. It isn't stored, and apply never reads it. */
  listVersion = 0;
  /** Changes whenever a product gets another name. It isn't stored, and apply never reads it. */
  nameVersion = 0;
  /** Caches the oldest idempotency key while it is still valid, since every new key checks it. */
  #oldestKey: { readonly key: string; readonly expires: number } | undefined;

  constructor(state: Pick<StateStore, "get" | "put" | "delete">) {
    this.#state = state;
    this.#products = new Table({
      capacity: PRODUCT_CACHE_SIZE,
      load: (productId) => {
        const bytes = state.get(productKey(productId));
        return bytes && productOf(productId, StoredProduct.decode(bytes));
      },
      store: (productId, product) =>
        state.put(productKey(productId), StoredProduct.encode(product, this.#writer).finish()),
    });
    this.#counts = this.#readCounts();
  }

  #readCounts(): StoredCounts {
    const bytes = this.#state.get(COUNTS_KEY);
    return bytes === undefined ? { products: 0, events: 0, firstKey: 0, nextKey: 0 } : StoredCounts.decode(bytes);
  }

  get productCount(): number {
    return this.#counts.products;
  }

  /** The offset of the next event. */
  get eventCount(): number {
    return this.#counts.events;
  }

  writeBack(): void {
    this.#products.writeBack();
    if (!this.#countsAreDirty) return;
    this.#countsAreDirty = false;
    this.#state.put(COUNTS_KEY, StoredCounts.encode(this.#counts, this.#writer).finish());
  }

  /** Drops all caches, after the store's content was replaced. */
  reload(): void {
    this.#products.clear();
    this.listVersion++;
    this.#counts = this.#readCounts();
    this.#countsAreDirty = false;
    this.#oldestKey = undefined;
    // Reset the shared writer: a command that threw may have left a partly encoded row in it.
    this.#writer.finish();
    this.observer?.reloaded();
  }

  /** Returns the counts for a change, and marks their row for the next write-back. */
  #mutableCounts(): StoredCounts {
    this.#countsAreDirty = true;
    return this.#counts;
  }

  product(productId: string): Product | undefined {
    return this.#products.get(productId);
  }

  putProduct(product: Product, isNew: boolean): void {
    if (isNew) this.#added(product.productId);
    else if (this.product(product.productId)?.name !== product.name) this.nameVersion++;
    this.#products.put(product.productId, product);
  }

  #added(productId: string): void {
    this.#mutableCounts().products++;
    this.listVersion++;
    if (this.isDeleted(productId)) this.#state.delete(deletionKey(productId));
    this.observer?.created(productId);
  }

  deleteProduct(productId: string): void {
    this.#mutableCounts().products--;
    this.listVersion++;
    this.#products.remove(productId);
    this.#state.delete(productKey(productId));
  }

  markDeleted(productId: string, time: number): void {
    this.#state.put(deletionKey(productId), StoredDeletion.encode({ time }, this.#writer).finish());
  }

  /** Whether the product was deleted and not created again. */
  isDeleted(productId: string): boolean {
    return this.#state.get(deletionKey(productId)) !== undefined;
  }

  idempotencyEntry(key: string): IdempotencyEntry | undefined {
    const bytes = this.#state.get(idempotencyRowKey(key));
    if (bytes === undefined) return undefined;
    const { outcome, expires, request } = StoredKey.decode(bytes);
    invariant(outcome !== undefined, "a stored idempotency key must have an outcome");
    return { outcome, expires, request };
  }

  putIdempotencyEntry(key: string, kept: IdempotencyEntry, now: number): void {
    for (let looked = 0; looked < EVICTIONS_PER_KEY; looked++) this.#evictOldest(now);
    const place = this.#mutableCounts().nextKey++;
    if (key === this.#oldestKey?.key) this.#oldestKey = undefined;
    this.#state.put(idempotencyRowKey(key), StoredKey.encode({ ...kept, place }, this.#writer).finish());
    this.#state.put(keyQueueKey(place), StoredKeyPlace.encode({ key }, this.#writer).finish());
  }

  /**
   * Removes the head of the key queue, and its key, unless that key is still valid. If the key was stored again since,
   * it has a later place in the queue, and only the outdated queue entry is removed.
   */
  #evictOldest(now: number): void {
    const { firstKey, nextKey } = this.#counts;
    if (firstKey === nextKey || (this.#oldestKey !== undefined && this.#oldestKey.expires > now)) return;
    this.#oldestKey = undefined;
    const bytes = this.#state.get(keyQueueKey(firstKey));
    invariant(bytes !== undefined, () => `the idempotency key queue has no entry at position ${firstKey}`);
    const { key } = StoredKeyPlace.decode(bytes);
    const row = idempotencyRowKey(key);
    const stored = this.#state.get(row);
    const kept = stored === undefined ? undefined : StoredKey.decode(stored);
    if (kept?.place === firstKey) {
      if (kept.expires > now) {
        this.#oldestKey = { key, expires: kept.expires };
        return;
      }
      this.#state.delete(row);
    }
    this.#state.delete(keyQueueKey(firstKey));
    this.#mutableCounts().firstKey++;
  }

  addEvent({ product, ...event }: StockEvent): void {
    const { productId } = product;
    const offset = this.#mutableCounts().events++;
    this.#state.put(eventKey(offset), StoredEvent.encode({ ...event, productId, product }, this.#writer).finish());
    if (event.movement === undefined) return;
    this.#state.put(productEventKey(productId, offset), NOTHING);
    this.movements.push(event.movement);
  }

  share(storeId: string, productId: string): number {
    const bytes = this.#state.get(shareKey(storeId, productId));
    return bytes === undefined ? 0 : StoredShare.decode(bytes).quantity;
  }

  putShare(storeId: string, productId: string, quantity: number): void {
    const key = shareKey(storeId, productId);
    if (quantity === 0) this.#state.delete(key);
    else this.#state.put(key, StoredShare.encode({ quantity }, this.#writer).finish());
  }

  store(storeId: string): KnownStore {
    const bytes = this.#state.get(storeKey(storeId));
    return bytes === undefined ? { journal: "", setAside: 0 } : StoredStore.decode(bytes);
  }

  hasStore(storeId: string): boolean {
    return this.#state.get(storeKey(storeId)) !== undefined;
  }

  putStore(storeId: string, store: KnownStore): void {
    this.#state.put(storeKey(storeId), StoredStore.encode(store, this.#writer).finish());
  }

  settledSales(journal: string): number {
    const bytes = this.#state.get(journalKey(journal));
    return bytes === undefined ? 0 : StoredJournal.decode(bytes).settled;
  }

  putSettledSales(journal: string, settled: number): void {
    this.#state.put(journalKey(journal), StoredJournal.encode({ settled }, this.#writer).finish());
  }
}

export function productOf(productId: string, stored: StoredProduct): Product {
  const { name, available, setAside, price, version, lastUpdated, details } = stored;
  const product = { productId, name, available, price, version, lastUpdated, setAside };
  return details === undefined ? product : { ...product, details };
}
