import { setTimeout as pause } from "node:timers/promises";
import type { Logger } from "pino";
import { FIRST_JOINER_ID } from "../../lib/tls/node-names.js";
import type { Configuration } from "../core/types.js";
import { type ClaimedStore, clearDirectory, type IdentityClaim, readClaim, writeClaim } from "../data-dir/identity.js";
import { NEWEST_LEVEL } from "../state-machine/feature-levels.js";
import type { ChangeMembersReply, ChangeMembersRequest } from "../transport/transport.js";
import { type AskNode, askLeader } from "./leader-client.js";

// How a node asks a running cluster to add, promote or remove it. It saves its progress in the data directory's `claim`
// file (data-dir/identity.ts), so that it can resume after a crash.

/** The time limit of one search for the leader. A joining node repeats it indefinitely. */
const SEARCH_MS = 10_000;
const RETRY_PAUSE_MS = 500;
/**
 * The pause between requests for promotion. It is short, so that a learner becomes a voter soon after it has caught up.
 */
const PROMOTION_PAUSE_MS = 200;
/** How long a stopping node tries to leave the cluster. If that isn't enough, its next start finishes leaving. */
export const LEAVE_MS = 5000;

export interface Joining {
  readonly ask: AskNode;
  /** JOIN: peer addresses of the cluster. */
  readonly addresses: readonly string[];
  /** host:port by which the others will reach this node. */
  readonly address: string;
  readonly dataDir: string;
  /** 32 random hexadecimal digits. */
  readonly randomId: () => string;
  /** If the node's id belongs to another store that has stopped responding, the leader may remove that store first. */
  readonly replaces?: boolean;
  /** Reports why joining is taking time, whenever the reason changes. */
  readonly notice: (message: string) => void;
  /** Reports after each rejection whether this node's id was removed permanently, so that only an operator can add it. */
  readonly setRetired?: (isRetired: boolean) => void;
  /** Aborted when the node is asked to stop. */
  readonly stopping?: AbortSignal | undefined;
}

/** The node was stopped before the cluster let it in. The next start resumes from what it has saved. */
export class Interrupted extends Error {
  override readonly name = "Interrupted";
}

/** The node id and store with which to open the data directory. */
export interface ClaimedIdentity {
  readonly nodeId: number;
  /** undefined: whatever the directory holds, or a new one. */
  readonly store: ClaimedStore | undefined;
}

/**
 * Determines the node's identity before the stores are opened. It finishes an interrupted leave, and with "auto" asks
 * the leader for an id. The store id is saved first and the leader remembers it, so an interrupted start resumes with
 * the same id.
 *
 * @throws Error if the claim file is damaged or can't be written; Interrupted
 */
export async function requestIdentity(joining: Joining, wanted: number | "auto"): Promise<ClaimedIdentity> {
  await finishLeaving(joining);
  if (wanted !== "auto") return { nodeId: wanted, store: undefined };
  const { dataDir, randomId } = joining;
  const noted = await readClaim(dataDir);
  const claim: IdentityClaim = noted ?? { storeId: randomId(), nodeId: undefined, stage: "claimed" };
  if (noted === undefined) await writeClaim(dataDir, claim);
  const { storeId, stage } = claim;
  const store = { id: storeId, exists: stage === "opened" };
  if (claim.nodeId !== undefined) return { nodeId: claim.nodeId, store };
  const { nodeId } = await askUntilDone(joining, {
    kind: "add",
    // 0 asks the leader to choose an id.
    nodeId: 0,
    storeId,
    address: joining.address,
    level: NEWEST_LEVEL,
    leastId: FIRST_JOINER_ID,
  });
  await writeClaim(dataDir, { ...claim, nodeId });
  joining.notice(`The cluster has assigned the id ${nodeId} to this node.`);
  return { nodeId, store };
}

/**
 * Whether `requestIdentity` can return without contacting the cluster.
 * @throws Error if the node's identity file is damaged
 */
export async function isIdentityKnown(dataDir: string, wanted: number | "auto"): Promise<boolean> {
  const claim = await readClaim(dataDir);
  return claim?.stage !== "leaving" && (wanted !== "auto" || claim?.nodeId !== undefined);
}

/**
 * Asks until the cluster has added this empty store as a learner.
 * @returns the resulting configuration, with the peers to connect to
 * @throws Interrupted
 */
export async function join(joining: Joining, store: OwnStore): Promise<Configuration> {
  const { configuration } = await askUntilDone(joining, addRequest(joining, store));
  if (configuration === undefined) throw new Error("the leader added this node, but sent no configuration");
  throwIfStopping(joining.stopping);
  return configuration;
}

