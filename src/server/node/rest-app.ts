import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { exportRoutes } from "../api/audit/export.js";
import { EventTickets } from "../api/auth/event-tickets.js";
import { backupRoutes } from "../api/cluster/backup.js";
import { healthRoutes } from "../api/cluster/health.js";
import { tokenRoute } from "../api/cluster/token.js";
import { demoEndpoints } from "../api/demo/routes.js";
import { createDependencies, type NodeServices } from "../api/endpoint/context.js";
import { ENDPOINTS } from "../api/endpoints.js";
import { eventRoutes, ticketEndpoint } from "../api/events/routes.js";
import { addDrawRoutes } from "../api/numbers/draw.js";
import { withRetryDates } from "../api/numbers/retry-date.js";
import { collectSchemas, documentation } from "../api/openapi/routes.js";
import { consolePages } from "../api/rest/console.js";
import { controlAccess } from "../api/rest/hooks/auth.js";
import { allowedOriginCheck, enableCors, rejectForeignOrigins, urlScheme } from "../api/rest/hooks/cors.js";
import { warnOfIgnoredBodies } from "../api/rest/hooks/ignored-body.js";
import { collectMethods, rejectUnknownRoutes } from "../api/rest/hooks/not-found.js";
import { addRoute } from "../api/rest/route.js";
import { addServerHooks, createRestServer } from "../api/rest/server.js";
import type { RestApp, RestOptions } from "../api/rest/types.js";
import { rejectUnknownQueries, rejectUnsupportedHeaders } from "../api/rest/validator.js";
import { siteRoutes } from "../legacy/site-routes.js";

/** The routes of docs/reference/older-services.md, as OpenAPI writes them. */
const OLDER_PATHS = /^\/(api\/v1\/(sequence|config|next)|health)\//;

/**
 * Builds the REST server. Call `listenAt` on it to listen, and `close` to stop it once the requests that have arrived
 * are done.
 */
export async function buildRestApp(options: RestOptions): Promise<RestApp> {
  const app = createRestServer(options);
  await enableCors(app, allowedOriginCheck(options));
  addServerHooks(app, options);
  const methodsByUrl = collectMethods(app);
  await collectSchemas(app, options);

  healthRoutes(app, options);
  await app.register(documentation, { olderPaths: OLDER_PATHS });
  await app.register(consolePages, { backend: options.backend, scheme: urlScheme(options) });
  await app.register(versionOne, { prefix: "/api/v1", server: options });
  rejectUnknownRoutes(app, methodsByUrl);
  return app;
}

const versionOne: FastifyPluginAsyncTypebox<{ server: RestOptions }> = async (api, { server: options }) => {
  const { backend, administration, tickets = new EventTickets("") } = options;
  await controlAccess(api, { ...options, tickets });
  // This puts its check in front of the hooks that a route already has. Registered after access control, it therefore
  // runs first, and a page from a foreign origin can't use up a caller's rate limit.
  rejectForeignOrigins(api, allowedOriginCheck(options));
  rejectUnknownQueries(api);
  rejectUnsupportedHeaders(api);
  warnOfIgnoredBodies(api, options);
  const dependencies = createDependencies(backend, options.signer);
  addDrawRoutes(api, withRetryDates(backend));
  const services: NodeServices = {
    administration,
    isOpen: () => options.access.authorise(undefined, "drawer", undefined, "everything").ok,
    securityWarnings: options.safety,
    accessProblems: options.accessProblems,
    features: Object.assign(
      { serves_demos: options.demo !== undefined },
      ...(options.plugins ?? []).map((one) => one.features),
    ),
    pluginSequences: (options.plugins ?? []).flatMap(({ sequences = [] }) => sequences),
  };
  const demos = options.demo
    ? demoEndpoints(options.demo, () => options.tls?.certificates.current.ca || undefined)
    : [];
  for (const endpoint of [...ENDPOINTS, ticketEndpoint(tickets), ...demos]) {
    if (endpoint.route !== undefined) addRoute(api, endpoint, dependencies, services);
  }
  eventRoutes(api, backend, options.logger);
  exportRoutes(api, backend, options.logger);
  backupRoutes(api, administration, options.logger);
  if (options.keyTokens !== undefined) tokenRoute(api, options.keyTokens);
  await siteRoutes(api, { backend, isDemo: options.demo !== undefined, logger: options.logger });
  for (const plugin of options.plugins ?? [])
    await api.register(async (scope: RestApp) => plugin.register(scope, options));
};
