import type { RaftCore } from "../core/raft.js";
import type { LogCut, NodeId } from "../core/types.js";
import { ReplicatedState } from "../state-machine/replicated-state.js";
import { Applier } from "./applier.js";
import { ByteRateLimiter } from "./byte-rate-limiter.js";
import { Compaction } from "./compaction.js";
import { Consistency, RowsDigest } from "./consistency/rows-digest.js";
import { StateCheck } from "./consistency/state-check.js";
import { CoreIo } from "./core-io.js";
import { EntryCache } from "./entry-cache.js";
import { ClockAhead } from "./leadership/clock-ahead.js";
import { Abstention, DiskGuard } from "./leadership/disk-guard.js";
import { ElectionTimer } from "./leadership/election-timer.js";
import { SkewGuard } from "./leadership/skew-guard.js";
import { Lifecycle } from "./lifecycle.js";
import { Maintenance } from "./maintenance.js";
import { ClusterLevel } from "./membership/cluster-level.js";
import { MemberChanges } from "./membership/member-changes.js";
import { Membership } from "./membership/membership.js";
import { DEFAULTS, LIMITS, type ReplicaOptions, type ReplicaPorts } from "./options.js";
import { PeerInput } from "./peer-input.js";
import { ReadyLoop } from "./ready-loop.js";
import { RepeatingTimer } from "./repeating-timer.js";
import { Dispatcher } from "./requests/dispatcher.js";
import { Gate } from "./requests/gate.js";
import { Proposals } from "./requests/proposals.js";
import { Reads } from "./requests/reads.js";
import { SessionKeeper } from "./requests/session.js";
import { SnapshotFetcher } from "./snapshots/fetcher.js";
import { SnapshotInstaller } from "./snapshots/installer.js";
import { SnapshotServer } from "./snapshots/server.js";
import { assertLogHoldsState } from "./startup-check.js";
import { DiskStall } from "./status/disk-stall.js";
import { StatusExchange } from "./status/exchange.js";
import { NodeStatus, STOPPING } from "./status/node-status.js";
import { PeerStatuses } from "./status/peer-status.js";

/** The assembled parts of a replica. */
export interface Parts {
  readonly life: Lifecycle;
  readonly replicated: ReplicatedState;
  readonly applier: Applier;
  readonly entries: EntryCache;
  readonly membership: Membership;
  readonly level: ClusterLevel;
  readonly changes: MemberChanges;
  readonly peers: PeerStatuses;
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly serving: SnapshotServer;
  readonly fetching: SnapshotFetcher;
  readonly gate: Gate;
  readonly nodeStatus: NodeStatus;
  readonly peerInput: PeerInput;
  readonly turn: ReadyLoop;
  readonly maintenance: Maintenance;
}

/** Callbacks into parts that are constructed later. */
interface Hooks {
  readonly wake: () => void;
  readonly failed: (failure: Error) => void;
  readonly core: () => RaftCore | undefined;
  readonly clusterId: () => string;
  readonly maySendTo: (peer: NodeId) => boolean;
  readonly reportedLevel: (peer: NodeId) => number | undefined;
  readonly levelHeldBy: (peer: NodeId) => number | undefined;
  readonly stateReplaced: () => void;
  readonly leaderMoved: () => void;
  readonly maintenanceDue: () => void;
  readonly checkChanged: () => void;
}

