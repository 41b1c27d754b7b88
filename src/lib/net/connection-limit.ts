import type { Server, Socket } from "node:net";
import type { Logger } from "pino";

/** A flood of connections must not flood the log. */
const LOG_INTERVAL_MS = 60_000;
/** Room beyond the limit for new connections that have not replaced an idle one yet, as during a TLS handshake. */
const NEWCOMERS_SHARE = 1 / 16;

export interface ConnectionLimitOptions {
  /** The server's name in the log, such as REST or gRPC. */
  readonly edge: string;
  readonly connectionsMax: number;
  readonly logger: Logger;
  /** Another process accepts the connections. It would keep handing over any that Node's own limit refuses. */
  readonly isHandedOver?: boolean | undefined;
  /** The minimum time between two log lines about dropped connections, ms; default one minute. */
  readonly logIntervalMs?: number;
}

/** Returns the `performance.now()` since which a connection has been idle; undefined while it has a request. */
export type IdleSince = () => number | undefined;

/**
 * Limits a server to `connectionsMax` connections over all its addresses. The longest-idle connection makes room for a
 * new one; if all are busy, the new one is closed. The log periodically says how many were closed.
 */
export class ConnectionLimit {
  readonly #options: ConnectionLimitOptions;
  readonly #open = new Map<Socket, IdleSince>();
  /** The connections dropped since the last log line. */
  #dropped = 0;
  /** Runs while the next log line is held back. */
  #logTimer: NodeJS.Timeout | undefined;

  constructor(options: ConnectionLimitOptions) {
    this.#options = options;
  }

  /** Also sets Node's own limit, which drops excess connections at one address before they cost anything. */
  watch(server: Server): void {
    const { isHandedOver, connectionsMax } = this.#options;
    if (isHandedOver !== true) server.maxConnections = connectionsMax + Math.ceil(connectionsMax * NEWCOMERS_SHARE);
    server.on("drop", () => this.#drop());
  }

  /** Must be called for every connection. @returns false if it exceeded the limit and was closed */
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

  /**
   * Searches for the longest-idle connection. This only runs at the limit, so requests pay nothing to keep an order.
   */
  #longestIdle(): Socket | undefined {
    let longest: Socket | undefined;
    let earliest = Number.POSITIVE_INFINITY;
    for (const [socket, idleSince] of this.#open) {
      const since = idleSince();
      if (since !== undefined && since < earliest) [longest, earliest] = [socket, since];
    }
    return longest;
  }

  /** Called when the server stops accepting connections. */
  close(): void {
    clearTimeout(this.#logTimer);
    this.#logDropped();
    clearTimeout(this.#logTimer);
  }

  #drop(): void {
    this.#dropped += 1;
    // The first drop is logged at once, later ones after the quiet interval.
    if (this.#logTimer === undefined) this.#logDropped();
  }

  #logDropped(): void {
    this.#logTimer = undefined;
    if (this.#dropped === 0) return;
    const { edge, connectionsMax, logger, logIntervalMs = LOG_INTERVAL_MS } = this.#options;
    logger.warn(
      { connections_max: connectionsMax, dropped: this.#dropped },
      `the ${edge} port has reached its connection limit: closing idle connections, or new ones if none is idle`,
    );
    this.#dropped = 0;
    this.#logTimer = setTimeout(() => this.#logDropped(), logIntervalMs);
    this.#logTimer.unref();
  }
}
