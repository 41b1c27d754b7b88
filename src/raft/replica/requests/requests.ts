import { OperatingFailure } from "../../../lib/errors.js";
import type { RaftCore } from "../../core/raft.js";
import { shortTimeoutMs } from "../../core/state.js";
import type { NodeId, ReadOutcome } from "../../core/types.js";
import type { OwnOutcomes } from "../../state-machine/replicated-state.js";
import type { Forward, ForwardRejected } from "../../transport/transport.js";
import type { Health } from "../health/health.js";
import { type ReplicaContext, STOPPING } from "../lifecycle.js";
import type { Membership } from "../membership/membership.js";
import { PIPELINE_BYTES } from "./budget.js";
import { Dispatcher, SessionKeeper } from "./dispatcher.js";
import { Proposals, type ProposedCommand, type Waiter } from "./proposals.js";
import { Reads, type ReadWaiter } from "./reads.js";

/**
 * Links count as congested for this long after the last sign of congestion. A link that stays congested gives several
 * signs within this time, so the state doesn't flap.
 */
const CONGESTION_MS = 300;

type HealthChecks = Pick<Health, "commandFailed" | "digestRequestDue" | "forbidsStamp" | "timeToStamp">;

/** Carries commands and reads from their callers to the log and back, as far as the gate allows. */
export class Requests {
  /** Receives this node's registration and the results of its commands during apply. */
  readonly ownOutcomes: OwnOutcomes;
  readonly #context: ReplicaContext;
  readonly #membership: Membership;
  readonly #health: HealthChecks;
  readonly #proposals: Proposals;
  readonly #reads: Reads;
  readonly #sessions: SessionKeeper;
  readonly #dispatcher: Dispatcher;
  /** When commands or their entries were last seen waiting for a link, in monotonic ms. */
  #congestedAt = Number.NEGATIVE_INFINITY;

