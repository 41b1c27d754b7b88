import { randomUUID } from "node:crypto";
import type { HTTPMethods } from "fastify";
import type { Logger } from "pino";
import type { Registry } from "prom-client";
import type { ApiKeys } from "../../../server/api/auth/api-keys.js";
import { createPluginApp, type ListenerOptions, setUpListener } from "../../../server/api/plugin-app.js";
import type { ClusterCallers } from "../../../server/api/rest/hooks/cluster-auth.js";
import { requireMonitoringKey, visibleMetrics } from "../../../server/api/rest/hooks/monitoring-auth.js";
import { findLongList } from "../../../server/api/rest/json-body.js";
import { callSource } from "../../../server/api/rest/request-context.js";
import { parseWhenDue } from "../../../server/api/rest/scheduler.js";
import type { RestApp } from "../../../server/api/rest/types.js";
import { rejectBodyFieldsInQuery } from "../../../server/api/rest/validator.js";
import { invalidFields } from "../../../server/api/schema/problem.js";
import { lenientValidator } from "../wire/unknown-fields.js";
import { JSON_TYPE } from "./responses.js";

/** Longer than a long poll for events, which may wait for 60 seconds. */
const IDLE_TIMEOUT_MS = 90_000;
const PARAMETER_LENGTH_MAX = 1000;

/**
 * Creates the Fastify app that the inventory port and the store ports build on. It parses every body as JSON, whatever
 * its content type, and validates it against the route's schema.
 */
export function plainApp(logger?: Pick<Logger, "info">): RestApp {
  const app = createPluginApp({
    idleTimeoutMs: IDLE_TIMEOUT_MS,
    notFound: "404 page not found\n",
    routerOptions: { maxParamLength: PARAMETER_LENGTH_MAX },
    genReqId: () => randomUUID(),
  });
  app.setValidatorCompiler(lenientValidator(logger, (invalid, unknown) => invalidFields([...invalid, ...unknown])));
  rejectBodyFieldsInQuery(app);
  acceptAnyJson(app);
  // Fastify appends a charset. Remove it, because some older callers compare the whole Content-Type header.
  app.addHook("onSend", (_request, reply, _payload, done) => {
    if (String(reply.getHeader("content-type")).startsWith(JSON_TYPE)) reply.header("content-type", JSON_TYPE);
    done();
  });
  return app;
}

/** Parses every body as JSON, since some callers send JSON with a form's content type. null counts as absent. */
function acceptAnyJson(app: RestApp): void {
  // "remove" drops `__proto__` and `constructor` keys, against prototype pollution.
  const parse = app.getDefaultJsonParser("remove", "remove");
  app.removeAllContentTypeParsers();
  app.addContentTypeParser<string>("*", { parseAs: "string" }, (request, text, done) => {
    const parsed = (error: Error | null, value: unknown) =>
      done(error, text.includes("null") ? withoutNulls(value) : value);
    const read = () => {
      const tooLong = findLongList(request, text);
      if (tooLong === undefined) void parse(request, text, parsed);
      else done(tooLong);
    };
    if (text === "") done(null, undefined);
    // Parses a short body at once, and queues a long one so that it doesn't hold up other requests.
    else parseWhenDue(text.length, read);
  });
}

function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (typeof value !== "object" || value === null) return value;
  const given = Object.entries(value).filter(([, member]) => member !== null);
  return Object.fromEntries(given.map(([name, member]) => [name, withoutNulls(member)]));
}

type Methods = ReadonlyMap<string, ReadonlySet<string>>;

/**
 * The POST route for updates. A GET of this path must not get a 405, because it reads the product with the id
 * `updates`.
 */
const READ_AS_PRODUCT = "/v1/inventory/updates";

/** Responds to other methods with an empty 405, before rate limits and keys are checked. */
export function rejectOtherMethods(app: RestApp, calls: Methods): void {
  for (const [url, methods] of [...calls]) {
    const known = new Set([...methods, ...(url === READ_AS_PRODUCT ? ["GET", "HEAD"] : [])]);
    const others = app.supportedMethods.filter((method) => !known.has(method));
    app.route({
      method: others as HTTPMethods[],
      url,
      exposeHeadRoute: false,
      schema: { hide: true },
      onRequest: (_request, reply) => {
        reply.code(405).send();
      },
      handler: () => undefined,
    });
  }
}

const DRAIN_MS = 1000;

/** Serves /metrics on the separate port that the old system's scrapers use. Binds no port. */
export function buildMetricsApp(
  registry: Registry,
  options: (ListenerOptions & { readonly callers: ClusterCallers }) | undefined,
  monitors: ApiKeys | undefined,
): RestApp {
  const app = plainApp();
  setUpListener(app, options ?? {}, DRAIN_MS);
  const onRequest = requireMonitoringKey(monitors);
  app.get("/metrics", { onRequest }, async (request, reply) => {
    const keyless = options?.callers.bySettings(undefined, "reader", callSource(request), "entries");
    reply.type(registry.contentType);
    return visibleMetrics(await registry.metrics(), monitors, keyless?.ok === true);
  });
  return app;
}
