import type { RaftCore } from "../../core/raft.js";
import type { LogIndex, NodeId } from "../../core/types.js";
import type { StateBuilder, StateStore } from "../../storage/state-store.js";
import type { Transport } from "../../transport/transport.js";
import type { Lifecycle } from "../lifecycle.js";
import type { ClusterLevel } from "../membership/cluster-level.js";
import { LIMITS } from "../options.js";
import type { Clock, ReplicaObserver } from "../ports.js";
import { type BuiltSnapshot, SnapshotTransfer } from "./transfer.js";

/** A snapshot is no longer needed once the leader hasn't asked for it for this many heartbeats. */
const HEARTBEATS_MISSED_MAX = 3;
const REPORT_EVERY_MS = 5000;
/** After this long without a failure, the backoff starts over. */
const FORGOTTEN_MS = LIMITS.snapshotRetryMs * 2 ** LIMITS.snapshotRetryDoublingsMax;

/**
 * Fetches a snapshot when the leader asks for it, one at a time. The new state is built beside the current one and
 * installed once it is durable. A failed transfer restarts from the current leader, which repeats its request with
 * every heartbeat.
 */
export class SnapshotFetcher {
  readonly #options: SnapshotFetcherOptions;
  /** The stage of the state that is being built beside the current one. */
  #state: "idle" | "preparing" | "underway" | "built" | "clearing" = "idle";
  #transfer: SnapshotTransfer | undefined;
  #notBefore = Number.NEGATIVE_INFINITY;
  /** When the leader last asked for a snapshot. */
  #wantedAt = Number.NEGATIVE_INFINITY;
  #failures = 0;
  #reportedAt = Number.NEGATIVE_INFINITY;

  constructor(options: SnapshotFetcherOptions) {
    this.#options = options;
  }

  /** A snapshot is on its way, or about to be in force. */
  get isUnderway(): boolean {
    return this.#state !== "idle" && this.#state !== "clearing";
  }

  /** Whether a snapshot is in transit, or the leader still asks for one while the retry backs off. */
  isNeeded(now: number): boolean {
    return this.isUnderway || now - this.#wantedAt < HEARTBEATS_MISSED_MAX * this.#options.heartbeatMs;
  }

