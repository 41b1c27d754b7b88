import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { EventTickets } from "../../access/event-tickets.js";
import { PLAIN_CALLS } from "../calls.js";
import { EDGE_COMMANDS } from "../commands.js";
import { DrawActivity } from "../draw-activity.js";
import { RecordExports } from "../record-pages.js";
import { DrawAnswers } from "../wire/answers.js";
import { controlAccess } from "./access-control.js";
import { collectMethods, refuseOtherCalls } from "./allowed-methods.js";
import { consolePages } from "./console.js";
import { collectSchemas, documentation } from "./documentation.js";
import type { RestApp, RestOptions } from "./edge.js";
import { schemeOf } from "./member-origins.js";
import { allowedPages, answerAllowedPages, refuseForeignPages } from "./page-origins.js";
import { plainRoute } from "./plain-route.js";
import { refuseLostHeaders, refuseUnknownQueries } from "./request-validator.js";
import { backupRoutes } from "./routes/backup.js";
import { clusterRoutes } from "./routes/cluster.js";
import { demoRoutes } from "./routes/demo.js";
import { eventRoutes } from "./routes/events.js";
import { exportRoutes } from "./routes/export.js";
import { healthRoutes } from "./routes/health.js";
import { planRoutes } from "./routes/plan.js";
import { siteRoutes } from "./routes/sites.js";
import { tokenRoute } from "./routes/token.js";
import { answerInOrder, openServer } from "./server.js";

/**
 * The REST edge: validation, access, error mapping. Binds no port; call `listenAt` on what it returns
 * and `close` to end it, which lets calls finish that have arrived.
 */
export async function buildRestApp(options: RestOptions): Promise<RestApp> {
  const app = openServer(options);
  await answerAllowedPages(app, allowedPages(options));
  answerInOrder(app, options);
  const methodsByUrl = collectMethods(app);
  await collectSchemas(app, options);

  healthRoutes(app, options);
  await app.register(documentation);
  await app.register(consolePages, { backend: options.backend, scheme: schemeOf(options) });
  await app.register(versionOne, { prefix: "/api/v1", edge: options });
  refuseOtherCalls(app, methodsByUrl);
  return app;
}

const versionOne: FastifyPluginAsyncTypebox<{ edge: RestOptions }> = async (api, { edge: options }) => {
  const { backend, administration, tickets = new EventTickets("") } = options;
  await controlAccess(api, { ...options, tickets });
  // After the other onRoute hooks, whose handlers therefore run later: a foreign page spends no caller's rate limit.
  refuseForeignPages(api, allowedPages(options));
  refuseUnknownQueries(api);
  refuseLostHeaders(api);
  const port = { backend, answers: new DrawAnswers() };
  for (const command of EDGE_COMMANDS) command.routes(api, port);
  const own = {
    administration,
    exports: new RecordExports(backend),
    activity: new DrawActivity(backend),
    isOpen: () => options.access.authorise(undefined, "drawer").ok,
  };
  for (const call of PLAIN_CALLS) plainRoute(api, { ...port, signer: options.signer, ...own }, call);
  planRoutes(api, backend);
  eventRoutes(api, { backend, tickets, logger: options.logger });
  exportRoutes(api, backend, options.logger);
  clusterRoutes(api, backend, options);
  backupRoutes(api, administration, options.logger);
  if (options.keyTokens !== undefined) tokenRoute(api, options.keyTokens);
  await siteRoutes(api, { ...port, isDemo: options.demo !== undefined, logger: options.logger });
  for (const guest of options.guests ?? [])
    await api.register(async (scope: RestApp) => guest.register(scope, options));
  if (options.demo !== undefined)
    demoRoutes(api, {
      backend,
      administration,
      demo: options.demo,
      authority: () => options.tls?.certificates.current.ca,
    });
};
