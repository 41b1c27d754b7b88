import type { LogIndex } from "../../../raft/offline.js";

const SAMPLES_MAX = 1024;

/**
 * Remembers roughly when this process applied each entry, on its monotonic clock, to measure how far the archive lags.
 * The entries' own timestamps won't do, because a wrong clock would look like lag.
 */
export class AppliedTimes {
  #samples: { readonly index: LogIndex; readonly at: number }[] = [];

  /** Called periodically. */
  note(index: LogIndex, at: number): void {
    if (index > (this.#samples.at(-1)?.index ?? 0)) this.#samples.push({ index, at });
    if (this.#samples.length < SAMPLES_MAX) return;
    // Drop every other sample. Keep the oldest, because it tells how long an outage has lasted.
    this.#samples = this.#samples.filter((_, place) => place === 0 || place % 2 === 1);
  }

  /** Drops the samples that only concern entries up to this one. */
  forget(index: LogIndex): void {
    const kept = this.#samples.findIndex((sample) => sample.index > index);
    this.#samples.splice(0, kept === -1 ? this.#samples.length - 1 : kept);
  }

  /** undefined if the entry is newer than the last sample. */
  of(index: LogIndex): number | undefined {
    return this.#samples.find((sample) => sample.index >= index)?.at;
  }
}
