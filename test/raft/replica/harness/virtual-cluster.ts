import { InvariantViolation } from "../../../../src/lib/assert.js";
import { type FailureCode, OperatingFailure } from "../../../../src/lib/errors.js";
import { NO_REASON, type Reason } from "../../../../src/raft/causes.js";
import type { Transition } from "../../../../src/raft/core/types.js";
import type { ReplicaOptions } from "../../../../src/raft/replica/options.js";
import type {
  LostMajority,
  ReplicaObserver,
  SnapshotTransferred,
  StateDivergence,
} from "../../../../src/raft/replica/ports.js";
import { Replica } from "../../../../src/raft/replica/replica.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import type { CommandPart, Machine } from "../../../../src/raft/state-machine/state-machine.js";
import type { MemoryDisk } from "../../../../src/raft/storage/memory/disk.js";
import { MemoryStateDisks, openMemoryStateStore } from "../../../../src/raft/storage/memory/state-store.js";
import type { StateStore } from "../../../../src/raft/storage/state-store.js";
import type {
  ChangeMembersReply,
  ChangeMembersRequest,
  PeerAddress,
  Transport,
} from "../../../../src/raft/transport/transport.js";
import { EventQueue } from "../../../simulation/engine/event-queue.js";
import { newLogDisk, openMemoryLogStore } from "../../../simulation/engine/memory-log-store.js";
import { SimulatedNetwork, steadyWeather } from "../../../simulation/engine/network.js";
import { NodeTime } from "../../../simulation/engine/node-time.js";
import { Random } from "../../../simulation/engine/random.js";
import { TallyMachine } from "./tally.js";

const SYNC_MS = 0.5;
const NETWORK_MS = 0.2;
const ROUND_MS = 0.01;
const CALENDAR = { originMs: 1_800_000_000_000 };

export interface Answer {
  result: number | undefined;
  failure: FailureCode | undefined;
  /** The failure's message. */
  reason?: string;
}

/** One simulated node. Its disks survive crashes and restarts. */
export class VirtualNode {
  readonly id: number;
  readonly time: NodeTime;
  logDisk = newLogDisk();
  stateDisks = new MemoryStateDisks();
  replica: Replica | undefined;
  machine: TallyMachine | undefined;
  readonly transitions: Transition[] = [];
  readonly notices: string[] = [];
  /** The fatal errors that the node reported. There should be at most one. */
  readonly failures: Error[] = [];
  /** The number of commands in each entry that the node has proposed as leader. */
  packed: number[] = [];
  readonly snapshots: SnapshotTransferred[] = [];
  readonly divergences: StateDivergence[] = [];
  storeId = "";
  /** The newest level that the node supports from its next start on. */
  newestLevel = NEWEST_LEVEL;
  holdsLevel = false;
  sequencesHash = "";
  /** How long each disk write takes. */
  syncMs = SYNC_MS;
  #transport: Transport | undefined;
  /** The node's PEERS setting: the initial members of the cluster. */
  founders: readonly PeerAddress[];
  /** The nodes that it contacts to join. */
  contacts: readonly PeerAddress[] = [];
  /** The address that the node advertises to its peers. */
  address: string;
  /** The peers that it dials. */
  dialled: readonly PeerAddress[] = [];
  readonly #cluster: VirtualCluster;
  readonly #waiting = new Set<Answer>();
  readonly #asked = new Set<{ reply: ChangeMembersReply | undefined }>();

  constructor(cluster: VirtualCluster, id: number) {
    this.founders = cluster.founders.some((founder) => founder.id === id) ? cluster.founders : [];
    this.#cluster = cluster;
    this.id = id;
    this.address = `node-${id}:7070`;
    this.time = new NodeTime(cluster.time, CALENDAR, { roundMs: ROUND_MS });
  }

  async start(): Promise<void> {
    const { id, time } = this;
    const { random, network } = this.#cluster;
    const randomId = () => random.id();
    const defer = (callback: () => void) => void this.#cluster.time.schedule(this.syncMs, "input", time, callback);
    const log = openMemoryLogStore({ disk: this.logDisk, nodeId: id, randomId, defer });
    const { storeId, recovery } = log;
    this.storeId = storeId;
    const generation = recovery.stateGeneration;
    const state = openMemoryStateStore({ disk: this.stateDisks, generation, nodeId: id, storeId, defer });
    this.machine = new TallyMachine(state);
    const transport = network.transport({ id, storeId, time });
    this.#transport = {
      ...transport,
      setPeers: (peers) => {
        this.dialled = peers;
        transport.setPeers(peers);
      },
    };
    this.replica = new Replica(
      {
        nodeId: id,
        address: this.address,
        restAddress: `node-${id}:8080`,
        grpcAddress: `node-${id}:9090`,
        version: "test",
        founders: this.founders,
        contacts: this.contacts,
        electionTimeoutMs: 300,
        heartbeatMs: 50,
        maxClockSkewMs: 2000,
        requestDeadlineMs: 10_000,
        newestLevel: this.newestLevel,
        holdsLevel: this.holdsLevel,
        sequencesHash: this.sequencesHash,
        ...this.#cluster.options,
      },
      {
        log,
        state,
        machines: [this.machine, ...this.#cluster.machines(state)],
        transport: this.#transport,
        clock: time,
        timers: time,
        randomness: random,
        observer: this.#observer(),
        lostMajorityAdvice: (lost) => this.#cluster.lostMajorityAdvice(lost, this.id),
        fatal: (failure) => {
          this.failures.push(failure);
          if (failure instanceof InvariantViolation) throw failure;
        },
      },
    );
    this.#cluster.beforeStart(this, this.replica, state);
    await this.replica.start();
  }

