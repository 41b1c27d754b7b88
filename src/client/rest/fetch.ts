import { type ClientRequest, type IncomingMessage, request as requestHttp } from "node:http";
import { pipeline, type Readable } from "node:stream";
import type { Fetch, HttpResponse } from "./core.js";
import { toStream } from "./long-read.js";

// Loaded on demand, because a command for a local cluster needs neither.
const https = () => process.getBuiltinModule("node:https");
const zlib = () => process.getBuiltinModule("node:zlib");

/** `Response` throws if one of these statuses has a body. */
const BODILESS: ReadonlySet<number> = new Set([204, 205, 304]);
/** As in Node's `fetch`. A request that never got a connection can go to another node, whatever it changes. */
const CONNECT_TIMEOUT_MS = 10_000;
/** Node's `fetch` sends these too. Some gateways reject a request without a user agent. */
const USUAL_HEADERS = { "user-agent": "node", "accept-encoding": "gzip" };
const UNCACHED_HEADERS = { "cache-control": "no-cache", pragma: "no-cache" };

/**
 * Returns a `fetch` that trusts a private certificate authority. Node's own accepts one only at startup
 * (NODE_EXTRA_CA_CERTS).
 * @param ca in PEM; undefined: Node's default authorities
 */
export function trustedFetch(ca: string | undefined): Fetch<Response> {
  return async (url, init) => {
    if (ca === undefined || !String(url).startsWith("https:")) return fetch(url, init);
    const { status, body, rawHeaders } = await httpFetch(ca)(url, init);
    const headers = Object.entries(rawHeaders).map(([name, value]) => [name, String(value)] as [string, string]);
    return new Response(body, { status, headers });
  };
}

type NodeResponse = HttpResponse & { readonly rawHeaders: IncomingMessage["headers"] };

/**
 * Returns a `fetch` that is built on node:http, because loading Node's own takes a quarter of a short command's time.
 * It never follows a redirect. It uses the global agents, which keep connections open.
 * @param ca in PEM; undefined: Node's default authorities, and those in NODE_EXTRA_CA_CERTS
 */
export function httpFetch(ca: string | undefined): Fetch<NodeResponse> {
  return (url, { method = "GET", body, signal, cache, headers: given }) =>
    new Promise((resolve, reject) => {
      const headers = {
        ...USUAL_HEADERS,
        ...(cache === "no-store" && UNCACHED_HEADERS),
        // Node.js doesn't add it to a DELETE.
        ...(typeof body === "string" && { "content-length": Buffer.byteLength(body) }),
        ...given,
      };
      const isSecure = String(url).startsWith("https:");
      const call = isSecure
        ? https().request(url, { method, headers, signal, ...(ca !== undefined && { ca }) })
        : requestHttp(url, { method, headers, signal });
      limitConnecting(call, isSecure ? "secureConnect" : "connect");
      call.on("response", (answer) => resolve(toResponse(answer, signal)));
      call.on("error", (error: Error & { readonly rawPacket?: Buffer }) => {
        // core.ts recognizes the gRPC port by the bytes that weren't HTTP, which `fetch` calls `data`.
        reject(signal.aborted ? signal.reason : Object.assign(error, { data: error.rawPacket?.toString("latin1") }));
      });
      // With a string, Node.js would encode the headers as UTF-8 too, and not as Latin-1.
      call.end(typeof body === "string" ? Buffer.from(body) : undefined);
    });
}

function limitConnecting(call: ClientRequest, connected: "connect" | "secureConnect"): void {
  call.once("socket", (socket) => {
    if (!socket.connecting) return;
    const giveUp = () => call.destroy(Object.assign(new Error("connecting timed out"), { code: "CONNECT_TIMEOUT" }));
    const timer = setTimeout(giveUp, CONNECT_TIMEOUT_MS);
    socket.once(connected, () => clearTimeout(timer));
    call.once("close", () => clearTimeout(timer));
  });
}

function toResponse(answer: IncomingMessage, signal: AbortSignal): NodeResponse {
  const { statusCode: status = 0, statusMessage: statusText = "", headers } = answer;
  // A failure reaches the reader, because the pipeline destroys its last stream with it.
  const bytes =
    headers["content-encoding"] === "gzip" ? pipeline(answer, zlib().createGunzip(), () => undefined) : answer;
  const chunks = chunksOf(bytes, signal);
  let stream: ReadableStream<Uint8Array> | undefined;
  return {
    ok: status >= 200 && status < 300,
    status,
    statusText,
    rawHeaders: headers,
    headers: { get: (name) => headers[name.toLowerCase()]?.toString() ?? null },
    // Most responses are only read as text, which needs no web stream.
    get body() {
      if (BODILESS.has(status)) return null;
      stream ??= toStream(
        async () => (await chunks.next()).value,
        async () => void answer.destroy(),
      );
      return stream;
    },
    text: async () => {
      const all: Buffer[] = [];
      for await (const chunk of chunks) all.push(chunk);
      return new TextDecoder().decode(Buffer.concat(all));
    },
  };
}

async function* chunksOf(bytes: Readable, signal: AbortSignal): AsyncGenerator<Buffer, undefined> {
  try {
    yield* bytes;
  } catch (error) {
    // Node.js reports an aborted response as a broken connection.
    throw signal.aborted ? signal.reason : error;
  }
}
