import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { Problem } from "../schema/problem.js";
import type { RestApp } from "./types.js";

const POLL_INTERVAL_MS = 50;
/** A client counts as busy for this long after a response, because its next request may already be on its way. */
const BETWEEN_CALLS_MS = 300;

interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** When the shutdown first noticed that the response had started. */
  begunAt: number | undefined;
}

interface Connection {
  /**
   * The requests in progress, usually one. An array, because a Set would keep deleted exchanges in memory until the
   * next full garbage collection.
   */
  readonly exchanges: Exchange[];
  /** When the connection was opened, or its last response finished. */
  idleSince: number;
  /** A response has, or will have, `Connection: close`. */
  ends: boolean;
}

/**
 * Disconnects clients gracefully. After `endKeepAlive`, each response closes its connection, and requests pipelined
 * behind it aren't executed (RFC 9112, 9.6), so the next request goes to another node. If a connection were closed just
 * as its client sends a request, the client couldn't tell whether it was executed. So the shutdown first waits briefly
 * for the next request of each busy client, and closes the connection with that response.
 *
 * A closing app responds to every request that has arrived completely. Node closes only the connections that are idle
 * when closing starts. Others would delay the shutdown: one that becomes idle later, one with no request or half a
 * request, and one whose client doesn't read. So all connections are polled until none is left.
 *
 * @param drainMs how long a client may take to read a response that has started
 */
export function endConnectionsOnClose(app: RestApp, drainMs: number): void {
  const open = new Map<Socket, Connection>();
  // Requests that were pipelined behind a response that closes their connection. They are not executed.
  const late = new WeakSet<IncomingMessage>();
  let isEnding = false;
  app.server.on("connection", (socket) => {
    open.set(socket, { exchanges: [], idleSince: performance.now(), ends: false });
    socket.once("close", () => open.delete(socket));
  });
  // Runs before fastify's listener, which may respond synchronously.
  app.server.prependListener("request", (request, response) => {
    const connection = open.get(request.socket);
    if (connection === undefined) return;
    const exchange: Exchange = { request, response, begunAt: undefined };
    connection.exchanges.push(exchange);
    response.once("close", () => {
      connection.exchanges.splice(connection.exchanges.indexOf(exchange), 1);
      connection.idleSince = performance.now();
    });
    if (connection.ends) late.add(request);
    else if (isEnding) closeAfterNewest(connection);
  });
  app.decorate("idleSince", (socket) => {
    const connection = open.get(socket);
    return connection?.exchanges.length === 0 ? connection.idleSince : undefined;
  });
  const isLate = (request: IncomingMessage): boolean => isEnding && late.has(request);
  app.decorate("isLate", isLate);
  app.addHook("onRequest", (request, _reply, done) => {
    if (isLate(request.raw))
      done(new Problem("NOT_EXECUTED", "The node is closing this connection. Retry on a new one."));
    else done();
  });
  app.decorate("endKeepAlive", async () => {
    isEnding = true;
    const known = [...open];
    for (const [, connection] of known) closeAfterNewest(connection);
    const isAwaited = ([socket, connection]: readonly [Socket, Connection]) =>
      open.has(socket) && !connection.ends && isBetweenCalls(connection);
    while (known.some(isAwaited)) await pause(POLL_INTERVAL_MS);
  });
  app.addHook("preClose", async () => {
    await app.endKeepAlive();
    // By now, new connections are refused and each response closes its connection.
    while ([...open.values()].some(isBetweenCalls)) await pause(POLL_INTERVAL_MS);
    const polling = setInterval(() => {
      const now = performance.now();
      for (const [socket, { exchanges }] of open) {
        if (!exchanges.some((exchange) => isPending(exchange, now, drainMs))) socket.destroy();
      }
      if (open.size === 0 && !app.server.listening) clearInterval(polling);
    }, POLL_INTERVAL_MS);
  });
}

/** Closes the connection after its newest request, so that all pipelined requests get their responses. */
function closeAfterNewest(connection: Connection): void {
  const newest = connection.exchanges.at(-1)?.response;
  if (newest === undefined || newest.headersSent) return;
  newest.shouldKeepAlive = false;
  connection.ends = true;
}

function isBetweenCalls({ exchanges, idleSince }: Connection): boolean {
  return exchanges.length === 0 && performance.now() < idleSince + BETWEEN_CALLS_MS;
}

/** Whether the shutdown must still wait for this request's response. */
function isPending(exchange: Exchange, now: number, drainMs: number): boolean {
  if (!exchange.request.complete) return false;
  // Wait for a response that hasn't started, without a limit here: the backend enforces its own deadline.
  if (!exchange.response.headersSent) return true;
  exchange.begunAt ??= now;
  return now < exchange.begunAt + drainMs;
}
