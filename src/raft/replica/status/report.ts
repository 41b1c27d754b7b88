import type { RaftCore } from "../../core/raft.js";
import type { LogIndex, Member, NodeId, RoleName, Term } from "../../core/types.js";
import type { PeerStatus } from "../../transport/transport.js";
import type { Membership } from "../membership/membership.js";
import type { PeerStatuses } from "./peer-status.js";

export interface MemberReport {
  readonly id: NodeId;
  readonly kind: "voter" | "learner";
  readonly role: RoleName | "unknown";
  readonly address: string;
  readonly restAddress: string;
  readonly grpcAddress: string;
  readonly reachable: boolean;
  readonly term: Term | undefined;
  readonly lastIndex: LogIndex | undefined;
  readonly commitIndex: LogIndex | undefined;
  readonly appliedIndex: LogIndex | undefined;
  /** As the leader last reported it. */
  readonly matchIndex: LogIndex | undefined;
  /** Of its software, as it last said; "" where it was never heard. */
  readonly version: string;
  /** The newest level that it knows (raft/state-machine/feature-levels.ts); undefined where it was never heard. */
  readonly newestLevel: number | undefined;
}

export interface ReplicaView {
  readonly clusterId: string;
  readonly leader: NodeId | undefined;
  readonly term: Term;
  /** What apply decides by here (raft/state-machine/feature-levels.ts). */
  readonly level: number;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
  /** Entries that this node's log holds, those below the last cut or snapshot not counted; and their bytes. */
  readonly logEntries: number;
  readonly logBytes: number;
  readonly members: readonly MemberReport[];
  readonly healthy: boolean;
  readonly ready: boolean;
  /** Why not; "" when ready. */
  readonly reason: string;
  /** How far the cluster's time is ahead of this node's clock. */
  readonly timeAheadMs: number;
  /** A problem that doesn't stop requests yet; "": none. */
  readonly warning: string;
}

/** What a node knows of itself beside its core. */
export interface SelfReport {
  readonly nodeId: NodeId;
  readonly appliedIndex: LogIndex;
  readonly restAddress: string;
  readonly grpcAddress: string;
  readonly reason: string;
}

export function statusOf(
  core: RaftCore,
  self: SelfReport,
  digests: Pick<PeerStatus, "stateDigest" | "rowsDigest">,
): PeerStatus {
  const { configuration, roleName: role, term, lastIndex, commitIndex } = core;
  const { appliedIndex, restAddress, grpcAddress } = self;
  const matches =
    role === "leader"
      ? configuration.members.map(({ id }) => ({ nodeId: id, matchIndex: core.matchIndexOf(id) ?? 0 }))
      : [];
  return {
    type: "status",
    role,
    term,
    lastIndex,
    commitIndex,
    appliedIndex,
    matches,
    restAddress,
    grpcAddress,
    ready: self.reason === "",
    ...digests,
  };
}

/** Beside what it tells its peers. */
type OwnView = SelfReport & Pick<ReplicaView, "level" | "timeAheadMs" | "warning">;

/** The view of a node that belongs to no cluster yet. */
export function viewOutside(self: OwnView): ReplicaView {
  const { appliedIndex, reason, level, timeAheadMs, warning } = self;
  const nothing = { clusterId: "", leader: undefined, term: 0, members: [], healthy: false, ready: false };
  return {
    ...nothing,
    level,
    commitIndex: appliedIndex,
    appliedIndex,
    logEntries: 0,
    logBytes: 0,
    reason,
    timeAheadMs,
    warning,
  };
}

export function viewOf(
  core: RaftCore,
  self: OwnView,
  { peers, softwareOf }: { readonly peers: PeerStatuses; readonly softwareOf: Membership["softwareOf"] },
): ReplicaView {
  const own = statusOf(core, self, {});
  const reportedBy = (id: NodeId) => (id === self.nodeId ? own : peers.statusOf(id));
  const leaderStatus = core.leader === undefined ? undefined : reportedBy(core.leader);
  const report = ({ id, kind, address }: Member): MemberReport => {
    const status = reportedBy(id);
    const software = softwareOf(id);
    return {
      id,
      kind,
      address,
      // A former leader's last status still says that it leads.
      role: status === undefined || (status.role === "leader" && id !== core.leader) ? "unknown" : status.role,
      restAddress: status?.restAddress ?? "",
      grpcAddress: status?.grpcAddress ?? "",
      reachable: id === self.nodeId || peers.isReachable(id),
      term: status?.term,
      lastIndex: status?.lastIndex,
      commitIndex: status?.commitIndex,
      appliedIndex: status?.appliedIndex,
      matchIndex: leaderStatus?.matches.find(({ nodeId }) => nodeId === id)?.matchIndex,
      version: software?.version ?? "",
      newestLevel: software?.level,
    };
  };
  return {
    clusterId: core.configuration.clusterId,
    leader: core.leader,
    term: core.term,
    level: self.level,
    commitIndex: core.commitIndex,
    appliedIndex: self.appliedIndex,
    logEntries: core.entryCount,
    logBytes: core.logBytes,
    members: core.configuration.members.map(report),
    healthy: core.leader !== undefined && core.hasQuorum,
    ready: self.reason === "",
    reason: self.reason,
    timeAheadMs: self.timeAheadMs,
    warning: self.warning,
  };
}
