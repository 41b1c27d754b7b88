import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { LaunchError } from "./errors.js";
import { host } from "./launcher.js";
import { describeExitCause, foreignEnvironment, NodeProcess, nodeCommand } from "./node-process.js";
import { type NodePorts, requireFreePort } from "./ports.js";
import { serves, waitForNode } from "./readiness.js";
import { Supervisor } from "./supervisor.js";

/**
 * Store i is called node FIRST_NODE + i in the launcher's error messages. Its real node id is assigned by the cluster.
 */
const FIRST_NODE = 50;
const READY_MS = 60_000;
const GRACE_MS = 25_000;

/** Where a store and its node listen. */
export interface StorePorts extends NodePorts {
  readonly store: number;
  readonly page: number;
}

export interface LocalStoresOptions {
  readonly count: number;
  /** Each store keeps its data in a subfolder: `store-s1` and so on. */
  readonly dataDir: string;
  /** The ports of a store. `index` starts at 1. */
  readonly ports: (index: number) => StorePorts;
  readonly env: NodeJS.ProcessEnv;
  /** Peer addresses of the cluster, host:port. */
  readonly contacts: () => readonly string[];
  readonly say: (text: string) => void;
  readonly restarts: boolean;
}

/**
 * The shop's stores (retail branches, not data directories) in a local cluster. Each is a learner in its own process.
 */
export class LocalStores {
  readonly #options: LocalStoresOptions;
  readonly #running = new Map<number, NodeProcess>();
  readonly #supervisor: Supervisor;
  #isStopping = false;

  constructor(options: LocalStoresOptions) {
    this.#options = options;
    const { say, restarts } = options;
    process.on("exit", () => this.killAll());
    this.#supervisor = new Supervisor({
      restart: (index) => this.#start(index),
      isMissing: (index) => !this.#running.has(index),
      onRestart: (index, how) => say(`Store s${index} ${how}. Restarting it.`),
      onRecovered: (index) => say(`Store s${index} is serving again.`),
      onGivenUp: (index, how) =>
        say(`Store s${index} ${how}. It won't be restarted; its log is ${this.#logPath(index)}`),
      ...(restarts ? {} : { pausesMs: [] }),
    });
  }

  get #indexes(): readonly number[] {
    return Array.from({ length: this.#options.count }, (_, index) => index + 1);
  }

  /** @throws LaunchError naming the first port in use, and what needs it */
  async requirePorts(): Promise<void> {
    for (const index of this.#indexes) {
      const { store, page, ...node } = this.#options.ports(index);
      await requireFreePort(store, `store s${index}`, host);
      await requireFreePort(page, `the page of store s${index}`, host);
      for (const port of Object.values(node)) await requireFreePort(port, `the node of store s${index}`, host);
    }
  }

  /** Resolves when all of them serve. @throws LaunchError */
  async start(): Promise<void> {
    await Promise.all(this.#indexes.map((index) => this.#start(index)));
  }

  async #start(index: number): Promise<void> {
    if (this.#isStopping) throw new LaunchError("the stores are being stopped");
    const node = await NodeProcess.start({
      id: FIRST_NODE + index,
      command: nodeCommand(),
      env: this.#environment(index),
      logPath: this.#logPath(index),
    });
    this.#running.set(index, node);
    void node.exited.then((exit) => {
      this.#running.delete(index);
      if (!this.#isStopping) this.#supervisor.ended(index, describeExitCause(exit));
    });
    const { rest } = this.#options.ports(index);
    const condition = serves(`http://${host}:${rest}`);
    await waitForNode(node, { what: "serve", condition, withinMs: READY_MS, late: undefined });
  }

  #logPath(index: number): string {
    return join(this.#options.dataDir, `store-s${index}.log`);
  }

  #environment(index: number): NodeJS.ProcessEnv {
    const { dataDir, ports, env, contacts } = this.#options;
    const { rest, grpc, peer, store, page } = ports(index);
    return {
      ...foreignEnvironment(),
      ...env,
      NODE_ID: "auto",
      HOST: host,
      PORT: String(rest),
      GRPC_PORT: String(grpc),
      PEER_PORT: String(peer),
      JOIN: contacts().join(","),
      VOTER: "false",
      DATA_DIR: join(dataDir, `store-s${index}`),
      STORE_ID: `s${index}`,
      STORE_PORT: String(store),
      STORE_PAGE_PORT: String(page),
    };
  }

  /** Stops the stores gracefully, and kills those that take too long. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#supervisor.stop();
    const running = [...this.#running.values()];
    for (const node of running) node.signal("SIGTERM");
    const settled = new AbortController();
    const grace = pause(GRACE_MS, undefined, { signal: settled.signal }).then(
      () => this.killAll(),
      () => undefined,
    );
    await Promise.all(running.map(({ exited }) => exited));
    settled.abort();
    await grace;
  }

  /** For tests: kills a store, which is then restarted. */
  kill(index: number): void {
    this.#running.get(index)?.signal("SIGKILL");
  }

  killAll(): void {
    this.#isStopping = true;
    for (const node of this.#running.values()) node.signal("SIGKILL");
  }
}
