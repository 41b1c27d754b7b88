import type { Stores } from "./stores.js";

/** A placeholder for the data directory's path, which must not appear in responses that need no API key. */
export const DATA_DIR = "<data-dir>";

export interface NodeFolder {
  readonly dataDir: string;
  readonly nodeId: number;
}

/** The data folders of stopped nodes. data-dir/local-folders.ts has the real ones. Each function closes the stores that it opens. */
export interface DataFolders {
  /** @throws RecoveryRefused if a node is running there */
  requireUnused(dataDir: string): Promise<void>;
  /** @throws RecoveryRefused unless it is empty, or holds only the leftovers of an interrupted restore */
  requireFillable(dataDir: string): Promise<void>;
  /** Where the last restore moved the folder's data; undefined if none did. */
  replacedDataIn(dataDir: string): string | undefined;
  /** Opens a disposable copy. @returns undefined if the folder has no stores @throws StorageFailure */
  inspect<Result>(
    dataDir: string,
    run: (stores: Stores, nodeId: number) => Promise<Result>,
  ): Promise<Result | undefined>;
  /** Creates stores, which only stay if `run` succeeds. */
  fill<Result>(folder: NodeFolder, run: (stores: Stores) => Promise<Result>): Promise<Result>;
  /** Like `fill`, but then moves the old data of this folder and the others aside. */
  replace<Result>(
    folder: NodeFolder,
    others: readonly string[],
    run: (stores: Stores) => Promise<Result>,
  ): Promise<{ readonly result: Result; readonly moved: readonly string[] }>;
  /** Creates stores that are deleted afterwards. */
  inScratch<Result>(run: (stores: Stores) => Promise<Result>): Promise<Result>;
  /** Opens the stores of a surviving node for `folio recover`, even if an earlier recovery was interrupted. */
  openToRecover<Result>(
    folder: NodeFolder,
    run: (stores: Stores, keeper: PlanKeeper) => Promise<Result>,
  ): Promise<Result>;
}

/** The parameters of a recovery that the next run needs if this one is interrupted. */
export interface RecoveryPlan {
  /**
   * The time of the newest surviving entry, in ms since the epoch. A later run can't get it from the log, whose newest
   * entry may be from the interrupted run.
   */
  readonly knownUntil: number;
  /** How many slots each series skips; 0: none. */
  readonly safetyDistance: number;
  /** How many record ids the state machines skip, if the operator chose that separately. */
  readonly idDistance?: number | undefined;
}

/** Stores the plan in the data folder. While it is there, no node opens the stores. */
export interface PlanKeeper {
  /** The plan of an interrupted run, if there was one. */
  readonly interrupted: RecoveryPlan | undefined;
  /** Saves the plan durably, replacing an earlier one. */
  keep(plan: RecoveryPlan): Promise<void>;
  /** Deletes the plan durably. */
  drop(): Promise<void>;
}
