import { spawn } from "node:child_process";
import { compiler, root } from "./paths.mjs";

/** A failed install or build step, reported without a stack trace. */
export class PrepareError extends Error {}

export function say(text) {
  process.stderr.write(`prepare: ${text}\n`);
}

/**
 * Runs a program with its output on stderr, since stdout belongs to the user's command.
 * @param options those of `spawn`, and `onErrorOutput`, which also gets what the program writes to stderr
 * @returns its exit code or signal
 */
export function run(program, args, { onErrorOutput, ...options } = {}) {
  const child = spawn(program, args, { cwd: root, stdio: ["ignore", 2, onErrorOutput ? "pipe" : 2], ...options });
  child.stderr?.on("data", onErrorOutput).pipe(process.stderr);
  return new Promise((resolve, reject) => {
    child.once("error", (error) => reject(new PrepareError(`${program} could not be run: ${error.message}`)));
    child.once("close", (code, signal) => resolve(code ?? signal));
  });
}

/** Runs the compiler without checking types. @returns whether it succeeded */
export async function emit(...args) {
  // Other parts are built at the same time. One thread and fewer garbage collections take a third of the CPU time.
  const env = { ...process.env, GOGC: "400" };
  return (await run(process.execPath, [compiler, "--noCheck", "--singleThreaded", ...args], { env })) === 0;
}
