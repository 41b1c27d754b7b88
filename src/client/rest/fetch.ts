import { request } from "node:https";
import { Readable } from "node:stream";

/** What this package asks of `fetch`. */
export interface Request {
  readonly method?: string;
  readonly headers?: Headers | Readonly<Record<string, string>>;
  readonly body?: string | null;
  readonly redirect?: "manual";
  readonly signal: AbortSignal;
}

export type Fetch = (url: string | URL, request: Request) => Promise<Response>;

/** Answers of these have no body, and `Response` insists. */
const BODILESS: ReadonlySet<number> = new Set([204, 205, 304]);

/**
 * `fetch`, for servers whose certificates come from an authority that Node does not know: its own takes no other but at the
 * start of the process (NODE_EXTRA_CA_CERTS).
 * @param ca in PEM; undefined: those that Node knows
 */
export function trustedFetch(ca: string | undefined): Fetch {
  if (ca === undefined) return (url, options) => fetch(url, options);
  return (url, options) => (String(url).startsWith("https:") ? overTls(url, options, ca) : fetch(url, options));
}

function overTls(url: string | URL, options: Request, ca: string): Promise<Response> {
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
