import { OperatingFailure } from "../../lib/errors.js";
import type { RaftCore } from "../core/raft.js";
import type { Entry, LogIndex, NodeId } from "../core/types.js";
import type { ChangeMembersReply, ChangeMembersRequest, Description, SnapshotAnswer } from "../transport/transport.js";
import type { ReplicaOptions, ReplicaPorts } from "./options.js";
import type { Closure } from "./requests/gate.js";
import type { ProposedCommand, Waiter } from "./requests/proposals.js";
import type { ReadWaiter } from "./requests/reads.js";
import { STOPPING } from "./status/node-status.js";
import type { ReplicaView } from "./status/report.js";
import { assemble, type Parts } from "./wiring.js";

/**
 * Hosts the core: in each turn (ready-loop.ts) it steps the core, sends, writes and applies. All effects go through
 * ports, so the simulator runs the same code.
 */
export class Replica {
  readonly #options: ReplicaOptions;
  readonly #ports: ReplicaPorts;
  readonly #parts: Parts;

  /** @throws StorageFailure DAMAGED when log and state contradict each other. */
  constructor(options: ReplicaOptions, ports: ReplicaPorts) {
    this.#options = options;
    this.#ports = ports;
    this.#parts = assemble(options, ports);
  }

  async start(): Promise<void> {
    const { peerInput, membership, serving, maintenance, turn } = this.#parts;
    await this.#ports.transport.start({
      ...peerInput.events,
      snapshotRequested: (from, least, done) => serving.open(from, least, done),
      membersChangeRequested: (request, done) => this.changeMembers(request, done),
      describeRequested: () => membership.describe(),
      isTwin: (peer, storeId) => membership.isTwin(peer, storeId),
    });
    membership.start();
    maintenance.start();
    turn.wake();
  }

  /** Takes a command for mounted machines; the waiter is called exactly once, later. */
  propose(command: ProposedCommand, deadlineMs: number, waiter: Waiter): void {
    const { life, proposals, turn, maintenance, gate } = this.#parts;
    const refusal = life.isServing ? gate.rejection : STOPPING;
    if (refusal !== "") {
      waiter.fail("NOT_EXECUTED", refusal, 1000);
      return;
    }
    proposals.submit(command, this.#deadline(deadlineMs), waiter);
    maintenance.hasten();
    turn.wake();
  }

  /** Calls back when this node's state is at least as new as everything committed before the call. */
  read(deadlineMs: number, waiter: ReadWaiter): void {
    const { life, reads, turn, maintenance, gate } = this.#parts;
    const refusal = life.isStopped ? STOPPING : gate.staleness;
    if (refusal !== "") {
      waiter.fail(refusal);
      return;
    }
    reads.add(waiter, this.#deadline(deadlineMs));
    maintenance.hasten();
    turn.wake();
  }

  /**
   * Runs a query that follows rows into the journal. A long entry is applied over several turns, but none is left half
   * applied while `read` runs. Rejects with OperatingFailure if the gate keeps the answer in.
   */
  async reading<Answer>(read: () => Promise<Answer>): Promise<Answer> {
    const { applier, gate } = this.#parts;
    if (gate.distrust !== "") await this.#passGate();
    const answer = await applier.reading(read);
    // The query may have seen entries that were applied while it ran.
    if (gate.distrust !== "") await this.#passGate();
    return answer;
  }

  #passGate(): Promise<void> {
    const { life, gate, reads, maintenance } = this.#parts;
    return new Promise((ready, reject) => {
      const fail = (message: string) => reject(new OperatingFailure("NOT_EXECUTED", message, 1000));
      if (gate.rejectsReads || life.isStopped) fail(gate.distrust);
      else reads.addLocal({ ready, fail }, this.#deadline(Number.POSITIVE_INFINITY));
      maintenance.hasten();
    });
  }

  /** Closes this node to callers for a cause, or withdraws that cause with `undefined`. It doesn't outlast the process. */
  setGate(cause: string, closure: Closure | undefined): void {
    this.#parts.gate.set(cause, closure);
  }

  #deadline(waitMs: number): number {
    return this.#ports.clock.monotonic() + Math.min(waitMs, this.#options.requestDeadlineMs);
  }

  get appliedIndex(): LogIndex {
    return this.#parts.applier.appliedIndex;
  }

  /** The cluster id of the newest applied configuration; "" before the first. */
  get clusterId(): string {
    return this.#parts.applier.clusterId;
  }

  /** Whether the gate keeps this node's state from leaving it. */
  get isDistrusted(): boolean {
    return this.#parts.gate.distrust !== "";
  }

  /** The applied entries from `first` to `last`. Returns none if the log no longer has `first`. */
  appliedEntries(first: LogIndex, last: LogIndex): readonly Entry[] {
    const { life, entries } = this.#parts;
    let found: readonly Entry[] = [];
    if (life.isStopped || this.core === undefined || first <= this.core.baseIndex) return found;
    life.guarded(() => {
      found = entries.range(first, Math.min(last, this.appliedIndex));
    });
    return found;
  }

  /** Effective time of the newest applied entry, ms since the epoch. */
  get appliedTime(): number {
    return this.#parts.replicated.time;
  }

  /** How far the cluster's clock has been set back in total, ms. */
  get setBackMs(): number {
    return this.#parts.replicated.setBackMs;
  }

  /** The cluster's feature level (raft/state-machine/feature-levels.ts). Commands of a later level must wait for it. */
  get level(): number {
    return this.#parts.replicated.level;
  }

  /**
   * True until the node has caught up and registered its session. Meanwhile `level` may be lower than the cluster's.
   */
  get isStarting(): boolean {
    return this.#parts.nodeStatus.isStarting;
  }

  /** For checkers: everything the core knows; undefined before this node is a member. */
  get core(): RaftCore | undefined {
    return this.#parts.membership.core;
  }

  /** Records the cluster id reported at an address from PEERS or JOIN; "": none. */
  noteCluster(address: string, clusterId: string): void {
    this.#parts.membership.noteCluster(address, clusterId);
    this.#parts.turn.wake();
  }

  /** Whether a connected peer advertises this address. */
  isHeard(address: string): boolean {
    return this.#parts.membership.isHeard(address);
  }

  describe(): Description {
    return this.#parts.membership.describe();
  }

  view(): ReplicaView {
    return this.#parts.nodeStatus.view();
  }

  get isLeader(): boolean {
    return this.core?.roleName === "leader";
  }

  /** The node leads, and is waiting for its successor to take over. */
  get isHandingOver(): boolean {
    return this.isLeader && this.core?.acceptsProposals === false;
  }

  /** How many calls still wait for an answer here. */
  get waitingCount(): number {
    return this.#parts.proposals.waitingCount + this.#parts.reads.count;
  }

  /** Hands leadership to the given voter, else to the one that holds most of the log. */
  transferLeadership(target?: NodeId): boolean {
    const { core } = this;
    const { life, peers, turn } = this.#parts;
    if (core?.roleName !== "leader" || life.isStopped) return false;
    const chosen = target ?? peers.bestSuccessor(core);
    if (chosen === undefined) return false;
    let begun = false;
    life.guarded(() => {
      begun = core.transferLeadership(chosen, this.#ports.clock.monotonic());
    });
    turn.wake();
    return begun;
  }

  /**
   * Adds, promotes or removes a member, or transfers leadership. Only the leader does so. `done` is called once,
   * possibly synchronously, and reports success after the commit. Requests are safe to retry.
   */
  changeMembers(request: ChangeMembersRequest, done: (reply: ChangeMembersReply) => void): void {
    const { life, changes, membership } = this.#parts;
    const nowhere = { leaderAddress: "", nodeId: 0 } as const;
    if (life.isStopping) done({ outcome: "refused", reason: STOPPING, ...nowhere });
    // A node admitted now might end up in a different cluster than the one it meant to join.
    else if (membership.core !== undefined && membership.service !== "open" && request.kind !== "dismiss") {
      done({ outcome: "notLeader", reason: membership.reason, ...nowhere });
    } else changes.request(request, done);
  }

  /**
   * A consistent copy of this node's state, for a backup: `done` is called once, perhaps at once. The caller closes the
   * source.
   */
  openSnapshot(done: (answer: SnapshotAnswer) => void): void {
    this.#parts.serving.open(undefined, this.appliedIndex, done);
  }

  /** Takes no new commands; those that wait are still answered. */
  drain(): void {
    this.#parts.life.drain();
  }

  /** Writes a last checkpoint, fails pending calls, and stops. The caller closes the ports. */
  stop(): Promise<void> {
    const { life, applier, serving, fetching } = this.#parts;
    return life.stop((done) => {
      serving.stop(STOPPING);
      fetching.stop(STOPPING);
      applier.checkpoint(done);
    });
  }
}
