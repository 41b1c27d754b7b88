import { voterIds } from "../../core/quorum.js";
import type { RaftCore } from "../../core/raft.js";
import type { NodeId } from "../../core/types.js";
import type { ReplicaObserver } from "../ports.js";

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

interface Sample {
  readonly at: number;
  /** The peer's wall clock minus our monotonic one, in ms, less the time the frame took. */
  readonly offsetMs: number;
}

/** The same instant on this node's monotonic and wall clocks, in ms. */
export interface Moment {
  readonly now: number;
  readonly wall: number;
}

const SAMPLES_PER_PEER_MAX = 16;

/**
 * Estimates how far the peers' wall clocks are from this node's. Every frame carries its sender's clock. Delays and
 * local pauses only make a clock look late, so the highest recent sample is the best. Samples are stored relative to
 * the monotonic clock, so a jump of the local wall clock shows at once.
 */
export class ClockOffsets {
  readonly #windowMs: number;
  readonly #samples = new Map<NodeId, Sample[]>();

  constructor(options: { readonly windowMs: number }) {
    this.#windowMs = options.windowMs;
  }

  /**
   * @param now monotonic ms
   * @param peerWall the sender's wall clock as the frame carried it
   */
  sample(peer: NodeId, now: number, peerWall: number): void {
    const offsetMs = peerWall - now;
    const samples = this.#samples.get(peer) ?? [];
    const newest = samples.at(-1);
    // One sample per sixteenth of the window is enough; the best of it stays.
    if (newest !== undefined && now - newest.at < this.#windowMs / SAMPLES_PER_PEER_MAX) {
      if (offsetMs > newest.offsetMs) samples[samples.length - 1] = { at: newest.at, offsetMs };
    } else {
      samples.push({ at: now, offsetMs });
      if (samples.length > SAMPLES_PER_PEER_MAX) samples.shift();
    }
    this.#samples.set(peer, samples);
  }

  /** The peer's wall clock minus ours, in ms; undefined when the peer was not heard lately. */
  offsetOf(peer: NodeId, { now, wall }: Moment): number | undefined {
    const recent = (this.#samples.get(peer) ?? []).filter((sample) => now - sample.at <= this.#windowMs);
    if (recent.length === 0) return undefined;
    return Math.max(...recent.map((sample) => sample.offsetMs)) - (wall - now);
  }

  /**
   * The median of the voters' clocks minus ours, in ms, our own (0) included; 0 while fewer than a
   * majority of them are heard, since then nothing can be said.
   */
  medianOffset(self: NodeId, voters: readonly NodeId[], at: Moment): number {
    const offsets: number[] = [];
    for (const voter of voters) {
      const offset = voter === self ? 0 : this.offsetOf(voter, at);
      if (offset !== undefined) offsets.push(offset);
    }
    if (offsets.length * 2 <= voters.length) return 0;
    offsets.sort((a, b) => a - b);
    const middle = Math.floor((offsets.length - 1) / 2);
    const low = offsets[middle] ?? 0;
    const high = offsets[offsets.length - 1 - middle] ?? 0;
    // With an even count, use the middle clock nearer to ours, in the leader's favour.
    return Math.abs(low) < Math.abs(high) ? low : high;
  }
}
