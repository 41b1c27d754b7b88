import { randomUUID } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { type Call, issuing, type Request, type Result } from "./history.js";
import { STALL_MS } from "./pauses.js";
import { type CallerStyle, type Connection, type Sequences, type System, withRetries } from "./system.js";

const BATCH_SIZE = 5;

/**
 * All calls on a sequence draw the same count of numbers, so that the history checker can match gaps to calls with an
 * unknown outcome without searching.
 */
export function sequencesNamed(name: string): Sequences {
  return { draw: name, batch: `${name}-BATCH`, reserve: `${name}-RESERVE` };
}

export const SEQUENCES = sequencesNamed("CHAOS");
const DRAWING = ["draw", "batch", "reserve"] as const;

/** "resend" sends the most recently numbered document again, like a program that crashed before it saved the number. */
type Task = (typeof DRAWING)[number] | "read" | "resend";

/** Callers get these profiles in turn. */
const PROFILES: readonly (CallerStyle & { readonly task: Task })[] = [
  { task: "draw", protocol: "rest", retries: true },
  { task: "draw", protocol: "grpc", retries: true },
  { task: "read", protocol: "rest", retries: false },
  { task: "draw", protocol: "grpc", retries: false },
  { task: "batch", protocol: "rest", retries: false },
  { task: "reserve", protocol: "grpc", retries: false },
  { task: "resend", protocol: "rest", retries: true },
  { task: "read", protocol: "grpc", retries: true },
  { task: "draw", protocol: "rest", retries: false },
  { task: "batch", protocol: "grpc", retries: true },
  { task: "reserve", protocol: "rest", retries: false },
  { task: "resend", protocol: "grpc", retries: true },
];

interface Caller {
  readonly id: number;
  readonly task: Task;
  readonly retries: boolean;
  readonly connection: Connection;
}

export interface CallersOptions {
  readonly nodes: readonly number[];
  readonly clients: number;
  /** Calls per second, from all callers together. */
  readonly rate: number;
  /** Milliseconds on the run's clock. */
  readonly now: () => number;
  readonly leader: () => number | undefined;
}

/** How many calls the callers were asked for, and how many they made. Confirmations and bursts come on top. */
export interface CallRate {
  readonly requestedPerSecond: number;
  readonly reachedPerSecond: number;
  /** Calls that were due while this process stalled, or while too many were in flight. */
  readonly skipped: number;
}

/** How many old documents each node is asked for, and how many at once. */
const OLD_DOCUMENTS = 500;
const RESENDS_AT_ONCE = 20;
const IN_FLIGHT_MAX = 4000;
const SETTLE_ROUNDS_MAX = 10;
/** How long a caller in a burst keeps trying. */
export const PATIENCE_MS = 60_000;
/** Longer than Folio's and etcd's own deadlines, so that a burst measures the cluster and not its callers' timeouts. */
const PATIENT_ATTEMPT_MS = 15_000;

const ATTEMPTS_PER_TURN = 25;

/**
 * The connection for bursts, which retries for PATIENCE_MS. It picks the node of each attempt itself instead of
 * following the leader, so that followers have to forward their share of the draws.
 */
