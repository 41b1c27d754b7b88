import { hash } from "node:crypto";
import { indexKey, type RowRange } from "../../../../raft/machine.js";

/**
 * The row keys of users and orders. "m3" stands for this state machine's id, and the rows are protobuf messages.
 * A range over "m3/x/" ends at "m3/x0", because "0" follows "/" in ASCII.
 *
 * | key | row |
 * |---|---|
 * | m3/counts | StoredCounts |
 * | m3/currency | StoredCurrency |
 * | m3/u/id | User |
 * | m3/o/id | Order |
 * | m3/e/hash of an e-mail address | StoredPlace of its user |
 * | m3/r/hash of a reference | StoredPlace of its order |
 * | m3/h/time/id | StoredPlace of an order whose pieces are held until then |
 */
export const COUNTS_KEY = "m3/counts";
export const CURRENCY_KEY = "m3/currency";

export function userKey(id: number): string {
  return `m3/u/${indexKey(id)}`;
}

export const ALL_USERS: RowRange = { gte: "m3/u/", lt: "m3/u0" };

export function orderKey(id: number): string {
  return `m3/o/${indexKey(id)}`;
}

export const ALL_ORDERS: RowRange = { gte: "m3/o/", lt: "m3/o0" };

/** @param freeAt the steady time at which the hold expires */
export function holdKey(freeAt: number, id: number): string {
  return `m3/h/${indexKey(freeAt)}/${indexKey(id)}`;
}

/** The holds that have expired by `now`. */
export function expiredHoldRange(now: number): RowRange {
  return { gte: "m3/h/", lt: holdKey(now + 1, 0) };
}

/**
 * Hashes an email address or a reference. Callers may send long ones, which would slow down LevelDB's key comparisons.
 */
function hashOf(text: string): string {
  return hash("sha256", text, "hex");
}

/**
 * Email addresses ignore case, as mail servers do. Only ASCII letters are lowercased: the case tables for other letters
 * differ between versions of Node, so two nodes could compute different keys for one address.
 */
export function emailKey(email: string): string {
  return `m3/e/${hashOf(email.replace(/[A-Z]/g, (letter) => letter.toLowerCase()))}`;
}

export function referenceKey(reference: string): string {
  return `m3/r/${hashOf(reference)}`;
}
