import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync, truncateSync } from "node:fs";
import { deleteAppendedLogs, destinationFor, keepLogs } from "./node-logs.js";
import type { Assignment, FileReport, WorkerMessage } from "./worker.js";

export interface FileResult extends FileReport {
  readonly file: string;
  readonly seconds: number;
  /** TAP, mixed with everything else that the process printed. */
  readonly output: string;
  /** Why the file did not run to its end. */
  readonly problem?: string;
  /** After a failure: the folder in which the nodes' logs are kept. */
  readonly keptLogs?: string;
}

const HAS_PROCESS_GROUPS = process.platform !== "win32";
/** V8's background threads take CPU time from the other workers, and most test code doesn't run long enough to repay it. */
// biome-ignore format: several to a line
const V8_FLAGS = [
  "--min-semi-space-size=32", "--max-semi-space-size=32", "--single-threaded-gc",
  // Keep the bytecode of idle functions, because later test files will call them again.
  "--no-flush-bytecode",
  // Makes V8 wait longer before it optimizes a function. Newer versions of Node don't have this flag.
  ...(process.version.startsWith("v20.") ? ["--interrupt-budget=400000"] : []),
];
const CLEAN_EXIT = "the process exited with 0";

/** The runner's side of a worker. */
export class WorkerProcess {
  readonly #child: ChildProcess;
  readonly #logPath: string;
  readonly #exit: Promise<string>;
  readonly #files: string[] = [];
  #children: readonly number[] = [];
  #folders: string[] = [];
  #lastTest = "none";
  #onReport: ((report: FileReport) => void) | undefined;

  constructor(logPath: string, env: NodeJS.ProcessEnv) {
    // Unlike a pipe, a file is written synchronously: the output is complete when a report arrives, and after a crash.
    const log = openSync(logPath, "a");
    this.#logPath = logPath;
    this.#child = fork(new URL("worker.js", import.meta.url), {
      // tap's own limit would count for all of the worker's files together.
      env: { ...env, TAP_TIMEOUT: "0" },
      execArgv: V8_FLAGS,
      stdio: ["ignore", log, log, "ipc"],
      detached: HAS_PROCESS_GROUPS,
    });
    closeSync(log);
    this.#child.on("message", ({ report, test, children, folder }: WorkerMessage) => {
      if (folder !== undefined) this.#folders.push(folder);
      this.#children = children ?? this.#children;
      this.#lastTest = test ?? this.#lastTest;
      if (report !== undefined) this.#onReport?.(report);
    });
    this.#exit = once(this.#child, "exit").then(([code, signal]) => `the process exited with ${code ?? signal}`);
  }

  async run(file: string, timeoutSeconds: number): Promise<FileResult> {
    const started = performance.now();
    this.#files.push(file);
    this.#lastTest = "none";
    this.#folders = [];
    const keptLogs = destinationFor(file);
    // If the worker has died, its exit is the result.
    this.#child.send({ file, keptLogs } satisfies Assignment, () => undefined);
    const reported = new Promise<FileReport>((resolve) => {
      this.#onReport = resolve;
    });
    const outcome = await within(timeoutSeconds, Promise.race([reported, this.#exit]));
    const result = this.#result(
      file,
      started,
      typeof outcome === "string" ? `${outcome}; last test: ${this.#lastTest}` : outcome,
    );
    const { pid = 0 } = this.#child;
    if (!result.ok) keepLogs(pid, this.#folders, keptLogs);
    deleteAppendedLogs(pid);
    return result.ok ? result : { ...result, keptLogs };
  }

  /** @returns a failure if one of its files left something behind that throws or keeps the process alive */
  async finish(timeoutSeconds: number): Promise<FileResult | undefined> {
    const started = performance.now();
    if (this.#child.connected) this.#child.disconnect();
    const outcome = await within(timeoutSeconds, this.#exit);
    if (outcome === CLEAN_EXIT) return undefined;
    const problem = `${outcome}: one of these files left something running:\n${this.#files.join("\n")}`;
    return this.#result("(after the last file)", started, problem);
  }

  /** Also stops the processes that its tests have started. They get SIGTERM, so that a launcher stops its own nodes. */
  kill(): void {
    this.#child.kill("SIGKILL");
    const { pid } = this.#child;
    const group = HAS_PROCESS_GROUPS && pid !== undefined ? [-pid] : [];
    for (const id of [...group, ...this.#children]) {
      try {
        process.kill(id, "SIGTERM");
        process.kill(id, "SIGCONT");
      } catch {
        // It has already exited.
      }
    }
    if (pid !== undefined) deleteAppendedLogs(pid);
  }

  #result(file: string, started: number, outcome: FileReport | string): FileResult {
    const output = readFileSync(this.#logPath, "utf8");
    truncateSync(this.#logPath);
    const report =
      typeof outcome === "string" ? { ok: false, pass: 0, fail: 1, skip: 0, cpuSeconds: 0, problem: outcome } : outcome;
    return { ...report, file, output, seconds: (performance.now() - started) / 1000 };
  }
}

function within<Value>(seconds: number, work: Promise<Value>): Promise<Value | string> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, seconds * 1000, `timed out after ${seconds} s`);
    work.finally(() => clearTimeout(timer)).then(resolve, reject);
  });
}
