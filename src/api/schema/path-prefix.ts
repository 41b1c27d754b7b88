import { type Static, Type } from "typebox";
import { prefixField } from "./fields.js";
import { invalidField } from "./problem.js";
import { noExtraProperties } from "./requests.js";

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
    throw invalidField("prefix", `${prefix} as in the path, or absent`);
  }
  return prefix;
}
