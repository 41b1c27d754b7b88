import type { Allotment, OpenStore, Outcome, Sale, Settle } from "../../../generated/folio/inventory/v1/inventory.js";
import { recordChange } from "./history.js";
import { findKey, keyRefusal, requestOfSale } from "./keyed-request.js";
import { outcomeOf, refused, say } from "./outcome.js";
import type { KnownStore, StockContext, StockState } from "./state.js";

// Applies the commands that concern stores (branches of the shop). Each store is run by one node, which records its
// offline sales in a local database, the sales journal. Here, `journal` is that database's random id, so it also
// identifies the node. `say` builds a rejection's text from an id in messages.ts.

/** Sets a store's share of a product, moving the difference from or to the available stock. Idempotent. */
export function allot(state: StockState, allotment: Allotment, context: StockContext): Outcome {
  const { storeId, productId, quantity, force } = allotment;
  if (storeId === "") return refused("validation_error", say("stockFieldMissing", { field: "storeId" }));
  if (!Number.isSafeInteger(quantity) || quantity < 0) {
    return refused("validation_error", say("stockInvalidCount", { field: "quantity" }));
  }
  const product = state.product(productId);
  if (product === undefined) return refused("not_found", say("stockNoProduct", { productId }));
  const share = state.share(storeId, productId);
  const amount = quantity - share;
  if (amount === 0) return outcomeOf(product);
  if (amount < 0 && !force) return shareInUse(storeId, share);
  if (amount > product.available) {
    return refused("insufficient_inventory", say("stockTooFew", { available: product.available, asked: amount }));
  }
  if (!Number.isSafeInteger(Math.max(product.setAside, state.store(storeId).setAside) + amount)) {
    return refused("validation_error", say("stockShareOverflow"));
  }
  const changed = {
    ...product,
    available: product.available - amount,
    setAside: product.setAside + amount,
    version: product.version + 1,
    lastUpdated: context.time,
  };
  changeShare(state, { storeId, productId }, amount);
  const moved = { pieces: Math.abs(amount), fromStore: amount < 0 ? storeId : "", toStore: amount > 0 ? storeId : "" };
  recordChange(state, { kind: "set_aside", before: product, after: changed, moved }, context);
  return outcomeOf(changed);
}

/** Rejects lowering a share without `force`: an offline store may already have sold it. */
export function shareInUse(storeId: string, share: number): Outcome {
  return refused("share_in_use", say("stockShareInUse", { storeId, share }));
}

interface ShareId {
  readonly storeId: string;
  readonly productId: string;
}

/** Adds `amount` to a store's share of a product, and to the store's total. The caller updates the product. */
export function changeShare(state: StockState, { storeId, productId }: ShareId, amount: number): void {
  const { journal, setAside } = state.store(storeId);
  state.putStore(storeId, { journal, setAside: setAside + amount });
  state.putShare(storeId, productId, state.share(storeId, productId) + amount);
}

/** Whether another node, identified by its sales journal, runs this store and has allocated stock to sell. */
export function isTaken(store: KnownStore, journal: string): boolean {
  return store.journal !== "" && store.journal !== journal && store.setAside > 0;
}

/**
 * Binds a store to one sales journal, or releases it. With two journals, two offline nodes would sell the same pieces.
 */
export function openStore(state: StockState, { storeId, journal, closes }: OpenStore): Outcome {
  const store = state.store(storeId);
  if (closes) {
    if (store.journal === journal) state.putStore(storeId, { ...store, journal: "" });
  } else if (store.journal !== journal) {
    if (isTaken(store, journal)) {
      return refused("store_taken", say("stockStoreTaken", { storeId }));
    }
    state.putStore(storeId, { ...store, journal });
  }
  return { refusal: "", detail: "", quantity: store.setAside, version: 0, lastUpdated: 0, documentNumber: "" };
}

/**
 * Books a store's offline sales. They are numbered 1, 2, 3, … per journal, and the state keeps the last settled number.
 * So a sale counts once however often it is reported, even if another node runs the store by now. Numbers may be
 * missing: if a store settled sales 1 to 5 and deleted them, and the cluster was then restored from a backup that ends
 * at sale 3, the store reports sale 6 next. That is accepted, because sales 4 and 5 will never be sent again.
 */
export function settle(state: StockState, settlement: Settle, context: StockContext): Outcome[] {
  return settlement.sales.map((sale) => {
    const { journal } = settlement;
    const settled = state.settledSales(journal);
    if (sale.number <= settled) return ALREADY_SETTLED;
    state.putSettledSales(journal, sale.number);
    return settleSale(state, sale, { settlement, context });
  });
}

/** The outcome of a sale that was reported before: a success that changes nothing. */
const ALREADY_SETTLED: Outcome = {
  refusal: "",
  detail: "",
  quantity: 0,
  version: 0,
  lastUpdated: 0,
  documentNumber: "",
};

/** Takes one offline sale out of the store's share, and out of the available stock if the share is too small. */
function settleSale(
  state: StockState,
  sale: Sale,
  { settlement, context }: { readonly settlement: Settle; readonly context: StockContext },
): Outcome {
  const { productId, quantity, idempotencyKey } = sale;
  const { storeId, keyRetentionMs } = settlement;
  const { steadyTime } = context;
  const request = requestOfSale(sale, storeId);
  const kept = findKey(state, { key: idempotencyKey, storeId, now: steadyTime });
  // The cluster may have booked this sale already, if the store lost its connection before the response and then sold
  // offline. Versions aren't compared, because the store may have been behind when it recorded the sale. `keyRefusal`
  // tells such a duplicate from a different request that used the same idempotency key.
  const differs = keyRefusal(kept?.request, { ...request, version: undefined }) !== undefined;
  if (kept?.outcome.refusal === "" && !differs) return kept.outcome;
  const known = state.product(productId);
  const isUnknown = known === undefined;
  // A product that was deleted, or lost in a restore, has no stock, so the whole sale is recorded as missing.
  const product = known ?? { productId, name: "", available: 0, setAside: 0, price: 0, version: 0, lastUpdated: 0 };
  // The share is only too small if an administrator or a restore has lowered it since the sale.
  const fromShare = Math.min(quantity, state.share(storeId, productId));
  const fromAvailable = Math.min(quantity - fromShare, product.available);
  const missing = quantity - fromShare - fromAvailable;
  const changed = {
    ...product,
    available: product.available - fromAvailable,
    setAside: product.setAside - fromShare,
    version: product.version + 1,
    lastUpdated: context.time,
  };
  changeShare(state, { storeId, productId }, -fromShare);
  const sold = { pieces: quantity, time: sale.time, missing };
  recordChange(state, { kind: "settled", before: product, after: changed, sold, isUnknown }, context);
  const outcome = outcomeOf(changed);
  state.putIdempotencyEntry(idempotencyKey, { outcome, expires: steadyTime + keyRetentionMs, request }, steadyTime);
  // Even an oversold sale counts as successful, because the goods have left the store. `detail` reports the shortfall.
  return missing === 0 ? outcome : { ...outcome, detail: say("stockOversold", { missing, quantity }) };
}
