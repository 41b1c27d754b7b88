import type { RaftCore } from "../../core/raft.js";
import type { NodeId } from "../../core/types.js";
import { StorageFailure } from "../../storage/log-store.js";
import type { PeerStatus, Transport } from "../../transport/transport.js";
import type { Consistency } from "../consistency/rows-digest.js";
import { LIMITS } from "../options.js";
import type { PeerStatuses } from "./peer-status.js";
import { type SelfReport, statusOf } from "./report.js";

interface StatusExchangeOptions {
  readonly peers: PeerStatuses;
  readonly transport: Transport;
  readonly consistency: Consistency;
  /** Whether the peer is a member. Digests are only compared with members. */
  readonly isMember: (peer: NodeId) => boolean;
  /** Whether the peer's configuration includes this store. */
  readonly isCountedBy: (peer: NodeId) => boolean;
}

/** How long after an applied entry the status is sent more often, so that a lost message is soon repeated. */
const BUSY_MS = 1000;

/** Exchanges status messages with the peers. A leader's status can also prove that this node has lost entries. */
export class StatusExchange {
  readonly #options: StatusExchangeOptions;
  #sentAt = Number.NEGATIVE_INFINITY;
  #appliedIndex = 0;
  #busyUntil = Number.NEGATIVE_INFINITY;

  constructor(options: StatusExchangeOptions) {
    this.#options = options;
  }

  /** Sends the status to one peer. A peer that reconnects gets it at once, to learn what it had acknowledged. */
  sendTo(peer: NodeId, core: RaftCore, self: SelfReport): void {
    this.#options.transport.send(peer, [statusOf(core, self, this.#options.consistency.check.reported)]);
  }

  /** Makes the status due now. */
  announce(): void {
    this.#sentAt = Number.NEGATIVE_INFINITY;
  }

  /** Called in every turn. Returns whether entries were applied since the last. */
  applied(appliedIndex: number, now: number): boolean {
    if (appliedIndex === this.#appliedIndex) return false;
    this.#appliedIndex = appliedIndex;
    this.#busyUntil = now + BUSY_MS;
    return true;
  }

  isBusy(now: number): boolean {
    return now < this.#busyUntil;
  }

  /** Sends the status to all peers, periodically. */
  sendAllIfDue(now: number, core: RaftCore, selfReport: () => SelfReport): void {
    if (now - this.#sentAt < (this.isBusy(now) ? LIMITS.busyStatusIntervalMs : LIMITS.statusIntervalMs)) return;
    this.#sentAt = now;
    const self = selfReport();
    for (const peer of this.#options.peers.connectedPeers) this.sendTo(peer, core, self);
  }

  /** Returns why this node must end, if the status proves that its log lost entries. */
  heard(from: NodeId, status: PeerStatus, core: RaftCore): StorageFailure | undefined {
    this.#options.peers.heard(from, status);
    if (this.#options.isMember(from)) this.#options.consistency.check.heard(from, status);
    // A leader with an older configuration may mean another store by this id.
    return this.#options.isCountedBy(from) ? lostEntries(from, status, core) : undefined;
  }
}

/**
 * Detects a log that is shorter than what this store acknowledged. Entries and term were durable when it did, and
 * nothing may shorten the log below that match within the leader's term. In a later term, another leader may have. A
 * node in an earlier term has also lost the term, and perhaps its vote.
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
