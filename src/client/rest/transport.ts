import type { ConfigInfo } from "../../generated/sequentialid/sequential_id.js";
import { propertiesOf } from "../../lib/properties.js";
import { checkClientOptions, checkValue, invalid, snakeCase } from "../arguments.js";
import { LoadBalancer } from "../balancer.js";
import { FolioError } from "../error.js";
import { type RetryLimits, retryLimits, withFailover } from "../failover.js";
import { requireUnicode } from "../fields.js";
import { LanesByCaller, randomUuid } from "../idempotency-lanes.js";
import { subjectOf, type Token, withToken } from "../token.js";
import type { Call, RequestOf, ResponseOf, RpcName } from "../transport.js";
import { explainUnreached, type Fetch, originOf, RestError, sendJson, withReplayed } from "./core.js";
import { CLIENT_ROUTES, type Route, toHttp } from "./routes.js";

export interface FolioClientOptions {
  /** The nodes' REST addresses, such as https://folio-1:8080 or https://gateway/folio. Calls go to each in turn, and fail over. */
  readonly addresses: readonly string[];
  readonly apiKey?: string | undefined;
  /** An access token, such as a tenant's, or a function that returns a valid one for each call. */
  readonly token?: Token | undefined;
  /** The timeout for a call, including retries. Default: 15 000. */
  readonly deadlineMs?: number;
  readonly retry?: Partial<Omit<RetryLimits, "deadlineMs">>;
  /** Replaces the global `fetch`, for example to trust a private certificate authority. */
  readonly fetch?: typeof fetch;
}

/**
 * Clients with the same addresses, API key and token subject share their lanes. Serverless code often creates a client
 * for each request. If each of those opened its own lane, the cluster would have to store one key per request.
 */
const sharedLanes = new LanesByCaller();

/** Sends the gRPC client's requests over REST, with the same failover and retries. */
export class RestTransport {
  readonly #balancer: LoadBalancer<URL>;
  readonly #addressesAndKey: string;
  readonly #limits: RetryLimits;
  readonly #apiKey: string | undefined;
  readonly #token: Token | undefined;
  readonly #fetch: Fetch | undefined;

  constructor(options: FolioClientOptions) {
    this.#limits = retryLimits(options);
    if (!Array.isArray(options.addresses)) throw invalid("addresses", 'must be an array of "http://host:port"');
    const origins = options.addresses.map((address) => originOf(address, "addresses"));
    const isSecure = origins.every(({ protocol }) => protocol === "https:");
    checkClientOptions(options, ["addresses", "token", "fetch"], isSecure, "write the addresses with https://");
    this.#apiKey = checkValue(options.apiKey, "text", "apiKey");
    this.#token = options.token;
    const { fetch } = options;
    // A program's wrapper may call the methods of `Headers`.
    this.#fetch = fetch && ((url, init) => fetch(url, { ...init, headers: new Headers(init.headers) }));
    this.#balancer = new LoadBalancer(origins, (last) => explainUnreached(origins, last));
    this.#addressesAndKey = `${origins}\n${this.#apiKey}\n`;
  }

  get deadlineMs(): number {
    return this.#limits.deadlineMs;
  }

  close(): void {
    this.#balancer.close();
  }

