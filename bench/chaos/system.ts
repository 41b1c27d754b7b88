import { setTimeout as sleep } from "node:timers/promises";
import type { GoSystem } from "../drivers/go-load.js";
import type { LoadPlan } from "../drivers/load.js";
import type { Rule } from "./checks.js";
import type { FollowEvents } from "./events.js";
import type { Request, Result, Violation } from "./history.js";
import type { Network } from "./network.js";
import type { LinkState } from "./relay.js";
import type { FaultKind, PlannedFault } from "./schedule.js";
import type { StateRange } from "./states.js";

/** How long a caller waits for one node, and for a call with all its retries. */
export const ATTEMPT_MS = 2000;
export const DEADLINE_MS = 6000;

/** A padded draw has this text in three fields. It is as long as they allow, and each character takes three bytes. */
export const PADDING = "€".repeat(200);
export const PADDED_BYTES = 3 * Buffer.byteLength(PADDING);

/** A fault didn't happen. Without an excuse, that fails the run. */
export class NotInjected extends Error {
  /** @param excuse why a correct cluster couldn't have allowed the fault */
  constructor(
    message: string,
    readonly excuse?: string,
  ) {
    super(message);
  }
}

/**
 * Starts a fault on these nodes.
 * @returns the function that ends it and waits until the nodes serve again
 * @throws NotInjected
 */
export type Injector = (nodes: readonly number[], fault: PlannedFault) => Promise<() => Promise<unknown>>;

/** One caller's connections to all nodes. Its calls never reject. */
export interface Connection {
  readonly protocol: "rest" | "grpc";
  /** @param nodes the order in which to try them, unless the client library chooses */
  call(request: Request, nodes: readonly number[]): Promise<Result>;
  /** Sends requests with the same `op` and sequence as one list. Absent if the system has no lists. */
  callList?(requests: readonly Request[], nodes: readonly number[]): Promise<readonly Result[]>;
  close(): void;
}

export interface CallerStyle {
  readonly protocol: "rest" | "grpc";
  readonly retries: boolean;
  /** How long a caller without retries waits, if not ATTEMPT_MS. */
  readonly attemptMs?: number;
  /** The caller adds to the load of `--rate`, so a rate limit is no surprise, and the call counts as failed. */
  readonly expectsRateLimit?: boolean;
}

/** Something that a node logged. */
export interface Logged {
  /** Milliseconds since 1970. */
  readonly loggedAt?: number;
}

/** The sequence for each kind of call that draws. */
export type Sequences = Readonly<Record<"draw" | "batch" | "reserve", string>>;

/** A cluster under test. Its nodes have the ids 1 to n. */
export interface System {
  readonly name: string;
  /** Its version, its timeouts and how it is called, for the page. */
  readonly description: string;
  /** The faults that apply to this system. */
  readonly injectors: Partial<Record<FaultKind, Injector>>;
  /** The checks that don't apply to this system, each with the reason. */
  readonly leftOut: Partial<Record<Rule, string>>;
  /** Absent for the usual names. */
  readonly sequences?: Sequences;
  readonly followEvents?: FollowEvents;
  /** The numbers that aren't confirmed, by this node's own state. @throws Error if the node doesn't serve them */
  readStates?(node: number, sequence: string): Promise<readonly StateRange[]>;
  /** Only for a cluster whose addresses the user gave, once it has started. */
  readonly members?: {
    /** The id of the member that the benchmark calls as this node. */
    idOf(node: number): number;
    /** The ids of the members that it has no address of. */
    unasked(): readonly number[];
  };
  /** The snapshots that nodes have installed so far. Absent if the benchmark can't see that. */
  readonly snapshots?: (() => Promise<readonly (Logged & { readonly node: number })[]>) | undefined;
  /** What the nodes have reported so far about different states and broken invariants. */
  alarms(): Promise<readonly (Violation & Logged)[]>;
  /** A sentence for each node that exited by itself. */
  crashes(): Promise<readonly string[]>;
  start(): Promise<void>;
  connect(style: CallerStyle): Connection;
  /** The term in which this node says that it leads; undefined if it doesn't, or doesn't respond. */
  leadingTerm(node: number): Promise<number | undefined>;
  /** Also cleans up after a start that failed. */
  stop(): Promise<void>;
}

