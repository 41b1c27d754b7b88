import type { FastifyRequest } from "fastify";
import type { TSchema } from "typebox";
import type { Role } from "../../../api/auth/roles.js";

/** Builds the options of routes with one tag. Only the node's own REST port checks the role. */
export function routesOf(tag: "users" | "orders" | "audit") {
  return <Schema extends Record<string, TSchema>>(
    operationId: string,
    summary: string,
    schema: Schema,
    response: object,
    access: Role = /^(get|list)/.test(operationId) ? "reader" : "drawer",
  ) => {
    const config = { access, allowsRestrictedKeys: true } as const;
    return { config, schema: { operationId, summary, tags: [tag], ...schema, response } };
  };
}

/** The author of a command. Only the node's own REST port identifies callers. */
export function authorOf({ id, principal = "", keyId }: FastifyRequest) {
  return { principal, requestId: id, keyId };
}

export function stockAuthorOf(request: FastifyRequest, storeId = "") {
  return { ...authorOf(request), storeId };
}
