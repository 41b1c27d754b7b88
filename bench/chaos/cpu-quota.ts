import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { errorText } from "../../src/lib/thrown.js";
import { childrenOf } from "../lib/processor-time.js";
import { UsageError } from "../lib/usage.js";

const CPU_CGROUPS = "/sys/fs/cgroup/cpu";
/** The kernel's default, which Docker and Kubernetes keep. */
const PERIOD_US = 100_000;

function ownCgroup(): string {
  const path = /^\d+:(?:\w+,)*cpu(?:,\w+)*:(.*)$/m.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1];
  if (path === undefined) throw new Error("this system has no such controller");
  return join(CPU_CGROUPS, path);
}

function moveTo(cgroup: string, pid: number | string): void {
  try {
    writeFileSync(join(cgroup, "cgroup.procs"), String(pid));
  } catch (error) {
    // The process has ended.
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

/** Only an empty cgroup can be removed, so its processes first return to this process's cgroup. */
function remove(cgroup: string): void {
  const pids = readFileSync(join(cgroup, "cgroup.procs"), "utf8").split("\n").filter(Boolean);
  for (const pid of pids) moveTo(ownCgroup(), pid);
  rmdirSync(cgroup);
}

/**
 * Limits each group of processes to this many cores, in a new cgroup below this process's own.
 * @returns the function that lifts the limits and removes the cgroups; @throws UsageError
 */
function limitGroups(groups: readonly (readonly number[])[], cores: number): () => void {
  const created: string[] = [];
  const lift = () => {
    process.off("exit", lift);
    for (const cgroup of created.splice(0)) remove(cgroup);
  };
  // This runs before the exit handlers that kill the nodes, because a dying process can't leave its cgroup.
  process.prependListener("exit", lift);
  try {
    for (const [index, pids] of groups.entries()) {
      const cgroup = join(ownCgroup(), `folio-chaos-${process.pid}-${index + 1}`);
      mkdirSync(cgroup);
      created.push(cgroup);
      writeFileSync(join(cgroup, "cpu.cfs_period_us"), String(PERIOD_US));
      writeFileSync(join(cgroup, "cpu.cfs_quota_us"), String(Math.round(cores * PERIOD_US)));
      for (const pid of pids) moveTo(cgroup, pid);
    }
  } catch (error) {
    lift();
    const needs = `--cores needs Linux with cgroup v1, and permission to write to ${CPU_CGROUPS}`;
    throw new UsageError(`${needs}: ${errorText(error)}`);
  }
  return lift;
}

/** Gives each node this many cores, which it shares with its workers. @returns the function that lifts the limits */
export function limitCpu(pids: readonly number[], cores: number): () => void {
  return limitGroups(
    pids.map((pid) => [pid, ...childrenOf(pid)]),
    cores,
  );
}

/** @throws UsageError if `limitCpu` isn't allowed here */
export function requireCpuQuota(cores: number): void {
  limitGroups([[]], cores)();
}
