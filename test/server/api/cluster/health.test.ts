import t from "tap";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { LOOPBACK_ONLY } from "../../../../src/server/api/auth/keyless.js";
import { ClusterCallers } from "../../../../src/server/api/rest/hooks/cluster-auth.js";
import { createMetrics } from "../../../../src/server/node/telemetry/metrics/registry.js";
import { buildMetricsApp } from "../../../../src/shop/api/inventory/base-app.js";
import { call, startTestServer } from "../harness/rest.js";

t.test("a serving node reports live, ready and healthy", async (t) => {
  const { app } = await startTestServer(t);
  t.same((await call(app, { url: "/livez" })).body, { status: "live" });
  t.same((await call(app, { url: "/health/live" })).body, { status: "alive" });
  for (const url of ["/ready", "/readyz", "/health/ready"]) {
    const { status, body } = await call(app, { url });
    t.equal(status, 200);
    t.same(body, { status: "ready", ready: true, reason: "" });
  }
  const { status, body } = await call(app, { url: "/health" });
  t.equal(status, 200);
  t.match(body, { status: "ok", healthy: true, node_id: 2, leader_id: 3, version: "1.2.3", cluster_healthy: true });
});

t.test("a node that isn't serving passes the liveness check and reports why it isn't ready", async (t) => {
  const { app, backend } = await startTestServer(t);
  backend.view = { ...backend.view, ready: false, healthy: false, leaderId: undefined, reason: "no leader is known" };
  t.equal((await call(app, { url: "/livez" })).status, 200);
  t.match((await call(app, { url: "/health/ready" })).body, { status: "not ready" });
  for (const url of ["/ready", "/readyz", "/health/ready", "/health"]) {
    const { status, body } = await call(app, { url });
    t.equal(status, 503, url);
    t.match(body, { ready: false, reason: "no leader is known" }, url);
  }
  t.match((await call(app, { url: "/health" })).body, { status: "unavailable", leader_id: null });
  backend.view = { ...backend.view, ready: true, reason: "" };
  t.match((await call(app, { url: "/health" })).body, { status: "degraded" });
});

t.test("a ready node still reports warnings", async (t) => {
  const { app, backend } = await startTestServer(t);
  backend.view = { ...backend.view, warning: "the clock is ahead" };
  for (const url of ["/ready", "/health"]) {
    const { status, body } = await call(app, { url });
    t.equal(status, 200);
    t.match(body, { ready: true, reason: "", warning: "the clock is ahead" });
  }
});

t.test("metrics are served in the Prometheus text format", async (t) => {
  const metrics = createMetrics();
  const { app } = await startTestServer(t, { metrics: metrics.registry });
  const { status, text, headers } = await call(app, { url: "/metrics" });
  t.equal(status, 200);
  t.match(headers["content-type"], /^text\/plain; version=0\.0\.4/);
  t.match(text, /# TYPE sequential_ids_generated_total counter/);
  t.match(text, /# TYPE sequential_id_generation_duration_seconds histogram/);
});

t.test("when monitoring keys are configured, metrics and health details require a key, but probes don't", async (t) => {
  const monitors = new ApiKeys({ clients: ["watch-key"], admins: [] });
  const { app } = await startTestServer(t, { monitors });
  const metricsApp = buildMetricsApp(createMetrics().registry, undefined, monitors);
  t.teardown(() => metricsApp.close());
  for (const [request, url] of [
    [app, "/metrics"],
    [app, "/health"],
    [metricsApp, "/metrics"],
  ] as const) {
    const statusWith = async (headers: Record<string, string>) => (await call(request, { url, headers })).status;
    t.equal(await statusWith({}), 401);
    t.equal(await statusWith({ authorization: "Bearer other-key" }), 401);
    t.equal(await statusWith({ "x-api-key": "admin-key" }), 401, "an API key isn't accepted as a monitoring key");
    t.equal(
      await statusWith({ authorization: "Bearer watch-key" }),
      200,
      "the key is accepted as a bearer token, as Prometheus sends it",
    );
    t.equal(await statusWith({ "x-api-key": "watch-key" }), 200);
  }
  t.match(await call(app, { url: "/metrics" }), { body: { code: "UNAUTHENTICATED", detail: /MONITORING_KEYS/ } });
  for (const url of ["/livez", "/ready", "/health/live", "/health/ready"]) {
    t.equal((await call(app, { url })).status, 200, url);
  }
  t.equal((await call(app, { url: "/api/v1/cluster", headers: { "x-api-key": "watch-key" } })).status, 200);
});

t.test("metrics only name people and sites to a caller who needs no key, or has a monitoring key", async (t) => {
  const open = new ApiKeys({ clients: [], admins: [] });
  const closed = new ApiKeys({ clients: ["erp-key"], admins: [] });
  const exposed = new ApiKeys({ clients: [], admins: [], keyless: { ...LOOPBACK_ONLY, host: "0.0.0.0" } });
  const watching = new ApiKeys({ clients: ["watch-key"], admins: [] });
  const names = ["Lyon", "till-7", "ann@example.com", "Annette"];
  for (const [what, access, monitors, headers, expected] of [
    ["a local caller of a node without keys", open, undefined, {}, names],
    ["a monitoring key", closed, watching, { authorization: "Bearer watch-key" }, names],
    ["no key", closed, undefined, {}, []],
    ["a client's key", closed, undefined, { "x-api-key": "erp-key" }, []],
    ["a key that isn't in MONITORING_KEYS", closed, undefined, { authorization: "Bearer watch-key" }, []],
    ["a node that other machines reach", exposed, undefined, {}, []],
    ["a rebound domain", open, undefined, { host: "rebound.example" }, []],
  ] as const) {
    const { registry, origins } = createMetrics();
    origins.record({ site: "Lyon", partition: "till-7", person: 'ann@example.com"\r\n\u2028Annette' }, 1);
    const { app } = await startTestServer(t, { metrics: registry, access, monitors });
    const stockApp = buildMetricsApp(registry, { callers: new ClusterCallers(access) }, monitors);
    t.teardown(() => stockApp.close());
    for (const port of [app, stockApp]) {
      const { text } = await call(port, { url: "/metrics", headers });
      const shown = names.filter((name) => text.includes(name));
      t.same(shown, expected, what);
      t.match(text, /^sequential_ids_generated_total\{prefix="other",status="success"\} 0$/m);
      t.equal(text.includes("MONITORING_KEYS"), expected.length === 0, "a comment says how to get the rest");
    }
  }
});
