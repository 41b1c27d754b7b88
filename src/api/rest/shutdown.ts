import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { Problem } from "../schema/problem.js";
import type { RestApp } from "./types.js";

const LOOK_EVERY_MS = 50;
/** A busy client sends its next request within this time. */
const BETWEEN_CALLS_MS = 300;

interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** When a look first found the answer begun. */
  begunAt: number | undefined;
}

interface Connection {
  /** Mostly one. A set would hold on to those of before until the next whole garbage collection. */
  readonly exchanges: Exchange[];
  /** When it was opened, or an answer was out. */
  idleSince: number;
  /** An answer says, or will say, that the connection ends with it. */
  ends: boolean;
}

/**
 * Lets callers go in order. After `endKeepAlive` each answer ends its connection, and what comes behind it is not carried
 * out (RFC 9112, 9.6): the next call goes to another node. A call that met a connection just being closed would have an
 * unknown fate, so closing first waits a moment for those who are in the middle of calls.
 *
 * A closing app owes its answer to every request that has arrived whole. Node ends the connections that are idle as closing
 * begins; others would hold the listener up: one whose answer came later for as long as its keep-alive lasts, one that never
 * said anything or whose request stopped half way for as long as it likes, since Node looks for those no more, and one whose
 * caller does not read. So all are looked at until none is left.
 *
 * @param drainMs how long a caller may take over an answer that has begun
 */
export function endConnectionsOnClose(app: RestApp, drainMs: number): void {
  const open = new Map<Socket, Connection>();
  const late = new WeakSet<IncomingMessage>();
  let isEnding = false;
  app.server.on("connection", (socket) => {
    open.set(socket, { exchanges: [], idleSince: performance.now(), ends: false });
    socket.once("close", () => open.delete(socket));
  });
  // Before fastify's own listener, which may answer at once.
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
    else if (isEnding) endWithNewest(connection);
  });
  app.decorate("idleSince", (socket) => {
    const connection = open.get(socket);
    return connection?.exchanges.length === 0 ? connection.idleSince : undefined;
  });
  const isLate = (request: IncomingMessage): boolean => isEnding && late.has(request);
  app.decorate("isLate", isLate);
  app.addHook("onRequest", (request, _reply, done) => {
    if (isLate(request.raw)) done(new Problem("NOT_EXECUTED", "The connection ends with an earlier answer."));
    else done();
  });
  app.decorate("endKeepAlive", async () => {
    isEnding = true;
    const known = [...open];
    for (const [, connection] of known) endWithNewest(connection);
    const isAwaited = ([socket, connection]: readonly [Socket, Connection]) =>
      open.has(socket) && !connection.ends && isBetweenCalls(connection);
    while (known.some(isAwaited)) await pause(LOOK_EVERY_MS);
  });
  app.addHook("preClose", async () => {
    await app.endKeepAlive();
    // New connections are refused by now, and each response closes its own.
    while ([...open.values()].some(isBetweenCalls)) await pause(LOOK_EVERY_MS);
    const looking = setInterval(() => {
      const now = performance.now();
      for (const [socket, { exchanges }] of open) {
        if (!exchanges.some((exchange) => isOwed(exchange, now, drainMs))) socket.destroy();
      }
      if (open.size === 0 && !app.server.listening) clearInterval(looking);
    }, LOOK_EVERY_MS);
  });
}

/** Of several requests at once all are answered. */
function endWithNewest(connection: Connection): void {
  const newest = connection.exchanges.at(-1)?.response;
  if (newest === undefined || newest.headersSent) return;
  newest.shouldKeepAlive = false;
  connection.ends = true;
}

function isBetweenCalls({ exchanges, idleSince }: Connection): boolean {
  return exchanges.length === 0 && performance.now() < idleSince + BETWEEN_CALLS_MS;
}

function isOwed(exchange: Exchange, now: number, drainMs: number): boolean {
  if (!exchange.request.complete) return false;
  // The backend says for itself how long it may take.
  if (!exchange.response.headersSent) return true;
  exchange.begunAt ??= now;
  return now < exchange.begunAt + drainMs;
}
