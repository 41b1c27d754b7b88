import { isatty } from "node:tty";
import { exitCode } from "../../admin/exit-code.js";

const writesToTerminal = isatty(1) || isatty(2);

/**
 * The signals by which this process is asked to end. Windows has SIGBREAK, by Ctrl-Break, and never delivers SIGTERM. SIGHUP says that a terminal was closed. Under nohup it is to be
 * ignored, but Node forgets that as it starts; what is left of nohup is that no output goes to a terminal.
 */
export const stopSignals: readonly NodeJS.Signals[] = [
  "SIGINT",
  "SIGTERM",
  "SIGBREAK",
  ...(writesToTerminal ? (["SIGHUP"] as const) : []),
];

/** Ctrl-C and service managers signal the whole process group. A front process keeps serving until its node stops it. */
export function outliveStops(): void {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => undefined);
}

/** Without a listener SIGHUP would end the process. */
export function outliveTerminal(): void {
  if (!writesToTerminal) process.on("SIGHUP", () => undefined);
}

/**
 * Ends this process by a signal that it has listened to, so that its parent sees the cause.
 *
 * @param own this process; Windows refuses to send most of the signals that it delivers
 */
export function endBy(signal: NodeJS.Signals, own: Pick<NodeJS.Process, "pid" | "kill" | "exit"> = process): void {
  try {
    own.kill(own.pid, signal);
  } catch {
    own.exit(exitCode.unexpected);
  }
}
