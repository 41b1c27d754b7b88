import { explain } from "../../causes.js";
import { isVoter } from "../../core/quorum.js";
import { type Configuration, NO_HISTORY, type NodeId } from "../../core/types.js";
import { levelTooOldMessage } from "../../state-machine/feature-levels.js";
import type { Hello, PeerAddress, PeerMessage } from "../../transport/transport.js";

/** Whether this store is a member of the cluster, as far as this node knows. */
export type MembershipState =
  /** No cluster yet: waiting until every initial member is known, empty and in agreement. One reason per member. */
  | { readonly kind: "founding"; readonly waitingFor: readonly string[] }
  /** An empty node that joins: waiting until a configuration names it. */
  | { readonly kind: "joining" }
  /** This store is a member in that configuration. */
  | { readonly kind: "member"; readonly configuration: Configuration }
  /** It was a member, and its id is now unused. It only follows, in case the cluster takes it back. */
  | { readonly kind: "removed" }
  /** The node's id belongs to another store, or to no member: neither votes nor counts. */
  | { readonly kind: "foreign"; readonly why: string };

/** A founder's node id and store id, as listed in a hello. */
type SeenStore = Hello["seen"][number];

function idsOf(stores: readonly SeenStore[]): string {
  return stores.map(({ nodeId }) => nodeId).join(", ");
}

/** Replies that count towards a majority. They must come from the store that this node's configuration names. */
const COUNTED: ReadonlySet<PeerMessage["type"]> = new Set(["voteReply", "appendReply"]);

/** Whether the configuration has this id with this store. */
export function isMemberStore(
  configuration: Configuration | undefined,
  { nodeId, storeId }: { readonly nodeId: NodeId; readonly storeId: string },
): boolean {
  return configuration?.members.some((member) => member.id === nodeId && member.storeId === storeId) === true;
}

/** Whether the configuration gives this id to another store. */
export function isDisplaced(
  configuration: Configuration | undefined,
  { nodeId, storeId }: { readonly nodeId: NodeId; readonly storeId: string },
): boolean {
  return configuration?.members.some((member) => member.id === nodeId && member.storeId !== storeId) === true;
}

interface IdentitiesOptions {
  readonly self: {
    readonly nodeId: NodeId;
    readonly storeId: string;
    readonly address: string;
    readonly version: string;
    /** The newest level that this node supports (raft/state-machine/feature-levels.ts). */
    readonly level: number;
    /** The highest level that this node allows the cluster; undefined: no limit. */
    readonly heldAt?: number | undefined;
    /** A hash of the sequences that this founder starts with; "" or absent: none. */
    readonly sequencesHash?: string;
    readonly timeZone?: string | undefined;
  };
  /** The feature level that a peer must support. */
  readonly requiredLevel: () => number;
  /** ms since the epoch. */
  readonly wall: () => number;
  /** The initial members, which create the cluster together; empty on a node that joins. */
  readonly founders: readonly PeerAddress[];
  readonly configuration: Configuration | undefined;
  /** Nothing was ever written to this store. */
  readonly empty: boolean;
  /** AUTO_REJOIN: at each start, the node asks an existing cluster to add it again, even if it has lost its data. */
  readonly autoRejoin?: boolean;
  /** Why this node must not create a cluster (`ReplicaPorts.bootstrapVeto`); "" if it may. */
  readonly veto?: string;
}

/**
 * Decides which stores are members and whose messages are accepted (README.md in this folder). An id belongs to one
 * store at a time: a voter whose disk was wiped has forgotten its votes, so an empty or foreign directory stays out
 * until the leader adds it.
 *
 * Creating a cluster takes two rounds. Every founder must report that it is empty, has the same list of founders, and
 * has seen the same stores, so two different sets of stores can never both create one. A lone founder has no peer to
 * ask. It listens for a while first, because its cluster may have grown and its disk may have been wiped.
 */
