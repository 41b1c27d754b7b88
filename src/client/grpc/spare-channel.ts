import type { Client } from "@grpc/grpc-js";

/** How long a channel may take to connect before a spare is opened. Each spare gets twice as long, for slow links. */
const CONNECT_FIRST_MS = 3000;
const CONNECT_MAX_MS = 30_000;

/** Captured at load time, so that a test's fake timers don't stop it. */
const { setTimeout, clearTimeout } = globalThis;

/** The connection whose channel a spare may replace. */
interface Owner {
  isConnected(): boolean;
  /** Whether an attempt is running, or has begun since the given time. */
  isUsedSince(time: number): boolean;
  /** Opens a channel that shares no socket with another. */
  open(): Client;
  replaceWith(channel: Client): void;
}

/**
 * Dials an address again while its channel doesn't connect. grpc-js has no connect timeout: it would wait for ever
 * for a frozen node, and for two minutes for an address that drops packets.
 *
 * The channel is only replaced once the spare has connected. Until then it may still connect over a slow link. And
 * after it has failed, it rejects calls at once so that they try another node, while a new channel would hold them.
 */
export class SpareChannel {
  readonly #owner: Owner;
  readonly #startTimer: typeof setTimeout;
  #channel: Client | undefined;
  #timer: NodeJS.Timeout | undefined;
  #connectMs = CONNECT_FIRST_MS;

  constructor(owner: Owner, startTimer = setTimeout) {
    this.#owner = owner;
    this.#startTimer = startTimer;
  }

  /** Opens a spare unless the owner connects in time. Does nothing if that time is already running. */
  openLater(): void {
    if (this.#timer !== undefined) return;
    const since = performance.now();
    this.#timer = this.#startTimer(() => {
      this.#timer = undefined;
      if (this.#owner.isConnected()) this.cancel();
      else if (this.#owner.isUsedSince(since)) this.#open();
    }, this.#connectMs).unref();
  }

  /** Closes the spare, and resets the time limit. */
  cancel(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#channel?.close();
    this.#channel = undefined;
    this.#connectMs = CONNECT_FIRST_MS;
  }

  #open(): void {
    this.#channel?.close();
    const channel = this.#owner.open();
    this.#channel = channel;
    this.#connectMs = Math.min(2 * this.#connectMs, CONNECT_MAX_MS);
    this.openLater();
    channel.waitForReady(Number.POSITIVE_INFINITY, (error) => {
      // Without a deadline, this only fails if the spare was closed.
      if (error !== undefined || channel !== this.#channel) return;
      if (!this.#owner.isConnected()) {
        this.#channel = undefined;
        this.#owner.replaceWith(channel);
      }
      this.cancel();
    });
  }
}
