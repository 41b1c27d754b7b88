import type { Change, Outcome, Sale } from "../../../generated/folio/inventory/v1/inventory.js";
import { keptUnder, keyedRequest, keyProblem, requestOfSale } from "./keyed-request.js";
import { outcomeOf, refused, versionConflict } from "./outcome.js";
import type { Product, StockState } from "./state.js";

type KnownState = Pick<StockState, "product" | "share" | "store" | "settledSales" | "keptOutcome">;

/** What a store knows by itself: its own copy of the state, and what it sold since, which no copy has yet. */
export interface StoreKnowledge {
  readonly storeId: string;
  readonly journal: string;
  readonly state: KnownState;
  readonly sales: KnownSales;
}

/** Of the store's journal; some may be settled already. */
export interface KnownSales {
  /** In their order. */
  of(productId: string): readonly Sale[];
  under(idempotencyKey: string): Sale | undefined;
}

/** What is left of the store's share; nothing, if another journal sells it. */
function shareOf({ storeId, journal, state }: StoreKnowledge, productId: string): number {
  return state.store(storeId).journal === journal ? state.share(storeId, productId) : 0;
}

/**
 * The product as a store sells it while it is cut off: its share, and a version that each sale raises by one, as settling will.
 * @param through of its own sales, those up to that number
 * @returns undefined: the store has no share of it
 */
export function productAtStore(
  knowledge: StoreKnowledge,
  product: Product,
  through = Number.MAX_SAFE_INTEGER,
): Product | undefined {
  const { journal, state, sales } = knowledge;
  const settled = state.settledSales(journal);
  const open = sales.of(product.productId).filter(({ number }) => number > settled && number <= through);
  const share = shareOf(knowledge, product.productId);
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
  /** undefined: nothing is sold, or it was sold before. */
  readonly sold: Omit<Sale, "number"> | undefined;
}

/**
 * Sells from the store's share, with the checks of any update and in their order.
 * @param now ms since the epoch
 * @returns undefined: the store has no share of the product
 */
export function sellFromShare(knowledge: StoreKnowledge, change: Change, now: number): ShareSale | undefined {
  const { productId, delta, version, idempotencyKey } = change;
  if (productId === "") return refuses("missing_product_id", "invalid request: productId is missing");
  if (idempotencyKey === "") return refuses("invalid_request", "invalid request: idempotencyKey is missing");
  const known = knownUnderKey(knowledge, change, now);
  if (known !== undefined) return { outcome: known, sold: undefined };
  const product = knowledge.state.product(productId);
  if (product === undefined) return refuses("product_not_found", `product not found: ${productId}`);
  const here = productAtStore(knowledge, product);
  if (here === undefined) return undefined;
  if (version !== here.version) return { outcome: versionConflict(here, version), sold: undefined };
  if (delta >= 0) return refuses("cut_off", "this store is cut off from the others: it can sell, and nothing else");
  if (here.available + delta < 0) {
    return refuses(
      "insufficient_inventory",
      `insufficient inventory: ${here.available} left of this store's share, ${-delta} asked for`,
    );
  }
  const after = { ...here, available: here.available + delta, version: version + 1, lastUpdated: now };
  return { outcome: outcomeOf(after), sold: { productId, quantity: -delta, idempotencyKey, version, time: now } };
}

/** What the key came to, here or in the cluster; undefined: it is new, or the cluster refused the same before. */
function knownUnderKey(knowledge: StoreKnowledge, change: Change, now: number): Outcome | undefined {
  const { storeId, state, sales } = knowledge;
  const { productId, idempotencyKey } = change;
  const request = keyedRequest(change, storeId, now);
  const kept = keptUnder(state, { key: idempotencyKey, storeId, now });
  if (kept !== undefined) {
    const problem = keyProblem(kept.request, request);
    if (problem !== undefined || kept.outcome.refusal === "") return problem ?? kept.outcome;
  }
  const sale = sales.under(idempotencyKey);
  const product = state.product(productId);
  if (sale === undefined || product === undefined) return undefined;
  const atStore = productAtStore(knowledge, product, sale.number) ?? product;
  return keyProblem(requestOfSale(sale, storeId), request) ?? outcomeOf(atStore);
}

function refuses(refusal: string, detail: string): ShareSale {
  return { outcome: refused(refusal, detail), sold: undefined };
}