  async run<Name extends RpcName>(
    name: Name,
    request: Partial<RequestOf<Name>>,
    call: Call,
  ): Promise<ResponseOf<Name>> {
    requireUnicode(request);
    const { requestId = randomUuid(), deadlineMs = this.#limits.deadlineMs } = call.options;
    // Use short attempts. fetch can't close pooled connections that a firewall has silently dropped, so the deadline
    // must allow one timeout per node, and still leave time to succeed.
    const rules = { ...call, attemptsInDeadline: this.#balancer.size + 2 };
    const response = await withToken(this.#token, deadlineMs, (authorization, callMs) => {
      if (this.#balancer.closed) throw new FolioError("NOT_EXECUTED", "this client was closed");
      const headers = { authorization, "x-api-key": this.#apiKey, "x-request-id": requestId };
      return sharedLanes
        .of(this.#addressesAndKey + subjectOf(authorization))
        .run(call.draw, request, callMs, (keyed, leftMs) =>
          withFailover(this.#balancer, { ...this.#limits, deadlineMs: leftMs }, rules, (origin, timeoutMs) => {
            const ask = this.#asker(origin, headers, performance.now() + timeoutMs);
            return (CALLS[name] ?? same(name as Route))(toJson(keyed), ask);
          }),
        );
    });
    return response as ResponseOf<Name>;
  }

  /** Returns the function that sends one attempt's requests to a node. They must all finish by `endsAt`. */
  #asker(origin: URL, callHeaders: Texts, endsAt: number): Ask {
    return async (route, given, extraHeaders) => {
      const { idempotency_key: key, deadline_ms: _deadline, request_id: _id, ...fields } = given;
      const headers = { ...callHeaders, "idempotency-key": key as string | undefined, ...extraHeaders };
      const timeoutMs = Math.max(1, endsAt - performance.now());
      try {
        const request = { ...toRequest(route, fields), headers, timeoutMs, fetch: this.#fetch };
        return withReplayed(await sendJson(origin, request)) as Json;
      } catch (error) {
        throw renameField(error, (field) => FIELDS[field] ?? field);
      }
    };
  }
}

/** JSON on its way between two typed forms, whose results test/client/fetch.test.ts compares. */
type Json = Record<string, unknown>;
type Texts = Readonly<Record<string, string | undefined>>;

/** Makes one request. The health check is the only route outside /api/v1. */
type Ask = (route: Route | "health", fields: Json, headers?: Texts) => Promise<Json>;

/** Takes a request's fields in snake_case, and returns the RPC's response message. */
type RestCall = (request: Json, ask: Ask) => Promise<Json>;

/** gRPC's names of the fields that REST's errors name differently. */
const FIELDS: Texts = { "idempotency-key": "idempotency_key", from: "from_time", to: "to_time", id: "reservation_id" };

/** REST's names of the settings that gRPC names differently. */
const SETTINGS: Readonly<Record<string, string>> = {
  format: "format_template",
  padding: "padding_length",
  initial_value: "start",
  max_value: "maximum",
};

/** The fields of REST's responses that the gRPC messages lack, and so the clients leave out. */
const ONLY_IN_REST_STATUS = ["version", "last_audit_counter", "redis_healthy", "queue_healthy", "database_healthy"];
// biome-ignore format: several to a line
const ONLY_IN_REST_DEFINITION = [
  "format_template", "padding_length", "explicit", "warning", "notice", "removed_protections", "message",
  "created_at", "updated_at",
];

/** The largest batch for which a node lists every number. */
const FULL_NUMBERS_MAX = 10_000;

/**
 * Implements an RPC whose REST route has the same fields.
 * @param defaults the response's fields that REST may leave out
 */
function same(route: Route, defaults?: Json): RestCall {
  return async (request, ask) => ({ ...defaults, ...toMessage(await ask(route, request)) });
}

/** Implements an RPC that returns one page of a list. Drops `prefix`, which only the REST response has. */
function page(route: Route): RestCall {
  return async (request, ask) => toMessage(omit(await ask(route, request), ["prefix"]));
}

/** Implements confirm or release, which have one route for a reservation and another for a single number. */
function settle(action: "confirm" | "release"): RestCall {
  return ({ reservation_id: id, ...request }, ask) =>
    id === undefined ? same(action)(request, ask) : same(`${action}Reservation`)({ id, ...request }, ask);
}

/**
 * Implements an RPC that takes a list in `field`, and returns a result for each item.
 * @param defaults a result's fields that REST may leave out
 */
function list(route: Route, field: string, defaults?: Json): RestCall {
  return async (request, ask) => {
    const { results } = await ask(route, { ...request, [field]: (request[field] as Json[]).map(toJson) });
    return { results: (results as Json[]).map((result) => ({ ...defaults, ...toMessage(result) })) };
  };
}

/** The flags that REST leaves out of a draw's response when they are false. */
const DRAWN = { replayed: false, created: false };

/** The RPCs that have no route of the same name, except those that the fetch client never calls. */
type RenamedRpc = Exclude<RpcName, Route | "streamNext" | "watch" | "exportRecords" | "healthCheck">;

/** The RPCs whose route has another name or other fields. Any other RPC goes to the route with its name. */
const CALLS: Record<RenamedRpc, RestCall> & Partial<Record<RpcName, RestCall>> = {
  getNext: same("drawNumber", DRAWN),
  getNextBatch: async (request, ask) => {
    const expand = (request["count"] as number) <= FULL_NUMBERS_MAX;
    return toBatch(await ask("drawNumbers", { contiguous: true, expand, ...request }));
  },
  numberDocuments: list("numberDocuments", "documents", DRAWN),
  confirm: settle("confirm"),
  confirmBatch: list("confirmBatch", "numbers"),
  release: settle("release"),
  releaseBatch: list("releaseBatch", "numbers"),
  void: ({ reservation_id: _, ...request }, ask) => same("void")(request, ask),
  voidBatch: list("voidBatch", "numbers"),
  listGaps: page("listGaps"),
  listUnconfirmed: page("listUnconfirmed"),
  validate: same("validateNumbers"),
  listCheckpoints: same("listCheckpoints", { earlier: [] }),
  importNumbers: ({ numbers, last_numbers: ends, ...request }, ask) => {
    const listed = { ...request, numbers: (numbers as Json[]).map(toJson) };
    const lastNumbers = (ends as string[]).length === 0 ? undefined : ends;
    return same("takeNumbersOver", { drawnMeanwhile: [] })({ ...listed, last_numbers: lastNumbers }, ask);
  },
  resetCounter: ({ scope, ...request }, ask) =>
    ask("resetCounter", { ...request, ...toJson(scope as Json) }).then(
      (done) => toMessage(omit(done, ["reset_id"])),
      (error: unknown) =>
        Promise.reject(renameField(error, (field) => (camelCase(field) in (scope as Json) ? `scope.${field}` : field))),
    ),
  findDocument: (request, ask) =>
    ask("findNumbers", request).then(
      (batch) => ({ found: true, numbers: toBatch({ ...batch, replayed: true }) }),
      notFound,
    ),
  // Uses /config/:prefix, because /sequences/:prefix can't read a sequence named "activity" or "plan": those two paths
  // belong to other routes.
  getConfig: (request, ask) =>
    ask("getDefinition", request).then((config) => ({ found: true, config: toConfig(config) }), notFound),
  getStatus: async (request, ask) => {
    const { prefix, consistency } = request;
    const status = toMessage(omit(await ask("getStatus", request), ONLY_IN_REST_STATUS));
    const config = await ask("getDefinition", consistency === "local" ? { prefix, consistency } : { prefix });
    return { unfinishedImports: [], ...status, config: toConfig(config) };
  },
  updateConfig,
  audit: async ({ limit, newest_first, from_time: from, to_time: to, ...filter }, ask) => {
    const query = { ...filter, from, to, limit: limit || undefined, order: newest_first ? "desc" : undefined };
    const { records, next } = await ask("listAllRecords", query);
    return { records: (records as Json[]).map(toEvent), next };
  },
  health: async (_request, ask) => {
    const health = await ask("health", {}).catch((error: unknown) => {
      // A node that isn't ready says why in a 503.
      if (error instanceof RestError && propertiesOf(error.body)["ready"] === false) return error.body as Json;
      throw error;
    });
    const names = "version node_id leader_id term commit_index applied_index cluster_id cluster_healthy".split(" ");
    const details = Object.fromEntries(names.map((name) => [name, String(health[name] ?? "")]));
    // The statuses are SERVING (0) and NOT_SERVING (1) of gRPC's HealthResponse.
    return health["ready"]
      ? { status: 0, message: "serving", details }
      : { status: 1, message: health["reason"], details };
  },
};

async function updateConfig({ config: given, expected_version: _, ...request }: Json, ask: Ask): Promise<Json> {
  const config = given as ConfigInfo & { readonly template?: string };
  const { version, template: _template, ...settings } = config;
  for (const [name, value] of Object.entries(settings)) {
    // An empty string clears a setting, so it has to be sent.
    request[SETTINGS[snakeCase(name)] ?? snakeCase(name)] = typeof value === "bigint" ? Number(value) : value;
  }
  request["ranges"] = config.ranges?.items.map(toJson);
  const headers = { "if-match": version === undefined ? undefined : `"${version}"` };
  const inConfig = (field: string) => {
    if (field === "If-Match") return "config.version";
    const name = Object.keys(SETTINGS).find((setting) => SETTINGS[setting] === field) ?? field;
    return camelCase(name) in config ? `config.${name}` : field;
  };
  const definition = await ask("setDefinition", request, headers).catch((error: unknown) =>
    Promise.reject(renameField(error, inConfig)),
  );
  // REST's own `warning` is only one of them. The API promises that all follow the first semicolon of `message`.
  const [, warning] = /; (.+)/s.exec(String(definition["message"])) ?? [];
  return { config: { ...toConfig(definition), warning } };
}

function toRequest(route: Route | "health", fields: Json) {
  if (route === "health") return { path: "health" };
  const call = toHttp(CLIENT_ROUTES[route], fields);
  return { ...call, path: `api/v1${call.path}` };
}

function renameField(error: unknown, rename: (field: string) => string): unknown {
  return error instanceof FolioError ? Object.assign(error, { field: rename(error.field) }) : error;
}

/**
 * Turns Folio's NOT_FOUND into `found: false`. A proxy's 404, or a node's for a wrong path, stays an error, because it
 * says nothing about the document or the sequence.
 */
function notFound(error: unknown): Json {
  const isAbsent = error instanceof RestError && error.isProblem && error.code === "NOT_FOUND";
  if (isAbsent && propertiesOf(error.body)["cause"] !== "noRoute") return { found: false };
  throw error;
}

/** Converts a message's top-level fields to REST's JSON. Drops empty strings, which mean "absent" in protobuf. */
function toJson(message: object): Json {
  const json: Json = {};
  for (const [name, value] of Object.entries(message)) {
    if (value !== undefined && value !== "") json[snakeCase(name)] = typeof value === "bigint" ? Number(value) : value;
  }
  return json;
}

/**
 * Converts REST's JSON to the shape of a gRPC message. Integers stay numbers, because the generated code that reads the
 * message accepts both numbers and bigints.
 */
function toMessage(json: Json): Json {
  return Object.fromEntries(Object.entries(json).map(([name, value]) => [camelCase(name), toValue(value)]));
}

function toValue(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(toValue);
  return typeof value === "object" && value !== null ? toMessage(value as Json) : (value ?? undefined);
}

function omit(json: Json, names: readonly string[]): Json {
  return Object.fromEntries(Object.entries(json).filter(([name]) => !names.includes(name)));
}

function camelCase(name: string): string {
  return name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
}

function toBatch({ first_counter: startCounter, last_counter: endCounter, contiguous: _, ...batch }: Json): Json {
  return { ...DRAWN, imported: false, fullNumbers: [], startCounter, endCounter, ...toMessage(batch) };
}

function toConfig(definition: Json): Json {
  const renamed = Object.entries(SETTINGS).map(([name, restName]) => [name, definition[restName]]);
  const same = omit(definition, ONLY_IN_REST_DEFINITION);
  return toMessage({ ...same, ...Object.fromEntries(renamed), ranges: { items: same["ranges"] ?? [] } });
}

const EVENT_TEXTS =
  `message_id kind prefix time principal client_id generated_by correlation_id request_id period scope_key site
partition document_type first_full_number last_full_number document_ref document_date cursor`.split(/\s/);

/** Converts a REST audit record to gRPC's message. Fields that the message lacks go into its `details`, as text. */
function toEvent(record: Json): Json {
  const event: Json = { epoch: 0, count: 0, ranges: [], numbers: [] };
  const details: Json = {};
  for (const name of EVENT_TEXTS) event[name] = "";
  for (const [name, value] of Object.entries(record)) {
    if (name in event) event[name] = value;
    else if (value !== "") details[name] = typeof value === "string" ? value : JSON.stringify(value);
  }
  return { ...toMessage(event), details };
}
