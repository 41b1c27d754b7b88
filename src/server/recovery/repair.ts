import { statfs } from "node:fs/promises";
import { bytesIn, sizeText } from "../../lib/disk-space.js";
import { shellWord } from "../../lib/shell-word.js";
import { type FormerMember, type LostMember, removeLostMember } from "../../raft/host.js";

/** The options of `folio repair --rejoin`. */
export interface RepairRequest extends LostMember {
  readonly peerTlsDir?: string;
  /** In ms. */
  readonly deadline: number;
}

export interface RepairReport {
  readonly node_id: number;
  /** Whether this run removed the node from the cluster. */
  readonly seat: "freed" | "free already";
  /** The node's former role; null if it was already removed. */
  readonly kind: "voter" | "learner" | null;
  /** null: there was nothing to keep. */
  readonly set_aside: string | null;
}

/** Removes a node with damaged or lost data from its cluster, and moves that data aside so that the node can rejoin. */
export async function repair(
  request: RepairRequest,
): Promise<{ readonly report: RepairReport; readonly nextSteps: string }> {
  const { nodeId, peerTlsDir, deadline } = request;
  const { former, aside } = await removeLostMember({ ...request, tlsDir: peerTlsDir, deadlineMs: deadline });
  const seat = former.member === undefined ? "free already" : "freed";
  const report = { node_id: nodeId, seat, kind: former.member?.kind ?? null, set_aside: aside ?? null } as const;
  return { report, nextSteps: rejoinSteps(request, former) };
}

/** Warns if the data that was set aside takes the room for the node's new copy, which will be about as large. */
export async function roomWarning(aside: string): Promise<string | undefined> {
  const space = await statfs(aside).catch(() => undefined);
  // Some network file systems report no size.
  if (space === undefined || space.blocks === 0) return undefined;
  const [taken, free] = [await bytesIn(aside), space.bavail * space.bsize];
  if (free >= taken) return undefined;
  return (
    `${aside} takes ${sizeText(taken)}, and only ${sizeText(free)} are free, so the node's new copy may not fit. ` +
    "Before you start the node, move that folder to another disk, delete it, or enlarge the volume"
  );
}

/**
 * Explains how to start a repaired node so that it gets its former role back. `isAssigned` means that the cluster had
 * chosen its id (NODE_ID=auto).
 */
export function rejoinSteps({ nodeId, dataDir, join }: LostMember, { member, isAssigned }: FormerMember): string {
  const isLearner = member?.kind === "learner";
  const asBefore = isLearner
    ? "the same HOST, ports, keys, TLS settings and LEAVE as before"
    : "the same HOST, ports, keys and TLS settings as before, but JOIN instead of PEERS";
  const assigned = isAssigned ? ", under an id that the cluster assigns" : "";
  const variables = [
    `NODE_ID=${isAssigned ? "auto" : nodeId}`,
    `JOIN=${shellWord(join.join(","))}`,
    ...(isLearner ? ["VOTER=false"] : []),
    `DATA_DIR=${shellWord(dataDir)}`,
  ];
  const steps = `
Start the node (with ${asBefore}); ${describeRole(member?.kind)}${assigned}:
  ${variables.join(" ")} folio node`;
  // Only initial members have PEERS, and they are voters with fixed ids.
  return isLearner || isAssigned
    ? steps
    : `${steps}\n${manualRejoinSteps(nodeId, member?.address ?? "HOST:PEER_PORT")}`;
}

function describeRole(kind: "voter" | "learner" | undefined): string {
  switch (kind) {
    case "voter":
      return "it becomes a voter automatically";
    case "learner":
      return "it stays a learner";
    case undefined:
      return "it becomes a voter automatically (if it was a learner, set VOTER=false)";
  }
}

/** The steps for an initial member, which can't simply add JOIN to its PEERS. */
function manualRejoinSteps(nodeId: number, address: string): string {
  return `
With AUTO_REJOIN=true, just start it with its usual settings.
If PEERS has to stay in its environment without AUTO_REJOIN, start it unchanged and add it through any member:
  FOLIO_API_KEY=KEY folio members add ${nodeId} ${address} --voter --server HOST:PORT`;
}
