import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { freePorts } from "../../../cluster/free-ports.js";
import { initialMemberIds } from "../../../src/tools/cli/launcher/control.js";
import { host, LocalCluster } from "../../../src/tools/cli/launcher/launcher.js";
import { describeExit, nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import { fetchClusterView } from "../../../src/tools/cli/launcher/readiness.js";
import { Network } from "../network.js";
import { CLOCK_OFFSET_MS, type ScheduleOptions, SLOW_DISK_MS } from "../schedule.js";
import { describeSettings, type Settings } from "../settings.js";
import { type LocalSystem, localInjectors, onEachNode } from "../system.js";
import { alarmsInLog, snapshotsInLogs } from "./alarms.js";
import { API_KEY, folioCalls } from "./folio-connection.js";
import { dropUnsynced } from "./power-cut.js";
import type { NodeControl } from "./preload.js";
import { removeWatching, type View } from "./removal.js";

/** What `npm run build` makes in a checkout. */
export function builtProgram(checkout: string): string {
  return resolve(checkout, "dist/bin/folio/main.js");
}

/** Includes the part that the launcher has rotated. */
function readLog(path: string): string {
  return [`${path}.1`, path].map((part) => (existsSync(part) ? readFileSync(part, "utf8") : "")).join("");
}

function folioInjectors(
  cluster: LocalCluster,
  network: Network,
  control: (node: number, fault?: Partial<NodeControl>) => Promise<void>,
  syncedFolder: (node: number) => string,
): LocalSystem["injectors"] {
  const common = localInjectors(cluster, network);
  return {
    ...common,
    // The run adds the draws that fill the log.
    ...(common.cut && { lag: common.cut }),
    "power-cut": onEachNode(
      (node) => cluster.kill(node, "SIGKILL").then(() => dropUnsynced(syncedFolder(node))),
      (node) => cluster.restart(node),
    ),
    "slow-disk": onEachNode(
      (node) => control(node, { diskDelayMs: SLOW_DISK_MS }),
      (node) => control(node),
    ),
    clock: onEachNode(
      (node, { sign }) => control(node, { clockOffsetMs: sign * CLOCK_OFFSET_MS }),
      (node) => control(node),
    ),
    // A new node gets the lowest free id, which is that of the removed one.
    member: onEachNode(
      (node) =>
        removeWatching({
          others: cluster.ids.filter((other) => other !== node),
          remove: () => cluster.removeNode(node),
          viewOf: (other) =>
            fetchClusterView({ origin: cluster.rest(other), apiKey: API_KEY }) as Promise<View | undefined>,
        }),
      () => cluster.addNode(),
    ),
  };
}

/** Folio as processes on this machine. @param checkout another built checkout to run instead of this one */
export async function localFolio(
  folder: string,
  { nodes: nodeCount, faults, settings }: ScheduleOptions & { readonly settings: Settings },
  checkout: string | undefined,
  env: (node: number) => NodeJS.ProcessEnv,
): Promise<LocalSystem & { readonly cluster: LocalCluster }> {
  const nodes = initialMemberIds(nodeCount);
  const ports = await freePorts(nodeCount, host);
  const network = new Network();
  const proxies = new Map<number, NodeControl["proxies"]>();
  const controlFile = (node: number) => join(folder, `control-${node}.json`);
  const syncedFolder = (node: number) => join(folder, `synced-${node}`);
  const control = async (node: number, fault: Partial<NodeControl> = {}) => {
    const content: NodeControl = { proxies: proxies.get(node) ?? {}, clockOffsetMs: 0, diskDelayMs: 0, ...fault };
    writeFileSync(`${controlFile(node)}.new`, JSON.stringify(content));
    renameSync(`${controlFile(node)}.new`, controlFile(node));
  };
  const crashes: string[] = [];
  const cluster = new LocalCluster({
    nodes: nodeCount,
    dataDir: folder,
    ports,
    command: ["--import", import.meta.resolve("./preload.js"), ...nodeCommand(checkout && builtProgram(checkout))],
    env: (node) => ({
      ADMIN_API_KEYS: API_KEY,
      AUTO_CREATE: "true",
      TIME_ZONE: "UTC",
      CHAOS_CONTROL_FILE: controlFile(node),
      // Recording takes a little time in every write, so runs without a power cut do without it.
      CHAOS_SYNCED_FOLDER: faults.includes("power-cut") ? syncedFolder(node) : undefined,
      ...env(node),
      ...settings,
    }),
    readyMs: 120_000,
    onUnexpectedExit: (exit) => crashes.push(describeExit(exit)),
  });
  return {
    name: checkout === undefined ? "Folio" : `Folio in ${checkout}`,
    description: `${nodeCount} processes with ${describeSettings(settings)}, called over REST and through the gRPC client.`,
    cluster,
    product: "folio",
    network,
    pid: (node) => cluster.pid(node),
    address: (node, protocol) => `${host}:${ports(node)[protocol]}`,
    loadTarget: (node, prefix) => ({ host, port: ports(node).grpc, prefix }),
    crashes: async () => crashes,
    alarms: async () => nodes.flatMap((node) => alarmsInLog(node, readLog(cluster.logPath(node)))),
    snapshots: snapshotsInLogs(nodes, settings, (node) => readLog(cluster.logPath(node))),
    leftOut: {},
    injectors: folioInjectors(cluster, network, control, syncedFolder),
    async start() {
      mkdirSync(folder, { recursive: true });
      for (const from of nodes) {
        const routes: Record<number, number> = {};
        for (const to of nodes) routes[ports(to).peer] = await network.proxy(to, ports(to).peer, () => from);
        proxies.set(from, routes);
        await control(from);
      }
      await cluster.start();
    },
    ...folioCalls({ rest: (node) => cluster.rest(node), grpc: (node) => cluster.grpc(node), apiKey: API_KEY }, nodes),
    async stop() {
      await cluster.stop();
      await network.close();
    },
  };
}
