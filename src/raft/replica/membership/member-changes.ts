import { invariant, unreachable } from "../../../lib/assert.js";
import type { Clock } from "../../../lib/clock.js";
import { explain, type Reason } from "../../causes.js";
import { isVoter, majority, voterIds } from "../../core/quorum.js";
import type { RaftCore } from "../../core/raft.js";
import {
  type ClusterHistory,
  type Member,
  type MemberChange,
  type MemberChangeRejection,
  type MemberChangeResult,
  NO_HISTORY,
  type NodeId,
  type OlderCluster,
  type Position,
} from "../../core/types.js";
import { FIRST_LEVEL } from "../../state-machine/feature-levels.js";
import type { ChangeMembersReply, ChangeMembersRequest, Hello } from "../../transport/transport.js";
import { LIMITS, type ReplicaOptions } from "../options.js";
import type { StartedMemberChange } from "../ports.js";
import type { ClusterLevel } from "./cluster-level.js";
import { OLDER_CLUSTERS_MAX } from "./foreign-clusters.js";
import type { PeerStatuses } from "./peers.js";

/** A request that is waiting for its turn, or for its entry to commit. */
interface Pending {
  readonly request: ChangeMembersRequest;
  readonly done: (reply: ChangeMembersReply) => void;
  /** Monotonic ms. */
  readonly deadline: number;
  /** When the quorum was first at risk, in monotonic ms. A new leader needs a moment to hear from all voters. */
  atRiskSince: number | undefined;
  /** The affected node; 0 until its id is chosen. */
  nodeId: NodeId | 0;
  /** The entry that must commit. */
  appended: Position | undefined;
  /** The target of a leadership transfer in progress. */
  successor: NodeId | undefined;
  /** Why the change couldn't start yet. */
  why: string;
}

type Addition = Extract<ChangeMembersRequest, { readonly kind: "add" }>;
type Removal = Extract<ChangeMembersRequest, { readonly kind: "remove" }>;
type Outcome = Pick<ChangeMembersReply, "outcome"> & { readonly reason?: string };

/** What changes need to know about this node's membership (membership.ts). */
interface OwnMembership {
  readonly core: RaftCore | undefined;
  readonly reason: Reason;
  readonly unrecordedCluster: OlderCluster | undefined;
  readonly silence: {
    check(core: RaftCore, now: number): void;
    heard(storeId: string): void;
    durationMs(member: Member): number;
  };
  hello(): Hello;
  reportedAddress(member: NodeId): string | undefined;
}

interface OwnState {
  /** Marks this node's state as trusted. Returns why that was rejected; undefined on success. */
  trust(): string | undefined;
}

interface MemberChangesOptions
  extends Pick<ReplicaOptions, "electionTimeoutMs" | "learnerExpiry" | "replaceAfterSilenceMs"> {
  readonly membership: OwnMembership;
  readonly peers: PeerStatuses;
  readonly clock: Clock;
  readonly level: ClusterLevel;
  /** Called once for each change. */
  readonly begun: ((change: StartedMemberChange) => void) | undefined;
  readonly wake: () => void;
}

const DONE: Outcome = { outcome: "done" };
/** Every hello carries the retired ids, so there is a limit. */
const RETIRED_IDS_MAX = 1000;

/**
 * Carries out membership changes on the leader. The core accepts one at a time, so later requests wait, for a limited
 * time.
 */
export class MemberChanges {
  readonly #options: MemberChangesOptions;
  #pending: Pending[] = [];
  /** The highest id seen in any configuration. Assigned ids are above it. */
  #highestId: NodeId = 0;

  constructor(options: MemberChangesOptions) {
    this.#options = options;
  }

  /** Queues a request. `done` is called once, possibly synchronously. */
  request(request: ChangeMembersRequest, done: (reply: ChangeMembersReply) => void): void {
    const pending: Pending = {
      request,
      done,
      deadline: this.#options.clock.monotonic() + LIMITS.memberChangeMs,
      atRiskSince: undefined,
      nodeId: request.nodeId ?? 0,
      appended: undefined,
      successor: undefined,
      why: "",
    };
    const { core, reason } = this.#options.membership;
    if (core === undefined) this.#respond(pending, { outcome: "notLeader", reason: reason.text });
    else if (this.#pending.length >= LIMITS.memberChangesMax) {
      this.#respond(pending, { outcome: "refused", reason: "Too many membership changes are pending." });
    } else {
      this.#pending.push(pending);
      this.#options.wake();
    }
  }

