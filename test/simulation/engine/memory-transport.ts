import { invariant } from "../../../src/lib/assert.js";
import type { LogIndex, NodeId } from "../../../src/raft/core/types.js";
import {
  SNAPSHOT_IDLE_MS,
  SNAPSHOTS_SERVED_MAX,
  snapshotFailure,
  TOO_MANY_SNAPSHOTS,
} from "../../../src/raft/transport/snapshot-limits.js";
import {
  type ChangeMembersReply,
  type Description,
  type PeerAddress,
  PeerCallFailure,
  type PeerCalls,
  type PeerMessage,
  type SnapshotFetch,
  type SnapshotSink,
  type Transport,
  type TransportEvents,
} from "../../../src/raft/transport/transport.js";
import { MemorySnapshot } from "./snapshot-transfer.js";

/** After this long without a stream, the node with the lower id dials too. */
const DIAL_DELAY_MS = 2000;

/** One thing that is about to happen at `to`. */
export interface NetworkEvent {
  /** Snapshots ("chunk", which includes their requests) and calls travel outside the stream. */
  readonly kind: "stream" | "frame" | "chunk" | "call";
  readonly from: NodeId;
  readonly to: NodeId;
}

export interface MemoryNetworkOptions {
  /**
   * Calls back later, never synchronously, so that a simulator decides when everything happens. Frames of one stream
   * arrive in order whatever the delays are.
   */
  readonly defer: (callback: () => void, event: NetworkEvent) => void;
  /** A node's wall clock, ms. */
  readonly wall: (node: NodeId) => number;
  /**
   * Decides on arrival which of a frame's messages get through. Losing messages without ending the stream is harsher
   * than TCP; `cut` ends streams.
   */
  readonly filter?: (from: NodeId, to: NodeId, messages: readonly PeerMessage[]) => readonly PeerMessage[];
  /** Decides on arrival whether a step of a snapshot or call is lost, which ends it. */
  readonly loses?: (event: NetworkEvent) => boolean;
  /**
   * Calls back after a time of the network's clock, unless cancelled. Absent: snapshots and calls may wait for ever, and only the
   * node with the higher id dials.
   */
  readonly timer?: (delayMs: number, callback: () => void) => () => void;
}

interface Frame {
  readonly messages: readonly PeerMessage[];
  readonly clock: number;
}

/** A live stream between two nodes. */
interface Stream {
  open: boolean;
  /** Frames in flight, by destination. */
  readonly inFlight: Map<NodeId, Frame[]>;
}

/** One node's side of its link to another. */
interface Side {
  stream: Stream | undefined;
  /** The stream that `connected` was called for. */
  announced: Stream | undefined;
}

interface Endpoint {
  readonly id: NodeId;
  /** The address that calls use. */
  readonly address: string;
  events: TransportEvents | undefined;
  peers: ReadonlySet<NodeId>;
  readonly sides: Map<NodeId, Side>;
}

/**
 * An in-memory network for tests and the simulator. Sender and receiver share message objects, so neither may modify
 * one. Streams find a node by its id, whatever its address is; only calls use addresses.
 */
export class MemoryNetwork {
  readonly #options: MemoryNetworkOptions;
  readonly #endpoints = new Map<NodeId, Endpoint>();
  /** Pairs that cannot reach each other, as `pairOf` names them. */
  readonly #cut = new Set<string>();
  /** For each pair whose lower id waits for the other to dial, the function that cancels the wait. */
  readonly #waiting = new Map<string, () => void>();
  readonly #snapshots: MemorySnapshots;
  readonly #calls: MemoryCalls;

