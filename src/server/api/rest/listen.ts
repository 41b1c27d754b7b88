import { once } from "node:events";
import { createServer, Server, type Socket } from "node:net";
import { type ConnectionLimit, connectionKey } from "../../../lib/net/connection-limit.js";
import { type Lookup, listenAll } from "../../../lib/net/listen-all.js";
import { BEFORE_HANDSHAKE, type CallerSecurity, secureServer } from "../../../lib/tls/tls-server.js";
import type { RestApp } from "./types.js";

/**
 * Adds `listenAt` to the app. fastify's `listen` binds only one address of a host name, except for localhost, where it
 * creates extra servers that the connection limit and the shutdown wouldn't see. So this binds the other addresses
 * itself and hands their connections to fastify's server.
 * @param cap undefined: no connection limit
 * @param lookup undefined: the system's resolver
 */
export function listenEverywhere(app: RestApp, cap: ConnectionLimit | undefined, lookup: Lookup | undefined): void {
  const extraServers: Server[] = [];
  const closed: Promise<unknown>[] = [];
  if (cap !== undefined) limitConnections(app, cap);
  const bind = async (address: string, port: number): Promise<number> => {
    if (!app.server.listening) {
      await app.listen({ host: address, port });
      return boundPort(app.server);
    }
    // The same socket options as an HTTP server's.
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      app.server.emit("connection", socket);
    });
    cap?.watch(server);
    server.listen({ host: address, port });
    await once(server, "listening");
    extraServers.push(server);
    return boundPort(server);
  };
  app.decorate("listenAt", (host, port) => listenAll({ host, port, lookup, bind }));
  app.addHook("preClose", (done) => {
    // Wait one turn of the event loop, so that pending connections are accepted first. The kernel resets any that are
    // still in the listen backlog.
    setImmediate(() => {
      closed.push(...extraServers.map((server) => new Promise((resolve) => server.close(resolve))));
      // Close only the listener. http.Server's close also ends idle connections, so it comes later.
      Reflect.apply(Server.prototype.close, app.server, []);
      done();
    });
  });
  // fastify's server doesn't wait for the connections of the other listeners.
  app.addHook("onClose", async () => {
    await Promise.all(closed);
    cap?.close();
  });
}

/**
 * Applies the connection limit. A connection counts from the moment it is accepted. During its TLS handshake it is
 * considered idle, so the limit may evict it.
 */
function limitConnections(app: RestApp, cap: ConnectionLimit): void {
  const handshakes = new Map<string, { secured?: Socket }>();
  cap.watch(app.server);
  app.server.on(BEFORE_HANDSHAKE, (socket: Socket) => {
    const [key, acceptedAt] = [connectionKey(socket), performance.now()];
    const handshake: { secured?: Socket } = {};
    handshakes.set(key, handshake);
    socket.once("close", () => {
      if (handshakes.get(key) === handshake) handshakes.delete(key);
    });
    cap.admits(socket, () => (handshake.secured === undefined ? acceptedAt : app.idleSince(handshake.secured)));
  });
  app.server.on("connection", (socket) => {
    // Reading a socket's addresses takes system calls, which a port without TLS can skip.
    const handshake = handshakes.size === 0 ? undefined : handshakes.get(connectionKey(socket));
    if (handshake === undefined) cap.admits(socket, () => app.idleSince(socket));
    else handshake.secured = socket;
  });
}

function boundPort(server: Server): number {
  const bound = server.address();
  if (bound === null || typeof bound === "string") throw new Error("the server is not listening on a TCP port");
  return bound.port;
}

/** Enables TLS, if it is configured. Call it before the app listens. */
export function enableTls(app: RestApp, tls: CallerSecurity | undefined): void {
  if (tls === undefined) return;
  const secure = secureServer(app.server, tls);
  app.addHook("preClose", async () => secure.close());
}