  /** Starts the changes that can start, and responds to those that have finished. */
  advance(core: RaftCore, now: number, state: OwnState): void {
    this.#recordOlderCluster(core, now);
    if (this.#pending.length === 0) return;
    const finished: { readonly pending: Pending; readonly outcome: Outcome }[] = [];
    const waiting: Pending[] = [];
    for (const pending of this.#pending) {
      const outcome = this.#advance(core, pending, now, state) ?? this.#expired(pending, now);
      if (outcome === undefined) waiting.push(pending);
      else finished.push({ pending, outcome });
    }
    this.#pending = waiting;
    // Respond last, because a callback may submit another change at once.
    for (const { pending, outcome } of finished) {
      // Report a dismissal only now: its audit record is a command, and nodes reject commands until the dismissal
      // applies.
      if (pending.request.kind === "dismiss" && pending.appended && outcome === DONE) this.#reportStarted(pending);
      this.#respond(pending, outcome);
    }
  }

  /**
   * Records an older cluster before any request is handled. Until then, a restart would let this cluster issue numbers
   * again.
   */
  #recordOlderCluster(core: RaftCore, now: number): void {
    const { unrecordedCluster } = this.#options.membership;
    if (unrecordedCluster === undefined || core.roleName !== "leader") return;
    const history = withOlderCluster(core.configuration.history ?? NO_HISTORY, unrecordedCluster);
    core.changeMembers({ kind: "record", history }, now);
  }

