import { Registry } from "prom-client";
import t from "tap";
import { GetNextRequest, ResetCounterRequest } from "../../../../src/generated/sequentialid/sequential_id.js";
import { RequestMetrics } from "../../../../src/server/api/observability/request-metrics.js";
import { errorOf, responseOf, startTestServer } from "../harness/grpc.js";

t.test("RPCs are counted by outcome, and logged if request logging is on", async (t) => {
  const registry = new Registry();
  const { client, log } = await startTestServer(t, { requestMetrics: new RequestMetrics(registry), logRequests: true });
  const next = GetNextRequest.fromPartial({ prefix: "INV" });
  await responseOf((done) => client.getNext(next, done));
  await errorOf((done) => client.getNext({ ...next, prefix: "not one" }, done));
  const lines = (await registry.metrics()).split("\n").filter((line) => /^(grpc_requests|requests_refused)/.test(line));
  t.same(lines.sort(), [
    'grpc_requests_total{method="GetNext",code="INVALID_ARGUMENT"} 1',
    'grpc_requests_total{method="GetNext",code="OK"} 1',
    'requests_refused_total{edge="grpc",reason="INTERNAL_ERROR"} 0',
    'requests_refused_total{edge="grpc",reason="RATE_LIMIT_EXCEEDED"} 0',
    'requests_refused_total{edge="grpc",reason="VALIDATION_ERROR"} 1',
    'requests_refused_total{edge="rest",reason="INTERNAL_ERROR"} 0',
    'requests_refused_total{edge="rest",reason="RATE_LIMIT_EXCEEDED"} 0',
  ]);
  t.match(log, [
    { edge: "grpc", method: "GetNext", status: "OK", ms: Number, request_id: String },
    { edge: "grpc", method: "GetNext", status: "INVALID_ARGUMENT", code: "VALIDATION_ERROR" },
  ]);
});

t.test("a write that is denied access is logged with the RPC name and the reason", async (t) => {
  const { client, log } = await startTestServer(t);
  await errorOf((done) => client.resetCounter(ResetCounterRequest.fromPartial({ prefix: "INV" }), done));
  const line = { level: 40, msg: "change refused", role: "operator", caller: "127.0.0.1", method: "ResetCounter" };
  t.match(log, [{ ...line, code: "UNAUTHENTICATED", detail: /requires an API key/ }]);
});
