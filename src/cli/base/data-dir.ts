import { mkdir, readdir, rename, stat } from "node:fs/promises";
import { join } from "node:path";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { syncDirectory } from "../../lib/atomic-file.js";
import { isStoreName } from "../../node/data-dir/identity.js";
import { ownNames, SET_ASIDE } from "../../node/data-dir/known-files.js";
import { fileStamp, MARKS } from "../../node/data-dir/markers.js";
import { isLevelLocked } from "../../raft/storage/leveldb/lock.js";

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

/** @throws CommandFailure if the folder contains any of a node's files */
export async function requireEmpty(dataDir: string, otherwise = ""): Promise<void> {
  if (ownNames(await listEntries(dataDir)).length === 0) return;
  throw new CommandFailure(exitCode.conflict, `${dataDir} is not empty: choose an empty or new folder${otherwise}`);
}

/** @throws CommandFailure if there is no such folder */
export async function requireFolder(dataDir: string): Promise<void> {
  const found = await stat(dataDir).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT" || error.code === "ENOTDIR") return undefined;
    throw error;
  });
  if (found?.isDirectory() === true) return;
  throw new CommandFailure(
    exitCode.usage,
    `nothing was changed: folder ${dataDir} does not exist; check --data-dir, or create an empty folder if the node's data is lost`,
  );
}

/** @throws CommandFailure if the folder has no Raft log */
export async function requireStores(dataDir: string): Promise<void> {
  if ((await listEntries(dataDir)).includes("log")) return;
  throw new CommandFailure(exitCode.usage, `${dataDir} is not a node's data folder: it has no Raft log`);
}

/**
 * Only tests LevelDB's lock, so that damaged files stay untouched.
 * @throws CommandFailure if a process has the stores open
 */
export async function requireUnused(dataDir: string): Promise<void> {
  for (const name of (await listEntries(dataDir)).filter(isStoreName)) {
    const directory = join(dataDir, name);
    if (!(await listEntries(directory)).includes("LOCK")) continue;
    if (await isLevelLocked(directory)) {
      throw new CommandFailure(exitCode.conflict, `${dataDir} is in use: stop the node that is using it first`);
    }
  }
}

/**
 * The order in which a node's files are moved aside, safe against interruption. The log moves late, because a state
 * without its log is rejected and never mistaken for a new node. Marker files move last, because without them a node
 * would start from an incomplete log.
 */
export function asideOrder(names: readonly string[]): readonly string[] {
  const rank = (name: string) => (MARKS.includes(name) ? 2 : name === "log" ? 1 : 0);
  return names.toSorted((left, right) => rank(left) - rank(right));
}

/**
 * Moves a node's files into a subfolder, which also works at the root of a volume.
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
