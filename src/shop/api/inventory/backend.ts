import { OperatingFailure } from "../../../lib/errors.js";
import type { Caller } from "../../../server/api/schema/caller.js";
import type { StockCommand } from "../../domain/inventory/command.js";
import type { FeedPage, Held, HistoryFilter, HistoryPage } from "../../domain/inventory/history.js";
import { type Outcome, refused } from "../../domain/inventory/outcome.js";
import type { EventPage, Product, ProductPage, ProductWindow, Share } from "../../domain/inventory/state.js";

/** How long the older inventory system remembered the key of an update. */
export const KEY_RETENTION_MS = 120_000;

/**
 * A client sends this offset to learn the offset of the next event, without reading any. It can then copy all products,
 * and follow the events from that offset.
 */
export const END_OF_EVENTS = 999_999_999_999_999;

/** @returns why a client can't continue from that offset; undefined: it can */
export function offsetProblem(offset: number, end: number): string | undefined {
  if (offset <= end) return undefined;
  return (
    `offset ${offset} is beyond the next event (${end}): it is from another cluster, or from before a backup was restored. ` +
    `Read all products again, and continue from ${end}`
  );
}

/** What decides whether a caller may draw a number. */
export type DrawRights = Pick<Caller, "keyId" | "isAdministrator">;

/** What became of a stock count. */
export interface Count {
  readonly outcome: Outcome | undefined;
  /** The product's units that are set aside for stores. A count leaves them as they are. */
  readonly setAside: number;
}

/** The API's interface to stock. Every method rejects with OperatingFailure only (src/lib/errors.ts). */
export interface StockPort {
  /** Resolves when this node has applied everything that was committed before the call. */
  caughtUp(): Promise<void>;
  /**
   * Proposes a stock command, and returns each item's outcome in order.
   * @param numberFrom a sequence to draw from in the same transaction; only for an update of one product
   */
  change(
    command: StockCommand,
    numberFrom?: string,
    deadlineMs?: number,
    rights?: DrawRights,
  ): Promise<readonly Outcome[]>;
  /**
   * Records a physical stock count. Some of the counted units may belong to orders that haven't shipped.
   * @param commandWith builds the command, given the units that belong to orders
   * @param withSold whether the count includes sold units that haven't shipped; see `OrderList.unshipped`
   */
  count(productId: string, commandWith: (held?: Held) => StockCommand, withSold?: boolean): Promise<Count>;
  product(productId: string): Promise<Product | undefined>;
  /** A page of products, by id. */
  products(page: ProductWindow): Promise<ProductPage>;
  /** A page of stock changes, newest first. */
  history(filter: HistoryFilter): Promise<HistoryPage>;
  /** The shares of a store, or of all stores if `storeId` is "", up to the limit of one response. */
  shares(storeId: string): Promise<readonly Share[]>;
  /** A page of events. If there are none, it waits for one, until `waitMs` has passed or `signal` is aborted. */
  events(page: {
    readonly offset: number;
    readonly limit: number;
    readonly waitMs: number;
    readonly signal: AbortSignal;
  }): Promise<EventPage>;
  /** Like `events`, but only returns and waits for the changes of one product. */
  changesOf(productId: string, page: Parameters<StockPort["events"]>[0]): Promise<FeedPage>;
}

/**
 * Converts a failure to commit a change (no leader, or a timeout) to an outcome with the older system's error type.
 * @throws `error` itself, unless it is an OperatingFailure
 */
export function undecided(error: unknown): Outcome {
  if (!(error instanceof OperatingFailure)) throw error;
  return refused(error.code === "OUTCOME_UNKNOWN" ? "timeout" : "internal_error", error.message);
}
