import { randomUUID } from "node:crypto";
import { checkIdentifier, checkValue } from "../arguments.js";
import { LoadBalancer } from "../balancer.js";
import { namesDocument } from "../call-rules.js";
import { FolioError, startHint, withDocument, withKey } from "../error.js";
import { type Repeatability, type RetryLimits, retryLimits, withFailover } from "../failover.js";
import { type Download, download } from "./download.js";
import { folioErrorOfAnswer, folioErrorOfFetch, parseBody } from "./errors.js";
import { type Fetch, trustedFetch } from "./fetch.js";

export interface FolioRestClientOptions {
  /** Origins of the nodes' REST ports; "http://" may be left out. */
  readonly servers: readonly string[];
  readonly apiKey?: string;
  /** Authorities that the nodes' certificates may come from, in PEM; those that Node trusts if absent. */
  readonly ca?: string;
  /** How long a call may take with all its attempts; default 15 000. */
  readonly deadlineMs?: number;
  readonly retry?: Partial<Omit<RetryLimits, "deadlineMs">>;
}

export type QueryValue = string | number | boolean | undefined;

export interface RestCall {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  /** Relative to /api/v1, with a leading slash. Pass user input through `segment` (path-segment.ts). */
  readonly path: string;
  /** Undefined values are left out. */
  readonly query?: Readonly<Record<string, QueryValue>>;
  readonly body?: Readonly<Record<string, unknown>>;
  readonly headers?: Readonly<Record<string, string>>;
  /** "keyed" sends `idempotencyKey`, or a generated one. */
  readonly repeatability: Repeatability;
  readonly idempotencyKey?: string | undefined;
}

export interface RestAnswer {
  /** The parsed JSON. */
  readonly body: unknown;
  readonly headers: Headers;
}

/**
 * Folio over REST, for the command line and for calls that gRPC lacks. It retries as FolioClient does, and rejects only
 * with FolioError.
 */
export class FolioRestClient {
  readonly #balancer: LoadBalancer<URL>;
  readonly #limits: RetryLimits;
  readonly #apiKey: string | undefined;
  readonly #fetch: Fetch;

  /** @throws FolioError VALIDATION_ERROR for a server that is no URL */
  constructor(options: FolioRestClientOptions) {
    const origins = options.servers.map(originOf);
    this.#balancer = new LoadBalancer(origins, () => startHint(origins.map(({ host }) => host)));
    this.#apiKey = options.apiKey;
    this.#fetch = trustedFetch(options.ca);
    this.#limits = retryLimits(options);
  }

  /** @returns the parsed body of a successful response, with `replayed` if it repeats an earlier one */
  async call(call: RestCall): Promise<unknown> {
    const { body, headers } = await this.answer(call);
    return headers.get("idempotency-replayed") === "true" ? { ...Object(body), replayed: true } : body;
  }

