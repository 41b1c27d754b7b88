import type { Change, Outcome } from "../../../generated/folio/inventory/v1/inventory.js";
import { recordChange } from "./history.js";
import { CHANGE_KEY_TTL_MS, findKey, keyedRequest, keyRefusal, REFUSAL_KEY_TTL_MS } from "./keyed-request.js";
import { outcomeOf, refused, say, versionConflict } from "./outcome.js";
import type { Product, StockContext, StockState } from "./state.js";
import { changeShare, shareInUse } from "./stores.js";

/** A stock change, with the fields that it inherits from its command. */
export interface ChangeRequest {
  readonly change: Change;
  /** "" if the command names no store. */
  readonly storeId: string;
  readonly keyRetentionMs: number;
  readonly ofOrder?: boolean | undefined;
}

/**
 * The rejection code for a stock count that lost a race. The proposing node adds up the units that belong to unshipped
 * orders, and the product changed before the count was applied. The node then adds them up again and retries with the
 * same idempotency key, so this rejection is never stored under the key.
 */
export const STALE_COUNT = "stale_count";

/**
 * The planned result of a stock change. Nothing has been applied yet. The verdict "repeats" means a retry, which gets
 * the stored outcome.
 */
export interface Decision {
  readonly verdict: "acts" | "refuses" | "repeats";
  /** The idempotency key already has a record, which must not be overwritten. */
  readonly isKeyTaken: boolean;
  readonly outcome: Outcome;
  /** undefined: nothing changes. */
  readonly effect: Effect | undefined;
}

interface Effect {
  readonly before: Product;
  readonly after: Product;
  readonly moves: readonly Move[];
}

/** A change in the number of pieces at a store, or in the available stock if `storeId` is "". */
interface Move {
  readonly storeId: string;
  readonly amount: number;
}

/**
 * Plans a stock change. The first check that fails decides: product and key are given; the key is new; the product
 * exists; its version matches, if one is given; the stock stays within bounds.
 */
export function decide(state: StockState, request: ChangeRequest, context: StockContext): Decision {
  const { productId, version, idempotencyKey, anyVersion = false, counted, held } = request.change;
  if (productId === "") return refuses(refused("missing_product_id", say("stockNeedsProduct")));
  if (idempotencyKey === "") return refuses(refused("invalid_request", say("stockNeedsKey")));
  const known = replayDecision(state, request, context);
  if (known !== undefined) return known;
  const product = state.product(productId);
  if (product === undefined) return refuses(refused("product_not_found", say("stockNoProduct", { productId })));
  if (version !== product.version && !anyVersion) return refuses(versionConflict(product, version));
  const shelfError = shelfRefusal(state, request.change, product);
  if (shelfError !== undefined) return refuses(shelfError);
  const moves = planMoves(request.change, product);
  const problem = moves.map((move) => checkMove(state, product, move)).find((found) => found !== undefined);
  if (problem !== undefined) return refuses(problem);
  const after = {
    ...product,
    available: product.available + piecesIn(moves, (storeId) => storeId === ""),
    setAside: product.setAside + piecesIn(moves, (storeId) => storeId !== ""),
    version: product.version + 1,
    lastUpdated: context.time,
  };
  // If the transaction drew a number before this change, that is the output of its first part.
  const outcome = {
    ...outcomeOf(after),
    documentNumber: context.earlierOutputs?.[0] ?? "",
    ...(counted === undefined ? {} : { difference: after.available - product.available, held: held?.pieces }),
  };
  return { verdict: "acts", isKeyTaken: false, outcome, effect: { before: product, after, moves } };
}

/**
 * Checks a stock count or a transfer between stores. `held` is the counted units that belong to unshipped orders, with
 * the product version at which they were added up.
 */
function shelfRefusal(state: StockState, change: Change, { productId, version }: Product): Outcome | undefined {
  const { counted = 0, held, transfer, delta } = change;
  if (held !== undefined && held.version !== version)
    return refused(STALE_COUNT, say("stockStaleCount", { productId }));
  if (held !== undefined && held.pieces > counted) {
    return refused("insufficient_inventory", say("stockCountBelowHeld", { counted, held: held.pieces }));
  }
  if (transfer === undefined) return undefined;
  const { fromStore, toStore, force } = transfer;
  const unknown = [fromStore, toStore].find((storeId) => storeId !== "" && !state.hasStore(storeId));
  if (unknown !== undefined) return refused("not_found", say("stockNoStore", { storeId: unknown }));
  const share = state.share(fromStore, productId);
  return fromStore === "" || force === true || share < delta ? undefined : shareInUse(fromStore, share);
}

