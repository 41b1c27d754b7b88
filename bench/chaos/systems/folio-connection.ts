import { Agent } from "node:http";
import { Agent as TlsAgent } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import { GrpcTransport } from "../../../src/client/grpc/transport.js";
import { FolioClient, type FolioClientOptions, FolioError, type FolioEvent } from "../../../src/client/index.js";
import type { NumberEvent } from "../events.js";
import type { Change, Failure, Request, Result } from "../history.js";
import { type CallOutcome, type HttpCall, httpCall } from "../http-call.js";
import type { StateRange } from "../states.js";
import { ATTEMPT_MS, type CallerStyle, type Connection, DEADLINE_MS, type System, withRetries } from "../system.js";
import {
  callClient,
  callClientWithList,
  type RestBody,
  type RestRequest,
  type Returned,
  restList,
  restNumbers,
  restRequest,
} from "./folio-requests.js";
import { WatchedClient } from "./watched-client.js";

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
/** How long a node may take for a page of gaps or for its status, and how long it is asked again. */
const PAGE_MS = 15_000;
const PAGE_RETRIES_MS = 60_000;
const PAGE_SIZE = 500;

/** The outcome of a call, or of a whole list. */
type Outcome = ({ readonly outcome: "ok"; readonly returned: readonly Returned[] } | Failure) & Pick<Result, "node">;

function failure(
  code: string,
  detail: string,
  { expectsRateLimit }: Pick<CallerStyle, "expectsRateLimit"> = {},
): Failure {
  if (code === "NOT_EXECUTED" || (code === "RATE_LIMIT_EXCEEDED" && expectsRateLimit))
    return { outcome: "failed", error: code };
  if (code === "OUTCOME_UNKNOWN") return { outcome: "unknown", error: code };
  return { outcome: "unexpected", error: `${code}: ${detail}` };
}

/** A node that doesn't know a sequence claims that its counter is 0, which the history's checks can judge. */
function refusal([request]: readonly Request[], code: string, detail: string, style: CallerStyle): Outcome {
  if (request?.op === "read" && code === "NOT_FOUND") return { outcome: "ok", returned: [{ first: 0 }] };
  return failure(code, detail, style);
}

/** The result of the request at this position of its list. A list that fails does so for all its requests. */
function resultAt(position: number, whole: Outcome): Result {
  if (whole.outcome !== "ok") return whole;
  const { node, returned } = whole;
  const { first, last = first, ...details } = returned[position] ?? { first: undefined };
  if (first === undefined || last === undefined)
    return { outcome: "unexpected", error: "the response has no number", node };
  return { outcome: "ok", first, last, ...details, node };
}

