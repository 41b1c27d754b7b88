import type { Series } from "../state/series.js";
import type { Restore, SequenceState, SinceRestore } from "../state/state.js";

export type SeriesName = Pick<Series, "prefix" | "period" | "scopeKey">;

const NOTHING: SinceRestore = { index: 0, skipPoints: [], importedIndex: 0 };

/** Whether the cluster is between a restore and `folio end-skipping`. */
export function isSkipping(restore: Restore | undefined): restore is Restore {
  return restore !== undefined && restore.skips.length > 0;
}

/** No command may visit all rows, so those of an ended skipping or a deleted sequence stay behind, and are ignored here. */
export function sinceRestore(state: SequenceState, name: SeriesName): SinceRestore {
  const oldest = state.restore()?.skips.at(-1);
  const stored = oldest && state.sinceRestore(name);
  if (oldest === undefined || stored === undefined) return NOTHING;
  const created = state.sequence(name.prefix)?.ledger.createdIndex;
  return created !== undefined && stored.index >= Math.max(oldest.since, created) ? stored : NOTHING;
}

/** Whether the series has had an import since the latest restore. */
export function wasImportedSinceRestore(state: SequenceState, name: SeriesName): boolean {
  const newest = state.restore()?.skips[0];
  return newest !== undefined && sinceRestore(state, name).importedIndex >= newest.since;
}

/** A list without a new number counts too: it shows that the series lost none. */
export function noteImport(state: SequenceState, name: SeriesName, index: number): void {
  if (!isSkipping(state.restore()) || wasImportedSinceRestore(state, name)) return;
  state.putSinceRestore(name, { ...sinceRestore(state, name), index, importedIndex: index });
}
