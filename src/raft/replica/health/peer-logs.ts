import { isUpToDate } from "../../core/log.js";
import { isVoter, voterIds } from "../../core/quorum.js";
import type { Configuration, LogIndex, Member, NodeId, Position, Term, VoteRequest } from "../../core/types.js";
import type { Hello, PeerStatus } from "../../transport/transport.js";

/** With this many voters, the others are a majority without this node. */
const SELF_SUFFICIENT_VOTERS = 3;

/** A node's log, by its last entry and its newest configuration. */
export interface NodeLog {
  readonly id: NodeId;
  readonly last: Position;
  readonly configuration: Configuration;
}

interface PeerLog extends NodeLog {
  readonly commitIndex: LogIndex;
}

/** A reason not to vote for a candidate: member `id` may have committed entries that the candidate lacks. */
export interface Objection {
  readonly id: NodeId;
  /**
   * - unheard: the member is a voter, and hasn't reported its log.
   * - unheardLearner: it is a learner, and hasn't reported its log. The dropped record may have promoted it.
   * - newer: it is a voter whose log is newer than the candidate's.
   * - committed: its commit index is beyond the end of the candidate's log.
   */
  readonly kind: "unheard" | "unheardLearner" | "newer" | "committed";
}

/**
 * The peers' logs and terms, as they have reported them since this process started. A node that dropped the end of its
 * own log checks candidates against these instead (dropped-end.ts).
 */
export class PeerLogs {
  readonly #nodeId: NodeId;
  /** By store id, because another store under a member's id says nothing about the member's log. */
  readonly #logs = new Map<string, PeerLog>();
  #knownTerm: Term = 0;

  constructor(nodeId: NodeId) {
    this.#nodeId = nodeId;
  }

  /**
   * An upper bound for the term of any vote that this node has forgotten: the highest term in each peer's first status.
   * It holds because a candidate stores its term before it asks for votes. Later statuses are ignored, because they
   * would include the election in progress and keep this node from voting in it.
   */
  get knownTerm(): Term {
    return this.#knownTerm;
  }

  get all(): readonly NodeLog[] {
    return [...this.#logs.values()];
  }

  /** The log of the store that sent this hello; undefined before its first status. */
  of({ storeId }: Hello): NodeLog | undefined {
    return this.#logs.get(storeId);
  }

  heardStatus({ nodeId: id, storeId, configuration }: Hello, status: PeerStatus): void {
    if (configuration === undefined) return;
    const known = this.#logs.get(storeId);
    if (known === undefined) this.#knownTerm = Math.max(this.#knownTerm, status.term);
    const { lastIndex: index, lastTerm: term } = status;
    // Keep the highest commit index: it isn't stored, so a peer may report a lower one after a restart.
    const commitIndex = Math.max(status.commitIndex, known?.commitIndex ?? 0);
    this.#logs.set(storeId, { id, last: { index, term }, configuration, commitIndex });
  }

  /** Records a peer's last entry from its vote request, which may be newer than its last status. */
  heardRequest({ storeId, configuration }: Hello, request: VoteRequest): void {
    const known = this.#logs.get(storeId);
    if (known === undefined || configuration === undefined) return;
    this.#logs.set(storeId, { ...known, last: lastOf(request), configuration });
  }

  /**
   * The members that object to a candidate. They come from the candidate's configuration, since this node's may be out of
   * date. If none objects, the candidate could have won without this node, so it has every committed entry.
   */
  objectionsTo(candidate: NodeLog): readonly Objection[] {
    return candidate.configuration.members.flatMap((member) => {
      const isThirdNode = member.id !== this.#nodeId && member.id !== candidate.id;
      const kind = isThirdNode ? this.#objectionOf(member, candidate) : undefined;
      return kind === undefined ? [] : [{ id: member.id, kind }];
    });
  }

  #objectionOf(member: Member, { last, configuration }: NodeLog): Objection["kind"] | undefined {
    const log = this.#logs.get(member.storeId);
    if (log === undefined) {
      if (isVoter(configuration, member.id)) return "unheard";
      // The dropped record may have promoted this learner. With one or two voters, it and this node may then have
      // committed entries that no other node has.
      return voterIds(configuration).length < SELF_SUFFICIENT_VOTERS ? "unheardLearner" : undefined;
    }
    if (log.commitIndex > last.index) return "committed";
    // Only a voter's newer log is an objection. A learner never campaigns, so if its log were the newest, no candidate
    // would be acceptable. Take the member's kind from its own log, which may have a later promotion.
    const { kind } = log.configuration.members.find(({ id }) => id === member.id) ?? member;
    return kind === "voter" && !isUpToDate(last, log.last) ? "newer" : undefined;
  }
}

export function lastOf({ lastLogIndex, lastLogTerm }: VoteRequest): Position {
  return { index: lastLogIndex, term: lastLogTerm };
}
