import type { Clock } from "../../../lib/clock.js";
import { isFarther, Topology } from "../../../lib/topology.js";
import { voterIds } from "../../core/quorum.js";
import type { RaftCore } from "../../core/raft.js";
import { shortTimeoutMs } from "../../core/state.js";
import type { NodeId } from "../../core/types.js";
import type { PeerStatus } from "../../transport/transport.js";
import type { ReplicaOptions } from "../options.js";
import { ClockOffsets } from "./clock-offsets.js";
import { Links } from "./links.js";

/** The peers' last status messages, which let any node show the whole cluster. */
export class PeerStatuses {
  readonly links: Links;
  readonly clocks: ClockOffsets;
  /** This node was told to stop, although it may still serve. */
  isStopAnnounced = false;
  readonly #statuses = new Map<NodeId, PeerStatus>();
  readonly #connected = new Set<NodeId>();
  /** False if the peer's stream leads to another store than the member's, or to a version that is too old. */
  readonly #isOwnStore: (peer: NodeId) => boolean;
  readonly #clock: Clock;
  readonly #skewMaxMs: number;

  constructor(isOwnStore: (peer: NodeId) => boolean, clock: Clock, options: ReplicaOptions) {
    this.links = new Links(
      () => clock.monotonic(),
      (peer) => this.isReachable(peer),
    );
    this.clocks = new ClockOffsets({ windowMs: 8 * shortTimeoutMs(options) });
    this.#clock = clock;
    this.#skewMaxMs = options.maxClockSkewMs;
    this.#isOwnStore = isOwnStore;
  }

  connected(peer: NodeId): void {
    this.#connected.add(peer);
    this.links.connected(peer);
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

  /** All nodes with a stream, whether or not they are members. */
  get connectedPeers(): readonly NodeId[] {
    return [...this.#connected];
  }

  heard(peer: NodeId, status: PeerStatus): void {
    this.#statuses.set(peer, status);
    this.links.heardVitals(peer, status.vitals);
  }

  statusOf(peer: NodeId): PeerStatus | undefined {
    return this.#statuses.get(peer);
  }

  /** Whether the peer last reported that a majority contradicts its state. */
  isOut(peer: NodeId): boolean {
    return this.#statuses.get(peer)?.stateReport.out === true;
  }

  bestSuccessor(leader: RaftCore): NodeId | undefined {
    return this.successors(leader)[0];
  }

  /**
   * The reachable voters that could take over leadership, best first. In order of importance, a good successor isn't
   * stopping and can reach a majority, has a clock that lets it lead, has all committed entries, is ready, and has short
   * round trips to a majority.
   */
  successors(leader: RaftCore): readonly NodeId[] {
    const { topology, staying } = this.#survey(leader);
    const candidates = voterIds(leader.configuration).filter((id) => this.isReachable(id) && !this.isOut(id));
    const matchOf = (id: NodeId) => leader.matchIndexOf(id) ?? 0;
    const committedAt = (id: NodeId) => Math.min(matchOf(id), leader.commitIndex);
    const couldLead = (id: NodeId) => Number(topology.couldLead(id, staying));
    const skewed = this.#skewedVoters(leader);
    const isSkewed = (id: NodeId) => Number(skewed.includes(id));
    const isReady = (id: NodeId) => Number(this.statusOf(id)?.ready === true);
    // NaN makes a voter whose round trips aren't measured yet neither nearer nor farther than any other.
    const distanceOf = (id: NodeId) => topology.roundTripToMajority(id) ?? Number.NaN;
    const nearerThan = (id: NodeId) =>
      candidates.filter((other) => isFarther(distanceOf(id), distanceOf(other))).length;
    return candidates.toSorted(
      (a, b) =>
        couldLead(b) - couldLead(a) ||
        isSkewed(a) - isSkewed(b) ||
        committedAt(b) - committedAt(a) ||
        isReady(b) - isReady(a) ||
        nearerThan(a) - nearerThan(b) ||
        matchOf(b) - matchOf(a),
    );
  }

  /** The other voters whose clocks are so far from the median that they would hand leadership on at once. */
  #skewedVoters(core: RaftCore): readonly NodeId[] {
    const voters = voterIds(core.configuration);
    const at = { now: this.#clock.monotonic(), wall: this.#clock.wall() };
    const medianMs = this.clocks.medianOffset(core.id, voters, at);
    return voters.filter((id) => Math.abs((this.clocks.offsetOf(id, at) ?? medianMs) - medianMs) > this.#skewMaxMs);
  }

  /**
   * The pairs of other voters that can't reach each other, if those broken links would leave the cluster without a
   * leader once this node stops. Empty if the others can elect one anyway, or if too few are running to form a majority.
   */
  pairsBridgedBy(core: RaftCore): readonly (readonly [NodeId, NodeId])[] {
    if (!voterIds(core.configuration).includes(core.id)) return [];
    const { topology, staying } = this.#survey(core);
    const others = staying.filter((id) => id !== core.id);
    const isNeeded = topology.isMajority(others) && !others.some((id) => topology.couldLead(id, others));
    return isNeeded ? topology.brokenPairs(others) : [];
  }

  /** The links between the voters, and the voters that are running and not stopping. */
  #survey(core: RaftCore): { readonly topology: Topology; readonly staying: readonly NodeId[] } {
    const { links } = this;
    const voters = voterIds(core.configuration);
    const ownLinks = voters.filter((id) => id !== core.id).map((id) => links.reportOn(id));
    const topology = new Topology(voters, (id) => (id === core.id ? ownLinks : links.vitalsOf(id)?.links));
    const stays = (id: NodeId) =>
      id === core.id ? !this.isStopAnnounced : topology.isHeard(id) && links.vitalsOf(id)?.isStopping !== true;
    return { topology, staying: voters.filter(stays) };
  }
}
