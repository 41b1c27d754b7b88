import { type ClientDuplexStream, type ServerDuplexStream, status } from "@grpc/grpc-js";
import { errorText } from "../../../lib/thrown.js";
import { decodeFrame, encodeFrames } from "../codec/frames.js";
import type { StreamEnds } from "../codec/messages.js";
import { FRAME_LIMIT_BYTES } from "../protocol.js";
import { MESSAGE_LIMIT_BYTES, type PeerMessage, type TransportCounters } from "../transport.js";

/**
 * Queued frames are joined into one write of at most this size. Joining copies them, so larger ones are written alone.
 */
const JOIN_LIMIT_BYTES = 256 * 1024;
/**
 * A write normally includes one paced frame (`isPaced`). It includes one more for each multiple of this time that the
 * previous write took, so that slow writes don't cap the rate that flow control can reach.
 */
const PACED_FRAME_MS = 16;

interface WaitingFrame {
  readonly bytes: Buffer;
  /** Flow control (raft/replica/flow) chose this frame's size to suit the link's speed, and waits for its receipt. */
  readonly isPaced: boolean;
}

export type FrameCall = ClientDuplexStream<Buffer, Buffer> | ServerDuplexStream<Buffer, Buffer>;

/** Why a stream ended. The other side receives it as a gRPC status. */
export interface StreamEnd {
  readonly code: status;
  readonly details: string;
}

export interface PeerStreamEvents {
  readonly received: (messages: readonly PeerMessage[], clock: number) => void;
  /** The last event. `close` doesn't cause it. */
  readonly ended: (end: StreamEnd) => void;
  /** A message was dropped that is larger than any frame may be: sending it again will not help. */
  readonly oversize: (bytes: number) => void;
}

export interface PeerStreamOptions {
  /** The ids of the two nodes, which decoding adds to each Raft message. */
  readonly ends: StreamEnds;
  readonly call: FrameCall;
  /** Ends the call so that the other side learns of it. */
  readonly endCall: (end: StreamEnd) => void;
  readonly events: PeerStreamEvents;
  readonly counters: TransportCounters;
  /** Milliseconds since the epoch. */
  readonly wall: () => number;
  /** Unsent bytes beyond which frames are dropped. */
  readonly bufferLimitBytes: number;
}

/** One live gRPC stream between this node and a peer, whichever side opened it. */
export class PeerStream {
  readonly #options: PeerStreamOptions;
  /** Encoded frames behind the write in flight. */
  readonly #waiting: WaitingFrame[] = [];
  #unsentBytes = 0;
  #writing = false;
  #isClosed = false;
  #sentSinceTick = false;
  #silentTicks = 0;

  constructor(options: PeerStreamOptions) {
    this.#options = options;
    const { call } = options;
    call.on("error", (error: Error) => this.#end(error.message));
    call.on("end", () => this.#end("the peer ended the stream"));
    call.on("close", () => this.#end("the stream was closed"));
    call.on("cancelled", () => this.#end("the peer stopped or the connection was lost"));
  }

  /** Begins to read; nothing is received before. */
  begin(): void {
    this.#options.call.on("data", (bytes: Buffer) => this.#read(bytes));
  }

  /**
   * Whole ticks since anything arrived. Ticks are counted, not timed, so that a stall of this process isn't mistaken
   * for silence.
   */
  get silentTicks(): number {
    return this.#silentTicks;
  }

  send(messages: readonly PeerMessage[]): void {
    if (messages.length === 0) return;
    const isPaced = messages.at(-1)?.type === "receiptRequest";
    for (const frame of encodeFrames(messages, this.#options.wall(), FRAME_LIMIT_BYTES)) this.#push(frame, isPaced);
  }

  /** Called once per interval: sends a keepalive frame if the stream was idle, and counts silence. */
  tick(): void {
    this.#silentTicks += 1;
    if (!this.#sentSinceTick)
      for (const frame of encodeFrames([], this.#options.wall(), FRAME_LIMIT_BYTES)) this.#push(frame);
    this.#sentSinceTick = false;
  }

  /** Ends the stream from this side; no event follows. */
  close(end: StreamEnd): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#waiting.length = 0;
    this.#options.endCall(end);
  }

  #push(frame: Buffer, isPaced = false): void {
    const { bufferLimitBytes, counters } = this.#options;
    const size = frame.byteLength;
    if (size > MESSAGE_LIMIT_BYTES) this.#options.events.oversize(size);
    if (this.#isClosed || size > MESSAGE_LIMIT_BYTES || this.#unsentBytes + size > bufferLimitBytes) {
      counters.framesDropped += 1;
      return;
    }
    this.#unsentBytes += size;
    this.#sentSinceTick = true;
    this.#waiting.push({ bytes: frame, isPaced });
    if (this.#writing) return;
    // Other frames sent in this turn join this write.
    this.#writing = true;
    queueMicrotask(() => this.#writeNext());
  }

  /**
   * Keeps one write in flight, because grpc-js would spend an event loop turn on each queued one. Frames that
   * accumulate meanwhile are joined into the next write. A paced frame normally ends its write: the receiver only gets
   * a write once all of it has arrived, so joining more would delay the frame's receipt. See PACED_FRAME_MS for the
   * exception.
   * @param lastWriteMs how long the previous write took
   */
  #writeNext(lastWriteMs = 0): void {
    const first = this.#waiting[0];
    this.#writing = first !== undefined;
    if (first === undefined || this.#isClosed) return;
    let count = 1;
    let pacedLeft = 1 + Math.floor(lastWriteMs / PACED_FRAME_MS);
    let size = first.bytes.byteLength;
    for (let next = this.#waiting[count]; next !== undefined; next = this.#waiting[count]) {
      if (size + next.bytes.byteLength > JOIN_LIMIT_BYTES) break;
      if (this.#waiting[count - 1]?.isPaced === true && --pacedLeft === 0) break;
      size += next.bytes.byteLength;
      count += 1;
    }
    const frames = this.#waiting.splice(0, count).map((frame) => frame.bytes);
    const bytes = count === 1 ? first.bytes : Buffer.concat(frames, size);
    this.#options.counters.framesSent += 1;
    this.#options.counters.bytesSent += size;
    const startedAt = performance.now();
    this.#options.call.write(bytes, (error: Error | null | undefined) => {
      this.#unsentBytes -= size;
      // A failed write also ends the call, whose handlers report the error.
      if (!error) this.#writeNext(performance.now() - startedAt);
    });
  }

  #read(bytes: Buffer): void {
    if (this.#isClosed) return;
    const { counters, ends, events } = this.#options;
    this.#silentTicks = 0;
    counters.framesReceived += 1;
    counters.bytesReceived += bytes.byteLength;
    const frame = this.#decode(bytes, ends);
    if (frame === undefined) return;
    counters.messagesUnknown += frame.unknownCount;
    if (frame.messages.length > 0) events.received(frame.messages, frame.clock);
  }

  /** A malformed frame ends its stream, never the node. */
  #decode(bytes: Buffer, ends: StreamEnds): ReturnType<typeof decodeFrame> | undefined {
    try {
      return decodeFrame(bytes, ends);
    } catch (error) {
      const details = `malformed frame: ${errorText(error)}`;
      this.#options.counters.streamsMalformed += 1;
      this.#end(details, status.INVALID_ARGUMENT);
      return undefined;
    }
  }

  /** Ends the stream because of an error or the peer, and closes this side's half and its connection. */
  #end(details: string, code = status.CANCELLED): void {
    if (this.#isClosed) return;
    const end = { code, details };
    this.close(end);
    this.#options.events.ended(end);
  }
}
