import { explain, joinReasons, NO_REASON, type Reason, reasonFor, reasonWith } from "../../causes.js";
import { isVoter, voterIds } from "../../core/quorum.js";
import type { RaftCore } from "../../core/raft.js";
import type { Configuration, LogIndex, NodeId } from "../../core/types.js";
import { StorageFailure } from "../../storage/log-store.js";
import type { PeerStatus } from "../../transport/transport.js";
import { type ReplicaContext, STOPPING } from "../lifecycle.js";
import type { Membership } from "../membership/membership.js";
import { LIMITS } from "../options.js";
import type { AppliedEntry, ApplyObserver } from "../storage/applier.js";
import { DroppedEndRecovery } from "./dropped-end.js";
import { isHandover, RecentElections } from "./elections.js";
import { MajorityWatch } from "./lost-majority.js";
import { ReplicationStall } from "./replication-stall.js";
import { buildStatus, buildView, nonMemberView, type ReplicaView, type SelfReport } from "./report.js";
import { RollbackAlarm } from "./rollback-alarm.js";
import { RowsDigest } from "./rows-digest.js";
import { StateCheck } from "./state-check.js";
import { Abstention, ClockAhead, ClockSkewWatchdog, CommitStall, DiskStall, SlowDiskWatchdog } from "./watchdogs.js";

/** How long after an applied entry the status is sent more often, so that a lost message is soon repeated. */
const BUSY_MS = 1000;
const EMPTY = reasonWith(
  "emptyWithoutMajority",
  "This node's data directory is empty, and its cluster has no majority that could take it back.",
);
const AWAITS_VOTE = reasonWith("awaitingPromotion", "The node has caught up, and is waiting to become a voter.");

/** What the node's status depends on in other subsystems. */
export interface LoopState {
  readonly hasSession: boolean;
  readonly isFetching: boolean;
  /** Also true between attempts to fetch it, such as while the leader is sending snapshots to two other nodes. */
  readonly needsSnapshot: boolean;
  /** The last entry that was committed while the node copied a snapshot (catch-up.ts). */
  readonly tailEnd: LogIndex;
  /** Why an earlier snapshot didn't help. It only applies while `needsSnapshot` is true. */
  readonly snapshotSetback: Reason;
  readonly syncMs: number | undefined;
}

/** Monitors this node's state, clock and disk, and exchanges status messages with the peers. */
export class Health implements ApplyObserver {
  /** The state check has new results, which the next flush must save. */
  isUnsaved = false;
  readonly alarm: RollbackAlarm;
  readonly majority: MajorityWatch;
  /**
   * Set if the log has a dropped end, from this start or from an earlier one after which the node never caught up with
   * a leader.
   */
  readonly droppedEnd: DroppedEndRecovery | undefined;
  readonly #context: ReplicaContext;
  readonly #membership: Membership;
  readonly #rows: RowsDigest;
  readonly #skew: ClockSkewWatchdog;
  readonly #clockAhead: ClockAhead;
  readonly #slowDisk: SlowDiskWatchdog;
  readonly #stalledDisk: DiskStall;
  readonly #stalledCommit = new CommitStall();
  readonly #stalledReplication: ReplicationStall;
  readonly #elections = new RecentElections();
  /** Keeps this node from leading while its state is wrong. */
  readonly #abstention: Abstention;
  #check: StateCheck;
  #statusSentAt = Number.NEGATIVE_INFINITY;
  #reportedIndex: LogIndex = 0;
  #busyUntil = Number.NEGATIVE_INFINITY;
  #loggedUpgradeAdvice = "";