  /** Like kill -9: everything that isn't durable is lost, except perhaps the write in flight. */
  async crash(inFlight: "durable" | "lost" = "lost"): Promise<void> {
    this.time.crash();
    this.logDisk.crash(inFlight);
    this.stateDisks.crash(inFlight);
    this.replica = undefined;
    // A client whose connection breaks can't know the outcome.
    for (const answer of this.#waiting) answer.failure = "OUTCOME_UNKNOWN";
    this.#waiting.clear();
    const lost = { outcome: "unknown", reason: "the node died", leaderAddress: "", nodeId: 0 } as const;
    for (const asked of this.#asked) asked.reply = lost;
    this.#asked.clear();
    await this.#transport?.stop();
  }

  wipe(): void {
    this.logDisk = newLogDisk();
    this.stateDisks = new MemoryStateDisks();
  }

  /** The disk of the newest state generation. That is the current state, unless a snapshot is being installed. */
  get stateDisk(): MemoryDisk {
    const disk = this.stateDisks.disk(this.stateDisks.generations.at(-1) ?? 0);
    if (disk === undefined) throw new Error("the node has no state yet");
    return disk;
  }

  /** Asks this node for a change of the membership. */
  change(request: ChangeMembersRequest): { reply: ChangeMembersReply | undefined } {
    const answer: { reply: ChangeMembersReply | undefined } = { reply: undefined };
    this.#asked.add(answer);
    const asked = request.kind === "add" ? { level: NEWEST_LEVEL, ...request } : request;
    this.replica?.changeMembers(asked, (reply) => {
      if (answer.reply !== undefined) throw new Error("the membership change got two replies");
      this.#asked.delete(answer);
      answer.reply = reply;
    });
    return answer;
  }

  async restart(): Promise<void> {
    await this.crash();
    await this.start();
  }

  propose(line: string, deadlineMs = 10_000, joined?: readonly CommandPart[], graceMs = 0): Answer {
    const answer: Answer = { result: undefined, failure: undefined };
    this.#waiting.add(answer);
    const command = { machine: 7, payload: new TextEncoder().encode(line), ...(joined && { joined }) };
    this.replica?.propose(command, deadlineMs, {
      graceMs,
      resolve: (result) => {
        this.#waiting.delete(answer);
        if (result instanceof OperatingFailure) answer.failure = result.code;
        else answer.result = result as number;
      },
      fail: (code, message) => {
        this.#waiting.delete(answer);
        answer.failure = code;
        answer.reason = message;
      },
    });
    return answer;
  }

  get failure(): Error | undefined {
    return this.failures[0];
  }

  get isReady(): boolean {
    return this.replica?.view().ready === true;
  }

  #observer(): ReplicaObserver {
    return {
      transition: (transition) => this.transitions.push(transition),
      entryPacked: ({ commands }) => this.packed.push(commands),
      logWritten: () => undefined,
      entryApplied: () => undefined,
      flushWritten: () => undefined,
      logCut: () => undefined,
      snapshotTransferred: (moved) => this.snapshots.push(moved),
      stateDiverged: (divergence) => this.divergences.push(divergence),
      notice: (_level, message) => this.notices.push(message),
    };
  }
}

/** Real replicas on the simulator's event queue, clocks, network and randomness. Nothing fails unless a test says so. */
export class VirtualCluster {
  readonly time = new EventQueue();
  readonly nodes: VirtualNode[];
  /** Options for every node that starts from now on. */
  options: Partial<ReplicaOptions> = {};
  /** Further machines for every node that starts from now on. */
  machines: (state: StateStore) => readonly Machine[] = () => [];
  /** Called before each replica starts, so that a test can attach other components, such as an archiver. */
  beforeStart: (node: VirtualNode, replica: Replica, state: StateStore) => void = () => undefined;
  lostMajorityAdvice: (lost: LostMajority, nodeId: number) => Reason = () => NO_REASON;
  readonly founders: readonly { readonly id: number; readonly address: string }[];
  readonly network: SimulatedNetwork;
  readonly random: Random;

  constructor(size: number, seed = 1) {
    this.random = new Random(seed, "node");
    this.founders = Array.from({ length: size }, (_, place) => ({ id: place + 1, address: `node-${place + 1}:7070` }));
    const random = new Random(seed, "network");
    this.network = new SimulatedNetwork({
      queue: this.time,
      random,
      calm: steadyWeather(NETWORK_MS),
      keepsContract: true,
    });
    this.nodes = this.founders.map(({ id }) => new VirtualNode(this, id));
  }

