import type { Socket } from "node:net";
import { promisify } from "node:util";
import { type Server, ServerCredentials, type ServerOptions } from "@grpc/grpc-js";
import type { Logger } from "pino";
import { listenFailure } from "../../../lib/errors.js";
import { type ConnectionBudget, ConnectionLimit } from "../../../lib/net/connection-limit.js";
import { http2ServersOf, IdleConnections } from "../../../lib/net/idle-connections.js";
import type { Lookup } from "../../../lib/net/listen-all.js";
import { TlsAcceptor } from "../../../lib/tls/tls-acceptor.js";
import type { CallerSecurity } from "../../../lib/tls/tls-server.js";
import { paceCalls } from "./call-pacing.js";
import { Listener } from "./listener.js";
import { dropEndlessTimeout } from "./timeout-header.js";

const MEBIBYTE = 1024 * 1024;
const SECOND_MS = 1000;
const MINUTE_MS = 60 * SECOND_MS;

/** The limits of the internal port that worker processes call. The workers enforce the rest of `serverOptions`. */
export const innerOptions = {
  // The largest reasonable request has a few texts of some hundred characters.
  "grpc.max_receive_message_length": MEBIBYTE,
  // Enough for a batch of 10 000 numbers with a long template.
  "grpc.max_send_message_length": 64 * MEBIBYTE,
  // Per-call statistics that Folio doesn't use.
  "grpc.enable_channelz": 0,
} satisfies ServerOptions;

/** The limits of the public gRPC port. */
export const serverOptions: ServerOptions = {
  ...innerOptions,
  "grpc.max_concurrent_streams": 1024,
  // Detects clients that vanished without closing.
  "grpc.keepalive_time_ms": 30 * SECOND_MS,
  "grpc.keepalive_timeout_ms": 10 * SECOND_MS,
  "grpc.keepalive_permit_without_calls": 1,
  // Clients reconnect now and then, so that they rebalance after a node returns.
  "grpc.max_connection_age_ms": 60 * MINUTE_MS,
  "grpc.max_connection_age_grace_ms": MINUTE_MS,
  "grpc.max_connection_idle_ms": 15 * MINUTE_MS,
};

export interface GrpcPortOptions {
  readonly logger: Logger;
  /** How long `drain` waits for calls in flight. Default: 5000. */
  readonly drainMs?: number;
  /** The connection limit; undefined: none. */
  readonly connectionsMax?: number;
  /** The total connection limit, which this port shares with the node's other ports. */
  readonly budget?: ConnectionBudget;
  /** Another process accepts the connections and hands them over. */
  readonly isHandedOver?: boolean;
  /** Undefined: callers connect without TLS. */
  readonly tls?: CallerSecurity | undefined;
  /** Resolves host names. Default: the system's resolver. */
  readonly lookup?: Lookup;
  /** Called when clients should move to another node: draw streams must finish gracefully. */
  readonly leaves?: () => void;
  /** Called when open-ended streams must end. */
  readonly ends?: () => void;
}

/** A public gRPC port. */
export interface GrpcServer {
  /**
   * @param port 0: a free one
   * @returns the port
   * @throws Error whose message names the address and why it cannot be listened on
   */
  listen(host: string, port: number): Promise<number>;
  listenOnUnixSocket(path: string): Promise<void>;
  /** Sends clients to other nodes: accepts no more connections or calls. Calls in flight continue. */
  disconnectClients(): void;
  /**
   * Reports NOT_SERVING, accepts no more connections or calls, and waits for calls in flight. Cancels them after
   * `drainMs`.
   */
  drain(): Promise<void>;
  /** Ends every connection at once. Not needed after `drain`, and harmless. */
  close(): void;
}

const DRAIN_MS = 5000;
/** The maximum delay of a timer. */
const NEVER_MS = 2 ** 31 - 1;

/** @param server has its services, and isn't listening yet */
export function openGrpcPort(server: Server, options: GrpcPortOptions): GrpcServer {
  const { connectionsMax, budget, logger, isHandedOver, ends } = options;
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  for (const http2 of http2ServersOf(server)) {
    paceCalls(http2);
    http2.prependListener("stream", (_stream, headers) => dropEndlessTimeout(headers));
  }
  // `edge` is this port's name in the connection limit's log lines.
  const limits = { edge: "gRPC", budget, logger, isHandedOver };
  const cap = connectionsMax === undefined ? undefined : new ConnectionLimit({ ...limits, connectionsMax });
  const serve = (socket: Socket) => injector.injectConnection(socket);
  const secure = options.tls && new TlsAcceptor({ ...options.tls, protocol: "h2", minVersion: "TLSv1.2" }, serve);
  const take = secure === undefined ? serve : (socket: Socket) => secure.take(socket);
  const listener = new Listener({
    onConnection: take,
    limit: cap,
    idle: new IdleConnections(server),
    lookup: options.lookup,
  });
  /**
   * Closes each connection once its calls have ended, or destroys it after `limitMs`. grpc-js can't be relied on for
   * that: a client can keep a reflection stream open forever, and with channelz off, forceShutdown in grpc-js 1.14.7
   * closes nothing.
   * @returns when the last connection has closed
   */
  const end = async (limitMs: number): Promise<void> => {
    ends?.();
    // Drain the HTTP/2 sessions before closing the sockets, so that clients learn why their calls end.
    injector.drain(limitMs);
    secure?.close();
    await listener.close(limitMs);
  };
  return {
    listen: async (host, port) => {
      const bound = await listener.listen(host, port).catch((error: Error) => {
        throw listenFailure("gRPC", host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`, error);
      });
      return bound;
    },
    listenOnUnixSocket: async (path) => {
      await listener.listenOnUnixSocket(path);
    },
    disconnectClients: () => {
      void listener.stopAccepting();
      injector.drain(NEVER_MS);
      options.leaves?.();
    },
    drain: async () => {
      // `tryShutdown` accepts no more calls, and finishes when the last connection has closed.
      await Promise.all([end(options.drainMs ?? DRAIN_MS), promisify(server.tryShutdown).call(server)]);
    },
    close: () => {
      void end(0);
      server.forceShutdown();
    },
  };
}
