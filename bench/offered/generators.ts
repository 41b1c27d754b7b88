import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { buildGoProgram, type GoSystem } from "../drivers/go-load.js";
import { UsageError } from "../lib/usage.js";
import type { Draw, Plan } from "./plan.js";

/** The three client libraries, and single calls without retries. */
export const INTERFACES = ["typescript", "go", "python", "rest", "grpc"] as const;
export type Interface = (typeof INTERFACES)[number];

/** A program that runs a Plan. */
export interface Generator {
  readonly command: readonly [program: string, ...parameters: string[]];
  /** Which addresses its plan needs. */
  readonly calls: "all nodes" | "the leader's gRPC" | "the leader's REST";
}

const GRACE_MS = 60_000;
/** Thousands of draws stay in flight for seconds, and in a small young generation V8 would keep copying them. */
const YOUNG_GENERATION = ["--min-semi-space-size=64", "--max-semi-space-size=64"];

function pathOf(relative: string): string {
  return fileURLToPath(new URL(relative, import.meta.url));
}

/** Debian's Python comes first, because another one on the PATH doesn't see Debian's packages. */
export function pythonWithGrpc(): string | undefined {
  const hasGrpc = (program: string) =>
    spawnSync(program, ["-c", "import grpc.aio, google.protobuf"], { timeout: GRACE_MS }).status === 0;
  return ["/usr/bin/python3", "python3"].find(hasGrpc);
}

/** etcd is called through its Go client for "go", and otherwise over unary gRPC. @throws UsageError */
export async function prepareGenerator(system: GoSystem, through: Interface): Promise<Generator> {
  const inNode = (caller: string) => [process.execPath, ...YOUNG_GENERATION, pathOf("generator.js"), caller] as const;
  if (through === "go") {
    const program = await buildGoProgram(system).catch((error: Error) => {
      throw new UsageError(`--through go can't build the client of ${system}: ${error.message}`);
    });
    return { command: [program, "-plan"], calls: "all nodes" };
  }
  if (system === "etcd") return { command: inNode("etcd"), calls: "the leader's gRPC" };
  if (through === "python") {
    const python = pythonWithGrpc();
    if (python === undefined) throw new UsageError("--through python needs Python with grpcio and protobuf");
    return { command: [python, "-B", pathOf("../../../bench/python/generator.py")], calls: "all nodes" };
  }
  const calls = { typescript: "all nodes", grpc: "the leader's gRPC", rest: "the leader's REST" } as const;
  return { command: inNode(through), calls: calls[through] };
}

/** @param onStart called when the generator's clock starts */
export async function generate({ command }: Generator, plan: Plan, onStart?: () => void): Promise<Draw[]> {
  const [program, ...parameters] = command;
  const timeout = Math.ceil(plan.loopMs + (plan.arrivalsMs.at(-1) ?? 0) + plan.deadlineMs + GRACE_MS);
  // Linux's scheduler shares the CPU equally between sessions. `detached` gives the generator its own, like each
  // node.
  const child = spawn(program, parameters, { detached: true, timeout, killSignal: "SIGKILL" });
  const kill = () => child.kill("SIGKILL");
  process.on("exit", kill);
  const output: Buffer[] = [];
  child.stdout.on("data", (chunk: Buffer) => {
    if (output.push(chunk) === 1) onStart?.();
  });
  // If the generator fails before it has read the plan, its exit status and stderr say why.
  child.stdin.on("error", () => undefined).end(JSON.stringify(plan));
  const [[code, signal], complaints] = await Promise.all([once(child, "close"), text(child.stderr)]).finally(() =>
    process.off("exit", kill),
  );
  if (code !== 0) throw new Error(`the load generator ended with ${code ?? signal}: ${complaints}`);
  return JSON.parse(Buffer.concat(output).toString()) as Draw[];
}
