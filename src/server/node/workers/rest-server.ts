import { Agent, type ClientRequest, type IncomingMessage, request as requestOf, type ServerResponse } from "node:http";
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { CallerAccess } from "../../api/auth/api-keys.js";
import { isForwarded, type TrustedProxies } from "../../api/auth/trusted-proxies.js";
import type { Backend } from "../../api/backend.js";
import { EVENT_STREAM, retryStream } from "../../api/events/sse.js";
import { addDrawRoutes } from "../../api/numbers/draw.js";
import { MEDIA_TYPE, problemDocument } from "../../api/rest/error-handler.js";
import { controlAccess } from "../../api/rest/hooks/auth.js";
import { BROWSER_HEADERS } from "../../api/rest/hooks/cors.js";
import { isGetWithBody } from "../../api/rest/hooks/ignored-body.js";
import { addServerHooks, createRestServer, type ServerOptions } from "../../api/rest/server.js";
import type { RestApp } from "../../api/rest/types.js";
import { rejectUnknownQueries } from "../../api/rest/validator.js";
import { Problem } from "../../api/schema/problem.js";

export interface WorkerRestOptions extends ServerOptions {
  readonly access: CallerAccess;
  readonly draws: Pick<Backend, "propose">;
  /** The Unix socket on which the node serves everything except draws. */
  readonly innerPath: string;
}

/** Exact paths only. Anything else goes to the node, which can suggest the right path. */
const DRAWS: Readonly<Record<string, RegExp>> = {
  GET: /^\/api\/v1\/next\/[^/?]+(\?|$)/,
  POST: /^\/api\/v1\/(next|batch|batch\/[^/?]+)(\?|$)/,
};

/** A worker's REST server. It serves draws with the same code as the node, and proxies all other requests. */
export async function buildWorkerRestServer(options: WorkerRestOptions): Promise<RestApp> {
  const app = createRestServer(options);
  addServerHooks(app, options);
  await app.register(draws, { prefix: "/api/v1", options });
  const proxy = httpProxy(options.innerPath, options.proxies);
  divert(app, (request, response) => {
    // A "late" request was pipelined behind a response that closes the connection. Fastify's hooks keep it from
    // running.
    if (isDraw(request) || app.isLate(request)) return false;
    proxy(request, response);
    return true;
  });
  return app;
}

const draws: FastifyPluginAsyncTypebox<{ options: WorkerRestOptions }> = async (api, { options }) => {
  await controlAccess(api, { access: options.access, limiter: undefined });
  rejectUnknownQueries(api);
  addDrawRoutes(api, options.draws);
};

/**
 * Calls from web pages go to the node, which knows the allowed origins. So does a GET with a body, which the node warns
 * about.
 */
function isDraw({ method = "", url = "", headers }: IncomingMessage): boolean {
  if (isGetWithBody({ method, headers })) return false;
  return DRAWS[method]?.test(url) === true && !BROWSER_HEADERS.some((name) => name in headers);
}

/** @param takes returns true if it handles the request itself. Other requests go to fastify. */
function divert({ server }: RestApp, takes: (request: IncomingMessage, response: ServerResponse) => boolean): void {
  // The last listener is fastify's. Those before it track connections.
  const fastifyListener = server.listeners("request").at(-1) as (
    request: IncomingMessage,
    response: ServerResponse,
  ) => void;
  server.off("request", fastifyListener);
  server.on("request", (request, response) => {
    if (!takes(request, response)) fastifyListener(request, response);
  });
}

/** Hop-by-hop headers (RFC 9110 §7.6.1). Node sets its own for the second connection. */
const HOP_BY_HOP: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "proxy-connection",
  "te",
  "trailer",
  "upgrade",
]);
/** Headers that are passed on only from trusted proxies. */
const PROXY_HEADERS: ReadonlySet<string> = new Set(["x-forwarded-host", "x-forwarded-proto", "x-forwarded-port"]);
/** After these errors, the node certainly hasn't read the request. */
const UNREACHED: ReadonlySet<string | undefined> = new Set(["ECONNREFUSED", "ENOENT"]);

/**
 * Proxies requests to the node, and streams its responses back.
 * @param path the node's Unix socket
 * @param proxies undefined: none is trusted
 */
function httpProxy(path: string, proxies: TrustedProxies | undefined) {
  const agent = new Agent({ keepAlive: true });
  return (request: IncomingMessage, response: ServerResponse): void => {
    const { method, url, headers } = request;
    const peer = request.socket.remoteAddress ?? "";
    const upstream = requestOf({ socketPath: path, agent, method, path: url, setHost: false });
    const isTrusted = proxies?.has(peer) === true;
    for (const [name, value] of endToEndHeaders(request)) {
      if (isTrusted || !PROXY_HEADERS.has(name.toLowerCase())) upstream.appendHeader(name, value);
    }
    // HTTP/1.0 needs no Host header, but the proxied request is HTTP/1.1.
    if (headers.host === undefined) upstream.appendHeader("host", "");
    // The node must learn that the call has passed a proxy, even if the only header that showed it was dropped above.
    if (headers["x-forwarded-for"] === undefined && isForwarded((name) => headers[name], proxies)) {
      upstream.appendHeader("x-forwarded-for", "unknown");
    }
    upstream.appendHeader("x-forwarded-for", peer);
    // The node enforces the timeouts.
    response.setTimeout(0);
    pipeResponse(upstream, request, response);
    request.pipe(upstream);
  };
}

function pipeResponse(upstream: ClientRequest, request: IncomingMessage, response: ServerResponse): void {
  upstream.once("response", (upstreamResponse) => {
    const headers = [...endToEndHeaders(upstreamResponse)].filter(
      ([name]) => name.toLowerCase() !== "transfer-encoding",
    );
    response.writeHead(upstreamResponse.statusCode ?? 502, upstreamResponse.statusMessage, headers.flat());
    // Send the headers now: the first event may be a long time coming.
    response.flushHeaders();
    upstreamResponse.pipe(response);
    upstreamResponse.once("error", () => response.destroy());
  });
  upstream.on("error", (error: NodeJS.ErrnoException) => {
    // The proxy is transparent: if the node broke the connection, so does the proxy.
    if (response.headersSent || !UNREACHED.has(error.code)) response.destroy();
    else rejectRequest(request, response);
  });
  response.once("close", () => {
    if (!response.writableFinished) upstream.destroy();
  });
}

function rejectRequest({ headers: requestHeaders }: IncomingMessage, response: ServerResponse): void {
  const problem = new Problem("NOT_EXECUTED", "The node is shutting down.");
  const headers = { "cache-control": "no-store", connection: "close" };
  // A browser's EventSource gives up after a 503, so it gets an empty stream that tells it to retry in a second.
  const stream = retryStream(requestHeaders, 1);
  if (stream !== undefined) response.writeHead(200, { ...headers, "content-type": EVENT_STREAM }).end(stream);
  else {
    response.writeHead(problem.status, { ...headers, "content-type": MEDIA_TYPE, "retry-after": "1" });
    response.end(problemDocument(problem, ""));
  }
}

function* endToEndHeaders({ rawHeaders }: IncomingMessage): Generator<[name: string, value: string]> {
  for (let index = 0; index + 1 < rawHeaders.length; index += 2) {
    const [name = "", value = ""] = rawHeaders.slice(index, index + 2);
    if (!HOP_BY_HOP.has(name.toLowerCase())) yield [name, value];
  }
}
