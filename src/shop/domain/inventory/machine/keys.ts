import { hash } from "node:crypto";
import { indexKey, type RowRange } from "../../../../raft/machine.js";

/**
 * The row keys of stock. "m2" stands for this state machine's id, and the rows are protobuf messages.
 * A range over "m2/x/" ends at "m2/x0", because "0" follows "/" in ASCII.
 *
 * | key | row |
 * |---|---|
 * | m2/counts | StoredCounts |
 * | m2/p/product | StoredProduct; products are sorted by id, byte by byte |
 * | m2/d/product | StoredDeletion |
 * | m2/e/offset | StoredEvent |
 * | m2/h/product/offset | nothing: the product has that event; from level 5 on |
 * | m2/k/hash of a key | StoredKey |
 * | m2/o/position | StoredKeyPlace: idempotency keys in insertion order |
 * | m2/a/store/product | StoredShare |
 * | m2/s/store | StoredStore |
 * | m2/j/journal | StoredJournal |
 */
export const COUNTS_KEY = "m2/counts";

const PRODUCTS = "m2/p/";

export function productKey(productId: string): string {
  return PRODUCTS + hexOf(productId);
}

export function shareKey(storeId: string, productId: string): string {
  return `m2/a/${hexOf(storeId)}/${hexOf(productId)}`;
}

const STORES = "m2/s/";

export const ALL_STORES: RowRange = { gte: STORES, lt: "m2/s0" };

export function storeKey(storeId: string): string {
  return STORES + hexOf(storeId);
}

export function storeIdOf(key: string): string {
  return textOf(key.slice(STORES.length));
}

export function journalKey(journal: string): string {
  return `m2/j/${hexOf(journal)}`;
}

/** Row keys must be printable ASCII. */
function hexOf(text: string): string {
  return Buffer.from(text, "utf8").toString("hex");
}

function textOf(hex: string): string {
  return Buffer.from(hex, "hex").toString("utf8");
}

/** Extracts the product id from the key of a product or a deletion. */
export function productIdOf(key: string): string {
  return textOf(key.slice(PRODUCTS.length));
}

/** The products whose row keys sort after `after`, or all if it is "". Appending "!" excludes that key itself. */
export function productRange(after: string): RowRange {
  return { gte: after === "" ? PRODUCTS : `${after}!`, lt: "m2/p0" };
}

const DELETED = "m2/d/";

export function deletionKey(productId: string): string {
  return DELETED + hexOf(productId);
}

export const ALL_DELETIONS: RowRange = { gte: DELETED, lt: "m2/d0" };

export function eventKey(offset: number): string {
  return `m2/e/${indexKey(offset)}`;
}

export function productEventKey(productId: string, offset: number): string {
  return `m2/h/${hexOf(productId)}/${indexKey(offset)}`;
}

/** A product's events between two offsets. */
export function productEventRange(productId: string, before: number, from = 0): RowRange {
  return { gte: productEventKey(productId, from), lt: productEventKey(productId, before) };
}

/** Extracts the offset from the key of an event, or of its entry in a product's index. */
export function offsetOf(key: string): number {
  return Number(key.slice(key.lastIndexOf("/") + 1));
}

/** The shares of one store; "" for all stores. */
export function shareRange(storeId: string): RowRange {
  return storeId === "" ? { gte: "m2/a/", lt: "m2/a0" } : { gte: shareKey(storeId, ""), lt: `m2/a/${hexOf(storeId)}0` };
}

/** Extracts store and product from a share's key. */
export function parseShareKey(key: string): { readonly storeId: string; readonly productId: string } {
  const [, , storeId = "", productId = ""] = key.split("/");
  return { storeId: textOf(storeId), productId: textOf(productId) };
}

/** Events from that offset on. */
export function eventRange(offset: number): RowRange {
  return { gte: eventKey(offset), lt: "m2/e0" };
}

export function eventsBefore(offset: number): RowRange {
  return { gte: eventKey(0), lt: eventKey(offset) };
}

/** Hashes an idempotency key. Callers may send long ones, which would slow down LevelDB's comparisons of row keys. */
export function idempotencyRowKey(key: string): string {
  return `m2/k/${hash("sha256", key, "hex")}`;
}

export function keyQueueKey(position: number): string {
  return `m2/o/${indexKey(position)}`;
}
