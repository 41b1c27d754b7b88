import { totalDistance } from "../../sequence/commands/restore.js";
import type { SequenceTables } from "../../sequence/machine/tables/tables.js";
import { NO_FLOOR } from "../../sequence/state/series.js";
import type { LostCounter, RestoreSkip } from "../../sequence/state/state.js";
import { type Skipping, seriesId } from "./issued.js";
import type { SeriesName } from "./known-series.js";

// The lost or replaced cluster may itself come from a restore. What its series hadn't skipped yet passes to the new one.

/** The pending skips of archived or replaced data, from restores that the restored state doesn't contain. */
export interface Inherited extends Pick<RestoreSkip, "distance">, Pick<Skipping, "advanced"> {
  /** By prefix. */
  readonly lost: ReadonlyMap<string, LostCounter>;
}

/** @param covered the part of the inherited distance that the new distance already includes */
export function inherit(
  tables: SequenceTables,
  other: Skipping | undefined,
  { archived, covered }: { readonly archived: ReadonlyMap<string, LostCounter>; readonly covered: number },
): readonly Inherited[] {
  const own = tables.restore();
  if (other === undefined || other.time === own?.time) return [];
  const skips = other.skips.filter(
    ({ since, distance }) => !own?.skips.some((skip) => skip.since === since && skip.distance === distance),
  );
  const distance = Math.max(0, totalDistance({ skips }) - covered);
  // A lost counter concerns every series of its sequence, so it is dropped once this restore knows which one reached it.
  const isUnknown = ({ prefix, counter }: LostCounter) =>
    counter > Math.max(tables.sequence(prefix)?.ledger.highest ?? NO_FLOOR, archived.get(prefix)?.counter ?? NO_FLOOR);
  return [
    {
      distance,
      lost: highestPerSequence(skips.flatMap(({ lost }) => lost.filter(isUnknown))),
      advanced: other.advanced,
    },
  ];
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
