import { readdir, realpath, rename, rm, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { InvariantViolation } from "../../lib/assert.js";
import { syncDirectory } from "../../lib/atomic-file.js";
import { storesIn } from "../../node/data-dir/identity.js";
import { BEFORE_RESTORE, findReplacedData } from "../../node/data-dir/known-files.js";
import { onMirror } from "../../node/data-dir/mirror.js";
import { openToRecover, runOn } from "../../node/data-dir/stores.js";
import { type ReplacedData, type RestorePoint, readReaches, readSkipping } from "../../node/recovery/issued.js";
import { OfflineNode } from "../../node/recovery/offline-node.js";
import { endOf } from "../../node/recovery/stores.js";
import { StorageFailure } from "../../raft/storage/log-store.js";
import { asideOrder, requireUnused, setAside } from "../base/data-dir.js";
import { findOwner } from "./lost-member.js";
import { notice } from "./new-cluster.js";

// The nodes' data that `folio restore --replace` replaces.

/** The restored data is built here, inside the data folder, so that nothing is moved until it is complete. */
const STAGING = "restore-in-progress";
const NOTHING = { reaches: [], issued: [] };

/**
 * Reads the position of each series from stopped nodes' folders. If an earlier restore has emptied a folder, it reads
 * the data that was moved aside. Data that can't be read is reported and left out: damage is a reason to restore.
 * @param target the folder that this restore is filling, which had no stores before
 */
export async function readReplaced(
  folders: readonly string[],
  target: string,
  after: RestorePoint,
): Promise<readonly ReplacedData[]> {
  const replaced: ReplacedData[] = [];
  for (const folder of folders) {
    const isTarget = (await realpath(folder)) === (await realpath(target));
    const found = isTarget ? NOTHING : await readNode(folder, after);
    const earlier = found.reaches.length === 0 ? findReplacedData(folder) : undefined;
    replaced.push({ folder, ...(earlier === undefined ? found : await readNode(earlier, after)) });
  }
  return replaced;
}

async function readNode(dataDir: string, after: RestorePoint): Promise<Omit<ReplacedData, "folder">> {
  if ((await storesIn(dataDir)).length === 0) return NOTHING;
  await requireUnused(dataDir);
  try {
    return await onMirror(dataDir, async (mirror) => {
      const nodeId = await findOwner(mirror, await readdir(mirror));
      if (nodeId === undefined) throw new StorageFailure("DAMAGED", "its stores can't be opened");
      return runOn(await openToRecover({ dataDir: mirror, nodeId, notice: () => undefined }), async (stores) => {
        // Entries that hadn't committed count too: skipping their numbers does no harm.
        const node = new OfflineNode(stores, { nodeId, nonce: "", end: endOf(stores.log.recovery) });
        await node.applyLog();
        await node.checkpoint();
        const reaches = await readReaches(stores.state);
        const issued = await readReaches(stores.state, { after, last: node.end.index }).catch((error: unknown) => {
          if (!isDamage(error)) throw error;
          notice(`the journal in ${dataDir} can't be read, so only its counters are compared: ${error.message}`);
          return reaches;
        });
        return { reaches, issued, skipping: await readSkipping(stores.state) };
      });
    });
  } catch (error) {
    if (!isDamage(error)) throw error;
    notice(`${dataDir} can't be read, so the safety distance isn't checked against it: ${error.message}`);
    return NOTHING;
  }
}

function isDamage(error: unknown): error is Error {
  return error instanceof StorageFailure || error instanceof InvariantViolation;
}

/**
 * Builds new data, moves every folder's old data aside, and puts the new data into the first folder. Nothing changes if
 * the build fails. After an interruption, no node creates a cluster beside the old data, and another run completes it.
 * @returns the folders that now hold old data
 */
export async function replaceData<Result>(
  [dataDir, ...others]: readonly [string, ...string[]],
  build: (staging: string) => Promise<Result>,
): Promise<{ readonly result: Result; readonly moved: readonly string[] }> {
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
