import { type Static, Type } from "typebox";
import { prefixField } from "./fields.js";
import { invalidField } from "./problem.js";
import { noExtraProperties } from "./requests.js";

export const prefixParams = Type.Object({ prefix: prefixField }, noExtraProperties);

/** For requests whose path names the prefix: one who fills in the same body for every route may name it again. */
export const prefixAgain = { prefix: Type.Optional(prefixField) };

/** @throws Problem VALIDATION_ERROR when the two differ: it cannot be both that are meant */
export function prefixOf(params: Static<typeof prefixParams>, fields: { readonly prefix?: string }): string {
  const { prefix } = params;
  if (fields.prefix !== undefined && fields.prefix !== prefix) {
    throw invalidField("prefix", `${prefix} as in the path, or absent`);
  }
  return prefix;
}