  /** Returns the unchanged body together with the headers. */
  async answer(call: RestCall): Promise<RestAnswer> {
    const requestId = randomUUID();
    const ownKey = checkValue(call.idempotencyKey, "text", "key");
    checkIdentifier(ownKey, "key");
    const byDocument = ownKey === undefined && drawsForDocument(call);
    const key = call.repeatability === "keyed" && !byDocument ? (ownKey ?? generateKey()) : undefined;
    const headers = this.#headers(call, requestId, key);
    const answered = withFailover(this.#balancer, this.#limits, call, (origin, timeoutMs) =>
      attempt(origin, call, headers, { requestId, timeoutMs, fetch: this.#fetch }),
    );
    if (byDocument) return answered.catch((error: unknown) => Promise.reject(withDocument(error)));
    return key === undefined ? answered : answered.catch((error: unknown) => Promise.reject(withKey(error, key)));
  }

  /** Streams a response of any size that isn't JSON. @param path relative to /api/v1, with a leading slash */
  download(path: string, query: Readonly<Record<string, QueryValue>> = {}): Promise<Download> {
    const requestId = randomUUID();
    const call: RestCall = { method: "GET", path, query, repeatability: "read" };
    const headers = this.#headers(call, requestId, undefined);
    headers.set("accept", "application/octet-stream, application/problem+json");
    return withFailover(this.#balancer, this.#limits, call, (origin, timeoutMs) =>
      download(urlOf(origin, call), headers, { requestId, timeoutMs, fetch: this.#fetch }),
    );
  }

  #headers(call: RestCall, requestId: string, key: string | undefined): Headers {
    const headers = new Headers({ accept: "application/json", "x-request-id": requestId });
    try {
      for (const [name, value] of Object.entries(call.headers ?? {})) headers.set(name, value);
      if (call.body !== undefined) headers.set("content-type", "application/json");
      if (key !== undefined) headers.set("idempotency-key", key);
      if (this.#apiKey !== undefined) headers.set("x-api-key", this.#apiKey);
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
      throw new FolioError("VALIDATION_ERROR", `a key or header cannot be sent: ${error.message}`, { cause: error });
    }
    return headers;
  }
}

/** @throws FolioError VALIDATION_ERROR for a server that is no URL */
export function originOf(server: string): URL {
  const text = /^https?:\/\//.test(server) ? server : `http://${server}`;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || url.pathname !== "/" || url.search !== "" || url.username !== "") {
    throw new FolioError("VALIDATION_ERROR", `"${server}" is not a server: write http://host:port`, {
      field: "server",
    });
  }
  return url;
}

/** Cached entropy would give two copies of a process the same key. */
function generateKey(): string {
  return randomUUID({ disableEntropyCache: true });
}

/** A draw for a document is safe to retry without a key. */
function drawsForDocument({ path, body }: RestCall): boolean {
  return (path === "/next" || path === "/batch") && namesDocument(String(body?.["document_ref"] ?? ""));
}

function urlOf(origin: URL, call: RestCall): URL {
  const url = new URL(`/api/v1${call.path}`, origin);
  for (const [name, value] of Object.entries(call.query ?? {})) {
    if (value !== undefined) url.searchParams.set(name, String(value));
  }
  return url;
}

interface Attempt {
  readonly requestId: string;
  readonly timeoutMs: number;
  readonly fetch: Fetch;
}

async function attempt(origin: URL, call: RestCall, headers: Headers, options: Attempt): Promise<RestAnswer> {
  const { requestId } = options;
  const answer = await exchange(origin, call, headers, options);
  const body = parseBody(answer.text);
  if (!answer.response.ok) throw folioErrorOfAnswer(answer.response, body, origin.host, requestId);
  if (body === undefined) {
    throw new FolioError("OUTCOME_UNKNOWN", `${origin.host} answered something that is not JSON`, { requestId });
  }
  return { body, headers: answer.response.headers };
}

async function exchange(
  origin: URL,
  call: RestCall,
  headers: Headers,
  { requestId, timeoutMs, fetch }: Attempt,
): Promise<{ readonly response: Response; readonly text: string }> {
  try {
    headers.set("prefer", `wait=${(waitMs(timeoutMs) / 1000).toFixed(3)}`);
    const response = await fetch(urlOf(origin, call), {
      method: call.method,
      headers,
      body: call.body === undefined ? null : JSON.stringify(call.body),
      // A redirected POST would arrive as a GET.
      redirect: "manual",
      signal: AbortSignal.timeout(Math.ceil(timeoutMs)),
    });
    return { response, text: await response.text() };
  } catch (error) {
    throw folioErrorOfFetch(error, origin.host, requestId);
  }
}

/**
 * How long the node may wait, so that it reports the outcome before the client times out. Nodes check their deadlines
 * ten times a second, and the response takes a moment to travel.
 */
function waitMs(timeoutMs: number): number {
  return timeoutMs - Math.min(Math.max(500, 100 + timeoutMs / 8), timeoutMs / 2, 1000);
}
