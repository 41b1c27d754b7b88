import { status } from "@grpc/grpc-js";
import { invariant } from "../../../lib/assert.js";
import { ConnectionLimit } from "../../../lib/net/connection-limit.js";
import { explain } from "../../causes.js";
import type { LogIndex, NodeId } from "../../core/types.js";
import { SNAPSHOT_IDLE_MS, SNAPSHOT_STALL_MS, snapshotFailure } from "../snapshot-limits.js";
import {
  newCounters,
  type PeerAddress,
  type PeerMessage,
  type SnapshotFetch,
  type SnapshotSink,
  type Transport,
  type TransportEvents,
  type TransportStats,
} from "../transport.js";
import { AdminHandlers } from "./admin-handlers.js";
import { type Notice, PeerLink } from "./peer.js";
import { endInbound, type InboundCall, PeerListener, type SnapshotCall } from "./server.js";
import { GrpcSnapshotFetch } from "./snapshot-client.js";
import { ServedSnapshots } from "./snapshot-server.js";
import type { StreamEnd } from "./stream.js";
import { type PeerSecurity, PLAIN_PEERS } from "./tls.js";

/** How often an idle stream sends a keepalive frame: a compromise between quick detection and idle cost. */
const TICK_MS = 500;
/** The limit of streams from nodes that aren't peers, such as one that is joining. */
const STRANGERS_MAX = 16;
const IDLE_CONNECTIONS_MAX = 64;

export interface GrpcTransportOptions {
  readonly nodeId: NodeId;
  /** Sent with each new stream, so that peers can tell this node from another process with its id. */
  readonly storeId: string;
  /** What to bind to; an IPv6 address without brackets. */
  readonly host: string;
  /** 0: any free port; undefined: none, since the node is alone. */
  readonly port: number | undefined;
  /** The limit for connections that carry no call. Default: 64. */
  readonly idleConnectionsMax?: number;
  /** Milliseconds since the epoch. */
  readonly wall: () => number;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  readonly notice: Notice;
  /** Default: peers aren't authenticated. */
  readonly security?: PeerSecurity;
  /** How long a snapshot's receiver waits for a chunk, and its sender for one to be taken. Tests shorten them. */
  readonly snapshotIdleMs?: number;
  readonly snapshotStallMs?: number;
}

/** The transport over @grpc/grpc-js: see README.md. */
export class GrpcTransport implements Transport {
  readonly #options: GrpcTransportOptions;
  readonly #security: PeerSecurity;
  readonly #listener: PeerListener;
  readonly #links = new Map<NodeId, PeerLink>();
  /** The addresses of all peers, whichever side dials: snapshots are fetched there. */
  #addresses: ReadonlyMap<NodeId, string> = new Map();
  readonly #served: ServedSnapshots;
  readonly #admin = new AdminHandlers(() => this.#events);
  readonly #fetches = new Set<SnapshotFetch>();
  readonly #counters = newCounters();
  #events: TransportEvents | undefined;
  #tick: NodeJS.Timeout | undefined;
  #state: "new" | "starting" | "running" | "stopped" = "new";
  #port: number;

