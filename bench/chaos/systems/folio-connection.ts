import { Agent } from "node:http";
import { Agent as TlsAgent } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import { FolioClient, type FolioClientOptions, FolioError } from "../../../src/client/index.js";
import type { DrawEvent } from "../events.js";
import type { Request, Result } from "../history.js";
import { type HttpCall, httpCall } from "../http-call.js";
import { ATTEMPT_MS, type CallerStyle, type Connection, DEADLINE_MS, type System, withRetries } from "../system.js";

export interface FolioAccess {
  /** The origin of a node's REST port. */
  rest(node: number): string;
  /** The host:port of a node's gRPC port. */
  grpc(node: number): string;
  readonly apiKey: string | undefined;
  /** Absent without TLS. */
  readonly tls?: { readonly ca?: string };
}

export const API_KEY = "chaos-administrator-key";
const REOPEN_MS = 100;
/** Longer than any run, so that no reserved number is released and issued again. */
const RESERVATION_SECONDS = 86_400;

function numbers(first: number | undefined, last = first): Result {
  if (first === undefined || last === undefined) return { outcome: "unexpected", error: "the response has no number" };
  return { outcome: "ok", first, last };
}

function failure(code: string, detail: string): Result {
  if (code === "NOT_EXECUTED") return { outcome: "failed", error: code };
  if (code === "OUTCOME_UNKNOWN") return { outcome: "unknown", error: code };
  return { outcome: "unexpected", error: `${code}: ${detail}` };
}

/** A node that doesn't know a sequence claims that its counter is 0, which the history's checks can judge. */
function refusal({ op }: Request, code: string, detail: string): Result {
  return op === "read" && code === "NOT_FOUND" ? numbers(0) : failure(code, detail);
}

function restRequest({ op, sequence: prefix, document, count, reservation }: Request): [path: string, body?: object] {
  if (op === "draw") return ["next", { prefix, document_ref: document }];
  if (op === "batch") return ["batch", { prefix, document_ref: document, count, contiguous: true }];
  if (op === "reserve") return ["reservations", { prefix, ttl_seconds: RESERVATION_SECONDS }];
  if (op === "confirm") return [`reservations/${reservation}/confirm`, { document_ref: document }];
  return [`status/${prefix}`];
}

interface RestBody {
  readonly counter?: number;
  readonly current_counter?: number;
  readonly first_counter?: number;
  readonly last_counter?: number;
  readonly reservation_id?: string;
  readonly code?: string;
  readonly detail?: string;
}

/** Makes single calls below /api/v1, on its own connections. */
export function restCaller({ rest, apiKey, tls }: FolioAccess) {
  const agent = tls === undefined ? new Agent({ keepAlive: true }) : new TlsAgent({ keepAlive: true, ...tls });
  const key = apiKey === undefined ? {} : { "x-api-key": apiKey };
  return {
    call: (node: number, path: string, call: Omit<HttpCall, "url" | "agent">) =>
      httpCall({ ...call, url: new URL(`${rest(node)}/api/v1/${path}`), agent, headers: { ...key, ...call.headers } }),
    close: () => agent.destroy(),
  };
}

export function grpcClient(
  { grpc, apiKey, tls }: FolioAccess,
  nodes: readonly number[],
  limits: Pick<FolioClientOptions, "deadlineMs" | "retry">,
): FolioClient {
  const key = apiKey === undefined ? {} : { apiKey };
  return new FolioClient({ addresses: nodes.map(grpc).sort(), tls: tls ?? false, ...key, ...limits });
}

function restConnection(access: FolioAccess, { retries, attemptMs = ATTEMPT_MS }: CallerStyle): Connection {
  const rest = restCaller(access);
  const attempt = async (request: Request, node: number): Promise<Result> => {
    const [path, body] = restRequest(request);
    const call = await rest.call(node, path, { body, timeoutMs: attemptMs });
    if (call.kind === "notSent") return { outcome: "failed", error: "ECONNREFUSED" };
    if (call.kind === "lost") return { outcome: "unknown", error: call.why };
    const response = call.body as RestBody;
    if (call.status >= 300) return refusal(request, response.code ?? String(call.status), response.detail ?? "");
    const result = numbers(
      response.counter ?? response.current_counter ?? response.first_counter,
      response.last_counter,
    );
    return request.op === "reserve" && result.outcome === "ok"
      ? { ...result, reservation: response.reservation_id }
      : result;
  };
  return {
    protocol: "rest",
    call: (request, nodes) =>
      retries ? withRetries(nodes, (node) => attempt(request, node)) : attempt(request, nodes[0] as number),
    close: rest.close,
  };
}

