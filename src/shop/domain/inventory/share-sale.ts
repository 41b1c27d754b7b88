import type { Change, Outcome, Sale } from "../../../generated/folio/inventory/v1/inventory.js";
import { findKey, keyedRequest, keyRefusal, requestOfSale } from "./keyed-request.js";
import { outcomeOf, readable, refused, say, versionConflict } from "./outcome.js";
import type { Product, StockState } from "./state.js";

type KnownState = Pick<StockState, "product" | "share" | "store" | "settledSales" | "idempotencyEntry">;

/** An offline store's view: its copy of the state, and the sales it has made since. */
export interface StoreView {
  readonly storeId: string;
  readonly journal: string;
  readonly state: KnownState;
  readonly sales: KnownSales;
}

/** The sales in the store's journal. Some may already be settled. */
export interface KnownSales {
  /** A product's sales, oldest first. */
  of(productId: string): readonly Sale[];
  under(idempotencyKey: string): Sale | undefined;
}

/** The store's share of a product; 0 if another journal is bound to the store. */
function shareOf({ storeId, journal, state }: StoreView, productId: string): number {
  return state.store(storeId).journal === journal ? state.share(storeId, productId) : 0;
}

/**
 * The product as an offline store shows it: its remaining share, and a version that each sale raises by one, as
 * settling will.
 * @param through only count the store's sales up to this number
 * @returns undefined if the store has no share of the product
 */
export function productAtStore(
  view: StoreView,
  product: Product,
  through = Number.MAX_SAFE_INTEGER,
): Product | undefined {
  const { journal, state, sales } = view;
  const settled = state.settledSales(journal);
  const open = sales.of(product.productId).filter(({ number }) => number > settled && number <= through);
  const share = shareOf(view, product.productId);
  if (share === 0 && open.length === 0) return undefined;
  const sold = open.reduce((sum, { quantity }) => sum + quantity, 0);
  return {
    ...product,
    available: Math.max(0, share - sold),
    version: product.version + open.length,
    lastUpdated: open.at(-1)?.time ?? product.lastUpdated,
  };
}

export interface ShareSale {
  readonly outcome: Outcome;
  /** The new sale; undefined for a rejection or a retry. */
  readonly sold: Omit<Sale, "number"> | undefined;
}

/**
 * Sells from the store's share, with the checks of any update and in their order.
 * @param now ms since the epoch
 * @returns undefined: the store has no share of the product
 */
export function sellFromShare(view: StoreView, change: Change, now: number): ShareSale | undefined {
  const { productId, delta, version, idempotencyKey } = change;
  if (productId === "") return refuses("missing_product_id", say("stockNeedsProduct"));
  if (idempotencyKey === "") return refuses("invalid_request", say("stockNeedsKey"));
  const known = replayDecision(view, change, now);
  if (known !== undefined) return { outcome: readable(known), sold: undefined };
  const product = view.state.product(productId);
  if (product === undefined) return refuses("product_not_found", say("stockNoProduct", { productId }));
  const here = productAtStore(view, product);
  if (here === undefined) return undefined;
  if (version !== here.version) return { outcome: readable(versionConflict(here, version)), sold: undefined };
  if (delta >= 0) return refuses("cut_off", "this store is offline, so it can only record sales");
  if (here.available + delta < 0) {
    return refuses(
      "insufficient_inventory",
      `insufficient inventory: ${here.available} left of this store's share, ${-delta} requested`,
    );
  }
  const after = { ...here, available: here.available + delta, version: version + 1, lastUpdated: now };
  return { outcome: outcomeOf(after), sold: { productId, quantity: -delta, idempotencyKey, version, time: now } };
}

/**
 * The earlier outcome of a key, here or in the cluster; undefined if the key is new, or the cluster rejected the same
 * request.
 */
function replayDecision(view: StoreView, change: Change, now: number): Outcome | undefined {
  const { storeId, state, sales } = view;
  const { productId, idempotencyKey } = change;
  const request = keyedRequest(change, storeId, now);
  const kept = findKey(state, { key: idempotencyKey, storeId, now });
  if (kept !== undefined) {
    const problem = keyRefusal(kept.request, request);
    if (problem !== undefined || kept.outcome.refusal === "") return problem ?? kept.outcome;
  }
  const sale = sales.under(idempotencyKey);
  const product = state.product(productId);
  if (sale === undefined || product === undefined) return undefined;
  const atStore = productAtStore(view, product, sale.number) ?? product;
  return keyRefusal(requestOfSale(sale, storeId), request) ?? outcomeOf(atStore);
}

function refuses(refusal: string, detail: string): ShareSale {
  return { outcome: readable(refused(refusal, detail)), sold: undefined };
}
