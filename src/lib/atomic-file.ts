import { fsync, mkdirSync, statSync } from "node:fs";
import { type FileHandle, link, open, rename, rm } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { promisify } from "node:util";
import { errorText } from "./thrown.js";

/** Use this instead of a handle's own `sync` and `datasync`, which throw under Yarn's Plug'n'Play. */
export function syncFile({ fd }: Pick<FileHandle, "fd">): Promise<void> {
  return promisify(fsync)(fd);
}

/** Replaces a file durably. A reader, or a process that starts after a crash, finds either the old file or the new one. */
export async function writeFileAtomic(path: string, text: string, mode = 0o600): Promise<void> {
  const partial = `${path}.partial`;
  // An interrupted run may have left this file with other permissions.
  await rm(partial, { force: true });
  await createFile(partial, text, mode);
  await publishFile(partial, path, "replace");
}

/**
 * Creates a file and syncs its content. The directory entry isn't synced: `publishFile` does that.
 * @throws EEXIST if the file exists
 */
export async function createFile(path: string, text: string, mode = 0o600): Promise<void> {
  const file = await open(path, "wx", mode);
  try {
    // `open` applies the umask, which could make a certificate unreadable for a node that runs as another user.
    if (mode !== 0o600) await file.chmod(mode);
    await file.writeFile(text);
    await syncFile(file);
  } finally {
    await file.close();
  }
}

/** Error codes of file systems that have no hard links. */
const NO_LINKS: readonly unknown[] = ["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS", "EMLINK"];

/** Durably gives a complete, synced file its final name. @throws EEXIST if the name is taken and `ifExists` is "fail" */
export async function publishFile(partial: string, path: string, ifExists: "replace" | "fail"): Promise<void> {
  if (ifExists === "replace") await rename(partial, path);
  else {
    // A rename would overwrite a file that was created in the meantime.
    await link(partial, path).catch(async (error: NodeJS.ErrnoException) => {
      if (!NO_LINKS.includes(error.code)) throw error;
      // Claim the name with an exclusively created empty file, then replace that.
      await (await open(path, "wx", 0o600)).close();
      await rename(partial, path);
    });
    await rm(partial, { force: true });
  }
  await syncDirectory(dirname(path));
}

/** A required folder is missing and can't be created. The message says which and why. */
export class FolderFailure extends Error {
  override readonly name = "FolderFailure";
}

/**
 * Creates the folder and its missing parents one by one. Node's recursive mkdir loops forever when the system reports
 * ENOENT below an existing folder, as it does in /proc and in a deleted working directory.
 * @returns the folders created, topmost first
 * @throws FolderFailure
 */
export function makeUnsyncedDirectory(folder: string): readonly string[] {
  const missing: string[] = [];
  let current = absolute(folder);
  while (!isFolder(current, folder)) {
    missing.unshift(current);
    // Stop at the root, which is its own parent.
    if (dirname(current) === current) throw folderFailure(folder, `${current} does not exist`);
    current = dirname(current);
  }
  return missing.filter((each) => make(each, folder));
}

/**
 * Creates the folder `each`, which is `folder` or one of its parents. `folder` is only used in error messages.
 * @returns false if another process created it first
 */
function make(each: string, folder: string): boolean {
  try {
    mkdirSync(each);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST" && isFolder(each, folder)) return false;
    throw folderFailure(folder, errorText(error));
  }
}

function absolute(folder: string): string {
  try {
    return resolve(folder);
  } catch {
    throw folderFailure(folder, "the working directory no longer exists");
  }
}

function isFolder(path: string, wanted: string): boolean {
  try {
    if (statSync(path).isDirectory()) return true;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR") return false;
    throw folderFailure(wanted, message);
  }
  throw folderFailure(wanted, `${path} is not a folder`);
}

function folderFailure(folder: string, why: string): FolderFailure {
  return new FolderFailure(`the folder ${folder} cannot be created: ${why}`);
}

/**
 * Creates the directory and its missing parents, and syncs them so that they survive a power loss.
 * @returns the directories created, topmost first
 */
export async function makeDirectory(directory: string): Promise<readonly string[]> {
  const made = makeUnsyncedDirectory(directory);
  for (const each of made) await syncDirectory(dirname(each));
  return made;
}

/** Errors of systems that can't sync a directory, such as Windows and some network shares. They persist names themselves. */
const NOT_FOR_DIRECTORIES: readonly unknown[] = ["EPERM", "EISDIR", "EINVAL", "ENOTSUP"];

/** The type of `open` from `node:fs/promises`. */
type OpenDirectory = (path: string, flags: "r") => Promise<Pick<FileHandle, "fd" | "close">>;

/** Makes the names in a directory durable; syncing a file does not promise that for its own name. */
export async function syncDirectory(
  directory: string,
  openDirectory: OpenDirectory = open,
  sync = syncFile,
): Promise<void> {
  try {
    const handle = await openDirectory(directory, "r");
    try {
      await sync(handle);
    } finally {
      await handle.close();
    }
  } catch (error) {
    if (!NOT_FOR_DIRECTORIES.includes((error as NodeJS.ErrnoException).code)) throw error;
  }
}
