import { createHash } from "node:crypto";
import { DAY_MS } from "../../../lib/time.js";
import type { LogIndex } from "../../core/types.js";
import type { RowRange } from "../../state-machine/state-machine.js";
import type { StateRow, StateView } from "../../storage/state-store.js";
import type { StateDigest } from "../../transport/transport.js";
import type { ReplicaContext } from "../lifecycle.js";
import { DEFAULTS, LIMITS } from "../options.js";
import type { AppliedEntry } from "../storage/applier.js";
import { ByteRateLimiter } from "../timers.js";
import type { StateCheck } from "./state-check.js";

/**
 * The journal's keys, which all start with "j/" ("0" is the character after "/"). They aren't hashed: the journal is a
 * hash chain, and the digest of the entries already covers its newest hash.
 */
const JOURNAL = { gte: "j/", lt: "j0" } as const;
/** Rows have printable ASCII keys. The range starts after "!", which prefixes the store's own metadata. */
const [FIRST_KEY, AFTER_LAST_KEY] = ['"', "\x7f"];
const HASH_BYTES = 16;

/** A tie: two voters' rows differ, and no third has a digest at that index to decide which is right. */
type Tie = Pick<StateCheck, "isTied" | "canBreakTie">;

/** Hashes the flushed rows in the background, rate-limited and one state at a time. */
export class RowsDigest {
  readonly #context: ReplicaContext;
  readonly #taken: (digest: StateDigest) => void;
  readonly #rateLimiter: ByteRateLimiter;
  /** Rows that may differ between nodes without any harm. */
  readonly #localRanges: readonly RowRange[];
  #views: StateView[] = [];
  #isStopped = false;
  /** When this node last hashed or asked for a digest, in monotonic ms. */
  #busyAt = Number.NEGATIVE_INFINITY;

  constructor(context: ReplicaContext, taken: (digest: StateDigest) => void) {
    this.#context = context;
    this.#taken = taken;
    this.#rateLimiter = new ByteRateLimiter(LIMITS.rowsDigestBytesPerSecond, context.ports);
    this.#localRanges = context.ports.machines.flatMap((machine) => machine.localRanges);
  }

  /** Whether every node hashes its rows at this entry. One that is still hashing earlier rows skips it. */
  isDue({ index, previousTime }: AppliedEntry, tie: Tie): boolean {
    const { options, replicated } = this.#context;
    const interval = options.rowsDigestIntervalEntries;
    const isOnSchedule = interval === undefined ? isScheduled(index) : index % interval === 0;
    // `registrationIndex` is the newest entry with a session registration. `requestDue` explains its use for ties.
    const breaksTie = index === replicated.registrationIndex && (tie.isTied || tie.canBreakTie);
    return (isOnSchedule || breaksTie || isNextDay(previousTime, replicated.time)) && this.#views.length === 0;
  }

  /**
   * Whether this node should ask for a new digest, to break a tie between two voters whose rows differ. All must hash at
   * the same entry. So the node sends its session registration again, and every node that knows of the tie hashes there.
   */
  requestDue(now: number, tie: Tie): boolean {
    if (this.#views.length > 0) this.#busyAt = now;
    if (now - this.#busyAt < LIMITS.tieBreakRetryMs || !tie.canBreakTie) return false;
    this.#busyAt = now;
    return true;
  }

  /** Starts hashing. The state store must hold exactly the state at `index`, with no flush in flight. */
  take(index: LogIndex): void {
    if (this.#views.length > 0 || this.#isStopped) return;
    const { state } = this.#context.ports;
    // Open both views now, so that neither sees a later flush.
    this.#views = [
      state.openView({ gte: FIRST_KEY, lt: JOURNAL.gte }),
      state.openView({ gte: JOURNAL.lt, lt: AFTER_LAST_KEY }),
    ];
    const hash = createHash("sha256");
    const { generation } = state;
    this.#read((rows) => {
      if (rows !== undefined) for (const row of rows) hash.update(this.#encodeRow(row));
      // The digest of a replaced state says nothing about the new one.
      else if (generation === state.generation)
        this.#taken({ index, hash: new Uint8Array(hash.digest().subarray(0, HASH_BYTES)) });
    });
  }

  /** Calls back with each page of rows, and with undefined at the end. */
  #read(onRows: (rows: readonly StateRow[] | undefined) => void): void {
    const [view] = this.#views;
    if (view === undefined) {
      onRows(undefined);
      return;
    }
    view.next(LIMITS.rowsDigestPageBytes, (failure, rows) => {
      if (this.#isStopped) return;
      if (failure !== undefined) {
        this.#close();
        this.#context.lifecycle.fail(failure);
        return;
      }
      if (rows.length === 0) {
        this.#views.shift()?.close();
        this.#read(onRows);
        return;
      }
      onRows(rows);
      let bytes = 0;
      for (const { key, value } of rows) bytes += key.length + value.length;
      this.#rateLimiter.spend(bytes, () => {
        if (!this.#isStopped) this.#read(onRows);
      });
    });
  }

  #encodeRow({ key, value }: StateRow): Uint8Array {
    if (this.#localRanges.some(({ gte, lt }) => key >= gte && key < lt)) return new Uint8Array(0);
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

/**
 * Each scheduled digest is at this multiple of the previous one's index. Hashing takes longer as the rows grow with the
 * log, so growing intervals keep its share of the node's time constant.
 */
const SCHEDULE_GROWTH = 8;

/**
 * Whether the rows are hashed at this index: at 131 072, then at 8 times that, 64 times that, and so on.
 *
 * All nodes must use the same schedule: if two differ at an index that the third skips, there is no majority to decide.
 * So it depends only on the index.
 */
export function isScheduled(index: LogIndex): boolean {
  let scheduled: number = DEFAULTS.rowsDigestIntervalEntries;
  while (scheduled < index) scheduled *= SCHEDULE_GROWTH;
  return scheduled === index;
}

/** Whether an entry starts a new UTC day. It uses entry times, so all nodes agree. A cluster's first entry doesn't. */
function isNextDay(previousTime: number, time: number): boolean {
  return previousTime > 0 && Math.floor(time / DAY_MS) > Math.floor(previousTime / DAY_MS);
}