/** @throws StorageFailure DAMAGED when log and state contradict each other. */
export function assemble(options: ReplicaOptions, ports: ReplicaPorts): Parts {
  const { transport, clock, timers, observer } = ports;
  let isAssembled = false;
  const hooks: Hooks = {
    checkChanged: () => {
      if (!isAssembled) return;
      statuses.announce();
      applier.wantCheckpoint();
      wake();
    },
    wake: () => (isAssembled ? turn.wake() : undefined),
    failed: (failure) => life.fail(failure),
    core: () => membership.core,
    clusterId: () => membership.clusterId,
    maySendTo: (peer) => membership.maySendTo(peer),
    reportedLevel: (peer) => membership.reportedLevel(peer),
    levelHeldBy: (peer) => membership.levelHeldBy(peer),
    stateReplaced: () => turn.stateReplaced(),
    leaderMoved: () => turn.leaderIs(membership.core?.leader),
    maintenanceDue: () => life.guarded(() => maintenance.run()),
  };
  const { wake, failed } = hooks;
  const life = new Lifecycle({ silence: () => silence(), fatal: ports.fatal });
  const kept = assembleStorage(options, ports, { ...hooks, life });
  const { applier, serving, fetching, rows, consistency } = kept;
  const appliedIndex = () => applier.appliedIndex;
  const peers = new PeerStatuses(hooks.maySendTo);
  const opened = (core: RaftCore) => {
    changes.seen(core.configuration.members);
    wake();
  };
  const { level, gate } = kept;
  const isEnding = () => !life.isServing;
  const membership = new Membership(options, ports, { peers, appliedIndex, level, gate, isEnding, opened, failed });
  const begun = ports.memberChangeBegun;
  const changes = new MemberChanges({
    ...options,
    membership,
    peers,
    clock,
    level,
    begun,
    wake,
    trust: () => consistency.check.trust(),
  });
  const { proposals, reads, sessions, dispatch, own } = assembleRequests(options, ports, { ...hooks, ...kept });
  const { electionTimer, skew, housekeeping } = assembleTimers(options, ports, hooks);
  const silence = () => {
    electionTimer.cancel();
    housekeeping.cancel();
    for (const snapshots of [fetching, serving]) snapshots.stop(STOPPING);
    rows.stop();
    changes.failAll(STOPPING);
    proposals.failAll(STOPPING);
    reads.failAll(STOPPING);
  };
  const stampedAt = () => kept.replicated.time;
  const time = new ClockAhead({ skewMaxMs: options.maxClockSkewMs, stampedAt, clock, observer });
  const disk = new DiskGuard({ peers, observer, patienceMs: 2 * options.electionTimeoutMs });
  const statuses = new StatusExchange({
    peers,
    transport,
    consistency,
    isMember: (peer) => membership.counts(peer),
    isCountedBy: (peer) => membership.isCountedBy(peer),
  });
  const nodeStatus = new NodeStatus(options, { ...kept, life, membership, peers, sessions, appliedIndex, time });
  const common = { ...kept, life, membership, changes, peers, dispatch, skew, clock, statuses, nodeStatus, wake };
  const peerInput = new PeerInput({ ...common, transport, leaderIsBack: (leader) => turn.leaderIs(leader) });
  const abstention = new Abstention(peers, options.electionTimeoutMs);
  const report = (core: RaftCore, now: number) => {
    if (statuses.applied(applier.appliedIndex, now)) housekeeping.hasten();
    statuses.sendAllIfDue(now, core, () => nodeStatus.selfReport());
  };
  const turn = new ReadyLoop({ ...common, abstention, report, reads, electionTimer, own, timers, observer });
  const maintenance = new Maintenance({ ...common, disk, time, proposals, reads, timer: housekeeping });
  isAssembled = true;
  return { ...common, proposals, reads, peerInput, turn, maintenance };
}

/** Assembles the log, the state, and snapshots. */
function assembleStorage(options: ReplicaOptions, ports: ReplicaPorts, hooks: Hooks & { readonly life: Lifecycle }) {
  const { log, state, machines, transport, clock, observer } = ports;
  const { core, clusterId, wake, failed, maySendTo, life, stateReplaced } = hooks;
  const { recovery } = log;
  const { nodeId, version } = options;
  const replicated = new ReplicatedState(state, machines, options.newestLevel);
  assertLogHoldsState(recovery, replicated.applied);
  const level = new ClusterLevel({
    newest: options.newestLevel,
    isHeld: options.holdsLevel === true && !recovery.empty,
    applied: () => ({ level: replicated.level, index: replicated.applied.index }),
    reportedBy: hooks.reportedLevel,
    heldBy: hooks.levelHeldBy,
    observer,
  });
  const gate = new Gate(wake);
  const { consistency, rows } = assembleDigests(options, ports, { ...hooks, replicated, gate });
  const msPerTurnMax = options.applyMsPerTurnMax;
  const applier = new Applier({
    replicated,
    state,
    clock,
    observer,
    applyObserver: consistency,
    failed,
    resumed: wake,
    msPerTurnMax,
  });
  const nextIndex = recovery.base.index + recovery.terms.length + 1;
  const entries = new EntryCache(log, { nextIndex, bytesMax: LIMITS.cacheBytesMax });
  const bytesPerSecond = options.snapshotBytesPerSecond ?? DEFAULTS.snapshotBytesPerSecond;
  const rateLimiter = new ByteRateLimiter({ bytesPerSecond, ...ports });
  const shared = { gate, nodeId, version, core, life, applier, state, level, clock, observer };
  const logTailEntries = options.logTailEntries ?? DEFAULTS.logTailEntries;
  const serving = new SnapshotServer({ ...shared, logTailEntries, rateLimiter });
  const install = new SnapshotInstaller({ ...shared, replicated, entries, adopted: stateReplaced, wake });
  const fetching = new SnapshotFetcher({
    ...shared,
    storeId: log.storeId,
    transport,
    electionTimeoutMs: options.electionTimeoutMs,
    heartbeatMs: options.heartbeatMs,
    clusterId,
    install: (snapshot, done) => install.install(snapshot, done),
  });
  const compaction = new Compaction({
    entriesMax: options.logEntriesMax ?? DEFAULTS.logEntriesMax,
    bytesMax: options.logBytesMax ?? DEFAULTS.logBytesMax,
    tailEntries: logTailEntries,
    observer,
    pinnedAt: (leader) => serving.pinnedAt(leader),
  });
  const baseWritten = (base: LogCut) => {
    compaction.baseWritten(base);
    install.baseWritten(base);
  };
  const io = new CoreIo({ entries, log, transport, clock, observer, maySendTo, baseWritten, written: wake, life });
  const stall = new DiskStall(io, observer, gate);
  return { gate, replicated, level, applier, entries, io, stall, compaction, serving, fetching, consistency, rows };
}

