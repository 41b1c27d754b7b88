// The entry point for the commands that work on an archive or a stopped node's data (../README.md).

export { type Abandonment, describeArchive, type HistoryFacts, startAfresh } from "../recovery/archives.js";
export { localPorts } from "../recovery/local-ports.js";
export type { NewClusterReport } from "../recovery/new-cluster.js";
export { type Outlook, provesUnusable, type Recovered, recover } from "../recovery/recover.js";
export { type RepairReport, type RepairRequest, repair, roomWarning } from "../recovery/repair.js";
export { DistanceNeeded, type Preview, previewRestore, type Restored, restore } from "../recovery/restore.js";
