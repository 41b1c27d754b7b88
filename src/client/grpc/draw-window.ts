import type { LoadBalancer, Turn } from "../balancer.js";
import { FolioError } from "../error.js";
import {
  atLeaderOf,
  attemptMsOf,
  isNodeFault,
  lastAttemptMs,
  type Repeatability,
  requireDeadline,
  shortestAttemptMs,
} from "../failover.js";
import { DrawPlacement, IN_FLIGHT_MIN, Route, TICK_MS } from "./draw-placement.js";
import { QueueGrowth } from "./queue-growth.js";

// Client-side limit on draws in flight. clients/README.md#overload explains the rules.
/** Enough for 20 000 draws a second that take 400 ms each. */
const IN_FLIGHT_MAX = 8192;
/**
 * The part of an attempt's timeout that a draw should take at most. A node gives up early, by up to half of the
 * timeout, so that its error still reaches the client in time. A quarter stays safely below that.
 */
const TIMEOUT_SHARE = 0.25;
/** The longest delay that setTimeout supports. */
export const TIMEOUT_MS_MAX = 2 ** 31 - 1;

export interface WindowClock {
  /** Monotonic ms. */
  now(): number;
  /**
   * Starts a timer. It needn't keep the process alive, because draws only wait while others are in flight.
   * @returns a function that cancels it
   */
  after(delayMs: number, run: () => void): () => void;
}

/** Captured at load time, so that a test's fake timers don't stop draws. */
const { setTimeout, clearTimeout } = globalThis;

const systemClock: WindowClock = {
  now: () => performance.now(),
  after(delayMs, run) {
    const timer = setTimeout(run, Math.min(Math.ceil(delayMs), TIMEOUT_MS_MAX)).unref();
    return () => clearTimeout(timer);
  },
};

export interface WindowedDraw {
  readonly prefix: string;
  readonly deadlineMs: number;
  readonly repeatability: Repeatability;
  readonly requestId: string;
}

export interface Admission<Node> {
  readonly waitedMs: number;
  /** How many draws were in flight when this one left the queue; 0 if it didn't wait. */
  readonly queuedBehind: number;
  readonly pickNode: (isRetry: boolean) => Turn<Node>;
}

interface WaitingDraw<Node> {
  readonly draw: WindowedDraw;
  readonly queuedAt: number;
  /** From then on, too little of the deadline is left to send the draw. */
  readonly expiresAt: number;
  /** Its position among all draws that have ever waited. */
  readonly ordinal: number;
  /** Takes the draw's node, or undefined if it has expired. */
  readonly resolve: (turn: Turn<Node> | undefined) => void;
  readonly cancelTimer: () => void;
  previous: WaitingDraw<Node> | undefined;
  next: WaitingDraw<Node> | undefined;
}

class Sequence<Node> extends Route<Node> {
  /** Its draws that are waiting or in flight. */
  draws = 0;
  /** The waiting ones, as a linked list with the oldest first. */
  first: WaitingDraw<Node> | undefined;
  last: WaitingDraw<Node> | undefined;
}

const UNSENT = "the draw was not sent: the cluster is overloaded or unavailable, and other draws are still waiting";

/**
 * Limits a client's draws in flight to what the cluster has lately completed. The others wait here, where they can still
 * expire unsent. Otherwise an overloaded cluster would spend its time on numbers whose callers have given up.
 * Each sequence's draws are sent in the order of the calls, and sequences take turns.
 */
export class DrawWindow<Node> {
  readonly #clock: WindowClock;
  readonly #placement: DrawPlacement<Node>;
  readonly #sequences = new Map<string, Sequence<Node>>();
  /** The sequences with waiting draws, in the order of their turns. */
  readonly #rotation = new Set<Sequence<Node>>();
  readonly #growth = new QueueGrowth();
  #successes = 0;
  /** A ring with the times of the latest successes. */
  readonly #succeededAt: number[] = [];
  #queued = 0;
  #lastQueuedAt = 0;
  #isTicking = false;

