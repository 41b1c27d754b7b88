import type { Command, Held, Movement, ProductDetails } from "../../../generated/folio/inventory/v1/inventory.js";
import { invariant } from "../../../lib/assert.js";
import type { EventKind, Product, StockContext, StockEvent, StockState } from "./state.js";

export type { Held, Movement, ProductDetails };

/** Maps the history's kinds of movement to the kinds of event. */
const EVENT_KINDS = {
  created: "product_created",
  changed: "product_updated",
  counted: "product_updated",
  transferred: "product_updated",
  set_aside: "product_updated",
  /** An offline store reported a sale. */
  settled: "product_updated",
  edited: "product_updated",
  deleted: "product_deleted",
  /** The available pieces fell to the product's reorder level. No pieces moved. */
  reorder: "reorder_level_reached",
} as const satisfies Readonly<Record<string, EventKind>>;

export type MovementKind = keyof typeof EVENT_KINDS;
export const MOVEMENT_KINDS = Object.keys(EVENT_KINDS) as readonly MovementKind[];

/** Who changed the stock and why, for the history. */
export type Cause = Omit<Movement, "kind" | "available" | "setAside">;

export function causeOf({ author, body, reference = "", reason = "", generatedBy = "" }: Command): Cause {
  const storeId = body?.$case === "settle" ? body.value.storeId : (author?.storeId ?? "");
  return { principal: author?.principal ?? "", storeId, reference, reason, generatedBy };
}

interface ProductChange {
  readonly kind: Exclude<MovementKind, "reorder">;
  /** undefined if the product is new. */
  readonly before: Product | undefined;
  /** For a deletion: the product as it was, with the next version. */
  readonly after: Product;
  readonly documentNumber?: string;
  readonly moved?: Movement["moved"];
  readonly sold?: Movement["sold"];
  /** The product is unknown, and `after` only stands in for it in the event. */
  readonly isUnknown?: boolean;
}

/** Stores a changed product, unless it is deleted or unknown, and appends the event for the change. */
export function recordChange(state: StockState, change: ProductChange, context: StockContext): void {
  const { kind, before, after, documentNumber = "" } = change;
  const { time, cause, order } = context;
  const exists = kind !== "deleted" && change.isUnknown !== true;
  if (exists) state.putProduct(after, before === undefined);
  const event = { product: after, time, documentNumber };
  invariant(cause !== undefined, "an applied change must have a cause");
  const by = { ...cause, reference: order ?? cause.reference };
  const movement = {
    ...by,
    kind,
    available: (exists ? after.available : 0) - (before?.available ?? 0),
    setAside: (exists ? after.setAside : 0) - (before?.setAside ?? 0),
    moved: change.moved,
    sold: change.sold,
  };
  // Programs copy the products from these events. Any kind but a deletion would make them create an unknown product.
  state.addEvent({ ...event, kind: EVENT_KINDS[exists ? kind : "deleted"], movement });
  // Add a reorder event only when the stock first falls to the reorder level, not for every sale below it.
  if (!exists || !isLow(after) || (before !== undefined && isLow(before))) return;
  const reorder = { ...by, kind: "reorder", available: 0, setAside: 0 };
  state.addEvent({ ...event, kind: EVENT_KINDS.reorder, movement: reorder });
}

function isLow({ available, details }: Product): boolean {
  return details !== undefined && details.reorderLevel > 0 && available <= details.reorderLevel;
}

export interface HistoryFilter {
  /** undefined for all products. Filtering by product only finds changes that were made at level 5 or later. */
  readonly productId: string | undefined;
  /** Only changes with a lower offset are returned. */
  readonly before: number;
  /** `from` is inclusive and `to` exclusive, both in ms since the epoch. */
  readonly from: number;
  readonly to: number;
  readonly limit: number;
}

export interface PastChange extends StockEvent {
  readonly offset: number;
}

/** Changes after an offset, oldest first. */
export interface FeedPage {
  readonly changes: readonly PastChange[];
  /** The offset of the next change of any product. */
  readonly end: number;
}

export interface HistoryPage {
  readonly changes: readonly PastChange[];
  /** The `before` of the next page; undefined on the last page. */
  readonly next: number | undefined;
}
