import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { FastifyReply, FastifyRequest } from "fastify";
import { instantText } from "../../../lib/time.js";
import { DEMO_KEY } from "../../../server/api/auth/keyless.js";
import { describe, type ListenerOptions, setUpListener } from "../../../server/api/plugin-app.js";
import { configuredOriginCheck, rejectForeignOrigins } from "../../../server/api/rest/hooks/cors.js";
import { collectMethods } from "../../../server/api/rest/hooks/not-found.js";
import { addDialectRoutes } from "../../../server/api/rest/route.js";
import type { RestApp } from "../../../server/api/rest/types.js";
import type { Problem } from "../../../server/api/schema/problem.js";
import { authenticate, type KnownCallers } from "../inventory/access.js";
import { plainApp, rejectOtherMethods } from "../inventory/base-app.js";
import { formatProblem, JSON_LINE } from "../inventory/responses.js";
import { handleErrors, type Reporting } from "../wire/errors.js";
import { reportIgnoredFields, type UnknownFieldOptions } from "../wire/unknown-fields.js";
import type { StorePort } from "./backend.js";
import { STORE_RESPONSES, storeFault } from "./responses.js";
import { storeEndpoints } from "./routes.js";

export interface StoreServerOptions extends ListenerOptions, Reporting, KnownCallers, UnknownFieldOptions {
  readonly store: StorePort;
  /** The origins of other web pages that may make changes; default: none. */
  readonly allowedOrigins?: readonly string[];
  readonly version: string;
  /** Whether to serve the store's page, with the routes under /api. */
  readonly hasPage: boolean;
}

const DRAIN_MS = 5000;
/**
 * The prefix under which the store's web page calls the same routes. There, a request without a key uses the demo key.
 */
const PAGE_CALLS = "/api";

/**
 * Builds a store's server for callers of the older system. It binds no port: call `listenAt` on the result, and `close`
 * to stop it.
 */
export async function buildStoreApp(options: StoreServerOptions): Promise<RestApp> {
  const { store, version, hasPage } = options;
  const app = plainApp(options.logger);
  handleErrors(app, options, sendError);
  setUpListener(app, options, DRAIN_MS);
  rejectForeignOrigins(app, configuredOriginCheck(options.allowedOrigins ?? []));
  if (hasPage) storePage(app);
  else await document(app, version);
  app.get(
    "/health",
    {
      schema: {
        summary: "Health check: whether the store is connected to the cluster",
        response: STORE_RESPONSES.health,
      },
    },
    async (_request, reply) => {
      const { storeId, isConnected } = store.syncStatus();
      const status = isConnected ? "healthy" : "unhealthy";
      const service = `store-${storeId}-api`;
      return JSON_LINE.send(reply.code(isConnected ? 200 : 503), {
        status,
        service,
        version,
        timestamp: instantText(Date.now()),
      });
    },
  );
  // Records the methods of each route that is added below, so that `rejectOtherMethods` can answer the rest with 405.
  const calls = collectMethods(app);
  for (const prefix of hasPage ? ["/v1/store", PAGE_CALLS] : ["/v1/store"]) {
    await app.register(
      (api: RestApp, _options, done) => {
        admit(api, options, prefix === PAGE_CALLS ? DEMO_KEY : undefined);
        addDialectRoutes(api, JSON_LINE, storeEndpoints(store));
        done();
      },
      { prefix },
    );
  }
  rejectOtherMethods(app, calls);
  return app;
}

async function document(app: RestApp, version: string): Promise<void> {
  await describe(app, {
    version,
    title: "Folio: a store",
    description: "Read a store's local copy of the inventory and record sales, even while the store is offline.",
    fault: storeFault,
  });
}

/** Authenticates every request of this scope. @param defaultKey the key to assume if a request has none */
function admit(api: RestApp, options: StoreServerOptions, defaultKey: string | undefined): void {
  reportIgnoredFields(api, options);
  api.decorateRequest("principal", "");
  api.decorateRequest("keyId", undefined);
  api.decorateRequest("isAdministrator", false);
  // A store that was offline for long needs a snapshot. It keeps selling meanwhile, by the keys that it had offline.
  const check = (request: FastifyRequest, isCounted: boolean) => {
    const needed = request.routeOptions.config.access ?? "drawer";
    return authenticate(request, options, { needed, defaultKey, isCounted, toleratedLag: "snapshot" });
  };
  api.decorateRequest("confirmAccess", function (this: FastifyRequest) {
    return check(this, false);
  });
  api.addHook("onRequest", (request) => check(request, true));
}

function sendError(reply: FastifyReply, problem: Problem): FastifyReply {
  const { status, error } = formatProblem(problem, "invalid_request");
  return JSON_LINE.send(reply.code(status), { error: status === 401 ? error.message : error });
}

/** The files that src/shop/console/store is built into. */
const FILES = [
  { path: "/", file: "store.html", type: "text/html; charset=utf-8" },
  { path: "/store.js", file: "store.js", type: "text/javascript; charset=utf-8" },
  { path: "/store.css", file: "store.css", type: "text/css; charset=utf-8" },
] as const;

const POLICY =
  "default-src 'none'; base-uri 'none'; connect-src 'self'; form-action 'none'; frame-ancestors 'none'; img-src data:; " +
  "script-src 'self'; style-src 'self'";

/** Serves the store's web page. Its content security policy lets it call only this store's API. */
function storePage(app: RestApp): void {
  for (const { path, file, type } of FILES) {
    const content = readFileSync(fileURLToPath(import.meta.resolve(`#console/${file}`)));
    app.get(path, { schema: { hide: true } }, async (_request, reply) => {
      reply.headers({
        "content-type": type,
        "cache-control": "no-cache",
        "content-security-policy": POLICY,
        "referrer-policy": "no-referrer",
        "x-content-type-options": "nosniff",
      });
      return content;
    });
  }
}
