import { once } from "node:events";
import { createServer, type ListenOptions, type Server, type Socket } from "node:net";
import type { ConnectionLimit } from "../../../lib/net/connection-limit.js";
import type { IdleConnections } from "../../../lib/net/idle-connections.js";
import { type Lookup, listenAll } from "../../../lib/net/listen-all.js";

/**
 * A connection that sends nothing for this long is dead, since a live one answers a ping every 30 seconds (server.ts).
 */
const SILENT_MS_MAX = 120_000;

interface ListenerOptions {
  readonly onConnection: (socket: Socket) => void;
  /** undefined: no connection limit. */
  readonly limit: ConnectionLimit | undefined;
  /** Lets the limit evict idle connections for new ones. */
  readonly idle?: IdleConnections;
  /** Resolves host names; undefined: the system's resolver. */
  readonly lookup: Lookup | undefined;
  /** A connection that sends nothing is closed after one to two times this long. Default: two minutes. */
  readonly silentMsMax?: number;
}

/**
 * Listens on every address of a host name and passes each connection to grpc-js (`createConnectionInjector`). grpc-js
 * could listen by itself, but it can't limit connections and doesn't expose its listening socket.
 */
export class Listener {
  readonly #servers: Server[] = [];
  /** Each socket's `bytesRead` at the last sweep. */
  readonly #sockets = new Map<Socket, number>();
  readonly #sweep: NodeJS.Timeout;
  #closed: Promise<unknown> | undefined;
  readonly #options: ListenerOptions;

  constructor(options: ListenerOptions) {
    this.#options = options;
    this.#sweep = setInterval(() => this.#destroySilent(), options.silentMsMax ?? SILENT_MS_MAX).unref();
  }

  /**
   * @param port 0: a free one
   * @returns the port
   * @throws the system's own error
   */
  listen(host: string, port: number): Promise<number> {
    const bind = (address: string, wanted: number) => this.#listenAt({ host: address, port: wanted });
    return listenAll({ host, port, lookup: this.#options.lookup, bind });
  }

  /** Stops accepting connections. @returns when the existing ones have closed */
  stopAccepting(): Promise<unknown> {
    this.#closed ??= Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
    return this.#closed;
  }

  async listenOnUnixSocket(path: string): Promise<void> {
    await this.#listenAt({ path });
  }

  /**
   * Stops accepting connections, and destroys those that are left after `limitMs`. A peer that is frozen or gone never
   * closes its half, and nothing else tracks a socket once its session has ended.
   * @returns when all connections have closed
   */
  async close(limitMs: number): Promise<void> {
    const closed = this.stopAccepting();
    clearInterval(this.#sweep);
    const timeout = setTimeout(() => {
      for (const socket of this.#sockets.keys()) socket.destroy();
    }, limitMs);
    await closed;
    clearTimeout(timeout);
    this.#options.limit?.close();
  }

  /**
   * Destroys the sockets that have received nothing since the last sweep. grpc-js ends the session of a frozen or
   * vanished peer but leaves its socket open, which would count against the connection limit forever.
   */
  #destroySilent(): void {
    for (const [socket, bytesRead] of this.#sockets) {
      if (socket.bytesRead === bytesRead) socket.destroy();
      else this.#sockets.set(socket, socket.bytesRead);
    }
  }

  async #listenAt(address: ListenOptions): Promise<number> {
    const server = createServer((socket) => {
      // `follow` tracks when the connection is idle, so that the limit can evict it. The limit closes what it rejects.
      if (this.#options.limit?.admits(socket, this.#options.idle?.follow(socket)) === false) return;
      // -1 never equals `bytesRead`, so a new connection survives the next sweep even if it has sent nothing.
      this.#sockets.set(socket, -1);
      socket.once("close", () => this.#sockets.delete(socket));
      this.#options.onConnection(socket);
    });
    this.#options.limit?.watch(server);
    server.listen(address);
    await once(server, "listening");
    this.#servers.push(server);
    const bound = server.address();
    return typeof bound === "object" && bound !== null ? bound.port : 0;
  }
}