function callsOf(
  send: (requests: readonly Request[], isList: boolean, nodes: readonly number[]) => Promise<Outcome>,
): Required<Pick<Connection, "call" | "callList">> {
  return {
    call: async (request, nodes) => resultAt(0, await send([request], false, nodes)),
    async callList(requests, nodes) {
      const whole = await send(requests, true, nodes);
      return requests.map((_, position) => resultAt(position, whole));
    },
  };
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

type Limits = Pick<FolioClientOptions, "deadlineMs" | "retry">;

function clientOptions(
  { grpc, apiKey, tls }: FolioAccess,
  nodes: readonly number[],
  limits: Limits,
): FolioClientOptions {
  return { addresses: nodes.map(grpc).sort(), tls: tls ?? false, ...(apiKey !== undefined && { apiKey }), ...limits };
}

export function grpcClient(access: FolioAccess, nodes: readonly number[], limits: Limits): FolioClient {
  return new FolioClient(clientOptions(access, nodes, limits));
}

function unanswered(call: Exclude<CallOutcome, { kind: "answered" }>): Failure {
  return call.kind === "lost" ? { outcome: "unknown", error: call.why } : { outcome: "failed", error: "ECONNREFUSED" };
}

function restConnection(access: FolioAccess, style: CallerStyle): Connection {
  const { retries, attemptMs = ATTEMPT_MS } = style;
  const rest = restCaller(access);
  const attempt = async (requests: readonly Request[], [path, body]: RestRequest, node: number): Promise<Outcome> => {
    const call = await rest.call(node, path, { body, timeoutMs: attemptMs });
    if (call.kind !== "answered") return unanswered(call);
    const response = call.body as RestBody;
    if (call.status >= 300)
      return refusal(requests, response.code ?? String(call.status), response.detail ?? "", style);
    const returned = (response.results ?? [response]).map((one) => restNumbers(requests[0] as Request, one));
    return { outcome: "ok", returned };
  };
  return {
    protocol: "rest",
    ...callsOf((requests, isList, nodes) => {
      const sent = isList ? restList(requests) : restRequest(requests[0] as Request);
      const at = async (node: number) => ({ ...(await attempt(requests, sent, node)), node });
      return retries ? withRetries(nodes, at) : at(nodes[0] as number);
    }),
    close: rest.close,
  };
}

function grpcConnection(access: FolioAccess, style: CallerStyle): Connection {
  const { retries, attemptMs = ATTEMPT_MS } = style;
  const limits = retries ? { deadlineMs: DEADLINE_MS } : { deadlineMs: attemptMs, retry: { attemptsMax: 1 } };
  const transports = new Map<string, GrpcTransport>();
  return {
    protocol: "grpc",
    ...callsOf(async (requests, isList, nodes) => {
      // The client chooses among the nodes it was given, so a read gets one that knows only the followers.
      const key = nodes.toSorted().join();
      const transport = transports.get(key) ?? new GrpcTransport(clientOptions(access, nodes, limits));
      transports.set(key, transport);
      let node: number | undefined;
      const client = new WatchedClient(transport, (address) => {
        node = nodes.find((candidate) => access.grpc(candidate) === address);
      });
      try {
        const returned = isList
          ? await callClientWithList(client, requests)
          : [await callClient(client, requests[0] as Request)];
        return { outcome: "ok", returned, node };
      } catch (error) {
        if (!(error instanceof FolioError)) throw error;
        return refusal(requests, error.code, error.message, style);
      }
    }),
    close() {
      for (const transport of transports.values()) transport.close();
    },
  };
}

const CHANGES_BY_KIND: Readonly<Record<string, Change>> = { confirmed: "confirm", released: "release", voided: "void" };

/** One NumberEvent for each range that the event issued or changed. */
function rangesOf({ kind, ranges, documentRef: document, correlationId }: FolioEvent, sequence: string): NumberEvent[] {
  const change = CHANGES_BY_KIND[kind];
  if (change === undefined && kind !== "drawn" && kind !== "reserved") return [];
  const details = { ...(change && { change }), ...(kind === "reserved" && { reservedFor: correlationId }) };
  return ranges.map(({ firstCounter: first, lastCounter: last }) => ({ sequence, document, first, last, ...details }));
}

/** The client switches nodes by itself, but gives up if all are down. The reader then continues from its last cursor. */
async function* numberEvents(client: FolioClient, sequence: string, signal: AbortSignal): AsyncGenerator<NumberEvent> {
  let after = "";
  try {
    while (!signal.aborted) {
      try {
        for await (const event of client.events({ prefix: sequence, after, signal })) {
          after = event.cursor;
          yield* rangesOf(event, sequence);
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

type RestCaller = ReturnType<typeof restCaller>;

/** Asks again while the node is down or limits the rate. @throws Error if it doesn't serve the path */
async function readPatiently<Body>(rest: RestCaller, node: number, path: string): Promise<Body> {
  const attempt = async () => {
    const call = await rest.call(node, path, { timeoutMs: PAGE_MS });
    if (call.kind !== "answered") return unanswered(call);
    if (call.status === 200) return { outcome: "ok", body: call.body as Body } as const;
    const { code = String(call.status), detail = "" } = call.body as RestBody;
    return failure(code, detail, { expectsRateLimit: true });
  };
  const result = await withRetries([node], attempt, PAGE_RETRIES_MS);
  if (result.outcome !== "ok") throw new Error(result.error);
  return result.body;
}

interface StatesPage {
  readonly gaps?: readonly { readonly first_counter: number; readonly last_counter: number; readonly state?: string }[];
  readonly numbers?: StatesPage["gaps"];
  readonly next: string | null;
}

/**
 * The unconfirmed numbers come first. In the other order, a number that a late call released in between would be in
 * neither list, and so count as confirmed.
 */
async function readStates(rest: RestCaller, node: number, sequence: string): Promise<StateRange[]> {
  const ranges: StateRange[] = [];
  for (const list of [`unconfirmed/${sequence}?drawn_before=2999-01-01T00:00:00Z&`, `gaps/${sequence}?`]) {
    for (let after: string | null = ""; after !== null; ) {
      const cursor: string = after === "" ? "" : `&after=${encodeURIComponent(after)}`;
      const page = await readPatiently<StatesPage>(rest, node, `${list}limit=${PAGE_SIZE}${cursor}`);
      for (const { first_counter: first, last_counter: last, state = "issued" } of page.gaps ?? page.numbers ?? [])
        ranges.push({ first, last, state });
      after = page.next;
    }
  }
  return ranges;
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
  readonly nodes: readonly { readonly id: number }[];
}

/** How any Folio cluster is called. @param onStatus gets each status that `leadingTerm` reads */
export function folioCalls(
  access: FolioAccess,
  nodes: readonly number[],
  onStatus?: (node: number, status: ClusterStatus) => void,
): Required<Pick<System, "connect" | "followEvents" | "readStates" | "leadingTerm">> {
  const rest = restCaller(access);
  return {
    connect: (style) => (style.protocol === "rest" ? restConnection(access, style) : grpcConnection(access, style)),
    followEvents: (sequence, signal) =>
      numberEvents(grpcClient(access, nodes, { deadlineMs: DEADLINE_MS }), sequence, signal),
    readStates: (node, sequence) => readStates(rest, node, sequence),
    async leadingTerm(node) {
      // A timeout closes the connection, and an overloaded leader may take a minute to accept another.
      const call = await rest.call(node, "cluster", { timeoutMs: PAGE_MS });
      if (call.kind !== "answered" || call.status !== 200) return undefined;
      const status = call.body as ClusterStatus;
      onStatus?.(node, status);
      return status.leader_id === status.node_id ? status.term : undefined;
    },
  };
}
