import { mkdir, readdir, rename, rm, rmdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { makeDirectory, syncDirectory } from "../../lib/atomic-file.js";
import { ChoiceNeeded, FolderInUse, RecoveryRefused } from "../../lib/recovery-errors.js";
import { fileStamp } from "../../lib/time.js";
import { explain } from "../causes.js";
import { databaseExists, LevelDisk, openFailure } from "../storage/leveldb/disk.js";
import { isLevelLocked } from "../storage/leveldb/lock.js";
import { StorageFailure } from "../storage/log-store.js";
import { nodeOf } from "../storage/store-identity.js";
import { isStoreName } from "./identity.js";
import { BEFORE_RESTORE, ownNames, SET_ASIDE } from "./known-files.js";
import { MARKERS } from "./markers.js";

// Checks the data folders of stopped nodes, and moves their files aside for a repair or a restore.

/** The restored data is built here, inside the data folder, so that nothing is moved until it is complete. */
const STAGING = "restore-in-progress";

/** Lists a folder. Returns nothing if the path is missing or not a folder. */
async function listEntries(folder: string): Promise<readonly string[]> {
  try {
    return await readdir(folder);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR") return [];
    throw error;
  }
}

/**
 * @param otherwise further advice for the error message
 * @throws RecoveryRefused if the folder contains any of the files that Folio creates (`ownNames`)
 */
export async function requireEmpty(dataDir: string): Promise<void> {
  if (ownNames(await listEntries(dataDir)).length === 0) return;
  throw new RecoveryRefused(explain("folderNotEmpty", { dataDir }));
}

/** @throws ChoiceNeeded if there is no such folder */
export async function requireFolder(dataDir: string): Promise<void> {
  const found = await stat(dataDir).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT" || error.code === "ENOTDIR") return undefined;
    throw error;
  });
  if (found?.isDirectory() === true) return;
  throw new ChoiceNeeded(explain("folderMissing", { dataDir }));
}

/** @throws ChoiceNeeded if the folder has no Raft log */
export async function requireStores(dataDir: string): Promise<void> {
  if ((await listEntries(dataDir)).includes("log")) return;
  throw new ChoiceNeeded(`${dataDir} is not a node's data folder: it has no Raft log`);
}

/** Whether a process has the stores open. It only tests their locks, so that damaged files stay untouched. */
export async function isInUse(dataDir: string): Promise<boolean> {
  for (const name of (await listEntries(dataDir)).filter(isStoreName)) {
    const directory = join(dataDir, name);
    if (!(await listEntries(directory)).includes("LOCK")) continue;
    const isLocked = await isLevelLocked(directory).catch((error: Error) => {
      throw openFailure(directory, error);
    });
    if (isLocked) return true;
  }
  return false;
}

/** @throws FolderInUse if a process has the stores open */
export async function requireUnused(dataDir: string): Promise<void> {
  if (await isInUse(dataDir)) throw new FolderInUse(`${dataDir} is in use: stop the node that is using it first`);
}

/**
 * Sorts a node's files into an order in which moving them can safely be interrupted. The log follows the state, so
 * restored data that is half moved in is a state without a log, which a node rejects. The marker files (markers.ts) go
 * last, because they keep a node from starting on incomplete stores.
 */
export function asideOrder(names: readonly string[]): readonly string[] {
  const rank = (name: string) => (MARKERS.includes(name) ? 2 : name === "log" ? 1 : 0);
  return names.toSorted((left, right) => rank(left) - rank(right));
}

/**
 * Moves a node's files into a subfolder. Renaming the data folder itself would fail if it is a mount point.
 * @returns the subfolder, or undefined if there was nothing to move
 */
export async function setAside(dataDir: string, now: Date, prefix = SET_ASIDE): Promise<string | undefined> {
  const entries = ownNames(await listEntries(dataDir)).filter((name) => !name.startsWith(SET_ASIDE));
  if (entries.length === 0) return undefined;
  const aside = join(dataDir, `${prefix}${fileStamp(now)}`);
  await mkdir(aside);
  for (const name of asideOrder(entries)) await rename(join(dataDir, name), join(aside, name));
  await syncDirectory(aside);
  await syncDirectory(dataDir);
  return aside;
}

/**
 * Builds new data, moves every folder's old data aside, and puts the new data into the first folder. Nothing changes if
 * the build fails. If this is interrupted while it moves files, the folder of old data keeps an empty node from
 * creating a new cluster (`replacedDataVeto`), and the operator runs the restore again.
 * @returns the folders that now hold old data
 */
export async function replaceData<Result>(
  [dataDir, ...others]: readonly [string, ...string[]],
  build: (staging: string) => Promise<Result>,
): Promise<{ readonly result: Result; readonly moved: readonly string[] }> {
  await makeDirectory(dataDir);
  const staging = join(dataDir, STAGING);
  await requireUnused(staging);
  await rm(staging, { recursive: true, force: true });
  const result = await build(staging);
  try {
    // A node may have been started during the build.
    for (const folder of [dataDir, ...others]) await requireUnused(folder);
  } catch (error) {
    await rm(staging, { recursive: true });
    throw error;
  }
  const now = new Date();
  const moved: string[] = [];
  for (const folder of [...others, dataDir]) {
    const aside = await setAside(folder, now, BEFORE_RESTORE);
    if (aside !== undefined) moved.push(aside);
  }
  for (const name of asideOrder(await readdir(staging))) await rename(join(staging, name), join(dataDir, name));
  await rmdir(staging);
  await syncDirectory(dataDir);
  return { result, moved: moved.sort() };
}

/** The id of the node that the folder belongs to, read from the first store that opens; undefined if none does. */
export async function findOwner(dataDir: string, entries: readonly string[]): Promise<number | undefined> {
  for (const name of entries.filter(isStoreName).sort()) {
    const owner = await ownerOfStore(join(dataDir, name), name === "log");
    if (owner !== undefined) return owner;
  }
  return undefined;
}

/**
 * @param flagsDroppedEnd set for the Raft log. Opening LevelDB removes a damaged last record, and this option records
 * that in a file, so that the node still knows of the loss at its next start.
 */
async function ownerOfStore(directory: string, flagsDroppedEnd: boolean): Promise<number | undefined> {
  try {
    // Otherwise LevelDB would create a new store in the folder.
    if (!(await databaseExists(directory))) return undefined;
    const disk = await LevelDisk.open({ directory, writeBufferBytes: 1 << 20, cacheBytes: 1 << 20, flagsDroppedEnd });
    try {
      return nodeOf(disk);
    } finally {
      await disk.close();
    }
  } catch (error) {
    if (error instanceof StorageFailure) return undefined;
    throw error;
  }
}
