import type { Registry } from "prom-client";
import type { ApiKeys } from "../../../api/auth/api-keys.js";
import { type ListenerOptions, setUpListener } from "../../../api/plugin-app.js";
import { requireMonitoringKey } from "../../../api/rest/hooks/monitoring-auth.js";
import type { RestApp } from "../../../api/rest/types.js";
import { plainApp } from "./base-app.js";

const DRAIN_MS = 1000;

/** Serves /metrics on the separate port that the old system's scrapers use. Binds no port. */
export function buildMetricsApp(
  registry: Registry,
  listenerOptions: ListenerOptions | undefined,
  monitors: ApiKeys | undefined,
): RestApp {
  const app = plainApp();
  setUpListener(app, listenerOptions ?? {}, DRAIN_MS);
  const onRequest = requireMonitoringKey(monitors);
  app.get("/metrics", { onRequest }, async (_request, reply) =>
    reply.type(registry.contentType).send(await registry.metrics()),
  );
  return app;
}
