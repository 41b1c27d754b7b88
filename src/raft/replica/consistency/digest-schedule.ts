import type { LogIndex } from "../../core/types.js";
import type { ReplicatedState } from "../../state-machine/replicated-state.js";
import type { AppliedEntry, ApplyObserver } from "../applier.js";
import { LIMITS } from "../options.js";
import type { StateDigests } from "./checker.js";
import type { RowsDigest } from "./rows-digest.js";

const DAY_MS = 86_400_000;

/** Whether an entry starts a new UTC day. It uses entry times, so all nodes agree. A cluster's first entry doesn't. */
function isNextDay(previousTime: number, time: number): boolean {
  return previousTime > 0 && Math.floor(time / DAY_MS) > Math.floor(previousTime / DAY_MS);
}

interface DigestScheduleOptions {
  readonly replicated: ReplicatedState;
  readonly digests: StateDigests;
  readonly rows: RowsDigest;
  readonly rowsIntervalEntries: number;
}

/** Takes digests of the state at the same entries on every node. */
export class DigestSchedule implements ApplyObserver {
  readonly #options: DigestScheduleOptions;

  constructor(options: DigestScheduleOptions) {
    this.#options = options;
  }

  /** A digest is skipped while the previous one is still reading rows. */
  applied({ index, previousTime }: AppliedEntry): boolean {
    if (index % LIMITS.digestIntervalEntries === 0)
      this.#options.digests.taken("entries", this.#options.replicated.digest);
    const isPlace =
      index % this.#options.rowsIntervalEntries === 0 || isNextDay(previousTime, this.#options.replicated.time);
    return isPlace && !this.#options.rows.isBusy;
  }

  checkpointedAt(index: LogIndex): void {
    this.#options.rows.take(index);
  }
}
