import t from "tap";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { RateLimiter } from "../../../../src/server/api/auth/rate-limit.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const HOST = "folio.example:8080";
const ALLOWED = "https://erp.example";

/**
 * FOREIGN has the headers that a browser sends for another site's images, links and forms. OWN has those of requests
 * from Folio's own pages, from the address bar and from clients that aren't browsers.
 */
const FOREIGN: readonly Readonly<Record<string, string>>[] = [
  { "sec-fetch-site": "cross-site", "sec-fetch-mode": "no-cors", "sec-fetch-dest": "image" },
  { "sec-fetch-site": "same-site", referer: "http://other.example/" },
  { "sec-fetch-site": "cross-site", origin: "http://evil.example" },
  { origin: "http://evil.example" },
  { origin: "null" },
  { referer: "http://evil.example/page?host=folio.example:8080" },
  { origin: "http://folio.example:8081" },
];
const OWN: readonly Readonly<Record<string, string>>[] = [
  {},
  { "sec-fetch-site": "same-origin", referer: `http://${HOST}/swagger/` },
  { "sec-fetch-site": "same-origin", origin: "https://folio.example" },
  { "sec-fetch-site": "none", "sec-fetch-mode": "navigate" },
  { origin: `http://${HOST}` },
  { origin: `http://${HOST}`, host: HOST.toUpperCase() },
  { referer: `http://${HOST}/swagger/` },
  { referer: "no address" },
];

t.test("a cross-site page can't draw numbers or change data through any route", async (t) => {
  const { app, backend, administration } = await startTestServer(t);
  const calls = [
    { url: "/api/v1/next/SG" },
    { method: "POST", url: "/api/v1/next", payload: { prefix: "SG" } },
    { method: "POST", url: "/api/v1/batch/SG", payload: "count=5" },
    { method: "POST", url: "/api/v1/reset/SG", payload: { new_value: 1, reason: "x" } },
    { method: "POST", url: "/api/v1/config/SG", payload: {} },
    { method: "DELETE", url: "/api/v1/cluster/members/2" },
  ] as const;
  for (const request of calls) {
    for (const page of FOREIGN) {
      const name = `${request.url} from ${JSON.stringify(page)}`;
      const { status, body } = await call(app, { ...request, headers: { host: HOST, ...ADMIN, ...page } });
      t.equal(status, 403, name);
      t.match(body, { code: "FORBIDDEN", detail: /ALLOWED_ORIGINS/ }, name);
    }
  }
  t.same([backend.commands, administration.changes], [[], []]);
});

t.test("same-origin pages, the address bar and non-browser clients can draw", async (t) => {
  // A link or the address bar sends no key, so the node must need none under this name.
  const keyless = { host: "0.0.0.0", advertiseAddress: "folio.example", allowAnonymous: true };
  const { app, backend } = await startTestServer(t, { access: new ApiKeys({ clients: [], admins: [], keyless }) });
  for (const page of OWN) {
    const headers = { host: HOST, ...page };
    t.equal((await call(app, { url: "/api/v1/next/SG", headers })).status, 200, JSON.stringify(page));
    const post = { method: "POST", url: "/api/v1/next", headers, payload: { prefix: "SG" } } as const;
    t.equal((await call(app, post)).status, 200, JSON.stringify(page));
  }
  t.equal(backend.commands.length, 2 * OWN.length);
});

t.test("a browser's prefetch can read, but can't draw or change anything", async (t) => {
  const { app, backend } = await startTestServer(t);
  const headers = { ...ADMIN, "sec-fetch-site": "none", "sec-purpose": "prefetch;prerender" };
  const changes = [{ url: "/api/v1/next/SG" }, { method: "POST", url: "/api/v1/config/SG", payload: {} }] as const;
  for (const request of changes) {
    const { status, body } = await call(app, { ...request, headers });
    t.match({ status, body }, { status: 403, body: { code: "FORBIDDEN", detail: /Sec-Purpose/ } }, request.url);
  }
  t.same(backend.commands, []);
  t.equal((await call(app, { url: "/api/v1/cluster", headers })).status, 200);
});