  constructor(options: MemoryNetworkOptions) {
    this.#options = options;
    const { defer, timer } = options;
    this.#snapshots = new MemorySnapshots({
      defer: (callback, from, to) => defer(callback, { kind: "chunk", from, to }),
      reaches: (from, to) => this.#reaches({ kind: "chunk", from, to }),
      listener: (id) => this.#endpoints.get(id),
      timer,
    });
    this.#calls = new MemoryCalls({
      defer: (callback, from, to) => defer(callback, { kind: "call", from, to }),
      reaches: (from, to) => this.#reaches({ kind: "call", from, to }),
      listener: (address) => [...this.#endpoints.values()].find((endpoint) => endpoint.address === address),
      timer,
    });
  }

  /**
   * A transport for one run of a node. A restarted node needs a new one.
   * @param address where calls reach the node
   */
  transport(nodeId: NodeId, address = `node-${nodeId}:7070`): Transport {
    const endpoint: Endpoint = { id: nodeId, address, events: undefined, peers: new Set(), sides: new Map() };
    return {
      start: (events) => this.#start(endpoint, events),
      setPeers: (peers) => this.#setPeers(endpoint, peers),
      send: (to, messages) => this.#send(endpoint, to, messages),
      fetchSnapshot: (from, least, sink) => this.#snapshots.fetch(endpoint, { from, least, sink }),
      stop: () => this.#stop(endpoint),
    };
  }

  /**
   * A client that calls nodes by address.
   * @param from the node whose links the calls use; 0 for an outside caller, whose links are never cut
   */
  calls(from: NodeId | 0): PeerCalls {
    return this.#calls.of(from);
  }

  /** Partitions two nodes, ending their stream, transfers and calls. */
  cut(a: NodeId, b: NodeId): void {
    this.#cut.add(pairOf(a, b));
    this.#disconnect(a, b);
    this.#snapshots.cut((sender, receiver) => pairOf(sender, receiver) === pairOf(a, b));
    this.#calls.cut((caller, called) => pairOf(caller, called) === pairOf(a, b));
  }

  heal(a: NodeId, b: NodeId): void {
    this.#cut.delete(pairOf(a, b));
    this.#connectWanted();
  }

  async #start(endpoint: Endpoint, events: TransportEvents): Promise<void> {
    invariant(endpoint.events === undefined, "a transport must be started only once");
    if (this.#endpoints.has(endpoint.id)) throw new Error(`node ${endpoint.id} is already on the network`);
    endpoint.events = events;
    this.#endpoints.set(endpoint.id, endpoint);
    this.#connectWanted();
  }

  #setPeers(endpoint: Endpoint, peers: readonly PeerAddress[]): void {
    const next = new Set(peers.map(({ id }) => id).filter((id) => id !== endpoint.id));
    const dropped = [...endpoint.peers].filter((id) => !next.has(id));
    endpoint.peers = next;
    if (!this.#live(endpoint)) return;
    for (const id of dropped) this.#disconnect(endpoint.id, id);
    this.#connectWanted();
  }

  #send(endpoint: Endpoint, to: NodeId, messages: readonly PeerMessage[]): void {
    const side = endpoint.sides.get(to);
    const stream = side?.announced;
    // A stream is up for its sender once `connected` said so.
    if (stream === undefined || stream !== side?.stream || messages.length === 0) return;
    stream.inFlight.get(to)?.push({ messages, clock: this.#options.wall(endpoint.id) });
    this.#options.defer(() => this.#arrive(stream, endpoint.id, to), { kind: "frame", from: endpoint.id, to });
  }

  async #stop(endpoint: Endpoint): Promise<void> {
    if (!this.#live(endpoint)) return;
    for (const peer of endpoint.sides.keys()) this.#disconnect(endpoint.id, peer);
    this.#endpoints.delete(endpoint.id);
    this.#snapshots.gone(endpoint.id);
    this.#calls.cut((_caller, called) => called === endpoint.id);
  }

  #reaches(event: NetworkEvent): boolean {
    return !this.#cut.has(pairOf(event.from, event.to)) && this.#options.loses?.(event) !== true;
  }

  #live(endpoint: Endpoint): boolean {
    return this.#endpoints.get(endpoint.id) === endpoint;
  }

  /** The node with the higher id dials its peers. If it doesn't know the other node, that node dials after a wait. */
  #connectWanted(): void {
    for (const dialler of this.#endpoints.values()) {
      for (const id of dialler.peers) {
        if (id < dialler.id) this.#dial(dialler, id);
        else if (this.#endpoints.get(id)?.peers.has(dialler.id) === false) this.#dialLater(dialler, id);
      }
    }
  }

  #dial(dialler: Endpoint, id: NodeId): void {
    const acceptor = this.#endpoints.get(id);
    if (acceptor === undefined || !this.#live(dialler) || this.#cut.has(pairOf(id, dialler.id))) return;
    if (sideOf(dialler, id).stream === undefined) this.#connect(dialler, acceptor);
  }

  #dialLater(dialler: Endpoint, id: NodeId): void {
    const pair = pairOf(id, dialler.id);
    if (this.#options.timer === undefined || this.#waiting.has(pair) || sideOf(dialler, id).stream !== undefined)
      return;
    const cancel = this.#options.timer(DIAL_DELAY_MS, () => {
      this.#waiting.delete(pair);
      // The node may have restarted meanwhile.
      const now = this.#endpoints.get(dialler.id);
      if (now?.peers.has(id) === true) this.#dial(now, id);
    });
    this.#waiting.set(pair, cancel);
  }

  #connect(dialler: Endpoint, acceptor: Endpoint): void {
    const pair = pairOf(dialler.id, acceptor.id);
    this.#waiting.get(pair)?.();
    this.#waiting.delete(pair);
    const inFlight = new Map<NodeId, Frame[]>([
      [dialler.id, []],
      [acceptor.id, []],
    ]);
    const stream: Stream = { open: true, inFlight };
    sideOf(dialler, acceptor.id).stream = stream;
    sideOf(acceptor, dialler.id).stream = stream;
    this.#announceLater(dialler, acceptor.id);
    this.#announceLater(acceptor, dialler.id);
  }

  #disconnect(a: NodeId, b: NodeId): void {
    const first = this.#endpoints.get(a);
    const second = this.#endpoints.get(b);
    if (first === undefined || second === undefined) return;
    const side = sideOf(first, b);
    if (side.stream === undefined) return;
    side.stream.open = false;
    side.stream = undefined;
    sideOf(second, a).stream = undefined;
    this.#announceLater(first, b);
    this.#announceLater(second, a);
    // Redials, as a dialler would after its backoff. A stranger's stream is accepted.
    this.#options.defer(() => this.#connectWanted(), { kind: "stream", from: a, to: b });
  }

  #announceLater(endpoint: Endpoint, peer: NodeId): void {
    this.#options.defer(() => this.#announce(endpoint, peer), { kind: "stream", from: peer, to: endpoint.id });
  }

  /** Fires `disconnected` and `connected` for changes since the last call. */
  #announce(endpoint: Endpoint, peer: NodeId): void {
    const side = sideOf(endpoint, peer);
    if (!this.#live(endpoint) || side.announced === side.stream) return;
    if (side.announced !== undefined) {
      side.announced = undefined;
      endpoint.events?.disconnected(peer);
    }
    if (side.stream === undefined || !this.#live(endpoint)) return;
    side.announced = side.stream;
    endpoint.events?.connected(peer);
  }

  #arrive(stream: Stream, from: NodeId, to: NodeId): void {
    const endpoint = this.#endpoints.get(to);
    const frame = stream.inFlight.get(to)?.shift();
    if (!stream.open || endpoint === undefined || frame === undefined) return;
    // The first frame may overtake the stream's `connected` event.
    this.#announce(endpoint, from);
    if (!stream.open) return;
    const { filter } = this.#options;
    const messages = filter === undefined ? frame.messages : filter(from, to, frame.messages);
    if (messages.length > 0) endpoint.events?.received(from, messages, frame.clock);
  }
}

