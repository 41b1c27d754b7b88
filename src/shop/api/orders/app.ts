import { randomUUID } from "node:crypto";
import { Counter, Gauge, Histogram, Registry } from "prom-client";
import type { ApiKeys } from "../../../server/api/auth/api-keys.js";
import { RateLimiter } from "../../../server/api/auth/rate-limit.js";
import type { DenialLog } from "../../../server/api/observability/denial-log.js";
import { createPluginApp, describe, type ListenerOptions, setUpListener } from "../../../server/api/plugin-app.js";
import { configuredOriginCheck, enableCors, rejectForeignOrigins } from "../../../server/api/rest/hooks/cors.js";
import { requireMonitoringKey } from "../../../server/api/rest/hooks/monitoring-auth.js";
import { findLongList } from "../../../server/api/rest/json-body.js";
import { clientAddress, onFinished } from "../../../server/api/rest/request-context.js";
import { addDialectRoutes } from "../../../server/api/rest/route.js";
import type { RestApp } from "../../../server/api/rest/types.js";
import { rejectUnsupportedHeaders } from "../../../server/api/rest/validator.js";
import { Problem } from "../../../server/api/schema/problem.js";
import { startUserChecks, type UserDirectory } from "../users/directory.js";
import { loginEndpoint } from "../users/login.js";
import { userEndpoints } from "../users/routes.js";
import { ENVELOPE, useEnvelopes } from "../wire/envelope.js";
import { logRefusals, type Reporting } from "../wire/errors.js";
import { reportIgnoredFields, type UnknownFieldOptions } from "../wire/unknown-fields.js";
import { controlServiceAccess, type ServiceAccess } from "./access.js";
import { auditEndpoints } from "./audit-routes.js";
import { PLAIN, WITH_TOKENS } from "./dialects.js";
import { orderEndpoints } from "./order-routes.js";
import { fault } from "./responses.js";

export type ServiceName = "user-service" | "order-service" | "audit-log-service";

export interface ServiceOptions extends ListenerOptions, Reporting, ServiceAccess, UnknownFieldOptions {
  /** The older service that this port replaces. */
  readonly service: ServiceName;
  /** The external user service; undefined if users are stored here. */
  readonly directory?: UserDirectory | undefined;
  /** The origins of other web pages that may call; default: none. */
  readonly allowedOrigins?: readonly string[];
  /** Logs denied changes. */
  readonly refusals?: DenialLog | undefined;
  /** undefined: calls are not limited. */
  readonly limit: RateLimiter | undefined;
  /** The keys that may read metrics; undefined if everyone may. */
  readonly monitors?: ApiKeys | undefined;
  readonly version: string;
}

const IDLE_TIMEOUT_MS = 60_000;
const DRAIN_MS = 5000;
const REQUEST_ID_LENGTH_MAX = 200;

/**
 * Builds the server for callers of the older user, order and audit services, with their paths, fields and codes. It
 * binds no port: call `listenAt` on the result, and `close` to stop it.
 */
export async function buildServiceApp(options: ServiceOptions): Promise<RestApp> {
  const { service } = options;
  const app = createPluginApp({
    idleTimeoutMs: IDLE_TIMEOUT_MS,
    notFound: "404 page not found",
    routerOptions: { ignoreTrailingSlash: true },
    genReqId: ({ headers }) => requestIdOf(headers["x-request-id"]),
  });
  const parse = app.getDefaultJsonParser("error", "error");
  // Accept an empty body on routes that take none: many clients send Content-Type with every call, even a DELETE.
  app.addContentTypeParser<string>("application/json", { parseAs: "string" }, (request, text, done) => {
    if (text === "" && request.routeOptions.schema?.body === undefined) return done(null);
    const tooLong = findLongList(request, text);
    return tooLong === undefined ? parse(request, text, done) : done(tooLong);
  });
  const isAllowed = configuredOriginCheck(options.allowedOrigins ?? []);
  await enableCors(app, isAllowed);
  rejectForeignOrigins(app, isAllowed);
  useEnvelopes(app, options);
  setUpListener(app, options, DRAIN_MS);
  admit(app, options);
  logRefusals(app, options, (_request, { code }) => ({ role: "drawer", code }));
  // Periodically verifies the users of orders that were accepted while the external user service was down.
  startUserChecks(app, options);
  const metrics = countCalls(app, service.replaceAll("-", "_"), options.directory);
  await describe(app, { title: TITLES[service], version: options.version, fault });
  app.get("/health", { schema: { summary: "Health check" } }, async () => ({
    status: "healthy",
    service,
  }));
  const onRequest = requireMonitoringKey(options.monitors);
  app.get("/metrics", { onRequest, schema: { summary: "Get Prometheus metrics" } }, async (_request, reply) =>
    reply.type(metrics.contentType).send(await metrics.metrics()),
  );
  await app.register(serviceRoutes(options), { prefix: "/api/v1" });
  return app;
}

