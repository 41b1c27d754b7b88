import { invariant } from "../../lib/assert.js";
import type { RaftCore } from "../core/raft.js";
import type { Configuration, NodeId, Transition } from "../core/types.js";
import type { OwnOutcomes, ReplicatedState } from "../state-machine/replicated-state.js";
import type { Applier } from "./applier.js";
import type { Compaction } from "./compaction.js";
import type { Consistency } from "./consistency/rows-digest.js";
import type { CoreIo } from "./core-io.js";
import type { EntryCache } from "./entry-cache.js";
import type { Abstention } from "./leadership/disk-guard.js";
import type { ElectionTimer } from "./leadership/election-timer.js";
import type { SkewGuard } from "./leadership/skew-guard.js";
import type { Lifecycle } from "./lifecycle.js";
import type { ClusterLevel } from "./membership/cluster-level.js";
import type { MemberChanges } from "./membership/member-changes.js";
import type { Membership } from "./membership/membership.js";
import type { Clock, ReplicaObserver, Timers } from "./ports.js";
import type { Dispatcher } from "./requests/dispatcher.js";
import type { Gate } from "./requests/gate.js";
import type { Reads } from "./requests/reads.js";
import type { SnapshotFetcher } from "./snapshots/fetcher.js";
import type { PeerStatuses } from "./status/peer-status.js";

/** The parts that a turn uses. */
export interface ReadyLoopParts {
  readonly life: Lifecycle;
  readonly membership: Membership;
  readonly level: ClusterLevel;
  readonly peers: PeerStatuses;
  readonly dispatch: Dispatcher;
  readonly reads: Reads;
  readonly gate: Gate;
  readonly skew: SkewGuard;
  readonly electionTimer: ElectionTimer;
  readonly io: CoreIo;
  readonly entries: EntryCache;
  readonly applier: Applier;
  readonly replicated: ReplicatedState;
  readonly compaction: Compaction;
  readonly fetching: SnapshotFetcher;
  readonly changes: MemberChanges;
  readonly consistency: Consistency;
  readonly abstention: Abstention;
  /** Sends the status if it is due. */
  readonly report: (core: RaftCore, now: number) => void;
  /** Receives the results of this node's own commands during apply. */
  readonly own: OwnOutcomes;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly observer: ReplicaObserver;
}

/**
 * One turn: tick if due, pack what arrived, send, write, apply, answer. Input that arrives while
 * a write is in flight forms the next entry (group commit).
 */
export class ReadyLoop {
  readonly #parts: ReadyLoopParts;
  #isScheduled = false;

  constructor(parts: ReadyLoopParts) {
    this.#parts = parts;
  }

  /** Input that is ready now is handled together, in one turn. */
  wake(): void {
    const { life, timers } = this.#parts;
    if (this.#isScheduled || life.isStopped) return;
    this.#isScheduled = true;
    timers.afterInput(() => {
      this.#isScheduled = false;
      if (!life.isStopped) life.guarded(() => this.#begin());
    });
  }

  #begin(): void {
    const { membership, gate, dispatch, reads } = this.#parts;
    const { core, service } = membership;
    if (gate.rejection !== "") dispatch.refuse(gate.rejection);
    if (gate.rejectsReads) reads.failAll(gate.rejection);
    if (service === "refused") this.#refuse(core);
    if (core !== undefined) this.#run(core);
  }

  /** The node isn't serving. Unsent commands fail as not executed; those in flight are answered once applied. */
  #refuse(core: RaftCore | undefined): void {
    const { dispatch, reads, membership } = this.#parts;
    dispatch.refuse(membership.reason);
    reads.failAll(membership.reason);
    if (core !== undefined) dispatch.rejectInbox(core);
  }