  constructor(context: ReplicaContext, membership: Membership) {
    const { nodeId, electionTimeoutMs, maxClockSkewMs: skewMaxMs } = context.options;
    const { clock, observer } = context.ports;
    const { peers } = membership;
    this.#context = context;
    this.#membership = membership;
    this.#check = this.#newCheck();
    this.#rows = new RowsDigest(context, (digest) => this.#check.rowsHashed(digest));
    const stampedAt = () => context.replicated.time;
    this.#skew = new ClockSkewWatchdog({ nodeId, skewMaxMs, clocks: peers.clocks, stampedAt, observer });
    this.#clockAhead = new ClockAhead({ skewMaxMs, stampedAt, clock, observer });
    this.#slowDisk = new SlowDiskWatchdog({ peers, observer, maxLagMs: 2 * electionTimeoutMs });
    this.#stalledDisk = new DiskStall(observer, context.gate);
    this.#stalledReplication = new ReplicationStall(observer);
    this.#abstention = new Abstention(peers, observer, electionTimeoutMs);
    this.alarm = new RollbackAlarm(context, peers, () => this.#reportSoon());
    this.majority = new MajorityWatch(context, membership);
    const { droppedEnd } = context.ports.log.recovery;
    this.droppedEnd = droppedEnd && new DroppedEndRecovery(droppedEnd, context, membership);
  }

  #newCheck(): StateCheck {
    return new StateCheck(this.#context, () => {
      this.isUnsaved = true;
      this.#reportSoon();
    });
  }

  #reportSoon(): void {
    this.#statusSentAt = Number.NEGATIVE_INFINITY;
    this.#context.scheduler.wake();
  }

  applied(entry: AppliedEntry): boolean {
    this.#check.applied(entry.index);
    return this.#rows.isDue(entry, this.#check);
  }

  digestRequestDue(now: number): boolean {
    return this.#rows.requestDue(now, this.#check);
  }

  flushing(): void {
    this.isUnsaved = false;
    this.#check.save();
  }

  flushedAt(index: LogIndex): void {
    this.#rows.take(index);
  }

  commandFailed(index: LogIndex): void {
    this.#check.commandFailed(index);
  }

  /** Marks this node's state as trusted. Returns why that was rejected; undefined on success. */
  trust(): string | undefined {
    return this.#check.trust();
  }

  stateReplaced(): void {
    this.#check = this.#newCheck();
  }

  membersChanged({ members }: Configuration): void {
    const ids = members.map(({ id }) => id);
    this.#check.retain(ids);
    this.alarm.retain(ids);
  }

  /**
   * Sends this node's status at once when a link goes up or down. Peers use it to decide whether they can stop without
   * breaking the majority.
   */
  linksChanged(): void {
    const { peers, core } = this.#membership;
    peers.links.retain(
      (peer) => peers.isConnected(peer) || core?.configuration.members.some(({ id }) => id === peer) === true,
    );
    this.#reportSoon();
  }

  announceStop(): void {
    this.#membership.peers.isStopAnnounced = true;
    this.#reportSoon();
  }

  heardFrame(peer: NodeId, now: number, peerWall: number): void {
    this.#membership.peers.links.heardFrame(peer, now);
    this.#membership.peers.clocks.sample(peer, now, peerWall);
  }

  heardPiece(from: NodeId, offset: number, now: number): void {
    if (from === this.#membership.core?.leader) this.#stalledReplication.heardPiece(offset, now);
  }

  heardStatus(core: RaftCore, from: NodeId, status: PeerStatus, now: number): void {
    this.#membership.peers.heard(from, status);
    // Only compare digests with a peer that runs on the store which this node's configuration names.
    if (this.#membership.counts(from)) this.#check.heard(from, status);
    this.alarm.heard(core, from, status);
    // Only check for lost entries if the peer's configuration lists this store. Otherwise its match index for this node
    // id may describe another store that had the id before.
    const lost = this.#membership.isCountedBy(from) ? lostEntries(from, status, core) : undefined;
    if (lost !== undefined) this.#context.lifecycle.fail(lost);
    else this.droppedEnd?.heardStatus(core, from, status, now);
  }

  /** Keeps a node from leading if its state diverged, or its log may lack entries. Called in every turn, before the core ticks. */
  restrain(core: RaftCore, now: number): void {
    this.#abstention.watch(core, { isOut: this.#check.isOut, isDistrusted: this.#context.gate.distrust !== "" }, now);
    if (this.droppedEnd?.restrain(core, now) === true) core.abstains = true;
  }

  /** Whether this leader's clock is too skewed to stamp an entry. */
  forbidsStamp(core: RaftCore, now: number): boolean {
    return this.#skew.forbidsStamp(core, { now, wall: this.#context.ports.clock.wall() });
  }

  /** The timestamp for this leader's next entry, in ms since the epoch. */
  timeToStamp(core: RaftCore): number {
    // The turn's `now` may be older than the wall clock, which would make the peers' clocks look late.
    const { clock } = this.#context.ports;
    return this.#skew.timeToStamp(core, clock.monotonic(), clock.wall());
  }

  /** Called periodically, even while this node isn't a member and so has no Raft core. */
  watchDisk(now: number, writingSince: number | undefined): void {
    this.#stalledDisk.watch(now, writingSince);
  }

  /** Called periodically. */
  watch(core: RaftCore, now: number, loop: LoopState): void {
    this.#skew.watch(core, { now, wall: this.#context.ports.clock.wall() });
    this.#slowDisk.watch(core, now);
    this.#stalledCommit.watch(core, now);
    this.#watchReplication(core, now, loop);
    this.alarm.watch(core, now);
    this.#clockAhead.watch();
    this.#check.judge();
    this.#logUpgradeAdvice(core, loop);
    this.report(core, now, loop);
  }

  #logUpgradeAdvice(core: RaftCore, loop: LoopState): void {
    const { text } = this.#upgradeAdvice(core, loop);
    if (text !== "" && text !== this.#loggedUpgradeAdvice) this.#context.ports.observer.notice("error", text);
    this.#loggedUpgradeAdvice = text;
  }

  /** Why the node waits for an operator to finish an upgrade, if it does. */
  #upgradeAdvice(core: RaftCore, { hasSession }: LoopState): Reason {
    const { level, outdatedPeers: nodeIds } = this.#membership;
    if (core.leader === undefined && nodeIds.length > 0)
      return reasonFor("peersOutdated", { nodeIds, required: level.required });
    // Until it has a session, the node may only be replaying entries of an old level.
    return hasSession ? level.obstacle(core) : NO_REASON;
  }

  /**
   * Checks whether replication to this node has stalled. It compares with the highest commit index that any member
   * reports, because the leader's own status may be stuck on the same bad link as its entries.
   */
  #watchReplication(core: RaftCore, now: number, { needsSnapshot }: LoopState): void {
    const thisNode = { appliedIndex: this.#context.replicated.applied.index, needsSnapshot };
    const statuses = core.configuration.members.flatMap(({ id }) => this.#membership.peers.statusOf(id) ?? []);
    // Ignore statuses from other terms. They may name entries that were lost when disks were rolled back, and would keep
    // this node unready forever.
    const current = statuses.filter(({ term }) => term === core.term);
    this.#stalledReplication.watch(core, now, thisNode, Math.max(0, ...current.map(({ commitIndex }) => commitIndex)));
  }

  /**
   * Whether status messages are sent more often: after recent entries, so that digests are compared soon, or while this
   * node is behind.
   */
  isBusy(now: number): boolean {
    return now < this.#busyUntil || this.#stalledReplication.isBehind;
  }

  /** Sends the status to all peers if that is due. Called in every turn. */
  report(core: RaftCore, now: number, loop: LoopState): void {
    const { replicated, scheduler } = this.#context;
    this.#elections.watch(core, now);
    if (replicated.applied.index !== this.#reportedIndex) {
      this.#reportedIndex = replicated.applied.index;
      this.#busyUntil = now + BUSY_MS;
      scheduler.housekeeping.hasten();
    }
    if (now - this.#statusSentAt < (this.isBusy(now) ? LIMITS.busyStatusIntervalMs : LIMITS.statusIntervalMs)) return;
    this.#statusSentAt = now;
    this.sendStatus(this.#membership.peers.connectedPeers, core, loop);
  }

  /**
   * Also called as soon as a peer connects, so that it can check its log against what it had acknowledged
   * (`lostEntries`).
   */
  sendStatus(peers: readonly NodeId[], core: RaftCore, loop: LoopState): void {
    const status = {
      ...buildStatus(core, this.#selfReport(loop)),
      ...this.#check.reported,
      // How this node's log compares with its backup archive.
      witness: this.alarm.report,
    };
    const { transport, clock } = this.#context.ports;
    const { links, isStopAnnounced: isStopping } = this.#membership.peers;
    const toVoters = voterIds(core.configuration).flatMap((id) => (id === core.id ? [] : links.reportOn(id)));
    const vitals = { sentAtMs: clock.monotonic(), links: toVoters, syncMs: loop.syncMs, isStopping };
    for (const peer of peers) transport.send(peer, [{ ...status, vitals: { ...vitals, echoMs: links.echoFor(peer) } }]);
  }

  view(loop: LoopState): ReplicaView {
    const membership = this.#membership;
    const timeAheadMs = this.#clockAhead.aheadMs;
    const { clock } = this.#context.ports;
    const at = { now: clock.monotonic(), wall: clock.wall() };
    const skew = membership.core && this.#skew.warning(membership.core, at);
    const current = this.#clockAhead.warning || membership.warning || skew;
    // A dropped end's warning lasts until the next start, so it must not hide another.
    const warning = [current, this.droppedEnd?.warning].filter(Boolean).join(" ");
    const report = this.#selfReport(loop);
    const self = {
      ...report,
      refusal: this.#refusal(report),
      remedy: this.#remedy,
      level: membership.level.current,
      timeAheadMs,
      clockSkewMs: membership.core && membership.peers.clocks.ownSkew(voterIds(membership.core.configuration), at),
      syncMs: loop.syncMs,
      recentElections: this.#elections.count(clock.monotonic()),
      warning,
    };
    return membership.core === undefined ? nonMemberView(self) : buildView(membership.core, self, membership);
  }

  #selfReport(loop: LoopState): SelfReport {
    const { nodeId, restAddress, grpcAddress, name } = this.#context.options;
    const appliedIndex = this.#context.replicated.applied.index;
    const reason = this.#unreadyReason(loop);
    return { nodeId, restAddress, grpcAddress, name, appliedIndex, reason, blockage: this.#blockage() };
  }

  /**
   * Why the leader gets no commands committed, if so. The leader checks the same conditions as its dispatcher,
   * and other nodes take the reason from the leader's status.
   */
  #blockage(): Reason {
    const { core, peers } = this.#membership;
    if (core?.leader === undefined) return NO_REASON;
    if (core.leader !== core.id) {
      const { blockage = "", blockageKind = "" } = peers.statusOf(core.leader) ?? {};
      return reasonWith(blockageKind, blockage);
    }
    // The leader rejects every node's commands if an archive shows that the cluster has lost entries, or was replaced.
    if (this.#context.gate.stopsPeers) return reasonFor("leaderStopped");
    return this.#skew.isSkewed
      ? reasonFor("leaderClockSkewed")
      : reasonWith("commitStalled", this.#stalledCommit.reason);
  }

  /**
   * Why a command sent to this node now would fail, if it would. This differs from readiness in two ways: a ready
   * node may have a blocked leader, and a learner that awaits promotion is unready but executes commands.
   */
  #refusal({ reason, blockage }: SelfReport): Reason {
    if (reason.text !== "" && reason !== AWAITS_VOTE) return reason;
    const { core } = this.#membership;
    return core?.leader !== undefined && core.hasQuorum ? blockage : reasonFor("noLeader");
  }

  #unreadyReason(loop: LoopState): Reason {
    const { lifecycle, gate, options } = this.#context;
    if (!lifecycle.isServing) return reasonWith("stopping", STOPPING);
    if (this.#remedy.text !== "") {
      const { text, kinds } = this.#lostMajorityReason();
      return { text: `${text} ${this.#remedy.text}`, kinds };
    }
    const { core, reason } = this.#membership;
    if (reason.text !== "" || core === undefined) return reason;
    const upgrade = this.#upgradeAdvice(core, loop);
    if (upgrade.text !== "") return upgrade;
    const noLeader = core.leader === undefined && !isHandover(core) ? this.#noLeaderReason(core) : NO_REASON;
    if (gate.rejection !== "") return closedGateReason(gate.unreadiness, noLeader, loop);
    if (noLeader.text !== "") return noLeader;
    // A learner needs its own check. A voter forgets a silent leader when it campaigns, but a learner never campaigns,
    // so `core.leader` stays set.
    if (!core.hasQuorum && !isVoter(core.configuration, core.id))
      return reasonWith("leaderSilent", "The node has not heard from the leader recently.");
    const snapshot = snapshotReason(loop);
    if (snapshot !== "") return joinReasons(reasonWith("needsSnapshot", snapshot), loop.snapshotSetback);
    if (this.#stallReason.text !== "") return this.#stallReason;
    const backlog = this.#backlogReason(core, loop);
    if (backlog.text !== "") return backlog;
    if (gate.unreadiness.text !== "") return gate.unreadiness;
    const lacksVote = options.awaitsVote === true && !isVoter(core.configuration, core.id);
    return lacksVote ? AWAITS_VOTE : NO_REASON;
  }

  get #stallReason(): Reason {
    return reasonWith("replicationStalled", this.#stalledReplication.reason);
  }

  /**
   * The advice for a lost majority. `MajorityWatch` only updates it periodically, so it is hidden here as soon as there
   * is a leader.
   */
  get #remedy(): Reason {
    const { core } = this.#membership;
    const isOver = core?.hasQuorum === true || !this.#context.lifecycle.isServing;
    return isOver ? NO_REASON : this.majority.advice;
  }

  /**
   * The reason to show before the advice for a lost majority. The usual reasons won't do: their own advice assumes a
   * majority.
   */
  #lostMajorityReason(): Reason {
    if (this.#membership.core === undefined) return EMPTY;
    // `staleness` is the gate's reason if it was closed because an archive has entries that the log lacks.
    const { rejection, staleness, unreadiness } = this.#context.gate;
    // The advice already covers a mismatch with this node's own archive. It doesn't cover an alarm that a leader raised
    // about its archive (rollback-alarm.ts), so that reason is kept, like any other.
    const isCovered = rejection === "" || (rejection === staleness && this.alarm.heardAt === undefined);
    return isCovered ? reasonFor("noLeader") : unreadiness;
  }

  /**
   * A node's session only opens once it has applied all the entries that it missed. One that kept its session through
   * a snapshot must still apply the entries after it, because its host rejects callers until then.
   */
  #backlogReason({ commitIndex }: RaftCore, { hasSession, tailEnd }: LoopState): Reason {
    const applied = this.#context.replicated.applied.index;
    if (hasSession && applied >= tailEnd) return NO_REASON;
    const end = Math.max(commitIndex, tailEnd);
    if (applied === end) return reasonWith("noSession", "The node has not registered its session yet.");
    return reasonWith("catchingUp", `The node is catching up: it has applied entry ${applied} of ${end}.`);
  }

  /**
   * Explains why no leader is known. One cause is that this node was removed while it was down: it still considers
   * itself a member, but no leader contacts it any more.
   */
  #noLeaderReason(core: RaftCore): Reason {
    const { peersWithoutThisStore, rejoinAdvice } = this.#membership;
    const waiting = this.droppedEnd?.reason(core);
    if (waiting) return joinReasons(reasonFor("noLeader"), reasonWith("droppedEndWaiting", waiting));
    // Add the stall's reason, if any: behind a link that drops large packets, a node also loses its leader every few
    // seconds.
    if (peersWithoutThisStore.length === 0) return joinReasons(reasonFor("noLeader"), this.#stallReason);
    const peers = peersWithoutThisStore.map((peer) => `node ${peer}`).join(" and ");
    return reasonWith(
      "removedWhileOffline",
      "No leader is known, and this node is not in the configuration of " +
        `${peers}: it was removed while it was offline. ${rejoinAdvice}`,
    );
  }

  stop(): void {
    this.#rows.stop();
  }
}

/**
 * Detects that this node has lost entries: the leader reports a match index beyond the end of the durable log. The node
 * only acknowledged those entries once they were durable, and nothing truncates them within that leader's term.
 *
 * If this node is in a later term, another leader may have truncated them, so nothing is proven. If it is in an earlier
 * term, it has lost the term too, and perhaps its vote.
 */
function lostEntries(from: NodeId, status: PeerStatus, core: RaftCore): StorageFailure | undefined {
  if (status.role !== "leader" || core.term > status.term) return undefined;
  // A snapshot is replacing the log right now, and it includes the acknowledged entries.
  if (core.baseIndex > core.durableIndex) return undefined;
  const matchIndex = status.matches.find(({ nodeId }) => nodeId === core.id)?.matchIndex ?? 0;
  if (matchIndex <= core.durableIndex) return undefined;
  const finding = `node ${from} reports that this node acknowledged entry ${matchIndex}, but its log ends at entry ${core.durableIndex}`;
  return new StorageFailure("DAMAGED", explain("acknowledgedEntriesLost", { finding }));
}

/**
 * Adds what may keep the gate closed. For example, a node can't catch up with its archive without a leader, or without
 * the snapshot that it needs.
 */
function closedGateReason(gateReason: Reason, noLeader: Reason, loop: LoopState): Reason {
  const closed = loop.needsSnapshot ? joinReasons(gateReason, loop.snapshotSetback) : gateReason;
  const hasObstacle = noLeader.kinds.some((kind) => kind !== "noLeader");
  return hasObstacle ? joinReasons(noLeader, closed) : closed;
}

function snapshotReason({ isFetching, needsSnapshot }: LoopState): string {
  if (isFetching) return "The node is too far behind and is fetching a snapshot.";
  return needsSnapshot ? "The node is too far behind and is waiting for a snapshot." : "";
}
