import { majority, voterIds } from "../../core/quorum.js";
import type { RaftCore } from "../../core/raft.js";
import type { LogIndex } from "../../core/types.js";
import type { ReplicaObserver } from "../ports.js";
import type { PeerStatuses } from "../status/peer-status.js";

interface DiskGuardOptions {
  readonly peers: PeerStatuses;
  readonly observer: ReplicaObserver;
  /** How long others may be ahead of this node's own disk. */
  readonly patienceMs: number;
}

/**
 * Transfers leadership when the leader's own disk is the bottleneck. A leader packs no entry during a write and only
 * applies what it holds durably, so a very slow disk would delay all callers although a majority has the entries.
 */
export class DiskGuard {
  readonly #options: DiskGuardOptions;
  /** The write that followers have overtaken: the local durable index, and since when in monotonic ms. */
  #overtaken: { readonly durableIndex: LogIndex; since: number } | undefined;
  /** Hand-overs begun since another node led. After a failed one, the next voter gets a turn. */
  #attempts = 0;

  constructor(options: DiskGuardOptions) {
    this.#options = options;
  }

  /** Called periodically. */
  watch(core: RaftCore, now: number): void {
    const { durableIndex, commitIndex, leader } = core;
    if (leader !== undefined && leader !== core.id) this.#attempts = 0;
    if (core.roleName !== "leader" || commitIndex <= durableIndex) {
      this.#overtaken = undefined;
      return;
    }
    if (this.#overtaken?.durableIndex !== durableIndex) this.#overtaken = { durableIndex, since: now };
    const behindMs = now - this.#overtaken.since;
    if (behindMs < this.#options.patienceMs) return;
    const ahead = this.#options.peers
      .successors(core)
      .filter((voter) => (core.matchIndexOf(voter) ?? 0) >= commitIndex);
    const successor = ahead[this.#attempts % ahead.length];
    if (successor === undefined || !core.transferLeadership(successor, now)) return;
    this.#attempts++;
    this.#overtaken.since = now;
    const text = "This leader's disk is behind those of a majority: it hands over.";
    this.#options.observer.notice("warn", text, { behindMs: Math.round(behindMs), successor });
  }
}

/** How many election timeouts a reachable majority may stay without a leader before a node that is out campaigns. */
const LAST_RESORT_TIMEOUTS = 10;

/** Keeps a node that a majority contradicts from leading. */
export class Abstention {
  readonly #peers: PeerStatuses;
  readonly #electionTimeoutMs: number;
  /** Since when a majority has been reachable without a leader, in monotonic ms. */
  #stuckSince: number | undefined;
  #attemptAt = Number.NEGATIVE_INFINITY;
  #attempts = 0;

  constructor(peers: PeerStatuses, electionTimeoutMs: number) {
    this.#peers = peers;
    this.#electionTimeoutMs = electionTimeoutMs;
  }

  /** Called in every turn, before the core ticks. */
  watch(core: RaftCore, isOut: boolean, now: number): void {
    core.abstains = isOut && !this.#isLastResort(core, now);
    if (!isOut || core.roleName !== "leader" || now < this.#attemptAt) return;
    const successors = this.#peers.successors(core);
    const successor = successors[this.#attempts % successors.length];
    if (successor === undefined || !core.transferLeadership(successor, now)) return;
    this.#attempts++;
    // No entry is appended during a hand-over, so failing ones must leave time for the other nodes' commands.
    this.#attemptAt = now + 2 * this.#electionTimeoutMs;
  }

  /** If this node's log is the longest, no other can win its vote. It then leads just long enough to pass the log on. */
  #isLastResort(core: RaftCore, now: number): boolean {
    const voters = voterIds(core.configuration);
    const reachable = voters.filter((id) => id === core.id || this.#peers.isReachable(id));
    const isStuck = !core.hasQuorum && reachable.length >= majority(voters.length);
    this.#stuckSince = isStuck ? (this.#stuckSince ?? now) : undefined;
    return now - (this.#stuckSince ?? now) >= LAST_RESORT_TIMEOUTS * this.#electionTimeoutMs;
  }
}
