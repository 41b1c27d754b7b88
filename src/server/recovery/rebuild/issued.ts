import type { JournalEntry, StateStore } from "../../../raft/machine.js";
import { blockIdAt, readHeader } from "../../../raft/offline.js";
import {
  type HistoryEnd,
  type OwedSkips,
  type Reach,
  readOwedSkips,
  readReaches,
} from "../../../sequence/public/offline.js";
import { type History, hasApplied } from "../archive/histories.js";
import type { ShopUsage } from "../state-machines.js";

// What a state says about the numbers that were issued, for a restore that must not repeat them.

/** The last entry that a restore or recovery keeps. */
export interface RestorePoint {
  /** In ms since the epoch. */
  readonly time: number;
  readonly index: number;
  /** The restored data. Comparing journals with it shows where another history branched off. */
  readonly history: History;
}

/** What happened after the point that is restored. */
export interface LaterHistory {
  /** The clusters that the new one continues. */
  readonly clusters: readonly string[];
  /** Where each history ended, even if it couldn't be read that far. */
  readonly ends?: readonly HistoryEnd[];
  readonly reaches: readonly Reach[];
  readonly skippings?: readonly Skipping[];
  /** The shop's ids at the end of each history. */
  readonly shops?: readonly ShopUsage[];
  /** The time of the newest entry of `clusters`, in ms since the epoch. */
  readonly time: number;
  /** Numbers per second of the busiest sequence, shortly before `time`. */
  readonly rate: number;
  /** Some entries couldn't be replayed, so `reaches` lacks their numbers. */
  readonly hasHole?: boolean;
}

/** The data of a stopped node, which a restore replaces. */
export interface ReplacedData {
  readonly folder: string;
  /** Where its counters stand. The safety distance must cover that. */
  readonly reaches: readonly Reach[];
  /** Like `reaches`, but with what its journal shows after the point that is restored. */
  readonly issued: readonly Reach[];
  readonly skipping?: Skipping | undefined;
  /** The shop's ids in the folder, and in the data that was moved aside there, if that was read. */
  readonly shops?: readonly ShopUsage[];
}

/** The skips that one cluster still owes. */
export interface Skipping extends OwedSkips {
  /**
   * The cluster whose state this is. Every restore creates a new cluster, so this also identifies the state's latest
   * restore.
   */
  readonly clusterId: string | undefined;
}

/** @param state flushed @returns undefined if it skips nothing */
export async function readSkipping(state: StateStore): Promise<Skipping | undefined> {
  const owed = await readOwedSkips(state);
  return owed && { clusterId: readHeader(state).configuration?.clusterId, ...owed };
}

/** Reads every series of a flushed state, with what its journal shows after the restore point, up to entry `last`. */
export function readReachesAfter(
  state: StateStore,
  { after, last }: { readonly after: RestorePoint; readonly last: number },
): Promise<readonly Reach[]> {
  return readReaches(state, { last, isRestored: (entry) => isRestored(state, entry, after) });
}

/** Whether the restored data has this journal entry too, so that its numbers aren't lost. */
function isRestored(state: StateStore, entry: JournalEntry, { time, index, history }: RestorePoint): boolean {
  if (entry.index <= history.appliedIndex) {
    const block = blockIdAt(state, entry.index);
    return block !== undefined && hasApplied(history, block);
  }
  // A survivor's log can go beyond its journal, so there is no hash to compare for this entry. Require both the time
  // and the index to fit: the clock may have been set back, and another cluster may have used the same index.
  return entry.time <= time && entry.index <= index;
}
