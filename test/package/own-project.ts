import { type ChildProcess, spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { delimiter, dirname, join } from "node:path";
import type { Test } from "tap";
import { outputOf } from "../clients/language.js";
import { freeOffset } from "../cluster/harness/folio-cluster.js";
import { once, within } from "../cluster/harness/wait.js";

/** The commands that a page shows for a user's own project, and the program that they run. */
export interface Guide {
  readonly install: string;
  readonly cluster: string;
  readonly run: string;
  readonly program: string;
}

/**
 * The environment variables that npm and tap set for Folio's checkout. npm would apply them to the test project too.
 */
const aboutCheckout =
  /^(npm_(lifecycle|package|command|config_(local_prefix|omit_|loglevel))|INIT_CWD|NODE_OPTIONS|TAP)/i;

function cleanEnvironment(): NodeJS.ProcessEnv {
  const all = Object.entries(process.env);
  return Object.fromEntries(all.map(([name, value]) => [name, aboutCheckout.test(name) ? undefined : value]));
}

/**
 * A user's project, in which the guide's commands run as written, except for where Folio is installed from and its
 * ports.
 */
export class OwnProject {
  readonly folder: string;
  readonly #guide: Guide;
  readonly #env: NodeJS.ProcessEnv;

  /** @param node the Node.js program that the commands find first */
  constructor(folder: string, guide: Guide, node = process.execPath) {
    this.folder = folder;
    this.#guide = guide;
    const env = cleanEnvironment();
    this.#env = { ...env, PATH: [dirname(node), env["PATH"]].join(delimiter) };
  }

  /** @param source a git URL or a tarball */
  async install(source: string): Promise<void> {
    await this.output(this.#guide.install.replace("folio-numbers", source));
  }

  /** Runs a command. @returns its stdout and stderr */
  output(command: string): Promise<string> {
    return outputOf({ program: "sh", parameters: ["-c", command], cwd: this.folder, env: this.#env });
  }

  /** Runs a command until the test ends. @returns its output up to `shows` */
  async started(t: Test, command: string, shows: RegExp): Promise<string> {
    const child = spawn("sh", ["-c", `exec ${command}`], {
      cwd: this.folder,
      env: this.#env,
      stdio: ["ignore", "pipe", "pipe"],
      // Like a terminal, so that Ctrl-C reaches npx and its child.
      detached: true,
    });
    t.teardown(() => interrupted(child));
    return shows.exec(await shown(child, shows))?.[0] ?? "";
  }

  /** Runs the guide's cluster until the test ends, and its program. @returns the output of both, and the ports' offset */
  async firstNumber(t: Test): Promise<{ readonly cluster: string; readonly number: string; readonly offset: number }> {
    const offset = await freeOffset();
    const cluster = await this.started(t, `${this.#guide.cluster} --port-offset ${offset}`, /^.*Try:/s);
    const program = this.#guide.program.replace(
      /127\.0\.0\.1:(\d+)/g,
      (_, port) => `127.0.0.1:${Number(port) + offset}`,
    );
    await writeFile(join(this.folder, "first.mts"), program);
    return { cluster, number: await this.output(this.#guide.run), offset };
  }
}

async function interrupted(child: ChildProcess): Promise<void> {
  if (child.pid === undefined || child.exitCode !== null) return;
  const closed = once(child, "close");
  process.kill(-child.pid, "SIGINT");
  await closed;
}

/** Collects a process's output until it matches. Rejects if the process ends first. */
function shown(child: ChildProcess, text: RegExp): Promise<string> {
  let output = "";
  const matched = new Promise<string>((resolve, reject) => {
    const collect = (chunk: Buffer): void => {
      output += chunk.toString();
      if (text.test(output)) resolve(output);
    };
    child.stdout?.on("data", collect);
    child.stderr?.on("data", collect);
    child.once("error", reject);
    child.once("close", () => reject(new Error(`it ended: ${output}`)));
  });
  return within(() => `output like ${text}; so far:\n${output}`, matched);
}
