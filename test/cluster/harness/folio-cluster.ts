import { type ChildProcess, spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { Test } from "tap";
import { reservePorts } from "../../../cluster/free-ports.js";
import { trustedFetch } from "../../../src/client/rest/fetch.js";
import { localPorts } from "../../../src/tools/cli/launcher/ports.js";
import { until, within } from "./wait.js";

export const cliEntry = fileURLToPath(import.meta.resolve("#folio"));
export const host = "127.0.0.1";
const OFFSET_ATTEMPTS_MAX = 1000;

/** Reserves a port offset with room for this many nodes. */
export async function freeOffset(
  nodes = 3,
  morePorts: (offset: number) => readonly number[] = () => [],
): Promise<number> {
  for (let attempt = 0; attempt < OFFSET_ATTEMPTS_MAX; attempt++) {
    const offset = 10_000 + Math.floor(Math.random() * 12_000);
    const ids = Array.from({ length: nodes }, (_, place) => place + 1);
    const ports = ids.flatMap((id) => Object.values(localPorts(id, offset)));
    if (await reservePorts([...ports, ...morePorts(offset)], host)) return offset;
  }
  throw new Error(`found no free ports for ${nodes} nodes`);
}

export interface Run {
  readonly child: ChildProcess;
  readonly exited: Promise<number | null>;
  output(): string;
  /** Resolves when the output holds the text; rejects if the command ends before. */
  shows(text: string): Promise<void>;
}

/** Runs `folio cluster` with these arguments until the test ends. */
export function folioCluster(t: Test, ...parameters: string[]): Run {
  // The cluster takes the machine's time zone, on which no test should depend.
  const env = { ...process.env, TZ: "UTC" };
  const child = spawn(process.execPath, [cliEntry, "cluster", ...parameters], {
    env,
    stdio: ["ignore", "pipe", "pipe"],
  });
  t.teardown(() => child.kill("SIGTERM"));
  let output = "";
  const collect = (chunk: Buffer): void => {
    output += chunk.toString();
  };
  child.stdout.on("data", collect);
  child.stderr.on("data", collect);
  let hasEnded = false;
  const exited = new Promise<number | null>((resolve) => {
    child.once("close", (code) => {
      hasEnded = true;
      resolve(code);
    });
  });
  const awaiting = (what: string) => () => `folio cluster to ${what}; its output so far:\n${output}`;
  return {
    child,
    get exited() {
      return within(awaiting("exit"), exited);
    },
    output: () => output,
    shows: async (text) => {
      await until(() => hasEnded || output.includes(text), { what: awaiting(`print "${text}"`), pollMs: 5 });
      if (!output.includes(text)) throw new Error(`folio cluster ended: ${output}`);
    },
  };
}

/** Draws one number. @param ca the authority of nodes that use TLS, in PEM */
export async function next(origin: string, prefix: string, ca?: string): Promise<string> {
  const signal = AbortSignal.timeout(15_000);
  const response = await trustedFetch(ca)(`${origin}/api/v1/next/${prefix}`, { signal });
  const { full_number } = (await response.json()) as { readonly full_number: string };
  return full_number;
}