function planMoves({ delta, counted, held, transfer }: Change, { available }: Product): readonly Move[] {
  const amount = counted === undefined ? delta : counted - (held?.pieces ?? 0) - available;
  if (transfer === undefined) return [{ storeId: "", amount }];
  return [
    { storeId: transfer.fromStore, amount: -delta },
    { storeId: transfer.toStore, amount: delta },
  ];
}

function piecesIn(moves: readonly Move[], isIncluded: (storeId: string) => boolean): number {
  return moves.reduce((sum, { storeId, amount }) => (isIncluded(storeId) ? sum + amount : sum), 0);
}

function checkMove(state: StockState, product: Product, { storeId, amount }: Move): Outcome | undefined {
  const { productId, available, setAside } = product;
  const inStock = storeId === "" ? available : state.share(storeId, productId);
  if (inStock + amount < 0) {
    const counts = { available: inStock, asked: -amount };
    const detail = storeId === "" ? say("stockTooFew", counts) : say("stockTooFewAtStore", { ...counts, storeId });
    return refused("insufficient_inventory", detail);
  }
  const largest = storeId === "" ? inStock : Math.max(setAside, state.store(storeId).setAside);
  return Number.isSafeInteger(largest + amount) ? undefined : refused("invalid_request", say("stockOverflow"));
}

/** The decision for a retry; undefined if the idempotency key is new or has expired. */
function replayDecision(
  state: StockState,
  { change, storeId }: ChangeRequest,
  { steadyTime }: StockContext,
): Decision | undefined {
  const stored = findKey(state, { key: change.idempotencyKey, storeId, now: steadyTime });
  if (stored === undefined) return undefined;
  const problem = keyRefusal(stored.request, keyedRequest(change, storeId, steadyTime));
  return problem === undefined
    ? { verdict: "repeats", isKeyTaken: true, outcome: stored.outcome, effect: undefined }
    : { verdict: "refuses", isKeyTaken: true, outcome: problem, effect: undefined };
}

function refuses(outcome: Outcome): Decision {
  return { verdict: "refuses", isKeyTaken: false, outcome, effect: undefined };
}

/** Changes the stock, and stores the outcome under the change's idempotency key. */
export function applyChange(state: StockState, request: ChangeRequest, context: StockContext): Outcome {
  const { isKeyTaken, outcome, effect } = decide(state, request, context);
  if (effect !== undefined) {
    const { before, after, moves } = effect;
    const { productId } = after;
    for (const { storeId, amount } of moves) if (storeId !== "") changeShare(state, { storeId, productId }, amount);
    const { documentNumber } = outcome;
    const moved = request.change.transfer && { ...request.change.transfer, pieces: request.change.delta };
    recordChange(state, { kind: kindOf(request.change), before, after, documentNumber, moved }, context);
  }
  if (!isKeyTaken) storeOutcome(state, request, outcome, context);
  return outcome;
}

function kindOf({ counted, transfer }: Change): "changed" | "counted" | "transferred" {
  if (transfer !== undefined) return "transferred";
  return counted === undefined ? "changed" : "counted";
}

/**
 * Rejects a change because another part of its transaction failed, such as the draw of its number. The rejection is
 * stored under the change's idempotency key, so that a retry gets the same response.
 */
export function abortChange(state: StockState, request: ChangeRequest, why: string, context: StockContext): Outcome {
  const known = replayDecision(state, request, context);
  if (known !== undefined) return known.outcome;
  const outcome = refused("document_refused", why);
  storeOutcome(state, request, outcome, context);
  return outcome;
}

/**
 * Stores an outcome under its key. A request without a product or key is not stored, because its sender will fix it and
 * retry.
 */
function storeOutcome(state: StockState, request: ChangeRequest, outcome: Outcome, context: StockContext): void {
  const { change, storeId } = request;
  const { productId, idempotencyKey } = change;
  if (productId === "" || idempotencyKey === "" || outcome.refusal === STALE_COUNT) return;
  const { steadyTime } = context;
  // An order's stock changes need no stored key, because the orders machine already detects retries.
  if (request.ofOrder === true) return;
  const fingerprint = keyedRequest(change, storeId, steadyTime);
  const expires = steadyTime + keyTtlMs(request, outcome);
  state.putIdempotencyEntry(idempotencyKey, { outcome, expires, request: fingerprint }, steadyTime);
}

function keyTtlMs({ change, keyRetentionMs }: ChangeRequest, { refusal }: Outcome): number {
  if (refusal !== "") return Math.min(keyRetentionMs, REFUSAL_KEY_TTL_MS);
  // Keep the key for at least a day, so that a client that was offline can still retry. A change without a version
  // check (`anyVersion`) gets exactly the retention that its command asks for. Such changes come from orders, which ask
  // for two minutes because they detect retries themselves, and from POST /stock/changes, which asks for a day.
  return change.anyVersion === true ? keyRetentionMs : Math.max(keyRetentionMs, CHANGE_KEY_TTL_MS);
}
