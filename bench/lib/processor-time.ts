import { existsSync, readdirSync, readFileSync } from "node:fs";

/** The kernel counts in hundredths of a second. */
const TICKS_A_SECOND = 100;

function readProc(path: string): string | undefined {
  try {
    return readFileSync(`/proc/${path}`, "utf8");
  } catch (error) {
    // A process that has ended, or a system without /proc.
    if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw error;
  }
}

/** Where a process's own CPU time and that of its ended children start in its `stat`, counted after its name. */
const [OWN_TICKS, CHILDREN_TICKS] = [11, 13];

/** The CPU time of a process and of its ended children, or only theirs; undefined if unknown. */
function secondsOf(pid: number, firstField = OWN_TICKS): number | undefined {
  const fields = readProc(`${pid}/stat`)
    ?.replace(/^.*\) /s, "")
    .split(" ");
  return fields?.slice(firstField, CHILDREN_TICKS + 2).reduce((sum, ticks) => sum + Number(ticks) / TICKS_A_SECOND, 0);
}

function threadMs(pid: number, thread: string): number | undefined {
  const statistics = readProc(`${pid}/task/${thread}/schedstat`);
  return statistics === undefined ? undefined : Number.parseInt(statistics, 10) / 1e6;
}

/** Bytes that these processes have written to storage; NaN where the kernel doesn't count them. */
export function bytesWritten(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + Number(/^write_bytes: (\d+)$/m.exec(readProc(`${pid}/io`) ?? "")?.[1]), 0);
}

export function childrenOf(pid: number): number[] {
  return readProc(`${pid}/task/${pid}/children`)?.trim().split(" ").filter(Boolean).map(Number) ?? [];
}

/** Processor time since they began, in seconds, of processes and their children; NaN where there is no /proc. */
export function processorSeconds(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => {
    const own = childrenOf(pid).reduce(
      (seconds, child) => seconds + (secondsOf(child) ?? 0),
      secondsOf(pid) ?? Number.NaN,
    );
    return sum + own;
  }, 0);
}

/**
 * Processor time of these processes and their ended children; NaN where there is no /proc. Unlike `processorSeconds`, it
 * is exact enough for a single call, but it loses the time of threads that have ended.
 */
export function preciseProcessorMs(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => {
    const threads = existsSync(`/proc/${pid}/task`) ? readdirSync(`/proc/${pid}/task`) : [];
    const childrenMs = (secondsOf(pid, CHILDREN_TICKS) ?? Number.NaN) * 1000;
    return threads.reduce((ms, thread) => ms + (threadMs(pid, thread) ?? 0), sum + childrenMs);
  }, 0);
}

/** Processor time of a process's main thread; NaN where there is no /proc. */
export function mainThreadMs(pid: number | undefined): number {
  return (pid === undefined ? undefined : threadMs(pid, String(pid))) ?? Number.NaN;
}
