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
 * What is wrong with a node's data folder. Where no node runs on it, the files are read as a start would, and stay as they are.
 *
 * @throws CommandFailure where there is no such folder
 */
export async function diagnoseFolder(dataDir: string): Promise<readonly Finding[]> {
  const found = await stat(dataDir).catch((error: NodeJS.ErrnoException) => error);
  if (found instanceof Error) {
    const why = found.code === "ENOENT" ? "there is no such folder" : found.message;
    throw new CommandFailure(exitCode.usage, `--data-dir ${dataDir}: ${why}`);
  }
  return [...(await ofSpace(dataDir)), ...(await ofStores(dataDir))];
}

async function ofSpace(about: string): Promise<readonly Finding[]> {
  const { bavail, blocks, bsize } = await statfs(about);
  const free = bavail * bsize;
  if (free >= FREE_BYTES_MIN && bavail / blocks >= FREE_SHARE_MIN) return [];
  const problem = `its disk has ${Math.floor(free / 1024 ** 2)} MiB free`;
  return [{ about, problem, remedy: "free space: a node that cannot write ends" }];
}

async function ofStores(about: string): Promise<readonly Finding[]> {
  try {
    await requireStores(about);
    // A node that runs has read its files, and goes on checking them.
    if (await isInUse(about)) return [];
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    return [
      { about, problem: error.message, remedy: "check --data-dir, or replace the node's data: folio repair --rejoin" },
    ];
  }
  const refusal = await onMirror(about, async (mirror) => (await refusalOf(mirror))?.replaceAll(mirror, about));
  // One that has started meanwhile changed them under way.
  if (refusal === undefined || (await isInUse(about))) return [];
  return [{ about, problem: refusal, remedy: 'see "A node does not start" in docs/troubleshooting.md' }];
}

/** What a start would say, of a mirror of the folder. */
async function refusalOf(mirror: string): Promise<string | undefined> {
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
