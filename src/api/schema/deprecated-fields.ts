import { type TSchema, Type } from "typebox";
import { textField } from "./fields.js";
import { invalidField } from "./problem.js";

/** Field names that programs written for an older service still send. */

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
export function underOneName<Name extends string, Value>(
  body: { readonly [Key in Name]?: Value },
  name: Name,
  olderName: Name,
): Value | undefined {
  const value = body[name];
  const olderValue = body[olderName];
  if (value !== undefined && olderValue !== undefined && value !== olderValue) {
    throw invalidField(olderName, `absent where ${name} is given: they are two names of one value`);
  }
  return value ?? olderValue;
}