export class Identities {
  readonly #options: IdentitiesOptions;
  /** Each peer's last reported version and level, kept while it is disconnected. */
  readonly #software = new Map<NodeId, Pick<Hello, "version" | "level">>();
  /** The store id of each peer that holds the level, kept while it is disconnected. */
  readonly #holders = new Map<NodeId, string>();
  /** The newest hello of every stream that is up. */
  readonly #hellos = new Map<NodeId, Hello>();
  #configuration: Configuration | undefined;
  /** The store ids of removed members. A leader keeps replicating to them until they know of their removal. */
  readonly #departed = new Map<NodeId, string>();
  /** The configuration's cluster id has committed. */
  #isClusterIdCommitted = false;
  /** Nothing was ever written, and nothing is about to be. */
  #empty: boolean;
  /** The listening period is over, so an existing cluster would have connected by now. */
  #hasListened = false;
  readonly #autoRejoin: boolean;
  /** This empty node has met a node of an existing cluster, so it must not create one, even if that node goes away. */
  #hasMetCluster = false;
  /** A node in PEERS or JOIN belongs to a cluster. */
  #clusterExists = false;
  #veto: string;

  constructor(options: IdentitiesOptions) {
    this.#options = options;
    this.#autoRejoin = options.autoRejoin === true;
    this.#configuration = options.configuration;
    this.#empty = options.empty;
    this.#veto = options.veto ?? "";
  }

  /**
   * Marks the node as not empty as soon as the first configuration's write begins, however slow the disk is. Peers get
   * the configuration once it is written.
   */
  markBootstrapping(): void {
    this.#empty = false;
  }

  /** The node has listened for long enough that any peer that knows it would have called. */
  finishListening(): void {
    this.#hasListened = true;
  }

  /** Records why this node must not create a cluster; "" if it may. @returns whether the reason has changed */
  setVeto(veto: string): boolean {
    const hasChanged = veto !== this.#veto;
    this.#veto = veto;
    return hasChanged;
  }

