import { Agent } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { httpCall } from "../../../bench/chaos/http-call.js";
import type { DrawAttempt } from "../../../bench/history/history.js";
import { judge } from "../../../bench/history/judge.js";
import type { LocalCluster } from "../../../src/tools/cli/launcher/launcher.js";
import { within } from "./wait.js";

/** Longer than a node's deadline. */
const TIMEOUT_MS = 30_000;
/**
 * The pause between a response and the next request. Without it, clients would keep both cores busy and slow everything
 * else down, and would spin on a node that is down.
 */
export const THINK_MS = 50;

/** One draw as its client saw it; times in ms of one monotonic clock. */
export interface Attempt {
  readonly node: number;
  readonly invokedAt: number;
  readonly returnedAt: number;
  /** The number drawn; undefined if the call failed. */
  readonly counter: number | undefined;
  /** The HTTP status, or the connection's error. */
  readonly outcome: number | string;
}

export interface Load {
  readonly attempts: readonly Attempt[];
  /** The number of successful draws so far. */
  readonly drawn: number;
  /** Resolves when all clients have ended. */
  readonly ended: Promise<void>;
  stop(): void;
}

/** Starts closed-loop clients that draw single numbers from one sequence, spread over the nodes. They never retry. */
export function startLoad(
  cluster: LocalCluster,
  options: {
    readonly prefix: string;
    readonly clients: number;
    readonly nodes: readonly number[];
    readonly draws: number;
    /** The pause after each response; default THINK_MS. */
    readonly thinkMs?: number;
  },
): Load {
  const attempts: Attempt[] = [];
  const agent = new Agent({ keepAlive: true, maxSockets: options.clients });
  let drawn = 0;
  let begun = 0;
  let isStopped = false;
  const client = async (node: number) => {
    const url = new URL(`${cluster.rest(node)}/api/v1/next/${options.prefix}`);
    while (!isStopped && begun < options.draws) {
      begun++;
      const attempt = await draw(url, agent, node);
      attempts.push(attempt);
      if (attempt.counter !== undefined) drawn++;
      const thinkMs = attempt.counter === undefined ? THINK_MS : (options.thinkMs ?? THINK_MS);
      if (thinkMs > 0) await pause(thinkMs);
    }
  };
  const clients = Array.from({ length: options.clients }, (_, place) =>
    client(options.nodes[place % options.nodes.length] ?? 1),
  );
  const ended = Promise.all(clients).then(() => agent.destroy());
  return {
    attempts,
    get drawn() {
      return drawn;
    },
    get ended() {
      return within(() => `the load to end after ${drawn} draws`, ended);
    },
    stop: () => {
      isStopped = true;
    },
  };
}

async function draw(url: URL, agent: Agent, node: number): Promise<Attempt> {
  const invokedAt = performance.now();
  const call = await httpCall({ url, agent, timeoutMs: TIMEOUT_MS });
  const counter =
    call.kind === "answered" && call.status === 200 ? (call.body as { counter: number }).counter : undefined;
  const outcome = call.kind === "answered" ? call.status : call.kind === "notSent" ? call.kind : call.why;
  return { node, invokedAt, returnedAt: performance.now(), counter, outcome };
}

/** Checks a history of single draws from one series (bench/history). @returns a sentence for each fault */
export function faultsOf(attempts: readonly Attempt[], first: number): string[] {
  const operations = attempts.map(({ invokedAt: invoked, returnedAt, counter, outcome }, place): DrawAttempt => {
    const attempt = { kind: "draw", id: String(place), count: 1, invoked, returned: returnedAt } as const;
    if (counter !== undefined)
      return { ...attempt, outcome: { kind: "drawn", epoch: 0, first: counter, last: counter } };
    // A draw only gets a 503 for NOT_EXECUTED, so it certainly drew no number.
    if (outcome === 503 || outcome === "notSent") return { ...attempt, outcome: { kind: "notExecuted" } };
    return { ...attempt, returned: Number.POSITIVE_INFINITY, outcome: { kind: "unknown" } };
  });
  const verdict = judge({ start: first, step: 1, operations });
  return verdict.kind === "broken" ? [`${verdict.rule}: ${verdict.message}`] : [];
}
