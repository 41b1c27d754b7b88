import { constants } from "node:fs";
import { type FileHandle, mkdtemp, open, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { Level } from "level";
import { propertiesOf } from "../../../lib/properties.js";
import { claimForProcess, isClaimedByProcess } from "./process-lock.js";
import { takeSocketLock } from "./socket-lock.js";

/** An operating system lock, held until it is released or the process ends. */
export interface LevelLock {
  release(): Promise<void>;
}

/**
 * Takes LevelDB's lock on a directory without opening the database, so corrupt files stay as they are. Creates LOCK if
 * it is missing.
 * @returns undefined if any process, including this one, has the directory open
 */
export async function takeLevelLock(
  directory: string,
  platform: NodeJS.Platform = process.platform,
): Promise<LevelLock | undefined> {
  if (platform === "win32") return openExclusively(join(directory, "LOCK"));
  // LevelDB's lock only excludes other processes. The claim excludes other threads of this one (process-lock.ts).
  return takeBoth(await claimForProcess(directory), () => takeWithSocket(directory, platform));
}

/** The socket comes first, because a process that holds it may have lost LevelDB's lock (socket-lock.ts). */
async function takeWithSocket(directory: string, platform: NodeJS.Platform): Promise<LevelLock | undefined> {
  return takeBoth(await takeSocketLock(directory), () => lockOutOtherProcesses(directory, platform));
}

/** Adds a second lock to the first. If that fails, it releases the first. */
async function takeBoth(
  first: LevelLock | undefined,
  takeSecond: () => Promise<LevelLock | undefined>,
): Promise<LevelLock | undefined> {
  if (first === undefined) return undefined;
  try {
    const second = await takeSecond();
    if (second !== undefined) return { release: () => second.release().finally(() => first.release()) };
  } catch (error) {
    await first.release();
    throw error;
  }
  await first.release();
  return undefined;
}

/**
 * Whether any process, including this one, has the directory open. It changes nothing there, not even a timestamp,
 * except to create a missing LOCK.
 */
export async function isLevelLocked(directory: string, platform: NodeJS.Platform = process.platform): Promise<boolean> {
  if (platform !== "win32" && (await isClaimedByProcess(directory))) return true;
  const lock = await takeWithSocket(directory, platform);
  await lock?.release();
  return lock === undefined;
}

/**
 * Takes only LevelDB's own lock, for a caller that knows that this process doesn't have the directory open.
 * @returns undefined if another process has
 */
export function lockOutOtherProcesses(
  directory: string,
  platform: NodeJS.Platform = process.platform,
): Promise<LevelLock | undefined> {
  return platform === "win32" ? openExclusively(join(directory, "LOCK")) : takeByLevel(directory);
}

function takeByLevel(directory: string): Promise<LevelLock | undefined> {
  // The temporary folder may be full, or read-only like the rest of a container.
  return takeFrom(tmpdir(), directory).catch(() => takeFrom(join(directory, ".."), directory));
}

async function takeFrom(parent: string, directory: string): Promise<LevelLock | undefined> {
  // Node can't lock a file, so let LevelDB do it: open an empty temporary database whose LOCK is a symlink to the real
  // one.
  const folder = await mkdtemp(join(parent, "folio-lock-"));
  try {
    await symlink(resolve(directory, "LOCK"), join(folder, "LOCK"));
    const level = await openUnlessLocked(folder);
    return level && { release: () => level.close().then(() => rm(folder, { recursive: true, force: true })) };
  } finally {
    // Delete the temporary folder right away, so that a killed process leaves nothing behind. The lock stays held. On
    // NFS the deletion fails while files are open, so `release` tries again.
    await rm(folder, { recursive: true, force: true }).catch(() => undefined);
  }
}

async function openUnlessLocked(folder: string): Promise<Level | undefined> {
  const level = new Level(folder);
  try {
    await level.open();
    return level;
  } catch (error) {
    await level.close();
    const { cause } = error as Error;
    if (propertiesOf(cause)["code"] === "LEVEL_LOCKED") return undefined;
    throw error;
  }
}

/** libuv's UV_FS_O_EXLOCK, which Node passes through but doesn't export. No other process can open the file. */
const EXCLUSIVE = 0x10000000;

/**
 * Locks as LevelDB does on Windows, where the symlink used on other systems needs administrator rights.
 *
 * @param openFile replaces `open` from `node:fs/promises` in tests
 */
export async function openExclusively(
  path: string,
  openFile: (path: string, flags: number) => Promise<Pick<FileHandle, "close">> = open,
): Promise<LevelLock | undefined> {
  try {
    const file = await openFile(path, constants.O_RDWR | constants.O_CREAT | EXCLUSIVE);
    return { release: () => file.close() };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EBUSY") return undefined;
    throw error;
  }
}