  #advance(core: RaftCore, pending: Pending, now: number, state: OwnState): Outcome | undefined {
    if (pending.appended !== undefined) return commitOutcome(core, pending.appended);
    const { request } = pending;
    if (request.kind === "trust") return this.#trust(core, pending, state);
    if (core.roleName !== "leader") return this.#onNonLeader(core, pending);
    switch (request.kind) {
      case "transfer":
        return this.#transfer(core, pending, request.nodeId, now);
      case "remove":
        return this.#remove(core, pending, request, now);
      case "promote":
        return this.#promote(core, pending, request.nodeId, now);
      case "retire":
        return this.#retire(core, pending, request.nodeId, now);
      case "dismiss":
        return this.#dismiss(core, pending, request.clusterId, now);
      case "add":
        return this.#add(core, pending, request, now);
      default:
        return unreachable(request);
    }
  }

  /** Handles `folio members trust`. It needs no leader, because nodes whose states differ may be unable to commit. */
  #trust(core: RaftCore, pending: Pending, state: OwnState): Outcome {
    const { nodeId } = pending;
    if (nodeId !== core.id) return { outcome: "refused", reason: `This is node ${core.id}, not node ${nodeId}.` };
    if (!isVoter(core.configuration, nodeId)) return { outcome: "refused", reason: `Node ${nodeId} is not a voter.` };
    // Require a reachable majority. Trusting this node overrides the others' digests, so it would later stop a majority
    // that is serving on the other side of a partition.
    const voters = voterIds(core.configuration);
    const reached = voters.filter((id) => id === nodeId || this.#options.peers.isReachable(id)).length;
    if (reached < majority(voters.length)) {
      const reason = explain("trustNeedsMajority", { nodeId, reached, voters: voters.length });
      return { outcome: "refused", reason };
    }
    const reason = state.trust();
    if (reason !== undefined) return { outcome: "refused", reason };
    this.#reportStarted(pending);
    return DONE;
  }

  #add(core: RaftCore, pending: Pending, request: Addition, now: number): Outcome | undefined {
    const { storeId, address, level = FIRST_LEVEL, leastId, replaces } = request;
    // Reset the store's silence timer, or a learner could be removed for its earlier silence just after it rejoined.
    this.#options.membership.silence.heard(storeId);
    const rejection = this.#options.level.checkJoin(core, level);
    if (rejection !== undefined) {
      pending.why = rejection.reason;
      return rejection.isTemporary ? undefined : { outcome: "refused", reason: rejection.reason };
    }
    const id = request.nodeId === 0 ? this.#assignId(core, storeId, leastId) : request.nodeId;
    pending.nodeId = id;
    const known = core.configuration.history;
    if (known?.retiredIds.includes(id) && request.by === undefined) {
      return { outcome: "refused", reason: explain("idRetired", { nodeId: id }) };
    }
    const holder = core.configuration.members.find((member) => member.id === id && member.storeId !== storeId);
    // Never replace a learner at another address: a cluster without a history may have given this id to another node.
    if (replaces === true && (holder?.kind === "voter" || holder?.address === address)) {
      return this.#replace(core, pending, holder, now);
    }
    const history = known && { ...known, retiredIds: known.retiredIds.filter((retired) => retired !== id) };
    return this.#change(core, pending, { kind: "addLearner", member: { id, storeId, address }, history }, now);
  }

  /**
   * A node that asks for its own promotion must wait while a voter is unreachable. Otherwise short-lived nodes would
   * pile up as dead voters, until the live ones are no longer a majority. An operator's request (`by` is set) is
   * exempt.
   */
  #promote(core: RaftCore, pending: Pending, id: NodeId, now: number): Outcome | undefined {
    const silent = core.votersBehind;
    const isLearner = core.configuration.members.some((member) => member.id === id && member.kind === "learner");
    if (pending.request.by !== undefined || !isLearner || silent.length === 0) {
      return this.#change(core, pending, { kind: "promote", id }, now);
    }
    pending.why = explain("promotionWaits", { nodeId: id, silent });
    return this.#rejectAfterElectionTimeout(pending, now);
  }

  #retire(core: RaftCore, pending: Pending, id: NodeId, now: number): Outcome | undefined {
    const known = this.#historyAfterRemoval(core);
    if (known.retiredIds.includes(id)) return this.#doneOnceCommitted(core, pending);
    if (known.retiredIds.length >= RETIRED_IDS_MAX) {
      return {
        outcome: "refused",
        reason: `The limit of ${RETIRED_IDS_MAX} permanently removed node ids has been reached.`,
      };
    }
    if (id === core.id && this.#transfersFirst(core, pending, now)) return undefined;
    const history = { ...known, retiredIds: [...known.retiredIds, id] };
    const isMember = core.configuration.members.some((member) => member.id === id);
    return this.#change(core, pending, isMember ? { kind: "remove", id, history } : { kind: "record", history }, now);
  }

  #dismiss(core: RaftCore, pending: Pending, clusterId: string, now: number): Outcome | undefined {
    const known = core.configuration.history ?? NO_HISTORY;
    const { unrecordedCluster } = this.#options.membership;
    const met = [...known.olderClusters, ...(unrecordedCluster === undefined ? [] : [unrecordedCluster])];
    const older = met.find((cluster) => cluster.clusterId === clusterId);
    if (older === undefined) {
      const waiting = met.filter(({ isDismissed }) => !isDismissed).map((cluster) => cluster.clusterId);
      const reason = `Cluster ${clusterId} is not blocking this cluster. Blocking clusters: ${waiting.join(", ") || "none"}.`;
      return { outcome: "refused", reason };
    }
    if (older.isDismissed) return this.#doneOnceCommitted(core, pending);
    const history = withOlderCluster(known, { ...older, isDismissed: true });
    return this.#change(core, pending, { kind: "record", history }, now);
  }

  /** The history that keeps removed members' ids from being assigned again. */
  #historyAfterRemoval({ configuration }: RaftCore): ClusterHistory {
    const history = configuration.history ?? NO_HISTORY;
    return { ...history, highestId: Math.max(history.highestId, this.#highestId) };
  }

  /** For a request that the newest configuration already satisfies. */
  #doneOnceCommitted(core: RaftCore, pending: Pending): Outcome | undefined {
    if (core.commitIndex >= core.state.log.configurationIndex) return DONE;
    pending.why = retryLaterReason("changeUnderway");
    return undefined;
  }

  /** Removes the store that holds the newcomer's id. The request stays pending, and adds the newcomer in a later turn. */
  #replace(core: RaftCore, pending: Pending, holder: Member, now: number): Outcome | undefined {
    const { membership, replaceAfterSilenceMs = LIMITS.replaceAfterSilenceMs } = this.#options;
    if (membership.silence.durationMs(holder) < replaceAfterSilenceMs) {
      return { outcome: "refused", reason: notSilentReason(holder) };
    }
    const result = this.#removeSilent(core, holder, "replace", now);
    if (result.kind !== "refused") return undefined;
    return this.#onRejected(core, pending, { change: { kind: "remove", id: holder.id }, reason: result.reason }, now);
  }

  #removeSilent(core: RaftCore, { id }: Member, action: "replace" | "expire", now: number): MemberChangeResult {
    const result = core.changeMembers({ kind: "remove", id, history: this.#historyAfterRemoval(core) }, now);
    if (result.kind === "appended") {
      this.#options.begun?.({ action, nodeId: id, address: "", by: undefined });
      this.#options.wake();
    }
    return result;
  }

  /** The outcome of a request on a node that doesn't lead. */
  #onNonLeader(core: RaftCore, { request, successor }: Pending): Outcome | undefined {
    if (successor === undefined) return { outcome: "notLeader", reason: "This node is not the leader." };
    // A hand-over is in progress: there is no leader to redirect to yet.
    if (core.leader === undefined) return undefined;
    if (request.kind !== "transfer") return { outcome: "notLeader", reason: "This node is no longer the leader." };
    if (core.leader === successor) return DONE;
    return { outcome: "refused", reason: `Node ${core.leader} became the leader instead of node ${successor}.` };
  }

  #transfer(core: RaftCore, pending: Pending, wanted: NodeId | undefined, now: number): Outcome | undefined {
    if (pending.successor !== undefined) {
      if (!core.acceptsProposals) return undefined;
      return { outcome: "refused", reason: `Node ${pending.successor} did not take over leadership in time.` };
    }
    const target = wanted ?? this.#options.peers.bestSuccessor(core);
    if (target === core.id) return DONE;
    if (target === undefined) return { outcome: "refused", reason: "No other voter is reachable." };
    pending.nodeId = target;
    if (!isVoter(core.configuration, target)) return { outcome: "refused", reason: `Node ${target} is not a voter.` };
    if (!this.#options.peers.isReachable(target)) {
      return { outcome: "refused", reason: `Node ${target} is unreachable. Start it first.` };
    }
    if (this.#options.peers.isOut(target)) {
      return {
        outcome: "refused",
        reason: `Node ${target}'s state differs from the majority's, so it can't become the leader.`,
      };
    }
    if (core.transferLeadership(target, now)) {
      pending.successor = target;
      this.#reportStarted(pending);
    } else pending.why = retryLaterReason("transferring");
    return undefined;
  }

  #remove(core: RaftCore, pending: Pending, { nodeId: id, storeId }: Removal, now: number): Outcome | undefined {
    const holder = core.configuration.members.find((member) => member.id === id);
    if (holder === undefined || (storeId !== undefined && holder.storeId !== storeId)) {
      return this.#doneOnceCommitted(core, pending);
    }
    if (id === core.id && this.#transfersFirst(core, pending, now)) return undefined;
    return this.#change(core, pending, { kind: "remove", id, history: this.#historyAfterRemoval(core) }, now);
  }

  /** A leader that is being removed hands over first if it can, so that callers don't wait for an election. */
  #transfersFirst(core: RaftCore, pending: Pending, now: number): boolean {
    if (pending.successor !== undefined) return !core.acceptsProposals;
    const successor = this.#options.peers.bestSuccessor(core);
    if (successor === undefined || !core.transferLeadership(successor, now)) return false;
    pending.successor = successor;
    return true;
  }

  #change(core: RaftCore, pending: Pending, change: MemberChange, now: number): Outcome | undefined {
    const result = core.changeMembers(change, now);
    switch (result.kind) {
      case "unchanged":
        return DONE;
      case "appended":
        pending.appended = result.position;
        if (pending.request.kind !== "dismiss") this.#reportStarted(pending);
        this.#options.wake();
        return undefined;
      case "refused":
        return this.#onRejected(core, pending, { change, reason: result.reason }, now);
      default:
        return unreachable(result);
    }
  }

  /** @returns undefined if the request should wait, because the core may accept it soon */
  #onRejected(
    core: RaftCore,
    pending: Pending,
    { change, reason }: { readonly change: MemberChange; readonly reason: MemberChangeRejection },
    now: number,
  ): Outcome | undefined {
    if (reason === "notLeader") return { outcome: "notLeader", reason: "This node is no longer the leader." };
    if (isTemporary(reason)) {
      pending.why = retryLaterReason(reason);
      return undefined;
    }
    pending.why = rejectionReason(core, change, reason);
    if (reason === "quorumAtRisk") return this.#rejectAfterElectionTimeout(pending, now);
    return { outcome: "refused", reason: pending.why };
  }

  #rejectAfterElectionTimeout(pending: Pending, now: number): Outcome | undefined {
    pending.atRiskSince ??= now;
    if (now - pending.atRiskSince < this.#options.electionTimeoutMs) return undefined;
    return { outcome: "refused", reason: pending.why };
  }

  #reportStarted({ request, nodeId }: Pending): void {
    const { kind: action, by } = request;
    const address = request.kind === "add" ? request.address : request.kind === "dismiss" ? request.clusterId : "";
    this.#options.begun?.({ action, nodeId, address, by });
  }

  /** Assigns an id. A store that retries gets the same one. */
  #assignId(core: RaftCore, storeId: string, leastId: NodeId | undefined): NodeId {
    const { members, history: { highestId, retiredIds } = NO_HISTORY } = core.configuration;
    const known = members.find((member) => member.storeId === storeId)?.id;
    if (known !== undefined) return known;
    const pendingAdds = this.#pending.map(({ request, nodeId }) =>
      request.kind === "add" ? { ...request, nodeId } : undefined,
    );
    const before = pendingAdds.find((other) => other?.storeId === storeId && other.nodeId !== 0);
    if (before !== undefined) return before.nodeId;
    const taken = [...members.map(({ id }) => id), ...pendingAdds.map((other) => other?.nodeId ?? 0)];
    return freeId(taken, Math.max(this.#highestId, highestId), leastId, retiredIds);
  }

  /** Records the ids of a new configuration. */
  seen(members: readonly { readonly id: NodeId }[]): void {
    for (const { id } of members) this.#highestId = Math.max(this.#highestId, id);
  }

  #expired({ deadline, appended, successor, why }: Pending, now: number): Outcome | undefined {
    if (now < deadline) return undefined;
    if (appended !== undefined) return { outcome: "unknown", reason: "The change has not committed yet." };
    if (successor !== undefined) return { outcome: "unknown", reason: "No new leader is known yet." };
    return { outcome: "refused", reason: why };
  }

  #respond(pending: Pending, { outcome, reason = "" }: Outcome): void {
    const { core } = this.#options.membership;
    const leader = core?.leader;
    const { configuration } = this.#options.membership.hello();
    const leaderAddress = configuration?.members.find(({ id }) => id === leader)?.address ?? "";
    pending.done({
      outcome,
      reason,
      leaderAddress,
      nodeId: pending.nodeId,
      ...(leader === undefined ? {} : { leaderId: leader }),
      ...(configuration === undefined ? {} : { configuration }),
    });
  }

  /** Called periodically. Makes the changes that need no request: one at a time, and only while no request waits. */
  maintain(core: RaftCore, now: number): void {
    const { silence } = this.#options.membership;
    silence.check(core, now);
    if (this.#pending.length > 0 || core.roleName !== "leader") return;
    const expired = core.configuration.members.find((member) => this.#hasExpired(member));
    if (expired === undefined) this.#readdress(core, now);
    else this.#removeSilent(core, expired, "expire", now);
  }

  #hasExpired(member: Member): boolean {
    const { learnerExpiry: expiry, membership } = this.#options;
    if (expiry === undefined || member.kind !== "learner" || member.id < expiry.leastId) return false;
    return membership.silence.durationMs(member) >= expiry.silenceMs;
  }

  /** Records the new address of a member that has moved. */
  #readdress(core: RaftCore, now: number): void {
    for (const { id, address } of core.configuration.members) {
      const reported = this.#options.membership.reportedAddress(id);
      if (reported === undefined || reported === address || isWildcard(reported)) continue;
      if (core.changeMembers({ kind: "readdress", id, address: reported }, now).kind === "appended")
        this.#options.wake();
      return;
    }
  }

  /** Fails all requests because the node is stopping. A change that has started may still commit. */
  failAll(reason: string): void {
    for (const pending of this.#pending.splice(0)) {
      const hasStarted = pending.appended !== undefined || pending.successor !== undefined;
      this.#respond(pending, { outcome: hasStarted ? "unknown" : "refused", reason });
    }
  }
}

