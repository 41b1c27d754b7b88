import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import type { Config } from "./config.js";

type Settings = Pick<Config, "frontProcesses" | "rateLimitEnabled" | "tracesEndpoint">;

/** With fewer processors the node, its log and its disk need them all. */
const PROCESSORS_MIN = 4;
/** The node itself does half of what a draw costs: two or three others keep it busy. */
const FEW = 2;
const SOME = 3;
/** Each takes about 100 MB. */
const MEMORY_MIN = 2 ** 30;

/** How many front processes a node has. Budgets and traces of all callers are kept in one place: with these it has none. */
export function workerCount(
  { frontProcesses, rateLimitEnabled, tracesEndpoint }: Settings,
  platform = process.platform,
): number {
  // Windows has no sockets in the file system by which they could reach their node.
  if (rateLimitEnabled || tracesEndpoint !== "" || platform === "win32") return 0;
  return frontProcesses === "auto" ? workerCountFor(ownProcessors(), process.constrainedMemory()) : frontProcesses;
}

/**
 * How many suit a node.
 * @param processors that it has to itself
 * @param memory that its container may take, in bytes; 0: there is no limit
 */
export function workerCountFor(processors: number, memory = 0): number {
  if (processors < PROCESSORS_MIN || (memory > 0 && memory < MEMORY_MIN)) return 0;
  return processors < 2 * PROCESSORS_MIN ? FEW : SOME;
}

/** Of this process: Node knows the machine's, and which of them it may run on, but no container's share of their time. */
export function ownProcessors(): number {
  return Math.min(availableParallelism(), processorsIn(readQuota()));
}

/** Empty where the system is no Linux, or an older one. */
function readQuota(): string {
  try {
    return readFileSync("/sys/fs/cgroup/cpu.max", "utf8");
  } catch {
    return "";
  }
}

/** @param quota as Linux has it: microseconds in each period, or max, and the period */
export function processorsIn(quota: string): number {
  const [share, period] = quota.trim().split(" ").map(Number);
  // "max" is no number.
  return share !== undefined && period !== undefined && share > 0 ? share / period : Number.POSITIVE_INFINITY;
}
