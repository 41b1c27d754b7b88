import { once } from "node:events";
import { createServer, Server } from "node:net";
import type { ConnectionCap } from "../../lib/net/connection-limit.js";
import { bindEverywhere, type Lookup } from "../../lib/net/listen-all.js";
import type { RestApp } from "./types.js";

/**
 * Gives the app `listenAt`. fastify's own `listen` takes one address of a name, or, for localhost alone, makes a server of
 * its own for each further one: nothing here would see those, neither the limit of connections nor closing. So further
 * addresses are listened at here, and what comes to them is handed to the one server.
 *
 * @param cap undefined: there is no limit
 * @param lookup undefined: as the system does it
 */
export function listenEverywhere(app: RestApp, cap: ConnectionCap | undefined, lookup: Lookup | undefined): void {
  const further: Server[] = [];
  const closed: Promise<unknown>[] = [];
  cap?.watch(app.server);
  app.server.on("connection", (socket) => cap?.admits(socket, () => app.idleSince(socket)));
  const bind = async (address: string, port: number): Promise<number> => {
    if (!app.server.listening) {
      await app.listen({ host: address, port });
      return portOf(app.server);
    }
    // As an HTTP server takes its own.
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      app.server.emit("connection", socket);
    });
    cap?.watch(server);
    server.listen({ host: address, port });
    await once(server, "listening");
    further.push(server);
    return portOf(server);
  };
  app.decorate("listenAt", (host, port) => bindEverywhere({ host, port, lookup, bind }));
  app.addHook("preClose", (done) => {
    // Close right after pending connections were accepted: the system resets any still in its backlog.
    setImmediate(() => {
      closed.push(...further.map((server) => new Promise((resolve) => server.close(resolve))));
      // Only the listener: that of HTTP would end idle connections as well, and comes later.
      Reflect.apply(Server.prototype.close, app.server, []);
      done();
    });
  });
  // The app's own server does not count what came to the others.
  app.addHook("onClose", async () => {
    await Promise.all(closed);
    cap?.close();
  });
}

function portOf(server: Server): number {
  const bound = server.address();
  if (bound === null || typeof bound === "string") throw new Error("a server that listens has an address with a port");
  return bound.port;
}
