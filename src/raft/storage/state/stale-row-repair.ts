import type { DiskOperation, DiskRange, DiskRow } from "../disk.js";
import type { CheckpointTrail } from "./checkpoint-markers.js";
import { STATE_KEYS } from "./keys.js";

/**
 * Versions that held LevelDB's snapshots beside writes have left states in which `get` may find an older value than the last one
 * written, now or once tables are merged (README). Iterators are not misled. So every row that may have an older value is written
 * once more, as an iterator reads it: the newest value lies in front from then on.
 *
 * What is passed over here those versions wrote once and never changed: the journal (j/), what finds its blocks by prefix and by
 * number (m1/a/, m1/i/), and documents (m1/r/). That is most of a state.
 */
export const CHANGING_RANGES: readonly Pick<DiskRange, "gte" | "lt">[] = [
  { gte: STATE_KEYS.gte, lt: "j/" },
  { gte: "j0", lt: "m1/a/" },
  { gte: "m1/a0", lt: "m1/i/" },
  { gte: "m1/i0", lt: "m1/r/" },
  { gte: "m1/r0", lt: STATE_KEYS.lt },
];

/** Several MiB to a synced write: it is only waited for when a store is opened. */
const BATCH_BYTES = 4 * 1024 * 1024;

/** Gathers the rows of these ranges, as they are, into batches. Interrupted at any place, all of it is done again. */
export class StaleRowRepair {
  readonly #trail: CheckpointTrail;
  #gathered: DiskOperation[] = [];
  #gatheredBytes = 0;

  constructor(trail: CheckpointTrail) {
    this.#trail = trail;
  }

  /** @returns what is to be written now, if there is enough of it */
  add(rows: readonly DiskRow[]): DiskOperation[] | undefined {
    for (const [key, value] of rows) {
      this.#gathered.push({ type: "put", key, value });
      this.#gatheredBytes += key.length + value.length;
    }
    return this.#gatheredBytes < BATCH_BYTES ? undefined : this.#batch();
  }

  /** The last batch, which also says that all has been written. */
  finish(): DiskOperation[] {
    this.#trail.believe();
    return this.#batch();
  }

  #batch(): DiskOperation[] {
    const operations = [...this.#trail.advance(this.#gatheredBytes), ...this.#gathered];
    this.#gathered = [];
    this.#gatheredBytes = 0;
    return operations;
  }
}
