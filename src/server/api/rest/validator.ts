import type { FastifyReply, FastifyRequest, FastifySchemaCompiler, RouteOptions } from "fastify";
import { type TSchema, Type } from "typebox";
import { type FieldError, invalidField, invalidFields, type Problem } from "../schema/problem.js";
import { noExtraProperties } from "../schema/requests.js";
import { type ignoredFieldLog, type OlderService, queryBeside, unknownFieldCheck } from "../schema/unknown-fields.js";
import { type FieldCheck, fieldCheck } from "../schema/validator.js";
import type { RestApp } from "./types.js";

/** A route without a query schema accepts no query, so that a `count` in the query of a POST isn't ignored silently. */
export function rejectUnknownQueries(app: RestApp): void {
  app.addHook("onRoute", (route) => {
    if (route.schema !== undefined) route.schema = { querystring: Type.Object({}, noExtraProperties), ...route.schema };
  });
}

/** For routes that use `tolerantValidator`: rejects body fields that are sent in the query. */
export function rejectBodyFieldsInQuery(app: RestApp): void {
  app.addHook("onRoute", (route) => {
    const body = route.schema?.body as TSchema | undefined;
    if (body !== undefined) route.schema = { querystring: queryBeside(body), ...route.schema };
  });
}

const CHANGING_METHODS: ReadonlySet<string> = new Set(["POST", "PUT", "PATCH", "DELETE"]);

/** A route that takes an idempotency key changes state, even with GET. */
export function isChanging(route: RouteOptions): boolean {
  return takesHeader(route, "idempotency-key") || [route.method].flat().some((method) => CHANGING_METHODS.has(method));
}

function takesHeader({ schema }: RouteOptions, name: string): boolean {
  const headers = schema?.headers as TSchema | undefined;
  return headers !== undefined && Object.hasOwn(schemaProperties(headers), name);
}

/** Headers that callers rely on, and the error text for a change that doesn't support them. */
const SAFETY_HEADERS = {
  "idempotency-key":
    "omitted: only draws, reservations and orders support it. A list needs none: each item's document_ref or message_id makes it safe to repeat. For other requests, check the current state before retrying",
  "if-match": "omitted: this endpoint doesn't check versions",
  "if-unmodified-since": "omitted: use If-Match with an ETag instead, on endpoints that support it",
} as const;

/** Rejects Idempotency-Key and If-Match where they aren't supported, rather than silently dropping their protection. */
export function rejectUnsupportedHeaders(app: RestApp): void {
  app.addHook("onRoute", (route) => {
    if (!isChanging(route)) return;
    const unsupported = Object.entries(SAFETY_HEADERS).filter(([name]) => !takesHeader(route, name));
    if (unsupported.length === 0) return;
    const check = (request: FastifyRequest, _reply: FastifyReply, done: (error?: Error) => void): void => {
      const first = unsupported.find(([name]) => name in request.headers);
      done(first === undefined ? undefined : invalidField(...first));
    };
    route.preValidation = [...[route.preValidation ?? []].flat(), check];
  });
}

type ValidationResult = true | { readonly value: unknown } | { readonly error: Problem };

/**
 * Compiles a route's schemas. Bodies are never coerced or given defaults, and null counts as absent. In a query,
 * integers and booleans are parsed only in their plain form: "1.5", "0x10" and "1e3" stay text and are rejected.
 */
export const requestValidator: FastifySchemaCompiler<TSchema> = ({ schema, httpPart }) => {
  const check = fieldCheck(schema);
  if (httpPart === "body") return (body: unknown) => validateBody(check, body, schema);
  if (httpPart !== "querystring") return (value: unknown) => failure(check, value) ?? true;
  const readers = queryReaders(schema);
  return (query: unknown): ValidationResult => {
    const value = readQuery(query, readers);
    return failure(check, value) ?? { value };
  };
};

/** Builds the error for a request with invalid values, misnamed fields, or both. */
type Rejection = (invalid: readonly FieldError[], unknown: readonly FieldError[]) => Problem;

/** Reports only the unknown fields if there are any, because a misspelt name usually causes the other errors. */
const unknownFirst: Rejection = (invalid, unknown) => invalidFields(unknown.length > 0 ? unknown : invalid);

