import type { Reason } from "../../causes.js";
import type { RaftCore } from "../../core/raft.js";
import type { LogIndex, Member, NodeId, RoleName, Term } from "../../core/types.js";
import type { LinkReport, PeerStatus } from "../../transport/transport.js";
import type { Membership } from "../membership/membership.js";

// Builds the status that a node sends to its peers, and the view of the whole cluster that it shows to operators.

export interface MemberReport {
  readonly id: NodeId;
  readonly kind: "voter" | "learner";
  readonly role: RoleName | "unknown";
  readonly address: string;
  readonly restAddress: string;
  readonly grpcAddress: string;
  readonly name?: string;
  readonly reachable: boolean;
  readonly term: Term | undefined;
  readonly lastIndex: LogIndex | undefined;
  readonly commitIndex: LogIndex | undefined;
  readonly appliedIndex: LogIndex | undefined;
  /** As the leader last reported it. */
  readonly matchIndex: LogIndex | undefined;
  /** The member's last reported software version; "" if it never connected. */
  readonly version: string;
  /** The newest feature level that the member supports; undefined if it never connected. */
  readonly newestLevel: number | undefined;
  /** The member's own reports. They are absent while it isn't heard. */
  readonly ready?: boolean | undefined;
  /** The median duration of the member's recent log writes. */
  readonly syncMs?: number | undefined;
  readonly links?: readonly LinkReport[] | undefined;
}

export interface ReplicaView {
  readonly clusterId: string;
  readonly leader: NodeId | undefined;
  readonly term: Term;
  /** The feature level that this node applies entries with (raft/state-machine/feature-levels.ts). */
  readonly level: number;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
  /** The number and size of the entries after the log's base. */
  readonly logEntries: number;
  readonly logBytes: number;
  readonly members: readonly MemberReport[];
  /** A leader is known, and is in contact with a quorum. */
  readonly healthy: boolean;
  /** Whether at least one member can get commands executed, as far as this node knows. */
  readonly executesCommands: boolean;
  /** Why a command that this node got now wouldn't be executed; "" if it would. */
  readonly refusal: string;
  /** What an operator should do about a lost majority; "" if nothing. `reason` ends with the same text. */
  readonly remedy: string;
  /** The kinds of the causes in `refusal`, or in `reason` if there is no refusal. */
  readonly causes: readonly string[];
  /** The kinds of the causes that the host gave with `remedy`. */
  readonly remedyCauses: readonly string[];
  readonly ready: boolean;
  /** Why the node isn't ready; "" if it is. */
  readonly reason: string;
  /** How far the cluster's time is ahead of this node's clock. */
  readonly timeAheadMs: number;
  /** How far this node's clock is ahead of the other voters' clocks; negative if it is behind. */
  readonly clockSkewMs?: number | undefined;
  /** The elections of the last ten minutes, without handovers. */
  readonly recentElections?: number | undefined;
  /** A problem that doesn't stop requests yet; "": none. */
  readonly warning: string;
}

/** The parts of a node's status that its core doesn't know. */
export interface SelfReport {
  readonly nodeId: NodeId;
  readonly appliedIndex: LogIndex;
  readonly restAddress: string;
  readonly grpcAddress: string;
  readonly name?: string | undefined;
  readonly reason: Reason;
  /** Why the leader can't commit any node's commands; NO_REASON if it can, or if there is no leader. */
  readonly blockage: Reason;
}

/** The fields of a status message that come from the core and from the node's own report. */
export function buildStatus(core: RaftCore, self: SelfReport): Omit<PeerStatus, "stateReport" | "witness" | "vitals"> {
  const { configuration, roleName: role, term, lastIndex, commitIndex } = core;
  const { appliedIndex, restAddress, grpcAddress, name } = self;
  const [blockageKind] = self.blockage.kinds;
  const matches =
    role === "leader"
      ? configuration.members.map(({ id }) => ({ nodeId: id, matchIndex: core.matchIndexOf(id) ?? 0 }))
      : [];
  return {
    type: "status",
    role,
    term,
    lastIndex,
    lastTerm: core.state.log.lastTerm,
    commitIndex,
    appliedIndex,
    matches,
    restAddress,
    grpcAddress,
    ...(name !== undefined && { name }),
    ready: self.reason.text === "",
    ...(role === "leader" && blockageKind !== undefined && { blockage: self.blockage.text, blockageKind }),
  };
}