function patientConnection(system: System): Connection {
  const direct = system.connect({ protocol: "grpc", retries: false, attemptMs: PATIENT_ATTEMPT_MS });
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

/** How many numbers each call draws from this sequence. */
export function callSize(sequence: string): number {
  return sequence === SEQUENCES.batch ? BATCH_SIZE : 1;
}

export function readRequest(sequence: string): Request {
  return { op: "read", sequence, document: "", count: 0 };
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
  readonly #callers: readonly Caller[];
  readonly #patient: Caller;
  readonly #inFlight = new Set<Promise<unknown>>();
  /** For each call that hasn't ended, the function that records its result. */
  readonly #pending = new Set<(result: Result) => Call>();
  #timer: NodeJS.Timeout | undefined;
  #turn = 0;
  #skipped = 0;
  #lastDraw: Request | undefined;
  #servedMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(system: System, options: CallersOptions) {
    this.#options = options;
    this.sequences = system.sequences ?? SEQUENCES;
    this.#callers = Array.from({ length: options.clients }, (_, id) => {
      const profile = PROFILES[id % PROFILES.length] as (typeof PROFILES)[number];
      return { id, ...profile, connection: system.connect(profile) };
    });
    this.#patient = { id: options.clients, task: "draw", retries: true, connection: patientConnection(system) };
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
  async burst(size: number, nodes = this.#options.nodes): Promise<void> {
    const draw = (turn: number) => this.#call(this.#patient, this.#newRequest("draw"), rotated(nodes, turn));
    const calls = await Promise.all(Array.from({ length: size }, (_, turn) => draw(turn)));
    const errors = calls.flatMap((call) => (call.outcome === "ok" ? [] : call.error));
    if (errors.length === 0) return;
    throw new Error(`${errors.length} of ${size} draws had no number after ${PATIENCE_MS / 1000} s (${errors[0]})`);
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
   * Sends documents from all parts of the run again, to every node.
   * @returns the calls that never succeeded, at most one for each node
   */
  async resendOld(): Promise<Call[]> {
    const drawn = issuing(this.calls).filter(({ op }) => op === "draw" || op === "batch");
    const length = Math.min(drawn.length, OLD_DOCUMENTS);
    const sample = Array.from(
      { length },
      (_, position) => drawn[Math.floor((position * drawn.length) / length)] as Call,
    );
    const resendTo = async (node: number): Promise<Call[]> => {
      const resend = ({ op, sequence, document, count }: Call) =>
        this.#insist({ op, sequence, document, count, resent_to: node }, [node]);
      for (let first = 0; first < length; first += RESENDS_AT_ONCE) {
        const calls = await Promise.all(sample.slice(first, first + RESENDS_AT_ONCE).map(resend));
        const unserved = calls.find(({ outcome }) => outcome !== "ok");
        if (unserved !== undefined) return [unserved];
      }
      return [];
    };
    return (await Promise.all(this.#options.nodes.map(resendTo))).flat();
  }

  /** Ends the history. Calls in flight may have drawn numbers, so they go into it with an unknown outcome. */
  close(): void {
    for (const end of this.#pending) end({ outcome: "unknown", error: "the run ended" });
    this.#isClosed = true;
    clearInterval(this.#timer);
    for (const { connection } of [...this.#callers, this.#patient]) connection.close();
  }

  async #insist(request: Request, nodes: readonly number[]): Promise<Call> {
    for (let round = 1; ; round++) {
      const call = await this.#call(this.#callers[0] as Caller, request, nodes);
      if (call.outcome === "ok" || call.outcome === "unexpected" || round === SETTLE_ROUNDS_MAX) return call;
    }
  }

  async #takeTurn(): Promise<void> {
    const turn = this.#turn++;
    const caller = this.#callers[turn % this.#callers.length] as Caller;
    const { task } = caller;
    const { nodes: all, leader } = this.#options;
    const eligible = task === "read" && all.length > 1 ? all.filter((node) => node !== leader()) : all;
    const nodes = rotated(eligible, Math.floor(turn / this.#callers.length) + caller.id);
    const request = this.#nextRequest(task);
    const call = await this.#call(caller, request, nodes);
    if (call.outcome !== "ok") return;
    if (task !== "read" && task !== "resend") this.#servedMs = Math.max(this.#servedMs, call.start_us / 1000);
    if (task === "draw") this.#lastDraw = request;
    if (task === "reserve")
      await this.#call(caller, { ...request, op: "confirm", reservation: call.reservation }, nodes);
  }

  #nextRequest(task: Task): Request {
    if (task === "read") return readRequest(this.sequences.draw);
    return task === "resend" ? (this.#lastDraw ?? this.#newRequest("draw")) : this.#newRequest(task);
  }

  #newRequest(op: keyof Sequences): Request {
    return { op, sequence: this.sequences[op], document: randomUUID(), count: callSize(SEQUENCES[op]) };
  }

  async #call({ id: caller, retries, connection }: Caller, request: Request, nodes: readonly number[]): Promise<Call> {
    const { now } = this.#options;
    // Round the start down and the end up, so that two overlapping calls never appear to be sequential.
    const start = Math.floor(now() * 1000);
    const end = (result: Result): Call => {
      const times = { start_us: start, end_us: Math.ceil(now() * 1000) };
      const { protocol } = connection;
      const call = { id: this.calls.length + 1, caller, protocol, retries, ...request, ...times, ...result };
      if (this.#pending.delete(end)) this.calls.push(call);
      return call;
    };
    if (this.#isClosed) return end({ outcome: "failed", error: "the run ended" });
    this.#pending.add(end);
    return end(await connection.call(request, nodes));
  }
}
