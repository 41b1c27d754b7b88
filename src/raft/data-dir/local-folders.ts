import { readdirSync } from "node:fs";
import { mkdtemp, readdir, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FolderFailure } from "../../lib/atomic-file.js";
import type { DataFolders } from "../offline/data-folders.js";
import { StorageFailure } from "../storage/log-store.js";
import { fillStores, isBare } from "./fill-stores.js";
import { findOwner, isInUse, replaceData, requireEmpty, requireStores, requireUnused } from "./folders.js";
import { readClaim, storesIn } from "./identity.js";
import { findReplacedData, ownNames } from "./known-files.js";
import { isBeingRestored, planKeeperIn } from "./markers.js";
import { onMirror } from "./mirror.js";
import { checkStores, openToRecover, runOn } from "./open-stores.js";

// Implements `DataFolders` on the local file system. The offline tools (../offline.ts) do all their file access through
// it.

/** The data folders on this machine. @param notice gives the operator a warning */
export function localFolders(notice: (message: string) => void): DataFolders {
  return {
    requireUnused,
    async requireFillable(dataDir) {
      if (await isBeingRestored(dataDir)) await requireUnused(dataDir);
      // A "bare" folder holds at most the lock files of a restore that died early.
      else if (!(await isBare(dataDir))) await requireEmpty(dataDir);
    },
    replacedDataIn: findReplacedData,
    async inspect(dataDir, run) {
      if ((await storesIn(dataDir)).length === 0) return undefined;
      await requireUnused(dataDir);
      // Opening LevelDB changes its files, so work on a temporary copy (the mirror).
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
      // A link to a disk that isn't mounted must fail with the system's error, or its store would pass for lost.
      for (const name of await storesIn(dataDir)) await stat(join(dataDir, name));
      await requireUnused(dataDir);
      const stores = await openToRecover({ dataDir, nodeId, notice });
      return runOn(stores, async () => run(stores, await planKeeperIn(dataDir)));
    },
  };
}

/** Whether the folder has any of a node's files. */
export function hasData(folder: string): boolean {
  try {
    return ownNames(readdirSync(folder)).length > 0;
  } catch {
    // The folder is missing or unreadable. The caller gets that error when it opens the folder.
    return false;
  }
}

/**
 * The error that a node would fail to start with; undefined if there is none, or the node is running.
 * @throws ChoiceNeeded if it isn't a node's folder
 */
export async function findStartupError(dataDir: string): Promise<string | undefined> {
  await requireStores(dataDir);
  // A running node has already read its files, and keeps checking them.
  if (await isInUse(dataDir)) return undefined;
  const found = await onMirror(dataDir, async (mirror) => {
    try {
      // Take the node id from the identity file or the stores. If neither is readable, the check fails with any id.
      const nodeId = (await readClaim(mirror))?.nodeId ?? (await findOwner(mirror, await readdir(mirror))) ?? 1;
      await checkStores({ dataDir: mirror, nodeId, notice: () => undefined });
      return undefined;
    } catch (error) {
      if (error instanceof StorageFailure || error instanceof FolderFailure)
        return error.message.replaceAll(mirror, dataDir);
      throw error;
    }
  });
  // A node that started meanwhile may have changed the files during the check.
  return found === undefined || (await isInUse(dataDir)) ? undefined : found;
}
