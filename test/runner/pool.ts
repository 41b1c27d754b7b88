import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type FileResult, WorkerProcess } from "./worker-process.js";

export interface PoolOptions {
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

  /** A worker is replaced after a failure: a test that stopped halfway may have left anything behind. */
  async function useUntilFailure(worker: WorkerProcess): Promise<void> {
    for (let file = waiting.shift(); file !== undefined; file = waiting.shift()) {
      const result = await worker.run(file, timeoutSeconds);
      onResult(result);
      if (!result.ok) return;
      if (OWN_WORKER.test(file) || OWN_WORKER.test(waiting[0] ?? "")) break;
    }
    const failure = await worker.finish(Math.min(timeoutSeconds, EXIT_SECONDS_MAX));
    if (failure !== undefined) onResult(failure);
  }

  async function job(): Promise<void> {
    while (waiting.length > 0) {
      const worker = new WorkerProcess(join(logs, `${waiting.length}.tap`), env);
      workers.add(worker);
      await useUntilFailure(worker);
      worker.kill();
      workers.delete(worker);
    }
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
