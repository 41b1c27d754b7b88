import { isVoter, voterIds } from "../../core/quorum.js";
import type { RaftCore } from "../../core/raft.js";
import type { Configuration, NodeId, OlderCluster } from "../../core/types.js";
import type { Hello } from "../../transport/transport.js";
import type { ReplicaObserver } from "../ports.js";
import { isMemberStore } from "./identities.js";

/** Whether callers are served, wait because they may be served soon, or are refused. */
export type Service = "open" | "held" | "refused";

export interface ServiceState {
  readonly service: Service;
  /** Why not, in a sentence; "" when open. */
  readonly reason: string;
}

const OPEN: ServiceState = { service: "open", reason: "" };

interface ForeignClustersOptions {
  readonly nodeId: NodeId;
  /** The other addresses in PEERS or JOIN, which the host probes. */
  readonly named: readonly string[];
  /** How long a lone voter waits for those nodes to answer, and how long any other node tolerates being alone. */
  readonly listenMs: number;
  readonly observer: ReplicaObserver;
  /** This node's committed cluster id; "" until it has one. */
  readonly clusterId: () => string;
  /** Whether the peer's stream leads to a member's store. */
  readonly counts: (peer: NodeId) => boolean;
  /** Whether an administrator has decided to continue beside this cluster. */
  readonly isDismissed: (clusterId: string) => boolean;
}

/**
 * Tracks which cluster the nodes in PEERS or JOIN, and those that call this node as a member, belong to. A lone voter
 * leads at once, even if its directory came from another cluster or replaced a lost one, so these peers are the only
 * evidence of a mix-up. But they may be the wrong ones, for example after an address was reassigned. So a node with a
 * leader or followers only warns, and a node that is alone rejects calls.
 */
export class ForeignClusters {
  readonly #options: ForeignClustersOptions;
  /** The cluster id last reported at each address; "": none. */
  readonly #clusterIds = new Map<string, string>();
  /** Which peers belong to a cluster other than `than`; "": none. Cached, because every turn needs it. */
  #others = { than: "", text: "" };
  /** When the core was first asked for, monotonic ms. */
  #openedAt: number | undefined;
  /** When another member last answered, monotonic ms: an election is no reason to turn callers away. */
  #accompaniedAt = Number.NEGATIVE_INFINITY;
  #noticed = "";

  constructor(options: ForeignClustersOptions) {
    this.#options = options;
  }

  /** Records a caller's cluster if its address is one that this node asks, or if that cluster counts this node as a member. */
  called({ address, clusterId, configuration }: Pick<Hello, "address" | "clusterId" | "configuration">): void {
    const isMissed = clusterId !== "" && configuration?.members.some(({ id }) => id === this.#options.nodeId) === true;
    const isNews = clusterId !== this.#options.clusterId() && clusterId !== this.#clusterIds.get(address);
    const isAsked = this.#options.named.includes(address) || this.#clusterIds.has(address);
    if (isAsked || (isMissed && isNews)) this.noteCluster(address, clusterId);
  }

  noteCluster(address: string, clusterId: string): void {
    this.#clusterIds.set(address, clusterId);
    this.reconsider();
  }

  /** Drops the cached verdict, because an input has changed. */
  reconsider(): void {
    this.#others = { than: "", text: "" };
  }

  /** Called periodically: notes whether members answer, and logs each warning once. */
  look(core: RaftCore, now: number): void {
    const hasCompany = this.#hasCompany(core);
    if (hasCompany) this.#accompaniedAt = now;
    const { service, reason } = this.serviceState(core, now);
    if (service === "refused") this.#notice("error", reason);
    else if (hasCompany) this.#notice("warn", this.warning);
  }

  #notice(level: "warn" | "error", message: string): void {
    if (message === this.#noticed) return;
    this.#noticed = message;
    if (message !== "") this.#options.observer.notice(level, message);
  }

  /** Names the other clusters that were met; "" if there are none. */
  get warning(): string {
    const others = this.#othersThan(this.#options.clusterId());
    if (others === "") return "";
    return (
      `${others}. Members of its own cluster answer, so it keeps serving; check DATA_DIR there, and PEERS or JOIN here. ` +
      "Once no node of the other cluster answers any more, start this node again: alone, it would still believe them."
    );
  }

  serviceState(core: RaftCore, now: number): ServiceState {
    this.#openedAt ??= now;
    const others = this.#othersThan(this.#options.clusterId());
    const isListening = now - this.#openedAt < this.#options.listenMs;
    if (others === "" && !isListening) return OPEN;
    if (this.#hasCompany(core) || now - this.#accompaniedAt < this.#options.listenMs) return OPEN;
    const isLone = voterIds(core.configuration).every((id) => id === core.id);
    // With several voters, no call succeeds until the others answer anyway.
    if (isListening && !isLone) return OPEN;
    if (others !== "") return { service: "refused", reason: this.#whyRefused(others) };
    return this.#unheard().length > 0 ? { service: "held", reason: this.#whyHeld() } : OPEN;
  }

  /** Whether this node has followers that answer, or a leader. */
  #hasCompany(core: RaftCore): boolean {
    const { leader, configuration, id: self } = core;
    if (leader === undefined || !core.hasQuorum) return false;
    return leader !== self || configuration.members.some(({ id }) => id !== self && this.#options.counts(id));
  }

  #whyRefused(others: string): string {
    return (
      `${others}. No other node of its own cluster answers, so it serves no calls. Check DATA_DIR: if the directory is not this node's, ` +
      "put its own back, or stop it and replace its data with `folio repair --rejoin`. If it is, correct PEERS or JOIN, " +
      "or stop those who run there, and start this node again."
    );
  }

  #unheard(): string[] {
    const own = this.#options.clusterId();
    return this.#options.named.filter((address) => own === "" || this.#clusterIds.get(address) !== own);
  }

  #whyHeld(): string {
    return (
      `The node is the only voter, and listens for up to ${this.#options.listenMs} ms whether those whom PEERS or JOIN name ` +
      `(${this.#unheard().join(", ")}) belong to another cluster.`
    );
  }

