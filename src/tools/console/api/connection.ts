import { FolioError } from "../../../client/error.js";
import { randomHex } from "../../../client/idempotency-lanes.js";
import {
  type Fetch,
  type HttpResponse,
  RestError,
  type RestRequest,
  send,
  sendForFile,
  sendJson,
  withReplayed,
} from "../../../client/rest/core.js";
import { whileWorking } from "../../../client/rest/long-read.js";
import { isLoopback, isSameServer } from "../../../lib/net/loopback.js";
import { propertiesOf } from "../../../lib/properties.js";
import { SINGLE_USE_ID } from "../../../lib/single-use-id.js";
import { type Api, type CallOptions, callWith, downloadWith } from "../../api-calls/calls.js";
import type { Cluster } from "../../api-calls/responses.js";
import { markSilentNodes } from "../cluster/silent-nodes.js";
import { OpenWrites, writeId } from "../writes/open-writes.js";

/** How long to wait for one node before trying the next. */
const READ_TIMEOUT_MS = 4000;
const CHANGE_TIMEOUT_MS = 12_000;
const FILE_TIMEOUT_MS = 300_000;
/** How long the page waits for another node to contradict a report of an outage. */
const SECOND_OPINION_MS = 1000;

/** A failed call. The status is 0 if there was no response. */
export class CallFailure extends Error {
  readonly code: string;
  readonly status: number;
  /** The request's field that caused it; "" if none. */
  readonly field: string;
  /** A read changes nothing, even if its outcome is unknown. */
  readonly isRead: boolean;

  constructor(cause: FolioError, isRead: boolean) {
    super(isRead && isNoResponse(cause) ? "No node responded to this request." : cause.message, { cause });
    this.isRead = isRead;
    this.code = cause.code;
    this.field = cause.field;
    this.status = cause instanceof RestError ? cause.status : 0;
  }

  /** Whether the call needs a key, or one with more permissions. */
  get needsKey(): boolean {
    return this.code === "UNAUTHENTICATED" || this.code === "FORBIDDEN";
  }
}

type Query = Readonly<Record<string, string | number | boolean | undefined>>;

interface Limits {
  readonly signal?: AbortSignal | undefined;
  /** Overrides the default timeout for slow calls. */
  readonly timeoutMs?: number;
  /** For a write without a key: if the browser resends it, the node reports an unknown outcome instead of running it. */
  readonly isSingleUse?: boolean;
}

interface PathOptions extends Limits, Pick<CallOptions, "repeatability"> {
  readonly query?: Query;
  readonly body?: unknown;
  /** An idempotency key, which allows a retry on another node. Reads are always retried. */
  readonly key?: string | undefined;
  readonly headers?: Readonly<Record<string, string>>;
  /** Who or what a write is for, in the warning after a reload. Defaults to its sequence and document. */
  readonly subject?: string;
}

type OnBytes = (bytes: number) => void;
export type Download = ReturnType<Connection["downloader"]>;

type Listener = (key: string) => void;

/**
 * The console's REST client. It starts with the node that served the page, learns the other members from it, and fails
 * over to them, so the page outlives its node. Behind a proxy, failover is left to the proxy.
 */
export class Connection {
  readonly openWrites = new OpenWrites();
  /** The base URL of the node that served the page. */
  readonly #home: string;
  readonly #listeners = new Set<Listener>();
  /** The nodes that have failed this page, the most recent last. They are only called if the others fail too. */
  readonly #failed = new Set<string>();
  #bases: readonly string[];
  #apiKey = "";

  constructor(home: string) {
    this.#home = home;
    this.#bases = [home];
  }

  get hasKey(): boolean {
    return this.#apiKey !== "";
  }

