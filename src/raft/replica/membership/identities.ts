import type { Configuration, NodeId } from "../../core/types.js";
import type { Hello, PeerAddress, PeerMessage } from "../../transport/transport.js";
import { levelSentence } from "./level-message.js";

/** Whether this store is a member of the cluster, as far as this node knows. */
export type MembershipState =
  /** No cluster yet: waiting until every founder is known, empty and in agreement; one reason per founder. */
  | { readonly kind: "founding"; readonly waitingFor: readonly string[] }
  /** An empty node that joins: waiting until a configuration names it. */
  | { readonly kind: "joining" }
  /** This store is a member in that configuration. */
  | { readonly kind: "member"; readonly configuration: Configuration }
  /** It was a member, and its id is now unused. It only follows, in case the cluster takes it back. */
  | { readonly kind: "removed" }
  /** The node's id belongs to another store, or to no member: neither votes nor counts. */
  | { readonly kind: "foreign"; readonly why: string };

type SeenStore = Hello["seen"][number];

function idsOf(stores: readonly SeenStore[]): string {
  return stores.map(({ nodeId }) => nodeId).join(", ");
}

/** What is counted: it must come from the very store that this node's configuration names. */
const COUNTED: ReadonlySet<PeerMessage["type"]> = new Set(["voteReply", "appendReply"]);

const WAITING_TO_REJOIN =
  "its data directory is empty, but the cluster already exists. It rejoins by itself once a majority of the voters is up. " +
  "If a majority has lost its data, run `folio recover --new-cluster` on a survivor, or `folio restore`";

/** Whether this very store is a member there. */
export function isMemberStore(
  configuration: Configuration | undefined,
  { nodeId, storeId }: { readonly nodeId: NodeId; readonly storeId: string },
): boolean {
  return configuration?.members.some((member) => member.id === nodeId && member.storeId === storeId) === true;
}

/** Whether the node's id was given to another store there. */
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
    /** The newest level that this node knows (raft/state-machine/feature-levels.ts). */
    readonly level: number;
    /** The highest level that this node allows the cluster; undefined: no limit. */
    readonly heldAt?: number | undefined;
    /** Says which sequences this founder begins with; "" or absent: none. */
    readonly sequencesHash?: string;
  };
  /** What apply goes by here. */
  readonly levelInForce: () => number;
  readonly founders: readonly PeerAddress[];
  readonly configuration: Configuration | undefined;
  /** Nothing was ever written to this store. */
  readonly empty: boolean;
  readonly autoRejoin?: boolean;
}

/**
 * Who may speak: a member's id belongs to the store that first had it. A voter whose disk was wiped must not vote as if
 * it remembered, so a node with an empty or a foreign directory stays out.
 *
 * Founding takes two rounds: a node founds the cluster only when every founder says that it is empty, counts the same
 * founders and has heard of exactly the same stores. Two different sets can so never both be founded. A founder that is
 * alone has no peer to ask: it waits for a call, because the cluster that it once founded may have grown since, and its
 * disk may have been wiped.
 */
export class Identities {
  readonly #options: IdentitiesOptions;
  /** What every peer last said of its software, also while it is not heard. */
  readonly #software = new Map<NodeId, Pick<Hello, "version" | "level">>();
  /** The newest hello of every stream that is up. */
  readonly #hellos = new Map<NodeId, Hello>();
  #configuration: Configuration | undefined;
  /** The stores that were members before and are no more: a leader serves them until they know. */
  readonly #departed = new Map<NodeId, string>();
  /** The configuration's name for the cluster is one that has committed. */
  #isNamed = false;
  /** Nothing was ever written, and nothing is about to be. */
  #empty: boolean;
  /** A cluster that this node belongs to would have called by now. */
  #isUncalled = false;
  readonly #autoRejoin: boolean;
  /** This empty node has met a node of an existing cluster, so it must not create one, even if that node goes away. */
  #hasMetCluster = false;

  constructor(options: IdentitiesOptions) {
    this.#options = options;
    this.#autoRejoin = options.autoRejoin === true;
    this.#configuration = options.configuration;
    this.#empty = options.empty;
  }