  #othersThan(own: string): string {
    if (own === "") return "";
    if (this.#others.than !== own) this.#others = { than: own, text: this.#describeOthers(own) };
    return this.#others.text;
  }

  #describeOthers(own: string): string {
    const others = [...this.#clusterIds].filter(
      ([, clusterId]) => clusterId !== "" && clusterId !== own && !this.#options.isDismissed(clusterId),
    );
    if (others.length === 0) return "";
    const each = others.map(([address, clusterId]) => `${address} belongs to cluster ${clusterId}`);
    return `A node that PEERS or JOIN names, or that calls this one as a member, is of another cluster: ${each.join(", ")}, but this node's data to cluster ${own}`;
  }
}

/** The most older clusters that a configuration records. A node knows no more, or it would keep recording dropped ones. */
export const OLDER_CLUSTERS_MAX = 16;

/**
 * Finds out that a cluster which started empty has taken the place of an older one, whose numbers it would issue again.
 * The node that meets one tells the others in its hello, and the leader records it in the configuration. From then on it
 * outlasts restarts and the caller's silence, until an administrator dismisses it.
 */
export class OlderClusters {
  /** The voters of any cluster that have called, by cluster id. One may call before this node has a cluster. */
  readonly #callers = new Map<string, { readonly address: string; readonly theirs: Configuration }>();
  /** What other members have met, by cluster id. */
  readonly #reported = new Map<string, OlderCluster>();

  heard(hello: Hello, own: Configuration | undefined): void {
    const { nodeId, clusterId, address, configuration: theirs, olderCluster } = hello;
    if (theirs === undefined || clusterId === "") return;
    if (clusterId === own?.clusterId) {
      if (olderCluster !== undefined) remember(this.#reported, olderCluster.clusterId, olderCluster);
    } else if (isVoter(theirs, nodeId) && isMemberStore(theirs, hello)) {
      remember(this.#callers, clusterId, { address, theirs });
    }
  }

  /** The first older cluster that the configuration doesn't record yet. Its cluster id must have committed. */
  findUnrecorded(own: Configuration): OlderCluster | undefined {
    const { history, members } = own;
    if (history?.startedEmpty !== true) return undefined;
    const met = [...this.#callers]
      .filter(([clusterId, { theirs }]) => {
        // A call alone isn't enough: the caller may have dialled an IP address that was reassigned.
        const sharesAddress = theirs.members.some(({ address }) => members.some((ours) => ours.address === address));
        return clusterId !== own.clusterId && sharesAddress && (theirs.history?.createdAt ?? 0) < history.createdAt;
      })
      .map(([clusterId, { address }]) => ({ clusterId, address, isDismissed: false }));
    const isNew = ({ clusterId }: OlderCluster) => history.olderClusters.every((one) => one.clusterId !== clusterId);
    return [...met, ...this.#reported.values()].find(isNew);
  }
}

function remember<Value>(known: Map<string, Value>, clusterId: string, value: Value): void {
  if (known.size < OLDER_CLUSTERS_MAX / 2) known.set(clusterId, value);
}

export function olderClusterReason({ clusterId, address }: OlderCluster): string {
  return (
    `This cluster started empty, but ${address} belongs to cluster ${clusterId}, an older one at the same addresses. ` +
    "It may have issued the same numbers, so this cluster issues none. To continue with the older data, stop this " +
    "cluster's nodes and run `folio recover --new-cluster` on a survivor. If that data is obsolete, run " +
    `\`folio members dismiss ${clusterId}\`.`
  );
}
