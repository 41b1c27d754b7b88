import { freePorts } from "../../cluster/free-ports.js";
import type { LoadOutcome } from "../drivers/load.js";
import { isInstalled, runProgram } from "../lib/child.js";
import type { OtherSystem, RunningSystem } from "./other-system.js";
import { ServerProcess } from "./server-process.js";

const HOST = "127.0.0.1";
const GRACE_MS = 60_000;
/** redis-benchmark takes a count instead of a duration, so a trial of this many requests estimates the count. */
const TRIAL_REQUESTS = 2000;

/** Parses the output of `redis-benchmark --csv` for one command. */
export function parseRedisBenchmark(output: string, requests: number): LoadOutcome {
  const [, row = ""] = output.trim().split("\n");
  const [rate, , , p50, p95, p99, max] = row
    .split(",")
    .slice(-7)
    .map((field) => Number(field.replaceAll('"', "")));
  if (!rate || p50 === undefined || p95 === undefined || p99 === undefined || max === undefined) {
    throw new Error(`redis-benchmark printed no result: ${output}`);
  }
  // redis-benchmark waits for its last response, so nothing is in flight at the end.
  return {
    acknowledged: requests,
    failed: 0,
    unknownMax: 0,
    seconds: requests / rate,
    latencyMs: { p50, p95, p99, max },
  };
}

class RedisServer implements RunningSystem {
  readonly #server: ServerProcess;
  readonly #port: number;

  constructor(server: ServerProcess, port: number) {
    this.#server = server;
    this.#port = port;
  }

  get pids(): readonly number[] {
    return [this.#server.pid];
  }

  async #run(counter: string, inFlight: number, requests: number): Promise<LoadOutcome> {
    const at = ["-h", HOST, "-p", String(this.#port), "-c", String(inFlight), "-n", String(requests)];
    const output = await runProgram("redis-benchmark", [...at, "--csv", "--precision", "3", "incr", counter], GRACE_MS);
    return parseRedisBenchmark(output, requests);
  }

  async draw(counter: string, inFlight: number, seconds: number): Promise<LoadOutcome> {
    const trial = await this.#run(`${counter}-TRIAL`, inFlight, TRIAL_REQUESTS);
    return this.#run(counter, inFlight, Math.max(inFlight, Math.round((trial.acknowledged / trial.seconds) * seconds)));
  }

  async count(counter: string): Promise<number> {
    return Number(await runProgram("redis-cli", ["-h", HOST, "-p", String(this.#port), "get", counter], GRACE_MS));
  }

  stop(): Promise<void> {
    return this.#server.stop("SIGKILL");
  }
}

export const redis: OtherSystem = {
  name: "Redis",
  guarantee: "on one disk, by INCR with appendfsync always; a call whose answer is lost takes a number that nobody has",
  isInstalled: () => ["redis-server", "redis-benchmark", "redis-cli"].every(isInstalled),
  async start(folder) {
    const port = (await freePorts(1, HOST))(1).rest;
    const durable = ["--appendonly", "yes", "--appendfsync", "always", "--save", ""];
    const server = new ServerProcess("redis-server", [
      "--bind",
      HOST,
      "--port",
      String(port),
      "--dir",
      folder,
      ...durable,
    ]);
    await server.waitUntil(async () => {
      const answer = await runProgram("redis-cli", ["-h", HOST, "-p", String(port), "ping"], GRACE_MS);
      return answer.startsWith("PONG");
    });
    return new RedisServer(server, port);
  },
};