  constructor(balancer: LoadBalancer<Node>, clock = systemClock) {
    this.#placement = new DrawPlacement(balancer);
    this.#clock = clock;
  }

  /**
   * @param send makes all attempts of the draw. It counts as in flight throughout, so retries don't add to the load.
   * @throws FolioError NOT_EXECUTED if the draw expired unsent
   */
  async run<Result>(draw: WindowedDraw, send: (admission: Admission<Node>) => Promise<Result>): Promise<Result> {
    requireDeadline(draw.deadlineMs);
    const placement = this.#placement;
    const sequence = this.#enter(draw.prefix);
    const began = this.#clock.now();
    const atOnce = this.#admitAtOnce(sequence, draw, began);
    // Every draw passes this one `await`, so that draws resume in the order of their admission.
    const admitted = await (atOnce ?? this.#wait(sequence, draw, began));
    if (admitted === undefined) {
      this.#leave(draw.prefix, sequence);
      throw new FolioError("NOT_EXECUTED", UNSENT, { requestId: draw.requestId });
    }
    let turn = admitted;
    const pickNode = (isRetry: boolean) => {
      if (!isRetry) return turn;
      turn = placement.retry(sequence, turn);
      this.#admit();
      return turn;
    };
    try {
      const queuedBehind = atOnce === undefined ? placement.inFlightFor(turn) : 0;
      const result = await send({ waitedMs: this.#clock.now() - began, queuedBehind, pickNode });
      this.#succeededAt[this.#successes++ % IN_FLIGHT_MAX] = this.#clock.now();
      this.#growth.countSuccess();
      placement.completed(sequence, turn, atLeaderOf(result));
      return result;
    } catch (error) {
      if (error instanceof FolioError && !isNodeFault(error)) placement.rejected(sequence, turn, error.code);
      else placement.leave(sequence, turn);
      throw error;
    } finally {
      placement.count(sequence, turn, -1);
      this.#leave(draw.prefix, sequence);
    }
  }

  #enter(prefix: string): Sequence<Node> {
    const sequence = this.#sequences.get(prefix) ?? new Sequence<Node>();
    if (sequence.draws++ === 0) this.#sequences.set(prefix, sequence);
    if (!this.#isTicking) this.#tickWhileInUse();
    return sequence;
  }

  #leave(prefix: string, sequence: Sequence<Node>): void {
    if (--sequence.draws === 0) this.#sequences.delete(prefix);
    this.#admit();
  }

  #tickWhileInUse(): void {
    this.#isTicking = this.#sequences.size > 0;
    if (!this.#isTicking) return;
    this.#clock.after(TICK_MS, () => {
      this.#placement.tick();
      this.#admit();
      this.#tickWhileInUse();
    });
  }

  #admitAtOnce(sequence: Sequence<Node>, draw: WindowedDraw, now: number): Turn<Node> | undefined {
    const turn = this.#rotation.size === 0 ? this.#placement.nextNode(sequence) : undefined;
    if (turn === undefined || !this.#hasRoom(turn, draw, draw.deadlineMs, now)) return undefined;
    this.#placement.count(sequence, turn, 1);
    return turn;
  }

