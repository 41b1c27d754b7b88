import { once } from "node:events";
import { connect, type Socket } from "node:net";
import t, { type Test } from "tap";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { LOOPBACK_ONLY } from "../../../../src/server/api/auth/keyless.js";
import { RateLimiter } from "../../../../src/server/api/auth/rate-limit.js";
import { TrustedProxies } from "../../../../src/server/api/auth/trusted-proxies.js";
import type { RestApp } from "../../../../src/server/api/rest/types.js";
import { call, startTestServer } from "../harness/rest.js";

const PROXY = "10.0.0.5";
const URL = "/api/v1/next/SG";
const proxies = new TrustedProxies([PROXY]);
const access = new ApiKeys({ clients: [], admins: [], keyless: { ...LOOPBACK_ONLY, allowAnonymous: true } });

function limiterOf(limit: number): RateLimiter {
  return new RateLimiter({ limit, windowMs: 1000, now: () => 0 });
}

t.test("callers behind a trusted proxy get their own rate limits and are identified in the log", async (t) => {
  const { app, log } = await startTestServer(t, { access, limiter: limiterOf(1), proxies });
  const status = async (forwardedFor: string, remoteAddress = PROXY) =>
    (await call(app, { url: URL, remoteAddress, headers: { "x-forwarded-for": forwardedFor } })).status;
  t.equal(await status("203.0.113.1"), 200);
  t.equal(await status("203.0.113.2"), 200);
  t.equal(await status("198.51.100.1, 203.0.113.2"), 429, "an address that the caller adds to the header is ignored");
  t.equal(await status("203.0.113.3", "203.0.113.4"), 200);
  t.equal(
    await status("203.0.113.5", "203.0.113.4"),
    429,
    "the header is ignored if it comes from an untrusted address",
  );
  const answered = log.filter(({ msg }) => msg === "answered").map(({ caller }) => caller);
  t.same(answered, ["203.0.113.1", "203.0.113.2", "203.0.113.2", "203.0.113.4", "203.0.113.4"]);
});

t.test("X-Forwarded-For is ignored if no proxy is trusted", async (t) => {
  const { app } = await startTestServer(t, { access, limiter: limiterOf(1) });
  const answer = (forwardedFor: string) => call(app, { url: URL, headers: { "x-forwarded-for": forwardedFor } });
  t.equal((await answer("203.0.113.1")).status, 200);
  t.equal((await answer("203.0.113.2")).status, 429);
});

t.test(
  "a page can draw numbers through a trusted proxy even if the proxy's host name differs from the node's",
  async (t) => {
    const { app } = await startTestServer(t, { access, proxies });
    const headers = { host: "127.0.0.1:8080", "x-forwarded-host": "folio.example", origin: "http://folio.example" };
    t.equal((await call(app, { url: URL, headers, remoteAddress: PROXY })).status, 200);
    t.equal((await call(app, { url: URL, headers, remoteAddress: "203.0.113.1" })).status, 403);
  },
);

async function connected(t: Test, app: RestApp): Promise<Socket> {
  const address = app.server.address();
  if (address === null || typeof address === "string") throw new Error("expected the app to listen on a TCP port");
  const socket = connect({ host: "127.0.0.1", port: address.port });
  t.teardown(() => socket.destroy());
  await once(socket, "connect");
  return socket;
}

async function ask(socket: Socket): Promise<string> {
  socket.write("GET /livez HTTP/1.1\r\nHost: folio\r\n\r\n");
  const [answer] = (await once(socket, "data")) as [Buffer];
  return answer.toString();
}

t.test("idle connections use the configured keep-alive timeout, which the server advertises to clients", async (t) => {
  const { app } = await startTestServer(t, { keepAliveTimeoutMs: 620_000 });
  await app.listenAt("127.0.0.1", 0);
  t.match(await ask(await connected(t, app)), /^keep-alive: timeout=620\r$/im);
  const { app: impatient } = await startTestServer(t, { keepAliveTimeoutMs: 1 });
  await impatient.listenAt("127.0.0.1", 0);
  const socket = await connected(t, impatient);
  await ask(socket);
  await once(socket, "close");
});

t.test("a connection pre-opened by a load balancer stays open past the request timeout", async (t) => {
  const { app } = await startTestServer(t);
  // Node reads the interval when it starts listening, and the timeouts at every check, so they can be changed later.
  Object.assign(app.server, { connectionsCheckingInterval: 5, headersTimeout: 1, requestTimeout: 1 });
  const overdue = once(app.server, "clientError");
  await app.listenAt("127.0.0.1", 0);
  const ahead = await connected(t, app);
  const [error] = await overdue;
  t.match(error, { code: "ERR_HTTP_REQUEST_TIMEOUT" });
  Object.assign(app.server, { headersTimeout: 15_000, requestTimeout: 30_000 });
  t.match(await ask(ahead), /^HTTP\/1\.1 200 /);
  Object.assign(app.server, { headersTimeout: 1, requestTimeout: 1 });
  ahead.write("GET /livez HTTP/1.1\r\n");
  const [answer] = (await once(ahead, "data")) as [Buffer];
  t.match(answer.toString(), /^HTTP\/1\.1 408 /, "a request that has begun must still arrive in time");
});
