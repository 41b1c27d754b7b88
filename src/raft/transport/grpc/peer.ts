import { status } from "@grpc/grpc-js";
import { explain } from "../../causes.js";
import type { NodeId } from "../../core/types.js";
import { STREAM_REPLACED } from "../protocol.js";
import type { PeerMessage, TransportCounters, TransportEvents } from "../transport.js";
import { describeConnectionError } from "./connection-errors.js";
import { Backoff, type OutboundCall, PeerDialler } from "./dialer.js";
import { type FrameCall, PeerStream, type StreamEnd } from "./stream.js";
import type { PeerSecurity } from "./tls.js";

const BACKOFF_MIN_MS = 50;
const BACKOFF_MAX_MS = 2_000;
/** A stream that lived this long was healthy, so the backoff is reset. */
const HEALTHY_AFTER_MS = 1_000;
/**
 * After this many ticks (calls of `tick`) without receiving anything, a new stream is dialled while the old one stays
 * open.
 */
const SILENT_TICKS_MAX = 4;
/**
 * After this many ticks without a stream, the node with the lower id dials too. The other may not know this node yet,
 * or may have its old address.
 */
const DIAL_DELAY_TICKS = 4;
/**
 * The wait before the first stream is shorter: this node has just started, so peers that couldn't reach it may have a
 * long backoff by now.
 */
const FIRST_DIAL_DELAY_TICKS = 1;
const BUFFER_LIMIT_BYTES = 32 * 1024 * 1024;

/** Logs a message for the operator. */
export type Notice = (level: "info" | "warn", message: string, details: Readonly<Record<string, unknown>>) => void;

export interface PeerLinkOptions {
  readonly self: NodeId;
  readonly storeId: string;
  readonly peer: NodeId;
  readonly security: PeerSecurity;
  readonly wall: () => number;
  readonly random: () => number;
  readonly notice: Notice;
  readonly counters: TransportCounters;
  /** Undefined once the transport has stopped. */
  readonly events: () => TransportEvents | undefined;
  /** Called when the peer or an error has ended the stream, but not when this node closes it. */
  readonly ended: (link: PeerLink) => void;
}

/** The link to one other node: its stream, its dialler, or both. */
export class PeerLink {
  readonly #options: PeerLinkOptions;
  readonly #backoff: Backoff;
  /** Whether `setPeers` names this node. Otherwise it is a stranger that dialled in. */
  known = false;
  #stream: PeerStream | undefined;
  /** This node opened the stream. */
  #isOutbound = false;
  #ticksWithoutStream = 0;
  #dialDelayTicks = FIRST_DIAL_DELAY_TICKS;
  /** The stream that `connected` was called for. */
  #announced: PeerStream | undefined;
  #dialler: PeerDialler | undefined;
  #openedAtMs = 0;
  readonly #duplicates = new DuplicateIdDetector();
  /** Why the last dial failed. Each reason is logged once, until it changes. */
  #lastFailure: string | undefined;

  constructor(options: PeerLinkOptions) {
    this.#options = options;
    this.#backoff = new Backoff({ minMs: BACKOFF_MIN_MS, maxMs: BACKOFF_MAX_MS, random: options.random });
  }

  get peer(): NodeId {
    return this.#options.peer;
  }

  get connected(): boolean {
    return this.#stream !== undefined;
  }

  /** Whether this node opened the current stream, and the peer isn't silent on it. */
  get holdsOwnStream(): boolean {
    return this.#isOutbound && this.isHealthy;
  }

  /** Whether there is a stream, and the peer isn't silent on it. */
  get isHealthy(): boolean {
    return this.#stream !== undefined && this.#stream.silentTicks < SILENT_TICKS_MAX;
  }

