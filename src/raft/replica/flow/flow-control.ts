import type { LogIndex, NodeId } from "../../core/types.js";
import { MalformedFrame } from "../../transport/codec/bytes.js";
import { MessageJoiner } from "../../transport/codec/pieces.js";
import type {
  FlowMessage,
  PeerAddress,
  PeerMessage,
  Piece,
  Receipt,
  SnapshotFetch,
  SnapshotSink,
  SnapshotSource,
  Transport,
  TransportEvents,
} from "../../transport/transport.js";
import type { ReplicaOptions, ReplicaPorts } from "../options.js";
import { Outbox } from "./outbox.js";
import { PacedSnapshot } from "./paced-snapshot.js";

/**
 * Caps the measured duration of an event loop iteration. A longer one is a one-off stall, and doesn't predict the next.
 */
const TURN_MS_MAX = 250;

/** The flow control of one peer's stream, from its hello on. */
interface Stream {
  readonly outbox: Outbox;
  /** Reassembles large messages, which arrive in pieces. */
  readonly joiner: MessageJoiner;
  /** When either end last had a backlog, in monotonic ms. */
  congestedAt: number;
}

type FlowOptions = Pick<ReplicaOptions, "nodeId">;
type FlowPorts = Pick<ReplicaPorts, "transport" | "clock" | "timers" | "observer">;

/** Wraps the transport, and sends no faster than each link delivers: see README.md. */
export class FlowControl implements Transport {
  readonly #options: FlowOptions;
  readonly #ports: FlowPorts;
  readonly #wake: () => void;
  readonly #streams = new Map<NodeId, Stream>();
  /** The snapshots being sent, by receiver. A node fetches only one at a time. */
  readonly #snapshots = new Map<NodeId, PacedSnapshot>();
  #turnMs = 0;
  #isTimingTurn = false;

  /** @param wake requests a turn */
  constructor(options: FlowOptions, ports: FlowPorts, wake: () => void) {
    this.#options = options;
    this.#ports = ports;
    this.#wake = wake;
  }

  /** The caller passes each received message to `receive`. */
  start(events: TransportEvents): Promise<void> {
    return this.#ports.transport.start({
      ...events,
      disconnected: (peer) => {
        this.#close(peer);
        events.disconnected(peer);
      },
      // `least` is the lowest index that the snapshot must include.
      snapshotRequested: (from, least, done) =>
        events.snapshotRequested(from, least, (response) =>
          done("source" in response ? { source: this.#pace(from, response.source) } : response),
        ),
    });
  }

  setPeers(peers: readonly PeerAddress[]): void {
    this.#ports.transport.setPeers(peers);
  }

  send(to: NodeId, messages: readonly PeerMessage[]): void {
    const stream = this.#streams.get(to);
    if (stream === undefined) this.#ports.transport.send(to, messages);
    else stream.outbox.send(messages);
  }

