import { isatty } from "node:tty";
import { exitCode } from "../../api-calls/exit-code.js";

const writesToTerminal = isatty(1) || isatty(2);

/**
 * The signals that ask this process to stop. Windows sends SIGBREAK for Ctrl-Break and never SIGTERM. SIGHUP means that
 * the terminal was closed, and must be ignored under nohup. nohup tells a process to ignore it, but Node undoes that at
 * startup. So we assume nohup whenever the output isn't a terminal.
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
 * Re-raises a signal that this process has handled, so that its parent sees why it exited. Windows can't send most of
 * the signals that it delivers, so there the process may exit with an error code instead.
 * @param own this process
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
