// biome-ignore lint/style/noRestrictedImports: a node runs until it is stopped, however long that takes
import { once } from "node:events";
import { appendFileSync } from "node:fs";
import { Interrupted } from "../../../src/raft/host/join.js";
import { nodeEnvironment } from "../../../src/server/config/config.js";
import { claimNodeIdentity } from "../../../src/server/node/join/membership.js";
import { startNode } from "../../../src/server/node/node.js";
import { createLogger } from "../../../src/server/node/telemetry/logger.js";
import type { NodeExit, NodeProcessOptions, NodeRun } from "../../../src/tools/cli/launcher/node-process.js";
import { nodeConfig } from "../../support/node-config.js";

/** The shutdown grace period of `folio node`. */
const GRACE_MS = 10_000;
const LAST_LINES_MAX = 20;

/**
 * Runs a node in this process, for tests that don't kill it. That takes a third of the time or less, since starting a
 * process is most of the cost.
 */
export class InProcessNode implements NodeRun {
  readonly id: number;
  readonly pid = process.pid;
  readonly logPath: string;
  readonly exited: Promise<NodeExit>;
  readonly #lines: string[] = [];
  readonly #stopping = new AbortController();
  #hasEnded = false;

  private constructor({ id, env, logPath }: StartOptions) {
    this.id = id;
    this.logPath = logPath;
    this.exited = this.#run(env).then((code) => {
      this.#hasEnded = true;
      return { id, code, signal: null, lastLines: this.lastLines(), logPath };
    });
  }

  static async start(options: StartOptions): Promise<InProcessNode> {
    return new InProcessNode(options);
  }

  get running(): boolean {
    return !this.#hasEnded;
  }

  lastLines(): readonly string[] {
    return this.#lines.slice(-LAST_LINES_MAX);
  }

  /** Stops the node gracefully. */
  signal(signal: NodeJS.Signals): void {
    if (!this.running || signal === "SIGCONT") return;
    if (signal !== "SIGTERM") throw new Error(`${signal} is for processes: take a cluster of those`);
    this.#stopping.abort();
  }

  /** @returns the exit code that its process would have */
  async #run(env: NodeJS.ProcessEnv): Promise<number> {
    let hasEnded = false;
    const output = {
      write: (line: string) => {
        this.#lines.push(line.trimEnd());
        // A node's timers outlive it in this process, and its folder may be gone by then.
        if (!hasEnded) appendFileSync(this.logPath, line);
      },
    };
    const config = nodeConfig(nodeEnvironment(env));
    const { signal: stopping } = this.#stopping;
    const logger = createLogger({ level: config.logLevel, nodeId: config.nodeId }, output);
    const failing = new AbortController();
    try {
      const { nodeId, store } = await claimNodeIdentity(config, logger, stopping);
      const fatal = (failure: Error) => failing.abort(failure);
      const node = await startNode({ config: { ...config, nodeId }, store, version: "test", logger, fatal, stopping });
      const told = AbortSignal.any([stopping, failing.signal]);
      if (!told.aborted) await once(told, "abort");
      await node.stop(failing.signal.aborted ? 0 : GRACE_MS);
      failing.signal.throwIfAborted();
      return 0;
    } catch (error) {
      if (error instanceof Interrupted) return 0;
      logger.fatal({ err: error }, `this node is exiting: ${(error as Error).message}`);
      return 1;
    } finally {
      hasEnded = true;
    }
  }
}

type StartOptions = Pick<NodeProcessOptions, "id" | "env" | "logPath">;
