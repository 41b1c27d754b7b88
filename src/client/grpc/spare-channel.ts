import { type Client, connectivityState } from "@grpc/grpc-js";
import { closeChannel } from "./close-channel.js";

/** How long a channel may take to connect before a spare is opened. Each spare gets twice as long, for slow links. */
const CONNECT_FIRST_MS = 3000;
const CONNECT_MAX_MS = 30_000;

/** Captured at load time, so that a test's fake timers don't stop them. */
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
  /** The current spare, if there is one. */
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
      if (!this.#owner.isConnected() && this.#owner.isUsedSince(since)) this.#open();
      else this.cancel();
    }, this.#connectMs).unref();
  }

  /** Closes the spare, and resets the time limit. */
  cancel(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#discard();
    this.#connectMs = CONNECT_FIRST_MS;
  }

  #discard(): void {
    if (this.#channel !== undefined) closeChannel(this.#channel);
    this.#channel = undefined;
  }

  #open(): void {
    this.#discard();
    const channel = this.#owner.open();
    this.#channel = channel;
    this.#connectMs = Math.min(2 * this.#connectMs, CONNECT_MAX_MS);
    this.openLater();
    connect(channel, () => {
      if (channel !== this.#channel) return;
      if (!this.#owner.isConnected()) {
        this.#channel = undefined;
        this.#owner.replaceWith(channel);
      }
      this.cancel();
    });
  }
}

/**
 * Dials until the channel connects or is closed. `waitForReady` can't be used: it asks the channel to connect after
 * every change of state, also after `close()`, and grpc-js then reopens it.
 */
function connect(client: Client, onConnected: () => void): void {
  const channel = client.getChannel();
  const check = () => {
    const state = channel.getConnectivityState(false);
    if (state === connectivityState.READY) onConnected();
    else if (state !== connectivityState.SHUTDOWN) channel.watchConnectivityState(state, Infinity, check);
  };
  channel.getConnectivityState(true);
  check();
}
