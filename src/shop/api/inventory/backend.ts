import { OperatingFailure } from "../../../lib/errors.js";
import type { StockCommand } from "../../domain/inventory/command.js";
import type { Held, HistoryFilter, HistoryPage } from "../../domain/inventory/history.js";
import { type Outcome, refused } from "../../domain/inventory/outcome.js";
import type { Product, StockEvent } from "../../domain/inventory/state.js";

/** How long the older inventory system remembered the key of an update. */
export const KEY_RETENTION_MS = 120_000;

export interface ProductPage {
  readonly products: readonly Product[];
  /** Of all products. */
  readonly total: number;
}

export interface EventPage {
  /** Offsets are consecutive, from the one that was asked for. */
  readonly events: readonly StockEvent[];
  /** The offset of the next event that there will be. */
  readonly end: number;
}

/** This offset asks for that of the next event: a client that copies all products follows them from there. */
export const END_OF_EVENTS = 999_999_999_999_999;

/** @returns why a client can't continue from that offset; undefined: it can */
export function offsetProblem(offset: number, end: number): string | undefined {
  if (offset <= end) return undefined;
  return (
    `offset ${offset} is beyond the next event, which is ${end}: it comes from another cluster, or from before a backup was restored. ` +
    `Read all products again, and go on from ${end}`
  );
}

export interface Share {
  readonly storeId: string;
  readonly productId: string;
  readonly quantity: number;
}

/** All that the edge of stock sees of the node. Every call rejects with OperatingFailure only (src/lib/errors.ts). */
export interface StockPort {
  /**
   * @param numberFrom the prefix of a sequence: of an update of one product, which happens together with a draw from it, or not at all
   * @param keyId which of the keys that the cluster holds the call came with
   * @returns what each item came to, in their order
   */
  change(command: StockCommand, numberFrom?: string, deadlineMs?: number, keyId?: string): Promise<readonly Outcome[]>;
  /** A change that counts the shelf, where some pieces may belong to orders. @param withSold see `OrderList.unshipped` */
  count(productId: string, commandWith: (held?: Held) => StockCommand, withSold?: boolean): Promise<readonly Outcome[]>;
  product(productId: string): Promise<Product | undefined>;
  /** In the order of their ids. @param page behind: only those whose ids come after this one */
  products(page: {
    readonly offset: number;
    readonly limit: number;
    readonly behind?: string | undefined;
  }): Promise<ProductPage>;
  /** Newest first. */
  history(filter: HistoryFilter): Promise<HistoryPage>;
  /** What is set aside for a store; "": for all of them. In the order of their ids, as many as there may be in an answer. */
  shares(storeId: string): Promise<readonly Share[]>;
  /** With nothing to give, it waits for the next event: at most `waitMs`, and no longer than until `signal` is aborted. */
  events(page: {
    readonly offset: number;
    readonly limit: number;
    readonly waitMs: number;
    readonly signal: AbortSignal;
  }): Promise<EventPage>;
}

/** The outcome of a change that the cluster did not decide in time, by the names that older callers expect. @throws any other error */
export function undecided(error: unknown): Outcome {
  if (!(error instanceof OperatingFailure)) throw error;
  return refused(error.code === "OUTCOME_UNKNOWN" ? "timeout" : "internal_error", error.message);
}
