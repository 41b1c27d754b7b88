import rateLimit, { type FastifyRateLimitStoreCtor } from "@fastify/rate-limit";
import type { FastifyContextConfig, FastifyRequest, onRequestHookHandler } from "fastify";
import { propertiesOf } from "../../../../lib/properties.js";
import { ANONYMOUS, type Authorisation, bearerToken, type CallerAccess } from "../../auth/api-keys.js";
import type { RateLimiter } from "../../auth/rate-limit.js";
import { budgetKey } from "../../auth/rate-limit-key.js";
import { ROLES, type Role } from "../../auth/roles.js";
import { checkRestrictions } from "../../endpoint/restricted-keys.js";
import { requireStillAdmitted } from "../../endpoint/still-admitted.js";
import { authProblem, keyLimitProblem, Problem } from "../../schema/problem.js";
import { callSource, clientAddress, readDeadline } from "../request-context.js";
import type { RestApp, RestOptions } from "../types.js";

type AccessControl = Pick<RestOptions, "access" | "proxies">;

/**
 * Adds rate limits and authorization to all routes of this scope. A request counts against the limit before its key is
 * checked, so that guessing keys is limited too.
 */
export async function controlAccess(
  app: RestApp,
  { access, limiter, proxies, tickets }: Pick<RestOptions, "access" | "limiter" | "proxies" | "tickets">,
): Promise<void> {
  const control = { access, proxies };
  app.decorateRequest("principal", ANONYMOUS);
  app.decorateRequest("earlierPrincipals", undefined);
  app.decorateRequest("isAdministrator", false);
  app.decorateRequest("keyId", undefined);
  app.decorateRequest("isRestricted", false);
  app.decorateRequest("readablePrefixes", undefined);
  app.decorateRequest("bearer", undefined);
  app.decorateRequest("neededRole", "reader");
  app.decorateRequest("waitedMs", 0);
  app.decorateRequest("confirmAccess", function (this: FastifyRequest) {
    // The data is no newer than the node's keys, however far both lag behind the cluster.
    const key = presentedKey(this.routeOptions.config, this);
    const source = callSource(this, proxies);
    requireStillAdmitted(this, access.authorise(key, this.neededRole, this.bearer, "everything", source));
  });
  const { tokens } = access;
  const readToken = async (request: FastifyRequest): Promise<void> => {
    const token = tokens && bearerToken(request.headers.authorization, request.headers["x-api-key"]);
    if (token !== undefined) request.bearer = await tokens?.bearer(token);
  };
  app.decorateRequest("reauthorize", async function (this: FastifyRequest) {
    await readToken(this);
    const { config } = this.routeOptions;
    const authorisation = authorise(control, config, this);
    const problem = authorisation.ok ? restrictionProblem(config, this, authorisation) : authProblem(authorisation);
    if (problem !== undefined) throw problem;
  });
  app.decorateRequest("permissions", function (this: FastifyRequest) {
    for (const role of ROLES.toReversed()) {
      const found = authorise(control, { access: role, toleratedLag: "everything" }, this);
      if (found.ok) return { role, prefixes: [...(found.readablePrefixes ?? [])], sites: [...(found.sites ?? [])] };
    }
    return undefined;
  });
  if (tokens !== undefined) {
    // Verifying a token is asynchronous, so it runs before the routes' own synchronous hooks.
    app.addHook("onRequest", readToken);
  }
  if (limiter !== undefined) await limitRates(app, { access, limiter, proxies });
  // Registered after the rate limiter's onRoute hook, so that the limit is checked before authorization.
  app.addHook("onRoute", (route) => {
    const { config } = route;
    // A route without an access rule would be open to any caller.
    if (config?.access === undefined) throw new Error(`${route.method} ${route.url} has no access rule`);
    const guard = enforce(control, config);
    const before = [route.preValidation ?? []].flat();
    // Client credentials may come in the body.
    if (config.takesClientCredentials === true) before.push(guard);
    else route.onRequest = [...[route.onRequest ?? []].flat(), guard];
    if (config.takesTicket === true) {
      // Runs first, so that the ticket's credentials are checked as if they had been sent as headers.
      const readTicket = async (request: FastifyRequest) => {
        if (await openTicket(request, tickets)) await readToken(request);
      };
      route.onRequest = [readTicket, ...[route.onRequest ?? []].flat()];
    }
    // Runs after parsing, because the body may name the sequence.
    route.preValidation = [...before, (request, _reply, done) => done(restrictionProblem(config, request, request))];
  });
}

/**
 * Turns a ticket into the headers that it stands for. @returns whether there was one @throws Problem UNAUTHENTICATED
 */
async function openTicket({ query, headers }: FastifyRequest, tickets: RestOptions["tickets"]): Promise<boolean> {
  const { ticket } = propertiesOf(query);
  if (ticket === undefined) return false;
  const credentials = await tickets?.open(String(ticket));
  if (credentials === undefined) throw new Problem("UNAUTHENTICATED", "the ticket has expired: request a new one");
  headers["x-api-key"] = credentials.key;
  headers.authorization = credentials.authorization;
  return true;
}

function enforce(control: AccessControl, config: FastifyContextConfig): onRequestHookHandler {
  const { access } = control;
  return (request, _reply, done) => {
    const authorisation = authorise(control, config, request);
    request.neededRole = roleFor(config, request.query);
    // A drawer's GET may draw. Any other only reads, and is authorized again once it has its data.
    const isRead = request.method === "GET" && request.neededRole !== "drawer";
    if (isRead || !access.needsCurrentKeys(authorisation, request.neededRole)) {
      return done(admit(access, request, authorisation));
    }
    const startedAt = performance.now();
    access.catchUp(readDeadline(request)?.deadlineMs).then(() => {
      request.waitedMs = performance.now() - startedAt;
      done(admit(access, request, authorise(control, config, request)));
    }, done);
  };
}

