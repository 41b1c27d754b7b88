import { Agent, type ClientRequest, type IncomingMessage, request as requestOf, type ServerResponse } from "node:http";
import type { TrustedProxies } from "../../api/auth/trusted-proxies.js";
import { EVENT_STREAM, retryStream } from "../../api/events/sse.js";
import { MEDIA_TYPE, problemDocument } from "../../api/rest/error-handler.js";
import { Problem } from "../../api/schema/problem.js";

/** Hop-by-hop headers (RFC 9110 §7.6.1). Node sets its own for the second connection. */
const HOP_BY_HOP: ReadonlySet<string> = new Set([
  ...["connection", "keep-alive", "proxy-connection", "te", "trailer", "upgrade"],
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
export function httpProxy(path: string, proxies: TrustedProxies | undefined) {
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
    else refuse(request, response);
  });
  response.once("close", () => {
    if (!response.writableFinished) upstream.destroy();
  });
}

function refuse({ headers: requestHeaders }: IncomingMessage, response: ServerResponse): void {
  const problem = new Problem("NOT_EXECUTED", "The node is shutting down.");
  const headers = { "cache-control": "no-store", connection: "close" };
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
