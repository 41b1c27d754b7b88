import type { Socket } from "node:net";
import { createServer, type SecureVersion, type Server, type TLSSocket, type TlsOptions } from "node:tls";
import type { CertificateSource } from "./certificate-watcher.js";
import type { Certificates } from "./certificates.js";

/** Connections that haven't finished the handshake by then are dropped. */
const HANDSHAKE_MS = 10_000;
/** The first byte of a TLS record that begins a handshake (RFC 8446 §5.1). No HTTP method begins with it. */
const HANDSHAKE = 0x16;

export interface SecurePortOptions {
  readonly certificates: CertificateSource;
  /** What is spoken within (ALPN): h2 or http/1.1. */
  readonly protocol: "h2" | "http/1.1";
  readonly minVersion: SecureVersion;
  /** Whether a secure connection may stay; undefined: no client certificate is requested. */
  readonly admits?: (socket: TLSSocket) => boolean;
  /** Connections without TLS are taken, too: as long as a cluster or its callers change over. */
  readonly isPlainTaken: boolean;
  /** Sent to a client that connects without the required TLS; default: nothing. */
  readonly plainAnswer?: string;
  readonly handshakeMs?: number;
}

/**
 * Makes connections secure that another server has taken, and hands them on. The servers behind it stay plain ones: so all
 * their limits and times hold with TLS as without, and a port can speak both.
 */
export class SecurePort {
  readonly #options: SecurePortOptions;
  readonly #handOn: (socket: Socket) => void;
  readonly #server: Server;
  /** Not handed on yet, by where they come from: Node does not tell whose connection has become secure. */
  readonly #waiting = new Map<string, Socket>();
  #isClosed = false;

  constructor(options: SecurePortOptions, handOn: (socket: Socket) => void) {
    this.#options = options;
    this.#handOn = handOn;
    const { certificates, admits, protocol, handshakeMs = HANDSHAKE_MS } = options;
    this.#server = createServer({
      ...this.#context(certificates.current),
      ALPNProtocols: [protocol],
      handshakeTimeout: handshakeMs,
      requestCert: admits !== undefined,
      rejectUnauthorized: admits !== undefined,
    });
    this.#server.on("secureConnection", (socket) => {
      this.#waiting.delete(originOf(socket));
      if (admits?.(socket) === false) socket.destroy();
      else this.#handOn(socket);
    });
    this.#server.on("tlsClientError", (_error, socket) => socket.destroy());
    // What is not passed again would fall back to Node's defaults.
    certificates.onChange((current) => this.#server.setSecureContext(this.#context(current)));
  }

  #context({ cert, key, ca }: Certificates): TlsOptions {
    const { minVersion, admits } = this.#options;
    return { cert, key, minVersion, ...(admits === undefined ? {} : { ca }) };
  }

  /** @param socket has just connected, and nothing has been read from it */
  take(socket: Socket): void {
    if (this.#isClosed) {
      socket.destroy();
      return;
    }
    const origin = originOf(socket);
    this.#waiting.set(origin, socket);
    const timer = setTimeout(() => socket.destroy(), this.#options.handshakeMs ?? HANDSHAKE_MS);
    const fail = () => socket.destroy();
    socket.on("error", fail);
    socket.once("close", () => {
      clearTimeout(timer);
      if (this.#waiting.get(origin) === socket) this.#waiting.delete(origin);
    });
    socket.once("data", (begin: Buffer) => {
      clearTimeout(timer);
      socket.pause();
      socket.unshift(begin);
      if (begin[0] === HANDSHAKE) {
        this.#server.emit("connection", socket);
      } else if (this.#options.isPlainTaken) {
        socket.off("error", fail);
        this.#waiting.delete(origin);
        this.#handOn(socket);
        // By the next tick, the server has attached its listeners.
        process.nextTick(() => socket.resume());
      } else {
        socket.end(this.#options.plainAnswer ?? "");
      }
    });
  }

  /** Drops connections still in their handshake, and any new ones: the server doesn't know them yet. */
  close(): void {
    this.#isClosed = true;
    for (const socket of this.#waiting.values()) socket.destroy();
  }
}

function originOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
