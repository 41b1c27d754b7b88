import { spawn } from "node:child_process";
import { once } from "node:events";

/**
 * Runs this program again with the same arguments, for settings that a process can only get at its start.
 * @param env additional environment variables
 * @param within a wrapper such as unshare(1), with its arguments
 * @returns the exit code
 */
export async function runAgain(env: NodeJS.ProcessEnv, within: readonly string[] = []): Promise<number> {
  const [program = "", ...parameters] = [...within, process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const child = spawn(program, parameters, { stdio: "inherit", env: { ...process.env, ...env } });
  // A signal ends this process immediately, so end the child too.
  process.once("exit", () => child.kill());
  const [code] = (await once(child, "exit")) as [number | null];
  return code ?? 1;
}