  constructor(context: ReplicaContext, membership: Membership, health: HealthChecks) {
    const { gate, options, ports, scheduler } = context;
    const { nodeId, electionTimeoutMs, heartbeatMs } = options;
    const { log, transport, timers, observer, randomness } = ports;
    const { level } = membership;
    // Ids count up from a random start, so that a late reply to an earlier process matches no request.
    const firstId = randomness.uint32() * 2 ** 20 + 1;
    const proposals = new Proposals({ retryMs: 4 * shortTimeoutMs(options), firstId });
    const repeatMs = 2 * shortTimeoutMs(options);
    const sessions = new SessionKeeper({ nodeId, storeId: log.storeId, nonce: randomness.id(), repeatMs });
    this.#context = context;
    this.#membership = membership;
    this.#health = health;
    this.#proposals = proposals;
    this.#sessions = sessions;
    this.#reads = new Reads({ retryMs: electionTimeoutMs, firstId });
    this.#dispatcher = new Dispatcher({
      nodeId,
      heartbeatMs,
      proposals,
      sessions,
      transport,
      timeToStamp: (core) => health.timeToStamp(core),
      timers,
      wake: scheduler.wake,
      observer,
      level,
      gate,
    });
    this.ownOutcomes = sessions.ownOutcomes({
      // Resend pending commands once a new session opens. Those sent under the previous session will never execute.
      opened: () => this.leaderChanged(membership.core?.leader),
      commandFailed: (index) => health.commandFailed(index),
      // `distrust` is set while this node's state may be wrong, and results then wait until it is confirmed.
      completed: (request, result) =>
        gate.distrust === "" ? proposals.completed(request, result) : proposals.withhold(request, result),
    });
  }

  /** A node registers its session after it has applied all that it missed. */
  get hasSession(): boolean {
    return this.#sessions.session !== 0;
  }

  get waitingCount(): number {
    return this.#proposals.waitingCount + this.#reads.count;
  }

  propose(command: ProposedCommand, deadlineMs: number, waiter: Waiter): void {
    const { lifecycle, gate, scheduler, ports } = this.#context;
    const now = ports.clock.monotonic();
    const rejection = lifecycle.isServing ? gate.rejection : STOPPING;
    if (rejection === "") this.#proposals.submit(command, this.#accept(deadlineMs, now), waiter, now);
    else waiter.fail("NOT_EXECUTED", rejection, 1000);
    if (this.#dispatcher.needsTurn) scheduler.wake();
  }

  read(deadlineMs: number, waiter: ReadWaiter): void {
    const { lifecycle, gate } = this.#context;
    // `staleness` is set if the cluster may have lost committed entries, so that no read is known to be current.
    const rejection = lifecycle.isStopped ? STOPPING : gate.staleness;
    if (rejection === "") this.#reads.add(waiter, this.#acceptRead(deadlineMs));
    else waiter.fail(rejection);
  }

  /** Resolves once the gate allows a response from the current state. Rejects with OperatingFailure. */
  passGate(): Promise<void> {
    const { lifecycle, gate, ports } = this.#context;
    const { generation } = ports.state;
    const reason = gate.distrust;
    return new Promise((resolve, reject) => {
      const fail = (message: string) => reject(new OperatingFailure("NOT_EXECUTED", message, 1000));
      // Installing a snapshot opens the gate, but a result read from the replaced state may still be wrong.
      const ready = () => (ports.state.generation === generation ? resolve() : fail(reason));
      if (gate.rejectsReads || lifecycle.isStopped) fail(reason);
      else this.#reads.addLocal({ ready, fail }, this.#acceptRead(Number.POSITIVE_INFINITY));
    });
  }

  #acceptRead(waitMs: number): number {
    this.#context.scheduler.wake();
    return this.#accept(waitMs, this.#context.ports.clock.monotonic());
  }

  /**
   * Returns a new request's deadline, and makes sure that the timer which checks deadlines runs at its short interval.
   */
  #accept(waitMs: number, now: number): number {
    const { scheduler, options } = this.#context;
    scheduler.housekeeping.hasten();
    return now + Math.min(waitMs, options.requestDeadlineMs);
  }

  received(core: RaftCore, from: NodeId, message: Forward | ForwardRejected, now: number): void {
    if (message.type === "forward") this.#dispatcher.receiveForward(core, from, message);
    else this.#dispatcher.receiveRejection(message, now);
  }

  /**
   * Called at the start of each turn. Fails the unsent commands as not executed if the gate rejects commands, or this
   * node isn't a member. Commands that were already sent keep waiting for their results.
   */
  beginTurn(): void {
    const { gate } = this.#context;
    this.#dispatcher.beginTurn();
    if (gate.rejection !== "") this.#proposals.failQueued(gate.rejection);
    if (gate.rejectsReads) this.#reads.failAll(gate.rejection);
    // "refused": this node isn't a member, or may be running on another cluster's data.
    if (this.#membership.service !== "refused") return;
    this.#rejectAsOutsider();
    if (this.#membership.core !== undefined) this.#dispatcher.rejectInbox(this.#membership.core);
  }

  #rejectAsOutsider(): void {
    this.#proposals.failQueued(this.#membership.reason.text);
    this.#reads.failAll(this.#membership.reason.text);
  }

  /** Packs or forwards the waiting commands, and asks for one read index for all waiting reads. */
  dispatch(core: RaftCore, now: number, node: { readonly isWriting: boolean; readonly needsSnapshot: boolean }): void {
    if (this.#membership.service !== "open") return;
    const { lifecycle, replicated } = this.#context;
    const { isMember, peers } = this.#membership;
    const dispatcher = this.#dispatcher;
    if (this.hasSession && !replicated.isSessionOpen(this.#sessions.session)) {
      this.#sessions.closed();
      this.#proposals.retagAll();
    }
    // A removed node's commands in flight may still execute until its removal is applied, which closes its session.
    if (!isMember && !this.hasSession) this.#rejectAsOutsider();
    // A node that is far behind wouldn't see its own registration until it has caught up.
    if (lifecycle.isServing && isMember && !node.needsSnapshot) dispatcher.register(core, now);
    this.#watchLinks(core, now);
    if (core.roleName === "leader") {
      this.#propose(core, now, node.isWriting);
    } else {
      dispatcher.rejectInbox(core);
      const { leader } = core;
      if (leader !== undefined && isMember && peers.isConnected(leader)) dispatcher.forward(leader, now);
    }
    const readId = this.#reads.nextRequest(now);
    if (readId !== undefined) core.readIndex(readId, now);
  }

  /**
   * Updates whether links are congested. A node can only observe its own link to the leader. It infers congestion on the
   * leader's other links from a large uncommitted tail of the log.
   */
  #watchLinks({ state, leader, commitIndex, lastIndex }: RaftCore, now: number): void {
    const ownLinkAt = leader === undefined ? undefined : this.#context.ports.transport.congestedAt(leader, now);
    if (state.log.bytesBetween(commitIndex, lastIndex) > PIPELINE_BYTES) this.#congestedAt = now;
    else if (ownLinkAt !== undefined) this.#congestedAt = Math.max(this.#congestedAt, ownLinkAt);
    this.#proposals.isCongested = now - this.#congestedAt < CONGESTION_MS;
  }

  #propose(core: RaftCore, now: number, isWriting: boolean): void {
    const dispatcher = this.#dispatcher;
    // If the cluster may have lost entries, the leader also rejects the commands that other nodes forward.
    if (this.#context.gate.stopsPeers) dispatcher.rejectForStop(core);
    // A leader whose clock is far from the others' must not put its time into an entry.
    if (this.#health.forbidsStamp(core, now)) dispatcher.rejectForSkew(core);
    else dispatcher.packWhenDue(core, now, isWriting);
  }

  readCompleted(outcome: ReadOutcome, now: number): void {
    this.#reads.outcome(outcome, now);
  }

  /** Called after apply: completes the reads, and the results that waited for the gate. */
  answer(now: number): void {
    const { gate, replicated } = this.#context;
    if (gate.distrust === "") this.#proposals.releaseWithheld();
    else if (gate.discardsResults) this.#proposals.discardWithheld(gate.distrust);
    this.#dispatcher.applied(now);
    if (gate.distrust === "") this.#reads.applied(replicated.applied.index);
  }

  /** Resends pending requests, because messages to the previous leader or on the previous stream may be lost. */
  leaderChanged(leader: NodeId | undefined): void {
    this.#dispatcher.leaderChanged();
    if (leader === undefined) return;
    this.#proposals.repeatAll();
    this.#reads.leaderKnown();
    this.#context.scheduler.wake();
  }

  /** A snapshot replaced entries. Completes pending commands from the new state, or resends them. */
  stateReplaced(): void {
    const { session } = this.#sessions;
    this.#proposals.discardWithheld("This node's state was replaced before its result for the request was confirmed.");
    if (session !== 0) this.#proposals.recall((request) => this.#context.replicated.recall(session, request));
    this.#reads.leaderKnown();
  }

  expire(now: number): void {
    const { core } = this.#membership;
    const repeatUnanswered = core !== undefined && core.roleName !== "leader";
    const hasLeader = core?.leader !== undefined;
    this.#proposals.expire(now, { repeatUnanswered, hasLeader, congestedAt: this.#congestedAt });
    this.#reads.expire(now);
    // Nodes can only compare digests of their rows if they all hash at the same entry. To ask for such an entry when
    // the digests differ and no majority decides, this node registers its session again (../health/README.md).
    if (this.hasSession && this.#health.digestRequestDue(now)) this.#sessions.repeatOnce();
  }

  failAll(reason: string): void {
    this.#dispatcher.stop();
    this.#proposals.failAll(reason);
    this.#reads.failAll(reason);
  }
}
