import { readFileSync } from "node:fs";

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

/** The CPU time of a process and of its ended children; undefined if unknown. */
function secondsOf(pid: number): number | undefined {
  const fields = readProc(`${pid}/stat`)
    ?.replace(/^.*\) /s, "")
    .split(" ");
  return fields?.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks) / TICKS_A_SECOND, 0);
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
