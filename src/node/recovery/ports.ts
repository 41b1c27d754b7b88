import type { Clock } from "../../raft/replica/ports.js";
import type { PlanKeeper } from "../data-dir/recovery-plan.js";
import type { ArchiveTarget } from "./archive/layout.js";
import type { Stores } from "./rebuild/stores.js";

/** The machine that a command runs on. local-ports.ts is the real one. */
export interface RecoveryPorts {
  /** BACKUP_TO in the operator's shell; "" if it isn't set. */
  readonly backupTo: string;
  /** HOLD_LEVEL keeps the data readable for the previous version, as it does for a node. */
  readonly holdsLevel: boolean;
  readonly clock: Pick<Clock, "wall">;
  /** @returns 32 random hexadecimal digits */
  newClusterId(): string;
  /** Gives the operator a warning or hint. */
  notice(message: string): void;
  /** The caller closes it. @throws ChoiceNeeded if the location is invalid */
  openArchive(location: string): Promise<ArchiveTarget>;
  readonly files: Files;
  readonly folders: DataFolders;
}

export interface Files {
  isFolder(path: string): Promise<boolean>;
  absolute(path: string): string;
  /** Whether both paths lead to the same existing folder. */
  areSame(one: string, other: string): Promise<boolean>;
  /** @param purpose for a progress line @throws ChoiceNeeded if there is no such file */
  read(path: string, purpose: string): AsyncIterable<Uint8Array>;
  /** @throws ChoiceNeeded unless the folder has the backups of exactly one cluster */
  newestBackup(folder: string): Promise<string>;
}

export interface NodeFolder {
  readonly dataDir: string;
  readonly nodeId: number;
}

/** The data folders of stopped nodes. Each function closes the stores that it opens. */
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
  /** Opens a survivor's stores, also after an interrupted recovery. */
  openToRecover<Result>(
    folder: NodeFolder,
    run: (stores: Stores, keeper: PlanKeeper) => Promise<Result>,
  ): Promise<Result>;
}
