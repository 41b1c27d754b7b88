import { setTimeout as sleep } from "node:timers/promises";
import type { System } from "./system.js";

/** The first and the last time that a node said it leads in a term. */
export interface Leadership {
  readonly node: number;
  readonly term: number;
  readonly fromMs: number;
  toMs: number;
}

/** Counts elections by the growth of the leader's term. That includes failed elections, once a later one is won. */
export function electionsBetween(terms: readonly Leadership[], fromMs: number, toMs: number): number {
  const termAt = (timeMs: number) => (terms.findLast((one) => one.fromMs <= timeMs) ?? terms[0])?.term ?? 0;
  return termAt(toMs) - termAt(fromMs);
}

const POLL_MS = 100;
const ELECTION_WAIT_MS = 60_000;

/** Asks each node ten times a second whether it leads. */
export class LeaderWatch {
  readonly terms: Leadership[] = [];
  readonly #now: () => number;
  readonly #polling: Promise<unknown>;
  #isStopped = false;

  constructor(system: System, nodes: readonly number[], now: () => number) {
    this.#now = now;
    this.#polling = Promise.all(nodes.map((node) => this.#poll(system, node)));
  }

  get latest(): number | undefined {
    return this.terms.at(-1)?.node;
  }

  /** Waits until a node has just said that it leads. */
  async current(): Promise<number> {
    const since = this.#now();
    while (this.#now() < since + ELECTION_WAIT_MS) {
      const latest = this.terms.at(-1);
      if (latest !== undefined && latest.toMs >= since - 2 * POLL_MS) return latest.node;
      await sleep(POLL_MS / 4);
    }
    throw new Error(`no node said that it leads for ${ELECTION_WAIT_MS / 1000} s`);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#polling;
  }

  async #poll(system: System, node: number): Promise<void> {
    while (!this.#isStopped) {
      const term = await system.leadingTerm(node);
      const latest = this.terms.at(-1);
      const nowMs = Math.round(this.#now());
      // A deposed leader may still claim its old term, which is ignored.
      if (term !== undefined && term > (latest?.term ?? 0)) this.terms.push({ node, term, fromMs: nowMs, toMs: nowMs });
      else if (latest !== undefined && term === latest.term) latest.toMs = nowMs;
      await sleep(POLL_MS);
    }
  }
}
