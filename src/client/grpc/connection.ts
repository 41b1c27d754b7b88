import { type ChannelCredentials, Client, connectivityState, type Metadata } from "@grpc/grpc-js";
import { FolioError } from "../error.js";
import { NodeDraws } from "./draw-stream.js";

/** Answers may hold 10 000 numbers of a long template. */
const ANSWER_BYTES_MAX = 64 * 1024 * 1024;

const OPTIONS = {
  // Only this client knows what may be repeated.
  "grpc.enable_retries": 0,
  "grpc.service_config_disable_resolution": 1,
  "grpc.max_receive_message_length": ANSWER_BYTES_MAX,
  "grpc.initial_reconnect_backoff_ms": 100,
  "grpc.max_reconnect_backoff_ms": 2000,
  "grpc.keepalive_time_ms": 30_000,
  "grpc.keepalive_timeout_ms": 5000,
};

export interface NodeConnectionOptions {
  /** host:port */
  readonly address: string;
  readonly credentials: ChannelCredentials;
  /** Of streams. */
  readonly metadata: () => Metadata;
  /** Called when the connection is replaced because nothing has arrived on it since the given time. */
  readonly onSilence?: (since: number) => void;
}

/**
 * The way to one address. Behind it may be several nodes, as behind a balancer: where the one that has this connection was
 * lost without a word, another connection finds the others.
 */
export class NodeConnection {
  readonly #options: NodeConnectionOptions;
  #channel: Client;
  #draws: NodeDraws;
  /** When an attempt had an answer, be it a refusal. */
  #heardAt = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(options: NodeConnectionOptions) {
    this.#options = options;
    this.#channel = new Client(options.address, options.credentials, OPTIONS);
    this.#draws = new NodeDraws(options.address, this.#channel, options.metadata);
  }

  get address(): string {
    return this.#options.address;
  }

  get channel(): Client {
    return this.#channel;
  }

  get draws(): NodeDraws {
    return this.#draws;
  }

  /**
   * Makes an attempt here. If its time is up without an answer, and no other call has had one meanwhile, the next is made
   * on a new connection; but not if there was none yet, which may only need more time than one attempt has.
   */
  async attempt<Result>(run: () => Promise<Result>): Promise<Result> {
    const began = performance.now();
    const channel = this.#channel;
    const wasConnected = this.#isConnected();
    try {
      const result = await run();
      this.#heardAt = performance.now();
      return result;
    } catch (error) {
      if (!(error instanceof FolioError) || error.isUnreached) throw error;
      if (!error.isUnanswered) this.#heardAt = performance.now();
      else if (wasConnected && channel === this.#channel && this.#heardAt < began) {
        this.#renew();
        this.#options.onSilence?.(began);
      }
      throw error;
    }
  }

  reconnectIfSilent(since: number): void {
    if (this.#heardAt < since && this.#isConnected()) this.#renew();
  }

  #isConnected(): boolean {
    return !this.#isClosed && this.#channel.getChannel().getConnectivityState(false) === connectivityState.READY;
  }

  /** Calls under way still get their answer. */
  close(): void {
    this.#isClosed = true;
    this.#draws.close();
    this.#channel.close();
  }

  #renew(): void {
    if (this.#isClosed) return;
    const { address, credentials, metadata } = this.#options;
    this.#channel.close();
    // Otherwise grpc-js would reuse the existing connection.
    this.#channel = new Client(address, credentials, { ...OPTIONS, "grpc.use_local_subchannel_pool": 1 });
    this.#draws = new NodeDraws(address, this.#channel, metadata);
  }
}
