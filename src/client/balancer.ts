import type { FolioError, Unreached } from "./error.js";

/** How long a node that failed is skipped while others are available. */
const SKIP_MS = 1000;
/** A node that completes no call for this long is silent. Replacing a frozen leader takes about as long. */
export const SILENT_MS = 1500;

/** The node that was picked for one attempt, and its position in the list of nodes. */
export interface Turn<Node> {
  readonly index: number;
  readonly node: Node;
}

/**
 * Spreads calls over the nodes round-robin, and sends draws to the leader. A node that failed is skipped for a moment.
 */
export class LoadBalancer<Node> {
  /** Turns the last attempt's error into advice when no node could be reached. Absent for an embedded node. */
  readonly explain: ((last: FolioError) => Unreached) | undefined;
  hasReachedNode = false;
  readonly #nodes: readonly Node[];
  /** For each node, the performance.now() until which it is skipped. */
  readonly #skippedUntil: number[];
  /**
   * Draws have their own round-robin position, because only a draw's response says whether its node leads. With a
   * shared position, a caller that alternates draws and reads on two nodes could send every draw to the follower.
   */
  readonly #positions: Record<"draws" | "others", number>;
  /** The node whose latest response to a draw said that it leads. */
  #leader: Turn<Node> | undefined;
  /** Until then, calls other than draws may go to the leader. Each success there extends it. */
  #leaderServesUntil = 0;
  #closed = false;

  constructor(nodes: readonly Node[], explain?: (last: FolioError) => Unreached) {
    if (nodes.length === 0) throw new TypeError("at least one address is needed");
    this.#nodes = nodes;
    this.#skippedUntil = nodes.map(() => 0);
    this.explain = explain;
    const first = Math.floor(Math.random() * nodes.length);
    this.#positions = { draws: first, others: first };
  }

  get size(): number {
    return this.#nodes.length;
  }

  /**
   * Picks the node for an attempt. Retries ignore the known leader, because a late response from a leader that is
   * shutting down could mark it as the leader again, and the retry would go back to it.
   */
  take({ isDraw, isRetry }: { readonly isDraw: boolean; readonly isRetry: boolean }): Turn<Node> {
    if (isDraw && !isRetry && this.#leader !== undefined) return this.#leader;
    return this.next(isDraw ? "draws" : "others");
  }

  get leader(): Turn<Node> | undefined {
    return this.#leader;
  }

  /** The leader, if its latest response was a recent success. So neither a frozen node nor a denial holds calls. */
  get servingLeader(): Turn<Node> | undefined {
    return performance.now() < this.#leaderServesUntil ? this.#leader : undefined;
  }

  /**
   * Picks the next node that isn't being skipped; if all are, the one that failed first.
   * @param postponedMs lets the caller treat a node as skipped for this long
   */
  next(calls: "draws" | "others", postponedMs?: (index: number) => number): Turn<Node> {
    const now = performance.now();
    let chosen = this.#positions[calls];
    let earliest = Number.POSITIVE_INFINITY;
    for (let offset = 0; offset < this.#nodes.length; offset += 1) {
      const index = (this.#positions[calls] + offset) % this.#nodes.length;
      const dueAt = Math.max(this.#skippedUntil[index] ?? 0, now + (postponedMs?.(index) ?? 0));
      if (dueAt < earliest) [chosen, earliest] = [index, dueAt];
    }
    this.#positions[calls] = (chosen + 1) % this.#nodes.length;
    return { index: chosen, node: this.#nodes[chosen] as Node };
  }

  failed(turn: Turn<Node>): void {
    this.#skippedUntil[turn.index] = performance.now() + SKIP_MS;
    this.#doesNotLead(turn);
  }

  rejected({ index }: Turn<Node>): void {
    if (this.#leader?.index === index) this.#leaderServesUntil = 0;
  }

  /** @param atLeader whether the node said that it is the leader; undefined unless the call was a draw */
  succeeded(turn: Turn<Node>, atLeader: boolean | undefined): void {
    this.#skippedUntil[turn.index] = 0;
    if (atLeader === true) this.#leader = turn;
    if (atLeader === false) this.#doesNotLead(turn);
    if (this.#leader?.index === turn.index) this.#leaderServesUntil = performance.now() + SILENT_MS;
  }

  #doesNotLead({ index }: Turn<Node>): void {
    if (this.#leader?.index === index) this.#leader = undefined;
  }

  /** Whether the client is closed. Calls in flight are then no longer retried. */
  get closed(): boolean {
    return this.#closed;
  }

  close(): void {
    this.#closed = true;
  }
}
