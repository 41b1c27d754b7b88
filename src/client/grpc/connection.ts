import { type ChannelOptions, Client, connectivityState } from "@grpc/grpc-js";
import { FolioError } from "../error.js";
import { closeChannel, destroyAbandonedDials } from "./close-channel.js";
import { DrawRouter, type DrawRouterOptions } from "./draw-stream.js";
import { SpareChannel } from "./spare-channel.js";
import type { ChannelSecurity } from "./tls.js";

/** A response may hold 10 000 numbers of a long template. */
const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;

const OPTIONS = {
  // Only this client knows which calls are safe to retry.
  "grpc.enable_retries": 0,
  "grpc.service_config_disable_resolution": 1,
  "grpc.max_receive_message_length": RESPONSE_BYTES_MAX,
  "grpc.initial_reconnect_backoff_ms": 100,
  // With gRPC's jitter of a fifth, a restarted node is dialled within 250 ms.
  "grpc.max_reconnect_backoff_ms": 200,
  // A name is only looked up again after a connection fails. By default, a node that moved would be found after 30 s.
  "grpc.dns_min_time_between_resolutions_ms": 500,
  "grpc.keepalive_time_ms": 30_000,
  "grpc.keepalive_timeout_ms": 5000,
};

/** Without this, grpc-js would give a new channel the old one's socket. */
const OWN_SOCKET = { "grpc.use_local_subchannel_pool": 1 };

export interface NodeConnectionOptions extends DrawRouterOptions, ChannelSecurity {
  /** Called when the connection is replaced because nothing has arrived on it since the given time. */
  readonly onSilence?: (since: number) => void;
}

/**
 * The connection to one address. If it goes silent or doesn't connect, it is replaced: the address may be a load
 * balancer or a DNS name with several nodes behind it, and a new connection may reach one that works.
 */
export class NodeConnection {
  readonly draws: DrawRouter;
  readonly #options: NodeConnectionOptions;
  #channel: Client;
  /** When an attempt last got a response, including a rejection. */
  #heardAt = Number.NEGATIVE_INFINITY;
  #attemptsRunning = 0;
  /** When the latest attempt began. */
  #usedAt = Number.NEGATIVE_INFINITY;
  #isClosed = false;
  readonly #spare = new SpareChannel({
    isConnected: () => this.#isConnected(),
    isUsedSince: (time) => this.#attemptsRunning > 0 || this.#usedAt >= time,
    open: () => this.#openUnshared(),
    replaceWith: (channel) => this.#replaceWith(channel),
  });

  constructor(options: NodeConnectionOptions) {
    this.#options = options;
    this.#channel = this.#open();
    this.draws = new DrawRouter(this, options);
  }

  get address(): string {
    return this.#options.address;
  }

  get channel(): Client {
    return this.#channel;
  }

  /**
   * Runs an attempt. If it times out and no other call got a response meanwhile, the connection is replaced. One that
   * is still being set up is kept until a spare has connected: it may only need more time than one attempt has.
   * @param run is called again, with the time that has passed, if a spare took over before anything was sent
   */
  async attempt<Result>(run: (connectingMs: number) => Promise<Result>): Promise<Result> {
    const channel = this.#channel;
    const wasConnected = this.#isConnected();
    if (wasConnected) this.#spare.cancel();
    else if (!this.#isClosed) this.#spare.openLater();
    const began = performance.now();
    this.#usedAt = began;
    this.#attemptsRunning += 1;
    try {
      const result = await run(0).catch((error: unknown) => {
        const isUnsent = error instanceof FolioError && error.isUnreached;
        if (!isUnsent || channel === this.#channel || !this.#isConnected()) throw error;
        return run(performance.now() - began);
      });
      this.#heardAt = performance.now();
      return result;
    } catch (error) {
      if (!(error instanceof FolioError) || error.isUnreached) throw error;
      if (!error.isUnanswered) this.#heardAt = performance.now();
      else if (wasConnected && channel === this.#channel && this.#heardAt < began) {
        this.reconnect();
        this.#options.onSilence?.(began);
      }
      throw error;
    } finally {
      this.#attemptsRunning -= 1;
    }
  }

  reconnectIfSilent(since: number): void {
    if (this.#heardAt < since && this.#isConnected()) this.reconnect();
  }

  #isConnected(): boolean {
    return !this.#isClosed && this.#channel.getChannel().getConnectivityState(false) === connectivityState.READY;
  }

  /** Calls in flight still get their response. */
  close(): void {
    this.#isClosed = true;
    this.#spare.cancel();
    this.draws.endStream();
    closeChannel(this.#channel);
  }

  reconnect(): void {
    if (!this.#isClosed) this.#replaceWith(this.#openUnshared());
  }

  /** Calls that were waiting for the old channel to connect fail as NOT_EXECUTED, and `attempt` repeats them. */
  #replaceWith(channel: Client): void {
    this.draws.endStream();
    closeChannel(this.#channel);
    this.#channel = channel;
  }

  #openUnshared(): Client {
    const channel = this.#open(OWN_SOCKET);
    destroyAbandonedDials(channel);
    return channel;
  }

  #open(extra: ChannelOptions = {}): Client {
    const { address, credentials, channelOptions } = this.#options;
    return new Client(address, credentials, { ...OPTIONS, ...channelOptions, ...extra });
  }
}
