import { randomBytes } from "node:crypto";

/** Keys are hardly longer. */
const FACTORS_COUNT = 1024;
/** Random per process: callers choose parts of keys, and must not be able to predict collisions that slow a table down. */
const FACTORS = new Int32Array(new Uint8Array(randomBytes(FACTORS_COUNT * Int32Array.BYTES_PER_ELEMENT)).buffer);

/** 32 bits, of which the high ones are the best. */
export function hashOfKey(key: string): number {
  let sum = 0;
  for (let place = 0; place < key.length; place++) {
    sum = (sum + Math.imul(FACTORS[place % FACTORS_COUNT] as number, key.charCodeAt(place))) | 0;
  }
  return sum;
}