  /** Sets the one-way latency of the links that `isAffected` selects. */
  setLatency(delayMs: number, isAffected = (_from: number, _to: number) => true): void {
    for (const { id: from } of this.nodes) {
      for (const { id: to } of this.nodes) if (isAffected(from, to)) this.network.weather(from, to).delayMs = delayMs;
    }
  }

  /** Gives the founders the first configuration of a cluster from before level 9, which has no history. */
  createWithoutHistory(): void {
    const randomId = () => this.random.id();
    const defer = (callback: () => void) => void this.time.schedule(0, "input", this.node(1).time, callback);
    const logs = this.founders.map(({ id, address }) => {
      const log = openMemoryLogStore({ disk: this.node(id).logDisk, nodeId: id, randomId, defer });
      return { log, member: { id, kind: "voter", storeId: log.storeId, address } as const };
    });
    const configuration = { clusterId: "", members: logs.map(({ member }) => member) };
    let written = 0;
    for (const { log } of logs) log.bootstrap(configuration, () => written++);
    this.time.until(() => written === logs.length);
    for (const { id } of this.founders) this.node(id).logDisk.crash("durable");
  }

  async start(): Promise<this> {
    for (const node of this.nodes) await node.start();
    return this;
  }

  /**
   * Creates an empty node that knows the initial members' addresses. The test must start it and add it to the cluster.
   */
  joiner(id: number): VirtualNode {
    const node = new VirtualNode(this, id);
    node.contacts = this.founders;
    this.nodes.push(node);
    return node;
  }

  /** Retries a change at the current leader until it has committed. */
  changed(request: ChangeMembersRequest, limitMs = 30_000): ChangeMembersReply {
    let asked: { reply: ChangeMembersReply | undefined } | undefined;
    let reply: ChangeMembersReply | undefined;
    let notBefore = 0;
    this.time.until(() => {
      reply = asked?.reply;
      if (reply?.outcome === "done") return true;
      if (asked !== undefined && reply === undefined) return false;
      if (asked !== undefined) notBefore = this.time.nowMs + 50;
      asked = undefined;
      const leader = this.nodes.find((node) => node.replica?.isLeader === true);
      if (leader !== undefined && this.time.nowMs >= notBefore) asked = leader.change(request);
      return false;
    }, limitMs);
    if (reply === undefined) throw new Error("the membership change got no reply");
    return reply;
  }

  node(id: number): VirtualNode {
    const node = this.nodes.find((one) => one.id === id);
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }

  get leader(): VirtualNode {
    const leader = this.nodes.find((node) => node.replica?.isLeader === true);
    if (leader === undefined) throw new Error("nobody leads");
    return leader;
  }

  get followers(): readonly VirtualNode[] {
    const { leader } = this;
    return this.nodes.filter((node) => node !== leader && node.replica !== undefined);
  }

  untilReady(): void {
    this.time.until(() => this.nodes.every((node) => node.replica === undefined || node.isReady));
  }

  /**
   * Waits until all running nodes have applied the same entries, and returns their lines. Throws if the lines differ.
   */
  settledLines(): string[] {
    const live = this.nodes.filter((node) => node.replica !== undefined);
    this.time.until(() => {
      const views = live.map((node) => node.replica?.view());
      const [first] = views;
      return views.every(
        (view) => view?.appliedIndex === first?.appliedIndex && view?.appliedIndex === view?.commitIndex,
      );
    });
    const [first, ...others] = live.map((node) => node.machine?.lines ?? []);
    for (const lines of others) {
      if (JSON.stringify(lines) !== JSON.stringify(first)) throw new Error("two nodes disagree");
    }
    return first ?? [];
  }

  /** Describes the state of every node, for error messages. */
  describe(): string {
    return this.nodes
      .map(({ id, storeId, replica, failures, snapshots }) => {
        const { core } = replica ?? {};
        const members = core?.configuration.members.map(
          (member) => `${member.id}${member.kind[0]}:${member.storeId.slice(0, 4)}`,
        );
        const figures =
          core &&
          `${core.roleName} of ${core.leader} term ${core.term} log ${core.baseIndex}-${core.lastIndex} commit ${core.commitIndex}`;
        const failed = snapshots.at(-1)?.failure ?? "";
        return `n${id} ${storeId.slice(0, 4)} ${replica === undefined ? "down" : replica.view().reason} [${members}] ${figures} applied ${replica?.appliedIndex} ${failures[0]?.message ?? ""} ${failed}`;
      })
      .join("\n");
  }
}

/** Starts a cluster, and runs it until all nodes are ready. */
export async function readyCluster(size: number, options: VirtualCluster["options"] = {}, seed = 1) {
  const cluster = new VirtualCluster(size, seed);
  cluster.options = options;
  await cluster.start();
  cluster.untilReady();
  return cluster;
}