/**
 * The outcome of an appended change; undefined until an entry commits at its index. Even an entry that is gone from
 * this log may be brought back by another leader (Figure 3.7).
 */
function commitOutcome(core: RaftCore, { index, term }: Position): Outcome | undefined {
  if (core.commitIndex < index) return undefined;
  const found = core.termAt(index);
  // The entry may have been compacted. Within its term, no other leader can have replaced it.
  if (found === term || core.term === term) return DONE;
  if (found === undefined)
    return { outcome: "unknown", reason: "The outcome of the change is unknown, because this node had fallen behind." };
  return { outcome: "notLeader", reason: "Another leader took over before the change could commit." };
}

/** Adds or updates an older cluster. If there are too many, the earliest is dropped. */
function withOlderCluster(history: ClusterHistory, older: OlderCluster): ClusterHistory {
  const others = history.olderClusters.filter(({ clusterId }) => clusterId !== older.clusterId);
  return { ...history, olderClusters: [...others, older].slice(-OLDER_CLUSTERS_MAX) };
}

function isTemporary(reason: MemberChangeRejection): reason is "transferring" | "termNotOpen" | "changeUnderway" {
  return reason === "transferring" || reason === "termNotOpen" || reason === "changeUnderway";
}

/** A wildcard address can be bound to, but not dialled. */
function isWildcard(address: string): boolean {
  return address.startsWith("0.0.0.0:") || address.startsWith("[::]:") || address.startsWith(":::");
}

