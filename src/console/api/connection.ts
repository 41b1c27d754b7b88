import type { Cluster } from "../../admin/responses.js";
import { isLoopback, isSameServer } from "../../lib/net/loopback.js";

/** How long to wait for one node before trying the next. */
const READ_TIMEOUT_MS = 4000;
const CHANGE_TIMEOUT_MS = 12_000;
const FILE_TIMEOUT_MS = 300_000;
/** How long an unresponsive node stays at the end of the list. */
const COOLDOWN_MS = 5000;

/** Error codes that call for a key. The user and order endpoints use UNAUTHORIZED. */
const LOCKED: ReadonlySet<string> = new Set(["UNAUTHENTICATED", "UNAUTHORIZED", "FORBIDDEN"]);

/** An error's body. A proxy's may have none of these fields. */
interface ProblemBody {
  readonly detail?: string;
  readonly title?: string;
  readonly code?: string;
  readonly errors?: readonly { readonly field: string; readonly message: string }[];
}

export class CallFailure extends Error {
  readonly code: string;
  readonly status: number;
  /** The API's validation messages, by field. */
  readonly fields: ReadonlyMap<string, string>;

  constructor(status: number, problem: ProblemBody) {
    super(problem.detail ?? problem.title ?? `the node answered ${status}`);
    this.status = status;
    this.code = problem.code ?? "";
    this.fields = new Map((problem.errors ?? []).map(({ field, message }) => [field, message]));
  }

  /** Whether the call needs a key, or one with more permissions. */
  get needsKey(): boolean {
    return LOCKED.has(this.code);
  }
}

export interface CallOptions {
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  readonly body?: unknown;
  /** An idempotency key, which allows a retry on another node. Reads are always retried. */
  readonly key?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
  /** Overrides the default timeout for slow calls. */
  readonly timeoutMs?: number;
}

type Listener = (key: string) => void;

/**
 * The console's REST client. It starts with the node that served the page, learns the other members from it, and fails
 * over to them, so the page outlives its node. Behind a proxy, failover is left to the proxy.
 */
export class Connection {
  readonly #home: string;
  readonly #listeners = new Set<Listener>();
  readonly #coolingUntil = new Map<string, number>();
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

