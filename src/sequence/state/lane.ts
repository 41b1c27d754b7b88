import type { IdempotencyRecord } from "./idempotency-record.js";

/** Which draw of a lane a numbered key stands for (../draws/lanes.ts). */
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
  memo: IdempotencyRecord;
}

export interface Lanes {
  /** An expired lane may or may not have been swept: apply must not depend on that. */
  get(id: string): Lane | undefined;
  put(id: string, lane: Lane): void;
}
