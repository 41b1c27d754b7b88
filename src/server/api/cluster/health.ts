import { Type } from "typebox";
import { requireMonitoringKey, visibleMetrics } from "../rest/hooks/monitoring-auth.js";
import { callSource } from "../rest/request-context.js";
import type { RestApp, RestOptions } from "../rest/types.js";
import { nullableInteger, problemResponses } from "../schema/responses.js";

/**
 * The paths under /health/ and some response fields exist for monitoring that was set up for a service Folio replaces.
 */
const LIVE_PATHS = ["/livez", "/health/live"];
const READY_PATHS = ["/ready", "/readyz", "/health/ready"];

const clientErrors = { "4xx": problemResponses["4xx"] };

const HEALTH_TAG = { tags: ["health"] };

/**
 * Adds /livez, /ready, /health and /metrics, none of which is rate-limited. /health and /metrics need a key if
 * MONITORING_KEYS is set. /livez and /ready never do, because liveness and readiness probes send none.
 */
export function healthRoutes(app: RestApp, options: RestOptions): void {
  const { backend, version, monitors, proxies } = options;
  const live = Type.Object({ status: Type.String() });
  for (const path of LIVE_PATHS) {
    const summary = "Liveness probe: returns 200 while the process is running";
    const schema = { ...HEALTH_TAG, ...operationFor(path), summary, response: { 200: live, ...clientErrors } };
    app.get(path, { schema }, async () => ({ status: path === "/livez" ? "live" : "alive" }));
  }

  const warning = Type.Optional(
    Type.String({ description: "Problems that need attention but don't yet prevent the node from serving requests" }),
  );
  const readiness = Type.Object({
    status: Type.String({ description: "ready or not ready" }),
    ready: Type.Boolean(),
    reason: Type.String({ description: "Why this node isn't ready; empty if it is" }),
    warning,
  });
  for (const path of READY_PATHS) {
    const summary = "Readiness probe: returns 200 if this node can serve requests";
    const response = { 200: readiness, 503: readiness, ...clientErrors };
    app.get(path, { schema: { ...HEALTH_TAG, ...operationFor(path), summary, response } }, async (_request, reply) => {
      const { ready, reason, warning } = backend.cluster();
      reply.code(ready ? 200 : 503).header("cache-control", "no-store");
      return { status: ready ? "ready" : "not ready", ready, reason, ...warningField(warning) };
    });
  }

  const health = Type.Object({
    status: Type.String({ description: "ok, degraded (ready, but no node can issue numbers) or unavailable" }),
    ready: Type.Boolean(),
    healthy: Type.Boolean({ description: "Same as ready" }),
    reason: Type.String({ description: "Why this node isn't ready; empty if it is" }),
    warning,
    cluster_healthy: Type.Boolean({ description: "Whether any node can issue numbers, as far as this node knows" }),
    cluster_id: Type.String(),
    node_id: Type.Integer(),
    leader_id: nullableInteger,
    term: Type.Integer(),
    commit_index: Type.Integer(),
    applied_index: Type.Integer(),
    version: Type.String(),
    uptime_seconds: Type.Number(),
  });
  const summary = "Get health details; returns 503 if this node can't serve requests";
  app.get(
    "/health",
    {
      onRequest: requireMonitoringKey(monitors, proxies),
      schema: {
        ...HEALTH_TAG,
        operationId: "getHealth",
        summary,
        response: { 200: health, 503: health, ...clientErrors },
      },
    },
    async (_request, reply) => {
      const view = backend.cluster();
      reply.code(view.ready ? 200 : 503).header("cache-control", "no-store");
      return {
        status: view.ready ? (view.healthy ? "ok" : "degraded") : "unavailable",
        ready: view.ready,
        healthy: view.ready,
        reason: view.reason,
        ...warningField(view.warning),
        cluster_healthy: view.healthy,
        cluster_id: view.clusterId,
        node_id: view.nodeId,
        leader_id: view.leaderId ?? null,
        term: view.term,
        commit_index: view.commitIndex,
        applied_index: view.appliedIndex,
        version,
        uptime_seconds: Math.round(process.uptime()),
      };
    },
  );
  metricsRoute(app, options);
}

function metricsRoute(app: RestApp, { metrics, monitors, access, proxies }: RestOptions): void {
  const exposition = { description: "Prometheus text format", type: "string" } as const;
  app.get(
    "/metrics",
    {
      onRequest: requireMonitoringKey(monitors, proxies),
      schema: {
        ...HEALTH_TAG,
        operationId: "getMetrics",
        summary: "Get Prometheus metrics",
        description:
          "If the caller would need an API key for other calls, series that name people or sites need a monitoring key.",
        produces: ["text/plain"],
        response: { 200: exposition, ...clientErrors },
      },
    },
    async (request, reply) => {
      const keyless = access.authorise(undefined, "reader", undefined, "entries", callSource(request, proxies));
      reply.header("content-type", metrics.contentType);
      return visibleMetrics(await metrics.metrics(), monitors, keyless.ok);
    },
  );
}

/** Omits an empty warning, because monitoring may compare whole responses. */
function warningField(warning: string): { readonly warning?: string } {
  return warning === "" ? {} : { warning };
}

/**
 * Derives the operationId from a path: /health/live becomes getHealthLive. The older service's paths are deprecated.
 */
function operationFor(path: string): { readonly operationId: string; readonly deprecated?: true } {
  const operationId = `get${path.replace(/\/(.)/g, (_slash, letter: string) => letter.toUpperCase())}`;
  return path.startsWith("/health/") ? { operationId, deprecated: true } : { operationId };
}
