import type { Cluster, ProblemAnswer } from "./types.js";

/** How long one node may take before another is asked. */
const READ_TIMEOUT_MS = 4000;
const CHANGE_TIMEOUT_MS = 12_000;
const FILE_TIMEOUT_MS = 300_000;
/** A node that gave no answer is asked last, for as long. */
const REST_MS = 5000;

/** UNAUTHORIZED is what the calls for users and orders say. */
const LOCKED: ReadonlySet<string> = new Set(["UNAUTHENTICATED", "UNAUTHORIZED", "FORBIDDEN"]);

export class CallFailure extends Error {
  readonly code: string;
  readonly status: number;
  /** What is wrong with which field, where the API says so. */
  readonly fields: ReadonlyMap<string, string>;

  constructor(status: number, problem: ProblemAnswer) {
    super(problem.detail ?? problem.title ?? `the node answered ${status}`);
    this.status = status;
    this.code = problem.code ?? "";
    this.fields = new Map((problem.errors ?? []).map(({ field, message }) => [field, message]));
  }

  /** The call needs a key, or a better one. */
  get isLocked(): boolean {
    return LOCKED.has(this.code);
  }
}

export interface CallOptions {
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  readonly body?: unknown;
  /** A call that may be sent again to another node without doing anything twice; reading always may. */
  readonly key?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
  /** For what takes long. */
  readonly timeoutMs?: number;
}

type Listener = (key: string) => void;

/**
 * The page's way to the cluster. It begins with the node that served the page; once that one has named the others, a call
 * that finds no answer goes on to them, so that the page outlives its node. Behind a proxy the others are the proxy's matter.
 */
export class Connection {
  readonly #home: string;
  readonly #listeners = new Set<Listener>();
  readonly #restingUntil = new Map<string, number>();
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

  /** Whom to ask when this node is gone. */
  learn({ nodes }: Cluster): void {
    const { protocol, host } = new URL(this.#home);
    const served = nodes.map((node) => node.rest_address);
    if (!served.some((address) => isSameHost(address, host))) return;
    const others = served.filter((address) => address !== "" && !isSameHost(address, host));
    this.#bases = [this.#home, ...others.map((address) => `${protocol}//${address}/`)];
  }

  async get<Answer>(path: string, options: CallOptions = {}): Promise<Answer> {
    return (await this.#call("GET", path, options, options.timeoutMs ?? READ_TIMEOUT_MS)).json() as Promise<Answer>;
  }

  /** Also returns the version, for a later If-Match. */
  async versioned<Answer>(path: string, options: CallOptions = {}): Promise<Answer & { readonly etag: string }> {
    const response = await this.#call("GET", path, options, READ_TIMEOUT_MS);
    return { ...((await response.json()) as Answer), etag: response.headers.get("etag") ?? "*" };
  }

  /** Of this very node, whatever it says. */
  answerOf(base: string, path: string): Promise<Response> {
    return this.#send(base, "GET", path, {}, READ_TIMEOUT_MS);
  }

  async textOf(base: string, path: string): Promise<string> {
    const response = await this.answerOf(base, path);
    if (!response.ok) throw new CallFailure(response.status, await problemOf(response));
    return response.text();
  }

  /** With `replayed` where the answer repeats an earlier one. */
  async post<Answer extends object>(
    path: string,
    options: CallOptions = {},
  ): Promise<Answer & { readonly replayed?: boolean }> {
    const response = await this.#call("POST", path, options, options.timeoutMs ?? CHANGE_TIMEOUT_MS);
    const answer = (await response.json()) as Answer;
    return response.headers.get("idempotency-replayed") === "true" ? { ...answer, replayed: true } : answer;
  }

  /** @param etag only if this version is still there */
  async put<Answer>(path: string, body: unknown, etag?: string): Promise<Answer> {
    const options = { body, headers: etag === undefined ? {} : { "if-match": etag } };
    return (await this.#call("PUT", path, options, CHANGE_TIMEOUT_MS)).json() as Promise<Answer>;
  }

  /** As large as it may be. */
  async file(path: string, query: Readonly<Record<string, string>>, accept = "*/*"): Promise<Blob> {
    return (await this.#call("GET", path, { query, headers: { accept } }, FILE_TIMEOUT_MS)).blob();
  }

  async delete<Answer>(path: string): Promise<Answer> {
    return (await this.#call("DELETE", path, {}, CHANGE_TIMEOUT_MS)).json() as Promise<Answer>;
  }

  /** Where the others listen, this node first. */
  get bases(): readonly string[] {
    const now = Date.now();
    const rests = (base: string) => (this.#restingUntil.get(base) ?? 0) > now;
    return [...this.#bases.filter((base) => !rests(base)), ...this.#bases.filter(rests)];
  }

  async #call(method: string, path: string, options: CallOptions, timeoutMs: number): Promise<Response> {
    const mayRepeat = method === "GET" || options.key !== undefined;
    let failure: unknown;
    for (const base of this.bases) {
      try {
        const response = await this.#send(base, method, path, options, timeoutMs);
        if (response.ok) return response;
        const problem = new CallFailure(response.status, await problemOf(response));
        // 503: certainly not done, so another node may do it.
        if (response.status !== 503 && !(response.status === 504 && mayRepeat)) throw problem;
        failure = problem;
      } catch (error) {
        if (error instanceof CallFailure || options.signal?.aborted === true) throw error;
        this.#restingUntil.set(base, Date.now() + REST_MS);
        failure = error;
        if (!mayRepeat) {
          throw new CallFailure(0, {
            detail: "The connection broke off. Look whether it was done before you do it again.",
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

/** AbortSignal.any is younger than the browsers that the console is for. */
function anySignal(...signals: readonly AbortSignal[]): AbortSignal {
  const controller = new AbortController();
  for (const signal of signals) {
    if (signal.aborted) controller.abort(signal.reason);
    else signal.addEventListener("abort", () => controller.abort(signal.reason), { once: true });
  }
  return controller.signal;
}

async function problemOf(response: Response): Promise<ProblemAnswer> {
  try {
    const answer = (await response.json()) as ProblemAnswer & { readonly error?: { code: string; message: string } };
    // The calls for users and orders have errors of their own form.
    return answer.error === undefined ? answer : { code: answer.error.code, detail: answer.error.message };
  } catch {
    return {};
  }
}

/** The page came from this machine, as that of a local cluster does. */
export function isLocal(): boolean {
  return LOOPBACK.has(location.hostname);
}

const LOOPBACK = new Set(["localhost", "127.0.0.1", "[::1]"]);

/** localhost:8080 and 127.0.0.1:8080 are one node. */
function isSameHost(a: string, b: string): boolean {
  if (a === b) return true;
  const [first, second] = [new URL(`http://${a}`), new URL(`http://${b}`)];
  return first.port === second.port && LOOPBACK.has(first.hostname) && LOOPBACK.has(second.hostname);
}
