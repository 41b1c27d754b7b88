import type { Change, KeyedRequest, Sale } from "../../../generated/folio/inventory/v1/inventory.js";
import type { Message } from "../../../lib/messages.js";
import { type Outcome, refused, say } from "./outcome.js";
import type { IdempotencyEntry, StockState } from "./state.js";

export type { KeyedRequest };

/** A client that was cut off may retry a change this much later. */
export const CHANGE_KEY_TTL_MS = 24 * 3_600_000;
/** A rejected change has no effect, so its key expires soon and the sender can try again. */
export const REFUSAL_KEY_TTL_MS = 120_000;
/**
 * For this long a retry may carry a newer version, as callers of the old system send it. That system forgot keys after
 * the same time.
 */
const ANY_VERSION_MS = 120_000;

const KEY_REFUSED = "invalid_idempotency_key";

/** The fingerprint of a change, which its key stands for. @param time the steady time of the request */
export function keyedRequest(
  { productId, delta, version, anyVersion = false, numberSequence = "", counted, transfer }: Change,
  storeId: string,
  time: number,
): KeyedRequest {
  const movement = transfer && `${transfer.fromStore}/${transfer.toStore}`;
  return {
    storeId,
    productId,
    delta: counted ?? delta,
    version: anyVersion ? undefined : version,
    numberSequence,
    time,
    movement: counted === undefined ? movement : "count",
  };
}

export function requestOfSale({ productId, quantity, version, time }: Sale, storeId: string): KeyedRequest {
  return { storeId, productId, delta: -quantity, version, numberSequence: "", time };
}

/** Scopes a key to a store, so that two tills with the same counter don't collide. Store ids contain no slash. */
export function keyAtStore(storeId: string, key: string): string {
  return `store-${storeId}/${key}`;
}

/**
 * Looks up a key, whether it was sent to the store itself or, with the store's id, to any other port.
 * @param now the steady time
 * @returns undefined if the key is new or has expired
 */
export function findKey(
  state: Pick<StockState, "idempotencyEntry">,
  { key, storeId, now }: { readonly key: string; readonly storeId: string; readonly now: number },
): IdempotencyEntry | undefined {
  const kept = state.idempotencyEntry(key);
  if (kept !== undefined && kept.expires > now) return kept;
  if (storeId === "") return undefined;
  const own = keyAtStore(storeId, "");
  const elsewhere = state.idempotencyEntry(key.startsWith(own) ? key.slice(own.length) : own + key);
  return elsewhere !== undefined && elsewhere.expires > now && elsewhere.request?.storeId === storeId
    ? elsewhere
    : undefined;
}

/** Rejects a key that belongs to a different request; undefined if this request is a retry. */
export function keyRefusal(first: KeyedRequest | undefined, request: KeyedRequest): Outcome | undefined {
  if (first === undefined) return undefined;
  const others = (["storeId", "productId", "delta", "numberSequence", "movement"] as const).filter(
    (field) => first[field] !== request[field],
  );
  const versions = first.version !== undefined && request.version !== undefined && first.version !== request.version;
  const isLate = request.time - first.time >= ANY_VERSION_MS;
  const names = versions && isLate ? [...others, "version"] : others;
  if (names.length === 0) return undefined;
  const listed: readonly (string | Message)[] = names;
  const fields = listed.reduce((first, second) => ({ id: "stockAnd", values: { first, second } }));
  return refused(KEY_REFUSED, say("stockKeyMismatch", { fields }));
}

/** Rejects each change of a list whose key an earlier change already has: they are two changes, not a retry. */
export function keyProblemsIn(changes: readonly Change[]): readonly (Outcome | undefined)[] {
  const used = new Set<string>();
  return changes.map(({ productId, idempotencyKey: key }) => {
    if (productId === "" || key === "") return undefined;
    if (used.has(key)) return refused(KEY_REFUSED, say("stockKeyRepeated"));
    used.add(key);
    return undefined;
  });
}
