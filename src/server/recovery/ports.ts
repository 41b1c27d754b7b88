import type { Clock } from "../../lib/clock.js";
import type { DataFolders } from "../../raft/offline.js";
import type { ArchiveTarget } from "./archive/layout.js";

/** Everything that the recovery commands need from their environment. local-ports.ts has the real implementation. */
export interface RecoveryPorts {
  /** BACKUP_TO in the operator's shell; "" if it isn't set. */
  readonly backupTo: string;
  /** HOLD_LEVEL keeps the data readable for the previous version, as it does for a node. */
  readonly holdsLevel: boolean;
  readonly clock: Pick<Clock, "wall">;
  wait(ms: number): Promise<void>;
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