  constructor(options: GrpcTransportOptions) {
    this.#options = options;
    this.#security = options.security ?? PLAIN_PEERS;
    this.#port = options.port ?? 0;
    this.#served = new ServedSnapshots(options.snapshotStallMs ?? SNAPSHOT_STALL_MS);
    const events = {
      checkCaller: (from: NodeId, storeId: string) => this.#checkCaller(from, storeId),
      accepted: (from: NodeId, call: InboundCall) => this.#link(from).accept(call, (end) => endInbound(call, end)),
      snapshotWanted: (from: NodeId, least: LogIndex, call: SnapshotCall) => this.#serve(from, least, call),
    };
    this.#listener = new PeerListener({
      self: options.nodeId,
      security: this.#security,
      events,
      admin: this.#admin,
      limit: new ConnectionLimit({
        // The port's name in the log.
        edge: "peer",
        connectionsMax: options.idleConnectionsMax ?? IDLE_CONNECTIONS_MAX,
        // Streams, snapshots and changes have their own limits, and a member must always be able to connect.
        countsOnlyIdle: true,
        logger: { warn: (details, message) => options.notice("warn", message, details) },
      }),
    });
    this.#security.onAuthorities(() => this.#redialAll());
  }

  /** The port that is listened on, once `start` has resolved. */
  get port(): number {
    return this.#port;
  }

  get stats(): TransportStats {
    let peersConnected = 0;
    for (const link of this.#links.values()) if (link.connected) peersConnected += 1;
    return { ...this.#counters, peersConnected };
  }

  /** @throws Error with a sentence that names the address, when it cannot be listened on */
  async start(events: TransportEvents): Promise<void> {
    invariant(this.#state === "new", "a transport must be started only once");
    this.#state = "starting";
    this.#events = events;
    const { host, port } = this.#options;
    if (port !== undefined) this.#port = await this.#listener.listen(host, port);
    if (this.#state !== "starting") return;
    this.#state = "running";
    this.#tick = setInterval(() => this.#onTick(), TICK_MS);
    for (const link of this.#links.values()) link.dial();
  }

  setPeers(peers: readonly PeerAddress[]): void {
    if (this.#state === "stopped") return;
    const { nodeId } = this.#options;
    const next = new Map(peers.filter(({ id }) => id !== nodeId).map(({ id, address }) => [id, address]));
    this.#addresses = next;
    for (const link of [...this.#links.values()]) {
      if (!link.known || next.has(link.peer)) continue;
      this.#links.delete(link.peer);
      link.close({ code: status.CANCELLED, details: `node ${nodeId} does not list this node as a peer` });
    }
    for (const [peer, address] of next) {
      const link = this.#link(peer);
      link.known = true;
      link.dialAt(address);
      if (this.#state === "running") link.dial();
    }
  }

  send(to: NodeId, messages: readonly PeerMessage[]): void {
    if (messages.length === 0) return;
    const link = this.#links.get(to);
    if (link === undefined) this.#counters.framesDropped += 1;
    else link.send(messages);
  }

  fetchSnapshot(from: NodeId, least: LogIndex, sink: SnapshotSink): SnapshotFetch {
    const { nodeId: self, snapshotIdleMs: idleMs = SNAPSHOT_IDLE_MS } = this.#options;
    const address = this.#addresses.get(from);
    if (address === undefined || this.#state !== "running") return this.#failFetch(from, sink);
    const onDone = (ended: SnapshotFetch) => this.#fetches.delete(ended);
    const security = this.#security;
    const fetch = new GrpcSnapshotFetch({ self, from, address, security, least, sink, idleMs, onDone });
    this.#fetches.add(fetch);
    return fetch;
  }

  async stop(): Promise<void> {
    if (this.#state === "stopped") return;
    this.#state = "stopped";
    this.#events = undefined;
    clearInterval(this.#tick);
    const end = { code: status.UNAVAILABLE, details: `node ${this.#options.nodeId} is stopping` };
    for (const fetch of this.#fetches) fetch.cancel();
    this.#fetches.clear();
    this.#served.endAll(end);
    this.#admin.end();
    for (const link of this.#links.values()) link.close(end);
    this.#links.clear();
    await this.#listener.close();
  }

  /** Reconnects, to drop peers whose authority is no longer trusted. */
  #redialAll(): void {
    const end = { code: status.UNAUTHENTICATED, details: "the cluster's certificate authorities have changed" };
    for (const link of this.#links.values()) link.hangUp(end);
  }

  #failFetch(from: NodeId, sink: SnapshotSink): SnapshotFetch {
    let isCancelled = false;
    queueMicrotask(() => {
      if (isCancelled || this.#state === "stopped") return;
      sink.ended(snapshotFailure(from, "it is not a peer, so its address is unknown"));
    });
    return {
      cancel: () => {
        isCancelled = true;
      },
    };
  }

  #serve(from: NodeId, least: LogIndex, call: SnapshotCall): void {
    this.#served.serve(call, (done) => {
      if (this.#events === undefined) done({ refusal: "this node is stopping" });
      else this.#events.snapshotRequested(from, least, done);
    });
  }

  #link(peer: NodeId): PeerLink {
    const existing = this.#links.get(peer);
    if (existing !== undefined) return existing;
    const { nodeId, storeId, wall, random, notice } = this.#options;
    const link = new PeerLink({
      self: nodeId,
      storeId,
      peer,
      security: this.#security,
      wall,
      random,
      notice,
      counters: this.#counters,
      events: () => this.#events,
      ended: () => {
        if (!link.known) this.#links.delete(peer);
      },
    });
    this.#links.set(peer, link);
    return link;
  }

  #checkCaller(from: NodeId, storeId: string): StreamEnd | undefined {
    if (this.#state === "stopped") return { code: status.UNAVAILABLE, details: "this node is stopping" };
    const link = this.#links.get(from);
    if (link?.isHealthy === true && this.#events?.isDuplicate?.(from, storeId) === true) {
      const details = explain("duplicateOfMember", { nodeId: from });
      return { code: status.FAILED_PRECONDITION, details };
    }
    // Both sides dialled at once, and this node's stream wins.
    if (from < this.#options.nodeId && link?.holdsOwnStream === true) {
      return { code: status.ALREADY_EXISTS, details: "these two nodes are already connected" };
    }
    if (link !== undefined) return undefined;
    let strangers = 0;
    for (const link of this.#links.values()) if (!link.known) strangers += 1;
    if (strangers < STRANGERS_MAX) return undefined;
    return {
      code: status.RESOURCE_EXHAUSTED,
      details: `the limit of ${STRANGERS_MAX} connections from unknown nodes has been reached`,
    };
  }

  #onTick(): void {
    for (const link of this.#links.values()) link.tick();
  }
}
