import { syncBuiltinESMExports } from "node:module";
import os, { userInfo } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import t from "tap";
import { errorText } from "../../../src/lib/thrown.js";
import { readDatabaseSettings } from "../../../src/tools/number-rows/database-settings.js";

const fromUrl = (DATABASE_URL: string, env = {}) => readDatabaseSettings({ DATABASE_URL, ...env })[0]?.[0];

t.test("DATABASE_URL wins, and the PG variables supply what it leaves out", async (t) => {
  const env = { PGHOST: "other", PGPORT: "6432", PGUSER: "other", PGPASSWORD: "secret", PGDATABASE: "other" };
  const expected = { host: "db", port: 6432, user: "erp", password: "secret", database: "shop" };
  t.has(fromUrl("postgres://erp@db/shop", env), expected);
  t.has(fromUrl("", env), { host: "other", user: "other" }, "Compose passes an unset variable as an empty one");
  t.has(fromUrl("postgresql://erp@/shop?host=/run/postgresql"), { host: "/run/postgresql", ssl: false });
  t.has(fromUrl("postgres://%2Frun%2Fpostgresql/shop"), { host: "/run/postgresql" });
  t.has(fromUrl("postgres://[::1]:5433"), { host: "::1", port: 5433 });
  t.has(fromUrl("postgres://erp@azure:p@ss@db/shop\r\n"), { user: "erp@azure", password: "p@ss", database: "shop" });
});

t.test("without a user in the URL or PGUSER, it connects as the process's user", async (t) => {
  t.has(fromUrl("postgres://db/shop", { USER: "maria" }), { user: "maria" });
  for (const env of [{}, { USER: "" }]) t.has(fromUrl("postgres://db/shop", env), { user: userInfo().username });
});

