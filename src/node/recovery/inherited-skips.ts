import { totalDistance } from "../../sequence/commands/restore.js";
import type { SequenceTables } from "../../sequence/machine/tables/tables.js";
import { NO_FLOOR } from "../../sequence/state/series.js";
import type { LostCounter, RestoreSkip } from "../../sequence/state/state.js";
import { type Reach, type Skipping, seriesId } from "./issued.js";
import type { SeriesName } from "./known-series.js";

// The lost or replaced cluster may itself come from a restore. What its series hadn't skipped yet passes to the new one.

/** The pending skips of archived or replaced data. */
export interface Inherited extends Pick<Skipping, "skips" | "restoredIndexes"> {
  /** The part of their distance that the new distance already includes. */
  readonly covered: number;
}

/** @returns nothing if the other data comes from the same restore as the restored state */
export function inherit(tables: SequenceTables, other: Skipping | undefined): readonly Inherited[] {
  return other === undefined || other.time === tables.restore()?.time ? [] : [{ ...other, covered: 0 }];
}

/**
 * The draws of replaced data are all known, so its skips only matter for the numbers that its own restore lost.
 * @param archived the archive's numbers that the restored state lacks; undefined if the restore reads no archive
 */
export function inheritFromReplaced(
  tables: SequenceTables,
  other: Skipping | undefined,
  { distance, archived }: { readonly distance: number; readonly archived: readonly Reach[] | undefined },
): readonly Inherited[] {
  const highest = highestPerSequence((archived ?? []).map(({ prefix, highest }) => ({ prefix, counter: highest })));
  // A lost counter stands for every series of its sequence. Only an archive shows how far each of them got.
  const isNeeded = ({ prefix, counter }: LostCounter) =>
    archived === undefined ||
    counter > Math.max(tables.sequence(prefix)?.ledger.highest ?? NO_FLOOR, highest.get(prefix)?.counter ?? NO_FLOOR);
  return inherit(tables, other).map(({ skips, restoredIndexes }) => ({
    skips: skips.map((skip) => ({ ...skip, lost: skip.lost.filter(isNeeded) })),
    restoredIndexes,
    covered: distance,
  }));
}

/** What the series would have skipped at its next draw in the other data: the distance, after the counter. */
export function inheritedBy(inherited: readonly Inherited[], series: SeriesName) {
  const pending = inherited.map(({ skips, restoredIndexes, covered }) => {
    const restoredIndex = restoredIndexes.get(seriesId(series)) ?? 0;
    return { skips: skips.filter(({ since }) => since > restoredIndex), covered };
  });
  const { distance, lost } = combine(pending);
  return { distance, counter: lost.get(series.prefix)?.counter ?? NO_FLOOR };
}

/** What new series must skip in addition to the restored state's own skips. */
export function inheritedByNewSeries(tables: SequenceTables, inherited: readonly Inherited[]) {
  const own = tables.restore()?.skips ?? [];
  const isOwn = (skip: RestoreSkip) =>
    own.some(({ since, distance }) => since === skip.since && distance === skip.distance);
  return combine(inherited.map(({ skips, covered }) => ({ skips: skips.filter((skip) => !isOwn(skip)), covered })));
}

function combine(inherited: readonly Pick<Inherited, "skips" | "covered">[]) {
  return {
    distance: Math.max(0, ...inherited.map(({ skips, covered }) => totalDistance({ skips }) - covered)),
    lost: highestPerSequence(inherited.flatMap(({ skips }) => skips.flatMap(({ lost }) => lost))),
  };
}

export function highestPerSequence(counters: readonly LostCounter[]): ReadonlyMap<string, LostCounter> {
  const highest = new Map<string, LostCounter>();
  for (const lost of counters) {
    if (lost.counter > (highest.get(lost.prefix)?.counter ?? NO_FLOOR)) highest.set(lost.prefix, lost);
  }
  return highest;
}
