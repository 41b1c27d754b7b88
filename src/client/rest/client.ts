import { checkClientOptions, checkIdentifier, checkValue } from "../arguments.js";
import { LoadBalancer } from "../balancer.js";
import { namesDocument } from "../call-rules.js";
import { FolioError, withDocument, withKey } from "../error.js";
import { type Repeatability, type RetryLimits, retryLimits, withFailover } from "../failover.js";
import { randomUuid } from "../idempotency-lanes.js";
import { toBearer } from "../token.js";
import {
  explainUnreached,
  type Fetch,
  type HttpResponse,
  networkError,
  originOf,
  type QueryValue,
  type RestAnswer,
  RestError,
  type RestRequest,
  send,
  sendForFile,
  sendJson,
  withReplayed,
} from "./core.js";
import { trustedFetch } from "./fetch.js";
import { whileWorking } from "./long-read.js";

export type { QueryValue };

/**
 * How often a long read asks each address if nodes can't sign. They stay that way until an operator repairs their key
 * file, but a gateway may pass the next attempt to a node that can.
 */
const CANNOT_SIGN_ROUNDS = 5;

export interface FolioRestClientOptions {
  /** The nodes' REST addresses, or a gateway's with its path; "http://" may be left out. */
  readonly servers: readonly string[];
  readonly apiKey?: string;
  /** An access token to send instead of a key. */
  readonly token?: string;
  /** The certificate authorities to trust, in PEM. Default: Node's. */
  readonly ca?: string;
  /** The timeout for a call, including retries. Default: 15 000. */
  readonly deadlineMs?: number;
  readonly retry?: Partial<Omit<RetryLimits, "deadlineMs">>;
}

export interface RestCall {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  /** Relative to /api/v1, with a leading slash. `toHttp` builds it from an endpoint's name. */
  readonly path: string;
  /** Undefined values are left out. */
  readonly query?: Readonly<Record<string, QueryValue>>;
  readonly body?: Readonly<Record<string, unknown>>;
  readonly headers?: Readonly<Record<string, string>>;
  /** "keyed" sends `idempotencyKey`, or a generated one. Of the other calls, only a reservation sends it. */
  readonly repeatability: Repeatability;
  readonly idempotencyKey?: string | undefined;
}

/** A response that may be far larger than memory. */
export interface Download {
  /** host:port of the node that sends it. */
  readonly server: string;
  /** The body as it arrives. Iterate it once. Throws FolioError NOT_EXECUTED if the response is cut off. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

/**
 * Folio over REST, for the command line and for calls that gRPC lacks. It retries as FolioClient does, and rejects only
 * with FolioError.
 */
export class FolioRestClient {
  readonly #balancer: LoadBalancer<URL>;
  readonly #limits: RetryLimits;
  readonly #apiKey: string | undefined;
  readonly #authorization: string | undefined;
  readonly #fetch: Fetch;

  /**
   * @param fetch sends the requests, and must trust `options.ca`
   * @throws FolioError VALIDATION_ERROR for a server that is no URL
   */
  constructor(options: FolioRestClientOptions, fetch: Fetch = trustedFetch(options.ca)) {
    const origins = options.servers.map((server) => originOf(server));
    const isSecure = origins.every(({ protocol }) => protocol === "https:");
    checkClientOptions(options, ["servers", "ca", "token"], isSecure, "write the servers with https://");
    this.#balancer = new LoadBalancer(origins, (last) => explainUnreached(origins, last));
    this.#apiKey = options.apiKey;
    this.#authorization = options.token === undefined ? undefined : toBearer(options.token);
    this.#fetch = fetch;
    this.#limits = retryLimits(options);
  }

  /** @returns the parsed body of a successful response, with `replayed` if it repeats an earlier one */
  async call(call: RestCall): Promise<unknown> {
    return withReplayed(await this.answer(call));
  }

