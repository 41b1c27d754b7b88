import { request } from "node:https";
import { Readable } from "node:stream";
import type { Fetch, FetchInit } from "./core.js";

/** `Response` throws if one of these statuses has a body. */
const BODILESS: ReadonlySet<number> = new Set([204, 205, 304]);

/**
 * Returns a `fetch` that trusts a private certificate authority. Node's own accepts one only at startup
 * (NODE_EXTRA_CA_CERTS).
 * @param ca in PEM; undefined: Node's default authorities
 */
export function trustedFetch(ca: string | undefined): Fetch {
  if (ca === undefined) return (url, options) => fetch(url, options);
  return (url, options) => (String(url).startsWith("https:") ? overTls(url, options, ca) : fetch(url, options));
}

function overTls(url: string | URL, options: FetchInit, ca: string): Promise<Response> {
  const { method = "GET", body, signal } = options;
  return new Promise((resolve, reject) => {
    const headers = Object.fromEntries(new Headers(options.headers));
    const call = request(url, { method, headers, ca, signal }, (answer) => {
      const { statusCode: status = 0 } = answer;
      const pairs = Object.entries(answer.headers).map(([name, value]) => [name, String(value)] as [string, string]);
      const stream = BODILESS.has(status) ? null : (Readable.toWeb(answer) as ReadableStream<Uint8Array>);
      resolve(new Response(stream, { status, headers: pairs }));
    });
    call.on("error", (error) => reject(signal.aborted ? signal.reason : error));
    call.end(body ?? undefined);
  });
}
