import { isVoter } from "../core/quorum.js";
import type { LogIndex } from "../core/types.js";
import type { ReplicaContext } from "./lifecycle.js";
import type { Membership } from "./membership/membership.js";

/**
 * What a node's state lacks, beyond the moment by which every follower trails its leader:
 * - "entries": the node has just started, and may have missed some.
 * - "snapshot": it needs a snapshot, or is applying the entries that were written while it copied one.
 * - "everything": it has an empty state, in a cluster that existed before it.
 */
export type Lag = "none" | "entries" | "snapshot" | "everything";

/** A node that hasn't found a leader this long after its start is cut off, and no longer counts as catching up. */
const FIRST_CONTACT_MS = 5000;

interface Progress {
  readonly hasSession: boolean;
  readonly needsSnapshot: boolean;
}

/** Tells the host how far this node's state is behind. In the replica, only readiness depends on it. */
export class CatchUp {
  readonly #context: ReplicaContext;
  readonly #membership: Membership;
  /** In monotonic ms. */
  readonly #startedAt: number;
  /** The leader's commit index when the last snapshot was installed. */
  #tailEnd: LogIndex = 0;

  constructor(context: ReplicaContext, membership: Membership) {
    this.#context = context;
    this.#membership = membership;
    this.#startedAt = context.ports.clock.monotonic();
  }

  stateReplaced(): void {
    const { core, peers } = this.#membership;
    this.#tailEnd = core?.leader === undefined ? 0 : (peers.statusOf(core.leader)?.commitIndex ?? 0);
  }

  /** The index that the node must apply before it has caught up after a snapshot; 0 if it has installed none. */
  get tailEnd(): LogIndex {
    return this.#tailEnd;
  }

  lag({ hasSession, needsSnapshot }: Progress): Lag {
    const { replicated, ports } = this.#context;
    const { index } = replicated.applied;
    if (index === 0) return this.#isFounder ? "entries" : "everything";
    if (needsSnapshot || index < this.#tailEnd) return "snapshot";
    if (hasSession) return "none";
    // Without a leader the node can't catch up, so its own state is the best that it will have.
    const { core } = this.#membership;
    if (core !== undefined && (index < core.commitIndex || (core.leader !== undefined && core.hasQuorum)))
      return "entries";
    return ports.clock.monotonic() - this.#startedAt < FIRST_CONTACT_MS ? "entries" : "none";
  }

  /** Whether this empty node creates its cluster, or still expects to. A node that joins one starts as a learner. */
  get #isFounder(): boolean {
    const { core, service } = this.#membership;
    const { nodeId, founders } = this.#context.options;
    return core === undefined ? founders.length > 0 && service !== "refused" : isVoter(core.configuration, nodeId);
  }
}
