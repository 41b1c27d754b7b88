import { type LoadBalancer, SILENT_MS, type Turn } from "../balancer.js";
import type { FolioErrorCode } from "../error.js";

// Chooses the node for each draw. clients/README.md#which-node explains the rules.
/** This many draws may be in flight however slow the cluster is, so that a stall can't lock the client out. */
export const IN_FLIGHT_MIN = 256;
/** Time is counted in a timer's ticks, so that a program that blocks its event loop doesn't make a node look silent. */
export const TICK_MS = 250;
/** A node that completes none of its draws for this long is silent. */
const SILENT_TICKS = SILENT_MS / TICK_MS;
/** A sequence that has tried every address without finding the leader stays where it is for this long. */
const REST_TICKS = 8;
/** Each node has its own keys and rate limits, so another one may accept a caller that was denied with these codes. */
const DENIALS: readonly FolioErrorCode[] = ["UNAUTHENTICATED", "FORBIDDEN", "RATE_LIMIT_EXCEEDED"];
/** After a denial, the search for the leader prefers other nodes for this long. */
const AVOID_TICKS = 4;

interface Load {
  inFlight: number;
  /** When the node last completed a draw, or had none in flight. */
  quietSinceTick: number;
  avoidedUntilTick: number;
}

/** Where the draws of one sequence go. */
export class Route<Node> {
  /** Undefined if the next draw should choose a node. */
  turn: Turn<Node> | undefined;
  /** The sequence's draws in flight, by the node's index. */
  readonly inFlight: number[] = [];
  followersTried = 0;
  restsUntilTick = 0;
}

/** Counts the draws in flight at each node, and keeps those of one sequence at one node, so that they stay in order. */
export class DrawPlacement<Node> {
  readonly #balancer: LoadBalancer<Node>;
  readonly #loads: Load[];
  #tick = 0;

  constructor(balancer: LoadBalancer<Node>) {
    this.#balancer = balancer;
    this.#loads = Array.from({ length: balancer.size }, () => ({
      inFlight: 0,
      quietSinceTick: 0,
      avoidedUntilTick: 0,
    }));
  }

  tick(): void {
    this.#tick += 1;
  }

  /** The node for a sequence's next draw; undefined while that draw could overtake earlier ones at another node. */
  nextNode(route: Route<Node>): Turn<Node> | undefined {
    const turn = this.#unlessSilent(this.#balancer.leader) ?? this.#unlessSilent(route.turn) ?? this.#anotherNode();
    route.turn = turn;
    const mustDrain = route.inFlight.some(
      (count, index) => count > 0 && index !== turn.index && !this.#isSilent(index),
    );
    return mustDrain ? undefined : turn;
  }

  /** The draws that count against the limit at this node. Those that are stuck don't hold up a node that works. */
  inFlightFor({ index }: Turn<Node>): number {
    const countsAll = this.#isSilent(index);
    return this.#loads.reduce((sum, load, at) => (countsAll || !this.#isSilent(at) ? sum + load.inFlight : sum), 0);
  }

  /** Counts a draw that starts or ends at a node. */
  count(route: Route<Node>, { index }: Turn<Node>, change: 1 | -1): void {
    const load = this.#load(index);
    if (load.inFlight === 0) load.quietSinceTick = this.#tick;
    load.inFlight += change;
    route.inFlight[index] = (route.inFlight[index] ?? 0) + change;
  }

  /** Moves a draw to the node for its retry. The sequence's other draws follow it there. */
  retry(route: Route<Node>, failed: Turn<Node>): Turn<Node> {
    this.leave(route, failed);
    const turn = this.#unlessSilent(route.turn) ?? this.#anotherNode();
    if (turn.index === failed.index || this.#isStuck(turn.index)) return failed;
    route.turn = turn;
    this.count(route, failed, -1);
    this.count(route, turn, 1);
    return turn;
  }

  /** Makes a sequence choose again, unless it has already left this node. */
  leave(route: Route<Node>, { index }: Turn<Node>): void {
    if (route.turn?.index === index) route.turn = undefined;
  }

  /** A known leader keeps its draws even after a denial, or one tenant's expired token would slow down all others. */
  rejected(route: Route<Node>, turn: Turn<Node>, code: FolioErrorCode): void {
    const load = this.#load(turn.index);
    load.quietSinceTick = this.#tick;
    if (!DENIALS.includes(code)) return;
    load.avoidedUntilTick = this.#tick + AVOID_TICKS;
    this.leave(route, turn);
  }

  /** A node has executed a draw. If it isn't the leader, the sequence tries the next node. */
  completed(route: Route<Node>, turn: Turn<Node>, atLeader: boolean | undefined): void {
    this.#load(turn.index).quietSinceTick = this.#tick;
    if (atLeader === true) route.followersTried = 0;
    if (atLeader !== false || route.turn?.index !== turn.index || this.#tick < route.restsUntilTick) return;
    // Each move waits for the draws in flight, and the leader may not be among the addresses at all.
    if (++route.followersTried % this.#loads.length === 0) route.restsUntilTick = this.#tick + REST_TICKS;
    else route.turn = undefined;
  }

  /** Prefers healthy nodes, then those that denied a draw, silent ones, those that have just failed, and stuck ones. */
  #anotherNode(): Turn<Node> {
    return this.#balancer.next("draws", (index) => {
      if (this.#isStuck(index)) return Number.POSITIVE_INFINITY;
      if (this.#isSilent(index)) return 2;
      return this.#tick < this.#load(index).avoidedUntilTick ? 1 : 0;
    });
  }

  #unlessSilent(turn: Turn<Node> | undefined): Turn<Node> | undefined {
    return turn === undefined || this.#isSilent(turn.index) ? undefined : turn;
  }

  #isSilent(index: number): boolean {
    const { inFlight, quietSinceTick } = this.#load(index);
    return inFlight > 0 && this.#tick - quietSinceTick >= SILENT_TICKS;
  }

  /** A stuck node gets no more draws, not even retries. */
  #isStuck(index: number): boolean {
    return this.#isSilent(index) && this.#load(index).inFlight >= IN_FLIGHT_MIN;
  }

  #load(index: number): Load {
    return this.#loads[index] as Load;
  }
}