/** A cluster of processes on this machine, whose peer traffic passes through `network`. */
export interface LocalSystem extends System {
  readonly product: GoSystem;
  readonly network: Network;
  /** Undefined while the node is down. */
  pid(node: number): number | undefined;
  /** The host:port at which callers reach a node. */
  address(node: number, protocol: Connection["protocol"]): string;
  /** Where and how a load generator draws from this sequence over gRPC. */
  loadTarget(node: number, sequence: string): Pick<LoadPlan, "host" | "port" | "prefix" | "call">;
}

export function forAll(nodes: readonly number[], action: (node: number) => Promise<unknown>): Promise<unknown> {
  return Promise.all(nodes.map(action));
}

/** An injector that does one thing to each node, and later undoes it. */
export function onEachNode(
  begin: (node: number, fault: PlannedFault) => Promise<unknown>,
  end: (node: number) => Promise<unknown>,
): Injector {
  return async (nodes, fault) => {
    await forAll(nodes, (node) => begin(node, fault));
    return () => forAll(nodes, end);
  };
}

export interface Processes {
  /** Waits for the exit if the signal causes one. */
  kill(node: number, signal: NodeJS.Signals): Promise<void>;
  /** Waits until the node serves. */
  restart(node: number): Promise<void>;
}

function isHit({ kind, sign }: PlannedFault, nodes: readonly number[], from: number, to: number): boolean {
  if (kind === "pair") return from !== to && nodes.includes(from) && nodes.includes(to);
  const crosses = nodes.includes(from) !== nodes.includes(to);
  return crosses && (kind !== "one-way" || nodes.includes(sign > 0 ? from : to));
}

/** An election starts 1 to 2 s after the leader falls silent. */
const INTO_ELECTION_MS = 1200;

/** The faults of processes on this machine whose peer traffic passes through `network`. */
export function localInjectors(processes: Processes, network: Network): System["injectors"] {
  const send = (signal: NodeJS.Signals) => (node: number) => processes.kill(node, signal);
  const restart = (node: number) => processes.restart(node);
  const links =
    (state: LinkState): Injector =>
    async (nodes, fault) => {
      const absent = nodes.find((node) => !network.connectedNodes.has(node));
      if (absent !== undefined)
        throw new NotInjected(`node ${absent} bypasses the proxies, so its links can't be disturbed`);
      network.set((from, to) => (isHit(fault, nodes, from, to) ? state : "open"));
      return async () => network.set(() => "open");
    };
  return {
    kill: onEachNode(send("SIGKILL"), restart),
    "kill-all": onEachNode(send("SIGKILL"), restart),
    term: onEachNode(send("SIGTERM"), restart),
    pause: onEachNode(send("SIGSTOP"), send("SIGCONT")),
    partition: links("held"),
    "one-way": links("held"),
    pair: links("held"),
    cut: links("cut"),
    slow: links("slow"),
    async overlap(nodes, fault) {
      const [isolated, restarted] = nodes as [number, number];
      const heal = await links("held")([isolated], fault);
      await sleep(INTO_ELECTION_MS);
      await processes.kill(restarted, "SIGKILL");
      await processes.restart(restarted);
      return heal;
    },
  };
}

const BACKOFF_FIRST_MS = 50;
const BACKOFF_MAX_MS = 1000;

/** Tries one node after the other until the deadline, with a growing pause after each round, as Folio's clients do. */
export async function withRetries<Attempted extends Pick<Result, "outcome">>(
  nodes: readonly number[],
  attempt: (node: number) => Promise<Attempted>,
  deadlineMs = DEADLINE_MS,
): Promise<Attempted> {
  const lastStart = performance.now() + deadlineMs - ATTEMPT_MS / 2;
  let unknown: Attempted | undefined;
  for (let backoffMs = BACKOFF_FIRST_MS; ; backoffMs = Math.min(2 * backoffMs, BACKOFF_MAX_MS)) {
    for (const node of nodes) {
      const result = await attempt(node);
      if (result.outcome === "ok" || result.outcome === "unexpected") return result;
      if (result.outcome === "unknown") unknown = result;
      if (performance.now() > lastStart) return unknown ?? result;
    }
    await sleep(Math.random() * backoffMs);
  }
}
