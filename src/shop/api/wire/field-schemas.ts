import type { FastifyRequest } from "fastify";
import { type Static, type TObject, type TProperties, type TSchema, Type } from "typebox";
import { KEY_HEADER, readIdempotencyKey } from "../../../api/rest/request-context.js";
import { Problem } from "../../../api/schema/problem.js";

/** Adds a description to a schema. It completes the error message "expected …". */
export function described<Schema extends TSchema>(schema: Schema, description: string): Schema {
  return Object.assign(schema, { description });
}

/** A number in a path or a query, small enough to be counted exactly. */
export function integerParameter(description: string) {
  return described(Type.String({ pattern: "^[0-9]{1,15}$" }), description);
}

export const positiveInteger = () =>
  described(Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER }), "a whole number from 1 on");

/** The schema of routes without query parameters. */
export const noQuery = { querystring: Type.Object({}) };

export const idParams = Type.Object({ id: integerParameter("a whole number") });

/** Hides the types of fields that only the dialect reads. */
export function dialectFields(fields: TProperties): object {
  return fields;
}

export const timeField = () => Type.String({ format: "date-time" });

const KINDS = Symbol("kinds of a body");

/**
 * The schema of a body with two forms: the special one applies if its first field is sent. OpenAPI shows one object
 * with the fields of both, so that generated clients keep working.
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
    idempotency_key: Type.Optional(
      described(
        Type.String({ pattern: `^[\\x20-\\x7e]{1,${KEY_LENGTH_MAX}}$` }),
        `1 to ${KEY_LENGTH_MAX} printable ASCII characters, as in the header Idempotency-Key`,
      ),
    ),
  },
  headers: Type.Object({
    "idempotency-key": Type.Optional(
      described(
        Type.String({ minLength: 1, maxLength: KEY_LENGTH_MAX }),
        `a text of 1 to ${KEY_LENGTH_MAX} characters; a retry with the same key changes nothing`,
      ),
    ),
  }),
};

/** @throws Problem */
export function keyOf(request: FastifyRequest<{ Body: { readonly idempotency_key?: string } }>): string | undefined {
  const { idempotency_key: written } = request.body;
  const sent = readIdempotencyKey(request);
  if (written === undefined || sent === undefined || written === sent) return sent ?? written;
  throw new Problem("VALIDATION_ERROR", `idempotency_key: expected what the header ${KEY_HEADER} has, or nothing`);
}
