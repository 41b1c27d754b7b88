import { Agent, type ClientRequest, type IncomingMessage, request as requestOf, type ServerResponse } from "node:http";
import type { TrustedProxies } from "../../api/auth/trusted-proxies.js";
import { comeAgain, EVENT_STREAM } from "../../api/events/sse.js";
import { documentOf, MEDIA_TYPE } from "../../api/rest/error-handler.js";
import { Problem } from "../../api/schema/problem.js";

/** Hop-by-hop headers (RFC 9110 §7.6.1). Node sets its own for the second connection. */
const OF_ONE_CONNECTION: ReadonlySet<string> = new Set([
  ...["connection", "keep-alive", "proxy-connection", "te", "trailer", "upgrade"],
]);
/** Headers that are passed on only from trusted proxies. */
const OF_PROXIES: ReadonlySet<string> = new Set(["x-forwarded-host", "x-forwarded-proto", "x-forwarded-port"]);
/** After these errors, the node certainly hasn't read the request. */
const UNREACHED: ReadonlySet<string | undefined> = new Set(["ECONNREFUSED", "ENOENT"]);

/**
 * Proxies requests to the node, and streams its responses back.
 * @param path the node's Unix socket
 * @param proxies undefined: none is trusted
 */
export function httpRelay(path: string, proxies: TrustedProxies | undefined) {
  const agent = new Agent({ keepAlive: true });
  return (request: IncomingMessage, response: ServerResponse): void => {
    const { method, url, headers } = request;
    const peer = request.socket.remoteAddress ?? "";
    const onward = requestOf({ socketPath: path, agent, method, path: url, setHost: false });
    const isTrusted = proxies?.has(peer) === true;
    for (const [name, value] of headersOf(request)) {
      if (isTrusted || !OF_PROXIES.has(name.toLowerCase())) onward.appendHeader(name, value);
    }
    // HTTP/1.0 needs no Host header, but the proxied request is HTTP/1.1.
    if (headers.host === undefined) onward.appendHeader("host", "");
    onward.appendHeader("x-forwarded-for", peer);
    // The node enforces the timeouts.
    response.setTimeout(0);
    passBack(onward, request, response);
    request.pipe(onward);
  };
}

function passBack(onward: ClientRequest, request: IncomingMessage, response: ServerResponse): void {
  onward.once("response", (answer) => {
    const headers = [...headersOf(answer)].filter(([name]) => name.toLowerCase() !== "transfer-encoding");
    response.writeHead(answer.statusCode ?? 502, answer.statusMessage, headers.flat());
    // Send the headers now: the first event may be a long time coming.
    response.flushHeaders();
    answer.pipe(response);
    answer.once("error", () => response.destroy());
  });
  onward.on("error", (error: NodeJS.ErrnoException) => {
    // The proxy is transparent: if the node broke the connection, so does the proxy.
    if (response.headersSent || !UNREACHED.has(error.code)) response.destroy();
    else refuse(request, response);
  });
  response.once("close", () => {
    if (!response.writableFinished) onward.destroy();
  });
}

function refuse({ headers: asked }: IncomingMessage, response: ServerResponse): void {
  const problem = new Problem("NOT_EXECUTED", "The node is shutting down.");
  const headers = { "cache-control": "no-store", connection: "close" };
  const stream = comeAgain(asked, 1);
  if (stream !== undefined) response.writeHead(200, { ...headers, "content-type": EVENT_STREAM }).end(stream);
  else {
    response.writeHead(problem.status, { ...headers, "content-type": MEDIA_TYPE, "retry-after": "1" });
    response.end(documentOf(problem, ""));
  }
}

function* headersOf({ rawHeaders }: IncomingMessage): Generator<[name: string, value: string]> {
  for (let place = 0; place + 1 < rawHeaders.length; place += 2) {
    const [name = "", value = ""] = rawHeaders.slice(place, place + 2);
    if (!OF_ONE_CONNECTION.has(name.toLowerCase())) yield [name, value];
  }
}
