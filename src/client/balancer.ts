/** How long a node that failed is passed over while others are at hand. */
const REST_MS = 1000;

export interface Turn<Node> {
  readonly index: number;
  readonly node: Node;
}

/** Spreads calls over the nodes in turn, and sends draws to the leader; a node that failed rests for a moment. */
export class LoadBalancer<Node> {
  /** Says why no node could be reached, from the transport's message. Absent if the node runs in this program. */
  readonly explain: ((message: string) => string) | undefined;
  hasReachedNode = false;
  readonly #nodes: readonly Node[];
  /** performance.now() until which the node rests. */
  readonly #restingUntil: number[];
  /** Draws go round separately: between other calls they might never reach the leader. */
  readonly #positions: Record<"draws" | "others", number>;
  /** According to its latest answer to a draw. */
  #leader: Turn<Node> | undefined;
  #closed = false;

  constructor(nodes: readonly Node[], explain?: (message: string) => string) {
    if (nodes.length === 0) throw new TypeError("at least one address is needed");
    this.#nodes = nodes;
    this.#restingUntil = nodes.map(() => 0);
    this.explain = explain;
    const first = Math.floor(Math.random() * nodes.length);
    this.#positions = { draws: first, others: first };
  }

  get size(): number {
    return this.#nodes.length;
  }

  /** Retries go round: late answers of a leader that is stopping must not pull them back. */
  take({ isDraw, isRetry }: { readonly isDraw: boolean; readonly isRetry: boolean }): Turn<Node> {
    if (isDraw && !isRetry && this.#leader !== undefined) return this.#leader;
    return this.#next(isDraw ? "draws" : "others");
  }

  /** The next node that is not resting; if all are, the one that has rested longest. */
  #next(calls: "draws" | "others"): Turn<Node> {
    const now = performance.now();
    let chosen = this.#positions[calls];
    for (let offset = 0; offset < this.#nodes.length; offset += 1) {
      const index = (this.#positions[calls] + offset) % this.#nodes.length;
      if (this.#rest(index) <= now) {
        chosen = index;
        break;
      }
      if (this.#rest(index) < this.#rest(chosen)) chosen = index;
    }
    this.#positions[calls] = (chosen + 1) % this.#nodes.length;
    return { index: chosen, node: this.#nodes[chosen] as Node };
  }

  failed(turn: Turn<Node>): void {
    this.#restingUntil[turn.index] = performance.now() + REST_MS;
    this.#doesNotLead(turn);
  }

  /** @param atLeader only answers to draws have it */
  succeeded(turn: Turn<Node>, atLeader: boolean | undefined): void {
    this.#restingUntil[turn.index] = 0;
    if (atLeader === true) this.#leader = turn;
    if (atLeader === false) this.#doesNotLead(turn);
  }

  #doesNotLead({ index }: Turn<Node>): void {
    if (this.#leader?.index === index) this.#leader = undefined;
  }

  /** The client is closed: calls under way end, and are not repeated. */
  get closed(): boolean {
    return this.#closed;
  }

  close(): void {
    this.#closed = true;
  }

  #rest(index: number): number {
    return this.#restingUntil[index] ?? 0;
  }
}
