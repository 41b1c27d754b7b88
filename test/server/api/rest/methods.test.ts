import t from "tap";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

t.test("HEAD on a draw route returns 405 and never consumes a number", async (t) => {
  const { app, backend } = await startTestServer(t);
  for (const url of ["/api/v1/next/SG", "/api/v1/next", "/api/v1/batch/SG"]) {
    const { status, headers } = await call(app, { method: "HEAD", url });
    t.equal(status, 405, url);
    t.match(headers["allow"], url.endsWith("next/SG") ? "GET" : "POST");
  }
  t.same(backend.commands, []);
});

t.test("HEAD on a read-only route responds like GET, without a body", async (t) => {
  const { app, backend } = await startTestServer(t);
  t.equal((await call(app, { method: "HEAD", url: "/livez" })).status, 200);
  t.equal((await call(app, { method: "HEAD", url: "/api/v1/status/SG" })).status, 404);
  t.equal(backend.queries.length, 1);
});

t.test("a request to an incorrect path gets an error that suggests the correct path", async (t) => {
  const { app, backend } = await startTestServer(t);
  const wrong = [
    ["POST", "/api/v1/next/INV", 405, "POST /api/v1/next with the prefix in its body"],
    ["GET", "/api/v1/next", 405, "POST /api/v1/next"],
    ["GET", "/next", 404, "POST /api/v1/next"],
    ["GET", "/api/v1/next/INV/", 404, "GET /api/v1/next/INV"],
    ["GET", "/api/v1//next/INV?site=a", 404, "GET /api/v1/next/INV"],
    ["GET", "/next/INV", 404, "GET /api/v1/next/INV"],
    ["GET", "/api/next/INV", 404, "GET /api/v1/next/INV"],
    ["GET", "/API/V1/Next/inv", 404, "GET /api/v1/next/inv"],
    ["POST", "/next", 404, "POST /api/v1/next"],
    ["POST", "/api/v1/config", 404, "POST /api/v1/config/:prefix"],
    ["GET", "/api/v1/status", 404, "GET /api/v1/status/:prefix"],
    ["POST", "/v1/cluster/members/4/promote/", 404, "POST /api/v1/cluster/members/4/promote"],
    ["GET", "/api/v1/health", 404, "GET /health"],
    ["GET", "/api/v1", 404, "GET /openapi.json for a list of endpoints"],
    ["GET", "/nothing", 404, "GET /openapi.json for a list of endpoints"],
    ["DELETE", "/api/v1/next/INV", 405, undefined],
  ] as const;
  for (const [method, url, status, right] of wrong) {
    const { status: answered, body } = await call(app, { method, url });
    t.equal(answered, status, `${method} ${url}`);
    t.equal(/; call (.+)$/.exec(String(body["detail"]))?.[1], right, `${method} ${url}`);
  }
  t.same(backend.commands, []);
});

t.test("an unsupported method gets a 405 with an Allow header, whatever the body", async (t) => {
  const { app, backend } = await startTestServer(t);
  const wrong = [
    ["PUT", "/api/v1/next", "POST"],
    ["DELETE", "/api/v1/next/SG", "GET"],
    ["GET", "/api/v1/batch", "POST"],
    ["OPTIONS", "/api/v1/next", "POST"],
    ["PATCH", "/api/v1/config/SG", "GET, HEAD, POST"],
    ["POST", "/health", "GET, HEAD"],
  ] as const;
  for (const [method, url, allow] of wrong) {
    const headers = { ...ADMIN, "content-type": "application/json" };
    const answer = await call(app, { method, url, headers, payload: "{malformed" });
    t.equal(answer.status, 405, `${method} ${url}`);
    t.equal(answer.headers["allow"], allow);
    t.match(answer.body, { code: "METHOD_NOT_ALLOWED" });
  }
  t.same(backend.commands, []);
});
