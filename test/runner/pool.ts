import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CoreGate } from "./core-gate.js";
import { type FileResult, WorkerProcess } from "./worker-process.js";

export interface PoolOptions {
  /** The most files that run at the same time. */
  readonly jobs: number;
  /** For each file. */
  readonly timeoutSeconds: number;
  readonly env: NodeJS.ProcessEnv;
  readonly onResult: (result: FileResult) => void;
}

const EXIT_SECONDS_MAX = 60;
/** This file repeats the client's tests, and the client prints each warning only once in a process. */
const OWN_WORKER = /released[\\/]client-tests\./;

/** Runs the files in the given order: each worker takes the next one that is left. */
export async function runFiles(files: readonly string[], options: PoolOptions): Promise<void> {
  const { jobs, timeoutSeconds, env, onResult } = options;
  const waiting = [...files];
  const workers = new Set<WorkerProcess>();
  const logs = mkdtempSync(join(tmpdir(), "folio-tests-"));
  const gate = new CoreGate();
  let forked = 0;

  async function job(): Promise<void> {
    let worker: WorkerProcess | undefined;

    function killWorker(): void {
      if (worker === undefined) return;
      worker.kill();
      workers.delete(worker);
      worker = undefined;
    }

    async function finishWorker(): Promise<void> {
      const failure = await worker?.finish(Math.min(timeoutSeconds, EXIT_SECONDS_MAX));
      if (failure !== undefined) onResult(failure);
      killWorker();
    }

    async function runNextFile(): Promise<void> {
      const file = waiting.shift();
      if (file === undefined) return;
      if (OWN_WORKER.test(file)) await finishWorker();
      worker ??= new WorkerProcess(join(logs, `${++forked}.tap`), env);
      workers.add(worker);
      const result = await worker.run(file, timeoutSeconds);
      onResult(result);
      // A test that stopped halfway may have left anything behind.
      if (!result.ok) killWorker();
      if (OWN_WORKER.test(file)) await finishWorker();
    }

    while (waiting.length > 0) await gate.run(runNextFile);
    await finishWorker();
  }

  function cleanUp(): void {
    for (const worker of workers) worker.kill();
    rmSync(logs, { recursive: true, force: true, maxRetries: 3 });
  }

  process.once("exit", cleanUp);
  await Promise.all(Array.from({ length: jobs }, job));
  process.off("exit", cleanUp);
  cleanUp();
}
