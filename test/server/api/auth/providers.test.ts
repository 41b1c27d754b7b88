// The providers are mocks. Their settings come from the manual's table, which links to the sources of these tokens.
import { readFileSync } from "node:fs";
import t from "tap";
import { Tokens } from "../../../../src/server/api/auth/jwt.js";
import { callerOf, type TokenSettings } from "../../../../src/server/api/auth/token-claims.js";
import { loadConfig } from "../../../../src/server/config/config.js";
import { until } from "../../../cluster/harness/wait.js";
import { MANY_GROUPS, mockProvider, OWN_ROLE_NAMES } from "../../../support/identity-provider.js";

const TOKENS: Readonly<Record<string, object>> = {
  Keycloak: {
    iss: "https://HOST/realms/REALM",
    aud: ["folio", "account"],
    typ: "Bearer",
    azp: "erp",
    realm_access: { roles: ["administrator"] },
    resource_access: { folio: { roles: ["billing"] } },
  },
  "Entra ID": {
    iss: "https://login.microsoftonline.com/TENANT_ID/v2.0",
    aud: "CLIENT_ID",
    ver: "2.0",
    roles: ["Folio.Draw"],
    ...MANY_GROUPS,
  },
  Auth0: {
    iss: "https://HOST/",
    aud: ["https://folio.example", "https://HOST/userinfo"],
    sub: "erp@clients",
    permissions: ["draw:numbers"],
  },
  Okta: { iss: "https://HOST/oauth2/default", aud: "api://default", ver: 1, cid: "erp", scp: ["folio.draw"] },
  Cognito: {
    iss: "https://cognito-idp.REGION.amazonaws.com/POOL_ID",
    aud: undefined,
    client_id: "CLIENT_ID",
    token_use: "access",
    scope: "other/read folio/draw",
  },
  Zitadel: {
    iss: "https://HOST",
    aud: ["erp", "PROJECT_ID"],
    "urn:zitadel:iam:org:project:PROJECT_ID:roles": { billing: { 1234: "acme.example" } },
  },
  Kubernetes: {
    iss: "https://kubernetes.default.svc.cluster.local",
    aud: ["folio"],
    sub: "system:serviceaccount:billing:erp",
    "kubernetes.io": { namespace: "billing", serviceaccount: { name: "erp" } },
  },
};

function settingsOf(env: NodeJS.ProcessEnv): TokenSettings {
  const needed = { JWT_ISSUER: "issuer", JWT_AUDIENCE: "folio", JWT_KEYS_URL: "http://127.0.0.1/unused" };
  return loadConfig({ ...needed, JWT_ROLES: OWN_ROLE_NAMES, ...env }).tokens as TokenSettings;
}

async function tokensOf(env: NodeJS.ProcessEnv): Promise<Tokens> {
  let isFetched = false;
  const report = () => {
    isFetched = true;
  };
  const tokens = new Tokens(settingsOf(env), { repeat: () => undefined, report });
  await until(() => isFetched);
  return tokens;
}

t.test("each row of the manual's table makes its provider's token a drawer", async (t) => {
  const { env, sign } = await mockProvider(t, "RS256");
  const rows = [...readFileSync("docs/identity-providers.md", "utf8").matchAll(/^\| \[(.+?)\]\(.+?\) \|(.+)$/gm)];
  t.same(
    rows.map(([, name]) => name),
    Object.keys(TOKENS),
  );
  for (const [, name = "", cells = ""] of rows) {
    const [JWT_ISSUER, , JWT_AUDIENCE, JWT_ROLES_CLAIM, JWT_ROLES] = cells.split("|").map((cell) => cell.split("`")[1]);
    const tokens = await tokensOf({ ...env, JWT_ISSUER, JWT_AUDIENCE, JWT_ROLES_CLAIM, JWT_ROLES });
    t.match(await tokens.bearer(await sign({ ...TOKENS[name] })), { role: "drawer" }, name);
    for (const claim of ["aud", "iss"]) {
      t.match(await tokens.bearer(await sign({ ...TOKENS[name], [claim]: "other" })), { fault: `"${claim}"` });
    }
  }
});

t.test("tokens may be signed with the longer curves", async (t) => {
  for (const alg of ["ES384", "ES512"]) {
    const { env, sign } = await mockProvider(t, alg);
    t.match(await (await tokensOf(env)).bearer(await sign({ roles: "reader" })), { role: "reader" }, alg);
  }
});

function callerWith(env: NodeJS.ProcessEnv, claims: object) {
  const caller = callerOf({ aud: "folio", sub: "shop", roles: "drawer", ...claims }, settingsOf(env));
  return "fault" in caller ? undefined : caller;
}

t.test("JWT_ROLES is required, and only its whole names grant a role", async (t) => {
  const JWT_ROLES = "admins=administrator, Billing Team = drawer, cn=audit=reader";
  for (const [roles, mapped] of [
    ["Printer administrator"],
    ["Printer admins"],
    [["Printer admins", "Admins", "constructor", "__proto__", ["admins"], { name: "admins" }]],
    // Zitadel's reference also shows its object inside a list.
    [[{ "Billing Team": { 1234: "acme.example" } }], "drawer"],
    [["administrator", "Billing Team"], "drawer"],
    ["Billing Team", "drawer"],
    [["cn=audit", "admins"], "administrator"],
    [{ administrator: true, "cn=audit": true }, "reader"],
    ...[false, null, 0, "", "false", "False"].map((admins) => [{ admins, "Billing Team": {} }, "drawer"]),
  ]) {
    t.equal(callerWith({ JWT_ROLES }, { roles })?.role, mapped, JSON.stringify(roles));
  }
  for (const claim of ["scope", "scp"]) {
    t.equal(callerWith({ JWT_ROLES, JWT_ROLES_CLAIM: claim }, { [claim]: "openid admins" })?.role, "administrator");
  }
  for (const wrong of ["", "admins", "=administrator", "admins=", "admins=king", "a=reader,a=drawer", ","]) {
    t.throws(() => settingsOf({ JWT_ROLES: wrong }), { message: /^JWT_ROLES .* expected/ }, wrong);
  }
});

t.test("client_id only replaces an absent audience or subject", async (t) => {
  const cognito = { aud: undefined, client_id: "folio", token_use: "access" };
  t.equal(callerWith({}, cognito)?.principal, "token:shop");
  for (const change of [
    { aud: null },
    { aud: [] },
    { token_use: "id" },
    { token_use: undefined },
    { client_id: "other" },
    { sub: "" },
    { sub: null },
  ]) {
    t.notOk(callerWith({}, { ...cognito, ...change }), JSON.stringify(change));
  }
  const duende = { sub: undefined, client_id: "shop" };
  t.equal(callerWith({}, duende)?.principal, "client:shop");
  t.notOk(callerWith({}, { sub: undefined }));
  t.notOk(callerWith({ JWT_ROLES_CLAIM: "sub", JWT_ROLES: "shop=drawer" }, duende), "a client gets no subject's role");
});

t.test("an object's keys are tenants only if each has an object of attributes", async (t) => {
  const callerIn = (organization: unknown) =>
    callerWith({ JWT_TENANT_CLAIM: "organization" }, { organization, roles: "administrator" });
  t.same(callerIn({ acme: { id: "42" }, globex: {} })?.tenants, ["acme", "globex"]);
  for (const wrong of [{}, { acme: false }, { acme: null }, { id: "acme", attributes: {} }, { "*": {} }]) {
    t.notOk(callerIn(wrong), JSON.stringify(wrong));
  }
});
