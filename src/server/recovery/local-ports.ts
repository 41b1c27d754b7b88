import { createReadStream } from "node:fs";
import { realpath, stat } from "node:fs/promises";
import { resolve } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { ArchiveFailure, ChoiceNeeded } from "../../lib/recovery-errors.js";
import { systemClock, systemRandomness } from "../../lib/system-clock.js";
import { localFolders } from "../../raft/data-dir/local-folders.js";
import { nodeEnvironment } from "../config/config.js";
import { ConfigError, parseArchive } from "../config/parsers.js";
import { withSecretFiles } from "../config/secret-files.js";
import type { ArchiveTarget } from "./archive/layout.js";
import { withRetries } from "./archive/store.js";
import { openTarget } from "./archive/target.js";
import { newestBackup } from "./backup-folder.js";
import type { Files, RecoveryPorts } from "./ports.js";

/** How a command reports to the operator while it runs. */
export interface Terminal {
  notice(message: string): void;
  /** Shows how far a read has got. */
  watch(chunks: AsyncIterable<Uint8Array>, read: { title: string; bytesTotal: number }): AsyncIterable<Uint8Array>;
}

/**
 * This machine's files and clock, and this process's environment. "Ports" are the interfaces through which the recovery
 * commands reach the outside, so that tests can replace them.
 */
export function localPorts(terminal: Terminal): RecoveryPorts {
  return {
    get backupTo() {
      return nodeEnvironment(process.env)["BACKUP_TO"] ?? "";
    },
    holdsLevel: nodeEnvironment(process.env)["HOLD_LEVEL"] === "true",
    clock: systemClock,
    wait,
    newClusterId: () => systemRandomness.id(),
    notice: terminal.notice,
    openArchive,
    files: localFiles(terminal),
    folders: localFolders(terminal.notice),
  };
}

async function openArchive(location: string): Promise<ArchiveTarget> {
  try {
    const env = withSecretFiles(nodeEnvironment(process.env));
    const store = await openTarget(parseArchive("The archive", location, env));
    return withRetries(store, (message) => new ArchiveFailure(message));
  } catch (error) {
    // ChoiceNeeded is the error that asks the operator for other arguments.
    throw error instanceof ConfigError ? new ChoiceNeeded(error.message) : error;
  }
}

function localFiles({ notice, watch }: Terminal): Files {
  return {
    isFolder: async (path) => (await stat(path).catch(() => undefined))?.isDirectory() === true,
    absolute: resolve,
    areSame: async (one, other) => (await realpath(one)) === (await realpath(other)),
    async *read(path, title) {
      const { size: bytesTotal } = await stat(path).catch((error: NodeJS.ErrnoException) => {
        throw error.code === "ENOENT" ? new ChoiceNeeded(`file ${path} does not exist`) : error;
      });
      yield* watch(createReadStream(path), { title, bytesTotal });
    },
    newestBackup: (folder) => newestBackup(folder, notice),
  };
}
