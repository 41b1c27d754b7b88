import type {
  KeyedRequest,
  Movement,
  Outcome,
  ProductDetails,
} from "../../../generated/folio/inventory/v1/inventory.js";
import type { Rules } from "../levels.js";

export interface Product {
  readonly productId: string;
  readonly name: string;
  /** Never below 0. */
  readonly available: number;
  /** The pieces allotted to stores. They are not included in `available`. */
  readonly setAside: number;
  readonly price: number;
  /** 1 or more; each change adds 1. */
  readonly version: number;
  /** ms since the epoch. */
  readonly lastUpdated: number;
  /** undefined if the product has no optional field. */
  readonly details?: ProductDetails | undefined;
}

export type EventKind = "product_created" | "product_updated" | "product_deleted" | "reorder_level_reached";

/** One change of one product; events have consecutive offsets, from 0. */
export interface StockEvent {
  readonly kind: EventKind;
  /** The product after the change. For a deletion: as it was, with the next version. */
  readonly product: Product;
  /** ms since the epoch. */
  readonly time: number;
  /** The number that the same command drew; "" if none. */
  readonly documentNumber: string;
  /** Who changed the stock, why and by how much. Absent in events from before level 5. */
  readonly movement?: Movement | undefined;
}

/** The stored outcome of an idempotency key. */
export interface IdempotencyEntry {
  readonly outcome: Outcome;
  /** The steady time at which the key expires, ms. */
  readonly expires: number;
  /** The fingerprint of the request. Keys from before level 4 have none, so any request with such a key is a retry. */
  readonly request: KeyedRequest | undefined;
}

/** A store as the cluster knows it. */
export interface KnownStore {
  /** The sales journal of the node that runs the store; "" if none does. */
  readonly journal: string;
  /** The total of the store's shares. */
  readonly setAside: number;
}

/** The state that apply reads and changes. It is synchronous, and its results are never changed in place. */
export interface StockState {
  product(productId: string): Product | undefined;
  putProduct(product: Product, isNew: boolean): void;
  deleteProduct(productId: string): void;
  /** Remembers that the product was deleted, until it is created again. @param time ms since the epoch */
  markDeleted(productId: string, time: number): void;
  /** Looks up an idempotency key. An expired one may or may not be returned, so apply must check `expires`. */
  idempotencyEntry(key: string): IdempotencyEntry | undefined;
  /** Stores an outcome, and deletes some keys that have expired by `now`. */
  putIdempotencyEntry(key: string, kept: IdempotencyEntry, now: number): void;
  addEvent(event: StockEvent): void;
  /** The pieces of a product that are set aside for a store. */
  share(storeId: string, productId: string): number;
  putShare(storeId: string, productId: string, quantity: number): void;
  store(storeId: string): KnownStore;
  /** Whether the store was ever opened or given a share. */
  hasStore(storeId: string): boolean;
  putStore(storeId: string, store: KnownStore): void;
  /** The number of a journal's last settled sale; 0 if none. */
  settledSales(journal: string): number;
  putSettledSales(journal: string, settled: number): void;
}

/** Everything that apply knows beside the command and the state. Its only clock is the entry's. */
export interface StockContext {
  /** ms since the epoch. */
  readonly time: number;
  /** Like `time`, but it never goes back. Idempotency keys expire by it. */
  readonly steadyTime: number;
  readonly rules: Rules;
  /** The outputs of the command's earlier parts: the number that was drawn. */
  readonly earlierOutputs?: readonly string[];
  /** The order that takes or returns the pieces, such as "order 7". */
  readonly order?: string | undefined;
  /** Who sent the command and why. Absent while a command is only planned. */
  readonly cause?: Omit<Movement, "kind" | "available" | "setAside">;
}

/** The pieces of a product that are set aside for a store. */
export interface Share {
  readonly storeId: string;
  readonly productId: string;
  readonly quantity: number;
}

export interface ProductWindow {
  readonly offset: number;
  readonly limit: number;
  /** The page starts after this product id; undefined to start at the first. */
  readonly behind?: string | undefined;
  /** Only lists the products whose id or name has each of these words, ignoring case and accents. */
  readonly search?: string | undefined;
}

export interface ProductPage {
  readonly products: readonly Product[];
  /** The number of all products, or of all that a search finds. */
  readonly total: number;
}

export interface EventPage {
  /** Offsets are consecutive, from the one that was asked for. */
  readonly events: readonly StockEvent[];
  /** The offset that the next event will get. */
  readonly end: number;
}
