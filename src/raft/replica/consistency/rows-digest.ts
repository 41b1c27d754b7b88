import { createHash } from "node:crypto";
import type { LogIndex } from "../../core/types.js";
import type { ReplicatedState } from "../../state-machine/replicated-state.js";
import type { Machine } from "../../state-machine/state-machine.js";
import type { StorageFailure } from "../../storage/log-store.js";
import type { StateRow, StateStore, StateView } from "../../storage/state-store.js";
import type { StateDigest } from "../../transport/transport.js";
import type { AppliedEntry, ApplyObserver } from "../applier.js";
import type { ByteRateLimiter } from "../byte-rate-limiter.js";
import { LIMITS } from "../options.js";
import type { StateCheck } from "./state-check.js";

/** The journal is skipped: it is a hash chain, and the entries digest already covers its head. */
const JOURNAL = { gte: "j/", lt: "j0" } as const;
/** Keys are printable ASCII. */
const [FIRST_KEY, BEHIND_LAST_KEY] = ['"', "\x7f"];
const HASH_BYTES = 16;

interface Range {
  readonly gte: string;
  readonly lt: string;
}

interface RowsDigestOptions {
  readonly state: StateStore;
  readonly machines: readonly Machine[];
  readonly rateLimiter: ByteRateLimiter;
  /** This node's own state is damaged. */
  readonly unreadable: (failure: StorageFailure) => void;
  readonly taken: (digest: StateDigest) => void;
}

/** Hashes the rows of a checkpoint, slowly, beside everything else; one checkpoint at a time. */
export class RowsDigest {
  readonly #options: RowsDigestOptions;
  /** Rows that may differ between nodes without any harm. */
  readonly #local: readonly Range[];
  #views: StateView[] = [];
  #isStopped = false;

  constructor(options: RowsDigestOptions) {
    this.#options = options;
    this.#local = options.machines.flatMap((machine) => machine.localRanges);
  }

  get isBusy(): boolean {
    return this.#views.length > 0;
  }

  /** The state store holds exactly the state at `index`, with no checkpoint in flight. */
  take(index: LogIndex): void {
    if (this.isBusy || this.#isStopped) return;
    // Open both views now, so that neither sees a later checkpoint.
    this.#views = [
      this.#options.state.openView({ gte: FIRST_KEY, lt: JOURNAL.gte }),
      this.#options.state.openView({ gte: JOURNAL.lt, lt: BEHIND_LAST_KEY }),
    ];
    const hash = createHash("sha256");
    const { generation } = this.#options.state;
    this.#read((rows) => {
      if (rows !== undefined) for (const row of rows) hash.update(this.#bytesOf(row));
      // The digest of a replaced state says nothing about the new one.
      else if (generation === this.#options.state.generation)
        this.#options.taken({ index, hash: new Uint8Array(hash.digest().subarray(0, HASH_BYTES)) });
    });
  }

  /** Hands out all rows, and undefined at the end. */
  #read(handOut: (rows: readonly StateRow[] | undefined) => void): void {
    const [view] = this.#views;
    if (view === undefined) {
      handOut(undefined);
      return;
    }
    view.next(LIMITS.snapshotChunkBytes, (failure, rows) => {
      if (this.#isStopped) return;
      if (failure !== undefined) {
        this.#close();
        this.#options.unreadable(failure);
        return;
      }
      if (rows.length === 0) {
        this.#views.shift()?.close();
        this.#read(handOut);
        return;
      }
      handOut(rows);
      let bytes = 0;
      for (const { key, value } of rows) bytes += key.length + value.length;
      this.#options.rateLimiter.spend(bytes, () => {
        if (!this.#isStopped) this.#read(handOut);
      });
    });
  }

  #bytesOf({ key, value }: StateRow): Uint8Array {
    if (this.#local.some(({ gte, lt }) => key >= gte && key < lt)) return new Uint8Array(0);
    const row = Buffer.allocUnsafe(6 + key.length + value.length);
    row.writeUInt16BE(key.length, 0);
    row.writeUInt32BE(value.length, 2);
    row.write(key, 6, "latin1");
    row.set(value, 6 + key.length);
    return row;
  }

  stop(): void {
    this.#isStopped = true;
    this.#close();
  }

  #close(): void {
    for (const view of this.#views.splice(0)) view.close();
  }
}

const DAY_MS = 86_400_000;

/** Whether an entry starts a new UTC day. It uses entry times, so all nodes agree. A cluster's first entry doesn't. */
function isNextDay(previousTime: number, time: number): boolean {
  return previousTime > 0 && Math.floor(time / DAY_MS) > Math.floor(previousTime / DAY_MS);
}

interface ConsistencyOptions {
  readonly replicated: ReplicatedState;
  readonly newCheck: () => StateCheck;
  readonly rows: RowsDigest;
  readonly rowsIntervalEntries: number;
}

/** Takes digests of the state at the same entries on every node. */
export class Consistency implements ApplyObserver {
  readonly #options: ConsistencyOptions;
  check: StateCheck;

  constructor(options: ConsistencyOptions) {
    this.#options = options;
    this.check = options.newCheck();
  }

  stateReplaced(): void {
    this.check = this.#options.newCheck();
  }

  /** A digest of the rows is skipped while the previous one is still reading. */
  applied({ index, previousTime }: AppliedEntry): boolean {
    this.check.applied(index);
    const isDue =
      index % this.#options.rowsIntervalEntries === 0 || isNextDay(previousTime, this.#options.replicated.time);
    return isDue && !this.#options.rows.isBusy;
  }

  checkpointing(): void {
    this.check.save();
  }

  checkpointedAt(index: LogIndex): void {
    this.#options.rows.take(index);
  }
}
