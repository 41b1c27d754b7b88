import { type SpawnOptions, spawn, spawnSync } from "node:child_process";
import { text } from "node:stream/consumers";

const versionTimeoutMs = 5000;

/** Whether a program can be started with `--version`. */
export function isInstalled(program: string): boolean {
  return spawnSync(program, ["--version"], { timeout: versionTimeoutMs }).error === undefined;
}

/** Runs a program until it exits. @returns its stdout; @throws Error with its stderr */
export async function runProgram(
  program: string,
  parameters: readonly string[],
  timeoutMs: number,
  options: Pick<SpawnOptions, "cwd" | "env" | "signal" | "killSignal"> = {},
): Promise<string> {
  const child = spawn(program, parameters, { ...options, stdio: ["ignore", "pipe", "pipe"], timeout: timeoutMs });
  const ended = new Promise<number | NodeJS.Signals | null>((resolve, reject) => {
    child.once("error", reject);
    child.once("close", (code, signal) => resolve(code ?? signal));
  });
  const [output, complaints, status] = await Promise.all([text(child.stdout), text(child.stderr), ended]);
  if (status !== 0) throw new Error(`${program} ended with ${status}: ${complaints}${output}`);
  return output;
}
