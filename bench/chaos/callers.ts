import { randomUUID } from "node:crypto";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { invariant } from "../../src/lib/assert.js";
import {
  type Call,
  type Change,
  isChange,
  isSuccessful,
  issuing,
  type Request,
  type Result,
  type SuccessfulCall,
} from "./history.js";
import { type Life, type OptionalCall, possibleLives } from "./lives.js";
import { STALL_MS } from "./pauses.js";
import { type CallerStyle, type Connection, PADDED_BYTES, type Sequences, type System, withRetries } from "./system.js";

const BATCH_SIZE = 5;
const LIST_SIZE = 3;

/**
 * All calls on a sequence draw the same count of numbers, so that the history checker can match gaps to calls with an
 * unknown outcome without searching.
 */
export function sequencesNamed(name: string): Sequences {
  return { draw: name, batch: `${name}-BATCH`, reserve: `${name}-RESERVE` };
}

export const SEQUENCES = sequencesNamed("CHAOS");
const DRAWING = ["draw", "batch", "reserve"] as const;

/**
 * "resend" sends the most recently numbered document again, like a program that crashed before it saved the number. "life"
 * takes a number of the third sequence through one of the lives in lives.ts.
 */
type Task = "draw" | "batch" | "life" | "read" | "resend";

/** Callers get these profiles in turn. */
const PROFILES: readonly (CallerStyle & { readonly task: Task })[] = [
  { task: "draw", protocol: "rest", retries: true },
  { task: "draw", protocol: "grpc", retries: true },
  { task: "read", protocol: "rest", retries: false },
  { task: "draw", protocol: "grpc", retries: false },
  { task: "batch", protocol: "rest", retries: false },
  { task: "life", protocol: "grpc", retries: true },
  { task: "resend", protocol: "rest", retries: true },
  { task: "read", protocol: "grpc", retries: true },
  { task: "draw", protocol: "rest", retries: false },
  { task: "batch", protocol: "grpc", retries: true },
  { task: "life", protocol: "rest", retries: false },
  { task: "resend", protocol: "grpc", retries: true },
  { task: "life", protocol: "grpc", retries: false },
  { task: "life", protocol: "rest", retries: true },
];

interface Caller {
  readonly id: number;
  readonly retries: boolean;
  readonly connection: Connection;
}

interface RegularCaller extends Caller {
  readonly task: Task;
  /**
   * Makes the first call of a life, without retries. An attempt that timed out could otherwise arrive after its document's
   * number was released or voided, and would then rightly draw another.
   */
  readonly opener: Caller;
}

export interface CallersOptions {
  readonly nodes: readonly number[];
  readonly clients: number;
  /** Calls per second, from all callers together. */
  readonly rate: number;
  /** Milliseconds on the run's clock. */
  readonly now: () => number;
  readonly leader: () => number | undefined;
  /** The calls to leave out. */
  readonly missing: readonly OptionalCall[];
}

/** How many calls the callers were asked for, and how many they made. Changes and the draws of faults come on top. */
export interface CallRate {
  readonly requestedPerSecond: number;
  readonly reachedPerSecond: number;
  /** Calls that were due while this process stalled, or while too many were in flight. */
  readonly skipped: number;
}

/** How many old documents each node is asked for. */
const OLD_DOCUMENTS = 500;
const PACED_AT_ONCE = 50;
const IN_FLIGHT_MAX = 4000;
/** A round of retries takes five to six seconds. */
const SETTLE_ROUNDS_MAX = 10;
const CATCH_UP_ROUNDS_MAX = 24;
/** How long a caller in a burst keeps trying. */
export const PATIENCE_MS = 60_000;
/** Longer than Folio's and etcd's own deadlines, so that a burst measures the cluster and not its callers' timeouts. */
const PATIENT_ATTEMPT_MS = 15_000;

const ATTEMPTS_PER_TURN = 25;
const ENDED: Result = { outcome: "failed", error: "the run ended" };

/**
 * The connection for bursts, which retries for PATIENCE_MS. It picks the node of each attempt itself instead of
 * following the leader, so that followers have to forward their share of the draws.
 */
function patientConnection(system: System): Connection {
  const direct = system.connect({
    protocol: "grpc",
    retries: false,
    attemptMs: PATIENT_ATTEMPT_MS,
    expectsRateLimit: true,
  });
  let attempts = 0;
  let turn = Promise.resolve();
  const attempt = async (request: Request, node: number) => {
    // The proxies run on this thread, so starting thousands of calls without a break would stall every link.
    if (++attempts % ATTEMPTS_PER_TURN === 0) turn = turn.then(() => setImmediate());
    await turn;
    return direct.call(request, [node]);
  };
  return { ...direct, call: (request, nodes) => withRetries(nodes, (node) => attempt(request, node), PATIENCE_MS) };
}

