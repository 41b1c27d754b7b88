import { voterIds } from "../../core/quorum.js";
import type { RaftCore } from "../../core/raft.js";
import type { NodeId } from "../../core/types.js";
import type { PeerStatus } from "../../transport/transport.js";

/** The peers' last status messages, which let any node show the whole cluster. */
export class PeerStatuses {
  readonly #statuses = new Map<NodeId, PeerStatus>();
  readonly #connected = new Set<NodeId>();
  /** False if the peer's stream leads to another store than the member's. */
  readonly #isOwnStore: (peer: NodeId) => boolean;

  constructor(isOwnStore: (peer: NodeId) => boolean) {
    this.#isOwnStore = isOwnStore;
  }

  connected(peer: NodeId): void {
    this.#connected.add(peer);
  }

  disconnected(peer: NodeId): void {
    this.#connected.delete(peer);
  }

  isConnected(peer: NodeId): boolean {
    return this.#connected.has(peer);
  }

  /** Whether a stream is up to the member itself, and not to another store that claims its id. */
  isReachable(member: NodeId): boolean {
    return this.#connected.has(member) && this.#isOwnStore(member);
  }

  get connectedPeers(): readonly NodeId[] {
    return [...this.#connected];
  }

  heard(peer: NodeId, status: PeerStatus): void {
    this.#statuses.set(peer, status);
  }

  statusOf(peer: NodeId): PeerStatus | undefined {
    return this.#statuses.get(peer);
  }

  /** Whether the peer last reported that a majority contradicts its state. */
  isOut(peer: NodeId): boolean {
    return this.#statuses.get(peer)?.stateReport?.out === true;
  }

  /** The most up-to-date reachable voter. */
  bestSuccessor(leader: RaftCore): NodeId | undefined {
    return this.successors(leader)[0];
  }

  /** The reachable voters that may lead, most up-to-date first. */
  successors(leader: RaftCore): readonly NodeId[] {
    return voterIds(leader.configuration)
      .filter((id) => this.isReachable(id) && !this.isOut(id))
      .sort((a, b) => (leader.matchIndexOf(b) ?? 0) - (leader.matchIndexOf(a) ?? 0));
  }
}
