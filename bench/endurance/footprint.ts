import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { pidsOf } from "../lib/measured-cluster.js";
import { readMetrics } from "../lib/metrics.js";
import { processorSeconds } from "../lib/processor-time.js";
import { until } from "./rest-calls.js";

const IDLE_CPU_SHARE = 0.08;

/** A node's use of memory and disk. */
export interface Footprint {
  readonly node: number;
  /**
   * The process's resident memory, without mapped files, which the kernel can evict at any time. NaN without /proc.
   */
  readonly ownBytes: number;
  readonly logBytes: number;
  readonly stateBytes: number;
  /** The entries in the log. */
  readonly entries: number;
}

/** @param dataDir the cluster's data folder */
export async function measureFootprint(
  cluster: Pick<LocalCluster, "rest" | "pid">,
  id: number,
  dataDir: string,
): Promise<Footprint> {
  const metrics = await readMetrics(cluster.rest(id));
  const folder = join(dataDir, `node-${id}`);
  return {
    node: id,
    ownBytes: ownBytesOf(cluster.pid(id)),
    logBytes: bytesIn(join(folder, "log")),
    stateBytes: stateFolders(folder).reduce((sum, name) => sum + bytesIn(join(folder, name)), 0),
    entries: metrics.get("storage_log_entries") ?? Number.NaN,
  };
}

/** After its start, a node has background work that grows with its data, such as loading its filter of documents. */
export function untilIdle(cluster: LocalCluster, secondsMax?: number): Promise<void> {
  const isIdle = async () => {
    const before = processorSeconds(pidsOf(cluster));
    await pause(1000);
    return !(processorSeconds(pidsOf(cluster)) - before > IDLE_CPU_SHARE);
  };
  return until("the node is idle", isIdle, secondsMax);
}

function ownBytesOf(pid: number | undefined): number {
  try {
    const kibibytes = /^RssAnon:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
    return Number(kibibytes) * 1024;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    return Number.NaN;
  }
}

/** A node that installed a snapshot has its state in another folder, and briefly in two. */
function stateFolders(folder: string): string[] {
  return readdirSync(folder).filter((name) => /^state(?:-\d+)?$/.test(name));
}

/** Folders and files that vanish while they are counted count as empty. */
function bytesIn(folder: string): number {
  let sum = 0;
  for (const name of namesIn(folder)) sum += statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0;
  return sum;
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    return [];
  }
}
