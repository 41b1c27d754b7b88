import { isatty } from "node:tty";
import { exitCode } from "../../admin/exit-code.js";

const writesToTerminal = isatty(1) || isatty(2);

/**
 * The signals that ask this process to stop. Windows sends SIGBREAK for Ctrl-Break and never SIGTERM. SIGHUP means that
 * the terminal was closed, and must be ignored under nohup. Node resets that disposition at startup, so nohup is
 * detected by the output not being a terminal.
 */
export const stopSignals: readonly NodeJS.Signals[] = [
  "SIGINT",
  "SIGTERM",
  "SIGBREAK",
  ...(writesToTerminal ? (["SIGHUP"] as const) : []),
];

/**
 * Ctrl-C and service managers signal the whole process group. A worker ignores that and keeps serving until its node
 * stops it.
 */
export function ignoreStopSignals(): void {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => undefined);
}

/** Ignores SIGHUP under nohup. Without a listener it would end the process. */
export function ignoreHangup(): void {
  if (!writesToTerminal) process.on("SIGHUP", () => undefined);
}

/**
 * Re-raises a signal that this process has handled, so that its parent sees why it exited.
 *
 * @param own this process; Windows can't send most of the signals that it delivers
 */
export function exitWithSignal(
  signal: NodeJS.Signals,
  own: Pick<NodeJS.Process, "pid" | "kill" | "exit"> = process,
): void {
  try {
    own.kill(own.pid, signal);
  } catch {
    own.exit(exitCode.unexpected);
  }
}
