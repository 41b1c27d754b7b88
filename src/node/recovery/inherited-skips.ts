import { totalDistance } from "../../sequence/commands/restore.js";
import type { SequenceTables } from "../../sequence/machine/tables/tables.js";
import { NO_FLOOR } from "../../sequence/state/series.js";
import type { LostCounter, RestoreSkip } from "../../sequence/state/state.js";
import { type Reach, type Skipping, seriesId } from "./issued.js";
import type { SeriesName } from "./known-series.js";

// The lost or replaced cluster may itself come from a restore. What its series hadn't skipped yet passes to the new one.

/** The pending skips of archived or replaced data, from restores that the restored state doesn't contain. */
export interface Inherited extends Pick<RestoreSkip, "distance">, Pick<Skipping, "advanced"> {
  /** By prefix. */
  readonly lost: ReadonlyMap<string, LostCounter>;
}

/** @returns nothing if the other data has no restore that the restored state lacks */
export function inherit(tables: SequenceTables, other: Skipping | undefined): readonly Inherited[] {
  const own = tables.restore();
  if (other === undefined || other.time === own?.time) return [];
  const skips = other.skips.filter(
    ({ since, distance }) => !own?.skips.some((skip) => skip.since === since && skip.distance === distance),
  );
  const lost = highestPerSequence(skips.flatMap((skip) => skip.lost));
  return [{ distance: totalDistance({ skips }), lost, advanced: other.advanced }];
}

/**
 * Replaced data has no lost end, so its series only skip for the sake of the numbers that its own restore lost.
 * @param covered the new distance, which counts towards the inherited one
 * @param archived the archive's numbers that the restored state lacks; undefined if the restore reads no archive
 */
export function inheritFromReplaced(
  tables: SequenceTables,
  other: Skipping | undefined,
  { covered, archived }: { readonly covered: number; readonly archived: readonly Reach[] | undefined },
): readonly Inherited[] {
  const highest = highestPerSequence((archived ?? []).map(({ prefix, highest }) => ({ prefix, counter: highest })));
  // A lost counter stands for every series of its sequence. Only an archive shows how far each of them got.
  const isNeeded = ({ prefix, counter }: LostCounter) =>
    archived === undefined ||
    counter > Math.max(tables.sequence(prefix)?.ledger.highest ?? NO_FLOOR, highest.get(prefix)?.counter ?? NO_FLOOR);
  return inherit(tables, other).map(({ distance, lost, advanced }) => ({
    distance: Math.max(0, distance - covered),
    lost: highestPerSequence([...lost.values()].filter(isNeeded)),
    advanced,
  }));
}

/** The inherited distance for this series. Without a series, the distance for new ones. */
export function inheritedDistance(inherited: readonly Inherited[], series?: SeriesName): number {
  const pending = inherited.filter(({ advanced }) => series === undefined || !advanced.has(seriesId(series)));
  return Math.max(0, ...pending.map(({ distance }) => distance));
}

/** The highest inherited lost counter that applies to this series; NO_FLOOR if there is none. */
export function inheritedCounter(inherited: readonly Inherited[], series: SeriesName): number {
  const pending = inherited.filter(({ advanced }) => !advanced.has(seriesId(series)));
  return Math.max(NO_FLOOR, ...pending.map(({ lost }) => lost.get(series.prefix)?.counter ?? NO_FLOOR));
}

export function highestPerSequence(counters: readonly LostCounter[]): ReadonlyMap<string, LostCounter> {
  const highest = new Map<string, LostCounter>();
  for (const lost of counters) {
    if (lost.counter > (highest.get(lost.prefix)?.counter ?? NO_FLOOR)) highest.set(lost.prefix, lost);
  }
  return highest;
}
