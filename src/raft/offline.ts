// The entry point for working on a stopped node's data, and on backups (README.md). These modules open no
// files and read no clock: data-dir/local-folders.ts opens the stores.

export type { Configuration, Entry, LogIndex, Position } from "./core/types.js";
export { BackupReader } from "./offline/backup.js";
export {
  DATA_DIR,
  type DataFolders,
  type NodeFolder,
  type PlanKeeper,
  type RecoveryPlan,
} from "./offline/data-folders.js";
export { type BlockId, blockIdAt, blockIdUpTo, commandsOf, decodeEntries, encodeEntries } from "./offline/entries.js";
export { loadBackup } from "./offline/load-backup.js";
export { MemoryReplica } from "./offline/memory-replica.js";
export { type OfflineOptions, OfflineReplica } from "./offline/offline-replica.js";
export type { Replay } from "./offline/replay.js";
export type { Stores } from "./offline/stores.js";
export { addressIn, levelAfterLog, requireMember, type Survey, survey } from "./offline/survey.js";
export { readHeader } from "./state-machine/header.js";
export { isJournalKey, linksOfBlock } from "./state-machine/journal.js";
export { StorageFailure } from "./storage/log-store.js";
export { readSnapshotFile, SNAPSHOT_TITLE } from "./storage/snapshot/file.js";
export { SnapshotDamaged, type SnapshotHeader } from "./storage/snapshot/header.js";
export type { SnapshotPart } from "./storage/snapshot/stream.js";