  #wait(sequence: Sequence<Node>, draw: WindowedDraw, queuedAt: number): Promise<Turn<Node> | undefined> {
    const waitMsMax = draw.deadlineMs - lastAttemptMs(draw.deadlineMs);
    this.#lastQueuedAt = queuedAt;
    this.#growth.countQueued(queuedAt, draw.deadlineMs);
    return new Promise((resolve) => {
      const waiting: WaitingDraw<Node> = {
        draw,
        queuedAt,
        expiresAt: queuedAt + waitMsMax,
        ordinal: ++this.#queued,
        resolve,
        cancelTimer: this.#clock.after(waitMsMax, () => this.#expire(sequence, waiting)),
        previous: sequence.last,
        next: undefined,
      };
      if (sequence.last === undefined) sequence.first = waiting;
      else sequence.last.next = waiting;
      sequence.last = waiting;
      this.#rotation.add(sequence);
      this.#admit();
    });
  }

  /** Sends the oldest draw of each sequence in turn, until there is no room. */
  #admit(): void {
    if (this.#rotation.size === 0) return;
    const now = this.#clock.now();
    // This loop also visits the sequences that it adds again.
    for (const sequence of this.#rotation) {
      while (sequence.first !== undefined && this.#isTooLate(sequence.first, now))
        this.#expire(sequence, sequence.first);
      const { first } = sequence;
      const turn = first && this.#placement.nextNode(sequence);
      if (first === undefined || turn === undefined) continue;
      // The sequence keeps its turn. Otherwise draws with long deadlines would take all room from those with short ones.
      if (!this.#hasRoom(turn, first.draw, first.queuedAt + first.draw.deadlineMs - now, now)) return;
      this.#placement.count(sequence, turn, 1);
      this.#endWait(sequence, first, turn);
      if (this.#rotation.delete(sequence)) this.#rotation.add(sequence);
    }
  }

  /**
   * While calls keep arriving, a draw gives up early, or every draw would be sent at its last moment. It needs time for
   * one attempt, and under lasting overload also for a retry. The end of a burst has no newer draws to make room for.
   */
  #isTooLate({ draw: { deadlineMs }, queuedAt, expiresAt, ordinal }: WaitingDraw<Node>, now: number): boolean {
    const hasNewerCalls =
      this.#queued - ordinal >= IN_FLIGHT_MIN && this.#lastQueuedAt - queuedAt >= lastAttemptMs(deadlineMs);
    if (!hasNewerCalls) return now >= expiresAt;
    if (this.#growth.isLasting(now)) return now >= expiresAt - attemptMsOf(deadlineMs, { repeatability: "keyed" });
    return now >= queuedAt + deadlineMs - shortestAttemptMs(deadlineMs);
  }

  /**
   * Fails a draw, and those right behind it that are nearly as late. Calls that were made together expire a few ms
   * apart. If a later one got through, a chronological sequence would reject the earlier ones for good.
   */
  #expire(sequence: Sequence<Node>, late: WaitingDraw<Node>): void {
    const until = late.expiresAt + lastAttemptMs(late.draw.deadlineMs);
    for (let next: typeof late.next = late; next !== undefined && next.expiresAt <= until; next = next.next) {
      this.#endWait(sequence, next, undefined);
    }
  }

  #endWait(sequence: Sequence<Node>, waiting: WaitingDraw<Node>, turn: Turn<Node> | undefined): void {
    const { previous, next } = waiting;
    if (previous === undefined) sequence.first = next;
    else previous.next = next;
    if (next === undefined) sequence.last = previous;
    else next.previous = previous;
    if (sequence.first === undefined) this.#rotation.delete(sequence);
    waiting.cancelTimer();
    waiting.resolve(turn);
  }

  /**
   * Whether a new draw is likely to finish in time. With 300 draws in flight and a timeout of 4 s, the cluster must
   * have completed at least 301 draws in the last second (TIMEOUT_SHARE of the timeout).
   */
  #hasRoom(turn: Turn<Node>, draw: WindowedDraw, leftMs: number, now: number): boolean {
    const inFlight = this.#placement.inFlightFor(turn);
    if (inFlight < IN_FLIGHT_MIN) return true;
    if (inFlight >= Math.min(this.#successes, IN_FLIGHT_MAX)) return false;
    const timeoutMs = Math.min(
      attemptMsOf(draw.deadlineMs, draw),
      Math.max(leftMs, shortestAttemptMs(draw.deadlineMs)),
    );
    const since = this.#succeededAt[(this.#successes - 1 - inFlight) % IN_FLIGHT_MAX] as number;
    return now - since < timeoutMs * TIMEOUT_SHARE;
  }
}
