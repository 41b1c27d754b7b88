import type { ArchiveGate } from "./gate.js";
import { followersOf, follows } from "./histories.js";
import { type Catalog, readCatalog } from "./layout.js";
import type { WriterOptions } from "./writer.js";

interface LookoutOptions extends Pick<WriterOptions, "target" | "clock"> {
  readonly gate: Pick<ArchiveGate, "seen" | "requestedAt" | "history">;
}

/**
 * Looks for successors of this node's cluster between two reads of the catalog. That normally takes one listing. It
 * decides nothing, and only says when the catalog should be read again.
 */
export class Lookout {
  readonly #options: LookoutOptions;
  #isLooking = false;
  /** When the last look began, and when one last found a change, in monotonic ms. */
  #lookedAt = Number.NEGATIVE_INFINITY;
  #newsAt = Number.NEGATIVE_INFINITY;

  constructor(options: LookoutOptions) {
    this.#options = options;
  }

  /** Whether a look has found a change, and no read of the catalog has begun since. */
  get hasNews(): boolean {
    return this.#newsAt > this.#options.gate.requestedAt;
  }

  /** Starts a look if neither a look nor a read of the catalog has begun for this long. */
  lookIfDue(intervalMs: number): void {
    const { clock, gate } = this.#options;
    const now = clock.monotonic();
    if (this.#isLooking || gate.seen === undefined) return;
    if (now - Math.max(this.#lookedAt, gate.requestedAt) < intervalMs) return;
    this.#isLooking = true;
    this.#lookedAt = now;
    void this.#findsChange(gate.seen.catalog)
      // The next look tries again, and the regular reads and writes report an outage.
      .catch(() => false)
      .then((hasChanged) => {
        this.#isLooking = false;
        if (hasChanged) this.#newsAt = clock.monotonic();
      });
  }

  async #findsChange(known: Catalog): Promise<boolean> {
    const { target, gate } = this.#options;
    const { clusterId } = gate.history;
    // A cluster records what it follows before it archives anything else, so these can't become successors.
    const unrelated = known.clusters.filter((other) => !follows(other, clusterId)).map(({ id }) => id);
    const found = await readCatalog(target, [clusterId, ...unrelated]);
    const summary = (catalog: Catalog) =>
      followersOf(catalog, clusterId)
        .map(({ id, hasResumed }) => `${id} ${hasResumed}`)
        .join();
    return summary(found) !== summary(known);
  }
}