  /**
   * The founding configuration is being written: from now on this node is not empty, also while the disk is slow. Peers
   * get the configuration once it is written.
   */
  found(): void {
    this.#empty = false;
  }

  /** The node has listened for long enough that any peer that knows it would have called. */
  waitedForCalls(): void {
    this.#isUncalled = true;
  }

  /** Records that a peer belongs to a cluster. @returns whether this changes the node's hello */
  noteExistingCluster(): boolean {
    if (!this.#autoRejoin || !this.isEmpty || this.#hasMetCluster) return false;
    this.#hasMetCluster = true;
    return true;
  }

  get isEmpty(): boolean {
    return this.#empty && this.#configuration === undefined;
  }

  /** The newest configuration of the core is in force here too. */
  adopt(configuration: Configuration): void {
    for (const { id, storeId } of this.#configuration?.members ?? []) this.#departed.set(id, storeId);
    for (const { id } of configuration.members) this.#departed.delete(id);
    this.#configuration = configuration;
  }

  /** A configuration that names the cluster has committed; returns whether that is news. */
  named(): boolean {
    const isNews = !this.#isNamed;
    this.#isNamed = true;
    return isNews;
  }

  /** As it stands in a configuration that has committed; "" before. */
  get clusterId(): string {
    return this.#isNamed ? (this.#configuration?.clusterId ?? "") : "";
  }

  /** This store is a member, as far as this node knows. */
  get isMember(): boolean {
    return isMemberStore(this.#configuration, this.#options.self);
  }

  /** What an operator does about a node that was removed, in a sentence. */
  get wayBack(): string {
    return this.#autoRejoin
      ? "Stop it. It rejoins at its next start."
      : `Stop it, or let it in again (${this.#lettingIn}).`;
  }

  get #lettingIn(): string {
    const { nodeId, address } = this.#options.self;
    return `\`folio members add ${nodeId} ${address} --voter\``;
  }

  hello(): Hello {
    return {
      type: "hello",
      ...this.#options.self,
      clusterId: this.clusterId,
      // One founder that has met a cluster keeps all the others from creating a second one.
      empty: this.isEmpty && !this.#hasMetCluster,
      seen: this.#seen(),
      configuration: this.#configuration,
    };
  }

  /** Returns whether what this node has seen has changed: then the others should hear of it. */
  received(hello: Hello): boolean {
    const before = JSON.stringify(this.#seen());
    this.#hellos.set(hello.nodeId, hello);
    this.#software.set(hello.nodeId, { version: hello.version, level: hello.level });
    const isNewCluster = hello.configuration !== undefined && !isMemberStore(hello.configuration, this.#options.self);
    return (isNewCluster && this.noteExistingCluster()) || JSON.stringify(this.#seen()) !== before;
  }

  disconnected(peer: NodeId): void {
    this.#hellos.delete(peer);
  }

  /** Once this store is a member, only `adopt` changes that. */
  membershipState(): MembershipState {
    if (this.#configuration !== undefined) return this.#stateIn(this.#configuration);
    // The configurations that peers reported, with the cluster id only if it has committed: adopting an id binds this node.
    const reported = [...this.#hellos.values()].flatMap(({ configuration, clusterId }) =>
      configuration === undefined ? [] : [{ ...configuration, clusterId }],
    );
    const naming = reported.find((configuration) => isMemberStore(configuration, this.#options.self)) ?? reported[0];
    if (naming !== undefined && isMemberStore(naming, this.#options.self))
      return { kind: "member", configuration: naming };
    if (!this.#empty) return { kind: "foreign", why: "its store has content but no membership" };
    if (this.#options.founders.length === 0) return { kind: "joining" };
    if (this.#hasMetCluster) return { kind: "foreign", why: WAITING_TO_REJOIN };
    if (naming !== undefined) return { kind: "foreign", why: this.#whyOutside(naming) };
    const waitingFor = this.#options.founders
      .map(({ id }) => this.#objection(id))
      .filter((reason) => reason !== undefined);
    if ((this.#options.founders.length === 1 || this.#autoRejoin) && !this.#isUncalled)
      waitingFor.push("this node still listens for the call of a cluster that knows it");
    if (waitingFor.length > 0) return { kind: "founding", waitingFor };
    return { kind: "member", configuration: this.#foundingConfiguration() };
  }

  #stateIn(configuration: Configuration): MembershipState {
    if (isMemberStore(configuration, this.#options.self)) return { kind: "member", configuration };
    if (!isDisplaced(configuration, this.#options.self)) return { kind: "removed" };
    return { kind: "foreign", why: this.#whyOutside(configuration) };
  }

  #whyOutside(configuration: Configuration): string {
    const { nodeId, storeId } = this.#options.self;
    const member = configuration.members.find(({ id }) => id === nodeId);
    if (member === undefined) {
      return `node ${nodeId} is not a member of the cluster. Let it in (${this.#lettingIn}), or start it with JOIN instead of PEERS`;
    }
    return (
      `the cluster knows node ${nodeId} by store ${member.storeId}, but this data directory holds store ` +
      `${storeId}: it was wiped or replaced, and must not vote as if it remembered. Put the node's own ` +
      "directory back, or stop it and replace its data with `folio repair --rejoin`. If that store runs elsewhere, two " +
      `processes call themselves node ${nodeId}: stop this one, or give it a NODE_ID of its own`
    );
  }

  /**
   * Whether a message of the peer is heard; README.md, Identity, says why that is safe. Answers that count towards a
   * majority are heard only from the peer's store in this configuration. Requests are heard from any store of the same
   * committed cluster as well, unless it knows itself displaced: a leader may be outside of this node's configuration,
   * which may be old (§4.1).
   */
  admits(peer: NodeId, type: PeerMessage["type"]): boolean {
    const hello = this.#hellos.get(peer);
    if (hello === undefined || this.#configuration === undefined || this.#isOfAnotherCluster(hello)) return false;
    // A node below the cluster's level would apply entries differently.
    if (hello.level < this.#options.levelInForce()) return false;
    // The cluster id isn't compared until one has committed: either log may still hold an uncommitted founding entry,
    // which only replication can replace.
    if (isMemberStore(this.#configuration, hello)) return true;
    // It counts nowhere any more, but its leader learns whether it knows of its removal.
    if (COUNTED.has(type)) return this.#departed.get(peer) === hello.storeId;
    return this.#isOfThisCluster(hello) && !isDisplaced(hello.configuration, hello);
  }

  /** Whether the store at the end of the peer's stream is a member here. */
  counts(peer: NodeId): boolean {
    return !this.#departed.has(peer) && this.admits(peer, "appendReply");
  }

  /** Whether what a leader says to that member may go out on the peer's stream: not if another store is at its end. */
  mayHear(peer: NodeId): boolean {
    const hello = this.#hellos.get(peer);
    return hello === undefined || !isDisplaced(this.#configuration, hello);
  }

  /** Whether the peer counts this very store as a member. */
  isCountedBy(peer: NodeId): boolean {
    return isMemberStore(this.#hellos.get(peer)?.configuration, this.#options.self);
  }

  /** Peers of this cluster that go by a membership without this store: it was removed while it was away, or is about to be. */
  get strangersTo(): readonly NodeId[] {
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

  /** Where the peer says it is reached, if its store is a member; host:port. */
  addressOf(peer: NodeId): string | undefined {
    const hello = this.#hellos.get(peer);
    return hello !== undefined && isMemberStore(this.#configuration, hello) ? hello.address : undefined;
  }

  /** The newest level that the member's store says that it knows; undefined while it is not heard. */
  reportedLevel(peer: NodeId): number | undefined {
    const hello = this.#hellos.get(peer);
    return hello !== undefined && isMemberStore(this.#configuration, hello) ? hello.level : undefined;
  }

  /** The level that the member wants the cluster to stay at; undefined: none, or it is not heard. */
  levelHeldBy(peer: NodeId): number | undefined {
    const hello = this.#hellos.get(peer);
    return hello !== undefined && isMemberStore(this.#configuration, hello) ? hello.heldAt : undefined;
  }

  /** What runs at a node, as it last said; undefined where it was never heard. */
  softwareOf(node: NodeId): Pick<Hello, "version" | "level"> | undefined {
    return node === this.#options.self.nodeId ? this.#options.self : this.#software.get(node);
  }

  /** Whether a stream is up to a node that says that it is reached there. */
  isHeard(address: string): boolean {
    return [...this.#hellos.values()].some((hello) => hello.address === address);
  }

  /** Where a peer that may ask this node says that it is reached; host:port. */
  addressOfAsking(peer: NodeId): string | undefined {
    return this.admits(peer, "appendRequest") ? this.#hellos.get(peer)?.address : undefined;
  }

  /** Why the peer's messages are not heard, for operators; undefined if they are, or if it only asks to be let in. */
  refusal(peer: NodeId): string | undefined {
    const hello = this.#hellos.get(peer);
    if (hello === undefined || this.#configuration === undefined) return undefined;
    if (this.#isOfAnotherCluster(hello)) {
      return `node ${peer} belongs to cluster ${hello.clusterId}, this node to ${this.clusterId}`;
    }
    const level = this.#options.levelInForce();
    if (hello.level < level) return levelSentence(`node ${peer}`, hello.level, level);
    if (!isDisplaced(this.#configuration, hello)) return undefined;
    return `node ${peer} holds store ${hello.storeId}, which is no member of this cluster`;
  }

  /**
   * Cluster ids are unique, so an id that has committed elsewhere and is in this node's log is its own. Until one has
   * committed here, the id that the founders report is used.
   */
  #isOfThisCluster({ clusterId }: Hello): boolean {
    if (clusterId === "") return false;
    if (clusterId === this.#configuration?.clusterId) return true;
    return !this.#isNamed && this.#reportedName() === clusterId;
  }

  /** The cluster id that the members report, if they agree; otherwise "". */
  #reportedName(): string {
    const names = new Set<string>();
    for (const hello of this.#hellos.values()) {
      if (hello.clusterId !== "" && isMemberStore(this.#configuration, hello)) names.add(hello.clusterId);
    }
    const [name = ""] = names;
    return names.size === 1 ? name : "";
  }

  #isOfAnotherCluster(hello: Hello): boolean {
    return hello.clusterId !== "" && this.clusterId !== "" && hello.clusterId !== this.clusterId;
  }

  /** Every founder that this node counts, ascending; the store id is "" until it is known. */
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
   * Why the founder does not found with this node yet. Undefined: it is empty, counts the same founders
   * and has heard of the very stores that this node has heard of, all of them.
   */
  #objection(founder: NodeId): string | undefined {
    if (founder === this.#options.self.nodeId) return undefined;
    const hello = this.#hellos.get(founder);
    if (hello === undefined) return `node ${founder} has not answered yet`;
    const own = this.#seen();
    if (idsOf(hello.seen) !== idsOf(own)) {
      return `node ${founder} counts nodes ${idsOf(hello.seen)} as founders, this node ${idsOf(own)}: PEERS must be the same`;
    }
    const { sequencesHash = "" } = this.#options.self;
    if (hello.sequencesHash !== undefined && hello.sequencesHash !== sequencesHash) {
      const [theirs, ours] = [hello.sequencesHash, sequencesHash].map((hash) => hash || "none");
      return `node ${founder} begins with other sequences (${theirs}) than this node (${ours}): SEQUENCES_FILE must say the same`;
    }
    if (!hello.empty) return `node ${founder} is not empty, but reports no membership (yet)`;
    const unheard = hello.seen.filter(({ storeId }) => storeId === "");
    if (unheard.length > 0) return `node ${founder} has not reached ${idsOf(unheard)} yet`;
    return JSON.stringify(hello.seen) === JSON.stringify(own)
      ? undefined
      : `node ${founder} has heard of other stores than this node`;
  }

  #foundingConfiguration(): Configuration {
    return {
      clusterId: "",
      members: this.#options.founders.map(({ id, address }) => ({
        id,
        kind: "voter",
        storeId: this.#storeOf(id),
        address,
      })),
    };
  }
}