  onKey(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Remembers the other members, for failover. */
  learn({ nodes }: Cluster): void {
    const { protocol, host } = new URL(this.#home);
    const served = nodes.map((node) => node.rest_address);
    if (!served.some((address) => isSameHost(address, host))) return;
    const others = served.filter((address) => address !== "" && !isSameHost(address, host));
    this.#bases = [this.#home, ...others.map((address) => `${protocol}//${address}/`)];
  }

  async get<Body>(path: string, options: CallOptions = {}): Promise<Body> {
    return (await this.#call("GET", path, options, options.timeoutMs ?? READ_TIMEOUT_MS)).json() as Promise<Body>;
  }

  /** Also returns the version, for a later If-Match. */
  async versioned<Body>(path: string, options: CallOptions = {}): Promise<Body & { readonly etag: string }> {
    const response = await this.#call("GET", path, options, READ_TIMEOUT_MS);
    return { ...((await response.json()) as Body), etag: response.headers.get("etag") ?? "*" };
  }

  /** Sends a GET to one specific node, and returns the response whatever its status. */
  fetchFrom(base: string, path: string): Promise<Response> {
    return this.#send(base, "GET", path, {}, READ_TIMEOUT_MS);
  }

  async fetchTextFrom(base: string, path: string): Promise<string> {
    const response = await this.fetchFrom(base, path);
    if (!response.ok) throw new CallFailure(response.status, await readProblem(response));
    return response.text();
  }

  /** Adds `replayed` to the result if the response repeats an earlier one. */
  async post<Body extends object>(
    path: string,
    options: CallOptions = {},
  ): Promise<Body & { readonly replayed?: boolean }> {
    const response = await this.#call("POST", path, options, options.timeoutMs ?? CHANGE_TIMEOUT_MS);
    const body = (await response.json()) as Body;
    return response.headers.get("idempotency-replayed") === "true" ? { ...body, replayed: true } : body;
  }

  /** @param etag makes the write conditional on this version */
  async put<Body>(path: string, body: unknown, etag?: string): Promise<Body> {
    const options = { body, headers: etag === undefined ? {} : { "if-match": etag } };
    return (await this.#call("PUT", path, options, CHANGE_TIMEOUT_MS)).json() as Promise<Body>;
  }

  /** Downloads a file of any size. */
  async file(path: string, query: Readonly<Record<string, string>>, accept = "*/*"): Promise<Blob> {
    return (await this.#call("GET", path, { query, headers: { accept } }, FILE_TIMEOUT_MS)).blob();
  }

  async delete<Body>(path: string): Promise<Body> {
    return (await this.#call("DELETE", path, {}, CHANGE_TIMEOUT_MS)).json() as Promise<Body>;
  }

  /** The base URLs of all nodes: the page's own first, unresponsive ones last. */
  get bases(): readonly string[] {
    const now = Date.now();
    const isCooling = (base: string) => (this.#coolingUntil.get(base) ?? 0) > now;
    return [...this.#bases.filter((base) => !isCooling(base)), ...this.#bases.filter(isCooling)];
  }

  async #call(method: string, path: string, options: CallOptions, timeoutMs: number): Promise<Response> {
    const mayRepeat = method === "GET" || options.key !== undefined;
    let failure: unknown;
    for (const base of this.bases) {
      try {
        const response = await this.#send(base, method, path, options, timeoutMs);
        if (response.ok) return response;
        const problem = new CallFailure(response.status, await readProblem(response));
        // A 503 guarantees that nothing was executed, so another node can be tried.
        if (response.status !== 503 && !(response.status === 504 && mayRepeat)) throw problem;
        failure = problem;
      } catch (error) {
        if (error instanceof CallFailure || options.signal?.aborted === true) throw error;
        this.#coolingUntil.set(base, Date.now() + COOLDOWN_MS);
        failure = error;
        if (!mayRepeat) {
          throw new CallFailure(0, {
            detail: "The connection was lost. Check whether the change went through before you try again.",
          });
        }
      }
    }
    if (failure instanceof CallFailure) throw failure;
    throw new CallFailure(0, { detail: "No node answers. The page reconnects as soon as one does." });
  }

  #send(base: string, method: string, path: string, options: CallOptions, timeoutMs: number): Promise<Response> {
    const url = new URL(path, base);
    for (const [name, value] of Object.entries(options.query ?? {})) {
      if (value !== undefined && value !== "") url.searchParams.set(name, String(value));
    }
    const timeout = AbortSignal.timeout(timeoutMs);
    return fetch(url, {
      method,
      headers: {
        ...(this.#apiKey === "" ? {} : { "x-api-key": this.#apiKey }),
        ...(options.key === undefined ? {} : { "idempotency-key": options.key }),
        ...(options.body === undefined ? {} : { "content-type": "application/json" }),
        ...options.headers,
      },
      ...(options.body === undefined ? {} : { body: JSON.stringify(options.body) }),
      signal: options.signal === undefined ? timeout : anySignal(options.signal, timeout),
      cache: "no-store",
      credentials: "omit",
    });
  }
}

/** Replaces AbortSignal.any, which some supported browsers lack. */
function anySignal(...signals: readonly AbortSignal[]): AbortSignal {
  const controller = new AbortController();
  for (const signal of signals) {
    if (signal.aborted) controller.abort(signal.reason);
    else signal.addEventListener("abort", () => controller.abort(signal.reason), { once: true });
  }
  return controller.signal;
}

async function readProblem(response: Response): Promise<ProblemBody> {
  try {
    const body = (await response.json()) as ProblemBody & { readonly error?: { code: string; message: string } };
    // The user and order endpoints have their own error format.
    return body.error === undefined ? body : { code: body.error.code, detail: body.error.message };
  } catch {
    return {};
  }
}

/** Whether the page was served from this machine, as by a local cluster. */
export function isLocal(): boolean {
  return isLoopback(location.hostname);
}

function isSameHost(a: string, b: string): boolean {
  return a === b || isSameServer(new URL(`http://${a}`), new URL(`http://${b}`));
}
