import { isVoter } from "../../core/quorum.js";
import type { RaftCore } from "../../core/raft.js";
import type { LogIndex } from "../../core/types.js";
import type { ClockAhead } from "../leadership/clock-ahead.js";
import type { Lifecycle } from "../lifecycle.js";
import type { ClusterLevel } from "../membership/cluster-level.js";
import type { Membership } from "../membership/membership.js";
import type { ReplicaOptions } from "../options.js";
import type { Gate } from "../requests/gate.js";
import type { SessionKeeper } from "../requests/session.js";
import type { SnapshotFetcher } from "../snapshots/fetcher.js";
import type { PeerStatuses } from "./peer-status.js";
import { nonMemberView, type ReplicaView, type SelfReport, viewOf } from "./report.js";

export const STOPPING = "The node is shutting down.";

interface NodeStatusParts {
  readonly life: Lifecycle;
  readonly membership: Membership;
  readonly peers: PeerStatuses;
  readonly sessions: SessionKeeper;
  readonly fetching: SnapshotFetcher;
  readonly gate: Gate;
  readonly appliedIndex: () => LogIndex;
  readonly level: Pick<ClusterLevel, "inForce">;
  readonly time: Pick<ClockAhead, "aheadMs" | "warning">;
}

/** This node's status, for its peers and for callers. */
export class NodeStatus {
  readonly #options: ReplicaOptions;
  readonly #parts: NodeStatusParts;

  constructor(options: ReplicaOptions, parts: NodeStatusParts) {
    this.#options = options;
    this.#parts = parts;
  }

  /** A node registers its session after it has applied all that it missed. */
  get isStarting(): boolean {
    return this.#parts.sessions.session === 0;
  }

  view(): ReplicaView {
    const timeAheadMs = this.#parts.time.aheadMs;
    const warning = this.#parts.time.warning || this.#parts.membership.warning;
    const self = { ...this.selfReport(), level: this.#parts.level.inForce, timeAheadMs, warning };
    const { core } = this.#parts.membership;
    if (core === undefined) return nonMemberView(self);
    return viewOf(core, self, {
      peers: this.#parts.peers,
      reportedVersion: (node) => this.#parts.membership.reportedVersion(node),
    });
  }

  selfReport(): SelfReport {
    const { nodeId, restAddress, grpcAddress } = this.#options;
    return {
      nodeId,
      restAddress,
      grpcAddress,
      appliedIndex: this.#parts.appliedIndex(),
      reason: this.#reasonUnready(),
    };
  }

  #reasonUnready(): string {
    if (!this.#parts.life.isServing) return STOPPING;
    const { core, reason } = this.#parts.membership;
    if (reason !== "" || core === undefined) return reason;
    if (this.#parts.gate.rejection !== "") return this.#parts.gate.rejection;
    if (core.leader === undefined && !isHandover(core)) return this.#reasonLeaderless();
    // A voter would start an election, but a learner keeps naming its last leader.
    if (!core.hasQuorum && !isVoter(core.configuration, core.id)) return "The leader has not been heard for a while.";
    if (this.#parts.fetching.isUnderway) return "The node is too far behind, and fetches a snapshot.";
    if (this.#parts.sessions.session === 0) return this.#reasonUnregistered(core);
    const lacksVote = this.#options.awaitsVote === true && !isVoter(core.configuration, core.id);
    return lacksVote ? "The node has caught up, and is waiting to become a voter." : "";
  }

  /** The node's session only opens once it has applied all the entries it missed. */
  #reasonUnregistered({ commitIndex }: RaftCore): string {
    const applied = this.#parts.appliedIndex();
    if (applied === commitIndex) return "The node has not registered its session yet.";
    return `The node applies what it missed: it is at entry ${applied} of ${commitIndex}.`;
  }

  /** A node that was removed while it was down never hears from a leader again. */
  #reasonLeaderless(): string {
    const { peersWithoutThisStore, rejoinAdvice } = this.#parts.membership;
    if (peersWithoutThisStore.length === 0) return "No leader is known.";
    const peers = peersWithoutThisStore.map((peer) => `node ${peer}`).join(" and ");
    return (
      `No leader is known, and the membership that ${peers} uses does not have this node: it was removed while it ` +
      `was away. ${rejoinAdvice}`
    );
  }
}

/**
 * An election that starts while the leader is still heard is a planned one, and calls just wait for it. Reporting it
 * would make all nodes unready at once, and leave a load balancer without a target.
 */
function isHandover({ state }: RaftCore): boolean {
  return state.now - state.leaderHeardAt < state.options.electionTimeoutMs;
}
