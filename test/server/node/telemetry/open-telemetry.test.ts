import { setTimeout as pause } from "node:timers/promises";
import { pino } from "pino";
import { Registry } from "prom-client";
import t, { type Test } from "tap";
import { freePorts } from "../../../../cluster/free-ports.js";
import { RequestLog } from "../../../../src/server/api/observability/request-log.js";
import { loadConfig } from "../../../../src/server/config/config.js";
import { startOpenTelemetry } from "../../../../src/server/node/telemetry/open-telemetry.js";
import { openTelemetrySettings } from "../../../../src/server/node/telemetry/open-telemetry-settings.js";
import { until } from "../../../cluster/harness/wait.js";
import { collector } from "./collector.js";

/** Starts tracing with these variables in the environment, where OpenTelemetry's libraries read them. */
function started(t: Test, endpoint: string, env: Readonly<Record<string, string>> = {}, warnings?: string[]) {
  const variables = { OTEL_EXPORTER_OTLP_ENDPOINT: endpoint, ...env };
  Object.assign(process.env, variables);
  t.teardown(() => {
    for (const name of Object.keys(variables)) delete process.env[name];
  });
  const warn = (sentence: string) => warnings?.push(sentence) ?? t.fail(sentence);
  return startOpenTelemetry({ endpoint, nodeId: 1, version: "1", registry: new Registry(), warn });
}

