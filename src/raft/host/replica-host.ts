import { setTimeout as pause } from "node:timers/promises";
import type { Administration } from "../../lib/administration.js";
import { invariant } from "../../lib/assert.js";
import { OperatingFailure } from "../../lib/errors.js";
import { systemClock, systemPause, systemRandomness, systemTimers } from "../../lib/system-clock.js";
import { FIRST_JOINER_ID } from "../../lib/tls/node-names.js";
import { describePairs } from "../../lib/topology.js";
import { NO_REASON } from "../causes.js";
import { clearDirectory, writeClaim } from "../data-dir/identity.js";
import { replacedDataVeto } from "../data-dir/known-files.js";
import { closeStores, directoriesOf, openStores, stateDirectoriesOf } from "../data-dir/open-stores.js";
import type { Stores } from "../offline/stores.js";
import { STOPPING } from "../replica/lifecycle.js";
import { Replica } from "../replica/replica.js";
import type { Machine } from "../state-machine/state-machine.js";
import type { StateStore } from "../storage/state-store.js";
import { PeerClient } from "../transport/grpc/client.js";
import { type PeerSecurity, peerSecurity } from "../transport/grpc/tls.js";
import { GrpcTransport } from "../transport/grpc/transport.js";
import type { PeerAddress, PeerCalls, TransportStats } from "../transport/transport.js";
import { type AdministeredNode, ClusterAdministration } from "./administration.js";
import { caughtUp } from "./calls.js";
import { LoggingObserver } from "./logging-observer.js";
import { type Defaulted, type HostHooks, type HostOptions, withDefaults } from "./options.js";
import { OwnMembership } from "./own-membership.js";
import { namedPeers, probeNamedPeers } from "./peers.js";
import { startScrub } from "./scrub.js";
import { joinCluster, joinOptions } from "./startup.js";
import { StateSize } from "./state-size.js";

const UINT32_RANGE = 0x1_0000_0000;
const POLL_MS = 10;

interface Mounted {
  readonly replica: Replica;
  readonly membership: OwnMembership;
  readonly hooks: HostHooks;
}

/**
 * Runs a replica on LevelDB, gRPC and the system's clock, and keeps the node in its cluster. Call `open`, `mount`,
 * `start` and `stop`, in that order.
 */
export class ReplicaHost {
  readonly stateSize = new StateSize(() => stateDirectoriesOf(this.#stores, this.#options.dataDir));
  readonly #options: Defaulted<HostOptions>;
  readonly #stores: Stores;
  readonly #transport: GrpcTransport;
  readonly #calls: PeerCalls;
  /** The members, if the cluster has added this node during this startup. */
  #contacts: readonly PeerAddress[] = [];
  #mounted: Mounted | undefined;
  #tasks: readonly { stop(): unknown }[] | undefined;
  #closed: Promise<void> | undefined;
  /** When the grace period of a stop ends, on the monotonic clock. */
  #graceEndsAt: number | undefined;

  private constructor(options: Defaulted<HostOptions>, stores: Stores, security: PeerSecurity) {
    const { nodeId, listen, logger } = options;
    this.#options = options;
    this.#stores = stores;
    this.#calls = new PeerClient(security);
    this.#transport = new GrpcTransport({
      ...listen,
      nodeId,
      storeId: stores.log.storeId,
      security,
      wall: systemClock.wall,
      random: () => systemRandomness.uint32() / UINT32_RANGE,
      notice: (level, message, details) => logger[level](details === undefined ? {} : { details }, message),
    });
  }

  /**
   * Opens or creates the data directory. An empty node with `join` then waits until the cluster has added it. On failure,
   * nothing is left open.
   * @throws StorageFailure if a store can't be opened or trusted; Interrupted
   */
  static async open(wanted: HostOptions): Promise<ReplicaHost> {
    const options = withDefaults(wanted);
    const { dataDir, nodeId, store, logger } = options;
    const security = peerSecurity(options.tls);
    const stores = await openStores({ dataDir, nodeId, store, notice: (message) => logger.warn(message) });
    try {
      // Record that the store exists before it votes or acknowledges an entry. If it goes missing after that, the node
      // must not create an empty one with the same id.
      if (store?.exists === false) await writeClaim(dataDir, { nodeId, storeId: store.id, stage: "opened" });
      const host = new ReplicaHost(options, stores, security);
      const { recovery, storeId } = stores.log;
      if (options.join.length > 0 && recovery.empty && recovery.baseConfiguration === undefined)
        host.#contacts = await joinCluster(options, joinOptions(options, host.#calls), { nodeId, storeId });
      return host;
    } catch (error) {
      await closeStores(stores);
      throw error;
    }
  }

