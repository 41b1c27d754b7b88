import { setTimeout as sleep } from "node:timers/promises";
import { disagreement } from "../drivers/load.js";
import type { Plot } from "../lib/html.js";
import { type Generator, generate, type Interface } from "../offered/generators.js";
import { type Draw, type Plan, succeeded } from "../offered/plan.js";
import { type Callers, PATIENCE_MS, readRequest } from "./callers.js";
import type { LeaderWatch } from "./leaders.js";
import type { LocalSystem } from "./system.js";
import type { LinkShape } from "./wire.js";

/** The options of the figures whose draws come from a load generator. */
export interface LoadOptions extends Pick<Plan, "connections" | "inFlightMax"> {
  readonly through: Interface;
  readonly seconds: number;
  /** Each node's CPU quota during an overload. */
  readonly cores: number | undefined;
  /** Draws per second, to use instead of measuring the capacity. */
  readonly capacity: number | undefined;
}

/** A new, running cluster on which one figure is measured. Its clock is `performance.now()`. */
export interface Trial extends LoadOptions {
  readonly system: LocalSystem;
  readonly nodes: readonly number[];
  readonly link: LinkShape;
  readonly burst: number;
  readonly callers: Callers;
  readonly leaders: LeaderWatch;
  readonly generator: Generator;
  /** Adds a sample to the row with this label. */
  record(label: string, value: number): void;
  /** Marks the run as failed without ending it. */
  fail(error: Error): void;
  /** Adds a plot to the page. */
  plot(plot: Plot): void;
}

const POLL_MS = 10;
/** As many callers as keep a cluster busy. */
const BUSY_CALLERS = 256;
/** The clients' default. */
const DEFAULT_DEADLINE_MS = 15_000;

export async function waitUntil(failure: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const endMs = performance.now() + PATIENCE_MS;
  while (!(await holds())) {
    if (performance.now() > endMs) throw new Error(`${failure} within ${PATIENCE_MS / 1000} s`);
    await sleep(POLL_MS);
  }
}

/** @returns the function that brings the node back, and waits until it serves */
export function takeAway(
  { system }: Trial,
  kind: "kill" | "pause" | "member",
  node: number,
): Promise<() => Promise<unknown>> {
  const inject = system.injectors[kind];
  if (inject === undefined) throw new Error(`${system.name} lacks the fault ${kind}`);
  return inject([node], { kind, afterMs: 0, durationMs: 0, roles: [], sign: 1 });
}

/** Waits until a read at this node succeeds, for which it must have applied all earlier draws. */
export async function counterAt({ system }: Trial, node: number, sequence: string): Promise<number> {
  const connection = system.connect({ protocol: "rest", retries: false });
  let counter = 0;
  await waitUntil(`node ${node} didn't catch up`, async () => {
    const result = await connection.call(readRequest(sequence), [node]);
    if (result.outcome === "ok") counter = result.last;
    return result.outcome === "ok";
  }).finally(() => connection.close());
  return counter;
}

/** Runs the trial's generator. @param onStart called when the generator's clock starts */
export async function offer(trial: Trial, load: Partial<Plan> & Pick<Plan, "sequence">, onStart?: () => void) {
  const { system, nodes, leaders, generator, connections } = trial;
  const leader = await leaders.current();
  const addresses = (generator.calls === "all nodes" ? nodes : [leader]).map((node) =>
    system.address(node, generator.calls === "the leader's REST" ? "rest" : "grpc"),
  );
  const idle = { deadlineMs: DEFAULT_DEADLINE_MS, callers: 0, loopMs: 0, arrivalsMs: [], inFlightMax: undefined };
  return generate(generator, { ...idle, addresses, connections, ...load }, onStart);
}

/** Draws as fast as the cluster responds, which also warms it up. @throws Error if no draw succeeds */
export async function keepBusy(trial: Trial, loopMs: number): Promise<Draw[]> {
  const draws = await offer(trial, { sequence: "BUSY", callers: BUSY_CALLERS, loopMs });
  if (succeeded(draws).length === 0) throw new Error(`all ${draws.length} draws failed, first with ${draws[0]?.[2]}`);
  return draws;
}

/** @returns how many numbers the sequence has issued; @throws Error if the draws' outcomes contradict that */
export async function countIssued(trial: Trial, sequence: string, draws: readonly Draw[]): Promise<number> {
  const issued = await counterAt(trial, await trial.leaders.current(), sequence);
  const acknowledged = succeeded(draws).length;
  const unknownMax = draws.filter(([, , outcome]) => outcome !== "NOT_EXECUTED").length - acknowledged;
  const wrong = disagreement(issued, { acknowledged, unknownMax });
  if (wrong !== "") throw new Error(wrong);
  return issued;
}
