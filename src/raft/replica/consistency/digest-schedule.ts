import type { LogIndex } from "../../core/types.js";
import type { ReplicatedState } from "../../state-machine/replicated-state.js";
import type { AppliedEntry, ApplyObserver } from "../applier.js";
import { LIMITS } from "../options.js";
import type { StateDigests } from "./checker.js";
import type { RowsDigest } from "./rows-digest.js";

const DAY_MS = 86_400_000;

/** Effective times, so it is at the same entry on every node; days in UTC. Before a cluster's first entry there is none. */
function isNextDay(previousTime: number, time: number): boolean {
  return previousTime > 0 && Math.floor(time / DAY_MS) > Math.floor(previousTime / DAY_MS);
}

/** Takes digests of the state at the same entries on every node. */
export class DigestSchedule implements ApplyObserver {
  readonly #replicated: ReplicatedState;
  readonly #digests: StateDigests;
  readonly #rows: RowsDigest;
  readonly #rowsIntervalEntries: number;

  constructor(options: {
    readonly replicated: ReplicatedState;
    readonly digests: StateDigests;
    readonly rows: RowsDigest;
    readonly rowsIntervalEntries: number;
  }) {
    this.#replicated = options.replicated;
    this.#digests = options.digests;
    this.#rows = options.rows;
    this.#rowsIntervalEntries = options.rowsIntervalEntries;
  }

  /** A digest is skipped while the previous one is still reading rows. */
  applied({ index, previousTime }: AppliedEntry): boolean {
    if (index % LIMITS.digestIntervalEntries === 0) this.#digests.taken("entries", this.#replicated.digest);
    const isPlace = index % this.#rowsIntervalEntries === 0 || isNextDay(previousTime, this.#replicated.time);
    return isPlace && !this.#rows.isBusy;
  }

  checkpointedAt(index: LogIndex): void {
    this.#rows.take(index);
  }
}
