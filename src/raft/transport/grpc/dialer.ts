import { type ClientDuplexStream, type Metadata, type ServiceError, status } from "@grpc/grpc-js";
import type { NodeId } from "../../core/types.js";
import { DIALLER_OPTIONS, identify, identityOf, PEER_SERVICE } from "../protocol.js";
import type { Backoff } from "./backoff.js";
import type { PeerSecurity } from "./tls.js";

/** An attempt that has not come up by then is given up: a new one gets through sooner than TCP's retries. */
const CONNECT_TIMEOUT_MS = 2_000;
/**
 * If both sides dialled, the peer's stream arrives within this many refusals. More mean that another process uses this node's
 * id.
 */
const REFUSALS_IN_PASSING_MAX = 2;

/** A stream that this node opened, and the channel that carries nothing else. */
export interface OutboundCall {
  readonly call: ClientDuplexStream<Buffer, Buffer>;
  /** Ends the call and closes its connection. */
  readonly hangUp: () => void;
}

export interface PeerDiallerOptions {
  readonly self: NodeId;
  readonly peer: NodeId;
  /** host:port; a name may begin to resolve later. */
  readonly address: string;
  readonly security: PeerSecurity;
  readonly backoff: Backoff;
  /** Asked before each attempt that follows a failure. */
  readonly wanted: () => boolean;
  readonly connected: (outbound: OutboundCall) => void;
  /** Not called where the peer refuses because its own call has come through: both dialled, and that stream stays. */
  readonly failed: (reason: string) => void;
}

/**
 * Opens streams to one peer. Every attempt has a channel of its own, so that gRPC's caches of names and its own backoff
 * stay out of the way. It dials on request, and retries until it connects.
 */
export class PeerDialler {
  readonly #options: PeerDiallerOptions;
  #state: "idle" | "waiting" | "dialling" | "stopped" = "idle";
  #timer: NodeJS.Timeout | undefined;
  #abandon: (() => void) | undefined;
  /** In a row, because a stream between the two is up. */
  #refusals = 0;

  constructor(options: PeerDiallerOptions) {
    this.#options = options;
  }

  get address(): string {
    return this.#options.address;
  }

  /** Begins to dial, if it does not already. */
  dial(): void {
    if (this.#state === "idle") this.#attempt();
  }

  /** Begins to dial once the backoff has passed, if it does not already. */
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
    const { self, peer, address, security } = this.#options;
    const client = security.open(address, DIALLER_OPTIONS, peer);
    const { path, requestSerialize, responseDeserialize } = PEER_SERVICE.exchange;
    const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, identify(self));
    const hangUp = (): void => {
      call.cancel();
      client.close();
    };
    let settled = false;
    const settle = (): boolean => {
      if (settled) return false;
      settled = true;
      clearTimeout(this.#timer);
      this.#abandon = undefined;
      return true;
    };
    const giveUp = (): boolean => {
      if (!settle()) return false;
      hangUp();
      if (this.#state === "stopped") return false;
      security.tried(address, false);
      this.#state = "idle";
      // Retry in any case: the stream that the peer believes in may be gone.
      this.dialLater();
      return true;
    };
    const fail = (reason: string): void => {
      if (giveUp()) this.#options.failed(reason);
    };
    this.#abandon = () => fail("given up");
    this.#timer = setTimeout(() => fail(`no answer within ${CONNECT_TIMEOUT_MS} ms`), CONNECT_TIMEOUT_MS);
    // A call that ends early says why in its error; one that lives on is watched by its stream.
    call.on("error", (error: ServiceError) => {
      const isInPassing = error.code === status.ALREADY_EXISTS && ++this.#refusals <= REFUSALS_IN_PASSING_MAX;
      if (isInPassing) giveUp();
      else fail(error.message);
    });
    call.on("metadata", (metadata: Metadata) => {
      const wrong = this.#wrongAnswer(metadata);
      if (wrong !== undefined) return fail(wrong);
      if (!settle()) return;
      security.tried(address, true);
      this.#state = "idle";
      this.#refusals = 0;
      this.#options.connected({ call, hangUp });
    });
  }

  #wrongAnswer(metadata: Metadata): string | undefined {
    const { address, peer } = this.#options;
    const answerer = identityOf(metadata);
    return answerer === peer ? undefined : `${address} answers as node ${answerer ?? "without a name"}`;
  }
}
