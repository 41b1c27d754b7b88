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