  /** Starts a transfer if none is running, because the leader no longer has this node's next entry. */
  wanted(core: RaftCore, { from, least }: { readonly from: NodeId; readonly least: LogIndex }, now: number): void {
    const { state, life } = this.#options;
    this.#wantedAt = now;
    this.#leaveSilentSender(from, now);
    if (this.#state !== "idle" || now < this.#notBefore || life.isStopping) return;
    this.#state = "preparing";
    state.build(state.generation + 1, (failure, builder) => {
      if (failure !== undefined || builder === undefined) {
        this.#state = "idle";
        this.#failed(from, { index: 0, bytes: 0, startedAt: now, reason: failure?.message ?? "no room was made" });
      } else if (life.isStopping) this.#clear(builder);
      else this.#begin(core, builder, { from, least });
    });
  }

  /**
   * Abandons a transfer from a silent former leader. The new leader may have no majority without this node, and
   * shouldn't have to wait for the stall timeout.
   */
  #leaveSilentSender(leader: NodeId, now: number): void {
    const transfer = this.#transfer;
    if (transfer === undefined || transfer.from === leader) return;
    if (!transfer.isSilent(now, this.#options.electionTimeoutMs)) return;
    transfer.cancel(`the sender was silent for a while, and node ${leader} leads now`);
    // The next attempt goes to another node, so no backoff is needed.
    this.#notBefore = now;
  }

  #begin(
    core: RaftCore,
    builder: StateBuilder,
    { from, least }: { readonly from: NodeId; readonly least: LogIndex },
  ): void {
    const { transport, clock, clusterId, life, level, storeId } = this.#options;
    this.#state = "underway";
    const transfer: SnapshotTransfer = new SnapshotTransfer({
      from,
      least,
      self: { nodeId: core.id, storeId },
      builder,
      clock,
      clusterId: clusterId(),
      newestLevel: level.newest,
      isOvertaken: (index) => index <= core.commitIndex,
      built: (snapshot) => life.guarded(() => this.#built(transfer, snapshot)),
      failed: (reason) => this.#transferFailed(transfer, reason),
    });
    this.#transfer = transfer;
    transfer.start(transport);
  }

  #built(transfer: SnapshotTransfer, snapshot: BuiltSnapshot): void {
    this.#transfer = undefined;
    this.#state = "built";
    this.#options.install(snapshot, (outcome) => {
      const { from, startedAt, bytes } = transfer;
      const { index } = snapshot.header.position;
      if (outcome === "overtaken") {
        // The snapshot arrived intact, so earlier failures no longer count.
        this.#failures = 0;
        this.#failed(from, { index, bytes, startedAt, reason: "this node caught up without it" });
        this.#clear(snapshot.builder);
        return;
      }
      this.#state = "idle";
      this.#failures = 0;
      this.#wantedAt = Number.NEGATIVE_INFINITY;
      const durationMs = this.#options.clock.monotonic() - startedAt;
      const moved = { direction: "fetched", peer: from, index, bytes, durationMs, failure: undefined } as const;
      this.#options.observer.snapshotMoved(moved);
    });
  }

  #transferFailed(transfer: SnapshotTransfer, reason: string): void {
    const { from, startedAt, bytes, index } = transfer;
    this.#transfer = undefined;
    this.#failed(from, { index, bytes, startedAt, reason });
    this.#clear(transfer.builder);
  }

  #failed(
    peer: NodeId,
    { index, bytes, startedAt, reason }: { index: LogIndex; bytes: number; startedAt: number; reason: string },
  ): void {
    const now = this.#options.clock.monotonic();
    if (startedAt - this.#notBefore > FORGOTTEN_MS) this.#failures = 0;
    const pauseMs = LIMITS.snapshotRetryMs * 2 ** Math.min(this.#failures, LIMITS.snapshotRetryDoublingsMax);
    this.#failures++;
    this.#notBefore = now + pauseMs;
    const durationMs = now - startedAt;
    this.#options.observer.snapshotMoved({ direction: "fetched", peer, index, bytes, durationMs, failure: reason });
  }

  #clear(builder: StateBuilder): void {
    this.#state = "clearing";
    builder.abandon(() => {
      this.#state = "idle";
    });
  }

  /** Abandons a stalled transfer, and logs progress. */
  expire(now: number): void {
    this.#transfer?.endIfStalled(now);
    this.#reportProgress(now);
  }

  /** Logs progress for an operator who is waiting for the node to join. */
  #reportProgress(now: number): void {
    const transfer = this.#transfer;
    if (transfer === undefined) return;
    const { from, startedAt, bytes, share } = transfer;
    if (now - Math.max(this.#reportedAt, startedAt) < REPORT_EVERY_MS) return;
    this.#reportedAt = now;
    const elapsedMs = now - startedAt;
    const leftSeconds = share === 0 ? undefined : Math.ceil((elapsedMs * (1 - share)) / share / 1000);
    const details = { bytes, bytesPerSecond: Math.round((bytes * 1000) / elapsedMs), share, leftSeconds };
    const left = leftSeconds === undefined ? "" : `, about ${leftSeconds} s left`;
    const percent = Math.floor(share * 100);
    this.#options.observer.notice("info", `fetching the state from node ${from}: ${percent} %${left}`, details);
  }

  /** Cancels a transfer because the node is stopping. An install that has begun still completes. */
  stop(reason: string): void {
    this.#transfer?.cancel(reason);
  }
}

export interface SnapshotFetcherOptions {
  readonly storeId: string;
  readonly transport: Transport;
  readonly state: StateStore;
  readonly life: Lifecycle;
  readonly level: Pick<ClusterLevel, "newest">;
  readonly clock: Clock;
  readonly observer: ReplicaObserver;
  readonly electionTimeoutMs: number;
  readonly heartbeatMs: number;
  /** This node's committed cluster id; "" until it has one. */
  readonly clusterId: () => string;
  /** Installs the built state. `done` is called once, when it is installed or no longer needed. */
  readonly install: (snapshot: BuiltSnapshot, done: (outcome: "inForce" | "overtaken") => void) => void;
}
