import { ok } from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { readFileSync } from "node:fs";
import { Readable } from "node:stream";
import { ARCHIVE_LIMITS } from "../../../../src/server/recovery/archive/limits.js";
import { outcomesOf } from "../../../../src/tools/cli/base/define-command.js";
import { folioProgram, runFolio } from "../../../../src/tools/cli/commands.js";
import { GENERAL_CODES } from "../../../../src/tools/cli/exit-codes.js";
import { within } from "../../../cluster/harness/wait.js";
import { commandsBelow, fullName } from "./command-tree.js";

export interface Outcome {
  /**
   * The exit code: 2 = invalid input or not confirmed, 3 = not found, 4 = a conflict or a failed check, 5 = access
   * denied, 6 = not executed, 7 = outcome unknown. src/tools/cli/exit-codes.ts has the details.
   */
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

interface Written {
  readonly stdout: string[];
  readonly stderr: string[];
}

const packagePath = new URL("../../../../../package.json", import.meta.url);
const { version } = JSON.parse(readFileSync(packagePath, "utf8")) as { readonly version: string };

// A restore still reads its archive twice, but doesn't wait in between. two-clusters.slow.test.ts tests the real wait.
ARCHIVE_LIMITS.growthWatchMs = 0;

const running = new AsyncLocalStorage<Written>();
let isCapturing = false;
let last: Promise<unknown> = Promise.resolve();

/**
 * Runs `folio` in this process, because starting a new one would take most of a command's time. Only the command's own
 * output is captured, so the test's TAP output still reaches stdout. Commands run one at a time, because they share
 * `process.env` and `process.exitCode`. It rejects if the command's help omits the exit code.
 * @param env replaces the whole environment
 * @param typed the user's input at a fake terminal; omit it to run without a terminal
 */
export function runHere(
  parameters: readonly string[],
  env: NodeJS.ProcessEnv = process.env,
  typed?: string,
): Promise<Outcome> {
  const outcome = last.then(() => run(parameters, env, typed));
  last = outcome.catch(() => undefined);
  return outcome;
}

async function run(parameters: readonly string[], env: NodeJS.ProcessEnv, typed: string | undefined): Promise<Outcome> {
  captureOutput();
  const written: Written = { stdout: [], stderr: [] };
  const { env: own, exitCode: ownCode } = process;
  process.env = env;
  process.exitCode = undefined;
  const undo = typed === undefined ? [] : openTerminal(typed);
  try {
    const returned = await within(
      `folio ${parameters.join(" ")} to finish`,
      running.run(written, () => runFolio(version, parameters)),
    );
    const code = returned === 0 ? Number(process.exitCode ?? 0) : returned;
    ok(await isDocumented(parameters, code), `the help of folio ${parameters.join(" ")} omits exit code ${code}`);
    return { code, stdout: written.stdout.join(""), stderr: written.stderr.join("") };
  } finally {
    for (const restore of undo) restore();
    process.env = own;
    process.exitCode = ownCode;
  }
}

/** Whether the command's help lists the exit code. A group such as `keys` runs its `list` command by default. */
async function isDocumented([first = "", second = ""]: readonly string[], code: number): Promise<boolean> {
  const commands = commandsBelow(await folioProgram(version, [first]));
  const codes = new Map(commands.map((command) => [fullName(command), outcomesOf(command)?.exitCodes]));
  return code in (codes.get(`${first} ${second}`) ?? codes.get(first) ?? codes.get(`${first} list`) ?? GENERAL_CODES);
}

/** Fakes a terminal. @returns functions that restore the process's streams */
function openTerminal(typed: string): readonly (() => void)[] {
  const replaced = [
    [process, "stdin", Object.assign(Readable.from([Buffer.from(typed)]), { isTTY: true })],
    [process.stdout, "isTTY", true],
    [process.stdout, "columns", 120],
  ] as const;
  return replaced.map(([owner, name, value]) => {
    const before = Object.getOwnPropertyDescriptor(owner, name);
    Object.defineProperty(owner, name, { value, configurable: true });
    return () =>
      before === undefined ? Reflect.deleteProperty(owner, name) : Object.defineProperty(owner, name, before);
  });
}

/** Redirects each command's output into its outcome. */
function captureOutput(): void {
  if (isCapturing) return;
  isCapturing = true;
  for (const name of ["stdout", "stderr"] as const) {
    const stream = process[name];
    const write = stream.write.bind(stream) as (...parameters: unknown[]) => boolean;
    stream.write = (chunk: string | Uint8Array, ...rest: unknown[]) => {
      const written = running.getStore();
      if (written === undefined) return write(chunk, ...rest);
      written[name].push(typeof chunk === "string" ? chunk : Buffer.from(chunk).toString());
      const done = rest.findLast((each) => typeof each === "function");
      if (done !== undefined) process.nextTick(done as () => void);
      return true;
    };
  }
}

/** Splits a command line at spaces. Pass an array if a word contains one. */
export function wordsOf(line: string | readonly string[]): readonly string[] {
  return typeof line === "string" ? line.split(" ") : line;
}

/** A command's environment, without the developer's own FOLIO_SERVER and FOLIO_API_KEY. */
export function commandEnvironment(env: Readonly<Record<string, string>>): NodeJS.ProcessEnv {
  const { FOLIO_SERVER: _server, FOLIO_API_KEY: _key, ...inherited } = process.env;
  return { ...inherited, ...env };
}
