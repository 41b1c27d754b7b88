import { Type } from "typebox";
import { instantText } from "../../../api/endpoint/number-formatter.js";
import type { ClusterCallers } from "../../../api/rest/hooks/cluster-auth.js";
import type { RestApp } from "../../../api/rest/types.js";
import { Problem } from "../../../api/schema/problem.js";
import { withUnknownFields } from "../../../api/schema/unknown-fields.js";
import { RESPONSES } from "../orders/responses.js";
import { sendData } from "../wire/envelope.js";
import { described } from "../wire/field-schemas.js";
import type { LoginTokens } from "./token-issuer.js";

/** The token roles that may call each route. */
const ROLES_OF: Readonly<Record<string, readonly string[]>> = {
  createUser: ["admin"],
  listUsers: ["admin"],
  getUser: ["admin", "service"],
  changeUser: ["admin"],
  deleteUser: ["admin"],
  restoreUser: ["admin"],
  placeOrder: ["admin", "user"],
  listOrders: ["admin", "user"],
  getOrder: ["admin", "user"],
  changeOrder: ["admin"],
  deleteOrder: ["admin"],
  getInvoice: ["admin", "user"],
  getCreditNote: ["admin", "user"],
  creditOrder: ["admin"],
  listAuditLogs: ["admin", "user"],
  getAuditLog: ["admin", "user"],
};
const BEARER = /^Bearer ([^\s]+)$/i;

const text = () => described(Type.String({ minLength: 1, maxLength: 200 }), "a text of 1 to 200 characters");
const credentials = withUnknownFields(
  Type.Object(
    {
      client_id: text(),
      client_secret: text(),
      roles: Type.Optional(described(Type.Array(Type.String(), { maxItems: 20 }), "a list of at most 20 roles")),
    },
    { examples: [{ client_id: "admin", client_secret: "the secret" }] },
  ),
  { older: {} },
);

/** Registers POST /auth/token, which exchanges a client id and secret for the token that all other routes need. */
export function loginRoute(app: RestApp, tokens: LoginTokens): void {
  app.post(
    "/auth/token",
    {
      schema: {
        operationId: "login",
        summary: "Get a token, which all other calls need",
        tags: ["users"],
        body: credentials,
        response: RESPONSES.login,
      },
    },
    async (request, reply) => {
      const { client_id: id, client_secret: secret, roles } = request.body;
      const outcome = await tokens.login(id, secret, roles);
      if ("token" in outcome) {
        const { token, expiresAt, roles: granted } = outcome;
        const data = { access_token: token, token_type: "Bearer", expires_at: instantText(expiresAt), roles: granted };
        return sendData(reply.header("cache-control", "no-store"), 200, data);
      }
      if (outcome.refusal === "role")
        throw new Problem("FORBIDDEN", `this client may not have the role ${outcome.role}`);
      throw new Problem("UNAUTHENTICATED", "client_id or client_secret is wrong");
    },
  );
}

/**
 * Requires a token with a suitable role for every route of this scope.
 * @param callers verifies tokens that were not issued here; undefined to reject them
 */
export function requireTokens(app: RestApp, tokens: LoginTokens, callers: ClusterCallers | undefined): void {
  app.decorateRequest("principal", "");
  app.decorateRequest("keyId", undefined);
  app.addHook("onRoute", ({ schema, method, url }) => {
    if (rolesOf(schema) === undefined) throw new Error(`${method} ${url} does not say who may call it`);
  });
  app.addHook("onRequest", async (request) => {
    const token = BEARER.exec(request.headers.authorization ?? "")?.[1];
    if (token === undefined) throw new Problem("UNAUTHENTICATED", "this call needs Authorization: Bearer and a token");
    const bearer = await tokens.bearer(token);
    if ("fault" in bearer && bearer.hasEnded !== true) {
      const { authorization } = request.headers;
      const role = request.method === "GET" ? "reader" : "drawer";
      // The token may come from an identity provider, or stand for an API key.
      const known = await callers?.find({ authorization, key: undefined }, role);
      if (known !== undefined) {
        request.principal = known.principal;
        request.keyId = known.keyId;
        return;
      }
    }
    if ("fault" in bearer) throw new Problem("UNAUTHENTICATED", `the token does not count: ${bearer.fault}`);
    const needed = rolesOf(request.routeOptions.schema) ?? [];
    if (!bearer.roles.some((role) => needed.includes(role))) {
      throw new Problem("FORBIDDEN", `this call needs a token with the role ${needed.join(" or ")}`);
    }
    request.principal = bearer.subject;
  });
}

function rolesOf(schema: object | undefined): readonly string[] | undefined {
  const { operationId = "" } = (schema ?? {}) as { readonly operationId?: string };
  return Object.hasOwn(ROLES_OF, operationId) ? ROLES_OF[operationId] : undefined;
}
