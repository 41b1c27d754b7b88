import { execFile, spawnSync } from "node:child_process";
import { promisify } from "node:util";
import type { Test } from "tap";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { BUILD_MS, WAIT_MS, within } from "../cluster/harness/wait.js";

/** A call's arguments or result, with the protocol's snake_case names. */
export type Fields = Readonly<Record<string, unknown>>;
export type Outcome = { readonly answer: unknown } | { readonly error: Fields };

/** Runs a behaviour's calls with one client. */
export interface Driver {
  /** Runs a call by name. The special call "client" creates the client that later calls use. */
  run(call: string, fields: Fields): Promise<Outcome>;
}

export interface Command {
  readonly program: string;
  readonly parameters: readonly string[];
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
}

export interface Linter extends Command {
  /** The output if the sources are clean; default: none. */
  readonly says?: RegExp;
}

/** The drivers, linters and examples of an installed client. */
export interface Workbench {
  /** Functions that start a driver, by name. Each driver stops when its test ends. */
  readonly drivers: Readonly<Record<string, (t: Test) => Driver>>;
  /** Linters and unit tests, by name. */
  readonly linters: Readonly<Record<string, Linter>>;
  /** The programs in its README. */
  readonly examples: readonly string[];
  /** Returns the command that runs an example. */
  example(source: string): Promise<Command>;
  /** Tests that concern this language only. */
  ownTests?(t: Test, clusters: Clusters): Promise<void>;
}

export interface Clusters {
  /** Three processes that require a key. */
  readonly guarded: LocalCluster;
  /** A single node that requires no API key. */
  readonly open: LocalCluster;
}

export interface Language {
  readonly name: string;
  /** Why it can't be tested on this machine; undefined if it can. */
  missing(): string | undefined;
  /** Installs the client into a folder that is the language's own. @param sources by default, this checkout's */
  install(folder: string, sources?: string): Promise<Workbench>;
}

/** Runs a command and returns its output. If the command fails, rejects with that output in the error. */
export async function outputOf({ program, parameters, cwd, env }: Command, limitMs = BUILD_MS): Promise<string> {
  const options = { cwd, env: { ...process.env, ...env }, encoding: "utf8" as const };
  const line = `${program} ${parameters.join(" ")}`;
  const running = promisify(execFile)(program, parameters, options).catch((error) => {
    throw new Error(`${line}: ${error.stdout ?? ""}${error.stderr ?? ""}`, { cause: error });
  });
  const { stdout, stderr } = await within(`${line} to exit`, running, limitMs);
  return stdout + stderr;
}

/** Whether a shell command exits with 0. */
export function succeeds(line: string): boolean {
  return spawnSync("sh", ["-c", line], { timeout: WAIT_MS }).status === 0;
}

/** The code blocks of one language in a Markdown page. */
export function codeIn(page: string, fence: string): readonly string[] {
  const fenced = page.matchAll(new RegExp(`^\`\`\`${fence}\\n(.*?)^\`\`\`$`, "gms"));
  return [...fenced].map(([, source = ""]) => source);
}

/** The code blocks that are runnable examples, recognized by the address of `npm start`'s cluster. */
export function programsIn(page: string, fence: string): readonly string[] {
  return codeIn(page, fence).filter((source) => source.includes("127.0.0.1:9090"));
}