function pairOf(a: NodeId, b: NodeId): string {
  return a < b ? `${a}-${b}` : `${b}-${a}`;
}

function sideOf(endpoint: Endpoint, peer: NodeId): Side {
  let side = endpoint.sides.get(peer);
  if (side === undefined) {
    side = { stream: undefined, announced: undefined };
    endpoint.sides.set(peer, side);
  }
  return side;
}

/** The part of a node that calls need. */
interface Called {
  readonly id: NodeId;
  readonly events: TransportEvents | undefined;
}

export interface MemoryCallsOptions {
  /** Calls back later at `to`. */
  readonly defer: (callback: () => void, from: NodeId, to: NodeId) => void;
  /** Decides on arrival whether a request or response gets through. */
  readonly reaches: (from: NodeId, to: NodeId) => boolean;
  readonly listener: (address: string) => Called | undefined;
  readonly timer: ((delayMs: number, callback: () => void) => () => void) | undefined;
}

/** A call that has reached its node and waits for the reply. */
interface Waiting {
  readonly caller: NodeId;
  readonly called: NodeId;
  readonly lost: () => void;
}

/** The calls in flight in an in-memory network. */
class MemoryCalls {
  readonly #options: MemoryCallsOptions;
  readonly #waiting = new Set<Waiting>();

  constructor(options: MemoryCallsOptions) {
    this.#options = options;
  }

