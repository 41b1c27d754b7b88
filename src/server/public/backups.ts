// The entry point for `folio backup`, which needs none of the state machines (../README.md).

export { backupPaths, pruneBackups, sweepPartials, verifyBackup } from "../recovery/backup-folder.js";
