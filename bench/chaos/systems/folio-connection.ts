import { Agent } from "node:http";
import { FolioClient, FolioError } from "../../../src/client/index.js";
import type { Request, Result } from "../history.js";
import { httpCall } from "../http-call.js";
import { ATTEMPT_MS, type CallerStyle, type Connection, DEADLINE_MS, withRetries } from "../system.js";

export interface FolioAddresses {
  /** The origin of a node's REST port. */
  rest(node: number): string;
  /** The host:port of a node's gRPC port. */
  grpc(node: number): string;
}

export const API_KEY = "chaos-administrator-key";
const HEADERS = { "x-api-key": API_KEY };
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

function restConnection(cluster: FolioAddresses, { retries, attemptMs = ATTEMPT_MS }: CallerStyle): Connection {
  const agent = new Agent({ keepAlive: true });
  const attempt = async (request: Request, node: number): Promise<Result> => {
    const [path, body] = restRequest(request);
    const url = new URL(`${cluster.rest(node)}/api/v1/${path}`);
    const call = await httpCall({ url, agent, body, headers: HEADERS, timeoutMs: attemptMs });
    if (call.kind === "notSent") return { outcome: "failed", error: "ECONNREFUSED" };
    if (call.kind === "lost") return { outcome: "unknown", error: call.why };
    const response = call.body as RestBody;
    if (call.status >= 300) return failure(response.code ?? String(call.status), response.detail ?? "");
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
    close: () => agent.destroy(),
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
    return failure(error.code, error.message);
  }
}

function grpcConnection(cluster: FolioAddresses, { retries, attemptMs = ATTEMPT_MS }: CallerStyle): Connection {
  const limits = retries ? { deadlineMs: DEADLINE_MS } : { deadlineMs: attemptMs, retry: { attemptsMax: 1 } };
  const clients = new Map<string, FolioClient>();
  return {
    protocol: "grpc",
    call(request, nodes) {
      // The client chooses among the nodes it was given, so a read gets one that knows only the followers.
      const addresses = nodes.map((node) => cluster.grpc(node)).sort();
      const client = clients.get(addresses.join()) ?? new FolioClient({ addresses, apiKey: API_KEY, ...limits });
      clients.set(addresses.join(), client);
      return callClient(client, request);
    },
    close() {
      for (const client of clients.values()) client.close();
    },
  };
}

export function connectToFolio(cluster: FolioAddresses, style: CallerStyle): Connection {
  return style.protocol === "rest" ? restConnection(cluster, style) : grpcConnection(cluster, style);
}

const statusAgent = new Agent({ keepAlive: true });

export async function folioLeadingTerm(cluster: FolioAddresses, node: number): Promise<number | undefined> {
  const url = new URL(`${cluster.rest(node)}/api/v1/cluster`);
  const call = await httpCall({ url, agent: statusAgent, headers: HEADERS, timeoutMs: ATTEMPT_MS });
  const status = (call.kind === "answered" ? call.body : {}) as { readonly leader_id?: number; readonly term?: number };
  return status.leader_id === node ? status.term : undefined;
}
