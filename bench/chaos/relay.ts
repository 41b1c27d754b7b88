import type { Socket } from "node:net";
import { SLOW_LINK_MS } from "./schedule.js";
import type { Wire } from "./wire.js";

/** Held data arrives late, as with TCP over a network that comes back. A cut resets old and new connections. */
export type LinkState = "open" | "held" | "slow" | "cut";

/** The link that a connection uses. It can change once `inspect` has learned who is calling. */
export interface Route {
  state(): LinkState;
  wire(): Wire;
  inspect?(data: Buffer): void;
}

type Content = Buffer | "end" | "reset";

/** The most that one connection has on its way, as with Linux's largest default send buffer. */
const WINDOW_BYTES = 4 * 1024 * 1024;

/** One direction of one connection. It reads only what the wire and the receiver accept, so the rest waits at the sender. */
export class Relay {
  readonly #source: Socket;
  readonly #sink: Socket;
  readonly #route: Route;
  readonly #openedAtMs = performance.now();
  readonly #inFlight: { readonly content: Content; readonly dueAtMs: number }[] = [];
  #inFlightBytes = 0;
  #unsent: Buffer | null = null;
  #hasEnded = false;
  #arrival: NodeJS.Timeout | undefined;
  #handshake: NodeJS.Timeout | undefined;

  constructor(source: Socket, sink: Socket, route: Route) {
    this.#source = source;
    this.#sink = sink;
    this.#route = route;
    const wake = () => this.wake();
    source.on("readable", wake).on("end", wake);
    source.on("error", () => this.#transmit("reset"));
    sink.on("drain", wake).on("close", () => {
      clearTimeout(this.#arrival);
      clearTimeout(this.#handshake);
    });
  }

  /** Forwards what the link's state allows. */
  wake(): void {
    this.#peek();
    if (this.#route.state() === "cut") {
      this.#source.destroy();
      this.#sink.destroy();
      return;
    }
    const wire = this.#route.wire();
    const handshakeMs = this.#openedAtMs + (wire.shape().roundTripMs ?? 0) - performance.now();
    clearTimeout(this.#handshake);
    if (handshakeMs > 0) this.#handshake = setTimeout(() => this.wake(), Math.ceil(handshakeMs));
    else wire.offer(this.#send);
  }

  #peek(): Buffer | null {
    if (this.#unsent === null) {
      this.#unsent = this.#source.read() as Buffer | null;
      if (this.#unsent !== null) this.#route.inspect?.(this.#unsent);
    }
    return this.#unsent;
  }

  readonly #send = (bytesMax: number): boolean => {
    const data = this.#peek();
    const state = this.#route.state();
    if (this.#hasEnded || this.#sink.destroyed || state === "held" || state === "cut") return false;
    if (this.#sink.writableNeedDrain || this.#inFlightBytes >= WINDOW_BYTES) return false;
    if (data === null) {
      if (this.#source.readableEnded) this.#transmit("end");
      return false;
    }
    this.#unsent = data.length > bytesMax ? data.subarray(bytesMax) : null;
    this.#transmit(data.subarray(0, bytesMax));
    return true;
  };

  #transmit(content: Content): void {
    const bytes = typeof content === "string" ? 0 : content.length;
    const dueAtMs = this.#route.wire().enqueue(bytes) + (this.#route.state() === "slow" ? SLOW_LINK_MS : 0);
    this.#hasEnded = typeof content === "string";
    this.#inFlightBytes += bytes;
    if (this.#inFlight.push({ content, dueAtMs }) === 1) this.#deliver();
  }

  #deliver(): void {
    for (let next = this.#inFlight[0]; next !== undefined && !this.#sink.destroyed; next = this.#inFlight[0]) {
      const { content, dueAtMs } = next;
      const waitMs = dueAtMs - performance.now();
      if (waitMs > 0) {
        this.#arrival = setTimeout(() => {
          this.#deliver();
          this.wake();
        }, Math.ceil(waitMs));
        return;
      }
      this.#inFlight.shift();
      if (content === "reset") this.#sink.destroy();
      else if (content === "end") this.#sink.end();
      else {
        this.#inFlightBytes -= content.length;
        this.#route.wire().bytes += content.length;
        this.#sink.write(content);
      }
    }
  }
}
