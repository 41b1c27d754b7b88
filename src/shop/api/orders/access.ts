import type { FastifyRequest } from "fastify";
import { ANONYMOUS, bearerToken } from "../../../server/api/auth/api-keys.js";
import { mayRead } from "../../../server/api/endpoint/restricted-keys.js";
import type { CheckOptions, ClusterCallers } from "../../../server/api/rest/hooks/cluster-auth.js";
import { callSource } from "../../../server/api/rest/request-context.js";
import type { RestApp } from "../../../server/api/rest/types.js";
import { authProblem, Problem } from "../../../server/api/schema/problem.js";
import type { LoginTokens } from "../users/token-issuer.js";
import type { OrdersPort } from "./backend.js";

declare module "fastify" {
  interface FastifyContextConfig {
    /** A logged-in caller needs one of these roles. */
    readonly tokenRoles?: readonly string[];
  }
  interface FastifyRequest {
    /** The caller has a token from the login. Such a token can't be revoked, so it is only checked once. */
    isLoggedIn: boolean;
  }
}

export interface ServiceAccess {
  /** undefined if callers don't log in. Responses then use the fields of the `PLAIN` dialect (dialects.ts). */
  readonly tokens?: LoginTokens | undefined;
  /** Verifies the node's own keys and tokens. */
  readonly callers: ClusterCallers;
  readonly orders: OrdersPort;
}

/**
 * Keeps customers' names and addresses from a key that is restricted to sequences. Users belong to no sequence. Orders
 * and their audit log belong to that of the invoices.
 * @throws Problem FORBIDDEN
 */
export function requireCoveredRoute(
  { routeOptions: { url = "" } }: FastifyRequest,
  caller: { readonly principal: string; readonly readablePrefixes?: readonly string[] | undefined },
  { invoicePrefix }: OrdersPort,
): void {
  const { principal, readablePrefixes } = caller;
  if (readablePrefixes === undefined) return;
  const [, records] = /^\/api\/v1\/(users|orders|audit-logs)\b/.exec(url) ?? [];
  if (records === undefined || (records !== "users" && mayRead(caller, invoicePrefix))) return;
  const why = records === "users" ? "users require an unrestricted key" : "orders require the invoices' sequence";
  const message = `the API key ${principal} is restricted to ${readablePrefixes.join(", ")}, but ${why}`;
  throw new Problem("FORBIDDEN", message, { principal });
}

/**
 * Admits the callers that the node's own port would, and those who have logged in, to every route of this scope. If a
 * login is configured, no caller stays anonymous.
 */
export function controlServiceAccess(app: RestApp, access: ServiceAccess): void {
  app.decorateRequest("principal", "");
  app.decorateRequest("keyId", undefined);
  app.decorateRequest("isAdministrator", false);
  app.decorateRequest("isLoggedIn", false);
  app.decorateRequest("confirmAccess", async function (this: FastifyRequest) {
    if (!this.isLoggedIn) await nodeCaller(this, access, { isCounted: false, toleratedLag: "everything" });
  });
  app.addHook("onRoute", ({ config, method, url }) => {
    if (config?.tokenRoles === undefined) throw new Error(`${method} ${url} has no access rule`);
  });
  app.addHook("onRequest", async (request) => {
    const { tokens } = access;
    const token = bearerToken(request.headers.authorization, request.headers["x-api-key"]);
    const login = token === undefined ? undefined : await tokens?.bearer(token);
    if (login !== undefined && !("fault" in login)) return admitLogin(request, login);
    if (login?.isExpired === true) throw invalidToken(login.fault);
    // Any other token may come from an identity provider, or stand for an API key.
    const caller = await nodeCaller(request, access, { isChange: request.method !== "GET" }, login?.fault);
    request.principal = caller.principal;
    request.keyId = caller.keyId;
    request.isAdministrator = caller.isAdministrator === true;
  });
}

/** @throws Problem FORBIDDEN */
function admitLogin(request: FastifyRequest, login: { readonly subject: string; readonly roles: readonly string[] }) {
  const { tokenRoles: needed = [] } = request.routeOptions.config;
  if (!login.roles.some((role) => needed.includes(role))) {
    throw new Problem("FORBIDDEN", `this request requires a token with the role ${needed.join(" or ")}`);
  }
  request.principal = login.subject;
  request.isLoggedIn = true;
}

/**
 * Identifies a caller by the node's keys and tokens.
 * @param loginFault why the request's token, if it has one, is not a valid login
 * @throws Problem
 */
async function nodeCaller(
  request: FastifyRequest,
  { tokens, callers, orders }: ServiceAccess,
  check: CheckOptions,
  loginFault?: string,
) {
  const { authorization, "x-api-key": sent } = request.headers;
  const credentials = { authorization, key: typeof sent === "string" ? sent : undefined };
  const { access: needed = "drawer" } = request.routeOptions.config;
  const known = await callers.find(credentials, needed, check);
  if (known !== undefined) {
    requireCoveredRoute(request, known, orders);
    return known;
  }
  const found = callers.bySettings(credentials.key, needed, callSource(request), check.toleratedLag);
  const lacksKey = found.ok ? found.principal === ANONYMOUS : found.refusal.code === "UNAUTHENTICATED";
  if (tokens !== undefined && lacksKey) {
    const expected = "a bearer token in the Authorization header, or a valid API key in X-API-Key";
    throw loginFault === undefined
      ? new Problem("UNAUTHENTICATED", `this request requires ${expected}`)
      : invalidToken(loginFault);
  }
  if (!found.ok) throw authProblem(found);
  return found;
}

function invalidToken(fault: string): Problem {
  return new Problem("UNAUTHENTICATED", `the token is invalid: ${fault}`);
}
