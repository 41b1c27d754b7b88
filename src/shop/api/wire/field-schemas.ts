import type { IncomingHttpHeaders } from "node:http";
import type { FastifyRequest } from "fastify";
import { type Static, type TObject, type TProperties, type TSchema, Type } from "typebox";
import { parseCondition, resolveExpectedVersion } from "../../../server/api/rest/etag.js";
import { KEY_HEADER, readIdempotencyKey } from "../../../server/api/rest/request-context.js";
import { Problem } from "../../../server/api/schema/problem.js";
import { optional, withPurpose } from "../../../server/api/schema/purpose.js";

/** Adds a description to a schema. It completes the error message "expected …". */
export function described<Schema extends TSchema>(schema: Schema, description: string): Schema {
  return Object.assign(schema, { description });
}

/** An integer in a path or a query. It has at most 15 digits, so it is always a safe integer. */
export function integerParameter(description: string) {
  return described(Type.String({ pattern: "^[0-9]{1,15}$" }), description);
}

export const positiveInteger = () =>
  described(Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER }), "a positive integer");

/** The schema of routes without query parameters. */
export const noQuery = Type.Object({});

export const idParams = Type.Object({ id: withPurpose(integerParameter("an integer"), "The record's id") });

/** Erases the fields' static types, so that handlers can only read them through the dialect (orders/dialects.ts). */
export function dialectFields(fields: TProperties): object {
  return fields;
}

export const timeField = () => Type.String({ format: "date-time" });

const KINDS = Symbol("kinds of a body");

/**
 * The schema of a body with two forms. A request is validated against `special` if it has the first field of that
 * schema, and against `usual` otherwise. OpenAPI shows one object with the fields of both instead of a union, so that
 * generated clients keep working.
 */
export function eitherBody<Special extends TObject, Usual extends TObject>(special: Special, usual: Usual) {
  const { examples: own = [] } = special as { readonly examples?: readonly unknown[] };
  const { examples = [] } = usual as { readonly examples?: readonly unknown[] };
  const required = usual.required?.filter((field) => special.required?.includes(field));
  const properties = { ...special.properties, ...usual.properties };
  const both = { type: "object", required, properties, examples: [...examples, ...own] };
  return Object.defineProperty(Type.Unsafe<Static<Special> | Static<Usual>>(both), KINDS, { value: [special, usual] });
}

/** The two forms of an `eitherBody` schema; undefined for any other. */
export function kindsOf(schema: TSchema): readonly [TObject, TObject] | undefined {
  return (schema as { readonly [KINDS]?: readonly [TObject, TObject] })[KINDS];
}

const KEY_LENGTH_MAX = 200;

/** The idempotency key of routes that create a record, in the body or in a header. */
export const keyFields = {
  body: {
    idempotency_key: optional(
      described(
        Type.String({ pattern: `^[\\x20-\\x7e]{1,${KEY_LENGTH_MAX}}$` }),
        `1 to ${KEY_LENGTH_MAX} printable ASCII characters, like the Idempotency-Key header`,
      ),
      "Makes the call safe to retry",
    ),
  },
  headers: Type.Object({
    "idempotency-key": optional(
      described(
        Type.String({ minLength: 1, maxLength: KEY_LENGTH_MAX }),
        `a string of 1 to ${KEY_LENGTH_MAX} characters; a retry with the same key changes nothing`,
      ),
      "Makes the call safe to retry",
    ),
  }),
};

/** The request's idempotency key, from its header or its body. @throws Problem if both are given and differ */
export function keyOf(request: FastifyRequest<{ Body: { readonly idempotency_key?: string } }>): string | undefined {
  const { idempotency_key: written } = request.body;
  const sent = readIdempotencyKey(request);
  if (written === undefined || sent === undefined || written === sent) return sent ?? written;
  throw new Problem(
    "VALIDATION_ERROR",
    `idempotency_key: expected the same value as the ${KEY_HEADER} header, or no value`,
  );
}

/** The author to record in a command. `principal` is "" on ports that don't authenticate callers. */
export function authorOf({ id, principal = "", keyId, isAdministrator }: FastifyRequest) {
  return { principal, requestId: id, keyId, isAdministrator };
}

export function stockAuthorOf(request: FastifyRequest, storeId = "") {
  return { ...authorOf(request), storeId };
}

/**
 * The header for optimistic locking. A response's ETag is the version of the user or order, and a client sends it back
 * in If-Match to change only that version.
 */
export const versionHeaders = Type.Object({
  "if-match": Type.Optional(
    Type.String({ description: "The ETag that you last read. Returns 412 if the version has changed" }),
  ),
});

/** The version that the request's conditions require; undefined for any. @throws Problem */
export function expectedVersion(
  headers: IncomingHttpHeaders,
  current: () => Promise<number>,
): Promise<number | undefined> {
  return resolveExpectedVersion(parseCondition(headers), current);
}
