import { chmod, lstat, readdir, realpath, stat } from "node:fs/promises";
import { join } from "node:path";
import { ownNames } from "./known-files.js";

const GROUP_AND_OTHERS = 0o077;
const OTHERS = 0o007;

/**
 * Only the node's user reads what is in a data directory: numbers, documents, keys. Files that are there already are
 * restricted, and so is whatever this process writes from now on, including LevelDB's files, whose modes can't be set.
 *
 * A directory of another user, as some containers have it, is reached through its group: that one keeps its access.
 */
export async function keepPrivate(dataDir: string): Promise<void> {
  // Windows uses ACLs, which files inherit.
  if (process.geteuid === undefined) return;
  const isOwn = (await stat(dataDir)).uid === process.geteuid();
  keepNewFilesFrom(isOwn ? GROUP_AND_OTHERS : OTHERS);
  if (!isOwn) return;
  const folder = await realpath(dataDir);
  await restrict(folder);
  for (const name of ownNames(await readdir(folder))) await restrictAll(join(folder, name));
}

function keepNewFilesFrom(whom: number): void {
  try {
    process.umask(process.umask() | whom);
  } catch {
    // Embedded in a worker thread: the umask belongs to the host program.
  }
}

async function restrictAll(path: string): Promise<void> {
  if (await restrict(path)) for (const name of await readdir(path).catch(() => [])) await restrictAll(join(path, name));
}

/** @returns whether it is a folder */
async function restrict(path: string): Promise<boolean> {
  try {
    const found = await lstat(path);
    // A link's target isn't the node's to change.
    if (found.isSymbolicLink()) return false;
    if ((found.mode & GROUP_AND_OTHERS) !== 0) await chmod(path, found.mode & 0o700);
    return found.isDirectory();
  } catch {
    // Of another user, removed meanwhile, or on a file system without modes: no reason not to start.
    return false;
  }
}
