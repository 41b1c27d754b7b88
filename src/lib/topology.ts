/** One end's view of the link to another node. */
export interface LinkView {
  readonly nodeId: number;
  readonly isUp: boolean;
  readonly roundTripMs: number | undefined;
}

/** Round trips within one site differ by less than this. */
const SAME_SITE_MS = 10;

/** Whether one round trip is longer than another by more than noise. */
export function isFarther(roundTripMs: number, thanMs: number): boolean {
  return roundTripMs > 1.5 * thanMs + SAME_SITE_MS;
}

/** Which nodes reach each other, and how quickly. The nodes' decisions and the advice for operators both come from here. */
export class Topology {
  readonly #voters: readonly number[];
  readonly #linksOf: (node: number) => readonly LinkView[] | undefined;

  /** @param linksOf undefined for a node whose links aren't known */
  constructor(voters: readonly number[], linksOf: (node: number) => readonly LinkView[] | undefined) {
    this.#voters = voters;
    this.#linksOf = linksOf;
  }

  /** Whether any voter reports a working link to this one. */
  isHeard(node: number): boolean {
    return this.#voters.some((voter) => this.#link(voter, node)?.isUp);
  }

  /** The pairs of these nodes in which at least one doesn't hear the other. */
  brokenPairs(nodes: readonly number[]): readonly (readonly [number, number])[] {
    const sorted = nodes.toSorted((a, b) => a - b);
    return sorted.flatMap((a) => sorted.filter((b) => a < b && !this.#isLinked(a, b)).map((b) => [a, b] as const));
  }

  isMajority(nodes: readonly number[]): boolean {
    return 2 * this.#voters.filter((voter) => nodes.includes(voter)).length > this.#voters.length;
  }

  /** Whether the node would reach a majority if only these nodes were running. */
  couldLead(node: number, running: readonly number[]): boolean {
    return running.includes(node) && this.isMajority(running.filter((other) => this.#isLinked(node, other)));
  }

  /** How long a commit would wait for the network if this voter led, in ms; undefined if too few links are measured. */
  roundTripToMajority(voter: number): number | undefined {
    const roundTrips = this.#voters.flatMap((other) => {
      if (other === voter) return 0;
      const measured = this.#link(voter, other)?.roundTripMs ?? this.#link(other, voter)?.roundTripMs;
      return measured !== undefined && this.#isLinked(voter, other) ? measured : [];
    });
    return roundTrips.sort((a, b) => a - b)[Math.floor(this.#voters.length / 2)];
  }

  /** A link counts as up until one of its ends reports otherwise. */
  #isLinked(a: number, b: number): boolean {
    return this.#link(a, b)?.isUp !== false && this.#link(b, a)?.isUp !== false;
  }

  #link(from: number, to: number): LinkView | undefined {
    return this.#linksOf(from)?.find(({ nodeId }) => nodeId === to);
  }
}

/** For example "nodes 1 and 3, nodes 2 and 3". */
export function describePairs(pairs: readonly (readonly [number, number])[]): string {
  return pairs.map(([a, b]) => `nodes ${a} and ${b}`).join(", ");
}
