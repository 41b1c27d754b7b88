import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { LaunchError } from "./errors.js";
import { host } from "./launcher.js";
import { foreignEnvironment, howEnded, NodeProcess, nodeCommand } from "./node-process.js";
import { type NodePorts, requireFreePort } from "./ports.js";
import { serves, waitForNode } from "./readiness.js";
import { Supervisor } from "./supervisor.js";

/** The first store's id in the launcher's messages. The cluster assigns another. */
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
  /** The ports of a store. `place` starts at 1. */
  readonly ports: (place: number) => StorePorts;
  readonly env: NodeJS.ProcessEnv;
  /** Peer addresses of the cluster, host:port. */
  readonly contacts: () => readonly string[];
  readonly say: (text: string) => void;
  readonly restarts: boolean;
}

/** The stores of a local cluster: learners, each in its own process. */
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
      restart: (place) => this.#start(place),
      isMissing: (place) => !this.#running.has(place),
      onRestart: (place, how) => say(`Store s${place} ${how}. It is started again.`),
      onRecovered: (place) => say(`Store s${place} serves again.`),
      onGivenUp: (place, how) => say(`Store s${place} ${how}. It is not restarted; its log is ${this.#logPath(place)}`),
      ...(restarts ? {} : { pausesMs: [] }),
    });
  }

  get #places(): readonly number[] {
    return Array.from({ length: this.#options.count }, (_, place) => place + 1);
  }

  /** @throws LaunchError naming the first port in use, and what needs it */
  async requirePorts(): Promise<void> {
    for (const place of this.#places) {
      const { store, page, ...node } = this.#options.ports(place);
      await requireFreePort(store, `store s${place}`, host);
      await requireFreePort(page, `the page of store s${place}`, host);
      for (const port of Object.values(node)) await requireFreePort(port, `the node of store s${place}`, host);
    }
  }

  /** Resolves when all of them serve. @throws LaunchError */
  async start(): Promise<void> {
    await Promise.all(this.#places.map((place) => this.#start(place)));
  }

  async #start(place: number): Promise<void> {
    if (this.#isStopping) throw new LaunchError("the stores are being stopped");
    const node = await NodeProcess.start({
      id: FIRST_NODE + place,
      command: nodeCommand(),
      env: this.#environment(place),
      logPath: this.#logPath(place),
    });
    this.#running.set(place, node);
    void node.exited.then((exit) => {
      this.#running.delete(place);
      if (!this.#isStopping) this.#supervisor.ended(place, howEnded(exit));
    });
    const { rest } = this.#options.ports(place);
    const question = serves(`http://${host}:${rest}`);
    await waitForNode(node, { what: "serve", question, withinMs: READY_MS, late: undefined });
  }

  #logPath(place: number): string {
    return join(this.#options.dataDir, `store-s${place}.log`);
  }

  #environment(place: number): NodeJS.ProcessEnv {
    const { dataDir, ports, env, contacts } = this.#options;
    const { rest, grpc, peer, store, page } = ports(place);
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
      DATA_DIR: join(dataDir, `store-s${place}`),
      STORE_ID: `s${place}`,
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
  kill(place: number): void {
    this.#running.get(place)?.signal("SIGKILL");
  }

  killAll(): void {
    this.#isStopping = true;
    for (const node of this.#running.values()) node.signal("SIGKILL");
  }
}
