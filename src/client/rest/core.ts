import { propertiesOf } from "../../lib/properties.js";
import { rejectedPositions } from "../../lib/rejected-positions.js";
import { invalid, rejection } from "../arguments.js";
import {
  FolioError,
  type FolioErrorCode,
  type FolioErrorDetails,
  isFolioErrorCode,
  START_HINT,
  type Unreached,
} from "../error.js";
import { isFromFolio } from "./own-responses.js";

// One HTTP request to a node, and what its failure means. Every REST caller is built on this, so it uses only web standards.

/** The part of `fetch` that Folio uses. */
export type Fetch<Result = HttpResponse> = (url: string | URL, init: FetchInit) => Promise<Result>;

/** The part of `Response` that Folio uses. */
export interface HttpResponse extends Pick<Response, "ok" | "status" | "statusText" | "text"> {
  readonly body: ReadableStream<Uint8Array> | null;
  readonly headers: Pick<Headers, "get">;
}

export interface FetchInit {
  readonly method?: string;
  /** By their names in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | null;
  readonly redirect?: "manual";
  readonly cache?: "no-store";
  readonly signal: AbortSignal;
}

export type QueryValue = string | number | boolean | undefined;

/** Undefined values of the query and the headers are left out. */
export interface RestRequest {
  /** Relative to the server's base URL, such as "api/v1/next". It also decides which responses count as Folio's. */
  readonly path: string;
  readonly method?: string;
  readonly query?: Readonly<Record<string, QueryValue>>;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string | undefined>>;
  readonly timeoutMs: number;
  /** Replaces the timeout. */
  readonly signal?: AbortSignal;
  readonly fetch?: Fetch | undefined;
}

export interface RestAnswer {
  /** The parsed JSON. */
  readonly body: unknown;
  readonly headers: HttpResponse["headers"];
}

/** A response with an error status. */
export class RestError extends FolioError {
  constructor(
    code: FolioErrorCode,
    message: string,
    details: FolioErrorDetails,
    readonly status: number,
    /** The parsed JSON, if there was any. */
    readonly body: unknown,
    /** Whether the body is one of Folio's own problems, and not the shop's or a proxy's. */
    readonly isProblem: boolean,
  ) {
    super(code, message, details);
  }
}

/**
 * Caps a request's timeout at one day. Timers overflow beyond 2^31 ms, and nodes accept at most six digits of seconds
 * in the `Prefer: wait` header.
 */
export const TIMEOUT_MAX_MS = 86_400_000;

/**
 * Sends a request once.
 * @param base the URL of a node or a gateway, ending in a slash
 * @param read consumes a successful response
 * @throws FolioError only
 */
export async function send<Result>(
  base: URL,
  request: RestRequest,
  read: (response: HttpResponse) => Promise<Result> | Result,
): Promise<Result> {
  const { method = "GET", body } = request;
  const fetch: Fetch = request.fetch ?? globalThis.fetch;
  const requestId = request.headers?.["x-request-id"] ?? "";
  const timeoutMs = Math.min(request.timeoutMs, TIMEOUT_MAX_MS);
  const url = new URL(request.path, base);
  for (const [name, value] of Object.entries(request.query ?? {})) {
    if (value !== undefined) url.searchParams.set(name, String(value));
  }
  const headers: Record<string, string> = { accept: "application/json" };
  if (request.signal === undefined) headers["prefer"] = `wait=${(waitMs(timeoutMs) / 1000).toFixed(3)}`;
  if (body !== undefined) headers["content-type"] = "application/json";
  for (const [name, value] of Object.entries(request.headers ?? {})) {
    if (value !== undefined) headers[name.toLowerCase()] = headerValue(name, value);
  }
  const json = body === undefined ? null : JSON.stringify(body);
  try {
    const signal = request.signal ?? AbortSignal.timeout(Math.ceil(timeoutMs));
    // A redirected POST would arrive as a GET, and some frameworks cache responses unless told not to.
    const response = await fetch(url.href, {
      method,
      headers,
      body: json,
      signal,
      redirect: "manual",
      cache: "no-store",
    });
    if (response.ok) return await read(response);
    throw decodeError(response, parseJson(await response.text()), url.host, requestId);
  } catch (error) {
    throw error instanceof FolioError ? error : networkError(error, url.host, requestId);
  }
}

/** Sends a request once, and parses the response. @throws FolioError only */
export function sendJson(base: URL, request: RestRequest): Promise<RestAnswer> {
  return send(base, request, async (response) => {
    const body = parseJson(await response.text());
    if (isFromFolio(request.path, body)) return { body, headers: response.headers };
    throw foreignResponse(base, request);
  });
}

/** A node that is asked for this type sends the file followed by DOWNLOAD_END. If a gateway replaces Accept, the plain file arrives. */
export const MARKED_DOWNLOAD = "application/vnd.folio.download";
const DOWNLOAD_END = "\0folio: end of download\0";

/**
 * Requests a download once. Throws if a gateway responds with its own page or message instead of the file. Reading the
 * body fails if the file is cut off, even if a gateway makes the response look complete.
 */
export const sendForFile: typeof send = (base, request, read) => {
  const { accept = "*/*", "x-request-id": requestId = "" } = request.headers ?? {};
  const headers = { ...request.headers, accept: `${accept}, ${MARKED_DOWNLOAD}` };
  return send(base, { ...request, headers }, async (response) => {
    const [type = ""] = (response.headers.get("content-type") ?? "").split(";");
    if (type === MARKED_DOWNLOAD) {
      const endedEarly = new FolioError("NOT_EXECUTED", `the download from ${base.host} ended early`, { requestId });
      try {
        return await read(new Response(response.body?.pipeThrough(withoutEnd(endedEarly))));
      } catch (error) {
        // Browsers replace a body's own error with a TypeError.
        throw error instanceof TypeError ? endedEarly : error;
      }
    }
    if (type === accept || !/^(text\/(html|plain)|application\/json|$)/.test(type)) return read(response);
    response.body?.cancel().catch(() => undefined);
    throw foreignResponse(base, request);
  });
};

/** Removes DOWNLOAD_END from the end of a body, and fails if it isn't there. */
function withoutEnd(endedEarly: FolioError): TransformStream<Uint8Array, Uint8Array> {
  /** The last bytes received, held back because they may be DOWNLOAD_END. */
  let held = new Uint8Array();
  return new TransformStream({
    transform: (chunk, output) => {
      const bytes = new Uint8Array(held.length + chunk.length);
      bytes.set(held);
      bytes.set(chunk, held.length);
      held = bytes.slice(-DOWNLOAD_END.length);
      if (bytes.length > held.length) output.enqueue(bytes.subarray(0, -held.length));
    },
    flush: () => {
      if (String.fromCharCode(...held) !== DOWNLOAD_END) throw endedEarly;
    },
  });
}

/**
 * The error for a response that isn't Folio's. The outcome is unknown, as a gateway may have forwarded the request.
 */
function foreignResponse({ host }: URL, { headers }: RestRequest): FolioError {
  const message = `${host} sent a response that is not Folio's: check the address and any gateway`;
  return new FolioError("OUTCOME_UNKNOWN", message, { requestId: headers?.["x-request-id"] ?? "" });
}

/** The body, with `replayed` if it repeats an earlier response. */
export function withReplayed({ body, headers }: RestAnswer): unknown {
  return headers.get("idempotency-replayed") === "true" ? { ...Object(body), replayed: true } : body;
}

/**
 * The URL that /api/v1 is relative to: a node's origin, or a gateway's with its path. It ends in a slash.
 * @throws FolioError VALIDATION_ERROR for a server that is no URL
 */
export function originOf(server: string, field = "server"): URL {
  try {
    const url = new URL(server.trim().replace(/^(?!\w+:\/\/)/, "http://"));
    url.pathname = url.pathname.replace(/\/*$/, "/");
    const isBase = !url.pathname.endsWith("/api/v1/");
    if (isBase && /^https?:/.test(url.href) && url.search + url.username === "") return url;
  } catch {
    // Rejected below. URL.canParse would avoid the exception, but older browsers lack it.
  }
  throw rejection(field, `"${server}" is not a valid address: use http://host:port`);
}

/** Trims and checks a value as `Headers` does. Node.js would load all of `fetch` for that class. */
function headerValue(name: string, value: string): string {
  const trimmed = value.replace(/^[\t\n\r ]+|[\t\n\r ]+$/g, "");
  // The error doesn't quote the value, which may be an API key.
  if (/[^\t -~\x80-\xff]/.test(trimmed)) throw invalid(name, "must be printable ASCII characters");
  return trimmed;
}

/**
 * How long the node may wait, so that it reports the outcome before the client times out. Nodes check their deadlines
 * ten times a second, and the response takes a moment to travel.
 */
function waitMs(timeoutMs: number): number {
  return timeoutMs - Math.min(Math.max(500, 100 + timeoutMs / 8), timeoutMs / 2, 1000);
}

/** Causes for which a connection can't be opened, so that the node certainly didn't get the request. */
const NEVER_SENT = /^(ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|ENOTFOUND|EAI_AGAIN|(UND_ERR_)?CONNECT_TIMEOUT)$/;
const UNTRUSTED = /^(UNABLE_TO_|CERT_|DEPTH_ZERO_|SELF_SIGNED_|ERR_TLS_CERT_)/;

/** If a fetch failed because its port is blocked or speaks another protocol, says so. */
function describeWrongPort(error: unknown): string | undefined {
  const { message, data } = rootCause(error);
  if (message === "bad port") return "fetch and browsers block this port, so run the node on another one";
  if (/wrong version number/.test(String(message))) return "this port does not use TLS: write http://";
  // Recognize the gRPC port: its reply is an HTTP/2 frame, whose length starts with two zero bytes.
  const isGrpc = /Expected HTTP\//.test(String(message)) && String(data).startsWith("\0\0");
  return isGrpc ? "this is the gRPC port, not the REST port (8080 by default)" : undefined;
}

/** The platform's code for a failed fetch, or its message if it has no code. */
function reasonOf(error: unknown): string {
  const { code, message } = rootCause(error);
  return typeof code === "string" ? code : String(message);
}

/** Translates a rejected fetch. Browsers and edge runtimes hide the cause, so there the outcome is always unknown. */
export function networkError(error: unknown, server: string, requestId: string): FolioError {
  const details = { requestId, cause: error };
  if (propertiesOf(error)["name"] === "TimeoutError") {
    return new FolioError("OUTCOME_UNKNOWN", `${server} did not answer in time`, { ...details, isUnanswered: true });
  }
  const reason = reasonOf(error);
  if (UNTRUSTED.test(reason)) {
    const text = `the certificate of ${server} is not trusted: ${rootCause(error).message} (${reason})`;
    return new FolioError("NOT_EXECUTED", text, { ...details, isUnreached: true });
  }
  const wrongPort = describeWrongPort(error);
  // An open connection also fails with EHOSTUNREACH if its host goes down, perhaps after executing the request.
  const wasConnected = /^(read|write)$/.test(String(rootCause(error).syscall));
  const isUnreached = (NEVER_SENT.test(reason) && !wasConnected) || wrongPort !== undefined;
  const text = `${server} did not answer: ${wrongPort ?? reason}`;
  return new FolioError(isUnreached ? "NOT_EXECUTED" : "OUTCOME_UNKNOWN", text, { ...details, isUnreached });
}

/**
 * Finds the innermost error: undici wraps it in `cause`, and several connection attempts in `errors`. Avoids
 * `instanceof Error`, which is false for these errors under Jest.
 */
function rootCause(error: unknown): { readonly [Name in "code" | "message" | "data" | "syscall"]?: unknown } {
  const { errors, cause } = propertiesOf(error);
  const inner = propertiesOf(errors)[0] ?? cause;
  return typeof inner === "object" && inner !== null ? rootCause(inner) : propertiesOf(error);
}

/** Says what to do when no node could be reached, unless the last attempt's error already names the cause. */
export function explainUnreached(origins: readonly URL[], { cause }: FolioError): Unreached {
  const summary = `No Folio node answers at ${origins.map(({ host }) => host).join(", ")}.`;
  if (UNTRUSTED.test(reasonOf(cause))) return { summary: "A certificate was rejected." };
  const isWrongPort = describeWrongPort(cause) !== undefined;
  return isWrongPort ? { summary } : { summary, setupHint: START_HINT };
}

/**
 * Error codes for responses without Folio's problem body. 503 is left out, and so means OUTCOME_UNKNOWN, because the
 * shop and proxies also send it for calls that may have been executed.
 */
const STATUS_CODES: Readonly<Record<number, FolioErrorCode>> = {
  400: "VALIDATION_ERROR",
  401: "UNAUTHENTICATED",
  403: "FORBIDDEN",
  404: "NOT_FOUND",
  409: "CONFLICT",
  412: "PRECONDITION_FAILED",
  413: "PAYLOAD_TOO_LARGE",
  422: "VALIDATION_ERROR",
  429: "RATE_LIMIT_EXCEEDED",
};

/** A node's codes for its 5xx statuses. Gateways have codes too, such as REQUEST_TIMEOUT with 504, which prove nothing. */
const SERVER_ERRORS: Readonly<Record<number, FolioErrorCode>> = {
  500: "INTERNAL_ERROR",
  503: "NOT_EXECUTED",
  504: "OUTCOME_UNKNOWN",
};

/**
 * Decodes an error response: Folio's problem body (RFC 9457), or the formats of the shop's users, orders and stock
 * APIs.
 */
function decodeError(response: HttpResponse, body: unknown, server: string, sentId: string): RestError {
  const { status, statusText, headers } = response;
  const seconds = headers.get("retry-after") ?? "";
  const retryAfterMs = /^\d{1,9}$/.test(seconds) ? Number(seconds) * 1000 : undefined;
  const { code, detail, title, errors, request_id: ownId, error, message, details } = propertiesOf(body);
  if (isFolioErrorCode(code) && (status < 500 || SERVER_ERRORS[status] === code)) {
    const { field } = propertiesOf(propertiesOf(errors)[0]);
    const requestId = typeof ownId === "string" ? ownId : sentId;
    const about = {
      ...(typeof field === "string" && { field }),
      rejected: rejectedPositions(errors),
      requestId,
      retryAfterMs,
    };
    return new RestError(code, String(detail ?? title ?? code), about, status, body, true);
  }
  const issues = Array.isArray(details) ? details.map((item) => `; ${item?.field} ${item?.issue}`).join("") : "";
  const text = `${propertiesOf(error)["message"] ?? message ?? `${server} answered ${status} ${statusText}`.trimEnd()}${issues}`;
  const about = { requestId: sentId, retryAfterMs };
  return new RestError(STATUS_CODES[status] ?? "OUTCOME_UNKNOWN", text, about, status, body, false);
}

/** @returns undefined for a body that is not JSON */
function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
