import { type TSchema, Type } from "typebox";
import { idempotencyKeyField, textField } from "./fields.js";
import { invalidField } from "./problem.js";

/** Parts of requests that several routes share. Every object is closed: an unknown field is an error. */

export const noExtraProperties = { additionalProperties: false } as const;

export const authorProperties = {
  client_id: Type.Optional(textField),
  generated_by: Type.Optional(textField),
  correlation_id: Type.Optional(textField),
};

export const scopeProperties = {
  site: Type.Optional(textField),
  partition: Type.Optional(textField),
  document_type: Type.Optional(textField),
};

export const idempotencyHeaders = Type.Object({ "idempotency-key": Type.Optional(idempotencyKeyField) });

/** Marks a field in /openapi.json as one that new programs don't need. */
export function deprecated<Field extends TSchema>(field: Field): Field {
  return { ...field, deprecated: true };
}

/** `admin_user` is the older name of `generated_by`. */
export const olderAuthorProperties = { admin_user: Type.Optional(deprecated(textField)) };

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
    throw invalidField(olderName, `absent if ${name} is given: they are two names for the same value`);
  }
  return value ?? olderValue;
}
