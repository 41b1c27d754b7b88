import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "../../cluster/free-ports.js";
import type { LocalClusterOptions } from "../../src/tools/cli/launcher/launcher.js";
import { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { describeExit } from "../../src/tools/cli/launcher/node-process.js";
import { localPorts, type NodePorts } from "../../src/tools/cli/launcher/ports.js";
import { certified } from "./certified.js";
import type { Findings, Parameters, Scenario, ScenarioContext } from "./scenario.js";

const HOST = "127.0.0.1";
/** A node with a large state may take its time on a busy machine; how long it took is measured, not limited. */
const READY_MS = 120_000;
/** The most nodes in a cluster. The next cluster's ports begin after them. */
const PORTS_PER_CLUSTER = 20;

export const ADMIN_KEY = "endurance-admin";

/** @returns ports for nodes 1 to `nodes` of one more cluster */
export type PortSource = (nodes: number) => Promise<(id: number) => NodePorts>;

/**
 * Fixed ports below the ephemeral range, so that no outgoing connection takes a node's port while the node is down.
 */
export function portsFrom(offset: number): PortSource {
  let next = offset;
  return async () => {
    const own = next;
    next += PORTS_PER_CLUSTER;
    return (id) => localPorts(id, own);
  };
}

/** Any free ports, for short runs that share the machine with other tests. */
export const anyPorts: PortSource = (nodes) => freePorts(nodes, HOST);

export interface RunOptions extends Pick<LocalClusterOptions, "run"> {
  readonly parameters: Partial<Parameters>;
  readonly ports: PortSource;
  readonly say: (text: string) => void;
}

const PRESETS: Parameters = { clients: 16, thinkMs: 0, draws: 0, rounds: 1, seconds: 30, count: 1, seed: 1 };

/** Runs a scenario from an empty folder to its end. If anything is wrong, the nodes' logs and data stay. */
export async function runScenario(scenario: Scenario, { parameters, ports, say, run }: RunOptions): Promise<Findings> {
  const folder = mkdtempSync(join(tmpdir(), `folio-${scenario.name}-`));
  const clusters: LocalCluster[] = [];
  const deaths: string[] = [];
  const security = certified();
  const context: ScenarioContext = {
    parameters: { ...PRESETS, ...scenario.defaults, ...parameters },
    say,
    folder,
    ports,
    cluster: async (shape) => {
      const cluster = new LocalCluster({
        nodes: shape.nodes,
        dataDir: shape.dataDir ?? join(folder, `cluster-${clusters.length + 1}`),
        ports: shape.ports ?? (await ports(shape.nodesMax ?? shape.nodes)),
        env: (id) => ({
          ADMIN_API_KEYS: ADMIN_KEY,
          AUTO_CREATE: "true",
          TIME_ZONE: "UTC",
          ...security?.env(id),
          ...(typeof shape.env === "function" ? shape.env(id) : shape.env),
        }),
        ...(security === undefined ? {} : { ca: security.ca }),
        ...(run === undefined ? {} : { run }),
        onUnexpectedExit: (exit) => deaths.push(describeExit(exit)),
        readyMs: shape.readyMs ?? READY_MS,
      });
      clusters.push(cluster);
      await cluster.start();
      return cluster;
    },
  };
  let isClean = false;
  try {
    const findings = await scenario.run(context);
    isClean = findings.faults.length + deaths.length === 0;
    return { ...findings, faults: [...findings.faults, ...deaths] };
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.stop()));
    if (isClean) rmSync(folder, { recursive: true, force: true });
    else say(`The nodes' logs and data stay in ${folder}.`);
  }
}