/**
 * Compiles the schemas of routes that ignore unknown fields, except probable mistakes (api/schema/unknown-fields.ts).
 */
export function tolerantValidator(
  onIgnoredField: ReturnType<typeof ignoredFieldLog>,
  reject = unknownFirst,
  fallback: OlderService = {},
): FastifySchemaCompiler<TSchema> {
  return (part) => {
    const { schema, method, url, httpPart } = part;
    const validate = requestValidator(part) as (value: unknown) => ValidationResult;
    const hasFields = httpPart === "body" || httpPart === "querystring";
    const findUnknown = hasFields ? unknownFieldCheck(schema, onIgnoredField(`${method} ${url}`), fallback) : () => [];
    return (value: unknown) => {
      const result = validate(value);
      const unknown = findUnknown(value);
      const errors = result !== true && "error" in result ? result.error.errors : [];
      const invalid = errors.filter(({ field }) => !unknown.some((other) => other.field === field));
      return invalid.length + unknown.length === 0 ? result : { error: reject(invalid, unknown) };
    };
  };
}

/** preValidation: treats a missing body as {}. */
export function withoutBody(request: FastifyRequest, _reply: FastifyReply, done: () => void): void {
  if (request.body === undefined) request.body = {};
  done();
}

function failure(check: FieldCheck, value: unknown): { readonly error: Problem } | undefined {
  const errors = check(value);
  return errors.length === 0 ? undefined : { error: invalidFields(errors) };
}

/** No schema accepts null, so only a body that fails needs to be searched for nulls. */
function validateBody(check: FieldCheck, body: unknown, schema: TSchema): ValidationResult {
  const failed = failure(check, body);
  if (failed === undefined) return true;
  const value = withoutNulls(body, schema);
  return value === body ? failed : (failure(check, value) ?? { value });
}

/**
 * Many programs send null for absent fields, also in the items of a list. An unknown field keeps its null, so that a
 * typo is still reported. The search goes only as deep as the schema.
 * @returns `body` itself if nothing was removed
 */
export function withoutNulls(body: unknown, schema: TSchema | undefined): unknown {
  if (schema === undefined || typeof body !== "object" || body === null) return body;
  if (Array.isArray(body)) {
    const { items: itemSchema, maxItems = body.length } = Object(schema);
    // Such a list is rejected anyway.
    if (body.length > maxItems) return body;
    const items = body.map((item) => withoutNulls(item, itemSchema));
    return items.every((item, index) => item === body[index]) ? body : items;
  }
  let copy: Record<string, unknown> | undefined;
  for (const [name, field] of Object.entries(schemaProperties(schema))) {
    const sent: unknown = Reflect.get(body, name);
    const value = withoutNulls(sent, field);
    if (sent !== null && value === sent) continue;
    copy ??= { ...body };
    if (sent === null) delete copy[name];
    else copy[name] = value;
  }
  return copy ?? body;
}

type Properties = Readonly<Record<string, { readonly type?: string }>>;

function schemaProperties(schema: TSchema): Properties {
  return (schema as { readonly properties?: Properties }).properties ?? {};
}

type Reader = (text: string) => unknown;

function queryReaders(schema: TSchema): ReadonlyMap<string, Reader> {
  const readers = new Map<string, Reader>();
  for (const [name, { type }] of Object.entries(schemaProperties(schema))) {
    if (type === "integer") readers.set(name, readInteger);
    if (type === "boolean") readers.set(name, readBoolean);
  }
  return readers;
}

function readQuery(query: unknown, readers: ReadonlyMap<string, Reader>): unknown {
  if (typeof query !== "object" || query === null) return query;
  const read: Record<string, unknown> = { ...query };
  for (const [name, reader] of readers) {
    const sent = read[name];
    if (typeof sent === "string") read[name] = reader(sent);
  }
  return read;
}

/** 17 digits always exceed 2^53, so they stay text. */
function readInteger(text: string): unknown {
  return /^-?[0-9]{1,16}$/.test(text) ? Number(text) : text;
}

function readBoolean(text: string): unknown {
  if (text === "true") return true;
  if (text === "false") return false;
  return text;
}
