import type { RaftCore } from "../core/raft.js";
import type { Entry, LogIndex, NodeId } from "../core/types.js";
import { ReplicatedState } from "../state-machine/replicated-state.js";
import type {
  ChangeMembersReply,
  ChangeMembersRequest,
  Description,
  SnapshotResponse,
} from "../transport/transport.js";
import { CatchUp, type Lag } from "./catch-up.js";
import { FlowControl } from "./flow/flow-control.js";
import { Health } from "./health/health.js";
import type { ReplicaView } from "./health/report.js";
import type { RollbackAlarm } from "./health/rollback-alarm.js";
import { Lifecycle, type ReplicaContext, Scheduler, STOPPING } from "./lifecycle.js";
import { Membership } from "./membership/membership.js";
import type { ReplicaOptions, ReplicaPorts } from "./options.js";
import { ReadyLoop, type Subsystems } from "./ready-loop.js";
import { type Closure, Gate } from "./requests/gate.js";
import type { ProposedCommand, Waiter } from "./requests/proposals.js";
import type { ReadWaiter } from "./requests/reads.js";
import { Requests } from "./requests/requests.js";
import { Snapshots } from "./snapshots/snapshots.js";
import { assertLogHoldsState } from "./storage/log.js";
import { Storage } from "./storage/storage.js";

/**
 * One node's copy of the replicated log and state. It connects the Raft core to membership, health checks, requests,
 * storage and snapshots. All I/O goes through interfaces (`ReplicaPorts`), so the simulator runs the same code.
 */
export class Replica {
  readonly #context: ReplicaContext;
  readonly #subsystems: Subsystems;
  readonly #loop: ReadyLoop;
  readonly #catchUp: CatchUp;