export function addRequest({ address, replaces }: Joining, store: OwnStore): ChangeMembersRequest {
  return { kind: "add", ...store, address, level: NEWEST_LEVEL, ...(replaces === true ? { replaces } : {}) };
}

/** A store, and the id of the node that it belongs to. */
export interface OwnStore {
  readonly nodeId: number;
  readonly storeId: string;
}

/** Finishes a leave whose outcome was unknown, or that crashed before the directory was cleared. */
async function finishLeaving(joining: Joining): Promise<void> {
  const claim = await readClaim(joining.dataDir);
  if (claim?.stage !== "leaving") return;
  const { nodeId, storeId } = claim;
  if (nodeId !== undefined)
    await askUntilDone(joining, removeRequest({ nodeId, storeId }), "Still leaving the cluster");
  await clearDirectory(joining.dataDir);
  joining.notice(`Node ${nodeId ?? ""} previously left the cluster, so its data directory was cleared.`);
}

/**
 * The request includes the store id, so it can't remove a node that has taken over this node id. It also succeeds if an
 * operator has already removed this node.
 */
function removeRequest(store: OwnStore): ChangeMembersRequest {
  return { kind: "remove", ...store };
}

/**
 * Leaves the cluster. The attempt is saved first, so that the next start finishes it if the outcome is unknown.
 * @returns undefined once this store is certainly not a member; otherwise the reason
 */
export async function leave(
  { ask, addresses, dataDir }: Pick<Joining, "ask" | "addresses" | "dataDir">,
  store: OwnStore,
  deadlineMs: number,
): Promise<string | undefined> {
  await writeClaim(dataDir, { ...store, stage: "leaving" });
  const result = await askLeader(removeRequest(store), { ask, addresses, deadlineMs });
  if (result.kind === "done") return undefined;
  return result.kind === "refused" ? result.reply.reason : result.why;
}

/** @returns whether this node has left */
export function logLeaving(reason: string | undefined, logger: Logger): boolean {
  if (reason === undefined) logger.info("this learner has left the cluster");
  else logger.warn({ reason }, "this learner could not leave the cluster in time; it will retry at its next start");
  return reason === undefined;
}

/**
 * Makes one attempt to find the leader and submit the change.
 * @returns its reply if the change has committed; otherwise why not
 */
export async function askToJoin(
  { ask, addresses, stopping, setRetired }: Pick<Joining, "ask" | "addresses" | "stopping" | "setRetired">,
  request: ChangeMembersRequest,
): Promise<ChangeMembersReply | string> {
  const result = await askLeader(request, { ask, addresses, deadlineMs: SEARCH_MS, signal: stopping });
  if (result.kind === "done") return result.reply;
  if (result.kind !== "refused") return result.why;
  const { reason, configuration } = result.reply;
  if (request.kind === "add") setRetired?.(configuration?.history?.retiredIds.includes(request.nodeId) === true);
  return `the cluster rejected the request: ${reason}`;
}

/**
 * Retries until the change commits, even after a rejection. Most rejections are temporary: another change is in
 * progress, the leader is stopping, or the store that had this node id before has yet to be removed.
 *
 * @throws Interrupted
 */
async function askUntilDone(
  joining: Joining,
  request: ChangeMembersRequest,
  waiting = "Not a member yet",
): Promise<ChangeMembersReply> {
  let reported = "";
  for (;;) {
    throwIfStopping(joining.stopping);
    const result = await askToJoin(joining, request);
    if (typeof result !== "string") return result;
    if (result !== reported) joining.notice(`${waiting}, retrying: ${result}`);
    reported = result;
    await pause(RETRY_PAUSE_MS);
  }
}

function throwIfStopping(stopping: AbortSignal | undefined): void {
  if (stopping?.aborted === true) throw new Interrupted("the node was stopped before it joined the cluster");
}

/** Asks for promotion until this node is a voter, or is stopping. While it isn't a member, it only waits. */
export async function becomeVoter(
  {
    ask,
    addresses,
    notice,
    stopping,
  }: Pick<Joining, "ask" | "notice" | "stopping"> & { readonly addresses: () => readonly string[] },
  nodeId: number,
  kind: () => "voter" | "learner" | undefined,
): Promise<void> {
  let reported = "";
  while (stopping?.aborted !== true && kind() !== "voter") {
    if (kind() === "learner") {
      const result = await askLeader(
        { kind: "promote", nodeId },
        { ask, addresses: addresses(), deadlineMs: SEARCH_MS },
      );
      if (result.kind === "done") return;
      const why = result.kind === "refused" ? result.reply.reason : result.why;
      if (why !== reported) notice(`Not a voter yet: ${why}`);
      reported = why;
    }
    await pause(PROMOTION_PAUSE_MS, undefined, { ref: false });
  }
}