t.test("if the process's user has no name, it only needs one that the settings don't give", async (t) => {
  const original = os.userInfo;
  const replace = (userInfo: typeof original) => {
    os.userInfo = userInfo;
    syncBuiltinESMExports();
  };
  t.teardown(() => replace(original));
  replace(() => {
    throw new Error("uv_os_get_passwd returned ENOENT");
  });
  t.throws(() => fromUrl("postgres://db/shop"), /has no name, so put the database's user in DATABASE_URL or PGUSER/);
  t.has(fromUrl("postgres://db/shop", { PGUSER: "numbering" }), { user: "numbering" });
});

t.test("each sslmode tries TLS and checks certificates as psql does", async (t) => {
  const PGSSLROOTCERT = join(t.testdir({ "ca.crt": "PEM" }), "ca.crt");
  const attemptsOf = (env: NodeJS.ProcessEnv) =>
    readDatabaseSettings(env)
      .flat()
      .map(({ ssl }) => {
        if (typeof ssl !== "object") return "plain";
        if (!ssl.rejectUnauthorized) return "unchecked";
        return ssl.checkServerIdentity === undefined ? "name" : "authority";
      });
  t.same(attemptsOf({}), ["unchecked", "plain"]);
  t.same(attemptsOf({ PGSSLMODE: "allow" }), ["plain", "unchecked"]);
  t.same(attemptsOf({ PGSSLMODE: "disable", PGSSLROOTCERT }), ["plain"]);
  t.same(attemptsOf({ PGSSLMODE: "require" }), ["unchecked"]);
  t.same(attemptsOf({ PGSSLMODE: "require", PGSSLROOTCERT }), ["authority"]);
  t.same(attemptsOf({ PGSSLMODE: "verify-ca", PGSSLROOTCERT }), ["authority"]);
  t.same(attemptsOf({ PGSSLMODE: "verify-full" }), ["name"]);
  t.same(attemptsOf({ PGSSLROOTCERT: "system" }), ["name"]);
});

t.test("the URLs of hosted databases are read as in psql", async (t) => {
  const bound = { enableChannelBinding: true, requiresChannelBinding: true };
  t.has(fromUrl("postgresql://erp:secret@db/shop?sslmode=require&channel_binding=require"), bound);
  t.has(fromUrl("postgres://db/shop?sslmode=allow", { PGCHANNELBINDING: "require" }), bound, "only with TLS");
  t.has(fromUrl("postgres://db/shop?channel_binding=prefer"), { ...bound, requiresChannelBinding: false });
  t.has(fromUrl("postgres://db/shop"), { enableChannelBinding: false, requiresChannelBinding: false });
  t.has(fromUrl("postgres://db/shop?user=erp@azure&password=p@ss"), {
    host: "db",
    user: "erp@azure",
    password: "p@ss",
  });
  const timeouts = ["3", "1", "0", "9999"].map((seconds) => fromUrl(`postgres://db?connect_timeout=${seconds}`));
  t.same(
    timeouts.map((config) => config?.connectionTimeoutMillis),
    [3000, 2000, 10_000, 60_000],
  );
  const tlsOf = (query: string) =>
    readDatabaseSettings({ DATABASE_URL: `postgres://db?${query}` })[0]?.map(({ ssl }) => ssl);
  t.match(tlsOf("ssl=true"), [{ rejectUnauthorized: false }], "ssl=true never tries without TLS");
  t.match(tlsOf("sslmode=verify-full&ssl=true"), [{ rejectUnauthorized: true }]);
  const withVariable = readDatabaseSettings({ DATABASE_URL: "postgres://db?ssl=true", PGSSLMODE: "verify-full" });
  t.match(withVariable, [[{ ssl: { rejectUnauthorized: true } }]]);
});

t.test("several hosts keep their order and their ports", async (t) => {
  const addressesOf = (env: NodeJS.ProcessEnv) => readDatabaseSettings(env).map(([one]) => `${one?.host} ${one?.port}`);
  const DATABASE_URL = "postgres://erp:a,b@one:6432,[::1]:5433,three/shop?target_session_attrs=read-write";
  t.same(addressesOf({ DATABASE_URL }), ["one 6432", "::1 5433", "three 5432"]);
  t.same(addressesOf({ PGHOST: "one,/run/postgresql", PGPORT: "6432" }), ["one 6432", "/run/postgresql 6432"]);
});

t.test("invalid settings are named", async (t) => {
  const cases = {
    "mysql://db/shop": "must look like postgres://",
    "postgres:///shop?host=one,two,three&port=1,2": "one port for all its hosts, or one for each",
    "postgres://db/shop?channel_binding=yes": "channel_binding must be one of disable, prefer, require",
    "postgres://db/shop?channel_binding=require&sslmode=disable": "channel_binding=require needs TLS",
    "postgres:///shop?channel_binding=require&host=/run/postgresql": "channel_binding=require needs TLS",
    "postgres://db/shop?connect_timeout=5s": "connect_timeout must be a whole number",
    "postgres://db/shop?target_session_attrs=standby": "target_session_attrs must be one of any, read-write",
    "postgres://db/shop?ssl=false": "ssl must be true",
    "postgres://db:99999/shop": "from 1 to 65535",
    "postgres://db/shop?schema=public": "unknown parameter schema",
    "postgres://db/shop?sslmode=no-verify": "sslmode must be one of disable,",
    "postgres://db/shop?sslmode=verify-ca": "needs your authority's file",
    "postgres://db/shop?sslrootcert=/missing.crt": "sslrootcert: ENOENT",
  };
  for (const [url, message] of Object.entries(cases)) t.throws(() => fromUrl(url), { exitCode: 2, message }, url);
});

t.test("any encoded password is read, and an unencoded one never shows up anywhere else", async (t) => {
  const pieces = fc.array(fc.constantFrom(..."/?#@:&=%[],", "12", "Secret"), { minLength: 1, maxLength: 8 });
  const property = fc.property(pieces, (parts) => {
    const password = parts.join("");
    const encoded = fromUrl(`postgres://erp:${encodeURIComponent(password)}@db/shop`);
    let shown: string;
    try {
      shown = JSON.stringify({ ...fromUrl(`postgres://erp:${password}@db/shop`), password: "" });
    } catch (error) {
      shown = errorText(error);
    }
    return encoded?.password === password && encoded.host === "db" && !/Secret|12/.test(shown);
  });
  t.throws(() => fromUrl("postgres://db/shop?password=ab&Secret"), { message: /^DATABASE_URL must look like/ });
  t.doesNotThrow(() => fc.assert(property, { seed: 1, numRuns: 5000 }));
});
