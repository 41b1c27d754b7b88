import { OperatingFailure } from "../../lib/errors.js";
import { ChoiceNeeded, RecoveryRefused } from "../../lib/recovery-errors.js";
import { CertificateError } from "../../lib/tls/certificates.js";
import { explain } from "../causes.js";
import type { Configuration, Member } from "../core/types.js";
import { findOwner, requireFolder, requireUnused, setAside } from "../data-dir/folders.js";
import { readClaim } from "../data-dir/identity.js";
import { SET_ASIDE } from "../data-dir/known-files.js";
import { namesIn } from "../storage/leveldb/disk.js";
import { PeerClient } from "../transport/grpc/client.js";
import { loadPeerSecurity } from "../transport/grpc/tls.js";
import { type Description, PeerCallFailure, type PeerCalls } from "../transport/transport.js";
import { askLeader } from "./leader-client.js";

export interface LostMember {
  readonly nodeId: number;
  readonly dataDir: string;
  /** Peer addresses of other members. */
  readonly join: readonly string[];
}

/** What the cluster and the node's folder still show about the lost node's membership. */
export interface FormerMember {
  /** undefined if it was already removed. */
  readonly member: Member | undefined;
  /** The cluster had assigned its id (NODE_ID=auto). */
  readonly isAssigned: boolean;
}

const DESCRIBE_MS = 3000;

/**
 * Removes a node with damaged or lost data from its cluster, and moves that data aside so that the node can rejoin.
 * @returns the folder with the old data, if there was any
 * @throws RecoveryRefused, ChoiceNeeded, OperatingFailure
 */
export async function removeLostMember(
  lost: LostMember & { readonly tlsDir: string | undefined; readonly deadlineMs: number },
): Promise<{ readonly former: FormerMember; readonly aside: string | undefined }> {
  const { dataDir, nodeId, join, tlsDir, deadlineMs } = lost;
  // A typo in the path must not look like a lost disk.
  await requireFolder(dataDir);
  await requireUnused(dataDir);
  const calls = new PeerClient(await loadPeerSecurity(tlsDir).catch(asUsage));
  const former = await requireLost(lost, calls);
  // Remove the member first: until that succeeds, its data may be the best copy left.
  await removeMember(nodeId, { calls, join }, deadlineMs);
  return { former, aside: await setAside(dataDir, new Date()) };
}

/** Reports unusable certificates as a mistake in the command's options. */
function asUsage(error: unknown): never {
  if (!(error instanceof CertificateError)) throw error;
  throw new ChoiceNeeded(explain("peerCertificatesUnusable", { finding: error.message }));
}

/**
 * Checks that the node is really lost. This protects against a typo in --node-id, which would remove a healthy node.
 * Rejects a folder that belongs to another node, a node that still responds with the store that the cluster knows, and
 * an id that is not a member, unless the folder is that node's.
 * @throws RecoveryRefused
 */
export async function requireLost(
  { nodeId, dataDir, join: addresses }: LostMember,
  calls: PeerCalls,
): Promise<FormerMember> {
  const entries = await namesIn(dataDir);
  // A damaged claim file is one of the reasons for a repair.
  const claim = await readClaim(dataDir).catch(() => undefined);
  const owner = claim?.nodeId ?? (await findOwner(dataDir, entries));
  // A claim file normally means NODE_ID=auto. The exception is a leaving node, which writes one even with a fixed id.
  const isAssigned = claim !== undefined && claim.stage !== "leaving";
  if (owner !== undefined && owner !== nodeId) {
    throw conflict(explain("folderOfOtherNode", { dataDir, owner, nodeId }));
  }
  const configurations = await configurationsAt(addresses, calls);
  const known = configurations.flatMap(({ members }) => members.filter(({ id }) => id === nodeId));
  if (known.length === 0) {
    // The folder was this node's, so the id is no typo: an earlier run of the command already removed the member.
    if (owner === nodeId || entries.some((name) => name.startsWith(SET_ASIDE)))
      return { member: undefined, isAssigned };
    const ids = new Set(configurations.flatMap(({ members }) => members.map(({ id }) => id)));
    throw conflict(`node ${nodeId} is not a member; members are ${[...ids].sort((a, b) => a - b).join(", ")}`);
  }
  for (const member of known) await requireDown(member, calls);
  // A node that is behind may not have heard of a promotion yet.
  return { member: known.find(({ kind }) => kind === "voter") ?? known[0], isAssigned };
}

function conflict(sentence: string): RecoveryRefused {
  return new RecoveryRefused(`nothing was changed: ${sentence}`);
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
  const finding = `no cluster member could be reached (${why.join("; ")})`;
  // A node that turns this program away may be part of a healthy cluster, so that is no sign of a lost majority.
  const isTurnedAway = found.some((response) => response instanceof PeerCallFailure && response.isListening);
  const cause = isTurnedAway ? "removalNotAdmitted" : "removalNeedsMajority";
  throw new OperatingFailure("NOT_EXECUTED", explain(cause, { finding }));
}

async function describe(address: string, calls: PeerCalls): Promise<Description | PeerCallFailure> {
  try {
    return await calls.describe(address, DESCRIBE_MS);
  } catch (error) {
    if (error instanceof PeerCallFailure) return error;
    throw error;
  }
}

interface Cluster {
  readonly calls: PeerCalls;
  readonly join: readonly string[];
}

async function removeMember(nodeId: number, { calls, join }: Cluster, deadlineMs: number): Promise<void> {
  const ask: Parameters<typeof askLeader>[1]["ask"] = (address, request, ms) =>
    calls.changeMembers(address, request, ms);
  const answer = await askLeader({ kind: "remove", nodeId }, { ask, addresses: join, deadlineMs });
  switch (answer.kind) {
    case "done":
      return;
    case "refused": {
      const members = answer.reply.configuration?.members;
      if (members?.every(({ id }) => id !== nodeId) === true) return;
      throw new RecoveryRefused(`the cluster rejected the removal: ${answer.reply.reason}`);
    }
    case "unheard":
      throw new OperatingFailure(
        "NOT_EXECUTED",
        explain("removalNeedsMajority", { finding: `no leader was found (${answer.why})` }),
      );
    case "unknown":
      throw new OperatingFailure(
        "OUTCOME_UNKNOWN",
        `the node may or may not have been removed; run the command again: ${answer.why}`,
      );
  }
}