  /** @throws StorageFailure DAMAGED when log and state contradict each other. */
  constructor(options: ReplicaOptions, ports: ReplicaPorts) {
    const replicated = new ReplicatedState(ports.state, ports.machines, options.newestLevel);
    assertLogHoldsState(ports.log.recovery, replicated.applied);
    const lifecycle = new Lifecycle({ silence: () => this.#loop.silence(STOPPING), fatal: ports.fatal });
    const scheduler = new Scheduler(ports.timers, lifecycle, {
      turn: () => this.#loop.turn(),
      maintain: () => this.#loop.maintain(),
    });
    const transport = new FlowControl(options, ports, scheduler.wake);
    const gate = new Gate(scheduler.wake);
    const context = { options, ports: { ...ports, transport }, replicated, lifecycle, scheduler, gate };
    const membership = new Membership(context);
    const health = new Health(context, membership);
    const requests = new Requests(context, membership, health);
    const storage = new Storage(context, membership, health);
    this.#catchUp = new CatchUp(context, membership);
    const snapshots = new Snapshots(context, membership, storage, [health, requests, this.#catchUp]);
    this.#context = context;
    this.#subsystems = { membership, health, requests, storage, snapshots };
    this.#loop = new ReadyLoop(context, this.#subsystems, this.#catchUp);
  }

  async start(): Promise<void> {
    const { membership, snapshots } = this.#subsystems;
    const { ports, scheduler } = this.#context;
    await ports.transport.start({
      connected: (peer) => this.#loop.connected(peer),
      disconnected: (peer) => this.#loop.disconnected(peer),
      received: (from, messages, clock) => this.#loop.received(from, messages, clock),
      snapshotRequested: (from, least, done) => snapshots.server.open(from, least, done),
      membersChangeRequested: (request, done) => this.changeMembers(request, done),
      describeRequested: () => membership.describe(),
      isDuplicate: (peer, storeId) => membership.isDuplicate(peer, storeId),
    });
    membership.start();
    scheduler.housekeeping.start();
    scheduler.wake();
  }

  /**
   * Submits a command to a state machine. The waiter is called exactly once.
   * @throws InvariantViolation if the machine isn't mounted, since no node could get past that entry
   */
  propose(command: ProposedCommand, deadlineMs: number, waiter: Waiter): void {
    const { replicated } = this.#context;
    // The lookups throw for an unknown machine. `joined` holds the further parts of a transaction.
    replicated.machine(command.machine);
    if (command.joined !== undefined) for (const { machine } of command.joined) replicated.machine(machine);
    this.#subsystems.requests.propose(command, deadlineMs, waiter);
  }

  /** Calls back when this node's state is at least as new as everything committed before the call. */
  read(deadlineMs: number, waiter: ReadWaiter): void {
    this.#subsystems.requests.read(deadlineMs, waiter);
  }

  /**
   * Runs a query that reads both rows and the journal. A long entry is applied over several turns, but none is left
   * half applied while `read` runs. Rejects with OperatingFailure if the gate withholds the result.
   */
  async reading<Result>(read: () => Promise<Result>): Promise<Result> {
    const { gate } = this.#context;
    const { requests, storage } = this.#subsystems;
    // `distrust` is set while this node's state may be wrong. `passGate` waits until it is confirmed, or rejects.
    if (gate.distrust !== "") await requests.passGate();
    const result = await storage.applier.reading(read);
    // The query may have seen entries that were applied while it ran.
    if (gate.distrust !== "") await requests.passGate();
    return result;
  }

  /** Closes the gate for a cause, or clears that cause with `undefined`. The setting is not persisted. */
  setGate(cause: string, closure: Closure | undefined): void {
    this.#context.gate.set(cause, closure);
  }

  /**
   * Lets the host report whether its backup archive has entries that the log lacks, and see whether a leader has found
   * that.
   */
  get alarm(): Pick<RollbackAlarm, "testify" | "onElected" | "heardAt"> {
    return this.#subsystems.health.alarm;
  }

  get appliedIndex(): LogIndex {
    return this.#context.replicated.applied.index;
  }

  /** The cluster id of the newest applied configuration; "" before the first. */
  get clusterId(): string {
    return this.#subsystems.storage.applier.clusterId;
  }

  /** Whether the gate withholds everything derived from this node's state. */
  get isDistrusted(): boolean {
    return this.#context.gate.distrust !== "";
  }

  /** The applied entries from `first` to `last`. Returns none if the log no longer has `first`. */
  appliedEntries(first: LogIndex, last: LogIndex): readonly Entry[] {
    const { lifecycle } = this.#context;
    let found: readonly Entry[] = [];
    if (lifecycle.isStopped || this.core === undefined || first <= this.core.baseIndex) return found;
    lifecycle.runOrFail(() => {
      found = this.#subsystems.storage.entries.range(first, Math.min(last, this.appliedIndex));
    });
    return found;
  }

  /** Effective time of the newest applied entry, ms since the epoch. */
  get appliedTime(): number {
    return this.#context.replicated.time;
  }

  /** How far the cluster's clock has been set back in total, ms. */
  get setBackMs(): number {
    return this.#context.replicated.setBackMs;
  }

  /** The cluster's feature level (raft/state-machine/feature-levels.ts). Commands of a later level must wait for it. */
  get level(): number {
    return this.#context.replicated.level;
  }

  /**
   * True until the node has caught up and registered its session. Meanwhile `level` may be lower than the cluster's.
   */
  get isStarting(): boolean {
    return !this.#subsystems.requests.hasSession;
  }

  /** What this node's state is known to lack. */
  get lag(): Lag {
    return this.#catchUp.lag(this.#loop);
  }

  /** The Raft core, for the simulator's checks; undefined until this node is a member. */
  get core(): RaftCore | undefined {
    return this.#subsystems.membership.core;
  }

  /** Records the cluster id reported at an address from PEERS or JOIN; "": none. */
  noteCluster(address: string, clusterId: string): void {
    this.#subsystems.membership.noteCluster(address, clusterId);
    this.#context.scheduler.wake();
  }

  /** Whether a connected peer advertises this address. */
  isHeard(address: string): boolean {
    return this.#subsystems.membership.isHeard(address);
  }

  describe(): Description {
    return this.#subsystems.membership.describe();
  }

  view(): ReplicaView {
    return this.#subsystems.health.view(this.#loop);
  }

  get isLeader(): boolean {
    return this.core?.roleName === "leader";
  }

  /** The node leads, and is waiting for its successor to take over. */
  get isHandingOver(): boolean {
    return this.isLeader && this.core?.acceptsProposals === false;
  }

  /** The number of pending requests on this node. */
  get waitingCount(): number {
    return this.#subsystems.requests.waitingCount;
  }

  /** Transfers leadership to the given voter, or by default to a near one that is up to date. */
  transferLeadership(target?: NodeId): boolean {
    const { core } = this;
    const { lifecycle, scheduler, ports } = this.#context;
    if (core?.roleName !== "leader" || lifecycle.isStopped) return false;
    const chosen = target ?? this.#subsystems.membership.peers.bestSuccessor(core);
    if (chosen === undefined) return false;
    let begun = false;
    lifecycle.runOrFail(() => {
      begun = core.transferLeadership(chosen, ports.clock.monotonic());
    });
    scheduler.wake();
    return begun;
  }

  /**
   * Adds, promotes or removes a member, or transfers leadership. Only the leader does so. `done` is called once,
   * possibly synchronously, and reports success after the commit. Requests are safe to retry, except that a repeated
   * transfer without a target moves leadership again.
   */
  changeMembers(request: ChangeMembersRequest, done: (reply: ChangeMembersReply) => void): void {
    const { membership } = this.#subsystems;
    const noLeader = { leaderAddress: "", nodeId: 0 } as const;
    if (this.#context.lifecycle.isStopping) done({ outcome: "refused", reason: STOPPING, ...noLeader });
    // If `service` isn't "open", this node may be running on another cluster's data directory (foreign-clusters.ts). A
    // node that it admitted now might end up in a different cluster than the one it meant to join.
    else if (membership.core !== undefined && membership.service !== "open" && request.kind !== "dismiss") {
      done({ outcome: "notLeader", reason: membership.reason.text, ...noLeader });
    } else membership.changes.request(request, done);
  }

  /**
   * Opens a consistent snapshot for a backup. `done` is called once, possibly synchronously. The caller closes the
   * source.
   */
  openSnapshot(done: (response: SnapshotResponse) => void): void {
    this.#subsystems.snapshots.server.open(undefined, this.appliedIndex, done);
  }

  /** Tells the peers not to count on this node. It keeps serving. */
  announceStop(): void {
    this.#subsystems.health.announceStop();
  }

  /**
   * The pairs of running voters that can't reach each other, if that would leave the cluster without a majority once
   * this node stops.
   */
  get bridgedPairs(): readonly (readonly [NodeId, NodeId])[] {
    const { core, peers } = this.#subsystems.membership;
    return core === undefined ? [] : peers.pairsBridgedBy(core);
  }

  /** Stops accepting commands. Pending ones still complete. */
  drain(): void {
    this.#context.lifecycle.drain();
  }

  /** Flushes the state, fails pending calls, and stops. The caller closes the ports. */
  stop(): Promise<void> {
    const { snapshots, storage } = this.#subsystems;
    return this.#context.lifecycle.stop((done) => {
      snapshots.stop(STOPPING);
      storage.applier.flush(done);
    });
  }
}