function rotated(nodes: readonly number[], turn: number): number[] {
  return [...nodes.slice(turn % nodes.length), ...nodes.slice(0, turn % nodes.length)];
}

async function requireNumbers(size: number, draw: (turn: number) => Promise<Call>): Promise<void> {
  const calls = await Promise.all(Array.from({ length: size }, (_, turn) => draw(turn)));
  const errors = calls.flatMap((call) => (call.outcome === "ok" ? [] : call.error));
  if (errors.length === 0) return;
  throw new Error(`${errors.length} of ${size} draws had no number after ${PATIENCE_MS / 1000} s (${errors[0]})`);
}

/** How many numbers each call draws from this sequence. */
export function callSize(sequence: string): number {
  return sequence === SEQUENCES.batch ? BATCH_SIZE : 1;
}

export function readRequest(sequence: string): Request {
  return { op: "read", sequence, document: "", count: 0 };
}

/** A void names a reserved number like any other. */
function changeRequest(op: Change, issued: SuccessfulCall): Request {
  const { sequence, document, count, first: number, reservation, full_number, message_id } = issued;
  const name = reservation === undefined || op === "void" ? { full_number, message_id } : { reservation };
  return { op, sequence, document, count, number, ...name };
}

/** The calls that gave a document its numbers for good. After a release or void, it would draw new ones. */
function lastingDraws(calls: readonly Call[]): Call[] {
  const changes = calls.filter(isChange);
  const ended = new Set(changes.filter(({ op }) => op !== "confirm").map(({ document }) => document));
  const confirmed = new Set(changes.filter(isSuccessful).map(({ document }) => document));
  return issuing(calls).filter(
    ({ op, document }) => !ended.has(document) && (op !== "reserve" || confirmed.has(document)),
  );
}

/**
 * Sends calls at a fixed rate, without waiting for earlier ones. Callers that waited would all end up stuck at a faulty node,
 * and a pause would then measure their timeout instead of the cluster.
 */
