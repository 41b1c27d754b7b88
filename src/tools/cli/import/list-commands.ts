// These commands share most of their code, so they are loaded together. Each separate `import()` would split that code
// into more files of the bundle.
import { finishRestoreCommand } from "./finish-restore.js";
import { importCommand } from "./import.js";
import { reconcileCommand } from "./reconcile.js";

export const listCommands = { importCommand, reconcileCommand, finishRestoreCommand };