  /** Records that a peer belongs to a cluster. @returns whether this changes the node's hello */
  noteExistingCluster(): boolean {
    this.#clusterExists = true;
    if (!this.#autoRejoin || !this.isEmpty || this.#hasMetCluster) return false;
    this.#hasMetCluster = true;
    return true;
  }

  get isEmpty(): boolean {
    return this.#empty && this.#configuration === undefined;
  }

  /** Adopts the core's newest configuration. */
  adopt(configuration: Configuration): void {
    for (const { id, storeId } of this.#configuration?.members ?? []) this.#departed.set(id, storeId);
    for (const { id } of configuration.members) this.#departed.delete(id);
    this.#configuration = configuration;
  }

  /** Records that the cluster id has committed. Returns whether that is new. */
  commitClusterId(): boolean {
    const hasChanged = !this.#isClusterIdCommitted;
    this.#isClusterIdCommitted = true;
    return hasChanged;
  }

  /** The committed cluster id; "" until there is one. */
  get clusterId(): string {
    return this.#isClusterIdCommitted ? (this.#configuration?.clusterId ?? "") : "";
  }

  /** This store is a member, as far as this node knows. */
  get isMember(): boolean {
    return isMemberStore(this.#configuration, this.#options.self);
  }

  /** Advice for the operator of a removed node. */
  get rejoinAdvice(): string {
    const known = [this.#configuration, ...[...this.#hellos.values()].map(({ configuration }) => configuration)];
    const { nodeId, address } = this.#options.self;
    const isPermanent = known.some((configuration) => configuration?.history?.retiredIds.includes(nodeId));
    if (this.#autoRejoin && !isPermanent) return "Stop the node. It rejoins the next time it starts.";
    return explain("removed", { nodeId, address, isPermanent });
  }

  /** This empty node isn't ready to create a cluster, and its hello keeps the other founders from creating one. */
  get #isHoldingBack(): boolean {
    return this.isEmpty && (this.#veto !== "" || (this.#autoRejoin && !this.#hasListened));
  }

  hello(): Hello {
    return {
      type: "hello",
      ...this.#options.self,
      clusterId: this.clusterId,
      // One founder that has met a cluster keeps all the others from creating a second one.
      empty: this.isEmpty && !this.#hasMetCluster,
      // Blank store ids keep the other founders from creating the cluster. They must wait until this node has finished
      // listening, because a surviving node of an earlier cluster may know only this node's address.
      seen: this.#seen().map((store) => (this.#isHoldingBack ? { ...store, storeId: "" } : store)),
      configuration: this.#configuration,
    };
  }

  /** Records a hello. Returns whether this node's own hello has changed and should be sent again. */
  received(hello: Hello): boolean {
    const before = JSON.stringify(this.#seen());
    this.#hellos.set(hello.nodeId, hello);
    this.#software.set(hello.nodeId, { version: hello.version, level: hello.level });
    // A holder that returns with an outdated version is going back, so the others must still not raise the level.
    if (hello.heldAt !== undefined) this.#holders.set(hello.nodeId, hello.storeId);
    else if (!this.#isOutdated(hello)) this.#holders.delete(hello.nodeId);
    const isNewCluster = hello.configuration !== undefined && !isMemberStore(hello.configuration, this.#options.self);
    return (isNewCluster && this.noteExistingCluster()) || JSON.stringify(this.#seen()) !== before;
  }

  disconnected(peer: NodeId): void {
    this.#hellos.delete(peer);
  }

  /**
   * Whether this store is a member. If the node has a configuration, that decides. Otherwise it checks its peers'
   * hellos, and creates the cluster if all founders are ready.
   */
  membershipState(): MembershipState {
    if (this.#configuration !== undefined) return this.#stateIn(this.#configuration);
    // The configurations that peers reported, each with the cluster id from the hello, which is "" until it has
    // committed. A configuration adopted here becomes the log's base, where no leader could replace an id that never
    // committed.
    const reported = [...this.#hellos.values()].flatMap(({ configuration, clusterId }) =>
      configuration === undefined ? [] : [{ ...configuration, clusterId }],
    );
    const candidate = reported.find((configuration) => isMemberStore(configuration, this.#options.self)) ?? reported[0];
    if (candidate !== undefined && isMemberStore(candidate, this.#options.self))
      return { kind: "member", configuration: candidate };
    if (!this.#empty) return { kind: "foreign", why: "its data directory has data but no cluster configuration" };
    if (this.#options.founders.length === 0) return { kind: "joining" };
    if (this.#hasMetCluster) return { kind: "foreign", why: explain("waitingToRejoin") };
    if (candidate !== undefined) return { kind: "foreign", why: this.#exclusionReason(candidate) };
    if (this.#veto !== "") return { kind: "founding", waitingFor: [this.#veto] };
    const waitingFor = this.#options.founders
      .map(({ id }) => this.#bootstrapBlocker(id))
      .filter((reason) => reason !== undefined);
    if ((this.#options.founders.length === 1 || this.#autoRejoin) && !this.#hasListened)
      waitingFor.push("this node is still waiting to see whether an existing cluster contacts it");
    if (waitingFor.length > 0 && this.#clusterExists) {
      // Peers reject a duplicate process, so it gets no hello that would explain more.
      const { nodeId } = this.#options.self;
      waitingFor.push(`a cluster already exists, so check that no other process runs as node ${nodeId}`);
    }
    if (waitingFor.length > 0) return { kind: "founding", waitingFor };
    return { kind: "member", configuration: this.#foundingConfiguration() };
  }

  #stateIn(configuration: Configuration): MembershipState {
    if (isMemberStore(configuration, this.#options.self)) return { kind: "member", configuration };
    if (!isDisplaced(configuration, this.#options.self)) return { kind: "removed" };
    return { kind: "foreign", why: this.#exclusionReason(configuration) };
  }

  #exclusionReason(configuration: Configuration): string {
    const { nodeId, storeId, address } = this.#options.self;
    const member = configuration.members.find(({ id }) => id === nodeId);
    if (member === undefined) return explain("notAdded", { nodeId, address });
    return explain("storeReplaced", { nodeId, registeredId: member.storeId, storeId });
  }

  /**
   * Whether to accept a peer's message; README.md in this folder explains why this is safe. Replies that count towards
   * a majority must come from the store in this node's configuration. Requests may come from any store of the same
   * cluster that doesn't know it was replaced, because this node's configuration may be too old to include the leader
   * (§4.1).
   */
  admits(peer: NodeId, type: PeerMessage["type"]): boolean {
    const hello = this.#hellos.get(peer);
    if (hello === undefined || this.#configuration === undefined || this.#isOfAnotherCluster(hello)) return false;
    if (this.#isOutdated(hello)) return false;
    // The cluster id isn't compared until one has committed: either log may still hold an uncommitted founding entry,
    // which only replication can replace.
    if (isMemberStore(this.#configuration, hello)) return true;
    // A former member counts towards no majority, but its replies tell the leader whether it knows of its removal.
    if (COUNTED.has(type)) return this.#departed.get(peer) === hello.storeId;
    return this.#isOfThisCluster(hello) && !isDisplaced(hello.configuration, hello);
  }

  /** Whether the store at the end of the peer's stream is a member here. */
  counts(peer: NodeId): boolean {
    return !this.#departed.has(peer) && this.admits(peer, "appendReply");
  }

  /**
   * Whether the leader's messages may be sent on the peer's stream: not if it leads to another store than the member's,
   * or to a version that couldn't apply the entries.
   */
  maySendTo(peer: NodeId): boolean {
    const hello = this.#hellos.get(peer);
    return hello === undefined || !(isDisplaced(this.#configuration, hello) || this.#isOutdated(hello));
  }

  /** A node that lacks the required level would apply entries differently. */
  #isOutdated({ level }: Hello): boolean {
    return level < this.#options.requiredLevel();
  }

  /**
   * The connected voters that lack the required level. An old learner isn't listed, because it never explains a missing
   * leader. A node without a configuration takes each peer's word.
   */
  get outdatedPeers(): readonly NodeId[] {
    const isVoterStore = (hello: Hello) => {
      const configuration = this.#configuration ?? hello.configuration;
      return configuration !== undefined && isMemberStore(configuration, hello) && isVoter(configuration, hello.nodeId);
    };
    return [...this.#hellos.values()]
      .filter((hello) => this.#isOutdated(hello) && isVoterStore(hello))
      .map(({ nodeId }) => nodeId)
      .sort((a, b) => a - b);
  }

  /** Whether the peer's stream leads to the member with that id, and this other store only claims the id. */
  isDuplicate(peer: NodeId, storeId: string): boolean {
    const hello = this.#hellos.get(peer);
    return hello !== undefined && hello.storeId !== storeId && isMemberStore(this.#configuration, hello);
  }

  /** The newest hello on the peer's stream; undefined while there is none. */
  helloOf(peer: NodeId): Hello | undefined {
    return this.#hellos.get(peer);
  }

  /** Whether the peer's configuration includes this store. */
  isCountedBy(peer: NodeId): boolean {
    return isMemberStore(this.#hellos.get(peer)?.configuration, this.#options.self);
  }

  /** The peers whose configuration lacks this store, which suggests that it was removed while it was away. */
  get peersWithoutThisStore(): readonly NodeId[] {
    if (!this.isMember) return [];
    return [...this.#hellos.values()]
      .filter((hello) => hello.configuration !== undefined && this.#isOfThisCluster(hello))
      .filter(({ configuration }) => !isMemberStore(configuration, this.#options.self))
      .map(({ nodeId }) => nodeId)
      .sort((a, b) => a - b);
  }

  /** The store at the other end of the peer's stream; undefined while none is up. */
  connectedStore(peer: NodeId): string | undefined {
    return this.#hellos.get(peer)?.storeId;
  }

  /** The host:port that a member advertises; undefined while it is disconnected. */
  addressOf(peer: NodeId): string | undefined {
    const hello = this.#hellos.get(peer);
    return hello !== undefined && isMemberStore(this.#configuration, hello) ? hello.address : undefined;
  }

  /** The newest level that a member supports; undefined while it is disconnected. */
  reportedLevel(peer: NodeId): number | undefined {
    const hello = this.#hellos.get(peer);
    return hello !== undefined && isMemberStore(this.#configuration, hello) ? hello.level : undefined;
  }

  /** Whether the member held the cluster's level when it was last connected. */
  holdsLevel(nodeId: NodeId): boolean {
    const storeId = this.#holders.get(nodeId);
    return storeId !== undefined && isMemberStore(this.#configuration, { nodeId, storeId });
  }

  /** A node's last reported version and level; undefined if it never connected. */
  reportedVersion(node: NodeId): Pick<Hello, "version" | "level"> | undefined {
    return node === this.#options.self.nodeId ? this.#options.self : this.#software.get(node);
  }

  /** Whether a connected peer advertises this address. */
  isHeard(address: string): boolean {
    return [...this.#hellos.values()].some((hello) => hello.address === address);
  }

  /** The host:port that a peer advertises, if its requests are accepted. */
  requesterAddress(peer: NodeId): string | undefined {
    return this.admits(peer, "appendRequest") ? this.#hellos.get(peer)?.address : undefined;
  }

  /** Why the peer's messages are ignored, for the log; undefined if they aren't, or if it is only waiting to join. */
  rejection(peer: NodeId): string | undefined {
    const hello = this.#hellos.get(peer);
    if (hello === undefined || this.#configuration === undefined) return undefined;
    if (this.#isOfAnotherCluster(hello)) {
      return `node ${peer} belongs to cluster ${hello.clusterId}, but this node belongs to ${this.clusterId}`;
    }
    if (this.#isOutdated(hello)) return levelTooOldMessage(`node ${peer}`, hello.level, this.#options.requiredLevel());
    if (!isDisplaced(this.#configuration, hello)) return undefined;
    return `node ${peer} has storage id ${hello.storeId}, which is not a member of this cluster`;
  }

  /**
   * Whether the peer belongs to this node's cluster. A hello only carries a committed cluster id, so a match with the id
   * in this node's log is proof, even if this node hasn't seen it commit. Until it has, it also accepts the id that the
   * other members report.
   */
  #isOfThisCluster({ clusterId }: Hello): boolean {
    if (clusterId === "") return false;
    if (clusterId === this.#configuration?.clusterId) return true;
    return !this.#isClusterIdCommitted && this.#reportedClusterId() === clusterId;
  }

  /** The cluster id that the members report, if they agree; otherwise "". */
  #reportedClusterId(): string {
    const clusterIds = new Set<string>();
    for (const hello of this.#hellos.values()) {
      if (hello.clusterId !== "" && isMemberStore(this.#configuration, hello)) clusterIds.add(hello.clusterId);
    }
    const [clusterId = ""] = clusterIds;
    return clusterIds.size === 1 ? clusterId : "";
  }

  #isOfAnotherCluster(hello: Hello): boolean {
    return hello.clusterId !== "" && this.clusterId !== "" && hello.clusterId !== this.clusterId;
  }

  /** The founders and the store id that each has reported, sorted by node id. A store id is "" until it is known. */
  #seen(): SeenStore[] {
    return this.#options.founders
      .map(({ id }) => ({ nodeId: id, storeId: this.#storeOf(id) }))
      .sort((a, b) => a.nodeId - b.nodeId);
  }

  #storeOf(founder: NodeId): string {
    return founder === this.#options.self.nodeId
      ? this.#options.self.storeId
      : (this.#hellos.get(founder)?.storeId ?? "");
  }

  /**
   * Why the cluster can't be created with this founder yet; undefined once it is empty, has the same list of founders
   * and has seen the same stores, among those that this node has heard from.
   */
  #bootstrapBlocker(founder: NodeId): string | undefined {
    if (founder === this.#options.self.nodeId) return undefined;
    const hello = this.#hellos.get(founder);
    if (hello === undefined) return `node ${founder} has not responded yet`;
    const seenHere = this.#seen();
    if (idsOf(hello.seen) !== idsOf(seenHere)) {
      const finding = `node ${founder} lists ${idsOf(hello.seen)} as initial members, but this node lists ${idsOf(seenHere)}`;
      return explain("foundersDiffer", { finding });
    }
    const { sequencesHash = "", timeZone } = this.#options.self;
    if ((hello.sequencesHash ?? "") !== sequencesHash) {
      const [theirs, ours] = [hello.sequencesHash, sequencesHash].map((hash) => hash || "none");
      return (
        `node ${founder} has different initial sequences (${theirs}) than this node ` +
        `(${ours}): SEQUENCES_FILE must be the same on all nodes`
      );
    }
    if (timeZone !== undefined && (hello.timeZone ?? timeZone) !== timeZone) {
      return (
        `node ${founder} has the time zone ${hello.timeZone}, but this node has ${timeZone}: ` +
        "set TIME_ZONE to the same name on all nodes"
      );
    }
    if (!hello.empty) return `node ${founder} has data, but has not reported a cluster configuration yet`;
    const unknown = hello.seen.filter(({ storeId }) => storeId === "");
    if (unknown.length > 0) return `node ${founder} has not connected to node ${idsOf(unknown)} yet`;
    // Node 2 may have heard from node 3 before this node has. That is no disagreement, and node 3's own reason, that it
    // hasn't responded, keeps this node waiting.
    const isHeard = ({ nodeId }: SeenStore) => nodeId === this.#options.self.nodeId || this.#hellos.has(nodeId);
    return JSON.stringify(hello.seen.filter(isHeard)) === JSON.stringify(seenHere.filter(isHeard))
      ? undefined
      : `node ${founder} and this node disagree about the initial members' storage ids`;
  }

  #foundingConfiguration(): Configuration {
    const { founders, wall } = this.#options;
    return {
      clusterId: "",
      members: founders.map(({ id, address }) => ({ id, kind: "voter", storeId: this.#storeOf(id), address })),
      // Each founder proposes its own `createdAt`. The first leader's value commits, together with the cluster id.
      history: { ...NO_HISTORY, createdAt: Math.floor(wall()), startedEmpty: true },
    };
  }
}
