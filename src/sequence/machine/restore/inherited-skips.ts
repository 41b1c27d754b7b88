import { eachRow, type StateStore } from "../../../raft/machine.js";
import { isSkipping, totalDistance } from "../../bounds/bounds.js";
import { NO_FLOOR, type SeriesRef } from "../../state/series.js";
import type { LostCounter, Restore, RestoreSkip } from "../../state/state.js";
import { ALL_SERIES } from "../codec/row-keys.js";
import { seriesOfRow } from "../codec/rows.js";
import { SequenceMachine } from "../sequence-machine.js";
import type { SequenceTables } from "../tables/tables.js";
import { counterId, type Reach } from "./reaches.js";

// The lost or replaced cluster may itself come from a restore, and some of its series may not have skipped that
// restore's safety distance yet. The new cluster inherits those pending skips. A skip consists of a distance and "lost
// counters": for each sequence, the highest counter known to have been issued in the data that the restore lost.

/** A state's pending skips. They stand for numbers that earlier restores lost, so the next restore inherits them. */
export interface OwedSkips extends Pick<Restore, "skips"> {
  /**
   * The index of the entry in which each series last skipped, by `counterId`. Skips that began later are still pending
   * for it.
   */
  readonly restoredIndexes: ReadonlyMap<string, number>;
}

/** @param state flushed @returns undefined if it skips nothing */
export async function readOwedSkips(state: StateStore): Promise<OwedSkips | undefined> {
  const restore = new SequenceMachine(state).tables.restore();
  if (!isSkipping(restore)) return undefined;
  const restoredIndexes = new Map<string, number>();
  for await (const row of eachRow(state, ALL_SERIES)) {
    const series = seriesOfRow(row);
    restoredIndexes.set(counterId(series), series.restoredIndex);
  }
  return { skips: restore.skips, restoredIndexes };
}

/** The pending skips of archived or replaced data. */
export interface Inherited extends OwedSkips {
  /** How much of their distance needn't be added, because the new restore's own distance already covers it. */
  readonly covered: number;
}

/**
 * An archived cluster may have drawn after its archive ends, so its pending distance is added to the new one in full.
 */
export function inheritFromArchive(others: readonly OwedSkips[]): readonly Inherited[] {
  return others.map((other) => ({ ...other, covered: 0 }));
}

/**
 * The draws of replaced data are all known, so its skips only matter for the numbers that its own restore lost.
 * @param archived the archive's numbers that the restored state lacks; undefined if the restore reads no archive
 */
export function inheritFromReplaced(
  tables: SequenceTables,
  other: OwedSkips | undefined,
  { distance, archived }: { readonly distance: number; readonly archived: readonly Reach[] | undefined },
): readonly Inherited[] {
  if (other === undefined) return [];
  const highest = highestPerSequence((archived ?? []).map(({ prefix, highest }) => ({ prefix, counter: highest })));
  // A lost counter applies to every series of its sequence. It can only be dropped if an archive shows how far each
  // series got, and the restored state or the archive has reached that counter.
  const isNeeded = ({ prefix, counter }: LostCounter) =>
    archived === undefined ||
    counter > Math.max(tables.sequence(prefix)?.ledger.highest ?? NO_FLOOR, highest.get(prefix)?.counter ?? NO_FLOOR);
  const skips = other.skips.map((skip) => (knows(tables, skip) ? skip : { ...skip, lost: skip.lost.filter(isNeeded) }));
  return [{ ...other, skips, covered: distance }];
}

/** The lost counter and the distance that the series still had to skip in the archived or replaced data. */
export function inheritedBy(inherited: readonly Inherited[], series: SeriesRef) {
  const pending = inherited.map(({ skips, restoredIndexes, covered }) => {
    // The entry in which this series last skipped. It still owes the skips of restores that began (`since`) later.
    const restoredIndex = restoredIndexes.get(counterId(series)) ?? 0;
    return { skips: skips.filter(({ since }) => since > restoredIndex), covered };
  });
  const { distance, lost } = combine(pending);
  return { distance, counter: lost.get(series.prefix)?.counter ?? NO_FLOOR };
}

/** The distance and lost counters that new series inherit, without the restored state's own skips. */
export function inheritedByNewSeries(tables: SequenceTables, inherited: readonly Inherited[]) {
  return combine(
    inherited.map(({ skips, covered }) => ({ skips: skips.filter((skip) => !knows(tables, skip)), covered })),
  );
}

/** Whether the restored state already has this skip, so that it needn't be inherited. */
function knows(tables: SequenceTables, skip: RestoreSkip): boolean {
  return tables.restore()?.skips.map(skipId).includes(skipId(skip)) === true;
}

/** Two restores of one backup begin at the same entry, so `since` alone doesn't identify a skip. */
function skipId({ since, distance, lost }: RestoreSkip): string {
  return JSON.stringify([since, distance, lost.map(({ prefix, counter }) => [prefix, counter])]);
}

/** Takes the largest outstanding distance, and each sequence's highest lost counter. NO_FLOOR stands for no counter. */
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
