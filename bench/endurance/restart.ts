import { readFileSync, statSync } from "node:fs";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { getNext } from "../drivers/grpc-frame.js";
import { processorSeconds } from "../lib/processor-time.js";
import { callAtRandom } from "../load/random-arrivals.js";
import { fill } from "./fill.js";
import { largest, median } from "./pauses.js";
import { agreedLeader, getJson, type StatusBody, statusOf } from "./rest-calls.js";
import type { Findings, Scenario, Table } from "./scenario.js";

const READY_TARGET_MS = 3000;
const PREFIX = "SG";
const FIRST_DRAWS = { ratePerSecond: 20, seconds: 2 };

interface Restart {
  readonly role: "leader" | "follower";
  readonly signal: "SIGTERM" | "SIGKILL";
  /** From the spawn until the node listens, by when it has opened, verified and read its data. */
  readonly listensMs: number;
  /** From the spawn until /ready answers 200. */
  readonly readyMs: number;
  /** The CPU time of the start, which a busy machine distorts less. */
  readonly processorMs: number;
  /** The longest of the draws at this node right after it is ready. */
  readonly longestDrawMs: number;
}

/**
 * The time of the node's "listens" log line, in ms since the epoch. @param from the offset at which to search the log
 */
function listenedAt(logPath: string, from: number): number {
  for (const line of readFileSync(logPath).subarray(from).toString("utf8").split("\n")) {
    if (!line.includes('"folio node listens"')) continue;
    return Date.parse((JSON.parse(line) as { readonly time: string }).time);
  }
  return Number.NaN;
}

function processorMsOf(pid: number | undefined): number {
  return pid === undefined ? Number.NaN : processorSeconds([pid]) * 1000;
}

async function restartOne(
  cluster: LocalCluster,
  what: Pick<Restart, "role" | "signal">,
  faults: string[],
): Promise<Restart> {
  const leader = await agreedLeader(cluster);
  const id = what.role === "leader" ? leader : (cluster.ids.find((other) => other !== leader) ?? leader);
  const before = await statusOf(cluster, leader, PREFIX);
  await cluster.kill(id, what.signal);
  const logLength = statSync(cluster.logPath(id)).size;
  const [startedAt, started] = [Date.now(), performance.now()];
  await cluster.restart(id);
  const readyMs = performance.now() - started;
  const processorMs = processorMsOf(cluster.pid(id));
  const { hostname: host, port } = new URL(`http://${cluster.grpc(id)}`);
  const draws = await callAtRandom({ host, port: Number(port) }, getNext("FIRST"), FIRST_DRAWS);
  if (draws.failed > 0) faults.push(`${draws.failed} draws failed at node ${id} after it was ready`);
  for (const consistency of ["local", "linearizable"]) {
    const url = `${cluster.rest(id)}/api/v1/status/${PREFIX}?consistency=${consistency}`;
    const after = await getJson<StatusBody>(url);
    if (after.total_generated === before.total_generated && after.current_counter === before.current_counter) continue;
    faults.push(
      `after ${what.signal} node ${id} says ${JSON.stringify(after)} (${consistency}), not ${JSON.stringify(before)}`,
    );
  }
  const listensMs = listenedAt(cluster.logPath(id), logLength) - startedAt;
  return { ...what, listensMs, readyMs, processorMs, longestDrawMs: draws.latencyMs.max };
}

/** Starts an empty one-node cluster, to measure the share of Node.js and module loading. */
async function emptyStart(startCluster: (shape: { nodes: number }) => Promise<LocalCluster>) {
  const cluster = await startCluster({ nodes: 1 });
  const starts: Pick<Restart, "readyMs" | "processorMs">[] = [];
  for (let round = 0; round < 3; round++) {
    await cluster.kill(1, "SIGTERM");
    const started = performance.now();
    await cluster.restart(1);
    starts.push({ readyMs: performance.now() - started, processorMs: processorMsOf(cluster.pid(1)) });
  }
  await cluster.stop();
  const readyMs = median(starts.map((start) => start.readyMs));
  return { readyMs, processorMs: median(starts.map((start) => start.processorMs)) };
}

function tableOf(restarts: readonly Restart[], title: string): Table {
  const kinds = [...new Set(restarts.map(({ role, signal }) => `${role}, ${signal}`))];
  return {
    title,
    head: [
      "restarted",
      "times",
      "listens ms, median",
      "ready ms, median",
      "ready ms, max",
      "CPU ms, median",
      "longest draw ms, median",
    ],
    rows: kinds.map((kind) => {
      const own = restarts.filter(({ role, signal }) => `${role}, ${signal}` === kind);
      const listens = median(own.map(({ listensMs }) => listensMs));
      const ready = own.map(({ readyMs }) => readyMs);
      const processor = median(own.map(({ processorMs }) => processorMs));
      const [middle, slowest] = [median(ready), largest(ready)];
      const draw = median(own.map(({ longestDrawMs }) => longestDrawMs));
      return [kind, own.length, ...[listens, middle, slowest, processor, draw].map((value) => value.toFixed(0))];
    }),
  };
}

export const restart: Scenario = {
  name: "restart",
  about: "nodes that hold a million numbers, drawn singly, are stopped and killed: how soon they serve again",
  defaults: { draws: 1_000_000, rounds: 3 },
  async run({ parameters, say, cluster: startCluster }): Promise<Findings> {
    const empty = await emptyStart(startCluster);
    const cluster = await startCluster({ nodes: 3 });
    const filled = await fill(cluster, PREFIX, parameters.draws, say);
    const faults = [...filled.faults];
    const restarts: Restart[] = [];
    for (let round = 0; round < parameters.rounds; round++) {
      for (const role of ["follower", "leader"] as const) {
        for (const signal of ["SIGTERM", "SIGKILL"] as const) {
          await Promise.all(cluster.ids.map((id) => cluster.ready(id)));
          const done = await restartOne(cluster, { role, signal }, faults);
          restarts.push(done);
          say(`${role} after ${signal}: ready in ${done.readyMs.toFixed(0)} ms`);
        }
      }
    }
    const slowest = largest(restarts.map(({ readyMs }) => readyMs));
    const title =
      `${filled.total} numbers in ${filled.entries} entries, drawn in ${filled.seconds.toFixed(0)} s; ` +
      `a node that holds nothing is ready in ${empty.readyMs.toFixed(0)} ms, ${empty.processorMs} ms of processor`;
    const miss = `the slowest restart took ${slowest.toFixed(0)} ms, not ${READY_TARGET_MS}`;
    return { tables: [tableOf(restarts, title)], faults, misses: slowest < READY_TARGET_MS ? [] : [miss] };
  },
};
