import { explain, type Reason, reasonWith } from "../../causes.js";
import { isVoter } from "../../core/quorum.js";
import { RaftCore } from "../../core/raft.js";
import type { Configuration, LogIndex, Member, NodeId, OlderCluster } from "../../core/types.js";
import type { Description, Hello, PeerAddress, PeerMessage } from "../../transport/transport.js";
import type { ReplicaContext } from "../lifecycle.js";
import { LIMITS, type ReplicaOptions, type ReplicaPorts } from "../options.js";
import { Bootstrap } from "./bootstrap.js";
import { ClusterLevel } from "./cluster-level.js";
import { ForeignClusters, OlderClusters, type Service, type ServiceState } from "./foreign-clusters.js";
import { Identities } from "./identities.js";
import { MemberChanges } from "./member-changes.js";
import { PeerStatuses } from "./peers.js";

/** This node's membership: whether it is a member, its core once it is, the peers it connects to, and changes of members. */
export class Membership {
  readonly silence = new MemberSilence((peer) => this.#identities.connectedStore(peer));
  readonly peers: PeerStatuses;
  readonly level: ClusterLevel;
  readonly changes: MemberChanges;
  readonly #context: ReplicaContext;
  readonly #identities: Identities;
  readonly #bootstrap: Bootstrap;
  readonly #addresses: PeerAddresses;
  readonly #foreignClusters: ForeignClusters;
  readonly #olderClusters = new OlderClusters();
  /** An older cluster that was met, until the configuration records it. */
  #unrecorded: OlderCluster | undefined;
  /** Why no numbers are issued since an older cluster was met at this one's addresses; "" if none was. */
  #stopReason = "";
  readonly #listenMs: number;
  /** The peers that the transport was last told to connect to. */
  #dialled: readonly PeerAddress[] = [];
  #applied: Configuration | undefined;
  /** The start of the listening period, in monotonic ms; undefined before and after it. */
  #listensSince: number | undefined;
  /** This process creates the cluster with the other founders, or still expects to. */
  #createsCluster: boolean;
  #core: RaftCore | undefined;

  constructor(context: ReplicaContext) {
    const { options, ports, replicated, lifecycle, scheduler } = context;
    const { log, observer, clock, memberChangeStarted: begun } = ports;
    const { nodeId, address, version, founders, sequencesHash = "", contacts = [], named = [] } = options;
    const { recovery, storeId } = log;
    this.#createsCluster = recovery.empty && founders.length > 0;
    const level = new ClusterLevel({
      newest: options.newestLevel,
      isHeld: () => options.holdsLevel === true && !this.#createsCluster,
      applied: () => ({ level: replicated.level, index: replicated.applied.index }),
      reportedBy: (peer) => this.#identities.reportedLevel(peer),
      isHeldBy: (peer) => this.#identities.holdsLevel(peer),
      observer,
    });
    this.#context = context;
    this.level = level;
    const peers = new PeerStatuses((peer) => this.maySendTo(peer), clock, options);
    this.peers = peers;
    this.changes = new MemberChanges({
      ...options,
      membership: this,
      peers,
      clock,
      level,
      begun,
      wake: scheduler.wake,
    });
    this.#addresses = new PeerAddresses({ timeoutMs: LIMITS.addressTimeoutMs, known: founders });
    this.#listenMs =
      options.loneFounderMs ?? (options.autoRejoin === true ? LIMITS.rejoinListenMs : LIMITS.loneFounderMs);
    this.#foreignClusters = new ForeignClusters({
      nodeId,
      // The other addresses in PEERS or JOIN.
      named,
      listenMs: options.loneFounderMs ?? LIMITS.loneFounderMs,
      observer,
      clusterId: () => this.clusterId,
      counts: (peer) => this.counts(peer),
      isDismissed: (id) => this.#recorded.some(({ clusterId, isDismissed }) => clusterId === id && isDismissed),
    });
    this.#dialled = [...founders, ...contacts].filter(({ id }) => id !== nodeId);
    this.#identities = new Identities({
      self: {
        nodeId,
        storeId,
        address,
        version,
        sequencesHash,
        timeZone: options.timeZone,
        level: level.newest,
        get heldAt() {
          return level.heldAt;
        },
      },
      requiredLevel: () => level.required,
      wall: () => ports.clock.wall(),
      founders,
      configuration: recovery.configurations.at(-1)?.configuration ?? recovery.baseConfiguration,
      empty: recovery.empty,
      autoRejoin: options.autoRejoin === true,
      veto: ports.bootstrapVeto?.() ?? "",
    });
    this.#bootstrap = new Bootstrap({
      identities: this.#identities,
      log,
      observer,
      isStopping: () => !lifecycle.isServing,
      decided: (configuration) => this.#openCore(configuration),
      failed: (failure) => lifecycle.fail(failure),
    });
  }

  /** Undefined until this node is a member, and again once its id is given to another store. */
  get core(): RaftCore | undefined {
    return this.#core;
  }

  /** Why the node isn't a member or rejects calls. */
  get reason(): Reason {
    const { reason } = this.#bootstrap;
    if (reason !== "") {
      const stray = this.#isRemoved ? this.#foreignClusters.strayReason(this.#core?.configuration) : undefined;
      return stray ?? reasonWith("notMember", reason);
    }
    return this.#stopReason === "" ? this.#serviceState().reason : reasonWith("olderCluster", this.#stopReason);
  }

  get #isRemoved(): boolean {
    return this.#identities.membershipState().kind === "removed";
  }

  /** Whether this node's membership lets it serve requests, hold them or reject them. */
  get service(): Service {
    return this.#serviceState().service;
  }

  #serviceState(): ServiceState {
    if (this.#core !== undefined)
      return this.#foreignClusters.serviceState(this.#core, this.#context.ports.clock.monotonic());
    return {
      service: this.#bootstrap.isOutside ? "refused" : "held",
      reason: reasonWith("notMember", this.#bootstrap.reason),
    };
  }

  /** Names the other clusters that were seen, if this node still serves requests; otherwise "". */
  get warning(): string {
    return this.reason.text === "" ? this.#foreignClusters.warning : "";
  }

  /** An older cluster that the leader has yet to record. */
  get unrecordedCluster(): OlderCluster | undefined {
    return this.#unrecorded;
  }

  /**
   * The older clusters that the configuration lists. They ran at this cluster's addresses, and may have issued the same
   * numbers.
   */
  get #recorded(): readonly OlderCluster[] {
    return this.#core?.configuration.history?.olderClusters ?? [];
  }

  /** Closes the gate while an older cluster awaits an administrator's decision. */
  #checkOlderClusters(): void {
    const before = this.#unrecorded;
    const ours = this.clusterId === "" ? undefined : this.#core?.configuration;
    this.#unrecorded = ours && this.#olderClusters.findUnrecorded(ours);
    const older = this.#recorded.find(({ isDismissed }) => !isDismissed) ?? this.#unrecorded;
    const reason = older === undefined ? "" : explain("olderCluster", older);
    if (reason !== "" && reason !== this.#stopReason) this.#context.ports.observer.notice("error", reason);
    this.#stopReason = reason;
    this.#context.gate.set("olderCluster", reason === "" ? undefined : { scope: "writes", reason });
    if (this.#unrecorded !== undefined && this.#unrecorded.clusterId !== before?.clusterId) this.#sendHelloToAll();
  }

  get peersWithoutThisStore(): readonly NodeId[] {
    return this.#identities.peersWithoutThisStore;
  }

  /** The connected voters whose version is too old to take part. */
  get outdatedPeers(): readonly NodeId[] {
    return this.#identities.outdatedPeers;
  }

  get rejoinAdvice(): string {
    return this.#identities.rejoinAdvice;
  }

  /** Whether this store is a member of the current configuration. */
  get isMember(): boolean {
    return this.#identities.isMember;
  }

  /** Finds out whether this node is a member, now that the transport listens. */
  start(): void {
    this.#context.ports.transport.setPeers(this.#dialled);
    this.#listensSince = this.#context.ports.clock.monotonic();
    this.#bootstrap.decide();
  }

  /** The committed cluster id; "" until there is one. */
  get clusterId(): string {
    return this.#identities.clusterId;
  }

  hello(): Hello {
    return { ...this.#identities.hello(), ...(this.#unrecorded && { olderCluster: this.#unrecorded }) };
  }

  describe(): Description {
    const { nodeId, storeId, clusterId, version, level, configuration } = this.hello();
    return {
      nodeId,
      storeId,
      clusterId,
      empty: this.#identities.isEmpty,
      version,
      level,
      ...(configuration === undefined ? {} : { configuration }),
    };
  }

  admits(peer: NodeId, type: PeerMessage["type"]): boolean {
    return this.#identities.admits(peer, type);
  }

  /** Whether the peer is connected, and runs on the store that this node's configuration names. */
  counts(peer: NodeId): boolean {
    return this.#identities.counts(peer);
  }

  maySendTo(peer: NodeId): boolean {
    return this.#identities.maySendTo(peer);
  }

  isDuplicate(peer: NodeId, storeId: string): boolean {
    return this.#identities.isDuplicate(peer, storeId);
  }

  helloOf(peer: NodeId): Hello | undefined {
    return this.#identities.helloOf(peer);
  }

  /** Whether the peer's configuration includes this store. */
  isCountedBy(peer: NodeId): boolean {
    return this.#identities.isCountedBy(peer);
  }

  reportedVersion(node: NodeId): Pick<Hello, "version" | "level"> | undefined {
    return this.#identities.reportedVersion(node);
  }

  /** The host:port that a member advertises; undefined while it is disconnected. */
  reportedAddress(member: NodeId): string | undefined {
    return member === this.#context.options.nodeId ? this.#context.options.address : this.#identities.addressOf(member);
  }

  /** Records the cluster id reported at an address from PEERS or JOIN; "": none. */
  noteCluster(address: string, clusterId: string): void {
    this.#foreignClusters.noteCluster(address, clusterId);
    if (clusterId === "") return;
    if (this.#isRemoved) this.#foreignClusters.logStray(this.#core?.configuration);
    const helloChanged = this.#identities.noteExistingCluster();
    this.#bootstrap.decide();
    if (helloChanged) this.#sendHelloToAll();
  }

  /** Whether a connected peer advertises this address. */
  isHeard(address: string): boolean {
    return this.#identities.isHeard(address);
  }

  received(from: NodeId, hello: Hello): void {
    if (hello.nodeId === from) {
      this.#foreignClusters.called(hello);
      this.#olderClusters.heard(hello, this.#core?.configuration);
      this.#checkOlderClusters();
    }
    this.silence.heard(hello.storeId);
    if (this.#bootstrap.received(from, hello)) this.#sendHelloToAll();
  }

  disconnected(peer: NodeId): void {
    this.peers.disconnected(peer);
    this.#identities.disconnected(peer);
  }

  /** Adopts the log's newest configuration, committed or not. */
  changed(configuration: Configuration): void {
    this.changes.seen(configuration.members);
    if (!this.#bootstrap.adopt(configuration)) this.#core = undefined;
    this.#addresses.adopt(configuration, this.#context.ports.clock.monotonic());
    this.#setPeers();
    this.#foreignClusters.invalidate();
    this.#checkOlderClusters();
    // The hello includes the configuration.
    this.#sendHelloToAll();
  }

  /** Called after apply. An applied configuration has committed, so its cluster id is final. */
  applied(): void {
    const { configuration } = this.#context.replicated;
    this.level.applied();
    if (configuration === this.#applied) return;
    this.#applied = configuration;
    if (configuration === undefined || configuration.clusterId === "" || !this.#identities.commitClusterId()) return;
    this.#checkOlderClusters();
    this.#sendHelloToAll();
  }

  /**
   * Called periodically: tries other addresses for unreachable peers, ends the listening period, and drops departed
   * peers.
   */
  expire(now: number): void {
    this.#addresses.rotate(now, (peer) => this.peers.isConnected(peer));
    if (this.#listensSince !== undefined && now - this.#listensSince >= this.#listenMs) {
      this.#listensSince = undefined;
      this.#identities.finishListening();
      if (this.#context.options.autoRejoin === true && this.#identities.isEmpty) this.#sendHelloToAll();
      this.#bootstrap.decide();
    }
    if (this.#identities.isEmpty && this.#identities.setVeto(this.#context.ports.bootstrapVeto?.() ?? "")) {
      this.#sendHelloToAll();
      this.#bootstrap.decide();
    }
    if (this.#core === undefined) return;
    this.#foreignClusters.check(this.#core, now);
    this.#setPeers();
  }

  #setPeers(): void {
    const core = this.#core;
    if (core === undefined) return;
    const wanted = new Set([...core.configuration.members.map(({ id }) => id), ...core.peers]);
    wanted.delete(this.#context.options.nodeId);
    const newcomer = this.#unknownLeader(core);
    if (newcomer !== undefined) wanted.delete(newcomer.id);
    const dialled = [...this.#addresses.of(wanted), ...(newcomer === undefined ? [] : [newcomer])];
    if (isSameAddresses(dialled, this.#dialled)) return;
    this.#dialled = dialled;
    this.#context.ports.transport.setPeers(dialled);
  }

  /** The advertised address of a leader that joined, or was replaced, while this node was away. */
  #unknownLeader({ leader: id }: RaftCore): PeerAddress | undefined {
    if (id === undefined || id === this.#context.options.nodeId || this.counts(id)) return undefined;
    const address = this.#identities.requesterAddress(id);
    return address === undefined ? undefined : { id, address };
  }

  /** Opens the core on the recovered log. */
  #openCore(baseConfiguration: Configuration): void {
    const appliedIndex = this.#context.replicated.applied.index;
    // The configuration at the log's base has committed.
    if (baseConfiguration.clusterId !== "") this.#identities.commitClusterId();
    // Check whether this node really created the cluster. If it did, it starts as a voter. An existing cluster adds it
    // as a learner.
    this.#createsCluster &&= isVoter(baseConfiguration, this.#context.options.nodeId);
    const core = openCore(this.#context.options, this.#context.ports, { baseConfiguration, appliedIndex });
    this.#core = core;
    this.changed(core.configuration);
    this.#context.scheduler.wake();
  }

  #sendHelloToAll(): void {
    for (const peer of this.peers.connectedPeers) this.#context.ports.transport.send(peer, [this.hello()]);
  }
}

function isSameAddresses(a: readonly PeerAddress[], b: readonly PeerAddress[]): boolean {
  if (a.length !== b.length) return false;
  return a.every(({ id, address }, index) => id === b[index]?.id && address === b[index]?.address);
}

/** Creates a member's core from its recovered log. */
function openCore(
  options: ReplicaOptions,
  { log, clock, randomness }: ReplicaPorts,
  start: { readonly baseConfiguration: Configuration; readonly appliedIndex: LogIndex },
): RaftCore {
  const { hardState, base, terms, sizes, configurations } = log.recovery;
  const { baseConfiguration, appliedIndex } = start;
  return new RaftCore(
    {
      id: options.nodeId,
      electionTimeoutMs: options.electionTimeoutMs,
      heartbeatMs: options.heartbeatMs,
      inFlightMax: LIMITS.appendsInFlightMax,
      appendBytesMax: LIMITS.appendBytesMax,
      appendEntriesMax: LIMITS.appendEntriesMax,
      spareDelayMs: LIMITS.spareDelayMs,
      readsMax: LIMITS.readsMax,
      seed: randomness.uint32(),
      foundingClusterId: randomness.id(),
    },
    { hardState, log: { base, baseConfiguration, terms, sizes, configurations }, commitIndex: appliedIndex },
    clock.monotonic(),
  );
}

interface DialState {
  /** The peer's addresses, most likely first; never empty. */
  readonly addresses: readonly string[];
  /** The index of the address being dialled. */
  tried: number;
  /** Since when that address has failed, in monotonic ms. */
  since: number;
}

/**
 * Chooses the address to dial for each peer. PEERS comes first, because this node's operator set it and it may lead
 * through a proxy. It alternates with the address in the configuration, since either can be out of date after a move.
 */
class PeerAddresses {
  readonly #timeoutMs: number;
  readonly #known: readonly PeerAddress[];
  readonly #dialStates = new Map<NodeId, DialState>();

  /** @param options.known the addresses from PEERS */
  constructor(options: { readonly timeoutMs: number; readonly known: readonly PeerAddress[] }) {
    this.#timeoutMs = options.timeoutMs;
    this.#known = options.known;
  }

  /** Adopts the members' addresses. Former members keep theirs. */
  adopt({ members }: Configuration, now: number): void {
    for (const { id, address } of members) {
      const preferred = this.#known.find((peer) => peer.id === id)?.address ?? address;
      const addresses = preferred === address ? [address] : [preferred, address];
      if (this.#dialStates.get(id)?.addresses.join() !== addresses.join()) {
        this.#dialStates.set(id, { addresses, tried: 0, since: now });
      }
    }
  }

  /** Tries another address for each peer that has been unreachable for too long. */
  rotate(now: number, isConnected: (peer: NodeId) => boolean): void {
    for (const [peer, state] of this.#dialStates) {
      if (isConnected(peer)) state.since = now;
      else if (state.addresses.length > 1 && now - state.since >= this.#timeoutMs) {
        state.tried = (state.tried + 1) % state.addresses.length;
        state.since = now;
      }
    }
  }

  /** The current addresses of these peers, where known. */
  of(peers: Iterable<NodeId>): PeerAddress[] {
    const addresses: PeerAddress[] = [];
    for (const id of peers) {
      const state = this.#dialStates.get(id);
      const address = state?.addresses[state.tried];
      if (address !== undefined) addresses.push({ id, address });
    }
    return addresses;
  }
}

/** A longer gap between two checks means that this process was stalled, which explains everyone's silence. */
const STALL_MS = 3 * LIMITS.idleHousekeepingMs;

/**
 * Measures how long the leader has had no stream to each member's store. The count starts over when this node becomes
 * the leader and after it was stalled, so time in which it wasn't watching never counts against a member.
 */
class MemberSilence {
  /** The store id at the other end of the peer's stream; undefined if there is no stream. */
  readonly #connectedStore: (peer: NodeId) => string | undefined;
  /** By store id, in monotonic ms. */
  #heardAt = new Map<string, number>();
  #checkedAt = Number.NEGATIVE_INFINITY;

  constructor(connectedStore: (peer: NodeId) => string | undefined) {
    this.#connectedStore = connectedStore;
  }

  /** Called periodically. */
  check(core: RaftCore, now: number): void {
    const isCounting = core.roleName === "leader" && now - this.#checkedAt < STALL_MS;
    const heardAt = ({ id, storeId }: Member) =>
      !isCounting || id === core.id || this.#connectedStore(id) === storeId ? now : (this.#heardAt.get(storeId) ?? now);
    this.#heardAt = new Map(core.configuration.members.map((member) => [member.storeId, heardAt(member)]));
    this.#checkedAt = now;
  }

  /**
   * Resets a store's silence when it sends a hello or asks to join. `check` alone could miss a live member: if two
   * processes use one node id, they keep replacing each other's stream.
   */
  heard(storeId: string): void {
    this.#heardAt.delete(storeId);
  }

  /** The member's silence up to the last check, in ms. */
  durationMs({ storeId }: Member): number {
    return this.#checkedAt - (this.#heardAt.get(storeId) ?? this.#checkedAt);
  }
}
