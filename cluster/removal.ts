import { askLeader } from "../src/node/join/leader-client.js";
import { majority } from "../src/raft/core/quorum.js";
import { PeerClient } from "../src/raft/transport/grpc/client.js";
import { loadPeerSecurity } from "../src/raft/transport/grpc/tls.js";
import { LaunchError } from "./launch-error.js";
import type { KnownCluster, KnownMember } from "./readiness.js";

/** The time limit for removing a node that never served. It is short, because the user is waiting. */
const withdrawalMs = 5000;

/**
 * The order of stopping and removing a node. Stopping first lets it finish its calls, but the others must be a majority
 * while it still counts. If they aren't (with two voters, or another one down), it is removed first, and its calls in
 * progress may fail.
 */
export type RemovalOrder = "stop first" | "remove first";

/** Whether a node's process is known to have exited, which its peers may not have noticed yet. */
export type IsDown = (id: number) => boolean;

/** Why the membership can't be changed now; undefined if it can. */
export function whyNoQuorum(known: KnownCluster | undefined, isDown: IsDown): string | undefined {
  if (known === undefined) return "no node serves";
  const voters = votersOf(known);
  const isDecided = known.healthy && answering(voters, isDown).length >= majority(voters.length);
  return isDecided ? undefined : "no leader is in touch with a quorum";
}

/**
 * Checks before anything is stopped, because a stopped node that can't be removed may cost the quorum.
 * @throws LaunchError if the remaining voters would have no majority
 */
export function removalOrder(id: number, known: KnownCluster | undefined, isDown: IsDown): RemovalOrder {
  const stays = `node ${id} runs on, and stays a member`;
  if (known?.healthy !== true) throw new LaunchError(`${stays}: ${whyNoQuorum(known, isDown)}`);
  const voters = votersOf(known);
  if (voters.every((voter) => voter.id !== id)) return "stop first";
  const left = voters.filter((voter) => voter.id !== id);
  if (left.length === 0) throw new LaunchError(`${stays}: it is the last voter`);
  const others = answering(left, isDown);
  if (others.length >= majority(voters.length)) return "stop first";
  if (others.length >= majority(left.length)) return "remove first";
  const silent = left.filter((voter) => !others.includes(voter)).map((voter) => voter.id);
  throw new LaunchError(
    `${stays}: ${others.length} of the ${left.length} voters that would be left ${others.length === 1 ? "answers" : "answer"}, ` +
      `too few to decide anything. First start ${nodes(silent)}, or remove what is lost for good`,
  );
}

function votersOf({ nodes: members }: KnownCluster): readonly KnownMember[] {
  return members.filter(({ kind }) => kind === "voter");
}

function answering(voters: readonly KnownMember[], isDown: IsDown): readonly KnownMember[] {
  return voters.filter((voter) => voter.reachable && !isDown(voter.id));
}

function nodes(ids: readonly number[]): string {
  return `node${ids.length === 1 ? "" : "s"} ${ids.join(", ")}`;
}

/** The members that can answer for the cluster. */
export interface OtherMembers {
  /** Their peer addresses. */
  readonly addresses: readonly string[];
  /** The certificates to present to them; undefined without TLS. */
  readonly tlsDir: string | undefined;
}

/**
 * Has the leader remove a node, unless it is already gone.
 * @returns the remaining members
 * @throws LaunchError with the reason
 */
export async function removeMember(id: number, others: OtherMembers, deadlineMs: number): Promise<readonly number[]> {
  const calls = new PeerClient(await loadPeerSecurity(others.tlsDir));
  const answer = await askLeader(
    { kind: "remove", nodeId: id },
    {
      ask: (address, wanted, attemptMs) => calls.changeMembers(address, wanted, attemptMs),
      addresses: others.addresses,
      deadlineMs,
    },
  );
  if (answer.kind === "done") return answer.reply.configuration?.members.map((member) => member.id) ?? [];
  const why = answer.kind === "refused" ? answer.reply.reason : answer.why;
  // The reason becomes part of another sentence.
  throw new LaunchError(why.replace(/\.$/, ""));
}

/** Removes a node that was stopped while joining, if it is a member. @returns the outcome as a sentence */
export async function withdraw(id: number, others: OtherMembers): Promise<string> {
  const stopped = `Node ${id} was stopped, and is not started again`;
  try {
    await removeMember(id, others, withdrawalMs);
    return `${stopped}; it is no member.`;
  } catch (error) {
    if (!(error instanceof LaunchError)) throw error;
    return (
      `${stopped}; whether it is a member is not known (${error.message}). As soon as the cluster has a quorum, ` +
      `folio members shows it, and folio members remove ${id} removes it.`
    );
  }
}
