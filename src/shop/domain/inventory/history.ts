import type { Command, Held, Movement, ProductDetails } from "../../../generated/folio/inventory/v1/inventory.js";
import type { EventKind, Product, StockContext, StockEvent, StockState } from "./state.js";

export type { Held, Movement, ProductDetails };

/** The cluster's level from which on each change tells who asked for it and why, and stock can be counted and transferred. */
export const HISTORY_LEVEL = 5;
/** From this one on counts allow for orders, moves are checked and recorded with their stores, and orders leave no keys. */
export const SHELF_LEVEL = 6;

/** What a change was, as the history names it, and what events call it. */
const EVENT_KINDS = {
  created: "product_created",
  changed: "product_updated",
  counted: "product_updated",
  transferred: "product_updated",
  set_aside: "product_updated",
  /** Sold at a store while it was cut off. */
  settled: "product_updated",
  edited: "product_updated",
  deleted: "product_deleted",
  /** Nothing changed hands: no more are available than the product's reorder level. */
  reorder: "reorder_level_reached",
} as const satisfies Readonly<Record<string, EventKind>>;

export type MovementKind = keyof typeof EVENT_KINDS;
export const MOVEMENT_KINDS = Object.keys(EVENT_KINDS) as readonly MovementKind[];

/** Who changes stock, and why, as its history tells it. */
export type Cause = Omit<Movement, "kind" | "available" | "setAside">;

export function causeOf({ author, body, reference = "", reason = "", generatedBy = "" }: Command): Cause {
  const storeId = body?.$case === "settle" ? body.value.storeId : (author?.storeId ?? "");
  return { principal: author?.principal ?? "", storeId, reference, reason, generatedBy };
}

interface ProductChange {
  readonly kind: Exclude<MovementKind, "reorder">;
  /** undefined: there was none. */
  readonly before: Product | undefined;
  /** Of one that was deleted, as it was, with the next version. */
  readonly after: Product;
  readonly documentNumber?: string;
  readonly moved?: Movement["moved"];
}

/** Keeps what became of a product: the product itself, unless it was deleted, and the event that tells of it. */
export function recordChange(state: StockState, change: ProductChange, context: StockContext): void {
  const { kind, before, after, documentNumber = "" } = change;
  const { time, cause, order } = context;
  const isThere = kind !== "deleted";
  if (isThere) state.putProduct(after, before === undefined);
  const event = { product: after, time, documentNumber };
  if (cause === undefined) {
    state.addEvent({ ...event, kind: EVENT_KINDS[kind] });
    return;
  }
  const by = { ...cause, reference: order ?? cause.reference };
  const movement = {
    ...by,
    kind,
    available: (isThere ? after.available : 0) - (before?.available ?? 0),
    setAside: (isThere ? after.setAside : 0) - (before?.setAside ?? 0),
    moved: context.level < SHELF_LEVEL ? undefined : change.moved,
  };
  state.addEvent({ ...event, kind: EVENT_KINDS[kind], movement });
  if (!isThere || !isLow(after) || (before !== undefined && isLow(before))) return;
  const reorder = { ...by, kind: "reorder", available: 0, setAside: 0 };
  state.addEvent({ ...event, kind: EVENT_KINDS.reorder, movement: reorder });
}

function isLow({ available, details }: Product): boolean {
  return details !== undefined && details.reorderLevel > 0 && available <= details.reorderLevel;
}

export interface HistoryFilter {
  /** undefined: all. Of one there is what came from level 5 on. */
  readonly productId: string | undefined;
  /** The offset that the newest wanted change stands before. */
  readonly before: number;
  /** ms since the epoch: from then on, and before then. */
  readonly from: number;
  readonly to: number;
  readonly limit: number;
}

export interface PastChange extends StockEvent {
  readonly offset: number;
}

export interface HistoryPage {
  readonly changes: readonly PastChange[];
  /** What the next page stands before; undefined: these were the last. */
  readonly next: number | undefined;
}
