import { createServer, type Server as TcpServer } from "node:net";
import { Server, ServerCredentials, type ServerDuplexStream, type ServerWritableStream, status } from "@grpc/grpc-js";
import { listenFailure } from "../../../lib/errors.js";
import { isNodes } from "../../../lib/tls/node-names.js";
import type { LogIndex, NodeId } from "../../core/types.js";
import { decodeFetch } from "../codec/frames.js";
import { identify, identityOf, LISTENER_OPTIONS, PEER_SERVICE } from "../protocol.js";
import type { PeerQuestions } from "./admin-handlers.js";
import type { StreamEnd } from "./stream.js";
import type { PeerSecurity } from "./tls.js";

export type InboundCall = ServerDuplexStream<Buffer, Buffer>;
export type SnapshotCall = ServerWritableStream<Buffer, Buffer>;

export interface PeerListenerEvents {
  /** A node that said who it is wants a stream; an answer refuses it. */
  readonly refuse: (from: NodeId) => StreamEnd | undefined;
  readonly accepted: (from: NodeId, call: InboundCall) => void;
  /** A node that said who it is wants a snapshot that reaches at least there. */
  readonly snapshotWanted: (from: NodeId, least: LogIndex, call: SnapshotCall) => void;
}

/** A graceful close needs the peer's acknowledgement. This limits the wait for it. */
const CLOSE_LIMIT_MS = 1000;

/** Takes what other nodes open: streams, transfers of snapshots, and questions. */
export class PeerListener {
  readonly #server = new Server(LISTENER_OPTIONS);
  readonly #security: PeerSecurity;
  #secured: SecuredPort | undefined;

  constructor(options: {
    /** This node. */
    readonly self: NodeId;
    readonly security: PeerSecurity;
    readonly events: PeerListenerEvents;
    readonly questions: PeerQuestions;
  }) {
    const { self, security, events, questions } = options;
    this.#security = security;
    this.#server.addService(PEER_SERVICE, {
      exchange: (call: InboundCall) => {
        const from = callerOf(self, call);
        if (typeof from !== "number") return endInbound(call, from);
        const refusal = events.refuse(from);
        if (refusal !== undefined) return endInbound(call, refusal);
        // Answering at once with our own name is what tells the caller that the stream is up.
        call.sendMetadata(identify(self));
        events.accepted(from, call);
      },
      fetchSnapshot: (call: SnapshotCall) => {
        const from = callerOf(self, call);
        if (typeof from !== "number") return endInbound(call, from);
        call.sendMetadata(identify(self));
        const least = leastOf(call);
        if (typeof least !== "number") return endInbound(call, least);
        events.snapshotWanted(from, least, call);
      },
      changeMembers: questions.changeMembers,
      describe: questions.describe,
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
    const secure = this.#security.port((socket) => injector.injectConnection(socket));
    if (secure === undefined) return this.#listenPlainly(address);
    const server = createServer((socket) => secure.take(socket));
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
        if (error === null) resolve(port);
        else reject(listenFailure("the peer port", address, error));
      });
    });
  }

  /**
   * Resolves when the port is closed and every connection is gone, but those whose other side is stopped or cut off:
   * grpc-js destroys no socket, so keepalive has to end them.
   */
  close(): Promise<void> {
    this.#secured?.server.close();
    this.#secured?.end();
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

/** Connections that come to it become secure before gRPC has them. */
interface SecuredPort {
  readonly server: TcpServer;
  readonly end: () => void;
}

/** The node that calls, or why it is not heard. */
function callerOf(self: NodeId, call: InboundCall | SnapshotCall): NodeId | StreamEnd {
  const from = identityOf(call.metadata);
  if (from === undefined) {
    return { code: status.UNAUTHENTICATED, details: "folio-node-id must say who is calling, as a positive integer" };
  }
  if (from === self) {
    return { code: status.INVALID_ARGUMENT, details: `folio-node-id is ${from}, which is this node itself` };
  }
  // Undefined where the connection is a plain one, and was let in as such.
  const certificate = call.getAuthContext().sslPeerCertificate;
  if (certificate !== undefined && !isNodes(certificate, from)) {
    const details = `folio-node-id is ${from}, but the certificate is not node ${from}'s`;
    return { code: status.UNAUTHENTICATED, details };
  }
  return from;
}

function leastOf(call: SnapshotCall): LogIndex | StreamEnd {
  try {
    return decodeFetch(call.request);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    return { code: status.INVALID_ARGUMENT, details: `malformed request: ${reason}` };
  }
}

/** The way of grpc-js to end a call with a status. */
export function endInbound(call: InboundCall | SnapshotCall, end: StreamEnd): void {
  call.emit("error", Object.assign(new Error(end.details), end));
}
