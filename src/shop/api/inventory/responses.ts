import { Readable } from "node:stream";
import type { FastifyReply, FastifyRequest } from "fastify";
import { type TSchema, Type } from "typebox";
import { instantText } from "../../../lib/time.js";
import type { Dialect } from "../../../server/api/rest/route.js";
import { yieldToEventLoop } from "../../../server/api/rest/scheduler.js";
import { Problem } from "../../../server/api/schema/problem.js";
import type { Outcome } from "../../domain/inventory/outcome.js";
import type { Product, StockEvent } from "../../domain/inventory/state.js";
import { isUnavailable } from "../wire/errors.js";

export const JSON_TYPE = "application/json";

/**
 * The older inventory system's response format: compact JSON with a final newline. Whitespace matters, because some
 * callers don't parse the JSON but search the text for `"version":` followed by digits.
 */
export const JSON_LINE: Dialect = {
  send: (reply, body) => reply.header("content-type", JSON_TYPE).send(`${JSON.stringify(body)}\n`),
};

/** After serializing this many results, `sendResults` yields to the event loop. */
const RESULTS_PER_SLICE = 500;

interface ResultList<Result> {
  /** The fields before and after the results. */
  readonly before?: object;
  readonly after: object;
  readonly results: readonly Result[];
  readonly format: (result: Result, index: number) => object;
}

/** Like `JSON_LINE`, for a list of any length. It yields to other requests while it serializes. */
export async function sendResults<Result>(
  reply: FastifyReply,
  { before = {}, after, results, format }: ResultList<Result>,
): Promise<FastifyReply> {
  // Start with the JSON up to the list's opening bracket, then append the results in slices, and then `after`.
  const written = [Buffer.from(JSON.stringify({ ...before, results: [] }).slice(0, -"]}".length))];
  for (let from = 0; from < results.length; from += RESULTS_PER_SLICE) {
    if (from > 0) await yieldToEventLoop();
    const slice = results.slice(from, from + RESULTS_PER_SLICE).map((result, index) => format(result, from + index));
    written.push(Buffer.from(`${from === 0 ? "" : ","}${JSON.stringify(slice).slice(1, -1)}`));
  }
  written.push(Buffer.from(`],${JSON.stringify(after).slice(1)}\n`));
  reply.code(200).header("content-type", JSON_TYPE);
  if (results.length <= RESULTS_PER_SLICE) return reply.send(Buffer.concat(written));
  // Allocating one buffer for the whole response would take longer than writing it in pieces.
  const length = written.reduce((sum, piece) => sum + piece.length, 0);
  return reply.header("content-length", length).send(Readable.from(written, { objectMode: false }));
}

/**
 * Formats a problem as the older inventory system did.
 * @param invalid the error code for a bad request, which differs by route
 */
export function formatProblem(problem: Problem, invalid: "bad_request" | "invalid_request") {
  // `older` is set where that system's status, code or details differ from the defaults below.
  const { message, errors, older } = problem;
  const issues = errors.map(({ field, expected }) => ({ field, issue: `expected ${expected}` }));
  const details = older.details ?? (issues.length === 0 ? undefined : issues);
  const status = older.status ?? (isUnavailable(problem) ? 503 : problem.status);
  return { status, error: { code: older.code ?? ERROR_CODES[status] ?? invalid, message, details } };
}

const ERROR_CODES: Readonly<Record<number, string>> = {
  401: "unauthorized",
  403: "forbidden",
  404: "not_found",
  429: "rate_limit_exceeded",
  500: "internal_error",
  503: "unavailable",
};

/** Marks the request for the denial log if its sender was not authorized. */
export function markIfUnauthorized(request: FastifyRequest, [first]: readonly Outcome[]): void {
  if (first?.refusal === "unauthenticated") request.problem = new Problem("UNAUTHENTICATED", first.detail);
}

export function productResponse(product: Product): object {
  const { productId, name, available, version, lastUpdated, price, setAside } = product;
  const json = { productId, name, available, version, lastUpdated: instantText(lastUpdated), price };
  return setAside === 0 ? json : { ...json, setAside };
}

export function eventResponse({ kind, product, time, documentNumber }: StockEvent, offset: number): object {
  return {
    offset,
    timestamp: instantText(time),
    eventType: kind,
    productId: product.productId,
    data: productResponse(product),
    version: product.version,
    ...(documentNumber === "" ? {} : { documentNumber }),
  };
}

interface OutcomeFields {
  readonly productId: string;
  readonly newQuantity: number;
  readonly newVersion: number;
  readonly applied: boolean;
  readonly lastUpdated: string;
  readonly documentNumber: string;
  readonly errorType: string;
  readonly errorMessage: string;
}