  fetchSnapshot(from: NodeId, least: LogIndex, sink: SnapshotSink): SnapshotFetch {
    let offset = 0;
    return this.#ports.transport.fetchSnapshot(from, least, {
      chunk: (bytes, taken) => {
        offset += bytes.length;
        this.#sendReceipt(from, { offset, isForSnapshot: true });
        sink.chunk(bytes, taken);
      },
      ended: (failure) => sink.ended(failure),
    });
  }

  stop(): Promise<void> {
    this.silence();
    return this.#ports.transport.stop();
  }

  /** Drops everything that waits. */
  silence(): void {
    for (const peer of this.#streams.keys()) this.#close(peer);
  }

  /**
   * Called when this node doesn't lead. Appends left over from its time as leader would act as heartbeats, and keep the
   * peers from electing another.
   */
  dropAppends(): void {
    for (const { outbox } of this.#streams.values()) if (outbox.hasBacklog) outbox.dropAppends();
  }

  /** Whether messages to the peer wait for the link. A turn follows once they are sent. */
  hasBacklog(peer: NodeId): boolean {
    return this.#streams.get(peer)?.outbox.hasBacklog === true;
  }

  /** When messages were last seen waiting for the link in either direction, which explains a late response. */
  congestedAt(peer: NodeId, now: number): number | undefined {
    const stream = this.#streams.get(peer);
    if (stream?.outbox.hasBacklog === true) stream.congestedAt = now;
    return stream?.congestedAt;
  }

  /** @returns the message for the replica, which is this one or the one that it completes; undefined if there is none */
  receive(from: NodeId, message: PeerMessage, now: number): Exclude<PeerMessage, FlowMessage> | undefined {
    switch (message.type) {
      case "hello":
        this.#open(from);
        return message;
      case "piece":
        return this.#join(from, message);
      case "receiptRequest": {
        const stream = this.#streams.get(from);
        if (stream !== undefined && message.hasBacklog) stream.congestedAt = now;
        this.#sendReceipt(from, { offset: message.offset, isForSnapshot: false });
        return undefined;
      }
      case "receipt": {
        const sender = message.isForSnapshot ? this.#snapshots.get(from) : this.#streams.get(from)?.outbox;
        // Estimate how much of the round trip was spent in the two event loops: on each node, one iteration to read and
        // one to write.
        sender?.received(message.offset, now, 2 * (this.#timeTurn() + Math.min(message.turnMs, TURN_MS_MAX)));
        return undefined;
      }
      default:
        return message;
    }
  }

  #open(peer: NodeId): void {
    if (this.#streams.has(peer)) return;
    const { transport, clock, timers } = this.#ports;
    this.#streams.set(peer, {
      outbox: new Outbox({ clock, timers, send: (frame) => transport.send(peer, frame), drained: this.#wake }),
      joiner: new MessageJoiner({ from: peer, to: this.#options.nodeId }),
      congestedAt: Number.NEGATIVE_INFINITY,
    });
  }

  /** A backlog ends with its stream, because the next stream may lead to another process. */
  #close(peer: NodeId): void {
    this.#streams.get(peer)?.outbox.close();
    this.#streams.delete(peer);
  }

  #join(peer: NodeId, piece: Piece): ReturnType<MessageJoiner["take"]> {
    try {
      return this.#streams.get(peer)?.joiner.take(piece);
    } catch (error) {
      if (!(error instanceof MalformedFrame)) throw error;
      const details = { peer, reason: error.message };
      this.#ports.observer.notice("warn", `A malformed message from node ${peer} was dropped.`, details);
      return undefined;
    }
  }

  /** Wraps a snapshot so that it is only sent as fast as the peer's receipts arrive. */
  #pace(peer: NodeId, source: SnapshotSource): SnapshotSource {
    const { clock, timers } = this.#ports;
    const isCurrent = () => this.#snapshots.get(peer) === paced;
    const paced: PacedSnapshot = new PacedSnapshot(source, {
      clock,
      timers,
      getsReceipts: () => isCurrent() && this.#streams.has(peer),
      closed: () => {
        if (isCurrent()) this.#snapshots.delete(peer);
      },
    });
    this.#snapshots.set(peer, paced);
    return paced;
  }

  #sendReceipt(peer: NodeId, receipt: Pick<Receipt, "offset" | "isForSnapshot">): void {
    if (!this.#streams.has(peer)) return;
    this.#ports.transport.send(peer, [{ type: "receipt", ...receipt, turnMs: this.#timeTurn() }]);
  }

  /** Starts timing the next turn of the event loop. @returns the duration of the last one that was timed, in whole ms */
  #timeTurn(): number {
    if (this.#isTimingTurn) return this.#turnMs;
    const { clock, timers } = this.#ports;
    const startedAt = clock.monotonic();
    this.#isTimingTurn = true;
    const ended = () => {
      this.#isTimingTurn = false;
      this.#turnMs = Math.min(TURN_MS_MAX, Math.floor((clock.monotonic() - startedAt) / 2));
    };
    // `ended` runs after two iterations, the rest of this one and all of the next, so it halves the elapsed time.
    timers.afterInput(() => timers.afterInput(ended));
    return this.#turnMs;
  }
}
