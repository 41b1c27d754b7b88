import type { Product, StockEvent } from "./state.js";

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
}

export interface ProductPage {
  readonly products: readonly Product[];
  /** The number of all products. */
  readonly total: number;
}

export interface EventPage {
  /** Offsets are consecutive, from the one that was asked for. */
  readonly events: readonly StockEvent[];
  /** The offset that the next event will get. */
  readonly end: number;
}
