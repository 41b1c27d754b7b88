import type { Static, TObject } from "typebox";
import { fieldsOf } from "../endpoint/proto-fields.js";
import { invalidFields } from "../schema/problem.js";
import { fieldCheck } from "../schema/validator.js";

/** Reads a message by the rules that REST has for the same fields. It throws VALIDATION_ERROR. */
export function requestReader<Schema extends TObject>(schema: Schema): (message: object) => Static<Schema> {
  const check = fieldCheck(schema);
  const names = Object.keys(schema.properties);
  return (message) => {
    const fields = fieldsOf(message, names);
    const errors = check(fields);
    if (errors.length > 0) throw invalidFields(errors);
    return fields as Static<Schema>;
  };
}
