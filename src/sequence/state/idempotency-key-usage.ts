/**
 * Counts idempotency keys in buckets by their hour of expiry. Whole hours are dropped at once, by the entries' steady
 * time, so every node has the same count whatever it has swept from disk. Keys that expired within the current hour
 * still count.
 */
export interface KeyUsage {
  /** Hours since the epoch -> keys that expire in that hour. */
  readonly buckets: Map<number, number>;
  total: number;
  /** Buckets before this hour are forgotten. */
  hour: number;
  /** The time by which all keys from below level 4 have expired, ms; undefined if no key has been stored since. */
  olderKeysEnd?: number | undefined;
  /** Like `olderKeysEnd`, for level 6. */
  lanelessKeysEnd?: number | undefined;
}

const HOUR_MS = 3_600_000;

export function emptyKeyUsage(): KeyUsage {
  return { buckets: new Map(), total: 0, hour: 0 };
}

/** Drops the buckets that are entirely in the past, and returns whether the usage changed. Free within one hour. */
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

/** How many keys count at that time, for readers outside apply: it changes nothing. */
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
