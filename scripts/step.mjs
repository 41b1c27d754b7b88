import { spawn } from "node:child_process";
import { root } from "./paths.mjs";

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

/** Runs a script with this Node. @throws PrepareError with the text that says what is not there now, if it fails */
export async function runScript(failure, script, ...parameters) {
  const outcome = await run(process.execPath, [script, ...parameters]);
  if (outcome !== 0) throw new PrepareError(failure);
}
