import { OperatingFailure } from "../../../../src/lib/errors.js";
import { blockIdAt } from "../../../../src/raft/offline/entries.js";
import type { ReplicaObserver } from "../../../../src/raft/replica/ports.js";
import { Replica } from "../../../../src/raft/replica/replica.js";
import { NEWEST_LEVEL } from "../../../../src/raft/state-machine/feature-levels.js";
import { readJournal } from "../../../../src/raft/state-machine/journal.js";
import type { StateStore } from "../../../../src/raft/storage/state-store.js";
import {
  type ChangeMembersReply,
  type ChangeMembersRequest,
  chunksOf,
  type PeerAddress,
  type SnapshotResponse,
} from "../../../../src/raft/transport/transport.js";
import type { Command } from "../../../../src/sequence/command.js";
import { encodeCommand } from "../../../../src/sequence/machine/codec/commands.js";
import { SEQUENCE_MACHINE_ID } from "../../../../src/sequence/machine/sequence-machine.js";
import type { SequenceTables } from "../../../../src/sequence/machine/tables/tables.js";
import type { CommandResult } from "../../../../src/sequence/result.js";
import { mountMachines } from "../../../../src/server/recovery/state-machines.js";
import { SimulatedNetwork, steadyWeather } from "../../../simulation/engine/network.js";
import type { NodeTime } from "../../../simulation/engine/node-time.js";
import type { Facts } from "./blocks.js";
import { addressOf, type Cluster, type Disks, type Settings, type Site, Unavailable } from "./cluster.js";
import { Violation } from "./oracle.js";
import { WatchedArchiver } from "./watched-archiver.js";

const PEERS: readonly PeerAddress[] = [1, 2, 3].map((id) => ({ id, address: addressOf(id) }));
const CALM = steadyWeather(0.5, 0.5);
const SYNC_MS = 1;
/** How long to wait for a cluster to become stable. It allows for many elections. */
const SETTLE_MS = 15_000;
/** Matches the reasons that a node gives when it refuses to serve until an operator acts. */
const WAITS = /archive|before a restore/;
const ROLLED_BACK = /the disks were rolled back/;

interface Process {
  readonly replica: Replica;
  readonly state: StateStore;
  readonly tables: SequenceTables;
  readonly archive: WatchedArchiver;
}

/** Three real replicas with their archivers, on the simulator's network and clocks. Each cluster has its own network. */
export class ThreeNodes implements Cluster {
  readonly disks: Disks;
  readonly settings: Settings;
  /** By node id. */
  readonly machines: ReadonlyMap<number, NodeTime>;
  readonly #site: Site;
  readonly #network: SimulatedNetwork;
  readonly #processes = new Map<number, Process>();
  #calls = 0;

  private constructor(site: Site, disks: Disks, settings: Settings) {
    this.#site = site;
    this.disks = disks;
    this.settings = settings;
    this.machines = new Map(PEERS.map(({ id }) => [id, site.time.newMachine()]));
    this.#network = new SimulatedNetwork({ queue: site.time.queue, random: site.ids, calm: CALM });
  }

  /** After a restore or recovery, one node starts, and the others join it with empty folders. */
  static async start(site: Site, disks: Disks, settings: Settings): Promise<ThreeNodes> {
    const cluster = new ThreeNodes(site, disks, settings);
    const restored = disks.directories.size === 1 ? PEERS.filter(({ id }) => disks.directories.has(id)) : [];
    const founders = restored.length === 0 ? PEERS : restored;
    for (const { id } of founders) await cluster.startNode(id, { founders });
    for (const peer of PEERS.filter((one) => !founders.includes(one))) await cluster.#join(peer, founders);
    return cluster;
  }

  get clusterId(): string {
    return this.#furthest.replica.clusterId;
  }

  get tables(): SequenceTables {
    return this.#furthest.tables;
  }

  get problem(): string {
    return this.#all.map(({ archive }) => archive.archiver?.status().problem ?? "").find(Boolean) ?? "";
  }

  get isPartlyClosed(): boolean {
    return this.#ready.length > 0 && this.#all.some(({ replica }) => WAITS.test(replica.view().reason));
  }

