import { readdir, stat, statfs } from "node:fs/promises";
import type { Finding } from "../../admin/doctor/diagnose.js";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { readClaim } from "../../node/data-dir/identity.js";
import { onMirror } from "../../node/data-dir/mirror.js";
import { checkStores } from "../../node/data-dir/stores.js";
import { FolderFailure } from "../../raft/storage/durable-directory.js";
import { StorageFailure } from "../../raft/storage/log-store.js";
import { ownerOf } from "../backup/lost-member.js";
import { requireStores, requireUnused } from "../base/data-dir.js";

const FREE_BYTES_MIN = 1024 ** 3;
const FREE_SHARE_MIN = 0.1;

/**
 * Finds the problems of a node's data folder. If no node runs on it, the files are checked as at startup, without being
 * changed.
 *
 * @throws CommandFailure if there is no such folder
 */
export async function diagnoseFolder(dataDir: string): Promise<readonly Finding[]> {
  const found = await stat(dataDir).catch((error: NodeJS.ErrnoException) => error);
  if (found instanceof Error) {
    const why = found.code === "ENOENT" ? "there is no such folder" : found.message;
    throw new CommandFailure(exitCode.usage, `--data-dir ${dataDir}: ${why}`);
  }
  return [...(await checkSpace(dataDir)), ...(await checkFiles(dataDir))];
}

async function checkSpace(about: string): Promise<readonly Finding[]> {
  const { bavail, blocks, bsize } = await statfs(about);
  const free = bavail * bsize;
  if (free >= FREE_BYTES_MIN && bavail / blocks >= FREE_SHARE_MIN) return [];
  const problem = `its disk has ${Math.floor(free / 1024 ** 2)} MiB free`;
  return [{ about, problem, remedy: "free space: a node that cannot write stops" }];
}

async function checkFiles(about: string): Promise<readonly Finding[]> {
  try {
    await requireStores(about);
    // A running node has already read its files, and keeps checking them.
    if (await isInUse(about)) return [];
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    return [
      { about, problem: error.message, remedy: "check --data-dir, or replace the node's data: folio repair --rejoin" },
    ];
  }
  const refusal = await onMirror(about, async (mirror) => (await findStartupError(mirror))?.replaceAll(mirror, about));
  // A node that started meanwhile may have changed the files during the check.
  if (refusal === undefined || (await isInUse(about))) return [];
  return [{ about, problem: refusal, remedy: 'see "A node does not start" in docs/troubleshooting.md' }];
}

/** The error that a node would fail to start with, found on a mirror of its folder. */
async function findStartupError(mirror: string): Promise<string | undefined> {
  try {
    const nodeId = (await readClaim(mirror))?.nodeId ?? (await ownerOf(mirror, await readdir(mirror))) ?? 1;
    await checkStores({ dataDir: mirror, nodeId, notice: () => undefined });
    return undefined;
  } catch (error) {
    if (error instanceof StorageFailure || error instanceof FolderFailure) return error.message;
    throw error;
  }
}

async function isInUse(dataDir: string): Promise<boolean> {
  try {
    await requireUnused(dataDir);
    return false;
  } catch (error) {
    if (error instanceof CommandFailure && error.exitCode === exitCode.conflict) return true;
    throw error;
  }
}
