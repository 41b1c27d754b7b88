/**
 * The wording of everything that apply tells a caller. Reword freely: only an id and its values are stored. Renaming an
 * id or its placeholders changes what apply stores, so that needs a new level (../levels.ts).
 */
// biome-ignore format: one message a line
export const MESSAGES = {
  stockNeedsProduct: "invalid request: productId is missing",
  stockNeedsKey: "invalid request: idempotencyKey is missing",
  stockFieldMissing: "{field} is missing",
  stockInvalidCount: "{field} must be a non-negative integer",
  stockInvalidAmount: "{field} must be a non-negative number",
  stockInvalidVersion: "initialVersion must be an integer up to 2^52",
  stockNoProduct: "product not found: {productId}",
  stockProductExists: "product {productId} already exists",
  stockVersionConflict: "version conflict: expected {expected}, got {seen}",
  stockOfProduct: "{productId}: {problem}",
  stockTooFew: "insufficient inventory: {available} available, {asked} requested",
  stockTooFewAtStore: "insufficient inventory: {available} at store {storeId}, {asked} requested",
  stockOverflow: "invalid delta: the resulting quantity would be too large",
  stockShareOverflow: "quantity is too large: the total set aside would overflow",
  stockStaleCount: "{productId} changed while the count was being applied: try again",
  stockCountBelowHeld: "{counted} units were counted, but {held} are held for orders: ship or cancel those first",
  stockNoStore: "there is no store {storeId}: allocate stock to it first",
  stockStoreTaken: "store {storeId} is already run by another node, which has stock set aside for it",
  stockShareInUse: "store {storeId} has {share} units allocated and may have sold some of them offline: use force to lower the allocation anyway",
  stockStillAllotted: "{setAside} units of {productId} are set aside for stores: set their allocations to 0 first",
  stockOversold: "{missing} of the {quantity} units sold were not in stock",
  stockKeyMismatch: "this idempotencyKey was already used for a request with a different {fields}: use a new key",
  stockAnd: "{first} and {second}",
  stockKeyRepeated: "an earlier change in this list has the same idempotencyKey: each change needs its own key",
} as const;

export type MessageId = keyof typeof MESSAGES;