  /**
   * The state store, which the state machines are created on. Only a machine's `apply` and `writeBack` may change it.
   */
  get state(): StateStore {
    return this.#stores.state;
  }

  get storeId(): string {
    return this.#stores.log.storeId;
  }

  /** Whether nothing had ever been written to the log when it was opened. */
  get wasEmpty(): boolean {
    return this.#stores.log.recovery.empty;
  }

  /** The stores' current directories. The state moves to a new one when a snapshot is installed. */
  get directories(): readonly string[] {
    return directoriesOf(this.#stores, this.#options.dataDir);
  }

  /** Whether the node is asking the cluster to add or promote it, or is about to. */
  get isJoining(): boolean {
    return this.#mounted?.membership.isJoining === true;
  }

  get transportStats(): TransportStats {
    return this.#transport.stats;
  }

  /**
   * Creates the replica. Call `start` next: until then, commands and reads wait, even past their deadlines.
   * @param machines the same on every node
   * @throws StorageFailure DAMAGED when log and state contradict each other
   */
  mount(machines: readonly Machine[], hooks: HostHooks = {}): Replica {
    invariant(this.#mounted === undefined, "a host must be mounted only once");
    // Start loading the key filter now, so that it is ready for the first commands.
    this.#stores.state.loadFilter();
    const [options, contacts, calls] = [this.#options, this.#contacts, this.#calls];
    const { peers, address, autoRejoin, voter, learnerExpiryMs: silenceMs, logger } = options;
    const { sequencesHash = "", memberChangeStarted = () => undefined, bootstrapVeto } = hooks;
    const replica = new Replica(
      {
        version: "",
        restAddress: "",
        grpcAddress: "",
        ...options,
        founders: peers,
        sequencesHash,
        timeZone: hooks.timeZone,
        contacts,
        named: namedPeers(options, address),
        awaitsVote: autoRejoin && voter,
        ...(silenceMs === 0 ? {} : { learnerExpiry: { leastId: FIRST_JOINER_ID, silenceMs } }),
      },
      {
        ...this.#stores,
        machines,
        transport: this.#transport,
        clock: systemClock,
        timers: systemTimers,
        randomness: systemRandomness,
        observer: new LoggingObserver(hooks.metrics, logger, hooks.forLog),
        memberChangeStarted,
        // Why this node must not create a new cluster, such as a folder of data from before a restore; "" if it may.
        bootstrapVeto: () => replacedDataVeto(options.dataDir) || (bootstrapVeto?.() ?? ""),
        lostMajorityAdvice: hooks.lostMajorityAdvice ?? (() => NO_REASON),
        fatal: options.fatal,
      },
    );
    const parts = { config: options, replica, calls, joining: joinOptions(options, calls), logger };
    this.#mounted = { replica, membership: new OwnMembership({ ...parts, hasJustJoined: contacts.length > 0 }), hooks };
    return replica;
  }

  /** Changes the members and takes backups, on any node. */
  createAdministration(): Administration {
    const { replica } = this.#requireMounted();
    const { address, requestDeadlineMs: deadlineMs } = this.#options;
    const node: AdministeredNode = {
      address,
      clusterId: () => replica.view().clusterId,
      members: () => replica.view().members,
      changeMembers: (request, done) => replica.changeMembers(request, done),
      caughtUp: (withinMs) => caughtUp(replica, withinMs),
      openSnapshot: (done) => replica.openSnapshot(done),
    };
    return new ClusterAdministration({ node, calls: this.#calls, deadlineMs });
  }

  /**
   * Listens for peers and starts the replica. It doesn't wait for a leader. Call `stop` even if it fails.
   * @param listen opens the program's own ports. The node only asks for promotion to voter if this succeeds.
   * @throws ListenFailure, and what `listen` throws
   */
  async start(listen?: () => Promise<void>): Promise<void> {
    const { replica, membership, hooks } = this.#requireMounted();
    const { address, scrubIntervalMs: intervalMs = 0, logger, fatal } = this.#options;
    await replica.start();
    await listen?.();
    membership.start();
    const directories = () => this.directories;
    this.#tasks = [
      membership,
      probeNamedPeers(namedPeers(this.#options, address), { calls: this.#calls, replica }),
      // Periodically verifies the checksums of the files on disk.
      startScrub({ directories, intervalMs, logger, fatal, finished: ({ bytes }) => hooks.scrubbed?.(bytes) }),
    ];
  }

  /**
   * The optional first step of a stop. Announces the stop to the peers, and waits up to `waitMs` while the other voters
   * need this node for a majority because links between them are broken.
   */
  async waitUntilDispensable(waitMs: number): Promise<void> {
    const { replica } = this.#requireMounted();
    const { logger } = this.#options;
    const deadline = systemClock.monotonic() + waitMs;
    // `bridgedPairs` are the voters that can reach this node but not each other, if they have no majority without it.
    const isNeeded = () => replica.bridgedPairs.length > 0;
    const why = () =>
      `the other voters have no majority without this node, because there is no link between ${describePairs(replica.bridgedPairs)}`;
    replica.announceStop();
    if (!isNeeded()) return;
    logger.info(`waiting up to ${waitMs} ms before stopping: ${why()}`);
    while (isNeeded() && systemClock.monotonic() < deadline) await pause(POLL_MS);
    if (isNeeded()) logger.warn(`stopping although ${why()}`);
  }

  /** The optional second step: the node no longer asks to join, probes its peers or checks its files. */
  async stopTasks(): Promise<void> {
    await Promise.all((this.#tasks ?? []).map((task) => task.stop()));
  }

  /** A long read awaits this between its slices. It rejects with OperatingFailure once a stop's grace period is over. */
  readonly pauseRead = async (): Promise<void> => {
    await systemPause();
    if (this.#graceEndsAt !== undefined && systemClock.monotonic() >= this.#graceEndsAt) throw stoppingFailure();
  };

  /**
   * The optional third step: takes no more commands, transfers leadership, and waits for pending calls.
   * @param graceMs the limit for both waits, and for long reads
   * @param isIdle whether the program has no calls left
   */
  async handOver(graceMs: number, isIdle: () => boolean): Promise<void> {
    const { replica } = this.#requireMounted();
    const deadline = systemClock.monotonic() + graceMs;
    this.#graceEndsAt = deadline;
    const until = async (isDone: () => boolean) => {
      while (!isDone() && systemClock.monotonic() < deadline) await pause(POLL_MS);
    };
    replica.drain();
    // Wait only while the transfer is in progress. If it times out, the calls in flight still get the rest of the grace
    // period.
    if (replica.transferLeadership()) await until(() => !replica.isHandingOver);
    await until(isIdle);
  }

  /**
   * Leaves the cluster if `leave` is set, fails pending calls, saves the state, and closes everything.
   * @param mayLeave false: the program still needs the data directory
   * @param closeServers closes the program's own ports, after pending calls have been failed and before the stores are
   * closed
   */
  async stop({ mayLeave = true, closeServers }: { mayLeave?: boolean; closeServers?: () => Promise<void> } = {}) {
    const { replica, membership } = this.#requireMounted();
    await this.stopTasks();
    const hasLeft = mayLeave && (await membership.leave());
    await replica.stop();
    await Promise.all([closeServers?.(), this.#transport.stop()]);
    await this.close();
    // `#tasks` is unset if `start` failed. The directory is then left for the next start to clear.
    if (hasLeft && this.#tasks !== undefined) await clearDirectory(this.#options.dataDir);
  }

  /** Closes the stores of a host that was never started. It does nothing after `stop`. */
  close(): Promise<void> {
    // No server waits for a read whose caller has left, so one may still be running.
    this.#closed ??= closeStores(this.#stores, stoppingFailure());
    return this.#closed;
  }

  #requireMounted(): Mounted {
    invariant(this.#mounted !== undefined, "a host's machines must be mounted first");
    return this.#mounted;
  }
}

/** Not NOT_EXECUTED: the read may be building the response to a command that has taken effect. */
function stoppingFailure(): OperatingFailure {
  return new OperatingFailure("OUTCOME_UNKNOWN", STOPPING);
}
