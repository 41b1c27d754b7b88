import t from "tap";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { KeyTokens } from "../../../../src/server/api/auth/token-issuer.js";
import { ReplicatedKeys } from "../../../../src/server/node/cluster-keys.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

const SECRET = "a secret that no other test knows";

t.test(
  "an issued token has its API key's permissions until it expires after an hour or the key becomes invalid",
  async (t) => {
    const world = new NumberingWorld();
    const clusterKeys = new ReplicatedKeys(
      () => world.machine.tables.keyRing(),
      () => world.time,
    );
    let now = Date.now();
    const keyTokens = new KeyTokens(SECRET, () => now);
    const access = new ApiKeys({ clients: [], admins: ["admin-key"] }, clusterKeys, keyTokens);
    const { app } = await startTestServer(t, { backend: await domainBackend(t, world), access, keyTokens });
    t.equal(
      (await call(app, { url: "/api/v1/next/SG" })).status,
      200,
      "the token secret alone doesn't make keys mandatory",
    );
    const made = await call(app, {
      method: "POST",
      url: "/api/v1/keys",
      headers: ADMIN,
      payload: { name: "erp", role: "drawer", prefixes: ["SG"] },
    });
    const key = String(made.body["key"]);

    const form = { "content-type": "application/x-www-form-urlencoded" };
    const ask = (authorization: string, payload = "grant_type=client_credentials") =>
      call(app, { method: "POST", url: "/api/v1/token", headers: { ...form, authorization }, payload });
    const basic = (name: string, password: string) => `Basic ${Buffer.from(`${name}:${password}`).toString("base64")}`;
    const given = await ask(basic("erp", key));
    t.match(given, { status: 200, body: { token_type: "Bearer", expires_in: 3600 } });
    t.match(await ask(basic("erp", "guessed")), { status: 401 });
    for (const name of ["shop", "anonymous"]) {
      t.match(await ask(basic(name, key)), {
        status: 401,
        body: { detail: /client_id must be the name of the key's owner/ },
      });
    }
    t.match(await ask(basic("", key)), { status: 200 }, "an empty client_id is accepted");
    // Like oauth4webapi, encode everything except letters and digits.
    const encoded = key.replaceAll("_", "%5F").replaceAll("-", "%2D");
    t.match(await ask(basic("%65rp", encoded)), { status: 200 }, "the client id and secret may be form-encoded");
    const inBody = new URLSearchParams({ grant_type: "client_credentials", client_id: "erp", client_secret: key });
    t.match(await ask("", `${inBody}&scope=all`), { status: 200 }, "credentials are accepted in the body");
    inBody.set("client_id", "shop");
    t.match(await ask("", String(inBody)), { status: 401 });
    inBody.set("client_secret", "guessed");
    t.match(await ask("", String(inBody)), { status: 401 });
    t.match(
      await ask(basic("ops", "admin-key")),
      { status: 400 },
      "a key from the node's settings can't be exchanged for a token",
    );

    const token = String(given.body["access_token"]);
    const draw = (prefix: string, bearer = token) =>
      call(app, {
        method: "POST",
        url: "/api/v1/next",
        headers: { authorization: `Bearer ${bearer}` },
        payload: { prefix },
      });
    t.match(await draw("SG"), { status: 200, body: { counter: 2 } });
    t.match(await draw("INV"), { status: 403 }, "the token has the same restrictions as its key");
    t.match(await ask(`Bearer ${token}`), { status: 401, body: { detail: /can't be exchanged for another token/ } });
    const [head, body, signature = ""] = token.split(".");
    t.match(await draw("SG", [head, body, signature.toLowerCase()].join(".")), { status: 401 });
    const basicDraw = { method: "POST", url: "/api/v1/next", headers: { authorization: basic("erp", key) } } as const;
    t.match(
      await call(app, { ...basicDraw, payload: { prefix: "SG" } }),
      { status: 401 },
      "Basic authentication is only accepted for token requests",
    );

    now += 3_600_000 + 1000;
    t.match(await draw("SG"), { status: 401, body: { detail: /is invalid/ } });
    const later = String((await ask(basic("erp", key))).body["access_token"]);
    t.match(await draw("SG", later), { status: 200 });
    const renaming = {
      method: "POST",
      url: "/api/v1/keys/erp",
      headers: ADMIN,
      payload: { new_name: "erp-emea" },
    } as const;
    t.match(await call(app, renaming), { status: 200 });
    for (const name of ["erp", "erp-emea"])
      t.match(await ask(basic(name, key)), { status: 200 }, "after a rename, both names are accepted");
    await call(app, { method: "DELETE", url: "/api/v1/keys/erp-emea", headers: ADMIN });
    t.match(await draw("SG", later), { status: 401, body: { detail: /expired or was revoked/ } });
  },
);

t.test("token errors have both the OAuth fields and the standard error fields", async (t) => {
  const keyTokens = new KeyTokens(SECRET, () => Date.now());
  const { app, make } = await startServerWithKeys(t, { keyTokens });
  const key = await make("erp", "drawer");
  const ask = (payload: string | object, headers: Record<string, string> = {}) => {
    const type = typeof payload === "string" ? { "content-type": "application/x-www-form-urlencoded" } : {};
    return call(app, { method: "POST", url: "/api/v1/token", headers: { ...type, ...headers }, payload });
  };
  const secretField = `client_secret=${key}`;
  const grant = "grant_type=client_credentials";
  for (const [payload, status, error] of [
    [grant, 401, "invalid_client"],
    [`${grant}&client_secret=guessed`, 401, "invalid_client"],
    [`${grant}&client_id=shop&${secretField}`, 401, "invalid_client"],
    [`${grant}&client_secret=admin-key`, 400, "unauthorized_client"],
    [`grant_type=password&${secretField}`, 400, "unsupported_grant_type"],
    [secretField, 400, "invalid_request"],
    [`${grant}&${grant}&${secretField}`, 400, "invalid_request"],
    [{ grant_type: "password", client_secret: key }, 400, "unsupported_grant_type"],
  ] as const) {
    const answer = await ask(payload);
    t.match(answer, { status, body: { error, error_description: /^[\x20\x21\x23-\x5b\x5d-\x7e]+$/ } }, error);
    t.match(answer.headers["content-type"], /^application\/json/);
    t.equal(answer.headers["www-authenticate"], status === 401 ? 'Basic realm="folio"' : undefined);
    t.match(answer.body, { detail: String, code: String, request_id: String });
  }
  t.match(await ask(`${grant}&${secretField}`), { status: 200 });
});

t.test("identity provider tokens still work alongside the built-in issuer", async (t) => {
  const request: string[] = [];
  const provider = {
    areNeeded: true,
    bearer: async (token: string) => {
      request.push(token);
      return { principal: "token:ada", role: "reader" } as const;
    },
  };
  const tokens = new KeyTokens(SECRET, () => Date.now(), provider);
  const theirs = `${Buffer.from('{"alg":"RS256"}').toString("base64url")}.e30.x`;
  t.match(await tokens.bearer(theirs), { principal: "token:ada" });
  t.match(
    await tokens.bearer("nothing"),
    { principal: "token:ada" },
    "a malformed token is passed on to the provider's verifier",
  );
  t.match(await tokens.bearer((await tokens.issue("0123456789abcdef")).token), { keyId: "0123456789abcdef" });
  t.same(request, [theirs, "nothing"]);
});
