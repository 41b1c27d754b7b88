import { type Static, type TSchema, Type } from "typebox";
import { idempotencyKeyField, prefixField, textField } from "./fields.js";
import { invalidField } from "./problem.js";
import { optional } from "./purpose.js";

// Parts of requests that several routes share. Every object is closed: an unknown field is an error.

export const noExtraProperties = { additionalProperties: false } as const;

export const authorProperties = {
  client_id: optional(textField, "The name of the calling application, recorded in the audit trail"),
  generated_by: optional(textField, "The person on whose behalf the request is made, recorded in the audit trail"),
  correlation_id: optional(textField, "Your own transaction id, recorded in the audit trail"),
};

export const scopeProperties = {
  site: optional(textField, "The site, if the sequence's scope or format uses it"),
  partition: optional(textField, "The partition, if the sequence's scope or format uses it"),
  document_type: optional(textField, "The document type, if the sequence's scope or format uses it"),
};

/** For calls that issue numbers, which record these fields even if the sequence doesn't use them. */
export const recordedScopeProperties = {
  site: optional(
    textField,
    "The site, recorded in the audit trail. Required if the sequence's scope or format uses it",
  ),
  partition: optional(
    textField,
    "The partition, recorded in the audit trail. Required if the sequence's scope or format uses it",
  ),
  document_type: optional(
    textField,
    "The document type, recorded in the audit trail. Required if the sequence's scope or format uses it",
  ),
};

export const idempotencyHeaders = Type.Object({ "idempotency-key": Type.Optional(idempotencyKeyField) });

/** Marks a field in /openapi.json as one that new programs don't need. */
export function deprecated<Field extends TSchema>(field: Field): Field {
  return { ...field, deprecated: true };
}

/** `admin_user` is the older name of `generated_by`. */
export const olderAuthorProperties = { admin_user: optional(deprecated(textField), "The older name of generated_by") };

/**
 * Reads a field that also has an older name.
 * @throws Problem VALIDATION_ERROR if both are given and differ
 */
export function readAliased<Name extends string, Value>(
  body: { readonly [Key in Name]?: Value },
  name: Name,
  olderName: Name,
): Value | undefined {
  const value = body[name];
  const olderValue = body[olderName];
  if (value !== undefined && olderValue !== undefined && value !== olderValue) {
    throw invalidField(olderName, `omitted when ${name} is set, because it is an alias of that field`);
  }
  return value ?? olderValue;
}

export const prefixParams = Type.Object({ prefix: prefixField }, noExtraProperties);

/**
 * A request whose path has the prefix may repeat it in the body or query, for clients that send the same body to every
 * route.
 */
export const optionalPrefix = { prefix: Type.Optional(prefixField) };

/** @throws Problem VALIDATION_ERROR if the path and the fields name different prefixes */
export function requireSamePrefix(params: Static<typeof prefixParams>, fields: { readonly prefix?: string }): string {
  const { prefix } = params;
  if (fields.prefix !== undefined && fields.prefix !== prefix) {
    throw invalidField("prefix", `omitted or match the prefix in the path (${prefix})`);
  }
  return prefix;
}