  of(caller: NodeId): PeerCalls {
    return {
      changeMembers: (address, request, deadlineMs) =>
        this.#call<ChangeMembersReply>({ caller, address, deadlineMs }, (events, done) =>
          events.membersChangeRequested(request, done),
        ),
      describe: (address, deadlineMs) =>
        this.#call<Description>({ caller, address, deadlineMs }, (events, done) => done(events.describeRequested())),
    };
  }

  /** Fails the waiting calls between the nodes that `isCut` selects. */
  cut(isCut: (caller: NodeId, called: NodeId) => boolean): void {
    for (const { caller, called, lost } of [...this.#waiting]) if (isCut(caller, called)) lost();
  }

  #call<Reply>(
    { caller, address, deadlineMs }: { readonly caller: NodeId; readonly address: string; readonly deadlineMs: number },
    ask: (events: TransportEvents, done: (reply: Reply) => void) => void,
  ): Promise<Reply> {
    const { defer, reaches, listener, timer } = this.#options;
    const called = listener(address);
    return new Promise<Reply>((resolve, reject) => {
      const over = (): void => {
        cancelTimer?.();
        this.#waiting.delete(waiting);
      };
      const fail = (kind: PeerCallFailure["kind"], reason: string): void => {
        over();
        reject(new PeerCallFailure(kind, `${address} ${reason}`));
      };
      const cancelTimer = timer?.(deadlineMs, () => fail("unanswered", `did not respond within ${deadlineMs} ms`));
      const lost = (): void =>
        defer(() => fail("unanswered", "disconnected before it responded"), called?.id ?? caller, caller);
      const waiting: Waiting = { caller, called: called?.id ?? 0, lost };
      defer(
        () => {
          const events = called !== undefined && listener(address) === called ? called.events : undefined;
          if (events === undefined || called === undefined || !reaches(caller, called.id)) {
            return fail("unreachable", "cannot be reached");
          }
          this.#waiting.add(waiting);
          ask(events, (reply) =>
            defer(
              () => {
                if (!reaches(called.id, caller)) return lost();
                over();
                resolve(reply);
              },
              called.id,
              caller,
            ),
          );
        },
        caller,
        called?.id ?? caller,
      );
    });
  }
}

/** The part of a node that snapshot transfers need. */
interface Party {
  readonly id: NodeId;
  readonly peers: ReadonlySet<NodeId>;
  /** Undefined before it has started. */
  readonly events: TransportEvents | undefined;
}

export interface MemorySnapshotsOptions {
  /** Calls back later at `to`. */
  readonly defer: (callback: () => void, from: NodeId, to: NodeId) => void;
  /** Decides on arrival whether a step gets through. */
  readonly reaches: (from: NodeId, to: NodeId) => boolean;
  readonly listener: (id: NodeId) => Party | undefined;
  readonly timer: ((delayMs: number, callback: () => void) => () => void) | undefined;
}

interface Transfer {
  readonly sender: NodeId;
  readonly receiver: NodeId;
  readonly snapshot: MemorySnapshot;
}

export interface SnapshotRequest {
  readonly from: NodeId;
  readonly least: LogIndex;
  readonly sink: SnapshotSink;
}

/** The snapshot transfers in flight in an in-memory network. */
export class MemorySnapshots {
  readonly #options: MemorySnapshotsOptions;
  readonly #transfers = new Set<Transfer>();

  constructor(options: MemorySnapshotsOptions) {
    this.#options = options;
  }

  fetch(receiver: Party, { from, least, sink }: SnapshotRequest): SnapshotFetch {
    if (this.#options.listener(receiver.id) !== receiver) return { cancel: () => {} };
    const { defer, timer } = this.#options;
    const step = (callback: () => void, origin: NodeId, target: NodeId): void => {
      defer(
        () => (this.#options.reaches(origin, target) ? callback() : snapshot.cut("the connection was lost")),
        origin,
        target,
      );
    };
    const failure = (reason: string): Error => snapshotFailure(from, reason);
    const transfer = { sender: from, receiver: receiver.id };
    const snapshot: MemorySnapshot = new MemorySnapshot({
      sink,
      failure,
      request: (done) => {
        const events = this.#options.listener(from)?.events;
        if (!receiver.peers.has(from)) done({ refusal: "it is not a peer, so its address is unknown" });
        else if (events === undefined) snapshot.cut("it cannot be reached");
        else if (this.#servedBy(from) > SNAPSHOTS_SERVED_MAX) done({ refusal: TOO_MANY_SNAPSHOTS });
        else events.snapshotRequested(receiver.id, least, done);
      },
      toSource: (callback) => step(callback, receiver.id, from),
      toSink: (callback) => step(callback, from, receiver.id),
      noticed: (callback) => defer(callback, from, receiver.id),
      ...(timer === undefined ? {} : { awaiting: (tooLong: () => void) => timer(SNAPSHOT_IDLE_MS, tooLong) }),
      over: () => this.#transfers.delete(entry),
    });
    const entry: Transfer = { ...transfer, snapshot };
    this.#transfers.add(entry);
    return snapshot;
  }

  cut(isCut: (sender: NodeId, receiver: NodeId) => boolean): void {
    for (const { sender, receiver, snapshot } of [...this.#transfers]) {
      if (isCut(sender, receiver)) snapshot.cut("the connection was lost");
    }
  }

  /** Ends all transfers from and to a node. */
  gone(node: NodeId): void {
    for (const { sender, receiver, snapshot } of [...this.#transfers]) {
      if (receiver === node) snapshot.receiverGone();
      else if (sender === node) snapshot.cut("the node is gone");
    }
  }

  #servedBy(sender: NodeId): number {
    return [...this.#transfers].filter((transfer) => transfer.sender === sender && transfer.snapshot.isServed).length;
  }
}
