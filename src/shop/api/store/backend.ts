import type { StockCommand } from "../../domain/inventory/command.js";
import type { Outcome } from "../../domain/inventory/outcome.js";
import type { Product } from "../../domain/inventory/state.js";
import type { ProductPage } from "../inventory/backend.js";

/** How a store stands towards the others. */
export interface StoreStanding {
  readonly storeId: string;
  /** Whether it has just heard from the cluster. */
  readonly isConnected: boolean;
  /** The store shows at least everything that was committed by then, ms since the epoch. */
  readonly asOf: number;
  /** How long ago that is. */
  readonly ageSeconds: number;
  readonly products: number;
  /** Sales from its shares that the cluster does not know yet. */
  readonly unsettledSales: number;
  /** When the node began, ms since the epoch. */
  readonly startedAt: number;
}

export type StoreUpdate = Extract<StockCommand["body"], { $case: "update" }>["value"]["changes"][number];

export interface SaleAuthor {
  readonly principal: string;
  readonly requestId: string;
  /** Which of the keys that the cluster holds the call came with. */
  readonly keyId?: string | undefined;
  /** The prefix of a sequence from which a number is drawn, too. */
  readonly numberFrom?: string | undefined;
}

/** All that the edge of a store sees of its node. It answers from what the node has, cut off or not. */
export interface StorePort {
  standing(): StoreStanding;
  /** What the node keeps on its disk, bytes. */
  storedBytes(): Promise<number>;
  /** Asks the cluster what is new. @returns whether it answered */
  refresh(): Promise<boolean>;
  product(productId: string): Product | undefined;
  /** In the order of their ids. @throws OperatingFailure */
  products(page: { readonly offset: number; readonly limit: number }): Promise<ProductPage>;
  /**
   * Through the cluster; while that cannot be reached, from the store's shares.
   * @returns what each came to, in their order
   */
  update(updates: readonly StoreUpdate[], by: SaleAuthor): Promise<readonly Outcome[]>;
}
