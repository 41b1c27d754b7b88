import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { Test } from "tap";
import { BUILD_MS, once, until, within } from "../cluster/harness/wait.js";
import { commandBlocksOf, root } from "../docs/page.js";

const PAGE = "docs/operations/containers.md";
const QUESTION = "[y/N]";
export const ADMIN_KEY = "an-administrators-key";
export const CLIENT_KEY = "a-clients-key";

/** The commands of a section of the deployment page, in its blocks and tables. */
export class PageCommands {
  readonly #all: readonly string[];
  readonly #used = new Set<string>();

  constructor(heading: string) {
    const sections = readFileSync(join(root, PAGE), "utf8").split("\n## ");
    const section = sections.find((one) => one.startsWith(`${heading}\n`)) ?? "";
    const inBlocks = commandBlocksOf(PAGE).flatMap((block) => block.map(({ line }) => line));
    const rows = section.split("\n").filter((line) => line.startsWith("|"));
    const inTables = rows.flatMap((row) => [...row.matchAll(/`([^`]+)`/g)].map(([, command = ""]) => command));
    this.#all = [...new Set([...inBlocks.filter((line) => section.includes(`\n${line}\n`)), ...inTables])];
  }

  /** The one command that matches. */
  find(pattern: RegExp): string {
    const [found, ...others] = this.#all.filter((command) => pattern.test(command));
    if (found === undefined || others.length > 0) throw new Error(`${PAGE} must have one command like ${pattern}`);
    this.#used.add(found);
    return found;
  }

  get unused(): readonly string[] {
    return this.#all.filter((command) => !this.#used.has(command));
  }
}

/** A shell in a folder. */
export class Terminal {
  readonly #t: Test;
  readonly #folder: string;
  readonly #preamble: string;

  /** @param preamble runs before each command */
  constructor(t: Test, folder: string, preamble = "") {
    this.#t = t;
    this.#folder = folder;
    this.#preamble = preamble;
  }

  /** Runs a command that may fail. */
  async attempt(line: string, input = ""): Promise<{ readonly code: number; readonly output: string }> {
    const child = spawn("sh", ["-c", `exec 2>&1\n${this.#preamble}\n${line}`], { cwd: this.#folder });
    // A command that doesn't read closes the pipe.
    child.stdin.on("error", () => undefined).end(input);
    const exited = new Promise<number>((resolve, reject) => child.once("exit", resolve).once("error", reject));
    const [output, code] = await within(`${line} to exit`, Promise.all([text(child.stdout), exited]), BUILD_MS);
    return { code, output: output.trim() };
  }

  /** Runs a command in a pseudo-terminal, and answers "yes" once it asks. */
  async confirm(line: string): Promise<{ readonly code: number; readonly output: string }> {
    const parameters = ["--quiet", "--return", "--command", `${this.#preamble}\n${line}`, "/dev/null"];
    const child = spawn("script", parameters, { cwd: this.#folder, env: { ...process.env, SHELL: "/bin/sh" } });
    let output = "";
    child.stdout.on("data", (chunk) => {
      const hadAsked = output.includes(QUESTION);
      output += chunk;
      if (!hadAsked && output.includes(QUESTION)) child.stdin.write("yes\n");
    });
    const [code] = await once(child, "close").catch((error: Error) => {
      child.kill("SIGKILL");
      throw new Error(`${line} hasn't exited:\n${output}`, { cause: error });
    });
    return { code, output };
  }

  /** @throws Error if the command fails, because later steps depend on it */
  async read(line: string, input = ""): Promise<string> {
    const { code, output } = await this.attempt(line, input);
    if (code !== 0) throw new Error(`${line} exited with ${code}:\n${output}`);
    return output;
  }

  /** Like `read`, and counts as an assertion. */
  async type(line: string, input = ""): Promise<string> {
    const started = Date.now();
    const output = await this.read(line, input);
    this.#t.pass(`${line} (${Math.round((Date.now() - started) / 1000)} s)`);
    return output;
  }
}

/** Waits until `holds` is true. Polls only once a second, because each check may start a program. */
export function eventually(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  return until(holds, { what: `this condition: ${what}`, limitMs: 300_000, pollMs: 1000 });
}

interface Members {
  readonly leader_id: number;
  readonly time_zone: string;
  readonly nodes: readonly { readonly id: number; readonly kind: string; readonly reachable: boolean }[];
}

/** Parses the output of `folio members`. A voter that doesn't respond is listed as "down". */
export function parseMembers(json: string) {
  const members = JSON.parse(json) as Members;
  const voters = members.nodes.filter(({ kind }) => kind === "voter");
  return { ...members, voters: voters.map(({ id, reachable }) => (reachable ? id : "down")).sort() };
}