const ID_MAX = 65_535;

/**
 * Picks an id above all ids seen so far, so that an id in old logs names one node. If none is left, picks the lowest
 * free one.
 */
export function freeId(
  taken: readonly (NodeId | 0)[],
  highestSeen: NodeId,
  least: NodeId = 1,
  retired: readonly NodeId[] = [],
): NodeId {
  let id = Math.max(highestSeen, least - 1, ...taken) + 1;
  while (retired.includes(id)) id++;
  if (id <= ID_MAX) return id;
  id = least;
  while (taken.includes(id) || retired.includes(id)) id++;
  return id;
}

/** Why a change has to wait, in a sentence. */
function retryLaterReason(reason: "transferring" | "termNotOpen" | "changeUnderway"): string {
  switch (reason) {
    case "transferring":
      return "A leadership transfer is in progress.";
    case "termNotOpen":
      return "The new leader has not committed an entry in its term yet.";
    case "changeUnderway":
      return "Another membership change is in progress.";
  }
}

function notSilentReason({ id, address }: Member): string {
  return explain("idInUse", { nodeId: id, address, silenceMs: LIMITS.replaceAfterSilenceMs });
}

/** Explains why the core rejected a change. */
function rejectionReason(
  core: RaftCore,
  change: MemberChange,
  reason: Exclude<MemberChangeRejection, "notLeader" | "transferring" | "termNotOpen" | "changeUnderway">,
): string {
  invariant(
    change.kind !== "record",
    "a membership change that only records history must not be rejected (it may be postponed)",
  );
  const id = change.kind === "addLearner" ? change.member.id : change.id;
  switch (reason) {
    case "notCaughtUp": {
      const match = core.matchIndexOf(id) ?? 0;
      const lag = core.lastIndex - match;
      return `Node ${id} has not caught up yet: it is ${lag} of ${core.lastIndex} entries behind, or is not responding.`;
    }
    case "unknownMember":
      return `Node ${id} is not a member.`;
    case "identityTaken":
      return identityTaken(core, change);
    case "lastVoter":
      return `Node ${id} is the last voter and cannot be removed.`;
    case "quorumAtRisk":
      return quorumAtRisk(core, id);
  }
}

/** Doesn't suggest reviving the node that is being removed: that wouldn't help. */
function quorumAtRisk(core: RaftCore, id: NodeId): string {
  const behind = core.votersBehind.filter((voter) => voter !== id);
  return (
    "The new configuration would not have a healthy majority. These voters are unreachable or behind: " +
    `${behind.join(", ")}. Start them and let them catch up first, or remove any that are permanently lost.`
  );
}

function identityTaken({ configuration }: RaftCore, change: MemberChange): string {
  if (change.kind !== "addLearner") return "The node id is already in use.";
  const { id, storeId } = change.member;
  const holder = configuration.members.find((member) => member.id === id);
  if (holder !== undefined && holder.storeId !== storeId) {
    return (
      `Node ${id} is already a member with a different data directory. If that ` +
      `directory is permanently lost, remove node ${id} first.`
    );
  }
  const other = configuration.members.find((member) => member.storeId === storeId);
  return `That data directory already belongs to node ${other?.id}.`;
}
