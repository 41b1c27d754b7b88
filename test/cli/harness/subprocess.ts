import { execFile } from "node:child_process";
import { cliEntry } from "../../cluster/harness/folio-cluster.js";
import { within } from "../../cluster/harness/wait.js";
import { commandEnvironment, type Outcome, wordsOf } from "./in-process.js";

/**
 * Runs the built `folio` to its end in a process of its own: for commands that run a node, that other commands run beside, and for tests
 * of what a process has, such as its working directory and its limits.
 * @param before what the shell that becomes it does first
 */
export function folioProcess(
  line: string | readonly string[],
  env: Readonly<Record<string, string>> = {},
  before = ":",
): Promise<Outcome> {
  return within(
    `folio ${wordsOf(line).join(" ")} to exit`,
    new Promise((resolve) => {
      const words = ["-c", `${before}; exec "$@"`, "sh", process.execPath, cliEntry, ...wordsOf(line)];
      execFile("sh", words, { env: commandEnvironment(env) }, (error, stdout, stderr) => {
        resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr });
      });
    }),
  );
}
