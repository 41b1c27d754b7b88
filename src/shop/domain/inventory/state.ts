import type {
  KeyedRequest,
  Movement,
  Outcome,
  ProductDetails,
} from "../../../generated/folio/inventory/v1/inventory.js";

export interface Product {
  readonly productId: string;
  readonly name: string;
  /** Never below 0. */
  readonly available: number;
  /** For stores (Allot), beside what is available. */
  readonly setAside: number;
  readonly price: number;
  /** 1 or more; each change adds 1. */
  readonly version: number;
  /** ms since the epoch. */
  readonly lastUpdated: number;
  /** undefined: it has none of them. */
  readonly details?: ProductDetails | undefined;
}

export type EventKind = "product_created" | "product_updated" | "product_deleted" | "reorder_level_reached";

/** One change of one product; events have consecutive offsets, from 0. */
export interface StockEvent {
  readonly kind: EventKind;
  /** As it is now; of one that was deleted, as it was, with the next version. */
  readonly product: Product;
  /** ms since the epoch. */
  readonly time: number;
  /** What was drawn in the same command; "": nothing. */
  readonly documentNumber: string;
  /** Absent: a level before 5 kept it. */
  readonly movement?: Movement | undefined;
}

/** What became of an idempotency key. */
export interface KeptOutcome {
  readonly outcome: Outcome;
  /** By the time that never goes back, ms. */
  readonly expires: number;
  /** What the key stands for; undefined: a level before 4 kept it, and whatever comes with the key is a repeat. */
  readonly request: KeyedRequest | undefined;
}

/** A store as the cluster knows it. */
export interface KnownStore {
  /** Of the node that sells its shares; "": no node does. */
  readonly journal: string;
  /** What is set aside for it, of all products. */
  readonly setAside: number;
}

/** All that apply reads and changes; synchronous. What it returns is never changed in place. */
export interface StockState {
  product(productId: string): Product | undefined;
  /** @param isNew there was none of this id */
  putProduct(product: Product, isNew: boolean): void;
  deleteProduct(productId: string): void;
  /** From now on it is known that there was such a product, until there is one again. @param time ms since the epoch */
  markDeleted(productId: string, time: number): void;
  /** One that has expired may or may not be there any more: apply must not care. */
  keptOutcome(key: string): KeptOutcome | undefined;
  /** @param now by which the oldest keys may be forgotten */
  keepOutcome(key: string, kept: KeptOutcome, now: number): void;
  addEvent(event: StockEvent): void;
  /** What is set aside of a product for a store. */
  share(storeId: string, productId: string): number;
  putShare(storeId: string, productId: string, quantity: number): void;
  store(storeId: string): KnownStore;
  /** Whether it was ever opened or given a share. */
  hasStore(storeId: string): boolean;
  putStore(storeId: string, store: KnownStore): void;
  /** Number of a journal's last sale that was settled; 0: none was. */
  settledSales(journal: string): number;
  putSettledSales(journal: string, settled: number): void;
}

/** The only clock there is is the entry's. */
export interface StockContext {
  /** ms since the epoch. */
  readonly time: number;
  /** As `time`, but it never goes back: idempotency keys expire by it. */
  readonly steadyTime: number;
  /** What the cluster goes by (src/raft/state-machine/feature-levels.ts). */
  readonly level: number;
  /** The outputs of the command's earlier parts: the number that was drawn. */
  readonly earlierOutputs?: readonly string[];
  /** Whose pieces they are: "order 7"; absent: no order's. */
  readonly order?: string | undefined;
  /** Who asked for it and why; of a command that is applied. */
  readonly cause?: Omit<Movement, "kind" | "available" | "setAside">;
}
