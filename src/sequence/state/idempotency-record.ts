import { HOUR_MS } from "../../lib/time.js";
import type { CommandPlace } from "../apply-context.js";
import type { Draw } from "./draw-request.js";
import type { Provenance } from "./provenance.js";
import type { NumberRange } from "./series.js";

/**
 * What a retry needs to replay a draw. It is stored under the draw's idempotency key or lane, and under its document.
 */
export interface IdempotencyRecord {
  /** The request's count, scope, date and document as text, to detect a retry that asks for something else. */
  readonly fingerprint: string;
  /** The steady time at which the record expires, ms; undefined: never. */
  readonly expiresAt: number | undefined;
  /** The draw's position in the log, and its entry's time. */
  readonly place: CommandPlace;
  readonly definitionVersion: number;
  readonly epoch: number;
  readonly ranges: readonly NumberRange[];
  /** The entry that confirmed reserved numbers for a document; absent if they were drawn for it. */
  readonly confirmedIndex?: number;
  /**
   * The operation that used the key (sequence/retries/keys.ts). Absent in records from before level 4,
   * which have the operation in their row's key instead.
   */
  readonly call?: string;
}

/** The namespace of an idempotency key, and the key itself. */
export interface KeyScope {
  readonly principal: string;
  /**
   * "call": an ordinary key, whichever operation used it. "draw" and "batch": keys from before level 4.
   * "lane": a lane, which belongs to no sequence, so its prefix is "".
   */
  readonly operation: "draw" | "batch" | "call" | "lane";
  readonly prefix: string;
  readonly key: string;
}

export function messageIdOf(place: { readonly index: number; readonly ordinal: number }): string {
  return `${place.index}-${place.ordinal}`;
}

/** Identifies one draw within a lane. Clients send keys of the form `~lane~turn~nonce` (../retries/lanes.ts). */
export interface LaneTurn {
  readonly turn: number;
  /** Differs between two copies of a client that continue from the same turn. */
  readonly nonce: string;
  readonly prefix: string;
}

/** The newest draw of a lane. Changed in place by apply. */
export interface Lane {
  /** The lane's name, a space, and its caller's name. */
  readonly id: string;
  newest: LaneTurn;
  record: IdempotencyRecord;
}

export interface Lanes {
  /** Can return an expired lane. Nodes delete those at different times, so apply must treat one as absent. */
  get(id: string): Lane | undefined;
  put(id: string, lane: Lane): void;
}

/** A call that may have an idempotency key. */
export interface KeyedCall extends Pick<Draw, "prefix" | "idempotencyKey" | "documentRef" | "scope" | "decomposed"> {
  readonly operation: "draw" | "batch" | "reserve" | "release";
  readonly provenance: Pick<Provenance, "principal">;
}

/** An expired record counts as absent, whether or not its row has been swept. */
export function isLive(record: IdempotencyRecord | undefined, steadyTime: number): record is IdempotencyRecord {
  return (record?.expiresAt ?? 0) > steadyTime;
}

export const QUOTED_KEY = /^"(?:[^"\\]|\\["\\])+"$/;

/** The IETF draft writes a key in quotes (RFC 8941 §3.3.3), but most callers send it plain. Both are the same key. */
export function unquoteKey(key: string): string {
  if (!QUOTED_KEY.test(key)) return key;
  const plain = key.slice(1, -1).replace(/\\(["\\])/g, "$1");
  // A doubly quoted key stays distinct from the singly quoted one.
  return QUOTED_KEY.test(plain) ? key : plain;
}

/**
 * Counts idempotency keys in buckets by their hour of expiry. Whole hours are dropped at once, by the entries' steady
 * time, so every node has the same count no matter which expired rows it has deleted so far. Keys that expired within
 * the current hour still count.
 */
export interface KeyUsage {
  /** Hours since the epoch -> keys that expire in that hour. */
  readonly buckets: Map<number, number>;
  total: number;
  /** Buckets before this hour are forgotten. */
  hour: number;
  /**
   * The time by which all keys in the old row format, from before level 4, have expired, in
   * ms. undefined until the first key is stored in the new format.
   */
  olderKeysEnd?: number | undefined;
  /** Like `olderKeysEnd`, for the keys from before level 6. */
  lanelessKeysEnd?: number | undefined;
}

export function emptyKeyUsage(): KeyUsage {
  return { buckets: new Map(), total: 0, hour: 0 };
}

/**
 * Drops the buckets that are entirely in the past. Only the first call in each hour does any work.
 * @returns whether the usage changed
 */
export function forgetExpired(usage: KeyUsage, time: number): boolean {
  const hour = Math.floor(time / HOUR_MS);
  if (hour <= usage.hour) return false;
  usage.hour = hour;
  for (const [bucket, count] of usage.buckets) {
    if (bucket >= hour) continue;
    usage.buckets.delete(bucket);
    usage.total -= count;
  }
  return true;
}

export function countKey(usage: KeyUsage, expiresAt: number): void {
  const bucket = Math.floor(expiresAt / HOUR_MS);
  usage.buckets.set(bucket, (usage.buckets.get(bucket) ?? 0) + 1);
  usage.total++;
}

/** Moves a counted key to its new expiry. @returns whether that is another bucket */
export function recountKey(usage: KeyUsage, before: number, expiresAt: number): boolean {
  const bucket = Math.floor(before / HOUR_MS);
  if (bucket === Math.floor(expiresAt / HOUR_MS)) return false;
  const left = (usage.buckets.get(bucket) ?? 0) - 1;
  if (left > 0) usage.buckets.set(bucket, left);
  else usage.buckets.delete(bucket);
  usage.total--;
  countKey(usage, expiresAt);
  return true;
}

/** The number of keys in use at that time. Unlike `forgetExpired` it changes nothing, so queries can call it. */
export function keysAt(usage: KeyUsage, time: number): number {
  const copy = { ...usage, buckets: new Map(usage.buckets) };
  forgetExpired(copy, time);
  return copy.total;
}

/** The time by which all current keys have expired, ms. */
export function lastExpiry({ buckets }: KeyUsage): number {
  let last = -1;
  for (const bucket of buckets.keys()) last = Math.max(last, bucket);
  return (last + 1) * HOUR_MS;
}