/** Assembles the comparison of states between nodes. */
function assembleDigests(
  options: ReplicaOptions,
  ports: ReplicaPorts,
  {
    replicated,
    failed,
    gate,
    checkChanged: changed,
  }: Hooks & { readonly replicated: ReplicatedState; readonly gate: Gate },
) {
  const { state, machines, observer, clock } = ports;
  const newCheck = () => new StateCheck({ nodeId: options.nodeId, replicated, state, gate, clock, observer, changed });
  const rateLimiter = new ByteRateLimiter({ bytesPerSecond: LIMITS.rowsDigestBytesPerSecond, ...ports });
  const rows = new RowsDigest({
    state,
    machines,
    rateLimiter,
    unreadable: failed,
    taken: (digest) => consistency.check.rowsHashed(digest),
  });
  const rowsIntervalEntries = options.rowsDigestIntervalEntries ?? DEFAULTS.rowsDigestIntervalEntries;
  const consistency: Consistency = new Consistency({ replicated, newCheck, rows, rowsIntervalEntries });
  return { consistency, rows };
}

/** Assembles the path of commands and reads to the log. */
function assembleRequests(
  options: ReplicaOptions,
  ports: ReplicaPorts,
  {
    leaderMoved,
    level,
    gate,
    consistency,
  }: Pick<Hooks, "leaderMoved"> & {
    readonly level: ClusterLevel;
    readonly gate: Gate;
    readonly consistency: Consistency;
  },
) {
  const { nodeId, electionTimeoutMs, heartbeatMs } = options;
  const { log, transport, clock, observer, randomness } = ports;
  const firstId = randomness.uint32() * 2 ** 20 + 1;
  const proposals = new Proposals({ retryMs: 4 * electionTimeoutMs, firstId });
  const reads = new Reads({ retryMs: electionTimeoutMs, firstId });
  const { storeId } = log;
  const sessions = new SessionKeeper({ nodeId, storeId, nonce: randomness.id(), repeatMs: 2 * electionTimeoutMs });
  const dispatch = new Dispatcher({
    nodeId,
    heartbeatMs,
    proposals,
    sessions,
    transport,
    clock,
    observer,
    level,
    gate,
  });
  const own = sessions.ownOutcomes({
    // Commands sent under a session that this batch of entries closed will never execute.
    opened: leaderMoved,
    commandFailed: (index) => consistency.check.commandFailed(index),
    settled: (request, result) =>
      gate.distrust === "" ? proposals.settled(request, result) : proposals.withhold(request, result),
  });
  return { proposals, reads, sessions, dispatch, own };
}

/** The parts that run on timers. */
function assembleTimers(options: ReplicaOptions, ports: ReplicaPorts, { wake, maintenanceDue }: Hooks) {
  const { nodeId, electionTimeoutMs, heartbeatMs, maxClockSkewMs: skewMaxMs } = options;
  const { timers, clock, observer } = ports;
  const electionTimer = new ElectionTimer({ timers, clock, observer, latenessMaxMs: heartbeatMs, due: wake });
  const skew = new SkewGuard({ nodeId, skewMaxMs, windowMs: 8 * electionTimeoutMs, observer });
  const { housekeepingMs: intervalMs, idleHousekeepingMs: idleIntervalMs } = LIMITS;
  const housekeeping = new RepeatingTimer({ timers, intervalMs, idleIntervalMs, run: maintenanceDue });
  return { electionTimer, skew, housekeeping };
}