  get leaderId(): number | undefined {
    return [...this.#processes].find(([, { replica }]) => replica.isLeader)?.[0];
  }

  get #all(): readonly Process[] {
    return [...this.#processes.values()];
  }

  get #leader(): Process | undefined {
    return this.#processes.get(this.leaderId ?? 0);
  }

  get #ready(): readonly Process[] {
    return this.#all.filter(({ replica }) => replica.view().ready);
  }

  get #furthest(): Process {
    return this.#all.reduce((a, b) => (b.replica.appliedIndex > a.replica.appliedIndex ? b : a));
  }

  async obstacle(): Promise<string> {
    const { time } = this.#site;
    const reasons = () => this.#all.map(({ replica }) => replica.view().reason);
    const isDecided = () =>
      (this.#ready.length > 0 && this.#leader !== undefined) || reasons().every((reason) => WAITS.test(reason));
    await time.until(isDecided, SETTLE_MS);
    // The leader has stopped serving. Give the alarm that stops its followers time to reach them.
    if (this.#leader?.replica.view().ready === false) await time.pass(10);
    if (this.#ready.length > 0) return "";
    return [...new Set([this.#leader?.replica.view().reason ?? "", ...reasons()])].join(" ").trim();
  }

  /** Tries the nodes in turn, as a client does. */
  async run(command: Command, factsOf: (result: CommandResult) => Facts): Promise<CommandResult> {
    const { time, oracle } = this.#site;
    for (let attempt = 0; attempt < 30; attempt++) {
      const process = this.#all[this.#calls++ % this.#all.length] as Process;
      const result = await time.finish(propose(process.replica, command)).catch(async (error: unknown) => {
        // A timeout is expected if all nodes stopped serving while the command was in flight. Otherwise it is a
        // failure.
        const obstacle = error instanceof TimedOut ? await this.obstacle() : "";
        throw obstacle === "" ? error : new Unavailable(obstacle);
      });
      if (result === undefined) {
        await time.pass(200);
        continue;
      }
      const block = Object.assign(this.#lastCommandBlock(process), factsOf(result));
      oracle.issue(block, (draw) => process.archive.ignorance(draw));
      return result;
    }
    throw new Unavailable(await this.obstacle());
  }

  /** The block of the command that just finished. It may not be the newest, since a session can register after it. */
  #lastCommandBlock({ replica, state }: Process) {
    let index = replica.appliedIndex;
    while (!readJournal(state, index)?.commands.some(({ machine }) => machine === SEQUENCE_MACHINE_ID)) index--;
    const block = this.#site.oracle.find(state, index);
    if (block === undefined) throw new Error(`entry ${index} wasn't recorded`);
    return block;
  }

  async snapshot(): Promise<Uint8Array[]> {
    const { replica } = this.#ready.reduce((a, b) => (b.replica.appliedIndex > a.replica.appliedIndex ? b : a));
    const read = async () => {
      const response = await new Promise<SnapshotResponse>((resolve) => replica.openSnapshot(resolve));
      if ("refusal" in response) throw new Unavailable(response.refusal);
      const chunks: Uint8Array[] = [];
      for await (const chunk of chunksOf(response.source)) chunks.push(chunk);
      return chunks;
    };
    return this.#site.time.finish(read());
  }

  async stop(how: "SIGTERM" | "SIGKILL"): Promise<void> {
    const flushes = how === "SIGTERM" ? this.#all.map(({ archive }) => archive.archiver?.stop()) : [];
    await this.#site.time.finish(Promise.all(flushes));
    for (const id of [...this.#processes.keys()]) this.killNode(id);
  }

  killNode(id: number): void {
    this.#processes.get(id)?.archive.kill();
    this.#processes.delete(id);
    this.machines.get(id)?.crash();
    this.#network.vanish(id);
    this.disks.of(id, this.#site.ids).crash("durable");
  }

  async #join({ id: nodeId, address }: PeerAddress, contacts: readonly PeerAddress[]): Promise<void> {
    const { storeId } = this.disks.of(nodeId, this.#site.ids);
    await this.#change({ kind: "add", nodeId, storeId, address, level: NEWEST_LEVEL });
    await this.startNode(nodeId, { founders: [], contacts });
    await this.#change({ kind: "promote", nodeId });
  }

  async #change(request: ChangeMembersRequest): Promise<void> {
    const { time } = this.#site;
    let reason = "there is no leader";
    for (let waited = 0; waited < SETTLE_MS; waited += 100) {
      const replica = this.#leader?.replica;
      const asked = replica && new Promise<ChangeMembersReply>((resolve) => replica.changeMembers(request, resolve));
      const reply = asked && (await time.finish(asked));
      if (reply?.outcome === "done") return;
      reason = reply?.reason ?? reason;
      await time.pass(100);
    }
    throw new Violation(`a restored cluster can't ${request.kind} a node: ${reason}`);
  }

  async startNode(
    id: number,
    origin: { readonly founders: readonly PeerAddress[]; readonly contacts?: readonly PeerAddress[] } = {
      founders: PEERS,
    },
  ): Promise<void> {
    const { ids, time, fail } = this.#site;
    const machine = this.machines.get(id) as NodeTime;
    const { log, state } = this.disks
      .of(id, ids)
      .open((callback) => void time.queue.schedule(SYNC_MS, "input", machine, callback));
    const machines = mountMachines(state);
    const { tables } = machines.sequence;
    let isClosed = false;
    const archive = new WatchedArchiver(this.#site, {
      name: `${this.settings.name}'s node ${id}`,
      cluster: this,
      nodeId: id,
      state,
      restore: () => tables.restore(),
      hasResumed: () => machines.sequence.hasResumed,
      clock: machine,
      timers: machine,
      clusterId: () => replica.clusterId,
      isClosed: () => isClosed,
    });
    const replica: Replica = new Replica(
      { ...OPTIONS, ...origin, nodeId: id, address: addressOf(id) },
      {
        log,
        state,
        machines: Object.values(machines),
        transport: this.#network.transport({ id, storeId: log.storeId, time: machine }),
        clock: machine,
        timers: machine,
        randomness: { uint32: () => ids.uint32(), id: () => ids.id() },
        observer: { ...SILENT, entryApplied: ({ index }) => this.#record(replica, state, index) },
        bootstrapVeto: () => archive.archiver?.bootstrapVeto() ?? "",
        fatal: (failure) => fail(new Violation(`node ${id} ends: ${failure.stack}`)),
      },
    );
    const setGate = replica.setGate.bind(replica);
    replica.setGate = (cause, closure) => {
      isClosed = closure !== undefined;
      // The manual promises that a leader that finds itself rolled back stops all nodes, so none has an excuse now.
      if (replica.isLeader && ROLLED_BACK.test(closure?.reason ?? "")) {
        for (const process of this.#all) process.archive.witness(true);
      }
      setGate(cause, closure);
    };
    this.#processes.set(id, { replica, state, tables, archive });
    archive.archiver?.start(replica);
    await replica.start();
    machine.runAfterInput();
  }

  #record({ clusterId }: Replica, state: StateStore, index: number): void {
    const { disks, settings } = this;
    if (index <= (disks.tip?.index ?? 0) || blockIdAt(state, index) === undefined) return;
    disks.tip = this.#site.oracle.record(state, index, { clusterId, counts: settings.counts });
  }
}

const OPTIONS = {
  restAddress: "",
  grpcAddress: "",
  version: "test",
  // Fewer heartbeats make a history faster.
  electionTimeoutMs: 600,
  heartbeatMs: 200,
  maxClockSkewMs: 2000,
  requestDeadlineMs: 10_000,
  loneFounderMs: 0,
};

const ignore = () => undefined;
const SILENT: ReplicaObserver = {
  transition: ignore,
  entryPacked: ignore,
  logWritten: ignore,
  entryApplied: ignore,
  flushWritten: ignore,
  logCut: ignore,
  snapshotTransferred: ignore,
  stateDiverged: ignore,
  notice: ignore,
};

class TimedOut extends Error {}

/** Resolves to undefined if the command wasn't executed. */
function propose(replica: Replica, command: Command): Promise<CommandResult | undefined> {
  return new Promise((resolve, reject) => {
    replica.propose({ machine: SEQUENCE_MACHINE_ID, payload: encodeCommand(command) }, 10_000, {
      resolve: (result) => (result instanceof OperatingFailure ? reject(result) : resolve(result as CommandResult)),
      fail: (code, message) => (code === "NOT_EXECUTED" ? resolve(undefined) : reject(new TimedOut(message))),
    });
  });
}