/** The Fastify plugin with one service's routes. Only the login is open to every caller. */
function serviceRoutes(options: ServiceOptions) {
  const { service, orders, directory, tokens } = options;
  const dialect = tokens === undefined ? PLAIN : WITH_TOKENS;
  return async (api: RestApp): Promise<void> => {
    rejectUnsupportedHeaders(api);
    reportIgnoredFields(api, options);
    // The login has no credentials to check again. `controlServiceAccess` replaces this for the other routes.
    api.decorateRequest("confirmAccess", () => undefined);
    if (tokens !== undefined && service === "user-service") addDialectRoutes(api, ENVELOPE, [loginEndpoint(tokens)]);
    await api.register((sub: RestApp, _options, done) => {
      controlServiceAccess(sub, options);
      if (service === "user-service") addDialectRoutes(sub, ENVELOPE, userEndpoints(orders, dialect));
      if (service === "order-service") addDialectRoutes(sub, ENVELOPE, orderEndpoints({ orders, directory, dialect }));
      if (service === "audit-log-service") addDialectRoutes(sub, ENVELOPE, auditEndpoints(orders));
      done();
    });
  };
}

/** The older services allow `perSecond` calls a second for each address, in bursts of twice as many. */
export function serviceLimiter(perSecond: number, now: () => number): RateLimiter {
  return new RateLimiter({ limit: perSecond * 2, windowMs: 2000, refill: "steadily", now });
}

function requestIdOf(given: string | string[] | undefined): string {
  const isValid = typeof given === "string" && given !== "" && given.length <= REQUEST_ID_LENGTH_MAX;
  return isValid ? given : randomUUID();
}

const TITLES: Readonly<Record<ServiceName, string>> = {
  "user-service": "Folio: users",
  "order-service": "Folio: orders",
  "audit-log-service": "Folio: audit log of users and orders",
};

/** Sets the request id on every response, and applies the rate limit. The older services answer any OPTIONS with 204. */
function admit(app: RestApp, { limit, proxies }: ServiceOptions): void {
  app.addHook("onRequest", async (request, reply) => {
    reply.header("x-request-id", request.id);
    if (limit?.spend(clientAddress(request, proxies)).allowed === false) {
      throw new Problem("RATE_LIMIT_EXCEEDED", "too many requests: try again later");
    }
    if (request.method === "OPTIONS") return reply.code(204).send();
    return undefined;
  });
}

/**
 * Counts requests under the metric names of the older services. `path` is the route pattern, such as
 * `/api/v1/users/:id`.
 */
function countCalls(app: RestApp, prefix: string, directory: UserDirectory | undefined): Registry {
  const registry = new Registry();
  const registers = [registry];
  if (directory !== undefined) {
    new Gauge({
      name: `${prefix}_circuit_breaker_state`,
      help: "The circuit breaker's state: 0 closed, 1 half-open, 2 open.",
      labelNames: ["service"],
      registers,
      collect() {
        this.set({ service: "user-service" }, directory.circuit);
      },
    });
  }
  const requests = new Counter({
    name: `${prefix}_requests_total`,
    help: "Requests served.",
    labelNames: ["method", "path", "status"],
    registers,
  });
  const duration = new Histogram({
    name: `${prefix}_request_duration_seconds`,
    help: "Time from the first byte of a request to the last byte of its response.",
    labelNames: ["method", "path"],
    registers,
  });
  const errors = new Counter({
    name: `${prefix}_errors_total`,
    help: "Requests that were rejected or failed.",
    labelNames: ["type"],
    registers,
  });
  // Prometheus only sees the first error as an increase if the counter started at 0.
  for (const type of ["client_error", "server_error"]) errors.inc({ type }, 0);
  onFinished(app, ({ method, route: path, status, seconds }) => {
    requests.inc({ method, path, status });
    duration.observe({ method, path }, seconds);
    if (status >= 400) errors.inc({ type: status < 500 ? "client_error" : "server_error" });
  });
  return registry;
}
