import { type ClientDuplexStream, type Metadata, type ServiceError, status } from "@grpc/grpc-js";
import type { NodeId } from "../../core/types.js";
import { DIALLER_OPTIONS, identifyWithStore, identityOf, PEER_SERVICE } from "../protocol.js";
import type { PeerSecurity } from "./tls.js";

/** An attempt is abandoned after this long, because a new one gets through sooner than TCP's retries. */
const CONNECT_TIMEOUT_MS = 2_000;
/**
 * How many ALREADY_EXISTS rejections in a row aren't reported. A few are normal when both nodes dial at once, until the
 * peer's stream arrives here. More mean that another process is connected under this node's id.
 */
const SIMULTANEOUS_DIALS_MAX = 2;

/** A stream that this node opened, on its own channel. */
export interface OutboundCall {
  readonly call: ClientDuplexStream<Buffer, Buffer>;
  /** Ends the call and closes its connection. */
  readonly hangUp: () => void;
}

export interface PeerDiallerOptions {
  readonly self: NodeId;
  readonly storeId: string;
  readonly peer: NodeId;
  /** host:port; a name may begin to resolve later. */
  readonly address: string;
  readonly security: PeerSecurity;
  readonly backoff: Backoff;
  /** Checked before each retry. */
  readonly wanted: () => boolean;
  readonly connected: (outbound: OutboundCall) => void;
  /** Not called if both sides dialled and the peer rejects the stream because its own stream won. */
  readonly failed: (reason: string) => void;
}

/**
 * Opens streams to one peer. Each attempt gets its own channel, which bypasses gRPC's DNS cache and backoff. It dials
 * on request, and retries until it connects.
 */
export class PeerDialler {
  readonly #options: PeerDiallerOptions;
  #state: "idle" | "waiting" | "dialling" | "stopped" = "idle";
  #timer: NodeJS.Timeout | undefined;
  #abandon: (() => void) | undefined;
  /** Consecutive rejections because a stream already exists. */
  #rejections = 0;

  constructor(options: PeerDiallerOptions) {
    this.#options = options;
  }

  get address(): string {
    return this.#options.address;
  }

  /** Starts dialling unless an attempt is in progress. */
  dial(): void {
    if (this.#state === "idle") this.#attempt();
  }

  /** Starts dialling after the backoff unless an attempt is in progress. */
  dialLater(): void {
    if (this.#state !== "idle") return;
    this.#state = "waiting";
    this.#timer = setTimeout(() => {
      this.#state = "idle";
      if (this.#options.wanted()) this.#attempt();
    }, this.#options.backoff.nextDelayMs());
  }

  stop(): void {
    this.#state = "stopped";
    clearTimeout(this.#timer);
    this.#abandon?.();
  }

  #attempt(): void {
    this.#state = "dialling";
    const { self, storeId, peer, address, security } = this.#options;
    const client = security.open(address, DIALLER_OPTIONS, peer);
    const { path, requestSerialize, responseDeserialize } = PEER_SERVICE.exchange;
    const metadata = identifyWithStore(self, storeId);
    const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
    const hangUp = (): void => {
      call.cancel();
      client.close();
    };
    let isOver = false;
    const endAttempt = (): boolean => {
      if (isOver) return false;
      isOver = true;
      clearTimeout(this.#timer);
      this.#abandon = undefined;
      return true;
    };
    const giveUp = (): boolean => {
      if (!endAttempt()) return false;
      hangUp();
      if (this.#state === "stopped") return false;
      // While a cluster switches to TLS, a failure makes the next attempt try the other mode.
      security.tried(address, false);
      this.#state = "idle";
      // Retry even after ALREADY_EXISTS: the stream that the peer thinks it has may be dead.
      this.dialLater();
      return true;
    };
    const fail = (reason: string): void => {
      if (giveUp()) this.#options.failed(reason);
    };
    this.#abandon = () => fail("connection attempt cancelled");
    this.#timer = setTimeout(() => fail(`no response within ${CONNECT_TIMEOUT_MS} ms`), CONNECT_TIMEOUT_MS);
    // This only reports a call that fails to connect. After that, its PeerStream watches it.
    call.on("error", (error: ServiceError) => {
      security.failed(address, error.details, peer);
      const isSimultaneousDial = error.code === status.ALREADY_EXISTS && ++this.#rejections <= SIMULTANEOUS_DIALS_MAX;
      if (isSimultaneousDial) giveUp();
      else fail(error.message);
    });
    call.on("metadata", (metadata: Metadata) => {
      const wrong = this.#checkIdentity(metadata);
      if (wrong !== undefined) return fail(wrong);
      if (!endAttempt()) return;
      security.tried(address, true);
      this.#state = "idle";
      this.#rejections = 0;
      this.#options.connected({ call, hangUp });
    });
  }

  #checkIdentity(metadata: Metadata): string | undefined {
    const { address, peer } = this.#options;
    const responder = identityOf(metadata);
    return responder === peer ? undefined : `${address} identifies itself as node ${responder ?? "(no id)"}`;
  }
}

/** How long to wait before the next attempt: doubles each time, with jitter, up to a maximum. */
export class Backoff {
  readonly #minMs: number;
  readonly #maxMs: number;
  readonly #random: () => number;
  #attempts = 0;

  /** @param options.random uniform in [0, 1) */
  constructor(options: { readonly minMs: number; readonly maxMs: number; readonly random: () => number }) {
    this.#minMs = options.minMs;
    this.#maxMs = options.maxMs;
    this.#random = options.random;
  }

  /** Between half and all of the current delay, so that two nodes that failed together don't retry together. */
  nextDelayMs(): number {
    const stepMs = Math.min(this.#maxMs, this.#minMs * 2 ** this.#attempts);
    if (stepMs < this.#maxMs) this.#attempts += 1;
    return stepMs * (0.5 + this.#random() / 2);
  }

  reset(): void {
    this.#attempts = 0;
  }
}
