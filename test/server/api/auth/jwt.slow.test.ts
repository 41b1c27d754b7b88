import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Metadata } from "@grpc/grpc-js";
import { exportJWK, generateKeyPair, type JWK, type JWTPayload, SignJWT } from "jose";
import t, { type Test } from "tap";
import { GetNextRequest } from "../../../../src/generated/sequentialid/sequential_id.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { Tokens } from "../../../../src/server/api/auth/jwt.js";
import { ROLES } from "../../../../src/server/api/auth/roles.js";
import { once } from "../../../cluster/harness/wait.js";
import { responseOf, startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { call, startTestServer } from "../harness/rest.js";

const ISSUER = "https://login.example";
const AUDIENCE = "folio";
/** The provider's current signing key ("k0"), the one that it rotates to ("k1"), and one that it never publishes. */
const [old, next, stranger] = [
  await generateKeyPair("ES256"),
  await generateKeyPair("ES256"),
  await generateKeyPair("ES256"),
];
const publicKeys = await Promise.all(
  [old, next].map(async ({ publicKey }, place) => ({
    ...(await exportJWK(publicKey)),
    kid: `k${place}`,
    alg: "ES256",
  })),
);

interface Token {
  readonly claims?: JWTPayload;
  readonly key?: typeof old.privateKey | Uint8Array;
  readonly header?: { readonly alg: string; readonly kid?: string; readonly typ?: string };
  readonly audience?: string;
  readonly expires?: string | undefined;
}

function token(wanted: Token = {}): Promise<string> {
  const {
    claims = {},
    key = old.privateKey,
    header = { alg: "ES256", kid: "k0", typ: "at+jwt" },
    audience = AUDIENCE,
  } = wanted;
  const jwt = new SignJWT({ roles: ["drawer"], ...claims })
    .setProtectedHeader(header)
    .setIssuer(ISSUER)
    .setSubject("shop");
  jwt.setAudience(audience);
  if (!("expires" in wanted)) jwt.setExpirationTime("5m");
  else if (wanted.expires !== undefined) jwt.setExpirationTime(wanted.expires);
  return jwt.sign(key);
}

/** An identity provider on this machine. */
async function provider(t: Test) {
  const state = { keys: publicKeys.slice(0, 1) as JWK[], asked: 0, isDown: false, isSilent: false, time: 0 };
  const server = createServer((_request, response) => {
    state.asked++;
    if (state.isSilent) return;
    response.writeHead(state.isDown ? 503 : 200, { "content-type": "application/json" });
    response.end(JSON.stringify({ keys: state.keys }));
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  t.teardown(() => {
    server.close();
    server.closeAllConnections();
  });
  const keysUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}/keys`;
  const roles = new Map(ROLES.map((role) => [role, role]));
  const settings = { issuer: ISSUER, audience: AUDIENCE, keysUrl, rolesClaim: "roles", roles };
  const problems: object[] = [];
  const timers: (() => Promise<void>)[] = [];
  const tokens = new Tokens(settings, {
    now: () => state.time,
    repeat: (work) => timers.push(work),
    report: (_source, found) => problems.splice(0, problems.length, ...found),
  });
  /** The periodic refresh of the keys. */
  const refresh = () => Promise.all(timers.map((work) => work()));
  return { state, settings, tokens, refresh, problems };
}

t.test("only unexpired access tokens that the identity provider issued for Folio are accepted", async (t) => {
  const { tokens, settings } = await provider(t);
  t.same(await tokens.bearer(await token()), { principal: "token:shop", role: "drawer" });
  const faults: readonly (readonly [Token, RegExp])[] = [
    [{ expires: undefined }, /exp/],
    [{ expires: "-5m" }, /exp/],
    [{ audience: "payroll" }, /aud/],
    [{ claims: { nonce: "n" } }, /ID token/],
    [{ claims: { nonce: "n", typ: "ID" } }, /ID token/],
    [{ claims: { typ: "ID" } }, /ID token/],
    [{ claims: { nonce: "n", typ: "Bearer", at_hash: "h" } }, /ID token/],
    [{ header: { alg: "ES256", kid: "k0", typ: "logout+jwt" } }, /not an access token/],
    [{ key: stranger.privateKey }, /signature/],
    [{ key: new Uint8Array(32), header: { alg: "HS256", kid: "k0" } }, /alg/i],
    [{ claims: { roles: ["king"] } }, /roles claim contains none of the names in JWT_ROLES/],
  ];
  for (const [wanted, fault] of faults) t.match(await tokens.bearer(await token(wanted)), { fault }, String(fault));
  for (const text of ["", "a.b.c", "x".repeat(9000)]) t.match(await tokens.bearer(text), { fault: String });
  const nested = new Tokens({ ...settings, rolesClaim: "realm_access.roles" });
  const claims = { realm_access: { roles: ["offline_access", "reader", "operator"] } };
  t.match(await nested.bearer(await token({ claims })), { role: "operator" }, "the most privileged role wins");
  const rolesClaim = "https://folio.example/roles";
  const dottedClaim = new Tokens({ ...settings, rolesClaim });
  t.match(
    await dottedClaim.bearer(await token({ claims: { [rolesClaim]: ["reader"] } })),
    { role: "reader" },
    "a claim name that contains dots isn't split into a path",
  );
});

t.test(
  "token validation survives key rotation and provider outages without flooding the identity provider",
  async (t) => {
    const { state, tokens, refresh } = await provider(t);
    const renewed = await token({ key: next.privateKey, header: { alg: "ES256", kid: "k1" } });
    t.match(await tokens.bearer(await token()), { role: "drawer" });
    for (let attempt = 0; attempt < 20; attempt++) t.match(await tokens.bearer(renewed), { fault: String });
    t.equal(state.asked, 1, "the provider is queried at most once in 30 seconds");
    state.keys = publicKeys;
    state.time += 30_000;
    t.match(await tokens.bearer(renewed), { role: "drawer" });
    state.isDown = true;
    await refresh();
    t.match(await tokens.bearer(renewed), { role: "drawer" });
    t.match(await tokens.bearer(await token()), { role: "drawer" });
    t.equal(state.asked, 3);
  },
);

t.test(
  "signing keys removed by the identity provider stop working at the next refresh, even after an idle period",
  async (t) => {
    const { state, tokens, refresh } = await provider(t);
    t.match(await tokens.bearer(await token()), { role: "drawer" });
    state.keys = publicKeys.slice(1);
    await refresh();
    t.match(await tokens.bearer(await token()), { fault: String });
  },
);

t.test("requests aren't blocked while cached signing keys are refreshed", async (t) => {
  const { state, tokens, refresh } = await provider(t);
  t.match(await tokens.bearer(await token()), { role: "drawer" });
  state.isSilent = true;
  const refreshing = refresh();
  state.time += 3_600_000;
  let isOver = false;
  void refreshing.then(() => {
    isOver = true;
  });
  t.match(await tokens.bearer(await token()), { role: "drawer" });
  t.notOk(isOver, "the token is accepted before the provider responds");
});

t.test("when signing keys have no id, each one is tried, and the key set is refetched if none matches", async (t) => {
  const { state, tokens } = await provider(t);
  const nameless = publicKeys.map(({ kid: _kid, ...key }) => key);
  const header = { alg: "ES256", typ: "JWT" };
  state.keys = nameless.slice(0, 1);
  t.match(await tokens.bearer(await token({ header })), { role: "drawer" });
  state.keys = nameless;
  state.time += 30_000;
  for (const { privateKey: key } of [next, old]) {
    t.match(await tokens.bearer(await token({ key, header })), { role: "drawer" });
  }
  t.match(await tokens.bearer(await token({ key: stranger.privateKey, header })), { fault: /signature/ });
  t.equal(state.asked, 2);
});

t.test("access tokens with a nonce, from older Keycloak versions, are accepted", async (t) => {
  const { tokens } = await provider(t);
  const claims = { typ: "Bearer", nonce: "n", azp: "shop" };
  t.match(await tokens.bearer(await token({ claims, header: { alg: "ES256", kid: "k0", typ: "JWT" } })), {
    role: "drawer",
  });
});

t.test("an oversized key set response from the identity provider is rejected", async (t) => {
  const { state, tokens } = await provider(t);
  state.keys = publicKeys.map((key) => ({ ...key, x5c: ["x".repeat(1_000_000)] }));
  t.match(await tokens.bearer(await token()), { fault: /keys could not be fetched/ });
});

t.test("REST and gRPC accept bearer tokens, and errors name the missing role", async (t) => {
  const { tokens } = await provider(t);
  const access = new ApiKeys({ clients: [], admins: ["admin-key"] }, undefined, tokens);
  const { app, backend } = await startTestServer(t, { access });
  const next = (headers: Record<string, string>, url = "/api/v1/next/SG") => call(app, { url, headers });
  const authorization = `Bearer ${await token()}`;
  t.equal((await next({ authorization })).status, 200);
  t.match(backend.commands[0]?.provenance, { principal: "token:shop" });
  t.equal((await next({})).status, 401, "a draw without credentials is rejected");
  t.match((await next({ authorization: "Bearer a.b.c" })).body, { code: "UNAUTHENTICATED", detail: /is invalid/ });
  t.match((await next({ authorization }, "/api/v1/cluster/backup")).body, {
    detail: /requires the administrator role, but token:shop has/,
  });
  const grpc = await startGrpcTestServer(t, { access });
  const metadata = new Metadata();
  metadata.set("authorization", authorization);
  const request = GetNextRequest.fromPartial({ prefix: "SG" });
  t.match(await responseOf((done) => grpc.client.getNext(request, metadata, done)), { fullNumber: "SG000001" });
});

t.test(
  "a token is restricted to the tenant in its tenant claim, which only administrator tokens may omit",
  async (t) => {
    const { settings } = await provider(t);
    const tokens = new Tokens({ ...settings, tenantClaim: "org_id" });
    const access = new ApiKeys({ clients: [], admins: [] }, undefined, tokens);
    const authorise = async (claims: JWTPayload, role: "drawer" | "administrator" = "drawer") =>
      access.authorise(undefined, role, await tokens.bearer(await token({ claims })));
    t.match(await authorise({ org_id: "acme" }), { isRestricted: true, readablePrefixes: ["acme:*"] });
    t.match(await authorise({ org_id: [42, "b"] }), { readablePrefixes: ["42:*", "b:*"] });
    for (const tenant of [undefined, null, "", "*", [], "a:b", { id: "a" }, 1.5]) {
      t.match(await authorise({ org_id: tenant }), {
        ok: false,
        refusal: { detail: /org_id claim must be a tenant id/ },
      });
    }
    t.match(await authorise({ roles: "administrator" }, "administrator"), { ok: true, readablePrefixes: undefined });
    t.match(await authorise({ roles: "administrator", org_id: "acme" }, "administrator"), { ok: false });

    const { app } = await startTestServer(t, { access });
    const headers = { authorization: `Bearer ${await token({ claims: { org_id: "acme" } })}` };
    t.match(await call(app, { method: "POST", url: "/api/v1/next", headers, payload: { prefix: "rival:INV" } }), {
      status: 403,
    });
  },
);

t.test("a key or a token works when a generated client sends it in both headers", async (t) => {
  const { tokens } = await provider(t);
  const access = new ApiKeys({ clients: [{ name: "erp", key: "erp.key.1" }], admins: [] }, undefined, tokens);
  const { app, backend } = await startTestServer(t, { access });
  const grpc = await startGrpcTestServer(t, { access });
  const both = (text: string) => ({ authorization: `Bearer ${text}`, "x-api-key": text });
  for (const [text, principal] of [
    ["erp.key.1", "erp"],
    [await token(), "token:shop"],
  ] as const) {
    t.equal((await call(app, { url: "/api/v1/next/SG", headers: both(text) })).status, 200);
    t.match(backend.commands.at(-1)?.provenance, { principal });
    const [request, metadata] = [GetNextRequest.fromPartial({ prefix: "SG" }), Metadata.fromHttp2Headers(both(text))];
    t.match(await responseOf((done) => grpc.client.getNext(request, metadata, done)), { fullNumber: /^SG/ });
  }
  for (const text of ["wrong", await token({ expires: "-5m" })]) {
    t.equal((await call(app, { url: "/api/v1/next/SG", headers: both(text) })).status, 401);
  }
});

t.test("a node that lacks a signing key during an outage says so, and recovers by itself", async (t) => {
  const { state, tokens, refresh, problems } = await provider(t);
  state.isDown = true;
  await refresh();
  const access = new ApiKeys({ clients: ["erp-key"], admins: [] }, undefined, tokens);
  const authorise = async (text: string) => access.authorise(undefined, "drawer", await tokens.bearer(text));
  t.match(await authorise(await token()), { refusal: { code: "NOT_EXECUTED" } });
  t.match(await authorise("a.b.c"), { refusal: { code: "UNAUTHENTICATED" } });
  t.ok(access.authorise("erp-key", "drawer").ok);
  t.match(problems, [{ cause: "provider_keys", problem: /can't be checked: it responded with HTTP 503/ }]);
  state.isDown = false;
  await refresh();
  t.match(await authorise(await token()), { ok: true });
  t.same(problems, []);
  const unknown = await token({ key: stranger.privateKey, header: { alg: "ES256", kid: "unknown" } });
  t.match(
    await authorise(unknown),
    { refusal: { code: "UNAUTHENTICATED" } },
    "after the outage, an unknown key is invalid",
  );
  state.isDown = true;
  await refresh();
  const renewed = await token({ key: next.privateKey, header: { alg: "ES256", kid: "k1" } });
  t.match(await authorise(renewed), { refusal: { code: "NOT_EXECUTED" } }, "another node may have the new key");
  t.match(await authorise(await token({ key: stranger.privateKey })), { refusal: { code: "UNAUTHENTICATED" } });
});