  #run(core: RaftCore): void {
    const { clock, electionTimer, dispatch, reads, io, applier, entries, own } = this.#parts;
    const { changes, fetching, compaction, membership, replicated, level, gate } = this.#parts;
    const now = clock.monotonic();
    this.#parts.abstention.watch(core, this.#parts.consistency.check.isOut, now);
    electionTimer.tick(core, now);
    changes.advance(core, now);
    const isOpen = membership.service === "open";
    if (isOpen) this.#dispatchCommands(core, now);
    const readId = isOpen ? reads.nextAsk(now) : undefined;
    if (readId !== undefined) core.readIndex(readId, now);
    const effects = io.send(core, now);
    for (const transition of effects.transitions) this.#observe(transition);
    for (const outcome of effects.reads) reads.outcome(outcome, now);
    if (effects.snapshotWanted !== undefined) fetching.wanted(core, effects.snapshotWanted, now);
    compaction.cutIfDue(core, applier.checkpointed.position.index, now);
    io.write(core);
    if (membership.core === undefined) io.retire(core);
    const hasMore = applier.applyUpTo(core.applicableIndex, entries, own);
    const { appliedIndex } = applier;
    invariant(
      appliedIndex <= core.commitIndex && appliedIndex <= core.durableIndex,
      "what is applied has committed, and is durable here",
    );
    dispatch.applied(now);
    if (gate.distrust === "") reads.applied(appliedIndex);
    membership.applied(replicated.configuration);
    level.applied();
    this.#parts.report(core, now);
    entries.trim(appliedIndex);
    applier.checkpointIfDue();
    if (hasMore) this.wake();
    electionTimer.arm(core.nextDeadline);
  }

  #dispatchCommands(core: RaftCore, now: number): void {
    const { dispatch, replicated, life, peers, skew, clock, io, membership, fetching } = this.#parts;
    dispatch.checkSession((session) => replicated.isSessionOpen(session));
    const { isMember } = membership;
    if (!isMember) this.#endOutside();
    // A node that is far behind wouldn't see its own registration until it has caught up.
    const mayRegister = life.isServing && isMember && !fetching.isNeeded(now);
    if (mayRegister) dispatch.register(core, now);
    if (core.roleName !== "leader") {
      dispatch.rejectInbox(core);
      const { leader } = core;
      if (leader !== undefined && isMember && peers.isConnected(leader)) dispatch.forward(leader, now);
    } else if (skew.forbidsStamp(core, { now, wall: clock.wall() })) {
      dispatch.refuseForSkew(core);
    } else if (!io.isWriting) {
      if (dispatch.isGathering(now)) this.wake();
      else dispatch.pack(core, now);
    }
  }

  /**
   * Fails pending calls on a removed node, once its session is closed. Until the removal is applied, commands in flight
   * may still execute. After that, the remaining ones never will.
   */
  #endOutside(): void {
    const { dispatch, reads, membership } = this.#parts;
    if (!dispatch.failWithoutSession(membership.reason)) return;
    reads.failAll(membership.reason);
  }

  #observe(transition: Transition): void {
    const { observer } = this.#parts;
    observer.transition(transition);
    if (transition.kind === "configurationChanged") this.#membersAre(transition.configuration);
    if (transition.kind === "leaderChanged") this.leaderIs(transition.leader);
  }

  #membersAre(configuration: Configuration): void {
    const { membership, changes, consistency } = this.#parts;
    membership.changed(configuration);
    changes.seen(configuration.members);
    consistency.check.retain(configuration.members.map(({ id }) => id));
  }

  /** A snapshot has taken the place of entries that this node never applied. */
  stateReplaced(): void {
    const { dispatch, replicated, reads, membership } = this.#parts;
    membership.applied(replicated.configuration);
    this.#parts.consistency.stateReplaced();
    dispatch.recall((session, request) => replicated.recall(session, request));
    reads.leaderKnown();
    this.wake();
  }

  leaderIs(leader: NodeId | undefined): void {
    const { dispatch, reads } = this.#parts;
    dispatch.leaderChanged();
    if (leader === undefined) return;
    dispatch.leaderKnown();
    reads.leaderKnown();
    this.wake();
  }
}
