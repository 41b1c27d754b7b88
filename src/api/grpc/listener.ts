import { once } from "node:events";
import { createServer, type ListenOptions, type Server, type Socket } from "node:net";
import type { ConnectionCap } from "../../lib/net/connection-limit.js";
import { bindEverywhere, type Lookup } from "../../lib/net/listen-all.js";
import type { IdleConnections } from "./idle-connections.js";

/** A session that lives answers a ping every half minute (server-options.ts). */
const SILENT_MS_MAX = 120_000;

/**
 * Listens at every address of a host name and hands on who connects. grpc-js would listen by itself, but its `Server` has no
 * option that limits connections, and keeps the listening socket to itself; what it offers is to be given connections
 * (`createConnectionInjector`).
 */
export class Listener {
  readonly #servers: Server[] = [];
  /** With how much each had said when it was looked at last. */
  readonly #sockets = new Map<Socket, number>();
  readonly #sweep: NodeJS.Timeout;
  #closed: Promise<unknown> | undefined;
  readonly #take: (socket: Socket) => void;
  readonly #cap: ConnectionCap | undefined;
  readonly #idle: IdleConnections | undefined;
  readonly #lookup: Lookup | undefined;

  constructor(options: {
    readonly take: (socket: Socket) => void;
    /** undefined: there is no limit. */
    readonly cap: ConnectionCap | undefined;
    /** Without it no connection makes room for another. */
    readonly idle?: IdleConnections;
    /** undefined: as the system does it. */
    readonly lookup: Lookup | undefined;
    /** How long a connection may say nothing at all; default two minutes. */
    readonly silentMsMax?: number;
  }) {
    this.#take = options.take;
    this.#cap = options.cap;
    this.#idle = options.idle;
    this.#lookup = options.lookup;
    this.#sweep = setInterval(() => this.#breakSilent(), options.silentMsMax ?? SILENT_MS_MAX).unref();
  }

  /**
   * @param port 0: a free one
   * @returns the port
   * @throws the system's own error
   */
  listen(host: string, port: number): Promise<number> {
    return bindEverywhere({
      host,
      port,
      lookup: this.#lookup,
      bind: (address, wanted) => this.#listenAt({ host: address, port: wanted }),
    });
  }

  /** Takes no more connections. @returns when those that were taken have ended */
  refuse(): Promise<unknown> {
    this.#closed ??= Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
    return this.#closed;
  }

  /** At a socket in the file system. */
  async listenByFile(path: string): Promise<void> {
    await this.#listenAt({ path });
  }

  /**
   * Takes no more connections, and breaks those that are left after `limitMs`: one whose peer does not end its own half,
   * since it stands still or is gone, would stay for ever. Nothing else sees them once their sessions have ended.
   *
   * @returns when those that were taken have ended, too
   */
  async close(limitMs: number): Promise<void> {
    const closed = this.refuse();
    clearInterval(this.#sweep);
    const breaking = setTimeout(() => {
      for (const socket of this.#sockets.keys()) socket.destroy();
    }, limitMs);
    await closed;
    clearTimeout(breaking);
    this.#cap?.close();
  }

  /**
   * grpc-js ends the session of a peer that stands still or has gone, and then looks at it no more; its connection may stay for
   * ever, and count against the connection limit.
   */
  #breakSilent(): void {
    for (const [socket, bytesRead] of this.#sockets) {
      if (socket.bytesRead === bytesRead) socket.destroy();
      else this.#sockets.set(socket, socket.bytesRead);
    }
  }

  async #listenAt(place: ListenOptions): Promise<number> {
    const server = createServer((socket) => {
      if (this.#cap?.admits(socket, this.#idle?.follow(socket)) === false) return;
      // A new connection may stay silent until the second check from now.
      this.#sockets.set(socket, -1);
      socket.once("close", () => this.#sockets.delete(socket));
      this.#take(socket);
    });
    this.#cap?.watch(server);
    server.listen(place);
    await once(server, "listening");
    this.#servers.push(server);
    const bound = server.address();
    return typeof bound === "object" && bound !== null ? bound.port : 0;
  }
}
