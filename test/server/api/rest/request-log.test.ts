import { setTimeout as pause } from "node:timers/promises";
import { pino } from "pino";
import { Registry } from "prom-client";
import t from "tap";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { DenialLog } from "../../../../src/server/api/observability/denial-log.js";
import { RequestLog } from "../../../../src/server/api/observability/request-log.js";
import { RequestMetrics } from "../../../../src/server/api/observability/request-metrics.js";
import { serviceLimiter } from "../../../../src/shop/api/orders/app.js";
import { startStockServer } from "../../../shop/api/inventory/stock-edge.js";
import { startServices } from "../../../shop/api/orders/services.js";
import { call, startTestServer } from "../harness/rest.js";

/** The sample lines of the request metrics, in Prometheus's text format. */
async function requestMetrics(registry: Registry): Promise<string[]> {
  const lines = (await registry.metrics()).split("\n");
  return lines.filter((line) => /^(http_requests|requests_refused|http_request_duration_seconds_count)/.test(line));
}

t.test("requests are counted by route, and rejections by reason", async (t) => {
  const registry = new Registry();
  const { app, backend } = await startTestServer(t, { requestMetrics: new RequestMetrics(registry) });
  for (const prefix of ["INV", "SG"]) backend.world.configured(prefix, {});
  await call(app, { url: "/api/v1/config/INV" });
  await call(app, { url: "/api/v1/config/SG" });
  await call(app, { url: "/api/v1/config/SG?nonsense=1" });
  await call(app, { url: "/api/v1/stat" });
  t.same((await requestMetrics(registry)).sort(), [
    'http_request_duration_seconds_count{method="GET",route="/api/v1/config/:prefix"} 3',
    'http_request_duration_seconds_count{method="GET",route="none"} 1',
    'http_requests_total{method="GET",route="/api/v1/config/:prefix",status="200"} 2',
    'http_requests_total{method="GET",route="/api/v1/config/:prefix",status="400"} 1',
    'http_requests_total{method="GET",route="none",status="404"} 1',
    'requests_refused_total{edge="grpc",reason="INTERNAL_ERROR"} 0',
    'requests_refused_total{edge="grpc",reason="RATE_LIMIT_EXCEEDED"} 0',
    'requests_refused_total{edge="rest",reason="INTERNAL_ERROR"} 0',
    'requests_refused_total{edge="rest",reason="NOT_FOUND"} 1',
    'requests_refused_total{edge="rest",reason="RATE_LIMIT_EXCEEDED"} 0',
    'requests_refused_total{edge="rest",reason="VALIDATION_ERROR"} 1',
  ]);
});

t.test("request logging writes one line per call at any log level", async (t) => {
  const lines: Record<string, unknown>[] = [];
  const logger = pino({ level: "error" }, { write: (line) => lines.push(JSON.parse(line)) });
  const { app, backend } = await startTestServer(t, { logger, logRequests: true });
  backend.world.configured("INV", {});
  await call(app, { url: "/api/v1/config/INV", headers: { "x-request-id": "order-1" } });
  await call(app, { method: "POST", url: "/api/v1/next", payload: { prefix: "" } });
  const common = { caller: "127.0.0.1", edge: "rest", ms: Number, msg: "answered" };
  t.match(lines, [
    {
      ...common,
      request_id: "order-1",
      method: "GET",
      route: "/api/v1/config/:prefix",
      url: "/api/v1/config/INV",
      status: 200,
    },
    { ...common, method: "POST", route: "/api/v1/next", status: 400, code: "VALIDATION_ERROR" },
  ]);
  const { app: silent } = await startTestServer(t, { logger });
  await call(silent, { url: "/api/v1/config/INV" });
  t.equal(lines.length, 2);
});

t.test("the legacy ports also log one line per call", async (t) => {
  const lines: Record<string, unknown>[] = [];
  const logger = pino({ level: "error" }, { write: (line) => lines.push(JSON.parse(line)) });
  // `edge` names the port in each log line. This one imitates an older inventory service.
  const requests = { log: new RequestLog({ logger, logRequests: true }), edge: "stock" };
  const { call: ask } = await startStockServer(t, { requests });
  await ask("GET", "/v1/inventory/SKU-1?a=b");
  await ask("GET", "/v1/inventory", undefined, "a-wrong-key");
  await ask("DELETE", "/v1/inventory");
  const common = { caller: "127.0.0.1", edge: "stock", request_id: String, ms: Number, msg: "answered" };
  t.match(lines, [
    { ...common, method: "GET", route: "/v1/inventory/:productId", url: "/v1/inventory/SKU-1?a=b", status: 404 },
    { ...common, method: "GET", route: "/v1/inventory", status: 401 },
    { ...common, method: "DELETE", route: "/v1/inventory", status: 405 },
  ]);
});

