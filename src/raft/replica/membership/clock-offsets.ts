import type { Member, NodeId } from "../../core/types.js";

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
const NO_SAMPLES: readonly Sample[] = [];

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
    // One sample per sixteenth of the window is enough, so keep the highest.
    if (newest !== undefined && now - newest.at < this.#windowMs / SAMPLES_PER_PEER_MAX) {
      if (offsetMs > newest.offsetMs) samples[samples.length - 1] = { at: newest.at, offsetMs };
    } else {
      samples.push({ at: now, offsetMs });
      if (samples.length > SAMPLES_PER_PEER_MAX) samples.shift();
    }
    this.#samples.set(peer, samples);
  }

  /** The peer's wall clock minus ours, in ms; undefined without a recent sample. */
  offsetOf(peer: NodeId, { now, wall }: Moment): number | undefined {
    const recent = (this.#samples.get(peer) ?? []).filter((sample) => now - sample.at <= this.#windowMs);
    if (recent.length === 0) return undefined;
    return Math.max(...recent.map((sample) => sample.offsetMs)) - (wall - now);
  }

  /**
   * The most advanced clock among the other voters, in ms since the epoch; undefined if none was ever heard. It runs
   * for every entry, so it allocates nothing.
   *
   * The window ends at the last sample instead of now. A leader that was paused or cut off has no recent samples, but
   * the entries that it appends may still commit. A voter's older samples count too, because the first frames after a
   * pause waited in the socket, and make its clock look as late as the pause was long.
   */
  latestWall(members: readonly Member[], now: number): number | undefined {
    let heardAt = Number.NEGATIVE_INFINITY;
    for (const member of members) heardAt = Math.max(heardAt, this.#votersSamples(member).at(-1)?.at ?? heardAt);
    if (heardAt === Number.NEGATIVE_INFINITY) return undefined;
    let offsetMs = Number.NEGATIVE_INFINITY;
    for (const member of members) {
      const samples = this.#votersSamples(member);
      if (heardAt - (samples.at(-1)?.at ?? heardAt) > this.#windowMs) continue;
      for (const sample of samples) offsetMs = Math.max(offsetMs, sample.offsetMs);
    }
    return Math.floor(now + offsetMs);
  }

  #votersSamples({ id, kind }: Member): readonly Sample[] {
    return (kind === "voter" ? this.#samples.get(id) : undefined) ?? NO_SAMPLES;
  }

  /**
   * The median offset of the voters' clocks from ours in ms, counting ours as 0. Returns 0 without recent samples from
   * a majority.
   */
  medianOffset(self: NodeId, voters: readonly NodeId[], at: Moment): number {
    const offsets = voters.flatMap((voter) => (voter === self ? 0 : (this.offsetOf(voter, at) ?? [])));
    return offsets.length * 2 <= voters.length ? 0 : median(offsets);
  }

  /**
   * How far our clock is ahead of the median of the other voters' clocks, in ms; 0 without a recent sample. If only two
   * clocks are known, both nodes report the difference.
   */
  ownSkew(voters: readonly NodeId[], at: Moment): number {
    return median(voters.flatMap((voter) => this.offsetOf(voter, at) ?? []).map((offsetMs) => -offsetMs));
  }
}

/** With an even count, this is the middle offset that is nearer to our own clock. It is 0 for an empty list. */
function median(offsets: readonly number[]): number {
  const sorted = offsets.toSorted((a, b) => a - b);
  const middle = Math.floor((sorted.length - 1) / 2);
  const low = sorted[middle] ?? 0;
  const high = sorted[sorted.length - 1 - middle] ?? 0;
  return Math.abs(low) < Math.abs(high) ? low : high;
}
