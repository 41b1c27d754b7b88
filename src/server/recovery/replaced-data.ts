import { InvariantViolation } from "../../lib/assert.js";
import { addressIn, StorageFailure } from "../../raft/offline.js";
import { readReaches } from "../../sequence/public/offline.js";
import { FrozenRulesMissing } from "./frozen-rules.js";
import type { RecoveryPorts } from "./ports.js";
import { type ReplacedData, type RestorePoint, readReachesAfter, readSkipping } from "./rebuild/issued.js";
import { OfflineNode } from "./rebuild/offline-node.js";
import { readShopUsage } from "./state-machines.js";

// What a restore reads from the nodes' data that it replaces.

/** The result for a folder without readable data. */
const NOTHING = { reaches: [], issued: [], shops: [] };

/**
 * Reads the position of each series from stopped nodes' folders. If an earlier restore has emptied a folder, it reads
 * the data that was moved aside. Data that can't be read is reported and left out instead of failing the restore, since
 * that damage may be why the operator is restoring.
 * @param filling the folder that this restore is filling, which had no stores before
 */
export async function readReplaced(
  ports: RecoveryPorts,
  { folders, filling }: { readonly folders: readonly string[]; readonly filling: string | undefined },
  after: RestorePoint,
): Promise<readonly ReplacedData[]> {
  const replaced: ReplacedData[] = [];
  for (const folder of folders) {
    const isFilling = filling !== undefined && (await ports.files.areSame(folder, filling));
    const found = isFilling ? NOTHING : await readNode(ports, folder, after);
    const earlier = found.reaches.length === 0 ? ports.folders.replacedDataIn(folder) : undefined;
    const aside = earlier === undefined ? undefined : await readNode(ports, earlier, after);
    // A node that has drawn no number may still have users and held orders.
    const shops = [found, aside].flatMap((data) => data?.shops ?? []);
    replaced.push({ folder, ...(aside ?? found), shops });
  }
  return replaced;
}

/** Reads one folder's counters (`reaches`), what its journal issued after the restore point, and its pending skips. */
async function readNode(
  { folders, notice }: RecoveryPorts,
  dataDir: string,
  after: RestorePoint,
): Promise<Omit<ReplacedData, "folder">> {
  try {
    const found = await folders.inspect(dataDir, async (stores, nodeId) => {
      // Entries that hadn't committed count too: skipping their numbers does no harm.
      const node = new OfflineNode(stores, { nodeId, nonce: "" });
      await node.applyLog();
      await node.flush();
      const reaches = await readReaches(stores.state);
      const issued = await readReachesAfter(stores.state, { after, last: node.end.index }).catch((error: unknown) => {
        if (!isDamage(error)) throw error;
        notice(`the journal in ${dataDir} can't be read, so only its counters are compared: ${error.message}`);
        return reaches;
      });
      return {
        reaches,
        issued,
        skipping: await readSkipping(stores.state),
        shops: [await readShopUsage(stores.state)],
      };
    });
    return found ?? NOTHING;
  } catch (error) {
    if (!isDamage(error)) throw error;
    notice(`${dataDir} can't be read, so the safety distance isn't checked against it: ${error.message}`);
    return NOTHING;
  }
}

/** The id and the address of the node whose data is in the folder, or was moved aside there, as far as they can be read. */
export async function readIdentity(
  { folders, files }: RecoveryPorts,
  dataDir: string,
): Promise<{ readonly nodeId?: number; readonly address?: string | undefined }> {
  if (!(await files.isFolder(dataDir))) return {};
  const read = (folder: string) =>
    folders.inspect(folder, async (stores, nodeId) => ({ nodeId, address: addressIn(stores, nodeId) }));
  try {
    const current = await read(dataDir);
    const earlier = current?.address === undefined ? folders.replacedDataIn(dataDir) : undefined;
    return (earlier === undefined ? undefined : await read(earlier)) ?? current ?? {};
  } catch (error) {
    if (!isDamage(error)) throw error;
    return {};
  }
}

function isDamage(error: unknown): error is Error {
  if (error instanceof FrozenRulesMissing) return false;
  return error instanceof StorageFailure || error instanceof InvariantViolation;
}
