import { availableParallelism } from "node:os";
import type { Config } from "./config.js";

/** `frontProcesses` is FRONT_PROCESSES: the number of workers that the operator asked for, or "auto". */
type Settings = Pick<Config, "frontProcesses" | "rateLimitEnabled" | "exportsTelemetry">;

/** With fewer processors, the node's own thread, log and disk need them all. */
const PROCESSORS_MIN = 4;
/** The default worker counts. The main thread still does half the work of each draw, so more workers wouldn't help. */
const WORKERS_BELOW_8_CPUS = 2;
const WORKERS_FROM_8_CPUS = 3;
/** Each worker takes about 100 MB. */
const MEMORY_MIN = 2 ** 30;

/**
 * How many worker processes a node starts. Rate limits and traces must be kept in one process, so with either it starts
 * none.
 */
export function workerCount(
  { frontProcesses, rateLimitEnabled, exportsTelemetry }: Settings,
  platform = process.platform,
): number {
  // Windows has no Unix sockets through which workers could reach the node.
  if (rateLimitEnabled || exportsTelemetry || platform === "win32") return 0;
  return frontProcesses === "auto"
    ? workerCountFor(availableParallelism(), process.constrainedMemory())
    : frontProcesses;
}

/**
 * The default number of workers.
 * @param processors how many the node has to itself
 * @param memory its container's limit in bytes; 0: none
 */
export function workerCountFor(processors: number, memory = 0): number {
  if (processors < PROCESSORS_MIN || (memory > 0 && memory < MEMORY_MIN)) return 0;
  return processors < 2 * PROCESSORS_MIN ? WORKERS_BELOW_8_CPUS : WORKERS_FROM_8_CPUS;
}
