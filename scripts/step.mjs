import { spawn } from "node:child_process";
import { compiler, root } from "./paths.mjs";

/** Why the checkout could not be made ready, for a reader. */
export class PrepareError extends Error {}

export function say(text) {
  process.stderr.write(`prepare: ${text}\n`);
}

/** What a program prints goes to stderr: stdout belongs to the command that needed it. @returns its exit code, or the signal that ended it */
export function run(program, parameters, options = {}) {
  const child = spawn(program, parameters, { cwd: root, stdio: ["ignore", 2, 2], ...options });
  return new Promise((resolve, reject) => {
    child.once("error", (error) => reject(new PrepareError(`${program} could not be run: ${error.message}`)));
    child.once("exit", (code, signal) => resolve(code ?? signal));
  });
}

/** Runs the compiler without checking types. @returns whether it succeeded */
export async function emit(...parameters) {
  // Other parts are built at the same time. One thread and fewer garbage collections take a third of the CPU time.
  const env = { ...process.env, GOGC: "400" };
  return (await run(process.execPath, [compiler, "--noCheck", "--singleThreaded", ...parameters], { env })) === 0;
}
