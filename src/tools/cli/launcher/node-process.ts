import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, copyFileSync, fstatSync, openSync, readSync, statSync, truncateSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { variableNames } from "../../../server/public/settings.js";

export interface NodeProcessOptions {
  readonly id: number;
  /** Program and arguments, run with this Node. */
  readonly command: readonly string[];
  /** The whole environment of the process. */
  readonly env: NodeJS.ProcessEnv;
  /** stdout and stderr are appended to this file. With a pipe, a launcher that reads slowly would block the node. */
  readonly logPath: string;
}

export interface NodeExit {
  readonly id: number;
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** The last lines of its output in this run. */
  readonly lastLines: readonly string[];
  readonly logPath: string;
}

/** How and why a node exited, as the rest of a sentence about it. */
export function describeExitCause({ code, signal, lastLines }: NodeExit): string {
  const how = signal === null ? `exited with code ${code}` : `was killed by ${signal}`;
  const reason = findExitReason(lastLines);
  return reason === undefined ? how : `${how}: ${reason}`;
}

/** A one-line summary of an exit. The log has the details. */
export function describeExit(exit: NodeExit): string {
  return `node ${exit.id} ${describeExitCause(exit)}; its log is ${exit.logPath}`;
}

const lastLinesMax = 20;
const lastBytesMax = 1_048_576;
const rotationCheckMs = 1000;

function readTail(path: string, start: number): string {
  const file = openSync(path, "r");
  try {
    const { size } = fstatSync(file);
    const from = Math.max(start, size - lastBytesMax);
    const buffer = Buffer.alloc(Math.max(0, size - from));
    return buffer.toString("utf8", 0, readSync(file, buffer, 0, buffer.length, from));
  } finally {
    closeSync(file);
  }
}

/** One run of a node, from its start to its end. */
export type NodeRun = Pick<NodeProcess, "id" | "pid" | "exited" | "logPath" | "running" | "signal" | "lastLines">;

/** A node in its own process. */
export class NodeProcess {
  readonly id: number;
  readonly pid: number;
  /** Resolves when the process has ended, whatever the reason. */
  readonly exited: Promise<NodeExit>;
  readonly logPath: string;
  readonly #child: ChildProcess;
  /** The offset in the log file at which this run's output begins. Earlier runs wrote to the same file. */
  #logStart: number;

  private constructor(child: ChildProcess, pid: number, options: NodeProcessOptions, logStart: number) {
    this.#child = child;
    this.logPath = options.logPath;
    this.#logStart = logStart;
    this.id = options.id;
    this.pid = pid;
    const rotation = setInterval(() => {
      if (rotateIfFull(this.logPath)) this.#logStart = 0;
    }, rotationCheckMs).unref();
    child.once("exit", () => clearInterval(rotation));
    this.exited = once(child, "exit").then(([code, signal]) => ({
      id: this.id,
      code,
      signal,
      lastLines: this.lastLines(),
      logPath: this.logPath,
    }));
  }

  static async start(options: NodeProcessOptions): Promise<NodeProcess> {
    const log = openSync(options.logPath, "a");
    try {
      const logStart = statSync(options.logPath).size;
      const child = spawn(process.execPath, options.command, {
        env: options.env,
        stdio: ["ignore", log, log],
        // Its own process group: Ctrl-C must reach only the launcher, which stops the nodes in order.
        detached: true,
        // Windows would give each group a window.
        windowsHide: true,
      });
      await once(child, "spawn");
      const { pid } = child;
      if (pid === undefined) throw new Error(`node ${options.id} was spawned without a process id`);
      return new NodeProcess(child, pid, options, logStart);
    } finally {
      closeSync(log);
    }
  }

  get running(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Does nothing once the process has exited, because its id may have been reused. */
  signal(signal: NodeJS.Signals): void {
    if (this.running) send(this.#child, signal);
  }

  lastLines(): readonly string[] {
    const text = readTail(this.logPath, this.#logStart).trimEnd();
    return text === "" ? [] : text.split("\n").slice(-lastLinesMax);
  }
}

/**
 * Sends a signal, unless the platform doesn't have it. For example, Windows lacks SIGCONT. Skipping that does no harm,
 * because no process can have been paused there.
 */
export function send(child: Pick<ChildProcess, "kill">, signal: NodeJS.Signals): void {
  try {
    child.kill(signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ERR_UNKNOWN_SIGNAL") throw error;
  }
}

/**
 * In an idle process, V8's memory reducer drops the hidden classes of short-lived objects, and with them all optimised code that
 * uses them. The flag only works on the command line (docs/performance.md).
 */
const STAY_WARM = "--no-memory-reducer";

/** The arguments that run the built `folio node`. */
export function nodeCommand(program = fileURLToPath(import.meta.resolve("#folio"))): readonly string[] {
  return [STAY_WARM, program, "node"];
}

/** This process's environment without Folio's variables, so that a test's settings don't leak into nodes. */
export function foreignEnvironment(): NodeJS.ProcessEnv {
  const ours: readonly string[] = variableNames;
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !ours.includes(name)));
}

/** The line of a stack trace that names the error. */
const ERROR_LINE = /^(?:Uncaught )?[\w.]*(?:Error|Exception)\b.*: \S/;
/** The last line of an uncaught error's output. */
const RUNTIME_LINE = /^Node\.js v\d/;

interface LogLine {
  readonly level?: unknown;
  readonly msg?: unknown;
  readonly err?: { readonly message?: unknown };
}

/**
 * Finds why a process exited in its last lines of output, which may be JSON or a stack trace.
 * @returns a sentence; undefined if there is no reason
 */
export function findExitReason(lines: readonly string[]): string | undefined {
  return findLastError(lines)?.replace(/\.$/, "");
}

function findLastError(lines: readonly string[]): string | undefined {
  const entries = lines.map((line) => parseLogLine(line));
  const fatal = entries.findLast((entry) => entry?.level === "fatal");
  if (fatal !== undefined) return formatLogLine(fatal);
  const plain = lines.filter((line, index) => entries[index] === undefined && line.trim() !== "");
  return plain.findLast((line) => ERROR_LINE.test(line)) ?? plain.findLast((line) => !RUNTIME_LINE.test(line));
}

/** @returns undefined if it is not a JSON log line */
function parseLogLine(line: string): LogLine | undefined {
  if (!line.startsWith("{")) return undefined;
  try {
    return JSON.parse(line) as LogLine;
  } catch {
    return undefined;
  }
}

function formatLogLine({ msg, err }: LogLine): string {
  const sentence = String(msg);
  const cause = err?.message === undefined ? "" : String(err.message);
  return cause === "" || sentence.includes(cause) ? sentence : `${sentence}: ${cause}`;
}

export const LOG_BYTES_MAX = 10 * 1_048_576;

/**
 * Moves the contents of a full log to `PATH.1`, replacing that file. It copies, because the node keeps the log open, so
 * a line written between copying and truncating is lost.
 * @returns whether the log was rotated
 */
function rotateIfFull(path: string): boolean {
  try {
    if (statSync(path).size < LOG_BYTES_MAX) return false;
    copyFileSync(path, `${path}.1`);
    truncateSync(path);
    return true;
  } catch {
    // A log that is gone, or a full disk, must not end the cluster.
    return false;
  }
}
