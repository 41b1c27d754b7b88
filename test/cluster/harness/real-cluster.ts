import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Test } from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import type { LocalClusterOptions } from "../../../src/tools/cli/launcher/launcher.js";
import { LocalCluster } from "../../../src/tools/cli/launcher/launcher.js";
import { type NodeExit, nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import { ROOT } from "../../runner/files.js";
import { noChosenZone } from "./earlier-version.js";
import { InProcessNode } from "./in-process-node.js";
import { fetch, until, within } from "./wait.js";

export const HOST = "127.0.0.1";
export const ADMIN_KEY = "test-admin";
/**
 * The harnesses let a draw create its sequence. Tests of the manual, the examples, the older services, the demos, the
 * shop and the deployments add this to their settings, so that they get the default that users get.
 */
export const DEFAULT_CREATION = { AUTO_CREATE: undefined };
/** The same, with the sample sequences of `npm start` and Compose. */
export const WITH_SAMPLES = { ...DEFAULT_CREATION, SEQUENCES_FILE: join(ROOT, "cluster/sequences.yaml") };

/** The launcher's cluster, with a time limit on waiting for nodes to exit. By default no time zone is chosen. */
export class TestCluster extends LocalCluster {
  constructor(options: LocalClusterOptions) {
    const { env } = options;
    const command = () => options.command ?? nodeCommand();
    super({
      ...options,
      get command() {
        return command();
      },
      env: (id) => ({ ...noChosenZone(command()), ...(typeof env === "function" ? env(id) : env) }),
    });
  }

  override kill(id: number, signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    return within(`node ${id} to exit after ${signal}`, super.kill(id, signal));
  }

  override stop(): Promise<void> {
    return within("the cluster to stop", super.stop());
  }
}

/**
 * Starts a cluster of real processes in its own directory, until the test ends.
 * @param options `nodesMax`: how many nodes it may grow to
 */
export async function realCluster(t: Test, options: RealClusterOptions = {}): Promise<LocalCluster> {
  return (await realClusterIn(t, options)).cluster;
}

/** Starts a cluster whose nodes run in this process. They can't be killed: they only take SIGTERM. */
export async function inProcessCluster(t: Test, options: RealClusterOptions = {}): Promise<LocalCluster> {
  return realCluster(t, { ...options, run: InProcessNode.start });
}

interface RealClusterOptions extends Pick<LocalClusterOptions, "run"> {
  readonly nodes?: number;
  readonly nodesMax?: number;
  /** Read whenever a node starts. */
  readonly env?: NodeJS.ProcessEnv;
  /** The command that each node started from now on runs; default: this version. */
  readonly command?: () => readonly string[] | undefined;
  /** For tests in which a node is meant to end by itself. */
  readonly onUnexpectedExit?: (exit: NodeExit) => void;
}

/** Like `realCluster`, but also returns its folder and ports. */
export async function realClusterIn(t: Test, options: RealClusterOptions = {}) {
  const nodes = options.nodes ?? 3;
  const dataDir = await mkdtemp(join(tmpdir(), "folio-test-"));
  const ports = await freePorts(options.nodesMax ?? nodes, HOST);
  const cluster = new TestCluster({
    nodes,
    dataDir,
    ports,
    env: () => ({ ADMIN_API_KEYS: ADMIN_KEY, AUTO_CREATE: "true", LOG_LEVEL: "info", ...options.env }),
    onUnexpectedExit: options.onUnexpectedExit ?? ((exit) => t.fail(`node ${exit.id} exited unexpectedly`, { exit })),
    get command() {
      return options.command?.() ?? nodeCommand();
    },
    ...(options.run === undefined ? {} : { run: options.run }),
    readyMs: 60_000,
    lateMs: 500,
  });
  t.teardown(async () => {
    await cluster.stop();
    await rm(dataDir, { recursive: true, force: true });
  });
  await cluster.start();
  return { cluster, dataDir, ports };
}

/** Defines sequences with the default format, such as INV000001. */
export async function defineSequences(cluster: LocalCluster, ...prefixes: string[]): Promise<void> {
  const request = {
    method: "POST",
    headers: { "x-api-key": ADMIN_KEY, "content-type": "application/json" },
    body: "{}",
  };
  for (const prefix of prefixes) {
    const response = await fetch(`${cluster.rest(1)}/api/v1/sequences/${prefix}`, request);
    if (!response.ok) throw new Error(`${prefix} wasn't defined: ${await response.text()}`);
  }
}

export async function getJson<Body>(url: string): Promise<Body> {
  const response = await fetch(url);
  if (!response.ok) throw new Error(`${url} answered ${response.status}: ${await response.text()}`);
  return (await response.json()) as Body;
}

/** Waits until all given nodes agree on a leader, and returns it. */
export async function agreedLeader(cluster: LocalCluster, among: readonly number[] = cluster.ids): Promise<number> {
  let leaders: (number | null)[] = [];
  const agree = async () => {
    const views = await Promise.all(
      among.map((id) => getJson<{ leader_id: number | null }>(`${cluster.rest(id)}/api/v1/cluster`)),
    );
    leaders = views.map((view) => view.leader_id);
    return new Set(leaders).size === 1 && among.some((id) => id === leaders[0]);
  };
  await until(agree, { what: () => `nodes ${among} to agree on a leader; they name ${JSON.stringify(leaders)}` });
  return Number(leaders[0]);
}

export interface StatusBody {
  readonly current_counter: number;
  readonly total_generated: number;
  readonly applied_index: number;
}

export function statusOf(cluster: LocalCluster, id: number, prefix: string): Promise<StatusBody> {
  return getJson<StatusBody>(`${cluster.rest(id)}/api/v1/status/${prefix}`);
}

/**
 * Waits until the archive has every draw that the first node has seen of a sequence. Stopping all nodes isn't enough: a
 * leader that hands over just after its election has written nothing yet, and its successor is stopping too.
 * @param origins the REST origins of the running nodes
 */
export async function untilArchived(origins: readonly string[], prefix: string): Promise<void> {
  const { applied_index: index } = await getJson<StatusBody>(`${origins[0]}/api/v1/status/${prefix}`);
  const hasAll = async (origin: string) => {
    const { archive } = await getJson<{ archive?: { last_index: number | null } }>(`${origin}/api/v1/cluster`);
    return (archive?.last_index ?? 0) >= index;
  };
  await until(async () => (await Promise.all(origins.map(hasAll))).includes(true), {
    what: `the archive to reach entry ${index}`,
  });
}