  /** Returns the unchanged body together with the headers. */
  async answer(call: RestCall): Promise<RestAnswer> {
    const givenKey = checkValue(call.idempotencyKey, "text", "key");
    checkIdentifier(givenKey, "key");
    // A draw for a document needs no idempotency key: a retry gets the document's number anyway.
    const byDocument = givenKey === undefined && drawsForDocument(call);
    const key = byDocument ? undefined : keyToSend(call, givenKey);
    const headers = { ...this.#headers(), "idempotency-key": key, ...call.headers };
    return withFailover(this.#balancer, this.#limits, call, (origin, timeoutMs) =>
      sendJson(origin, { ...call, path: `api/v1${call.path}`, headers, timeoutMs, fetch: this.#fetch }),
    ).catch((error: unknown) => Promise.reject(byDocument ? withDocument(error) : withKey(error, key ?? "")));
  }

  /**
   * Streams a response of any size that isn't JSON.
   * @param path relative to /api/v1, with a leading slash
   * @param deadlineMs the time within which the file must begin, even while a node is working
   */
  download(path: string, query: Readonly<Record<string, QueryValue>> = {}, deadlineMs?: number): Promise<Download> {
    const headers = { ...this.#headers(), accept: "application/octet-stream, application/problem+json" };
    // Skip sendForFile's checks for a backup, which has its own checksums.
    const ask = path === "/cluster/backup" ? send : sendForFile;
    const request = { query, headers };
    return this.#readWhileWorking(path, request, deadlineMs, (origin, attempt) =>
      ask(origin, attempt, (response) => ({
        server: origin.host,
        chunks: readChunks(response, { server: origin.host, requestId: headers["x-request-id"] }),
      })),
    );
  }

  /**
   * Reads a response that may take minutes. The client's own deadline only limits the search for a node that works on it.
   * @param deadlineMs ends the call even while a node is working
   */
  longRead({ path, query = {} }: Pick<RestCall, "path" | "query">, deadlineMs?: number): Promise<RestAnswer> {
    return this.#readWhileWorking(path, { query, headers: this.#headers() }, deadlineMs, sendJson);
  }

  async #readWhileWorking<Result>(
    path: string,
    request: Pick<RestRequest, "query" | "headers">,
    deadlineMs: number | undefined,
    attempt: (origin: URL, request: RestRequest) => Promise<Result>,
  ): Promise<Result> {
    const endsAt = performance.now() + (deadlineMs ?? Number.POSITIVE_INFINITY);
    let refusals = 0;
    const givesUp = (error: FolioError) => {
      if (deadlineMs !== undefined || !cannotSign(error)) return false;
      refusals++;
      return refusals >= CANNOT_SIGN_ROUNDS * this.#balancer.size;
    };
    for (let round = 1; ; round++) {
      let hasWorked = false;
      const onHeartbeat = () => {
        hasWorked = true;
      };
      try {
        return await withFailover(
          this.#balancer,
          this.#limits,
          { repeatability: "read", givesUp },
          (origin, timeoutMs) => {
            const patience = { deadlineMs: Math.max(1, endsAt - performance.now()), onHeartbeat };
            return attempt(
              origin,
              whileWorking({ ...request, path: `api/v1${path}`, timeoutMs, fetch: this.#fetch }, patience),
            );
          },
        );
      } catch (error) {
        // A node that fails after minutes of work has used up the time for a failover, so the others get it anew.
        const isLost = hasWorked && error instanceof FolioError && error.code === "NOT_EXECUTED";
        if (!isLost || deadlineMs !== undefined || round >= this.#balancer.size) throw error;
      }
    }
  }

  #headers() {
    return { "x-request-id": randomUuid(), "x-api-key": this.#apiKey, authorization: this.#authorization };
  }
}

function cannotSign(error: FolioError): boolean {
  return error instanceof RestError && Object(error.body).cause === "cannotSign";
}

/** Callers may pass a key with every call, but most routes reject one. */
function keyToSend({ repeatability, path }: RestCall, givenKey: string | undefined): string | undefined {
  if (repeatability === "keyed") return givenKey ?? randomUuid();
  return path === "/reservations" ? givenKey : undefined;
}

/** A draw for a document is safe to retry without a key. */
function drawsForDocument({ path, body }: RestCall): boolean {
  return (path === "/next" || path === "/batch") && namesDocument(String(body?.["document_ref"] ?? ""));
}

async function* readChunks(
  response: HttpResponse,
  { server, requestId }: { readonly server: string; readonly requestId: string },
): AsyncIterable<Uint8Array> {
  const reader = response.body?.getReader();
  try {
    while (reader !== undefined) {
      const { done, value } = await reader.read();
      if (done) return;
      yield value;
    }
  } catch (error) {
    if (error instanceof FolioError) throw error;
    const { message } = networkError(error, server, requestId);
    throw new FolioError("NOT_EXECUTED", `the response was cut off: ${message}`, { requestId, cause: error });
  } finally {
    await reader?.cancel().catch(() => undefined);
  }
}
