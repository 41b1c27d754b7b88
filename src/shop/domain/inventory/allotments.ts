import type { Allotment, Outcome } from "../../../generated/folio/inventory/v1/inventory.js";
import { recordChange } from "./history.js";
import { outcomeOf, refused } from "./outcome.js";
import type { StockContext, StockState } from "./state.js";

/** Sets a store's share of a product, moving the difference from or to the available stock. Idempotent. */
export function allot(state: StockState, allotment: Allotment, context: StockContext): Outcome {
  const { storeId, productId, quantity, force } = allotment;
  if (storeId === "") return refused("validation_error", "storeId is missing");
  if (!Number.isSafeInteger(quantity) || quantity < 0) {
    return refused("validation_error", "quantity is a whole number from 0 on");
  }
  const product = state.product(productId);
  if (product === undefined) return refused("not_found", `product not found: ${productId}`);
  const share = state.share(storeId, productId);
  const more = quantity - share;
  if (more === 0) return outcomeOf(product);
  if (more < 0 && !force) return shareInUse(storeId, share);
  if (more > product.available) {
    return refused(
      "insufficient_inventory",
      `insufficient inventory: ${product.available} available, ${more} asked for`,
    );
  }
  if (!Number.isSafeInteger(Math.max(product.setAside, state.store(storeId).setAside) + more)) {
    return refused("validation_error", "quantity is too large: more would be set aside than can be counted");
  }
  const changed = {
    ...product,
    available: product.available - more,
    setAside: product.setAside + more,
    version: product.version + 1,
    lastUpdated: context.time,
  };
  changeShare(state, { storeId, productId }, more);
  const moved = { pieces: Math.abs(more), fromStore: more < 0 ? storeId : "", toStore: more > 0 ? storeId : "" };
  recordChange(state, { kind: "set_aside", before: product, after: changed, moved }, context);
  return outcomeOf(changed);
}

/** The refusal to lower a share without `force`: an offline store may already have sold it. */
export function shareInUse(storeId: string, share: number): Outcome {
  const doubt = `the share of ${storeId} is ${share}, and some of it may be sold already`;
  return refused("share_in_use", `${doubt}: force lowers it all the same`);
}

interface SharePlace {
  readonly storeId: string;
  readonly productId: string;
}

export function changeShare(state: StockState, { storeId, productId }: SharePlace, more: number): void {
  const { journal, setAside } = state.store(storeId);
  state.putStore(storeId, { journal, setAside: setAside + more });
  state.putShare(storeId, productId, state.share(storeId, productId) + more);
}
