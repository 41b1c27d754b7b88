import { invariant } from "../../../lib/assert.js";
import type { StateRow, StateStore } from "../../../raft/machine.js";
import { keyedDrawRange } from "../codec/row-keys.js";
import { decodeIdempotencyRecord } from "../codec/rows.js";

export interface Swept {
  readonly examined: number;
  readonly deleted: number;
  /** The sweep reached the last row, and the next run starts over. */
  readonly wrapped: boolean;
}

/** The next round waits until about this share of the remaining keys has expired, since it has to read them all. */
const EXPIRED_SHARE = 0.1;

/** One pass over all rows. Its times are steady times. */
interface Round {
  readonly beganAt: number;
  /** The earliest and latest expiry of the keys that it has kept. */
  earliest: number;
  latest: number;
}

/**
 * Deletes expired idempotency keys, cycling through their rows. Each node does this on its own schedule, which is safe
 * because a deletion can't change a result: a key is only deleted if it had expired by the steady time of an applied
 * entry. Steady time never decreases, so every later entry treats the key as absent anyway. That also holds after a
 * restart or an installed snapshot, since a state that lacks the row is never older than that entry.
 */
export class KeySweep {
  readonly #state: StateStore;
  /** The row examined last; "" before the first. */
  #cursor = "";
  #running = false;
  /** The current round, or the last one while the cursor is "". */
  #round: Round | undefined;

  constructor(state: StateStore) {
    this.#state = state;
  }

  isDue(time: number, retentionMs: number): boolean {
    if (this.#round === undefined || this.#cursor !== "") return true;
    const { beganAt, earliest, latest } = this.#round;
    // The keys that the round didn't see were written after it began.
    if (time >= beganAt + retentionMs) return true;
    return earliest <= latest && time >= earliest + EXPIRED_SHARE * (latest - earliest);
  }

  /** Forgets the expiries after the store's content was replaced. */
  reload(): void {
    this.#round = undefined;
  }

  /** @param time the steady time of an applied entry, ms */
  run(rowsMax: number, time: number): Promise<Swept> {
    invariant(!this.#running, "an idempotency key sweep is already running");
    this.#running = true;
    const range = { ...keyedDrawRange(this.#cursor), limit: rowsMax };
    return new Promise((resolve, reject) => {
      this.#state.scan(range, (failure, rows) => {
        this.#running = false;
        if (failure === undefined) resolve(this.#finish(rows, rowsMax, time));
        else reject(failure);
      });
    });
  }

  #finish(rows: readonly StateRow[], rowsMax: number, time: number): Swept {
    let deleted = 0;
    if (this.#cursor === "") this.#round = { beganAt: time, earliest: Number.POSITIVE_INFINITY, latest: 0 };
    for (const { key, value } of rows) {
      if (this.#keeps(value, time)) continue;
      // The row may have been replaced since the scan, so read it again.
      const bytes = this.#state.get(key);
      if (bytes === undefined || this.#keeps(bytes, time)) continue;
      this.#state.delete(key);
      deleted++;
    }
    const wrapped = rows.length < rowsMax;
    this.#cursor = wrapped ? "" : (rows.at(-1)?.key ?? "");
    return { examined: rows.length, deleted, wrapped };
  }

  /** Whether the key is still valid. If so, the round notes its expiry. */
  #keeps(bytes: Uint8Array, time: number): boolean {
    const { expiresAt } = decodeIdempotencyRecord(bytes);
    if (expiresAt === undefined) return true;
    if (expiresAt <= time) return false;
    if (this.#round !== undefined) {
      this.#round.earliest = Math.min(this.#round.earliest, expiresAt);
      this.#round.latest = Math.max(this.#round.latest, expiresAt);
    }
    return true;
  }
}
