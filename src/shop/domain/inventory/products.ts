import type { NewProduct, Outcome, ProductChange } from "../../../generated/folio/inventory/v1/inventory.js";
import { type ProductDetails, recordChange } from "./history.js";
import { outcomeOf, refused, versionConflict } from "./outcome.js";
import type { StockContext, StockState } from "./state.js";

/** Each change adds 1: from here on nobody counts to where numbers end. */
export const INITIAL_VERSION_MAX = 2 ** 52;

/** From this level on a deleted product is told from one that never was. */
const DELETIONS_LEVEL = 4;
/** The cluster's level from which on a version that is sent with new fields is checked. */
const SET_VERSION_LEVEL = 4;

/** What administrators do to products, one after the other, each on its own. */

export function createProduct(state: StockState, created: NewProduct, context: StockContext): Outcome {
  const { productId, name, available, price, version } = created;
  const problem = problemOf(productId, created);
  if (problem !== undefined) return problem;
  if (name === "") return refused("validation_error", "name is missing");
  if (!Number.isSafeInteger(version) || version > INITIAL_VERSION_MAX) {
    return refused("validation_error", "initialVersion is a whole number, at most 2^52");
  }
  if (state.product(productId) !== undefined) {
    return refused("validation_error", `there is a product ${productId} already`);
  }
  const lastUpdated = context.time;
  const own = { productId, name, available, price, setAside: 0, version: Math.max(1, version), lastUpdated };
  const product = { ...own, ...withDetails(undefined, created) };
  recordChange(state, { kind: "created", before: undefined, after: product }, context);
  return outcomeOf(product);
}

export function setProduct(state: StockState, change: ProductChange, context: StockContext): Outcome {
  const { productId } = change;
  const product = state.product(productId);
  if (product === undefined) return refused("not_found", `product not found: ${productId}`);
  const problem = problemOf(productId, change);
  if (problem !== undefined) return problem;
  const { version = product.version } = change;
  if (version !== product.version && context.level >= SET_VERSION_LEVEL) return versionConflict(product, version);
  const changed = {
    ...product,
    name: change.name ?? product.name,
    available: change.available ?? product.available,
    price: change.price ?? product.price,
    version: product.version + 1,
    lastUpdated: context.time,
    ...withDetails(product.details, change),
  };
  recordChange(state, { kind: "edited", before: product, after: changed }, context);
  return outcomeOf(changed);
}

export function deleteProduct(state: StockState, productId: string, context: StockContext): Outcome {
  const product = state.product(productId);
  if (product === undefined) return refused("not_found", `product not found: ${productId}`);
  if (product.setAside > 0) {
    return refused(
      "validation_error",
      `${product.setAside} of ${productId} are set aside for stores: take them back first`,
    );
  }
  state.deleteProduct(productId);
  if (context.level >= DELETIONS_LEVEL) state.markDeleted(productId, context.time);
  const gone = { ...product, version: product.version + 1, lastUpdated: context.time };
  recordChange(state, { kind: "deleted", before: product, after: gone }, context);
  return outcomeOf(gone);
}

/** Only products that have some carry them. */
function withDetails(
  before: ProductDetails | undefined,
  {
    location = before?.location ?? "",
    supplier = before?.supplier ?? "",
    reorderLevel = before?.reorderLevel ?? 0,
  }: Pick<ProductChange, keyof ProductDetails>,
): { readonly details?: ProductDetails } {
  const hasNone = before === undefined && location === "" && supplier === "" && reorderLevel === 0;
  return hasNone ? {} : { details: { location, supplier, reorderLevel } };
}

/** Nothing below zero, whatever an edge let through. */
function problemOf(
  productId: string,
  { available = 0, price = 0, reorderLevel = 0 }: Pick<ProductChange, "available" | "price" | "reorderLevel">,
): Outcome | undefined {
  if (productId === "") return refused("validation_error", "productId is missing");
  if (!Number.isSafeInteger(available) || available < 0) {
    return refused("validation_error", "available is a whole number from 0 on");
  }
  if (!Number.isSafeInteger(reorderLevel) || reorderLevel < 0) {
    return refused("validation_error", "reorderLevel is a whole number from 0 on");
  }
  return Number.isFinite(price) && price >= 0 ? undefined : refused("validation_error", "price is a number from 0 on");
}
