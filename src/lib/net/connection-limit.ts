import type { Server, Socket } from "node:net";
import type { Logger } from "pino";

/** A flood of connections must not flood the log. */
const SAY_EVERY_MS = 60_000;
/** Room beyond the limit for new connections that have not replaced an idle one yet, as during a TLS handshake. */
const NEWCOMERS_SHARE = 1 / 16;

export interface ConnectionCapOptions {
  /** What connects there, for the log: REST or gRPC. */
  readonly edge: string;
  readonly connectionsMax: number;
  readonly logger: Logger;
  /** Another process accepts the connections. It would keep handing over any that Node's own limit refuses. */
  readonly isHandedOver?: boolean | undefined;
  /** How long the log says nothing more of what is dropped, ms; default one minute. */
  readonly sayEveryMs?: number;
}

/** Since when a connection has had no call, by `performance.now()`; undefined while it has one. */
export type IdleSince = () => number | undefined;

/**
 * Keeps an edge at `connectionsMax` connections over all its addresses. The connection that was idle for longest makes room
 * for a new one; if all are busy, the new one is closed. The log says now and then how many were closed.
 */
export class ConnectionCap {
  readonly #options: ConnectionCapOptions;
  readonly #open = new Map<Socket, IdleSince>();
  /** Since the last log line. */
  #dropped = 0;
  /** While the log says nothing more of them. */
  #silence: NodeJS.Timeout | undefined;

  constructor(options: ConnectionCapOptions) {
    this.#options = options;
  }

  /** Node drops what exceeds the limit at one address by itself, before it costs anything. */
  watch(server: Server): void {
    const { isHandedOver, connectionsMax } = this.#options;
    if (isHandedOver !== true) server.maxConnections = connectionsMax + Math.ceil(connectionsMax * NEWCOMERS_SHARE);
    server.on("drop", () => this.#drop());
  }

  /** To be asked about every connection. @returns false: it was one too many, and is gone */
  admits(socket: Socket, idleSince: IdleSince = () => undefined): boolean {
    if (this.#open.size >= this.#options.connectionsMax) {
      const closed = this.#longestIdle() ?? socket;
      this.#open.delete(closed);
      closed.destroy();
      this.#drop();
      if (closed === socket) return false;
    }
    this.#open.set(socket, idleSince);
    socket.once("close", () => this.#open.delete(socket));
    return true;
  }

  /** Searched only at the limit, so that calls pay nothing for keeping an order. */
  #longestIdle(): Socket | undefined {
    let longest: Socket | undefined;
    let earliest = Number.POSITIVE_INFINITY;
    for (const [socket, idleSince] of this.#open) {
      const since = idleSince();
      if (since !== undefined && since < earliest) [longest, earliest] = [socket, since];
    }
    return longest;
  }

  /** No connection comes any more. */
  close(): void {
    clearTimeout(this.#silence);
    this.#logRest();
    clearTimeout(this.#silence);
  }

  #drop(): void {
    this.#dropped += 1;
    // The first drop is logged at once, later ones after the quiet interval.
    if (this.#silence === undefined) this.#logRest();
  }

  #logRest(): void {
    this.#silence = undefined;
    if (this.#dropped === 0) return;
    const { edge, connectionsMax, logger, sayEveryMs = SAY_EVERY_MS } = this.#options;
    logger.warn(
      { connections_max: connectionsMax, dropped: this.#dropped },
      `the ${edge} port has all the connections it may: idle ones are closed, or else new ones`,
    );
    this.#dropped = 0;
    this.#silence = setTimeout(() => this.#logRest(), sayEveryMs);
    this.#silence.unref();
  }
}
