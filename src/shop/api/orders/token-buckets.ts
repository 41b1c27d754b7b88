interface Bucket {
  tokens: number;
  filledAt: number;
}

/** More addresses than this share one bucket: memory stays bounded. */
const ADDRESSES_MAX = 100_000;
const OTHERS = "others";

/** A rate limit per address: `perSecond` calls a second, with bursts of twice as many. */
export class TokenBuckets {
  readonly #perSecond: number;
  readonly #now: () => number;
  readonly #buckets = new Map<string, Bucket>();

  /** @param now a monotonic clock, ms */
  constructor(perSecond: number, now: () => number) {
    this.#perSecond = perSecond;
    this.#now = now;
  }

  /** @returns whether the call is allowed */
  take(address: string): boolean {
    const now = this.#now();
    const bucket = this.#bucketOf(address, now);
    const most = this.#perSecond * 2;
    bucket.tokens = Math.min(most, bucket.tokens + ((now - bucket.filledAt) / 1000) * this.#perSecond);
    bucket.filledAt = now;
    if (bucket.tokens < 1) return false;
    bucket.tokens--;
    return true;
  }

  #bucketOf(address: string, now: number): Bucket {
    const known = this.#buckets.get(address);
    if (known !== undefined) return known;
    if (this.#buckets.size >= ADDRESSES_MAX) this.#forgetFull(now);
    const key = this.#buckets.size < ADDRESSES_MAX ? address : OTHERS;
    const bucket = this.#buckets.get(key) ?? { tokens: this.#perSecond * 2, filledAt: now };
    this.#buckets.set(key, bucket);
    return bucket;
  }

  /** An address that has not called for two seconds has a full bucket again. */
  #forgetFull(now: number): void {
    for (const [address, { filledAt }] of this.#buckets) if (now - filledAt >= 2000) this.#buckets.delete(address);
  }
}