  setKey(key: string): void {
    this.#apiKey = key;
    for (const listener of this.#listeners) listener(key);
  }

  /** Whether the cluster says that it doesn't know this key. Without a response, the key gets the benefit of the doubt. */
  async rejectsKey(key: string): Promise<boolean> {
    try {
      // While keys aren't mandatory, a node treats an unknown key like none at all.
      const { caller } = await this.get<Cluster>("api/v1/cluster", { headers: { "x-api-key": key } });
      return caller.principal === "anonymous";
    } catch (error) {
      return error instanceof CallFailure && error.code === "UNAUTHENTICATED";
    }
  }

  onKey(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Reads the cluster's status. A node that is cut off reports an outage although the others serve, so the others are
   * asked too before that is believed.
   * @throws CallFailure if no node gives its status
   */
  async readCluster(signal: AbortSignal): Promise<Cluster> {
    const views: Cluster[] = [];
    const errors: FolioError[] = [];
    let onOutage = (_view: Cluster): void => undefined;
    // A frozen node would keep the page waiting until its timeout.
    const uncontradicted = new Promise<Cluster>((resolve) => {
      onOutage = (view) => void setTimeout(resolve, SECOND_OPINION_MS, view);
    });
    /** Rejects unless the node reports a healthy cluster. */
    const ask = async (base: string) => {
      const request = this.#request("GET", "api/v1/cluster", { signal });
      const response = await sendJson(new URL(base), request).catch((error: unknown) => {
        if (error instanceof FolioError && !signal.aborted) this.#noteFailure(base, error, errors);
        throw error;
      });
      const view = markSilentNodes(response.body as Cluster);
      views.push(view);
      if (view.healthy) return view;
      onOutage(view);
      return Promise.reject(view);
    };
    const [first = this.#home, ...others] = this.bases;
    const healthy = ask(first).catch(async () => {
      const view = await Promise.any(others.map(ask));
      // Even if this response came too late, the next poll starts with another node.
      this.#askLast(first);
      return view;
    });
    const view = await Promise.race([healthy, uncontradicted]).catch(() => views[0]);
    signal.throwIfAborted();
    if (view === undefined) throw finalFailure(true, errors);
    this.#learn(view);
    return view;
  }

  /** Remembers the other members, for failover. */
  #learn({ nodes }: Cluster): void {
    const { protocol, host } = new URL(this.#home);
    const served = nodes.map((node) => node.rest_address).filter((address) => address !== "");
    // If no member has the page's address, the page came through a proxy, and the members may be out of reach.
    if (!served.some((address) => isSameHost(address, host))) return;
    const others = served.filter((address) => !isSameHost(address, host));
    this.#bases = [this.#home, ...others.map((address) => `${protocol}//${address}/`)];
  }

  /** Calls an endpoint by its name. Only the shop's pages spell out paths. */
  readonly call = callWith<CallOptions & Limits>(async ({ method, path, isLongRead, ...fields }, options = {}) => {
    const all = { ...fields, ...options, key: options.idempotencyKey };
    const attempt: typeof sendJson = (base, request) => sendJson(base, isLongRead ? whileWorking(request) : request);
    return withReplayed(await this.#call(method, `api/v1${path}`, all, attempt));
  });

  /** Returns a function that downloads a file, and reports how many bytes have arrived. */
  downloader(onBytes?: OnBytes) {
    return downloadWith(({ path, query }) => this.file(`api/v1${path}`, query, "*/*", onBytes));
  }

  /** Returns a client whose calls are all aborted when the signal fires. */
  until(signal: AbortSignal): Api {
    return { call: (name, request, options) => this.call(name, request, { ...options, signal }) };
  }

  async get<Body>(path: string, options: PathOptions = {}): Promise<Body> {
    return (await this.#call("GET", path, options, sendJson)).body as Body;
  }

  /** Also returns the version, for a later If-Match. */
  async versioned<Body>(path: string, options: PathOptions = {}): Promise<Body & { readonly etag: string }> {
    const { body, headers } = await this.#call("GET", path, options, sendJson);
    return { ...(body as Body), etag: headers.get("etag") ?? "*" };
  }

  /** Sends a GET to one specific node, and returns the response whatever its status. */
  fetchFrom(base: string, path: string): Promise<Response> {
    const headers = this.hasKey ? { "x-api-key": this.#apiKey } : {};
    const init = { headers, cache: "no-store", signal: AbortSignal.timeout(READ_TIMEOUT_MS) } as const;
    return pageFetch(undefined)(new URL(path, base).href, init);
  }

  fetchTextFrom(base: string, path: string): Promise<string> {
    return send(new URL(base), this.#request("GET", path, {}), (response) => response.text());
  }

  /** Adds `replayed` to the result if the response repeats an earlier one. */
  async post<Body extends object>(
    path: string,
    options: PathOptions = {},
  ): Promise<Body & { readonly replayed?: boolean }> {
    return withReplayed(await this.#call("POST", path, options, sendJson)) as Body;
  }

  /** @param etag makes the write conditional on this version */
  async put<Body>(path: string, body: unknown, etag?: string): Promise<Body> {
    const options = { body, headers: etag === undefined ? {} : { "if-match": etag }, isSingleUse: true };
    return (await this.#call("PUT", path, options, sendJson)).body as Body;
  }

  /** Downloads a file of any size. */
  file(path: string, query: Query, accept = "*/*", onBytes?: OnBytes): Promise<Blob> {
    const options = { query, headers: { accept }, timeoutMs: FILE_TIMEOUT_MS };
    return this.#call("GET", path, options, (base, request) =>
      sendForFile(base, whileWorking(request), (file) => readBlob(file, onBytes)),
    );
  }

  async delete<Body>(path: string): Promise<Body> {
    return (await this.#call("DELETE", path, {}, sendJson)).body as Body;
  }

  /** The base URLs of all nodes: the page's own first, and those that have failed last. */
  get bases(): readonly string[] {
    const failed = [...this.#failed].filter((base) => this.#bases.includes(base));
    return [...this.#bases.filter((base) => !this.#failed.has(base)), ...failed];
  }

  /** The page doesn't return to a node on trial, because a write that is sent to a dead one has an unknown outcome. */
  #askLast(base: string): void {
    this.#failed.delete(base);
    this.#failed.add(base);
  }

  /** Sends a request, and remembers a write until its outcome is known. */
  #call<Result>(
    method: string,
    path: string,
    options: PathOptions,
    attempt: (base: URL, request: RestRequest) => Promise<Result>,
  ): Promise<Result> {
    const send = () => this.#failOver(method, path, options, attempt);
    const { body, key } = options;
    const { dry_run: isDryRun, reset_key: anyKey = key, prefix, document_ref: document } = propertiesOf(body);
    if (method === "GET" || isDryRun || path.endsWith("sequences/plan")) return send();
    const request = anyKey === undefined ? undefined : { body, key };
    const subject = options.subject ?? [prefix, document && `(document ${document})`].filter(Boolean).join(" ");
    const write = { id: writeId(path, anyKey), path, sentAt: new Date().toISOString(), subject, request };
    return this.openWrites.track(write, send);
  }

  /**
   * Sends a request, failing over to the next node if that is safe. Each node is tried at most once, because pages poll
   * anyway and the user can click again.
   */
  async #failOver<Result>(
    method: string,
    path: string,
    options: PathOptions,
    attempt: (base: URL, request: RestRequest) => Promise<Result>,
  ): Promise<Result> {
    const isRead = method === "GET" || options.repeatability === "read";
    const mayRepeat = isRead || options.key !== undefined;
    const errors: FolioError[] = [];
    for (const base of this.bases) {
      try {
        return await attempt(new URL(base), this.#request(method, path, options));
      } catch (error) {
        if (!(error instanceof FolioError) || options.signal?.aborted === true) throw error;
        this.#noteFailure(base, error, errors);
        if (error.code !== "NOT_EXECUTED" && !(error.code === "OUTCOME_UNKNOWN" && mayRepeat)) break;
      }
    }
    throw finalFailure(isRead, errors);
  }

  /** Adds the error to those of a call, newest first. A node that didn't respond is asked last from now on. */
  #noteFailure(base: string, error: FolioError, errors: FolioError[]): void {
    errors.unshift(error);
    if (isNoResponse(error)) this.#askLast(base);
  }

  #request(
    method: string,
    path: string,
    { query = {}, body, key, headers, signal, timeoutMs, isSingleUse }: PathOptions,
  ): RestRequest {
    // The resend of a conditional write would be rejected as if another user had made the change.
    const id = isSingleUse || headers?.["if-match"] ? SINGLE_USE_ID + randomHex(8) : undefined;
    return {
      method,
      path,
      query: Object.fromEntries(Object.entries(query).filter(([, value]) => value !== "")),
      body,
      headers: { "x-api-key": this.#apiKey || undefined, "idempotency-key": key, "x-request-id": id, ...headers },
      timeoutMs: timeoutMs ?? (method === "GET" ? READ_TIMEOUT_MS : CHANGE_TIMEOUT_MS),
      fetch: pageFetch(signal),
    };
  }
}

function readBlob({ body, headers }: HttpResponse, onBytes: OnBytes | undefined): Promise<Blob> {
  let bytes = 0;
  const counter = new TransformStream<Uint8Array, Uint8Array>({
    transform: (chunk, output) => {
      bytes += chunk.length;
      onBytes?.(bytes);
      output.enqueue(chunk);
    },
  });
  const type = headers.get("content-type") ?? "";
  return new Response(body?.pipeThrough(counter), { headers: { "content-type": type } }).blob();
}

function isNoResponse(error: FolioError): boolean {
  return error.code === "OUTCOME_UNKNOWN" && !(error instanceof RestError);
}

/**
 * Picks the error to show after all attempts have failed. If any attempt at a write had an unknown outcome, that error
 * wins: the write may have happened, even if another node rejected the retry. Otherwise, a node's response says more
 * than another node's silence.
 * @param errors newest first
 */
function finalFailure(isRead: boolean, errors: readonly FolioError[]): CallFailure {
  const unknown = errors.find(({ code }) => code === "OUTCOME_UNKNOWN" && !isRead);
  const response = errors.find((error) => !isNoResponse(error));
  return new CallFailure(unknown ?? response ?? (errors[0] as FolioError), isRead);
}

/**
 * A `fetch` that sends no cookies, and is aborted by either the request's own signal or `other`. It combines the two
 * manually, because some supported browsers lack AbortSignal.any.
 */
export function pageFetch(other: AbortSignal | undefined): Fetch<Response> {
  return (url, init) => {
    const controller = new AbortController();
    for (const signal of [init.signal, other]) {
      if (signal?.aborted === true) controller.abort(signal.reason);
      signal?.addEventListener("abort", () => controller.abort(signal.reason), { once: true });
    }
    return fetch(url, { ...init, signal: controller.signal, credentials: "omit" });
  };
}

/** Whether a 401 is due to the node's address or the page's. Only its message says so, and signing in may not help. */
export function isAboutAddress(message: string): boolean {
  return message.includes("requires a valid API key, because ");
}

/** A browser can't send characters such as € in a header, and would report that like a network error. */
export function isSendableKey(key: string): boolean {
  return !/[^ -\u00ff]/.test(key);
}

/** Whether the page was served from this machine, as by a local cluster. */
export function isLocal(): boolean {
  return isLoopback(location.hostname);
}

function isSameHost(a: string, b: string): boolean {
  return a === b || isSameServer(new URL(`http://${a}`), new URL(`http://${b}`));
}
