import type { RaftCore } from "../../core/raft.js";
import type { NodeId } from "../../core/types.js";
import { StorageFailure } from "../../storage/log-store.js";
import type { PeerStatus, Transport } from "../../transport/transport.js";
import type { StateDigests } from "../consistency/checker.js";
import { LIMITS } from "../options.js";
import type { PeerStatuses } from "./peer-status.js";
import { type SelfReport, statusOf } from "./report.js";

interface StatusExchangeOptions {
  readonly peers: PeerStatuses;
  readonly transport: Transport;
  readonly digests: StateDigests;
  /** Whether the peer is a member here: who is none any more is not compared with. */
  readonly isMember: (peer: NodeId) => boolean;
  /** Whether the peer counts this very store as a member. */
  readonly isCountedBy: (peer: NodeId) => boolean;
}

/** Tells the peers how this node is doing, and learns from theirs, also what this node has lost. */
export class StatusExchange {
  readonly #options: StatusExchangeOptions;
  #sentAt = Number.NEGATIVE_INFINITY;

  constructor(options: StatusExchangeOptions) {
    this.#options = options;
  }

  /** At once to a peer that came back: a leader knows what it acknowledged before. */
  sendTo(peer: NodeId, core: RaftCore, self: SelfReport): void {
    this.#options.transport.send(peer, [statusOf(core, self, this.#options.digests.reported)]);
  }

  /** Sends the status to all peers, periodically. */
  sendAllIfDue(now: number, core: RaftCore, selfReport: () => SelfReport): void {
    if (now - this.#sentAt < LIMITS.statusIntervalMs) return;
    this.#sentAt = now;
    const self = selfReport();
    for (const peer of this.#options.peers.connectedPeers) this.sendTo(peer, core, self);
  }

  /** Returns why this node must end, if the status proves that its log lost entries. */
  heard(from: NodeId, status: PeerStatus, core: RaftCore): StorageFailure | undefined {
    this.#options.peers.heard(from, status);
    if (this.#options.isMember(from)) this.#options.digests.heard(from, status);
    // To a leader that goes by an older membership, this node may be another store.
    return this.#options.isCountedBy(from) ? lostEntries(from, status, core) : undefined;
  }
}

/**
 * A match that a leader knows of was acknowledged by this very store, in the leader's term, when the
 * entries and the term were durable here. While this node is in that term nothing may shorten
 * the log below it; in a later term another leader may have. A node that is not even in
 * that term has lost the term too, and perhaps the vote that it cast in it.
 */
function lostEntries(from: NodeId, status: PeerStatus, core: RaftCore): StorageFailure | undefined {
  if (status.role !== "leader" || core.term > status.term) return undefined;
  // A snapshot takes the place of the log right now: it holds what was acknowledged.
  if (core.baseIndex > core.durableIndex) return undefined;
  const matchIndex = status.matches.find(({ nodeId }) => nodeId === core.id)?.matchIndex ?? 0;
  if (matchIndex <= core.durableIndex) return undefined;
  return new StorageFailure(
    "DAMAGED",
    `node ${from} knows that this node acknowledged entry ${matchIndex}, but its log ends at entry ` +
      `${core.durableIndex}: the end of the log was lost, so the node must not take part. Way out: \`folio repair --rejoin\` ` +
      "sets its directory aside and lets it come back as a new member",
  );
}
