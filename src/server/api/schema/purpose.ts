import { type TSchema, Type } from "typebox";

/**
 * Says what a request field does in its call. /openapi.json shows this before the field's `description`, which only
 * names the valid values, because error messages quote it.
 */
export function withPurpose<Field extends TSchema>(field: Field, purpose: string): Field {
  // typebox keeps its markers, such as that of an optional field, in properties that a spread would drop.
  const copy = Object.defineProperties({}, Object.getOwnPropertyDescriptors(field));
  return Object.assign(copy as Field, { purpose });
}

/** An optional request field. Its purpose should also say what happens without it, unless that is obvious. */
export function optional<Field extends TSchema>(field: Field, purpose: string) {
  return Type.Optional(withPurpose(field, purpose));
}
