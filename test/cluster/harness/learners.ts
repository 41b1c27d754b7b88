import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Test } from "tap";
import { parse } from "yaml";
import { freePorts, portVariables } from "../../../cluster/free-ports.js";
import type { LocalCluster } from "../../../src/tools/cli/launcher/launcher.js";
import { NodeProcess, nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import type { NodePorts } from "../../../src/tools/cli/launcher/ports.js";
import { poll, serves } from "../../../src/tools/cli/launcher/readiness.js";
import { InProcessNode } from "./in-process-node.js";
import { ADMIN_KEY, getJson, realClusterIn } from "./real-cluster.js";
import { exitOf, fetch } from "./wait.js";

/** The environment of Compose's learner service, with this machine's names and addresses. */
const composed = parse(
  readFileSync(fileURLToPath(new URL("../../../../docker-compose.yml", import.meta.url)), "utf8"),
  {
    merge: true,
    maxAliasCount: -1,
  },
) as { readonly services: { readonly learner: { readonly environment: NodeJS.ProcessEnv } } };
const { NODE_ID, VOTER, LEAVE } = composed.services.learner.environment;

interface Learner {
  readonly origin: string;
  readonly dataDir: string;
  readonly ports: NodePorts;
  process: NodeProcess;
}

interface Scale {
  readonly cluster: LocalCluster;
  start(place: number): Promise<Learner>;
  restart(learner: Learner): Promise<void>;
  /** Starts a learner's process, without waiting until it is ready. */
  spawn(learner: Learner): Promise<NodeProcess>;
}

/** Starts a cluster of three, to which learners can be added as `--scale` does. */
export async function scale(t: Test): Promise<Scale> {
  const { cluster, dataDir, ports } = await realClusterIn(t, { run: InProcessNode.start });
  const free = await freePorts(2, "127.0.0.1");
  const spawn = async (learner: Omit<Learner, "process">) => {
    const child = await NodeProcess.start({
      id: 0,
      command: nodeCommand(),
      env: {
        NODE_ID,
        VOTER,
        LEAVE,
        ADVERTISE_ADDRESS: "127.0.0.1",
        JOIN: cluster.ids.map((id) => `127.0.0.1:${ports(id).peer}`).join(","),
        ...portVariables(learner.ports),
        DATA_DIR: learner.dataDir,
        FRONT_PROCESSES: "0",
      },
      logPath: `${learner.dataDir}.log`,
    });
    t.teardown(async () => {
      child.signal("SIGKILL");
      await exitOf(child);
    });
    return child;
  };
  const run = async (learner: Omit<Learner, "process">) => {
    const child = await spawn(learner);
    const gaveUp = new AbortController().signal;
    const obstacle = await poll(serves(learner.origin), { endsAt: performance.now() + 60_000, gaveUp });
    if (obstacle !== undefined) throw new Error([obstacle, ...child.lastLines()].join("\n"));
    return child;
  };
  return {
    cluster,
    spawn,
    start: async (place) => {
      const own = free(place);
      const learner = {
        ports: own,
        origin: `http://127.0.0.1:${own.rest}`,
        dataDir: join(dataDir, `learner-${place}`),
      };
      return { ...learner, process: await run(learner) };
    },
    restart: async (learner) => {
      learner.process = await run(learner);
    },
  };
}

interface MembersBody {
  readonly node_id: number;
  readonly nodes: readonly { readonly id: number; readonly kind: string; readonly role: string }[];
}

export async function learnersOf(cluster: LocalCluster): Promise<number[]> {
  const { nodes } = await getJson<MembersBody>(`${cluster.rest(1)}/api/v1/cluster`);
  return nodes.filter(({ kind }) => kind === "learner").map(({ id }) => id);
}

export async function removed(cluster: LocalCluster, id: number): Promise<void> {
  const response = await fetch(`${cluster.rest(1)}/api/v1/cluster/members/${id}`, {
    method: "DELETE",
    headers: { "x-api-key": ADMIN_KEY },
  });
  if (!response.ok) throw new Error(`node ${id} was not removed: ${await response.text()}`);
}

export async function idOf({ origin }: Learner): Promise<number> {
  return (await getJson<MembersBody>(`${origin}/api/v1/cluster`)).node_id;
}

export async function nextAt({ origin }: Learner): Promise<number> {
  return (await getJson<{ readonly counter: number }>(`${origin}/api/v1/next/SG`)).counter;
}
