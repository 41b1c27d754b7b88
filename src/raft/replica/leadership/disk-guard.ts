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
 * A leader whose own disk is all that its callers wait for hands over. It packs no entry while a write is in flight, and
 * applies only what it holds durably: a disk that takes seconds for a write, but fails none, would hold up all callers, even
 * though a majority already has the entries.
 */
export class DiskGuard {
  readonly #options: DiskGuardOptions;
  /** The write that others have overtaken: where this node's durable log ends meanwhile, and since when, monotonic ms. */
  #overtaken: { readonly durableIndex: LogIndex; since: number } | undefined;
  /** Hand-overs begun since another node led. After a failed one, the next voter gets a turn. */
  #attempts = 0;

  constructor(options: DiskGuardOptions) {
    this.#options = options;
  }

  /** To be called now and then. */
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
