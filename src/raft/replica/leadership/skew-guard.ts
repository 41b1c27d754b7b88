import { voterIds } from "../../core/quorum.js";
import type { RaftCore } from "../../core/raft.js";
import type { NodeId } from "../../core/types.js";
import type { ReplicaObserver } from "../ports.js";
import { ClockOffsets, type Moment } from "./clock-offsets.js";

interface SkewGuardOptions {
  readonly nodeId: NodeId;
  readonly skewMaxMs: number;
  readonly windowMs: number;
  readonly observer: ReplicaObserver;
}

/** Makes a leader with a skewed clock transfer leadership, and stamp no entries meanwhile. */
export class SkewGuard {
  readonly #options: SkewGuardOptions;
  readonly #clocks: ClockOffsets;
  #isSkewed = false;
  /**
   * Transfer attempts per voter since another node last led. If a target starts a term but wins no votes, this node is
   * re-elected and tries the next one.
   */
  readonly #attempts = new Map<NodeId, number>();
  /** The term and the local clock offset (wall minus monotonic) at the last check. */
  #watchedTerm = 0;
  #watchedWallMs = 0;

  constructor(options: SkewGuardOptions) {
    this.#options = options;
    this.#clocks = new ClockOffsets({ windowMs: options.windowMs });
  }

  /** @param peerWall the peer's wall clock as its frame carried it */
  heard(peer: NodeId, now: number, peerWall: number): void {
    this.#clocks.sample(peer, now, peerWall);
  }

  /**
   * Whether the leader's clock is too skewed to stamp an entry. Call it before each stamp, because a stamp in the
   * future is permanent. A new term or a jump of the local clock triggers a check at once.
   */
  forbidsStamp(core: RaftCore, at: Moment): boolean {
    const leapMs = Math.abs(at.wall - at.now - this.#watchedWallMs);
    if (core.term !== this.#watchedTerm || leapMs > this.#options.skewMaxMs / 4) this.watch(core, at);
    return this.#isSkewed;
  }

  /** Checks the clocks. Called periodically. */
  watch(core: RaftCore, at: Moment): void {
    this.#watchedTerm = core.term;
    this.#watchedWallMs = at.wall - at.now;
    if (core.leader !== undefined && core.leader !== this.#options.nodeId) this.#attempts.clear();
    const voters = voterIds(core.configuration);
    const offsetMs = core.roleName === "leader" ? this.#clocks.medianOffset(this.#options.nodeId, voters, at) : 0;
    const isSkewed = Math.abs(offsetMs) > this.#options.skewMaxMs;
    if (isSkewed !== this.#isSkewed) {
      this.#isSkewed = isSkewed;
      const text = isSkewed
        ? "This leader's clock strays from the cluster's"
        : "This node leads with a steady clock or not at all";
      this.#options.observer.notice(isSkewed ? "error" : "info", `${text}.`, { offsetMs: Math.round(offsetMs) });
    }
    if (!isSkewed) return;
    const steady = voters.filter((voter) => {
      const voterOffsetMs = voter === this.#options.nodeId ? undefined : this.#clocks.offsetOf(voter, at);
      return voterOffsetMs !== undefined && Math.abs(voterOffsetMs - offsetMs) <= this.#options.skewMaxMs;
    });
    // A voter heard recently may be gone by now. Prefer the longest log, and try the others before retrying one that
    // failed to take over.
    const attemptsOf = (voter: NodeId) => this.#attempts.get(voter) ?? 0;
    const matchOf = (voter: NodeId) => core.matchIndexOf(voter) ?? 0;
    const steadier = steady.sort((a, b) => attemptsOf(a) - attemptsOf(b) || matchOf(b) - matchOf(a))[0];
    if (steadier === undefined || !core.transferLeadership(steadier, at.now)) return;
    this.#attempts.set(steadier, attemptsOf(steadier) + 1);
  }
}