t.test("cross-site links to read-only routes are allowed", async (t) => {
  const { app } = await startTestServer(t);
  const headers = { host: "localhost:8080", "sec-fetch-site": "cross-site", "sec-fetch-mode": "navigate" };
  for (const url of ["/swagger/", "/health", "/api/v1/cluster"])
    t.equal((await call(app, { url, headers })).status, 200);
});

t.test("a rejected cross-origin request doesn't count against a rate limit", async (t) => {
  const limiter = new RateLimiter({ limit: 1, windowMs: 1000, now: () => 0 });
  const { app } = await startTestServer(t, { limiter });
  const foreign = { "sec-fetch-site": "cross-site" };
  for (let round = 0; round < 3; round++) {
    t.equal((await call(app, { url: "/api/v1/next/SG", headers: foreign })).status, 403);
  }
  t.equal((await call(app, { url: "/api/v1/next/SG" })).status, 200);
});

t.test("pages from allowed origins can draw numbers and read every response", async (t) => {
  const { app } = await startTestServer(t, { allowedOrigins: [ALLOWED] });
  const request = await call(app, {
    method: "OPTIONS",
    url: "/api/v1/next",
    headers: {
      origin: ALLOWED,
      "access-control-request-method": "POST",
      "access-control-request-headers": "content-type,idempotency-key,x-api-key",
    },
  });
  t.equal(request.status, 204);
  t.match(request.headers, {
    "access-control-allow-origin": ALLOWED,
    "access-control-allow-methods": /POST/,
    "access-control-allow-headers": "content-type,idempotency-key,x-api-key",
  });
  const headers = { origin: ALLOWED, "sec-fetch-site": "cross-site" };
  const drawn = await call(app, { method: "POST", url: "/api/v1/next", headers, payload: { prefix: "SG" } });
  t.equal(drawn.status, 200);
  t.match(drawn.headers, {
    "access-control-allow-origin": ALLOWED,
    "access-control-expose-headers": /Idempotency-Replayed/,
    vary: /Origin/i,
  });
  const wrong = await call(app, { method: "POST", url: "/api/v1/next", headers, payload: { prefix: "S G" } });
  t.equal(wrong.status, 400);
  t.equal(wrong.headers["access-control-allow-origin"], ALLOWED, "an error response has the CORS header too");
  const image = { referer: `${ALLOWED}/invoices`, "sec-fetch-site": "cross-site" };
  t.equal((await call(app, { url: "/api/v1/next/SG", headers: image })).status, 200);
});

t.test("lookalike origins are rejected, and unknown routes get no CORS headers", async (t) => {
  const { app, backend } = await startTestServer(t, { allowedOrigins: [ALLOWED] });
  for (const origin of ["http://erp.example", "https://erp.example:444", "https://erp.example.evil.example", "null"]) {
    const drawn = await call(app, { url: "/api/v1/next/SG", headers: { origin } });
    t.equal(drawn.status, 403, origin);
    t.notOk("access-control-allow-origin" in drawn.headers);
    const preflight = { origin, "access-control-request-method": "POST" };
    const request = await call(app, { method: "OPTIONS", url: "/api/v1/next", headers: preflight });
    t.notOk("access-control-allow-origin" in request.headers);
  }
  t.same(backend.commands, []);
  for (const method of ["GET", "POST", "OPTIONS"] as const) {
    t.equal((await call(app, { method, url: "/nothing" })).status, 404, method);
  }
  t.equal((await call(app, { method: "OPTIONS", url: "/api/v1/next" })).status, 405);
});

t.test("the * wildcard allows requests from any origin", async (t) => {
  const { app } = await startTestServer(t, { allowedOrigins: ["*"] });
  for (const page of FOREIGN) t.equal((await call(app, { url: "/api/v1/next/SG", headers: page })).status, 200);
});
