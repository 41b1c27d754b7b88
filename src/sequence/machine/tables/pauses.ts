import { StoredDeferredSkip, StoredPause } from "../../../generated/folio/sequence/v1/sequence.js";
import type { StateRow, StateStore } from "../../../raft/machine.js";
import type { DeferredSkip, SeriesRef } from "../../state/series.js";
import type { PauseRows, SequencePause } from "../../state/state.js";
import { deferredSkipKey, pauseKey } from "../codec/row-keys.js";

type Rows = Pick<StateStore, "get" | "put" | "delete">;

/** These rows are only read around a restore, so they have no cache. */
export class PauseTable implements PauseRows {
  readonly #state: Rows;
  readonly #formerVersion: (prefix: string) => number;

  /** @param formerVersion the last version of the deleted sequence with this name; 0 if there is none */
  constructor(state: Rows, formerVersion: (prefix: string) => number) {
    this.#state = state;
    this.#formerVersion = formerVersion;
  }

  of(prefix: string): SequencePause | undefined {
    const bytes = this.#state.get(pauseKey(prefix));
    return bytes && StoredPause.decode(bytes);
  }

  put(prefix: string, pause: SequencePause | undefined): void {
    if (pause === undefined) this.#state.delete(pauseKey(prefix));
    else this.#state.put(pauseKey(prefix), StoredPause.encode(pause).finish());
  }

  deferredSkip(series: SeriesRef): DeferredSkip | undefined {
    const bytes = this.#state.get(deferredSkipKey(series));
    const stored = bytes && StoredDeferredSkip.decode(bytes);
    // A deletion can't scan for its sequence's rows, so they stay behind.
    return stored !== undefined && stored.formerVersion === this.#formerVersion(series.prefix)
      ? stored.skip
      : undefined;
  }

  putDeferredSkip(series: SeriesRef, skip: DeferredSkip): void {
    const stored = { skip, scopeKey: series.scopeKey, formerVersion: this.#formerVersion(series.prefix) };
    this.#state.put(deferredSkipKey(series), StoredDeferredSkip.encode(stored).finish());
  }

  /** Reads the row, and deletes it. */
  takeDeferredSkip(series: SeriesRef): DeferredSkip | undefined {
    const skip = this.deferredSkip(series);
    if (skip !== undefined) this.#state.delete(deferredSkipKey(series));
    return skip;
  }
}

/** The series that a row of m1/deferred belongs to. */
export function seriesOfDeferredSkip({ key, value }: StateRow): SeriesRef {
  const [, , prefix = "", period = ""] = key.split("/");
  return { prefix, period, scopeKey: StoredDeferredSkip.decode(value).scopeKey };
}
