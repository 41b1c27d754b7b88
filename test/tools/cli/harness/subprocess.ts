import { execFile } from "node:child_process";
import { cliEntry } from "../../../cluster/harness/folio-cluster.js";
import { within } from "../../../cluster/harness/wait.js";
import { commandEnvironment, type Outcome, wordsOf } from "./in-process.js";

interface ProcessOptions {
  readonly cwd?: string;
  /** The whole standard input. */
  readonly input?: string | Uint8Array;
  /** Shell commands that set the process up, such as `ulimit`. They need `sh`, which Windows lacks. */
  readonly before?: string;
  /** The pipes whose reader leaves before the command writes anything. */
  readonly closed?: readonly ("stdout" | "stderr")[];
}

/**
 * Runs the built `folio` in a child process, and waits for it to exit. Use it for commands that start a node or must
 * run concurrently, and to test the working directory, stdin or resource limits.
 */
export function folioProcess(
  line: string | readonly string[],
  env: Readonly<Record<string, string>> = {},
  { cwd, input, before, closed = [] }: ProcessOptions = {},
): Promise<Outcome> {
  return within(
    `folio ${wordsOf(line).join(" ")} to exit`,
    new Promise((resolve) => {
      const shell = before === undefined ? [] : ["sh", "-c", `${before}; exec "$@"`, "sh"];
      const [program = "", ...words] = [...shell, process.execPath, cliEntry, ...wordsOf(line)];
      const child = execFile(program, words, { cwd, env: commandEnvironment(env) }, (error, stdout, stderr) => {
        resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr });
      });
      for (const pipe of closed) child[pipe]?.destroy();
      if (input !== undefined) child.stdin?.end(input);
    }),
  );
}