/** Records the caller in the request. @returns why it is rejected instead */
function admit(access: CallerAccess, request: FastifyRequest, authorisation: Authorisation): Problem | undefined {
  if (!authorisation.ok) return authProblem(authorisation);
  const waitsMs = access.rateLimitDelay(authorisation);
  if (waitsMs !== undefined) return keyLimitProblem(authorisation, waitsMs);
  request.principal = authorisation.principal;
  request.earlierPrincipals = authorisation.earlierPrincipals;
  request.isAdministrator = authorisation.isAdministrator === true;
  request.keyId = authorisation.keyId;
  request.isRestricted = authorisation.isRestricted === true;
  request.readablePrefixes = authorisation.readablePrefixes;
  return undefined;
}

/**
 * Checks that the caller's key covers the sequences that a request names. A key that is restricted to some sequences is
 * also rejected if the request names none, unless the route has a default sequence or `allowsRestrictedKeys`.
 */
function restrictionProblem(
  config: FastifyContextConfig,
  request: FastifyRequest,
  caller: Parameters<typeof checkRestrictions>[0],
): Error | undefined {
  if (config.allowsRestrictedKeys === true) return undefined;
  const { query, params } = request;
  const named = () => {
    // A route without a body schema ignores its body, so a prefix in there says nothing about what it will do.
    const body = request.routeOptions.schema?.body === undefined ? undefined : request.body;
    return config.sequencesIn?.({ params, body }) ?? [query, params, body].map((part) => propertiesOf(part)["prefix"]);
  };
  const { kind } = propertiesOf(query);
  return checkRestrictions(caller, { named, preset: config.defaultPrefix, kind, isChange: config.access !== "reader" });
}

function authorise(
  { access, proxies }: AccessControl,
  config: FastifyContextConfig,
  request: FastifyRequest,
): Authorisation {
  const needed = roleFor(config, request.query);
  return access.authorise(
    presentedKey(config, request),
    needed,
    request.bearer,
    config.toleratedLag,
    callSource(request, proxies),
  );
}

function presentedKey(config: FastifyContextConfig, request: FastifyRequest): string | undefined {
  const { "x-api-key": sent } = request.headers;
  const isClient = config.takesClientCredentials === true;
  const key = isClient ? (readClientCredentials(request).secret ?? sent) : sent;
  return typeof key === "string" ? key : undefined;
}

/**
 * The role that a request needs. It is the route's `access`, with two exceptions: a drawer may call the route for the
 * sequence in `drawersPrefix`, and a reader may ask for a preview, which changes nothing.
 */
function roleFor(config: FastifyContextConfig, query: unknown): Role {
  const { prefix = config.defaultPrefix, preview } = propertiesOf(query);
  if (config.drawersPrefix !== undefined && prefix === config.drawersPrefix) return "drawer";
  return config.hasPreview === true && preview === "true" ? "reader" : (config.access ?? "reader");
}

const BASIC = /^Basic +(?<pair>[A-Za-z0-9+/=]{1,2000}) *$/i;

interface ClientCredentials {
  /** The possible readings of the client's name; empty if it sent none. */
  readonly names: readonly string[];
  readonly secret: string | undefined;
}

/** Reads client credentials from Authorization, or else from the body (RFC 6749, 2.3.1). */
export function readClientCredentials({ headers, body }: Pick<FastifyRequest, "headers" | "body">): ClientCredentials {
  const pair = BASIC.exec(headers.authorization ?? "")?.groups?.["pair"];
  if (pair === undefined) {
    const { client_id: name, client_secret: secret } = propertiesOf(body);
    return { names: [name].filter(isText), secret: isText(secret) ? secret : undefined };
  }
  const text = Buffer.from(pair, "base64").toString();
  const colon = text.indexOf(":");
  const name = text.slice(0, Math.max(0, colon));
  // OAuth requires form encoding for the name and the secret, but many clients send them raw, so both readings of the
  // name count. A generated key has no % or +, so decoding a raw one is harmless.
  return { names: [name, formDecoded(name)].filter(isText), secret: formDecoded(text.slice(colon + 1)) };
}

function isText(value: unknown): value is string {
  return typeof value === "string" && value !== "";
}

function formDecoded(text: string): string {
  try {
    return decodeURIComponent(text.replaceAll("+", " "));
  } catch {
    return text;
  }
}

async function limitRates(
  app: RestApp,
  { access, limiter, proxies }: AccessControl & { readonly limiter: RateLimiter },
): Promise<void> {
  await app.register(rateLimit, {
    max: limiter.options.limit,
    timeWindow: limiter.options.windowMs,
    enableDraftSpec: true,
    store: sharedStore(limiter),
    keyGenerator: (request) =>
      budgetKey(authorise({ access, proxies }, request.routeOptions.config, request), clientAddress(request, proxies)),
    errorResponseBuilder: (_request, context) =>
      new Problem(
        "RATE_LIMIT_EXCEEDED",
        `rate limit of ${context.max} requests exceeded; try again in ${context.after}`,
        {
          retryAfterMs: context.ttl,
        },
      ),
  });
}

/** The plugin instantiates its own store, so a closure gives it the limiter that gRPC shares. */
function sharedStore(limiter: RateLimiter): FastifyRateLimitStoreCtor {
  return class SharedStore {
    incr(key: string, callback: (error: Error | null, result?: { current: number; ttl: number }) => void): void {
      const { current, resetMs } = limiter.spend(key);
      callback(null, { current, ttl: resetMs });
    }

    child(): SharedStore {
      return this;
    }
  };
}
