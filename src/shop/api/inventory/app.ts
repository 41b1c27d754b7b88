import type { FastifyReply, FastifyRequest } from "fastify";
import { propertiesOf } from "../../../lib/properties.js";
import { DEMO_KEY } from "../../../server/api/auth/keyless.js";
import type { Role } from "../../../server/api/auth/roles.js";
import type { DenialLog } from "../../../server/api/observability/denial-log.js";
import { describe, type ListenerOptions, setUpListener } from "../../../server/api/plugin-app.js";
import { configuredOriginCheck, rejectForeignOrigins } from "../../../server/api/rest/hooks/cors.js";
import { collectMethods } from "../../../server/api/rest/hooks/not-found.js";
import { clientAddress, onFinished } from "../../../server/api/rest/request-context.js";
import { addDialectRoutes } from "../../../server/api/rest/route.js";
import type { RestApp } from "../../../server/api/rest/types.js";
import { type Problem, toProblem } from "../../../server/api/schema/problem.js";
import { stockRoutes } from "../products/change-routes.js";
import { useEnvelopes } from "../wire/envelope.js";
import { handleErrors, logRefusals, type Reporting } from "../wire/errors.js";
import { reportIgnoredFields, type UnknownFieldOptions } from "../wire/unknown-fields.js";
import { authenticate, type KnownCallers } from "./access.js";
import { administrationEndpoints, allotmentEndpoints, limitEndpoints } from "./administration-routes.js";
import type { StockPort } from "./backend.js";
import { plainApp, rejectOtherMethods } from "./base-app.js";
import type { CallLimit } from "./rate-limit.js";
import { fault, formatProblem, JSON_LINE } from "./responses.js";
import { productEndpoints, updateEndpoint } from "./routes.js";
import type { StockMetrics } from "./stock-metrics.js";

export interface StockServerOptions extends ListenerOptions, Reporting, KnownCallers, UnknownFieldOptions {
  readonly stock: StockPort;
  /** The origins of other web pages that may make changes; default: none. */
  readonly allowedOrigins?: readonly string[];
  /** undefined: calls are not limited. */
  readonly limit: CallLimit | undefined;
  /** How long an update's key is remembered. */
  readonly keyRetentionMs: number;
  readonly version: string;
  /** Logs denied changes. */
  readonly refusals?: DenialLog | undefined;
  readonly metrics?: Pick<StockMetrics, "answered">;
}

declare module "fastify" {
  interface FastifyContextConfig {
    /** The route changes only this node's memory, so it doesn't wait for the cluster's current keys. */
    readonly isLocal?: true;
  }
  interface FastifyRequest {
    /** The number of events in the response. */
    eventCount: number;
  }
}

const DRAIN_MS = 5000;

/**
 * Builds the server for callers of the older inventory system, with that system's paths, fields, codes and headers. It
 * binds no port: call `listenAt` on the result, and `close` to stop it.
 */
export async function buildStockApp(options: StockServerOptions): Promise<RestApp> {
  const { stock, limit, keyRetentionMs } = options;
  const app = plainApp(options.logger);
  handleErrors(app, options, sendError);
  logRefusals(app, options, (request, problem) => ({
    role: roleOf(request),
    code: formatProblem(problem, "bad_request").error.code,
  }));
  rejectForeignOrigins(app, configuredOriginCheck(options.allowedOrigins ?? []));
  const closing = new AbortController();
  app.addHook("preClose", async () => closing.abort());
  setUpListener(app, options, DRAIN_MS);
  await describe(app, {
    version: options.version,
    title: "Folio: stock",
    description: "Tracks each product's quantity, price and version, and publishes an event for every change.",
    fault,
  });
  app.get("/health", { schema: { summary: "Health check" } }, async (_request, reply) =>
    JSON_LINE.send(reply, { status: "healthy" }),
  );
  // Records the methods of each route that is added below, so that `rejectOtherMethods` can answer the rest with 405.
  const calls = collectMethods(app);
  await app.register((api: RestApp, _options, done) => {
    measure(api, options);
    admit(api, options);
    addDialectRoutes(api, JSON_LINE, [
      ...productEndpoints(stock, closing.signal),
      updateEndpoint(stock, keyRetentionMs),
      ...administrationEndpoints(stock),
      ...allotmentEndpoints(stock),
      ...limitEndpoints(limit),
    ]);
    done();
  });
  rejectOtherMethods(app, calls);
  await app.register(folioRoutes(options), { prefix: "/api/v1" });
  return app;
}

/** Registers Folio's own stock routes here too, so `folio stock` works with either port. */
function folioRoutes(options: StockServerOptions) {
  return async (scope: RestApp): Promise<void> => {
    // These routes respond with `{ success, data }`, unlike the older system's routes, which send plain JSON lines.
    useEnvelopes(scope, options);
    measure(scope, options);
    admit(scope, options);
    stockRoutes(scope, options.stock);
  };
}

/** Counts requests. This hook comes first, so that rejected requests count too. */
function measure(api: RestApp, { metrics, proxies }: StockServerOptions): void {
  api.decorateRequest("eventCount", 0);
  onFinished(api, (call, request) => {
    const { storeId } = propertiesOf(request.body);
    const address = clientAddress(request, proxies);
    metrics?.answered({
      ...call,
      address,
      storeId: typeof storeId === "string" ? storeId : "",
      events: request.eventCount,
    });
  });
}

/**
 * Authenticates each request and applies the rate limit. Requests with a wrong key have their own budget, so that
 * guessing keys doesn't lock out valid callers.
 */
function admit(api: RestApp, options: StockServerOptions): void {
  const { limit, proxies } = options;
  reportIgnoredFields(api, options);
  api.decorateRequest("principal", "");
  api.decorateRequest("keyId", undefined);
  api.decorateRequest("isAdministrator", false);
  api.decorateRequest("confirmAccess", function (this: FastifyRequest) {
    return authenticate(this, options, { needed: roleOf(this), isCounted: false, toleratedLag: "everything" });
  });
  api.addHook("onRequest", async (request, reply) => {
    const needed = roleOf(request);
    const call = { address: clientAddress(request, proxies), isAdministration: needed === "operator" };
    const isChange = request.method !== "GET" && request.routeOptions.config.isLocal !== true;
    const failure = await authenticate(request, options, { needed, isChange }).catch((error: unknown) => ({ error }));
    // A node that lacks the keys can't tell a wrong one from a valid one.
    if (failure !== undefined && toProblem(failure.error).code === "NOT_EXECUTED") throw failure.error;
    limit?.spend({ ...call, isUnknown: failure !== undefined }, reply);
    if (failure !== undefined) throw failure.error;
    // Apply doesn't know the preset key, so it wouldn't reject it if keys became mandatory while this node was down.
    if (request.headers["x-api-key"] === DEMO_KEY && isChange && options.callers?.isCatchingUp) {
      await options.stock.caughtUp();
      await request.confirmAccess();
    }
  });
}

/** The role that a request needs. There is a default because the denial log also sees requests that match no route. */
function roleOf({ routeOptions }: FastifyRequest): Role {
  return routeOptions.config.access ?? "drawer";
}

function sendError(reply: FastifyReply, problem: Problem): FastifyReply {
  const { status, error } = formatProblem(
    problem,
    roleOf(reply.request) === "operator" ? "invalid_request" : "bad_request",
  );
  return JSON_LINE.send(reply.code(status), error);
}