function outcomeFields(productId: string, outcome: Outcome): OutcomeFields {
  const { refusal, detail, quantity, version, lastUpdated, documentNumber } = outcome;
  return {
    productId,
    newQuantity: quantity,
    newVersion: version,
    applied: refusal === "",
    lastUpdated: lastUpdated === 0 ? "" : instantText(lastUpdated),
    documentNumber,
    errorType: refusal,
    errorMessage: detail,
  };
}

/** The response to a single update. Empty, 0 and false fields are left out. */
export function updateResponse(productId: string, outcome: Outcome): object {
  const fields = Object.entries(outcomeFields(productId, outcome));
  return Object.fromEntries(fields.filter(([, value]) => value !== "" && value !== 0 && value !== false));
}

/** The response for one item of a batch. Its first five fields are always present. */
export function batchItemResponse(productId: string, outcome: Outcome): object {
  const { documentNumber: _none, errorType, errorMessage, ...item } = outcomeFields(productId, outcome);
  return errorType === "" ? item : { ...item, errorType, errorMessage };
}

export function administrationResponse(productId: string, { refusal, detail, version, lastUpdated }: Outcome): object {
  if (refusal !== "") return { productId, success: false, errorType: refusal, errorMessage: detail };
  return { productId, success: true, newVersion: version, lastUpdated: instantText(lastUpdated) };
}

/** The response schemas of the inventory ports, for OpenAPI. */

const time = Type.String({ format: "date-time" });

export const product = Type.Object({
  productId: Type.String(),
  name: Type.String(),
  available: Type.Integer(),
  version: Type.Integer(),
  lastUpdated: time,
  price: Type.Number(),
  setAside: Type.Optional(Type.Integer({ description: "The quantity allotted to stores; absent if there is none" })),
});

export const fault = Type.Object({
  code: Type.String(),
  message: Type.String(),
  details: Type.Optional(Type.Array(Type.Object({ field: Type.String(), issue: Type.String() }))),
});

export const update = Type.Object({
  productId: Type.Optional(Type.String()),
  newQuantity: Type.Optional(Type.Integer({ description: "The inventory port omits this if it is 0" })),
  newVersion: Type.Optional(Type.Integer()),
  applied: Type.Optional(Type.Boolean({ description: "Absent if the update was rejected" })),
  lastUpdated: Type.Optional(time),
  documentNumber: Type.Optional(Type.String()),
  errorType: Type.Optional(Type.String()),
  errorMessage: Type.Optional(Type.String()),
  results: Type.Optional(Type.Array(Type.Object({}))),
  summary: Type.Optional(Type.Object({ total: Type.Integer(), succeeded: Type.Integer(), failed: Type.Integer() })),
});

export const page = Type.Object({
  products: Type.Array(product),
  pagination: Type.Object({
    offset: Type.Integer(),
    limit: Type.Integer(),
    total_count: Type.Integer(),
    has_more: Type.Boolean(),
  }),
});

const event = Type.Object({
  offset: Type.Integer(),
  timestamp: time,
  eventType: Type.Enum(["product_created", "product_updated", "product_deleted", "reorder_level_reached"]),
  productId: Type.String(),
  data: product,
  version: Type.Integer(),
  documentNumber: Type.Optional(Type.String()),
});

const events = Type.Object({
  events: Type.Union([Type.Array(event), Type.Null()]),
  nextOffset: Type.Integer(),
  hasMore: Type.Boolean({ description: "True whenever this page has events, even if it ends with the newest one" }),
  count: Type.Integer(),
});

const administration = Type.Object({
  results: Type.Array(Type.Object({}), {
    description: "One result for each item. The status is 200 even if items fail, so check each `success`",
  }),
  summary: Type.Object({}),
});

/** Adds the error responses that every route has. */
function withErrors(
  success: TSchema,
  others: Readonly<Record<number, TSchema>> = {},
): Readonly<Record<number, TSchema>> {
  return { 200: success, 401: fault, 429: fault, ...others };
}

export const RESPONSES = {
  product: withErrors(product, { 404: fault }),
  page: withErrors(page),
  events: withErrors(events, { 400: fault, 410: fault }),
  update: withErrors(update, {
    400: Type.Object({ ...update.properties, ...Type.Partial(fault).properties }),
    409: update,
  }),
  administration: withErrors(administration, { 400: fault, 403: fault }),
  limits: withErrors(Type.Object({}), { 403: fault, 503: fault }),
} as const;
