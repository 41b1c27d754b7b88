import type { StockCommand } from "../../domain/inventory/command.js";
import type { Outcome } from "../../domain/inventory/outcome.js";
import type { Product, ProductPage, ProductWindow } from "../../domain/inventory/state.js";
import type { DrawRights } from "../inventory/backend.js";

/** A store's connection to the cluster, and how stale its data may be. */
export interface StoreStatus {
  readonly storeId: string;
  /** Whether the store has recently heard from the cluster. */
  readonly isConnected: boolean;
  /** The store's data includes everything that was committed by this time, in ms since the epoch. */
  readonly asOf: number;
  /** The seconds since `asOf`. */
  readonly ageSeconds: number;
  readonly products: number;
  /** The number of offline sales that the cluster doesn't know yet. */
  readonly unsettledSales: number;
  /** When the node started, ms since the epoch. */
  readonly startedAt: number;
}

export type StoreUpdate = Extract<StockCommand["body"], { $case: "update" }>["value"]["changes"][number];

export interface SaleAuthor extends DrawRights {
  readonly principal: string;
  readonly requestId: string;
  /** A sequence to draw a number from in the same transaction. */
  readonly numberFrom?: string | undefined;
}

/** The API's interface to a store. Reads use the node's own state, so they work offline. */
export interface StorePort {
  syncStatus(): StoreStatus;
  /** Resolves once the store has caught up with the cluster after its start, or has found itself offline. */
  readonly firstContact: Promise<unknown>;
  /** The size of the node's data on disk, in bytes. */
  storedBytes(): Promise<number>;
  /** Catches up with the cluster. @returns whether it responded */
  refresh(): Promise<boolean>;
  product(productId: string): Product | undefined;
  /** A page of products, by id. @throws OperatingFailure */
  products(page: ProductWindow): Promise<ProductPage>;
  /**
   * Applies updates through the cluster. While the cluster is unreachable, it sells from the stock that is allocated to
   * this store instead. Returns one outcome per update, in order.
   */
  update(updates: readonly StoreUpdate[], by: SaleAuthor): Promise<readonly Outcome[]>;
}
