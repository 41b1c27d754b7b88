// Runs a build's `folio` once for each message. Starting a process for each command would take ten times as long.
import { pathToFileURL } from "node:url";
import type { Outcome } from "../../tools/cli/harness/in-process.js";

const [, , program = ""] = process.argv;
const written = { stdout: "", stderr: "" };
let runs = 0;

for (const name of ["stdout", "stderr"] as const) {
  process[name].write = (chunk: string | Uint8Array, ...rest: unknown[]) => {
    written[name] += Buffer.from(chunk).toString();
    const done = rest.at(-1);
    if (typeof done === "function") process.nextTick(done);
    return true;
  };
}
// Each run of `folio` adds event listeners, so turn off Node's warning about too many.
for (const emitter of [process, process.stdout, process.stderr]) emitter.setMaxListeners(0);

async function run(words: readonly string[]): Promise<Outcome> {
  Object.assign(written, { stdout: "", stderr: "" });
  process.argv = [process.execPath, program, ...words];
  process.exitCode = 0;
  // A new query string in the URL makes Node evaluate the entry point again, but not the modules that it imports.
  await import(`${pathToFileURL(program).href}?run=${++runs}`);
  return { code: Number(process.exitCode), ...written };
}

process.on("message", (words: readonly string[]) => void run(words).then((outcome) => process.send?.(outcome)));