  /**
   * Whether this node leaves dialling to the peer. The node with the higher id dials, and the other only after a wait.
   */
  get #yields(): boolean {
    return this.#options.self < this.#options.peer;
  }

  /** The address to dial the peer at, from now on. A stream that was dialled at another address is closed. */
  dialAt(address: string): void {
    if (this.#dialler?.address === address) return;
    if (this.#dialler !== undefined) {
      this.#dialler.stop();
      if (this.#isOutbound) this.#closeStream({ code: status.CANCELLED, details: "the peer's address changed" });
    }
    const { self, storeId, peer, security } = this.#options;
    this.#dialler = new PeerDialler({
      self,
      storeId,
      peer,
      security,
      address,
      backoff: this.#backoff,
      wanted: () => this.#shouldDial,
      connected: (outbound) => this.#dialled(outbound),
      failed: (reason) => this.#onFailure(address, reason),
    });
  }

  /** Dials if it is this node's turn and there is no healthy stream. */
  dial(): void {
    if (this.#shouldDial) this.#dialler?.dial();
  }

  /** Accepts a stream that the peer opened. It replaces any older one, which the peer must have abandoned. */
  accept(call: FrameCall, endCall: (end: StreamEnd) => void): void {
    const isReplacing = this.isHealthy && !this.#isOutbound;
    if (isReplacing && this.#duplicates.replaced(performance.now() - this.#openedAtMs))
      this.#reportDuplicate(this.peer, "here");
    this.#isOutbound = false;
    this.#open(call, endCall);
  }

  #dialled({ call, hangUp }: OutboundCall): void {
    // Both sides dialled at once. Both keep the stream of the node with the higher id.
    if (this.#yields && this.isHealthy && !this.#isOutbound) {
      hangUp();
      return;
    }
    this.#isOutbound = true;
    this.#open(call, hangUp);
  }

  #open(call: FrameCall, endCall: (end: StreamEnd) => void): void {
    const { self, peer, wall, counters, events, notice } = this.#options;
    const previous = this.#stream;
    const stream = new PeerStream({
      ends: { from: peer, to: self },
      call,
      endCall,
      counters,
      wall,
      bufferLimitBytes: BUFFER_LIMIT_BYTES,
      events: {
        received: (messages, clock) => events()?.received(peer, messages, clock),
        ended: (end) => this.#onEnded(end),
        oversize: (bytes) => notice("warn", `a message to node ${peer} is too large to be sent`, { peer, bytes }),
      },
    });
    this.#stream = stream;
    this.#dialDelayTicks = DIAL_DELAY_TICKS;
    this.#openedAtMs = performance.now();
    this.#lastFailure = undefined;
    counters.streamsOpened += 1;
    previous?.close({ code: status.ABORTED, details: STREAM_REPLACED });
    queueMicrotask(() => this.#announce());
  }

  /** Sends on the stream that `connected` announced: a reply is only valid on the stream of its request. */
  send(messages: readonly PeerMessage[]): void {
    if (this.#stream === undefined || this.#stream !== this.#announced) this.#options.counters.framesDropped += 1;
    else this.#stream.send(messages);
  }

  tick(): void {
    this.#stream?.tick();
    this.#ticksWithoutStream = this.#stream === undefined ? this.#ticksWithoutStream + 1 : 0;
    this.dial();
  }

  /** Ends the stream and redials immediately. */
  hangUp(end: StreamEnd): void {
    this.#closeStream(end);
    this.#ticksWithoutStream = this.#dialDelayTicks;
    this.dial();
  }

  close(end: StreamEnd): void {
    this.#dialler?.stop();
    this.#dialler = undefined;
    this.#closeStream(end);
  }

  get #shouldDial(): boolean {
    if (this.#stream === undefined) return !this.#yields || this.#ticksWithoutStream >= this.#dialDelayTicks;
    return !this.isHealthy && (!this.#yields || this.#isOutbound);
  }

  #closeStream(end: StreamEnd): void {
    const stream = this.#stream;
    this.#stream = undefined;
    stream?.close(end);
    queueMicrotask(() => this.#announce());
  }

  #onEnded(end: StreamEnd): void {
    const { peer, notice, ended } = this.#options;
    this.#stream = undefined;
    const livedMs = performance.now() - this.#openedAtMs;
    if (end.details.endsWith(STREAM_REPLACED) && this.#duplicates.replaced(livedMs))
      this.#reportDuplicate(this.#options.self, `at node ${peer}`);
    const level = end.code === status.INVALID_ARGUMENT ? "warn" : "info";
    notice(level, `the stream to node ${peer} ended`, { peer, reason: end.details });
    if (livedMs >= HEALTHY_AFTER_MS) this.#backoff.reset();
    this.#dialler?.dialLater();
    ended(this);
    queueMicrotask(() => this.#announce());
  }

  /**
   * Fires `disconnected` and `connected` for changes since the last call. It never runs inside a call of the transport,
   * or inside grpc-js, which would swallow a listener's exceptions. Reading starts here, so that `connected` precedes
   * the first frame.
   */
  #announce(): void {
    const { peer, events } = this.#options;
    if (this.#announced === this.#stream) return;
    if (this.#announced !== undefined) {
      this.#announced = undefined;
      events()?.disconnected(peer);
    }
    const stream = this.#stream;
    if (stream === undefined) return;
    this.#announced = stream;
    events()?.connected(peer);
    stream.begin();
  }

  #reportDuplicate(id: NodeId, where: string): void {
    const message = explain("duplicateProcesses", { nodeId: id, where });
    this.#options.notice("warn", message, { peer: this.peer });
  }

  #onFailure(address: string, reason: string): void {
    const { peer, notice } = this.#options;
    // gRPC ends some reasons with the time of day.
    const withoutTime = reason.replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, "");
    if (this.#lastFailure === withoutTime) return;
    this.#lastFailure = withoutTime;
    notice("warn", `node ${peer} cannot be reached at ${address}; retrying`, {
      peer,
      reason: describeConnectionError(reason),
    });
  }
}

/** The replacements in a row that indicate a duplicate. One or two are normal when both sides dial. */
const REPLACEMENTS_MAX = 3;
/** A stream that lasted this long shows that only one process uses the id. */
const UNDISPUTED_MS = 10_000;

/** Detects two processes with the same node id, which keep replacing each other's stream. */
class DuplicateIdDetector {
  #inARow = 0;

  /**
   * Records that a stream was replaced by one that another process opened.
   * @returns true once per conflict, when it should be reported
   */
  replaced(afterMs: number): boolean {
    this.#inARow = afterMs < UNDISPUTED_MS ? this.#inARow + 1 : 1;
    return this.#inARow === REPLACEMENTS_MAX;
  }
}
