import { chmod, lstat, readdir, realpath, stat } from "node:fs/promises";
import { join } from "node:path";
import { ownNames } from "./known-files.js";

const GROUP_AND_OTHERS = 0o077;
const OTHERS = 0o007;

/**
 * Makes a data directory readable only by the node's user, since it holds numbers, documents and keys. This covers
 * existing files and, through the umask, future ones, because LevelDB's file modes can't be set.
 *
 * If another user owns the directory, as in some containers, the node reaches it through the group, which keeps its
 * access.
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
    // The file belongs to another user, is gone, or has no modes. That shouldn't keep the node from starting.
    return false;
  }
}
