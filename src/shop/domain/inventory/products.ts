import type { NewProduct, Outcome, ProductChange } from "../../../generated/folio/inventory/v1/inventory.js";
import { type ProductDetails, recordChange } from "./history.js";
import { outcomeOf, refused, say, versionConflict } from "./outcome.js";
import { PRODUCT_FIELDS, valueIn } from "./product-fields.js";
import type { StockContext, StockState } from "./state.js";

// Applies the commands that create, edit and delete products. `say` builds a rejection's text from an id in
// messages.ts, and `recordChange` stores the product and appends its event.

/** The highest version that a new product may start with. It leaves room for 2^52 changes within the safe integers. */
export const INITIAL_VERSION_MAX = 2 ** 52;

export function createProduct(state: StockState, created: NewProduct, context: StockContext): Outcome {
  const { productId, name, available, price, version } = created;
  const problem = validateFields(created);
  if (problem !== undefined) return problem;
  if (name === "") return refused("validation_error", say("stockFieldMissing", { field: "name" }));
  if (!Number.isSafeInteger(version) || version > INITIAL_VERSION_MAX) {
    return refused("validation_error", say("stockInvalidVersion"));
  }
  if (state.product(productId) !== undefined) {
    return refused("validation_error", say("stockProductExists", { productId }));
  }
  const lastUpdated = context.time;
  const basics = { productId, name, available, price, setAside: 0, version: Math.max(1, version), lastUpdated };
  const product = { ...basics, ...withDetails(undefined, created) };
  recordChange(state, { kind: "created", before: undefined, after: product }, context);
  return outcomeOf(product);
}

export function setProduct(state: StockState, change: ProductChange, context: StockContext): Outcome {
  const { productId } = change;
  const product = state.product(productId);
  if (product === undefined) return refused("not_found", say("stockNoProduct", { productId }));
  const problem = validateFields(change);
  if (problem !== undefined) return problem;
  const { version = product.version } = change;
  if (version !== product.version) return versionConflict(product, version);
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
  if (product === undefined) return refused("not_found", say("stockNoProduct", { productId }));
  if (product.setAside > 0) {
    return refused("validation_error", say("stockStillAllotted", { setAside: product.setAside, productId }));
  }
  state.deleteProduct(productId);
  state.markDeleted(productId, context.time);
  const deleted = { ...product, version: product.version + 1, lastUpdated: context.time };
  recordChange(state, { kind: "deleted", before: product, after: deleted }, context);
  return outcomeOf(deleted);
}

/** Merges a change into a product's optional fields. If it never had any and gets none, `details` stays absent. */
function withDetails(before: ProductDetails | undefined, change: ProductChange): { readonly details?: ProductDetails } {
  const fields = PRODUCT_FIELDS.filter(({ isDetail }) => isDetail);
  const values = fields.map((field) => [field.key, change[field.key] ?? valueIn(before ?? {}, field)]);
  const hasNone = before === undefined && values.every(([, value]) => value === "" || value === 0);
  return hasNone ? {} : { details: Object.fromEntries(values) };
}

/**
 * Validates the id and the numeric fields, without relying on the API's validation. Don't reorder the checks: the first
 * error is stored in the journal, so every version must report the same one.
 */
function validateFields(change: ProductChange): Outcome | undefined {
  if (change.productId === "") return refused("validation_error", say("stockFieldMissing", { field: "productId" }));
  for (const kind of ["count", "amount"] as const) {
    const isValid = (value: number) => value >= 0 && (kind === "count" ? Number.isSafeInteger : Number.isFinite)(value);
    const wrong = PRODUCT_FIELDS.find((field) => field.kind === kind && !isValid(Number(valueIn(change, field))));
    const id = kind === "count" ? "stockInvalidCount" : "stockInvalidAmount";
    if (wrong !== undefined) return refused("validation_error", say(id, { field: wrong.key }));
  }
  return undefined;
}