async function callClient(client: FolioClient, request: Request): Promise<Result> {
  const { op, sequence, document: documentRef, count } = request;
  try {
    if (op === "draw") return numbers((await client.next(sequence, { documentRef })).counter);
    if (op === "read") return numbers((await client.status(sequence)).currentCounter);
    if (op === "confirm") return numbers((await client.confirm(request.reservation ?? "", { documentRef })).counter);
    if (op === "batch") {
      const batch = await client.nextBatch(sequence, count, { documentRef, contiguous: true });
      return numbers(batch.firstCounter, batch.lastCounter);
    }
    const { counter, reservationId } = await client.reserve(sequence, { ttlSeconds: RESERVATION_SECONDS });
    const result = numbers(counter);
    return result.outcome === "ok" ? { ...result, reservation: reservationId } : result;
  } catch (error) {
    if (!(error instanceof FolioError)) throw error;
    return refusal(request, error.code, error.message);
  }
}

function grpcConnection(access: FolioAccess, { retries, attemptMs = ATTEMPT_MS }: CallerStyle): Connection {
  const limits = retries ? { deadlineMs: DEADLINE_MS } : { deadlineMs: attemptMs, retry: { attemptsMax: 1 } };
  const clients = new Map<string, FolioClient>();
  return {
    protocol: "grpc",
    call(request, nodes) {
      // The client chooses among the nodes it was given, so a read gets one that knows only the followers.
      const key = nodes.toSorted().join();
      const client = clients.get(key) ?? grpcClient(access, nodes, limits);
      clients.set(key, client);
      return callClient(client, request);
    },
    close() {
      for (const client of clients.values()) client.close();
    },
  };
}

/** The client switches nodes by itself, but gives up if all are down. The reader then continues from its last cursor. */
async function* drawEvents(client: FolioClient, sequence: string, signal: AbortSignal): AsyncGenerator<DrawEvent> {
  let after = "";
  try {
    while (!signal.aborted) {
      try {
        for await (const { kind, ranges, documentRef, cursor } of client.events({ prefix: sequence, after, signal })) {
          after = cursor;
          if (kind !== "drawn" && kind !== "reserved") continue;
          for (const { firstCounter: first, lastCounter: last } of ranges)
            yield { sequence, document: documentRef, first, last };
        }
      } catch (error) {
        if (!(error instanceof FolioError) || failure(error.code, "").outcome === "unexpected") throw error;
        await sleep(REOPEN_MS);
      }
    }
  } finally {
    client.close();
  }
}

/** The part of GET /cluster that the benchmark reads. */
export interface ClusterStatus {
  readonly cluster_id: string;
  readonly node_id: number;
  readonly leader_id: number | null;
  readonly term: number;
  readonly reason: string;
  readonly refusal?: string;
  readonly causes?: readonly string[];
}

/** How any Folio cluster is called. @param onStatus gets each status that `leadingTerm` reads */
export function folioCalls(
  access: FolioAccess,
  nodes: readonly number[],
  onStatus?: (node: number, status: ClusterStatus) => void,
): Pick<System, "connect" | "followEvents" | "leadingTerm"> {
  const rest = restCaller(access);
  return {
    connect: (style) => (style.protocol === "rest" ? restConnection(access, style) : grpcConnection(access, style)),
    followEvents: (sequence, signal) =>
      drawEvents(grpcClient(access, nodes, { deadlineMs: DEADLINE_MS }), sequence, signal),
    async leadingTerm(node) {
      const call = await rest.call(node, "cluster", { timeoutMs: ATTEMPT_MS });
      if (call.kind !== "answered" || call.status !== 200) return undefined;
      const status = call.body as ClusterStatus;
      onStatus?.(node, status);
      return status.leader_id === status.node_id ? status.term : undefined;
    },
  };
}
