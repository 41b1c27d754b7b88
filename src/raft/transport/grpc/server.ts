import { createServer, type Server as TcpServer } from "node:net";
import { Server, ServerCredentials, type ServerDuplexStream, type ServerWritableStream, status } from "@grpc/grpc-js";
import { listenFailure } from "../../../lib/errors.js";
import type { ConnectionLimit } from "../../../lib/net/connection-limit.js";
import { http2ServersOf, IdleConnections } from "../../../lib/net/idle-connections.js";
import { errorText } from "../../../lib/thrown.js";
import { belongsToNode } from "../../../lib/tls/node-names.js";
import type { LogIndex, NodeId } from "../../core/types.js";
import { decodeFetch } from "../codec/frames.js";
import { identify, identityOf, LISTENER_OPTIONS, PEER_SERVICE, readStoreId } from "../protocol.js";
import type { AdminHandlers } from "./admin-handlers.js";
import type { StreamEnd } from "./stream.js";
import type { PeerSecurity } from "./tls.js";

export type InboundCall = ServerDuplexStream<Buffer, Buffer>;
export type SnapshotCall = ServerWritableStream<Buffer, Buffer>;

export interface PeerListenerEvents {
  /** Checks an identified node's request for a stream. @returns the status to reject it with, if any */
  readonly checkCaller: (from: NodeId, storeId: string) => StreamEnd | undefined;
  readonly accepted: (from: NodeId, call: InboundCall) => void;
  /** An identified node requests a snapshot that includes the entry at `least`. */
  readonly snapshotWanted: (from: NodeId, least: LogIndex, call: SnapshotCall) => void;
}

/** A graceful close needs the peer's acknowledgement. This limits the wait for it. */
const CLOSE_LIMIT_MS = 1000;

/** The peer port's gRPC server: streams, snapshot transfers and administrative calls. */
export class PeerListener {
  readonly #server = new Server(LISTENER_OPTIONS);
  readonly #security: PeerSecurity;
  readonly #limit: ConnectionLimit;
  #secured: SecuredPort | undefined;

  constructor(options: {
    /** This node. */
    readonly self: NodeId;
    readonly security: PeerSecurity;
    readonly events: PeerListenerEvents;
    readonly admin: AdminHandlers;
    readonly limit: ConnectionLimit;
  }) {
    const { self, security, events, admin } = options;
    this.#security = security;
    this.#limit = options.limit;
    this.#server.addService(PEER_SERVICE, {
      exchange: (call: InboundCall) => {
        const from = authenticate(self, call);
        if (typeof from !== "number") return endInbound(call, from);
        const rejection = events.checkCaller(from, readStoreId(call.metadata));
        if (rejection !== undefined) return endInbound(call, rejection);
        // Sending this node's id tells the caller that the stream is up.
        call.sendMetadata(identify(self));
        events.accepted(from, call);
      },
      fetchSnapshot: (call: SnapshotCall) => {
        const from = authenticate(self, call);
        if (typeof from !== "number") return endInbound(call, from);
        call.sendMetadata(identify(self));
        const least = readLeastIndex(call);
        if (typeof least !== "number") return endInbound(call, least);
        events.snapshotWanted(from, least, call);
      },
      changeMembers: admin.changeMembers,
      describe: admin.describe,
    });
  }

  /**
   * @param host an IPv6 address without brackets
   * @param port 0: any free one
   * @returns the port
   * @throws ListenFailure with a sentence that names the address
   */
  async listen(host: string, port: number): Promise<number> {
    const address = `${host.includes(":") ? `[${host}]` : host}:${port}`;
    const injector = this.#server.createConnectionInjector(ServerCredentials.createInsecure());
    // With TLS, our own TCP server does the handshake, and then hands the socket to gRPC.
    const secure = this.#security.port((socket) => injector.injectConnection(socket));
    if (secure === undefined) return this.#listenPlainly(address);
    const server = createServer((socket) => secure.take(socket));
    this.#limitConnections([server]);
    this.#secured = { server, end: () => secure.close() };
    return new Promise((resolve, reject) => {
      server.once("error", (error) => reject(listenFailure("the peer port", address, error)));
      server.listen({ host, port }, () => {
        const bound = server.address();
        resolve(typeof bound === "object" && bound !== null ? bound.port : port);
      });
    });
  }

  #listenPlainly(address: string): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#server.bindAsync(address, ServerCredentials.createInsecure(), (error, port) => {
        if (error !== null) return reject(listenFailure("the peer port", address, error));
        this.#limitConnections(http2ServersOf(this.#server));
        resolve(port);
      });
    });
  }

  #limitConnections(listeners: Iterable<TcpServer>): void {
    const idle = new IdleConnections(this.#server);
    for (const listener of listeners) {
      // This listener must run before gRPC's, because `idle` only counts the calls of an HTTP/2 session if it already
      // knows the session's socket.
      listener.prependListener("connection", (socket) => this.#limit.admits(socket, idle.follow(socket)));
    }
  }

  /**
   * Resolves when the port and its connections are closed. Connections to stopped or unreachable peers are left to
   * keepalive, because grpc-js never destroys a socket.
   */
  close(): Promise<void> {
    this.#secured?.server.close();
    this.#secured?.end();
    this.#limit.close();
    return new Promise((resolve, reject) => {
      const limit = setTimeout(resolve, CLOSE_LIMIT_MS);
      this.#server.tryShutdown((error) => {
        clearTimeout(limit);
        if (error === undefined) resolve();
        else reject(error);
      });
      this.#server.forceShutdown();
    });
  }
}

/** A TCP server that completes the TLS handshake before passing connections to gRPC. */
interface SecuredPort {
  readonly server: TcpServer;
  readonly end: () => void;
}

/** The calling node's id, or the status to reject it with. */
function authenticate(self: NodeId, call: InboundCall | SnapshotCall): NodeId | StreamEnd {
  const from = identityOf(call.metadata);
  if (from === undefined) {
    return { code: status.UNAUTHENTICATED, details: "folio-node-id must be the caller's node id, a positive integer" };
  }
  if (from === self) {
    return { code: status.INVALID_ARGUMENT, details: `folio-node-id is ${from}, which is this node's own id` };
  }
  // Undefined for a connection that was accepted without TLS.
  const certificate = call.getAuthContext().sslPeerCertificate;
  if (certificate !== undefined && !belongsToNode(certificate, from)) {
    const details = `folio-node-id is ${from}, but the certificate is not node ${from}'s`;
    return { code: status.UNAUTHENTICATED, details };
  }
  return from;
}

function readLeastIndex(call: SnapshotCall): LogIndex | StreamEnd {
  try {
    return decodeFetch(call.request);
  } catch (error) {
    const reason = errorText(error);
    return { code: status.INVALID_ARGUMENT, details: `malformed request: ${reason}` };
  }
}

/** Ends a call with a status, which grpc-js expects as an "error" event. */
export function endInbound(call: InboundCall | SnapshotCall, end: StreamEnd): void {
  call.emit("error", Object.assign(new Error(end.details), end));
}