/** The node's own status, with fields that peers don't get. */
type OwnView = SelfReport &
  Pick<MemberReport, "syncMs"> &
  Pick<ReplicaView, "level" | "recentElections" | "timeAheadMs" | "clockSkewMs" | "warning"> & {
    readonly refusal: Reason;
    readonly remedy: Reason;
  };

function reasonFields({ reason, refusal, remedy }: OwnView) {
  const causes = (refusal.text === "" ? reason : refusal).kinds;
  return { reason: reason.text, refusal: refusal.text, remedy: remedy.text, causes, remedyCauses: remedy.kinds };
}

/** The view of a node that belongs to no cluster yet. */
export function nonMemberView(self: OwnView): ReplicaView {
  const { appliedIndex, level, timeAheadMs, warning } = self;
  const nothing = { clusterId: "", leader: undefined, term: 0, members: [], healthy: false, ready: false };
  return {
    ...nothing,
    level,
    commitIndex: appliedIndex,
    appliedIndex,
    logEntries: 0,
    logBytes: 0,
    executesCommands: false,
    ...reasonFields(self),
    timeAheadMs,
    warning,
  };
}

export function buildView(
  core: RaftCore,
  self: OwnView,
  membership: Pick<Membership, "peers" | "reportedVersion">,
): ReplicaView {
  const { peers } = membership;
  const ownStatus = buildStatus(core, self);
  const reportedBy = (id: NodeId) => (id === self.nodeId ? ownStatus : peers.statusOf(id));
  const leaderStatus = core.leader === undefined ? undefined : reportedBy(core.leader);
  const ownLinks = core.configuration.members
    .filter(({ id }) => id !== self.nodeId)
    .map(({ id }) => peers.links.reportOn(id));
  const report = ({ id, kind, address }: Member): MemberReport => {
    const status = reportedBy(id);
    const software = membership.reportedVersion(id);
    const vitals = id === self.nodeId ? { syncMs: self.syncMs, links: ownLinks } : peers.links.vitalsOf(id);
    return {
      id,
      kind,
      address,
      // A former leader's last status still says that it leads, so its role is reported as unknown.
      role: status === undefined || (status.role === "leader" && id !== core.leader) ? "unknown" : status.role,
      restAddress: status?.restAddress ?? "",
      grpcAddress: status?.grpcAddress ?? "",
      ...(status?.name !== undefined && { name: status.name }),
      reachable: id === self.nodeId || peers.isReachable(id),
      term: status?.term,
      lastIndex: status?.lastIndex,
      commitIndex: status?.commitIndex,
      appliedIndex: status?.appliedIndex,
      matchIndex: leaderStatus?.matches.find(({ nodeId }) => nodeId === id)?.matchIndex,
      version: software?.version ?? "",
      newestLevel: software?.level,
      ready: id === self.nodeId || peers.links.isUp(id) ? status?.ready : undefined,
      syncMs: vitals?.syncMs,
      links: vitals?.links,
    };
  };
  const healthy = core.leader !== undefined && core.hasQuorum;
  const isPeerReady = core.configuration.members.some(({ id }) => peers.isReachable(id) && peers.statusOf(id)?.ready);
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
    healthy,
    executesCommands: self.refusal.text === "" || (healthy && self.blockage.text === "" && isPeerReady),
    ready: self.reason.text === "",
    ...reasonFields(self),
    timeAheadMs: self.timeAheadMs,
    clockSkewMs: self.clockSkewMs,
    recentElections: self.recentElections,
    warning: self.warning,
  };
}
