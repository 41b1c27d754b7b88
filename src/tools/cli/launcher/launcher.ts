import { existsSync, renameSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { makeUnsyncedDirectory } from "../../../lib/atomic-file.js";
import { fileStamp } from "../../../lib/time.js";
import { majority } from "../../../raft/host.js";
import { secretsOf } from "../../../server/public/basics.js";
import { readKeyList, workerCountFor } from "../../../server/public/settings.js";
import { initialMemberIds, type Members } from "./control.js";
import { LaunchError, NoSuchNode } from "./errors.js";
import {
  foreignEnvironment,
  type NodeExit,
  NodeProcess,
  type NodeProcessOptions,
  type NodeRun,
  nodeCommand,
} from "./node-process.js";
import { type NodePorts, requireFreePorts, whyPortIsBlocked } from "./ports.js";
import {
  type Absence,
  type Condition,
  checkMembership,
  fetchBestClusterView,
  isOut,
  isVoter,
  type KnownCluster,
  type NodeAccess,
  type OtherMembers,
  removalOrder,
  removeMember,
  type StartOutcome,
  serves,
  waitForEnough,
  waitForNode,
  whyNoQuorum,
  withdraw,
} from "./readiness.js";

const readyMsDefault = 30_000;
const lateMsDefault = 10_000;
const graceMsDefault = 25_000;
/** How often to report a node that isn't serving yet, and to check whether it was removed. */
const waitingMs = 4000;
const removalMsDefault = 20_000;
/** Signals that don't end a process. */
const survivable: ReadonlySet<NodeJS.Signals> = new Set(["SIGSTOP", "SIGCONT", "SIGUSR1"]);

/** A cluster of real processes on this machine, all on loopback. */
export class LocalCluster {
  readonly #options: LocalClusterOptions;
  readonly #running = new Map<number, NodeRun>();
  /** Processes that are starting and not in `#running` yet, by node. */
  readonly #starting = new Map<number, Promise<void>>();
  /** The current members. */
  readonly #ids: Set<number>;
  /** The members that joined after the cluster was created. */
  readonly #joined: Set<number>;
  /** Set by a stop, after which no process may be spawned until the next start. */
  #stopRequested = false;
  /** Processes that the launcher has asked to exit. */
  readonly #expected = new WeakSet<NodeRun>();

  /**
   * Whether one of this launcher's nodes isn't running. Always false for a member that an operator started separately,
   * whose process we can't see.
   */
  readonly #isDown = (id: number): boolean => this.#ids.has(id) && !this.#running.has(id);

  /** Kills the nodes whenever this process exits, except by SIGKILL. */
  readonly #killOnExit = (): void => this.killAll();

  constructor(options: LocalClusterOptions) {
    this.#options = options;
    this.#ids = new Set(options.members?.ids ?? initialMemberIds(options.nodes));
    this.#joined = new Set(options.members?.joined ?? []);
  }

  /** The ids of all members, running or not, ascending. */
  get ids(): readonly number[] {
    return [...this.#ids].sort((a, b) => a - b);
  }

  /** The members, for starting the same cluster again later. */
  get members(): Members {
    return { ids: this.ids, joined: this.ids.filter((id) => this.#joined.has(id)) };
  }

  /** Origin of the node's REST listener. */
  rest(id: number): string {
    const { ca, ports } = this.#options;
    return `${ca === undefined ? "http" : "https"}://${host}:${ports(id).rest}`;
  }

  /** host:port of the node's gRPC listener. */
  grpc(id: number): string {
    return `${host}:${this.#options.ports(id).grpc}`;
  }

  /** undefined while the node is not running. */
  pid(id: number): number | undefined {
    return this.#running.get(id)?.pid;
  }

  get #readyMs(): number {
    return this.#options.readyMs ?? readyMsDefault;
  }

  logPath(id: number): string {
    return join(this.#options.dataDir, `node-${id}.log`);
  }

  /**
   * Starts all nodes and waits until each of them serves.
   *
   * @throws LaunchError after stopping what was started
   */
  async start(): Promise<void> {
    await this.#startAll((members) => members);
  }

  /**
   * Starts all nodes and continues once a majority serves, so that a node with damaged or lost data can be removed. The
   * first start needs all of them. A node that doesn't serve stays a member and may keep running. Former members, as
   * after `folio recover`, are left out.
   * @returns the members that don't serve
   * @throws LaunchError after stopping the nodes, if too few serve
   */
  startMajority(): Promise<readonly Absence[]> {
    const isFirstStart = this.ids.every((id) => !existsSync(this.#nodeDir(id)));
    return this.#startAll(isFirstStart ? (members) => members : majority);
  }

  async #startAll(needed: (members: number) => number): Promise<readonly Absence[]> {
    this.#stopRequested = false;
    process.off("exit", this.#killOnExit).on("exit", this.#killOnExit);
    makeUnsyncedDirectory(this.#options.dataDir);
    await requireFreePorts(this.ids, this.#options.ports, host);
    try {
      // Wait for every start, so that none is still in progress while the nodes are being stopped.
      const started = await Promise.allSettled(this.ids.map((id) => this.#startNode(id)));
      for (const outcome of started) if (outcome.status === "rejected") throw outcome.reason;
      return await waitForEnough({
        ids: this.ids,
        needed,
        outcome: (id, late) => this.#waitUntilServing(id, late),
        lateMs: this.#options.lateMs ?? lateMsDefault,
      });
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  /** Starts a node that is not running, with the data it has, and waits until it serves. */
  async restart(id: number): Promise<void> {
    this.#stopRequested = false;
    process.off("exit", this.#killOnExit).on("exit", this.#killOnExit);
    await this.#startNode(id);
    await this.ready(id);
  }

  /**
   * Starts another node, which joins the running cluster, and waits until it serves and is a voter.
   * @returns its id, the lowest free one
   * @throws LaunchError if no member can admit it, or after stopping and removing it
   */
  async addNode(): Promise<number> {
    let id = 1;
    while (this.#ids.has(id)) id += 1;
    await requireFreePorts([id], this.#options.ports, host);
    const obstacle =
      whyPortIsBlocked([this.#options.ports(id).rest]) ?? whyNoQuorum(await this.#fetchView(this.ids), this.#isDown);
    if (obstacle !== undefined) throw new LaunchError(`cannot add a node: ${obstacle}`);
    this.#setAside(id);
    this.#ids.add(id);
    try {
      await this.rejoin(id);
      return id;
    } catch (error) {
      // If the cluster is stopped meanwhile, the node is still part of it at the next start.
      if (this.#stopRequested || !(error instanceof LaunchError)) throw error;
      throw new LaunchError(`${error.message}\n${await this.#withdraw(id)}`);
    }
  }

  /**
   * Stops and removes a new node that never became ready, whether or not it had joined. @returns what happened to it
   */
  async #withdraw(id: number): Promise<string> {
    const running = this.#running.get(id);
    if (running !== undefined) await this.#stopNode(running);
    await this.#forget(id);
    this.#setAside(id);
    return withdraw(id, this.#others(id, this.ids));
  }

  /**
   * Starts a node that was removed and whose folder is empty (`folio repair --rejoin`): it joins again.
   *
   * @throws LaunchError if it does not become a voter
   */
  async rejoin(id: number): Promise<void> {
    this.#joined.add(id);
    await this.#options.onMembers?.(this.members);
    await this.restart(id);
    await this.#waitForNode(id, "become a voter", isVoter(this.#access(id), id));
  }

  /**
   * Stops a node gracefully and has the others remove it. Its data is kept in `node-i.removed-TIME`.
   * @returns the remaining members, including those that this launcher doesn't run
   * @throws LaunchError if it can't be removed; it then stays a member, and runs if it did before
   */
  async removeNode(id: number): Promise<readonly number[]> {
    if (!this.#ids.has(id)) throw new NoSuchNode(`node ${id} not found: the nodes are ${this.ids.join(", ")}`);
    const others = this.ids.filter((other) => other !== id);
    if (others.length === 0) throw new LaunchError(`node ${id} is the last node: stop the cluster instead`);
    await this.#starting.get(id);
    const members = await this.#release(id, others);
    await this.#forget(id);
    this.#setAside(id);
    return members;
  }

  /**
   * Stops a node and removes it from the membership, in the order that keeps a quorum. @returns the remaining members
   */
  async #release(id: number, others: readonly number[]): Promise<readonly number[]> {
    const free = () =>
      removeMember(id, this.#others(id, others), this.#options.removalMs ?? removalMsDefault).catch((error: Error) => {
        throw error instanceof LaunchError ? new LaunchError(`could not remove node ${id}: ${error.message}`) : error;
      });
    const running = this.#running.get(id);
    if (running === undefined) return free();
    const known = await this.#fetchView(others);
    if (removalOrder(id, known, this.#isDown) === "remove first") {
      const members = await free();
      await this.#stopNode(running);
      return members;
    }
    await this.#stopNode(running);
    try {
      return await free();
    } catch (error) {
      if (!(error instanceof LaunchError)) throw error;
      // Another node failed meanwhile, so the majority may need this one's vote.
      const again = await this.#startNode(id)
        .then(() => this.ready(id))
        .then(
          () => "The node was restarted",
          (failure: Error) => `The node was restarted, but ${failure.message}`,
        );
      throw new LaunchError(`${error.message}. ${again}`);
    }
  }

  async #forget(id: number): Promise<void> {
    this.#ids.delete(id);
    this.#joined.delete(id);
    await this.#options.onMembers?.(this.members);
  }

  /** Resolves when the node is ready. @throws LaunchError if it exits or takes too long */
  async ready(id: number): Promise<void> {
    await this.#waitForNode(id, "serve", serves(this.rest(id), this.#options.ca));
  }

  /**
   * Waits until a node serves. A node that was removed (by `folio recover` or `folio members remove`) never will, so
   * the serving nodes are asked whether it is still a member. If it isn't, it is stopped, and its folder is kept. For
   * an initial member, we ask throughout the wait. A node that was added later may not be a member yet because it is
   * still joining, so we only ask once it has exited or timed out.
   * @throws LaunchError if it is a member, as far as is known, and doesn't serve
   */
  async #waitUntilServing(id: number, late: AbortSignal): Promise<StartOutcome> {
    const endsAt = performance.now() + this.#readyMs;
    const others = () =>
      this.ids.filter((other) => other !== id && this.#running.has(other)).map((other) => this.#access(other));
    let outcome: StartOutcome = "serves";
    let waitsSince = performance.now();
    const condition: Condition = async () => {
      const why = await serves(this.rest(id), this.#options.ca)();
      if (why === undefined || performance.now() < waitsSince + waitingMs) return why;
      waitsSince = performance.now();
      if (!this.#joined.has(id) && (await checkMembership(id, others())) === "out") outcome = "out";
      if (outcome === "out") return undefined;
      this.#options.onWaiting?.(id, why);
      return why;
    };
    try {
      await this.#waitForNode(id, "serve", condition, late);
      if (outcome === "serves") return outcome;
    } catch (error) {
      const isOver = () => this.#stopRequested || late.aborted || performance.now() >= endsAt;
      if (!(error instanceof LaunchError && (await isOut(id, { others, isOver })))) throw error;
    }
    await this.#leaveOut(id);
    return "out";
  }

  async #leaveOut(id: number): Promise<void> {
    const running = this.#running.get(id);
    if (running !== undefined) await this.#stopNode(running);
    await this.#forget(id);
    this.#options.onLeftOut?.(id);
  }

  /** @param late aborted once enough other nodes have served for `lateMs`, which ends the wait */
  async #waitForNode(id: number, what: string, condition: Condition, late?: AbortSignal): Promise<void> {
    const node = this.#running.get(id);
    if (node === undefined) throw new LaunchError(`node ${id} is not running`);
    await waitForNode(node, { what, condition, withinMs: this.#readyMs, late });
  }

  /** Sends a signal; resolves when the process has ended, or at once after a signal that it survives. */
  async kill(id: number, signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    const node = this.#running.get(id);
    if (node === undefined) return;
    if (!survivable.has(signal)) this.#expected.add(node);
    node.signal(signal);
    if (!survivable.has(signal)) await node.exited;
  }

  /** Stops all nodes: SIGTERM first, and SIGKILL for those that take too long. */
  async stop(): Promise<void> {
    this.#stopRequested = true;
    await Promise.allSettled(this.#starting.values());
    await Promise.all([...this.#running.values()].map((running) => this.#stopNode(running)));
    process.off("exit", this.#killOnExit);
  }

  /** Kills all nodes without waiting, for when this process is about to exit. */
  killAll(): void {
    for (const node of this.#running.values()) {
      this.#expected.add(node);
      node.signal("SIGKILL");
    }
  }

  async #stopNode(node: NodeRun): Promise<void> {
    this.#expected.add(node);
    node.signal("SIGTERM");
    // A paused process handles no other signal.
    node.signal("SIGCONT");
    const settled = new AbortController();
    const grace = pause(this.#options.graceMs ?? graceMsDefault, undefined, { signal: settled.signal }).then(
      () => node.signal("SIGKILL"),
      () => undefined,
    );
    await node.exited;
    settled.abort();
    await grace;
  }

  async #startNode(id: number): Promise<void> {
    if (this.#running.has(id) || this.#starting.has(id)) throw new LaunchError(`node ${id} is already running`);
    const started = this.#spawn(id).finally(() => this.#starting.delete(id));
    this.#starting.set(id, started);
    await started;
  }

  async #spawn(id: number): Promise<void> {
    if (this.#stopRequested) throw new LaunchError(`node ${id} was not started: the cluster is being stopped`);
    const node = await (this.#options.run ?? NodeProcess.start)({
      id,
      command: this.#options.command ?? nodeCommand(),
      env: this.#environment(id),
      logPath: this.logPath(id),
    });
    this.#running.set(id, node);
    // Never rejects, and all waiters see the same exit.
    void node.exited.then((exit) => {
      this.#running.delete(id);
      if (!this.#expected.has(node)) this.#options.onUnexpectedExit?.(exit);
    });
  }

  /** A new node must not inherit the data of an earlier one with its id. Deleting that is up to the operator. */
  #setAside(id: number): void {
    const dataDir = this.#nodeDir(id);
    if (!existsSync(dataDir)) return;
    renameSync(dataDir, `${dataDir}.removed-${fileStamp(new Date())}`);
  }

  #nodeDir(id: number): string {
    return findDataDir(this.#options.dataDir, id);
  }

  #peers(ids: readonly number[]): readonly string[] {
    return ids.map((id) => peerAddress(id, this.#options.ports));
  }

  #others(id: number, ids: readonly number[]): OtherMembers {
    return { addresses: this.#peers(ids), tlsDir: this.#environment(id)["PEER_TLS_DIR"] };
  }

  #fetchView(ids: readonly number[]): Promise<KnownCluster | undefined> {
    return fetchBestClusterView(ids.map((id) => this.#access(id)));
  }

  /** The API may need a key, and an administrator's always works. */
  #access(id: number): NodeAccess {
    const [apiKey = ""] = secretsOf(readKeyList("ADMIN_API_KEYS", this.#environment(id)).keys);
    return { origin: this.rest(id), apiKey, ca: this.#options.ca };
  }

  #environment(id: number): NodeJS.ProcessEnv {
    const contacts = this.#joined.has(id) ? this.ids.filter((other) => other !== id) : undefined;
    return nodeEnvironment(id, this.#options, contacts);
  }
}

export interface LocalClusterOptions {
  /** How many nodes create the cluster. Their ids start at 1. */
  readonly nodes: number;
  /** The current members, if they have changed since the cluster was created. */
  readonly members?: Members;
  /** Node i keeps its data in `node-i` below it and writes what it prints to `node-i.log`. */
  readonly dataDir: string;
  readonly ports: (id: number) => NodePorts;
  /** Configuration for all nodes, or for each by its id; wins over what the launcher sets. */
  readonly env?: NodeJS.ProcessEnv | ((id: number) => NodeJS.ProcessEnv);
  /** The authority of the nodes' certificates for clients, in PEM; absent without TLS. */
  readonly ca?: string;
  /** Called when a node joins or leaves, early enough for a later start to resume with the same members. Awaited. */
  readonly onMembers?: (members: Members) => unknown;
  /** Called when a started node is left out because it is no longer a member. */
  readonly onLeftOut?: (id: number) => void;
  /** Called periodically while a started node doesn't serve yet, with the reason from its /ready. */
  readonly onWaiting?: (id: number, why: string) => void;
  /** Called when a node exits unexpectedly. Restarting it is up to the caller. */
  readonly onUnexpectedExit?: (exit: NodeExit) => void;
  /** How long a node may take until it serves. Default 30 000. */
  readonly readyMs?: number;
  /** In `startMajority`: how long to wait for the remaining nodes once a majority serves. Default 10 000. */
  readonly lateMs?: number;
  /**
   * How long a node may take to stop before it is killed. Default 25 000, which exceeds the node's own shutdown
   * deadline.
   */
  readonly graceMs?: number;
  /** How long the others may take to remove a node. Default 20 000. */
  readonly removalMs?: number;
  /** Program and arguments that run a node; the default is `folio node` as compiled beside this file. */
  readonly command?: readonly string[];
  /** Runs a node; by default in its own process. */
  readonly run?: (options: NodeProcessOptions) => Promise<NodeRun>;
}

/** The address that all listeners of a local cluster bind to. */
export const host = "127.0.0.1";

/** The launcher's options that a node's configuration depends on. */
export type NodeLayout = Pick<LocalClusterOptions, "nodes" | "dataDir" | "ports" | "env">;

function findDataDir(dataDir: string, id: number): string {
  return join(dataDir, `node-${id}`);
}

/** host:port of the node's peer listener. */
function peerAddress(id: number, ports: LocalClusterOptions["ports"]): string {
  return `${host}:${ports(id).peer}`;
}

/**
 * The whole environment of a node's process.
 * @param contacts for a node that joined later, the ids of the members to put in JOIN; undefined for an initial member
 */
function nodeEnvironment(
  id: number,
  { nodes, dataDir, ports, env }: NodeLayout,
  contacts: readonly number[] | undefined,
): NodeJS.ProcessEnv {
  const { rest, grpc, peer } = ports(id);
  const discovery =
    contacts === undefined
      ? {
          PEERS: initialMemberIds(nodes)
            .map((member) => `${member}=${peerAddress(member, ports)}`)
            .join(","),
        }
      : { JOIN: contacts.map((contact) => peerAddress(contact, ports)).join(",") };
  return {
    ...foreignEnvironment(),
    NODE_ID: String(id),
    HOST: host,
    PORT: String(rest),
    GRPC_PORT: String(grpc),
    PEER_PORT: String(peer),
    ...discovery,
    // The nodes share this machine's processors, unless the user sets a count for all of them.
    FRONT_PROCESSES: process.env["FRONT_PROCESSES"] ?? String(workerCountFor(availableParallelism() / nodes)),
    DATA_DIR: resolve(findDataDir(dataDir, id)),
    ...(typeof env === "function" ? env(id) : env),
  };
}