export class Callers {
  /** In the order in which they ended. */
  readonly calls: Call[] = [];
  readonly sequences: Sequences;
  readonly #options: CallersOptions;
  readonly #callers: readonly RegularCaller[];
  readonly #patient: Caller;
  /** Makes the calls before the first fault and after the last. */
  readonly #inspector: Caller;
  readonly #lives: readonly Life[];
  readonly #idOf: (node: number) => number;
  readonly #inFlight = new Set<Promise<unknown>>();
  /** For each call that hasn't ended, the function that records its result. */
  readonly #pending = new Set<(result: Result) => Call>();
  #timer: NodeJS.Timeout | undefined;
  #turn = 0;
  #lists = 0;
  #skipped = 0;
  #lastDraw: Request | undefined;
  #servedMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(system: System, options: CallersOptions) {
    this.#options = options;
    this.sequences = system.sequences ?? SEQUENCES;
    this.#callers = Array.from({ length: options.clients }, (_, id) => {
      const profile = PROFILES[id % PROFILES.length] as (typeof PROFILES)[number];
      const caller = { id, ...profile, connection: system.connect(profile) };
      if (profile.task !== "life" || !profile.retries) return { ...caller, opener: caller };
      return { ...caller, opener: { id, retries: false, connection: system.connect({ ...profile, retries: false }) } };
    });
    this.#patient = { id: options.clients, retries: true, connection: patientConnection(system) };
    const inspecting = system.connect({ protocol: "rest", retries: true, expectsRateLimit: true });
    this.#inspector = { id: 0, retries: true, connection: inspecting };
    this.#lives = possibleLives(options.missing);
    this.#idOf = (node) => system.members?.idOf(node) ?? node;
  }

  get rate(): CallRate {
    const { rate } = this.#options;
    const reachedPerSecond = Math.round((rate * this.#turn) / Math.max(1, this.#turn + this.#skipped));
    return { requestedPerSecond: rate, reachedPerSecond, skipped: this.#skipped };
  }

  /** Whether a call that started after this time has got a new number. */
  wasServedSince(timeMs: number): boolean {
    return this.#servedMs > timeMs;
  }

  /** Starts this many draws at once, spread over the nodes. @throws Error unless each gets its number */
  burst(size: number, nodes = this.#options.nodes): Promise<void> {
    return requireNumbers(size, (turn) => this.#call(this.#patient, this.#newRequest("draw"), rotated(nodes, turn)));
  }

  /**
   * Makes the log grow by at least this many bytes, with draws that start at the run's rate, spread over the nodes.
   * @throws Error unless each gets its number
   */
  fillLog(bytes: number, nodes: readonly number[]): Promise<void> {
    return requireNumbers(Math.ceil(bytes / PADDED_BYTES), async (turn) => {
      await sleep((1000 * turn) / this.#options.rate);
      return this.#call(this.#patient, { ...this.#newRequest("draw"), padded: true }, rotated(nodes, turn));
    });
  }

  /** Waits until a read at this node succeeds, for which it must have caught up. @throws Error if it never does */
  async catchUp(node: number): Promise<void> {
    const call = await this.#insist(readRequest(this.sequences.draw), [node], CATCH_UP_ROUNDS_MAX);
    if (call.outcome !== "ok") throw new Error(`node ${node} didn't catch up (${call.error})`);
  }

  /**
   * Takes lists through their lives while the cluster is quiet. Later, such a life is rare, and its steps pass every
   * node, including a faulty one. A short run on a busy machine might never void a list.
   */
  async sendLists(): Promise<void> {
    for (const caller of this.#callers.filter(({ task, retries }) => task === "life" && retries)) {
      for (const life of this.#lives.filter(({ isList }) => isList))
        await this.#live(caller, life, this.#options.nodes);
    }
  }

  start(): void {
    const intervalMs = 1000 / this.#options.rate;
    let dueAt = performance.now();
    this.#timer = setInterval(
      () => {
        const now = performance.now();
        for (; dueAt <= now; dueAt += intervalMs) {
          // After a stall of this process, overdue calls are skipped instead of sent in a burst.
          if (now - dueAt > STALL_MS || this.#inFlight.size >= IN_FLIGHT_MAX) {
            this.#skipped++;
            continue;
          }
          const work = this.#takeTurn().finally(() => this.#inFlight.delete(work));
          this.#inFlight.add(work);
        }
      },
      Math.min(intervalMs, STALL_MS / 10),
    );
  }

  /** Waits for the calls in flight. */
  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#inFlight);
  }

  /**
   * Draws from each sequence and then reads it at each node. At the end of a run, this makes the history show a lost number or
   * a node that disagrees.
   * @returns the calls that never succeeded
   */
  async probe(): Promise<Call[]> {
    const { nodes } = this.#options;
    const probes = DRAWING.map(async (op) => {
      const request = this.#newRequest(op);
      const draw = await this.#insist(op === "reserve" ? { ...request, op: "draw" } : request, nodes);
      return [draw, ...(await Promise.all(nodes.map((node) => this.#insist(readRequest(request.sequence), [node]))))];
    });
    return (await Promise.all(probes)).flat().filter(({ outcome }) => outcome !== "ok");
  }

  /**
   * Sends documents from all parts of the run again, to every node at the run's rate.
   * @returns the calls that never succeeded, at most one for each node
   */
  async resendOld(): Promise<Call[]> {
    const drawn = lastingDraws(this.calls);
    const length = Math.min(drawn.length, OLD_DOCUMENTS);
    const sample = Array.from(
      { length },
      (_, position) => drawn[Math.floor((position * drawn.length) / length)] as Call,
    );
    const resendTo = (node: number) =>
      this.#paced(sample, ({ op, sequence, document, count }) => {
        const request = { op: op === "reserve" ? "draw" : op, sequence, document, count } as const;
        return this.#insist({ ...request, resent_to: this.#idOf(node) }, [node]);
      });
    return (await Promise.all(this.#options.nodes.map(resendTo))).flat();
  }

  /** Ends the history. Calls in flight may have drawn numbers, so they go into it with an unknown outcome. */
  close(): void {
    for (const end of this.#pending) end({ outcome: "unknown", error: "the run ended" });
    this.#isClosed = true;
    clearInterval(this.#timer);
    const all = [...this.#callers.flatMap((caller) => [caller, caller.opener]), this.#patient, this.#inspector];
    for (const connection of new Set(all.map((caller) => caller.connection))) connection.close();
  }

  /** Makes a call for each item, no faster than the run's rate. @returns the first call that didn't succeed, if any */
  async #paced<Item>(items: readonly Item[], send: (item: Item) => Promise<Call>): Promise<Call[]> {
    const { rate } = this.#options;
    const size = Math.min(PACED_AT_ONCE, rate);
    for (let first = 0; first < items.length; first += size) {
      const sent = Promise.all(items.slice(first, first + size).map(send));
      const [calls] = await Promise.all([sent, sleep((1000 * size) / rate)]);
      const unserved = calls.find(({ outcome }) => outcome !== "ok");
      if (unserved !== undefined) return [unserved];
    }
    return [];
  }

  async #insist(request: Request, nodes: readonly number[], roundsMax = SETTLE_ROUNDS_MAX): Promise<Call> {
    for (let round = 1; ; round++) {
      const call = await this.#call(this.#inspector, request, nodes);
      if (call.outcome === "ok" || call.outcome === "unexpected" || round === roundsMax) return call;
    }
  }

  async #takeTurn(): Promise<void> {
    const turn = this.#turn++;
    const caller = this.#callers[turn % this.#callers.length] as RegularCaller;
    const { task } = caller;
    const { nodes: all, leader } = this.#options;
    const eligible = task === "read" && all.length > 1 ? all.filter((node) => node !== leader()) : all;
    const round = Math.floor(turn / this.#callers.length) + caller.id;
    const nodes = rotated(eligible, round);
    if (task === "life") return this.#live(caller, this.#lives[round % this.#lives.length] as Life, nodes);
    const request = this.#nextRequest(task);
    const call = await this.#call(caller, request, nodes);
    if (call.outcome !== "ok") return;
    if (task !== "read" && task !== "resend") this.#servedMs = Math.max(this.#servedMs, call.start_us / 1000);
    if (task === "draw") this.#lastDraw = request;
  }

  /** Each call starts at the next node, which must know what the call before it did. */
  async #live(
    caller: RegularCaller,
    { start, changes, expires, isList }: Life,
    nodes: readonly number[],
  ): Promise<void> {
    const send = (sender: Caller, requests: readonly Request[], asList: boolean, step: number) =>
      asList
        ? this.#callList(sender, requests, rotated(nodes, step))
        : Promise.all(requests.map((request) => this.#call(sender, request, rotated(nodes, step))));
    const opening = Array.from({ length: isList ? LIST_SIZE : 1 }, () => ({
      ...this.#newRequest("reserve"),
      op: start,
      ...(expires && { ttl_seconds: 1 }),
    }));
    const drawsList = isList === true && !this.#options.missing.includes("draw list");
    const issued = await send(caller.opener, opening, drawsList, 0);
    if (!issued.every(isSuccessful)) return;
    for (const [position, op] of changes.entries()) {
      const requests = issued.map((call) => changeRequest(op, call));
      if (!(await send(caller, requests, isList === true, position + 1)).every(isSuccessful)) return;
    }
  }

  #nextRequest(task: Exclude<Task, "life">): Request {
    if (task === "read") return readRequest(this.sequences.draw);
    return task === "resend" ? (this.#lastDraw ?? this.#newRequest("draw")) : this.#newRequest(task);
  }

  #newRequest(op: keyof Sequences): Request {
    return { op, sequence: this.sequences[op], document: randomUUID(), count: callSize(SEQUENCES[op]) };
  }

  async #call(caller: Caller, request: Request, nodes: readonly number[]): Promise<Call> {
    const end = this.#begin(caller, request);
    return end(this.#isClosed ? ENDED : await caller.connection.call(request, nodes));
  }

  async #callList(caller: Caller, requests: readonly Request[], nodes: readonly number[]): Promise<Call[]> {
    const { connection } = caller;
    invariant(connection.callList !== undefined, "a system without lists must name them as missing");
    const list = ++this.#lists;
    const ends = requests.map((request) => this.#begin(caller, { ...request, list }));
    const results = this.#isClosed ? requests.map(() => ENDED) : await connection.callList(requests, nodes);
    return ends.map((end, position) => end(results[position] as Result));
  }

  /** @returns the function that records the call's result */
  #begin({ id: caller, retries, connection }: Caller, request: Request): (result: Result) => Call {
    const { now } = this.#options;
    // Round the start down and the end up, so that two overlapping calls never appear to be sequential.
    const start = Math.floor(now() * 1000);
    const end = (result: Result): Call => {
      const times = { start_us: start, end_us: Math.ceil(now() * 1000) };
      const { protocol } = connection;
      const node = result.node === undefined ? {} : { node: this.#idOf(result.node) };
      const call = { id: this.calls.length + 1, caller, protocol, retries, ...request, ...times, ...result, ...node };
      if (this.#pending.delete(end)) this.calls.push(call);
      return call;
    };
    if (!this.#isClosed) this.#pending.add(end);
    return end;
  }
}
