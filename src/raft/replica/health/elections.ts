import type { RaftCore } from "../../core/raft.js";
import type { Term } from "../../core/types.js";

const RECENT_MS = 600_000;
const ELECTIONS_KEPT = 1_000;

/**
 * An election that starts while the leader is still heard is a planned one, and calls just wait for it. Reporting it
 * would make all nodes unready at once, and leave a load balancer without a target.
 */
export function isHandover({ state }: RaftCore): boolean {
  return state.now - state.leaderHeardAt < state.options.electionTimeoutMs;
}

/** Counts the elections of the last ten minutes that followed the loss of a leader. */
export class RecentElections {
  /** In monotonic ms. */
  #times: readonly number[] = [];
  /** The last term whose leader this node knew. */
  #term: Term | undefined;
  #hasLostLeader = false;
  /** `isHandover` doesn't cover the old leader, which heard none. */
  #wasHandingOver = false;

  /** Called in every turn. */
  watch(core: RaftCore, now: number): void {
    if (core.leader === undefined) {
      this.#hasLostLeader ||= !isHandover(core) && !this.#wasHandingOver;
      return;
    }
    if (this.#hasLostLeader && core.term > (this.#term ?? core.term))
      this.#times = [...this.#times, now].slice(-ELECTIONS_KEPT);
    this.#wasHandingOver = core.roleName === "leader" && !core.acceptsProposals;
    this.#term = core.term;
    this.#hasLostLeader = false;
  }

  count(now: number): number {
    return this.#times.filter((at) => now - at < RECENT_MS).length;
  }
}
