import type { FastifyRequest } from "fastify";
import type { TSchema } from "typebox";
import type { Role } from "../../../api/auth/roles.js";

/** What the routes of one kind share. Only the node's own REST port asks for the role; the ports of the old services ask for none. */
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

/** Only the node's own REST port knows who calls. */
export function authorOf({ id, principal = "", keyId }: FastifyRequest) {
  return { principal, requestId: id, keyId };
}

export function stockAuthorOf(request: FastifyRequest, storeId = "") {
  return { ...authorOf(request), storeId };
}
