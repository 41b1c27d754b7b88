import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Test } from "tap";
import type { Call } from "../../bench/chaos/history.js";
import type { ChaosReport } from "../../bench/chaos/page.js";
import { until, WAIT_MS, within } from "../cluster/harness/wait.js";
import { temporaryFolder } from "../support/temporary-folder.js";

const MAIN = fileURLToPath(new URL("../../bench/chaos/main.js", import.meta.url));
/** A run waits for each fault's recovery and each final check in turn, and has its own limit for each of them. */
const RUN_MS = 3 * WAIT_MS;

/** Starts the benchmark in `folder`, which also gets its nodes' data. */
export function spawnChaos(t: Test, folder: string, options: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const child = spawn(process.execPath, [MAIN, ...options], {
    cwd: folder,
    env: { ...process.env, ...env, TMPDIR: folder },
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk) => {
      output += chunk;
    });
  }
  const closed = new Promise<{ code: number | null; output: string }>((resolve) => {
    child.once("close", (code) => resolve({ code, output }));
  });
  t.teardown(() => child.kill() && closed);
  return {
    child,
    printed: (text: string) => until(() => output.includes(text), { what: () => `"${text}" in ${output}` }),
    ended: () => within(() => `the chaos run to end after ${output}`, closed, RUN_MS),
  };
}

/** Starts a run with a light load, which writes the files `page`, `json` and `history`. */
export function startChaos(t: Test, options: readonly string[], env?: NodeJS.ProcessEnv, folder = temporaryFolder(t)) {
  const outputs = ["page", "json", "history"].flatMap((name) => [`--${name}`, name]);
  const run = spawnChaos(t, folder, ["--clients", "12", "--rate", "100", ...options, ...outputs], env);
  const read = (name: string) => readFileSync(join(folder, name), "utf8");
  const results = async () => {
    const { code, output } = await run.ended();
    if (!output.includes("page: ")) throw new Error(`the run ended with ${code} and no report: ${output}`);
    const lines = read("history").trim().split("\n");
    const calls = lines.map((text) => JSON.parse(text) as Call);
    const report = JSON.parse(read("json")) as ChaosReport;
    const checks = Object.fromEntries(report.systems[0]?.checks.map(({ rule, result }) => [rule, result]) ?? []);
    return { code, output, calls, page: read("page"), report, checks, folder };
  };
  return { ...run, results };
}