t.test("the user, order and audit ports log one line per request, including rejected ones", async (t) => {
  const lines: Record<string, unknown>[] = [];
  const logger = pino({ level: "error" }, { write: (line) => lines.push(JSON.parse(line)) });
  const requests = { log: new RequestLog({ logger, logRequests: true }), edge: "services" };
  const { users, orders, audits } = await startServices(t, { requests, limit: serviceLimiter(1, () => 0) });
  await users("GET", "/api/v1/users/7", undefined, { "x-request-id": "r-1" });
  await orders("POST", "/api/v1/orders", {});
  await orders("OPTIONS", "/api/v1/orders");
  await audits("GET", "/nowhere");
  const common = { caller: "127.0.0.1", edge: "services", request_id: String, ms: Number, msg: "answered" };
  t.match(lines, [
    { ...common, request_id: "r-1", method: "GET", route: "/api/v1/users/:id", status: 404, code: "NOT_FOUND" },
    { ...common, method: "POST", route: "/api/v1/orders", status: 400, code: "VALIDATION_ERROR" },
    { ...common, method: "OPTIONS", status: 429 },
    { ...common, method: "GET", url: "/nowhere", status: 429 },
  ]);
});

t.test(
  "a denied write is logged with the caller, the action and the reason, but a denied read isn't logged",
  async (t) => {
    const lines: Record<string, unknown>[] = [];
    const logger = pino({ level: "info" }, { write: (line) => lines.push(JSON.parse(line)) });
    const access = new ApiKeys({ clients: [{ name: "erp", key: "client-key" }], admins: ["admin-key"] });
    const { app } = await startTestServer(t, { logger, access });
    const erp = { "x-api-key": "client-key", "x-request-id": "r-1" };
    const reset = { prefix: "INV", new_value: 0, reason: "why not" };
    await call(app, { method: "POST", url: "/api/v1/reset?secret=1", headers: erp, payload: reset });
    await call(app, { method: "DELETE", url: "/api/v1/keys/erp", headers: { "x-api-key": "a-wrong-key" } });
    await call(app, { method: "POST", url: "/api/v1/next", payload: { prefix: "INV" } });
    await call(app, { url: "/api/v1/config/INV" });
    await call(app, { method: "POST", url: "/api/v1/next", headers: erp, payload: { prefix: "" } });
    const line = { level: 40, msg: "change refused", caller: "127.0.0.1" };
    t.match(lines, [
      {
        ...line,
        role: "operator",
        principal: "erp",
        request_id: "r-1",
        method: "POST",
        url: /^\/api\/v1\/reset$/,
        code: "FORBIDDEN",
        detail: "this request requires the operator role, but erp has the drawer role",
      },
      {
        ...line,
        role: "administrator",
        url: "/api/v1/keys/erp",
        code: "UNAUTHENTICATED",
        principal: undefined,
        detail: /is not valid/,
      },
      { ...line, role: "drawer", url: "/api/v1/next", principal: "anonymous", detail: /requires an API key/ },
    ]);
    t.equal(lines.length, 3);
    t.notMatch(JSON.stringify(lines), /client-key|a-wrong-key|secret/);
  },
);

t.test(
  "a flood of access denials is counted instead of logged, without suppressing log lines for other roles",
  async (t) => {
    const lines: { readonly role?: string; readonly left_out?: number }[] = [];
    const logger = pino({ level: "warn" }, { write: (line) => lines.push(JSON.parse(line)) });
    // Freeze the clock, to show that the timer alone ends the window. A real timer can fire slightly early.
    const now = performance.now();
    t.capture(performance, "now", () => now);
    const log = new DenialLog(logger, 100);
    const refused = { caller: "10.0.0.9", request_id: "r", method: "POST", code: "FORBIDDEN", detail: "why" };
    for (let call = 0; call < 1000; call++) log.refused({ ...refused, role: "drawer" });
    log.refused({ ...refused, role: "administrator" });
    // Each role gets 20 lines per interval: 20 for the drawer, and one for the administrator.
    t.equal(lines.length, 21);
    t.equal(lines.at(-1)?.role, "administrator");
    while (lines.length === 21) await pause(10);
    t.match(lines.at(-1), { role: "drawer", left_out: 980 });
    log.refused({ ...refused, role: "drawer" });
    t.equal(lines.length, 23, "logging resumes after the interval");
  },
);