t.test("standard OpenTelemetry variables are honoured, and invalid values are reported", async (t) => {
  const warnings: string[] = [];
  const samplerOf = (name: string, share?: string) => {
    const env = { OTEL_TRACES_SAMPLER: name, ...(share === undefined ? {} : { OTEL_TRACES_SAMPLER_ARG: share }) };
    return String(openTelemetrySettings(env, (sentence) => warnings.push(sentence)).sampler);
  };
  t.match(samplerOf(""), /^ParentBased\{root=AlwaysOnSampler/);
  t.match(samplerOf("parentbased_always_off"), /^ParentBased\{root=AlwaysOffSampler/);
  t.match(samplerOf("parentbased_traceidratio", "0.25"), /^ParentBased\{root=TraceIdRatioBased\{0\.25\}/);
  t.equal(samplerOf("always_on"), "AlwaysOnSampler");
  t.equal(samplerOf("always_off"), "AlwaysOffSampler");
  t.equal(samplerOf("traceidratio", "0.5"), "TraceIdRatioBased{0.5}");
  t.same(warnings, []);
  t.match(samplerOf("jaeger_remote"), /^ParentBased\{root=AlwaysOnSampler/);
  t.equal(samplerOf("traceidratio", "2"), "AlwaysOnSampler");
  const env = {
    OTEL_EXPORTER_OTLP_ENDPOINT: "http://collector/",
    OTEL_BSP_SCHEDULE_DELAY: "100",
    OTEL_METRIC_EXPORT_INTERVAL: "soon",
    OTEL_METRICS_EXPORTER: "none",
  };
  t.match(
    openTelemetrySettings(env, (sentence) => warnings.push(sentence)),
    {
      spans: { scheduledDelayMillis: 100 },
      metrics: { exportIntervalMillis: 60_000 },
      tracesTo: { url: "http://collector/v1/traces", isProtobuf: false },
      metricsTo: undefined,
    },
  );
  t.match(warnings, [/^OTEL_TRACES_SAMPLER /, /^OTEL_TRACES_SAMPLER_ARG /, /^OTEL_METRIC_EXPORT_INTERVAL /]);
});

t.test("spans carry the configured resource, and only server errors are marked as errors", async (t) => {
  const { endpoint, spans, resource } = await collector(t);
  const attributes = "deployment.environment.name=shop,service.name=hidden";
  const env = { OTEL_RESOURCE_ATTRIBUTES: attributes, OTEL_SERVICE_NAME: "numbers" };
  const tracing = started(t, endpoint, env);
  const log = new RequestLog({ logger: pino({ enabled: false }), tracing });
  const answered = (edge: "rest" | "grpc", status: number | string, problem?: string) => {
    const call = { edge, method: "GET", route: "", status, problem, seconds: 0.001 };
    log.answered(call, () => ({ request_id: "r", caller: "c" }), log.begin(String(status), undefined));
  };
  answered("rest", 200);
  answered("rest", 404, "NOT_FOUND");
  answered("rest", 503, "NOT_EXECUTED");
  answered("grpc", "INVALID_ARGUMENT", "VALIDATION_ERROR");
  answered("grpc", "UNAVAILABLE", "NOT_EXECUTED");
  await tracing?.stop();
  t.same(
    spans()
      // In OpenTelemetry, status code 2 means an error.
      .filter(({ status }) => status.code === 2)
      .map(({ name, status }) => [name, status.message]),
    [
      ["503", "NOT_EXECUTED"],
      ["UNAVAILABLE", "NOT_EXECUTED"],
    ],
  );
  t.equal(spans().length, 5);
  t.match(resource(), {
    "deployment.environment.name": "shop",
    "service.name": "numbers",
    "service.instance.id": "node-1",
  });
});

t.test(
  "OTEL_SDK_DISABLED turns off exporting, and no trace is propagated when the sampler drops all spans",
  async (t) => {
    const { endpoint, spans } = await collector(t);
    t.equal(started(t, endpoint, { OTEL_SDK_DISABLED: "true" }), undefined);
    delete process.env["OTEL_SDK_DISABLED"];
    const tracing = started(t, endpoint, { OTEL_TRACES_SAMPLER: "always_off" });
    const span = tracing?.begin("call", undefined);
    t.equal(span?.traceparent, undefined);
    span?.end({});
    await tracing?.stop();
    t.same(spans(), []);
  },
);

t.test("a node doesn't block on an unreachable collector", async (t) => {
  const { rest: port } = (await freePorts(1, "127.0.0.1"))(1);
  const tracing = started(t, `http://127.0.0.1:${port}`);
  tracing?.begin("call", undefined).end({});
  // Stopping must not wait for the exporter, which retries for ten seconds.
  const stopped = tracing?.stop().then(() => "stopped");
  t.equal(await Promise.race([stopped, pause(5000, "waited", { ref: false })]), "stopped");
  // Start the collector now. Otherwise the exporters' retries would keep this process alive.
  const { sent } = await collector(t, port);
  await until(() => sent.length === 2);
});

t.test("protobuf is sent on request, and values may be quoted", async (t) => {
  const { endpoint, requests } = await collector(t);
  const tracing = started(t, endpoint, {
    OTEL_EXPORTER_OTLP_ENDPOINT: `"${endpoint}"`,
    OTEL_EXPORTER_OTLP_PROTOCOL: '"http/protobuf"',
    OTEL_EXPORTER_OTLP_HEADERS: "'api-key=hush'",
  });
  tracing?.begin("a draw", undefined).end({});
  await tracing?.stop();
  await until(() => requests.length === 2);
  const headers = { "content-type": "application/x-protobuf", "api-key": /^hush$/ };
  t.match(
    requests.find(({ url }) => url === "/v1/traces"),
    { headers, body: "a draw" },
  );
  t.match(
    requests.find(({ url }) => url === "/v1/metrics"),
    { headers, body: "node-1" },
  );
});

for (const [signal, other] of [
  ["TRACES", "metricsTo"],
  ["METRICS", "tracesTo"],
] as const) {
  t.test(`an endpoint for only ${signal} is enough, and the other signal goes nowhere`, async (t) => {
    const { endpoint, requests } = await collector(t);
    const env = { [`OTEL_EXPORTER_OTLP_${signal}_ENDPOINT`]: `${endpoint}/own` };
    t.ok(loadConfig(env).exportsTelemetry);
    t.equal(openTelemetrySettings(env, (sentence) => t.fail(sentence))[other], undefined);
    const tracing = started(t, "", env);
    tracing?.begin("call", undefined).end({});
    await tracing?.stop();
    await until(() => requests.length > 0);
    t.match(requests, [{ url: /^\/own$/, body: signal === "TRACES" ? "resourceSpans" : "resourceMetrics" }]);
  });
}

t.test("variables that can't be honoured are named in a warning", async (t) => {
  const { endpoint, sent } = await collector(t);
  const env = {
    OTEL_EXPORTER_OTLP_PROTOCOL: "grpc",
    OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE: "delta",
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: "not a URL",
    OTEL_EXPORTER_OTLP_COMPRESSION: "zstd",
    OTEL_EXPORTER_OTLP_LOGS_HEADERS: "api-key=hush",
    OTEL_LOGS_EXPORTER: "otlp",
  };
  const warnings: string[] = [];
  await started(t, endpoint, env, warnings)?.stop();
  await until(() => sent.length === 1);
  for (const name of Object.keys(env)) t.match(warnings.join(), name);
  t.notMatch(warnings.join(), "hush");
});

t.test("failed exports are logged with their cause, but not each of them", async (t) => {
  const { endpoint, requests } = await collector(t, 0, 401);
  const warnings: string[] = [];
  const tracing = started(t, endpoint, { OTEL_BSP_SCHEDULE_DELAY: "1" }, warnings);
  for (let count = 1; count <= 3; count++) {
    tracing?.begin("call", undefined).end({});
    await until(() => requests.length >= count);
  }
  await tracing?.stop();
  await until(() => warnings.length >= 2);
  t.same(
    warnings,
    ["traces", "metrics"].map((what) => `${what} could not be exported to ${endpoint}: HTTP 401 Unauthorized`),
  );
});
