import { join } from "node:path";
import fc from "fast-check";
import t from "tap";
import { readDatabaseSettings } from "../../../src/cli/number-rows/database-settings.js";
import { errorText } from "../../../src/lib/thrown.js";

const fromUrl = (DATABASE_URL: string, env = {}) => readDatabaseSettings({ DATABASE_URL, ...env })[0];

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

t.test("each sslmode tries TLS and checks certificates as psql does", async (t) => {
  const PGSSLROOTCERT = join(t.testdir({ "ca.crt": "PEM" }), "ca.crt");
  const attemptsOf = (env: NodeJS.ProcessEnv) =>
    readDatabaseSettings(env).map(({ ssl }) => {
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

t.test("invalid settings are named", async (t) => {
  const cases = {
    "mysql://db/shop": "must look like postgres://",
    "postgres://one:5432,two:5432/shop": "with one host",
    "postgres://one,two/shop": "a single name",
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
