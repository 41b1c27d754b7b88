import { join } from "node:path";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { isStoreName, readClaim } from "../../node/data-dir/identity.js";
import { SET_ASIDE } from "../../node/data-dir/known-files.js";
import type { Configuration, Member } from "../../raft/core/types.js";
import { LevelDisk, namesIn } from "../../raft/storage/leveldb/disk.js";
import { StorageFailure } from "../../raft/storage/log-store.js";
import { nodeOf } from "../../raft/storage/store-identity.js";
import { type Description, PeerCallFailure, type PeerCalls } from "../../raft/transport/transport.js";

export interface LostMember {
  readonly nodeId: number;
  readonly dataDir: string;
  /** Peer addresses of other members. */
  readonly join: readonly string[];
}

/** The lost node's membership, as far as the cluster and its folder still show it. */
export interface FormerMember {
  /** undefined if it was already removed. */
  readonly member: Member | undefined;
  /** The cluster had assigned its id (NODE_ID=auto). */
  readonly isAssigned: boolean;
}

export const WITHOUT_MAJORITY =
  "if a majority of voters is lost, recover from a surviving node (folio recover --new-cluster) or a backup (folio restore)";

const DESCRIBE_MS = 3000;

/**
 * Guards against a typo in --node-id, which would remove a healthy node. Rejects a folder that belongs to another node,
 * a node that still responds with the store that the cluster knows, and an id that is not a member, unless the folder
 * is that node's.
 * @throws CommandFailure
 */
export async function requireLost(
  { nodeId, dataDir, join: addresses }: LostMember,
  calls: PeerCalls,
): Promise<FormerMember> {
  const entries = await namesIn(dataDir);
  // A damaged claim file is one of the reasons for a repair.
  const claim = await readClaim(dataDir).catch(() => undefined);
  const owner = claim?.nodeId ?? (await findOwner(dataDir, entries));
  // A leaving node writes a claim file whatever its id.
  const isAssigned = claim !== undefined && claim.stage !== "leaving";
  if (owner !== undefined && owner !== nodeId) {
    throw conflict(`${dataDir} belongs to node ${owner}, not to node ${nodeId}: check --data-dir and --node-id`);
  }
  const configurations = await configurationsAt(addresses, calls);
  const known = configurations.flatMap(({ members }) => members.filter(({ id }) => id === nodeId));
  if (known.length === 0) {
    // An earlier run already removed the node, and the folder was its own.
    if (owner === nodeId || entries.some((name) => name.startsWith(SET_ASIDE)))
      return { member: undefined, isAssigned };
    const ids = new Set(configurations.flatMap(({ members }) => members.map(({ id }) => id)));
    throw conflict(`node ${nodeId} is not a member; members are ${[...ids].sort((a, b) => a - b).join(", ")}`);
  }
  for (const member of known) await requireDown(member, calls);
  // A node that is behind may not have heard of a promotion yet.
  return { member: known.find(({ kind }) => kind === "voter") ?? known[0], isAssigned };
}

function conflict(sentence: string): CommandFailure {
  return new CommandFailure(exitCode.conflict, `nothing was changed: ${sentence}`);
}

async function requireDown({ id, storeId, address }: Member, calls: PeerCalls): Promise<void> {
  const found = await describe(address, calls);
  if (found instanceof PeerCallFailure || found.nodeId !== id || found.storeId !== storeId) return;
  throw conflict(`node ${id} is running at ${address} with its original data, so it doesn't need repair`);
}

/** The configurations of the nodes that respond and belong to a cluster. */
async function configurationsAt(addresses: readonly string[], calls: PeerCalls): Promise<readonly Configuration[]> {
  const found = await Promise.all(addresses.map((address) => describe(address, calls)));
  const reported = found.flatMap((response) =>
    response instanceof PeerCallFailure || response.configuration === undefined ? [] : [response.configuration],
  );
  if (reported.length > 0) return reported;
  const why = found.map((response) =>
    response instanceof PeerCallFailure ? response.message : "the node is not in a cluster",
  );
  throw new CommandFailure(
    exitCode.notExecuted,
    `nothing was changed: no cluster member could be reached (${why.join("; ")}); ${WITHOUT_MAJORITY}`,
  );
}

async function describe(address: string, calls: PeerCalls): Promise<Description | PeerCallFailure> {
  try {
    return await calls.describe(address, DESCRIBE_MS);
  } catch (error) {
    if (error instanceof PeerCallFailure) return error;
    throw error;
  }
}

/** The id of the node whose stores are in the folder, from any that can still be read; undefined if none can. */
export async function findOwner(dataDir: string, entries: readonly string[]): Promise<number | undefined> {
  for (const name of entries.filter(isStoreName).sort()) {
    const owner = await ownerOfStore(join(dataDir, name));
    if (owner !== undefined) return owner;
  }
  return undefined;
}

export async function ownerOfStore(directory: string): Promise<number | undefined> {
  // Without this file, LevelDB would create a new store in the folder.
  if (!(await namesIn(directory)).includes("CURRENT")) return undefined;
  try {
    const disk = await LevelDisk.open({ directory, writeBufferBytes: 1 << 20, cacheBytes: 1 << 20 });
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
