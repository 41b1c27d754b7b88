import type { Series, SeriesRef } from "../state/series.js";
import type { Restore, SequencePause, SequenceState, SinceRestore } from "../state/state.js";
import { deferredSkipOf } from "./deferred-skips.js";

const NOTHING: SinceRestore = { index: 0, skipPoints: [], importedIndex: 0 };

/** Whether the sequence waits for its lists. One that doesn't exist does too, since the restore may have lost it. */
export function isPaused(state: SequenceState, prefix: string): boolean {
  const restore = state.restore();
  if (restore?.pause === undefined) return isSkipping(restore);
  return state.pauses.of(prefix) !== undefined || state.sequence(prefix) === undefined;
}

/** The pause of a sequence that can resume on its own; undefined if it has resumed, or no restore knows it. */
export function pauseOf(state: SequenceState, prefix: string): SequencePause | undefined {
  return state.restore()?.pause && state.pauses.of(prefix);
}

/** Whether a list may have numbers of the series that Folio drew itself: before a restore, or in the lost data. */
export function awaitsList(state: SequenceState, series: Series): boolean {
  return pauseOf(state, series.prefix) !== undefined || deferredSkipOf(state, series, series) !== undefined;
}

/** Whether the cluster is between a restore below level 18, which skipped at once, and `folio end-skipping`. */
export function isSkipping(restore: Restore | undefined): restore is Restore {
  return restore !== undefined && restore.skips.length > 0;
}

/**
 * Reads what has happened to the series since the restore. Ending the skipping or deleting a sequence leaves these rows
 * behind, because a command can't scan the store. Such stale rows are recognized by their entry index, and ignored.
 */
export function sinceRestore(state: SequenceState, name: SeriesRef): SinceRestore {
  const oldest = state.restore()?.skips.at(-1);
  const stored = oldest && state.sinceRestore(name);
  if (oldest === undefined || stored === undefined) return NOTHING;
  const created = state.sequence(name.prefix)?.ledger.createdIndex;
  return created !== undefined && stored.index >= Math.max(oldest.since, created) ? stored : NOTHING;
}

/** Whether the series has had an import since the latest restore. */
export function wasImportedSinceRestore(state: SequenceState, name: SeriesRef): boolean {
  const newest = state.restore()?.skips[0];
  return newest !== undefined && sinceRestore(state, name).importedIndex >= newest.since;
}

/**
 * Records that the series had an import since the restore. An import that adds no number counts too: the operator has
 * listed the series' numbers, and none of them was lost.
 */
export function noteImport(state: SequenceState, name: SeriesRef, index: number): void {
  if (!isSkipping(state.restore()) || wasImportedSinceRestore(state, name)) return;
  state.putSinceRestore(name, { ...sinceRestore(state, name), index, importedIndex: index });
}
