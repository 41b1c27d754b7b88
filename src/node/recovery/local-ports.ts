import { createReadStream } from "node:fs";
import { mkdtemp, readdir, realpath, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { StorageFailure } from "../../raft/storage/log-store.js";
import { systemClock, systemRandomness } from "../../raft/system-clock.js";
import { nodeEnvironment } from "../config/config.js";
import { ConfigError, parseArchive, plainText } from "../config/parsers.js";
import { withSecretFiles } from "../config/secret-files.js";
import { storesIn } from "../data-dir/identity.js";
import { findReplacedData } from "../data-dir/known-files.js";
import { isBeingRestored, planKeeperIn } from "../data-dir/markers.js";
import { onMirror } from "../data-dir/mirror.js";
import { openToRecover, runOn } from "../data-dir/stores.js";
import type { ArchiveTarget } from "./archive/layout.js";
import { withRetries } from "./archive/store.js";
import { openTarget } from "./archive/target.js";
import { newestBackup } from "./backup-folder.js";
import { ArchiveFailure, ChoiceNeeded } from "./errors.js";
import { fillStores, isBare } from "./fill-stores.js";
import { findOwner, replaceData, requireEmpty, requireStores, requireUnused } from "./folders.js";
import type { DataFolders, Files, RecoveryPorts } from "./ports.js";

/** How a command reports to the operator while it runs. */
export interface Terminal {
  notice(message: string): void;
  /** Shows how far a read has got. */
  watch(chunks: AsyncIterable<Uint8Array>, read: { title: string; bytesTotal: number }): AsyncIterable<Uint8Array>;
}

/** This machine's files and clock, and this process's environment. */
export function localPorts(terminal: Terminal): RecoveryPorts {
  return {
    get backupTo() {
      return nodeEnvironment(process.env)["BACKUP_TO"] ?? "";
    },
    holdsLevel: plainText(process.env["HOLD_LEVEL"] ?? "") === "true",
    clock: systemClock,
    newClusterId: () => systemRandomness.id(),
    notice: terminal.notice,
    openArchive,
    files: localFiles(terminal),
    folders: localFolders(terminal),
  };
}

async function openArchive(location: string): Promise<ArchiveTarget> {
  try {
    const env = withSecretFiles(nodeEnvironment(process.env));
    const store = await openTarget(parseArchive("The archive", location, env));
    return withRetries(store, (message) => new ArchiveFailure(message));
  } catch (error) {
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

function localFolders({ notice }: Terminal): DataFolders {
  return {
    requireUnused,
    async requireFillable(dataDir) {
      if (await isBeingRestored(dataDir)) await requireUnused(dataDir);
      else if (!(await isBare(dataDir))) await requireEmpty(dataDir, ", or add --replace");
    },
    replacedDataIn: findReplacedData,
    async inspect(dataDir, run) {
      if ((await storesIn(dataDir)).length === 0) return undefined;
      await requireUnused(dataDir);
      return onMirror(dataDir, async (mirror) => {
        const nodeId = await findOwner(mirror, await readdir(mirror));
        if (nodeId === undefined) throw new StorageFailure("DAMAGED", "its stores can't be opened");
        const stores = await openToRecover({ dataDir: mirror, nodeId, notice: () => undefined });
        return runOn(stores, () => run(stores, nodeId));
      });
    },
    fill: (folder, run) => fillStores({ ...folder, notice }, run),
    replace: ({ dataDir, nodeId }, others, run) =>
      replaceData([dataDir, ...others], (staging) => fillStores({ dataDir: staging, nodeId, notice }, run)),
    async inScratch(run) {
      const dataDir = await mkdtemp(join(tmpdir(), "folio-restore-"));
      return fillStores({ dataDir, nodeId: 1, notice }, run).finally(() =>
        rm(dataDir, { recursive: true, force: true }),
      );
    },
    async openToRecover({ dataDir, nodeId }, run) {
      await requireStores(dataDir);
      await requireUnused(dataDir);
      const stores = await openToRecover({ dataDir, nodeId, notice });
      return runOn(stores, async () => run(stores, await planKeeperIn(dataDir)));
    },
  };
}
