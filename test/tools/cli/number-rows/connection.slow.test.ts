import { chownSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import t from "tap";
import { startPostgresql } from "../../../../bench/systems/postgresql-server.js";
import { freePorts } from "../../../../cluster/free-ports.js";
import { errorText } from "../../../../src/lib/thrown.js";
import { Database } from "../../../../src/tools/number-rows/database.js";
import { readDatabaseSettings } from "../../../../src/tools/number-rows/database-settings.js";
import { inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { until, WAIT_MS } from "../../../cluster/harness/wait.js";
import { exampleOf } from "../../../docs/page.js";
import { certify, testAuthority } from "../../../lib/certificates.js";
import { withoutPostgres } from "../../../support/postgres.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";
import { folio } from "../harness/command-line.js";

const PASSWORD = "s3cret/p@ss";
const RULES = `local all all trust
hostssl all secure 127.0.0.1/32 scram-sha-256
hostnossl all plain 127.0.0.1/32 scram-sha-256
hostssl all clear 127.0.0.1/32 password
hostssl all hashed 127.0.0.1/32 md5
hostssl all test 127.0.0.1/32 cert`;

t.test("the command connects with a password and TLS as psql does", { skip: withoutPostgres() }, async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const folder = temporaryFolder(t);
  const port = (await freePorts(1, "127.0.0.1"))(1).rest;
  const settings = { listen_addresses: "127.0.0.1", port: String(port), password_encryption: "scram-sha-256" };
  const server = await startPostgresql(folder, { ...settings, fsync: "off" });
  t.teardown(() => server.stop());
  const admin = new pg.Client({ ...server.address, port }).on("error", () => undefined);
  await admin.connect();
  t.teardown(() => admin.end());
  await admin.query(`${exampleOf("number-afterwards.sql")}; CREATE ROLE test SUPERUSER LOGIN;
    CREATE ROLE secure SUPERUSER LOGIN PASSWORD '${PASSWORD}'; CREATE ROLE plain SUPERUSER LOGIN PASSWORD '${PASSWORD}';
    CREATE ROLE clear SUPERUSER LOGIN PASSWORD '${PASSWORD}';
    SET password_encryption = md5; CREATE ROLE hashed SUPERUSER LOGIN PASSWORD '${PASSWORD}'`);

  const logs: string[] = [];
  const run = async (DATABASE_URL: string, env: Record<string, string> = {}, ...options: string[]) => {
    const outcome = await folio(["number-rows", "invoices", ...options], {
      FOLIO_SERVER: cluster.rest(1),
      DATABASE_URL,
      ...env,
    });
    logs.push(outcome.stderr);
    return outcome;
  };
  const urlOf = (user: string, query = "", host = "127.0.0.1") =>
    `postgres://${user}:${encodeURIComponent(PASSWORD)}@${host}:${port}/postgres?${query}`;
  const connects = async (url: string, env?: Record<string, string>) =>
    t.has(await run(url, env, "--once"), { code: 0 }, url);
  // Without --once, only an error of the settings ends the command.
  const fails = async (url: string, stderr: string | RegExp) => t.match(await run(url), { code: 2, stderr }, url);

  await connects(urlOf("plain"));
  await fails(urlOf("secure", "sslmode=require"), "does not support SSL");

  const put = (name: string, text: string) => {
    const path = join(folder, "data", name);
    writeFileSync(path, text, { mode: 0o600 });
    chownSync(path, statSync(folder).uid, statSync(folder).gid);
    return path;
  };
  const own = await testAuthority();
  const { cert, key } = await certify(own.authority, "127.0.0.1");
  const [ca, otherCa] = [put("ca.crt", own.cert), put("other.crt", (await testAuthority()).cert)];
  const files = `sslcert=${encodeURIComponent(put("server.crt", cert))}&sslkey=${encodeURIComponent(put("server.key", key))}`;
  put("pg_hba.conf", RULES);
  put("postgresql.auto.conf", "ssl = on\nssl_ca_file = 'ca.crt'\n");
  await admin.query("SELECT pg_reload_conf()");
  await until(async () => (await admin.query("SHOW ssl")).rows[0].ssl === "on");

  for (const mode of ["allow", "prefer", "require"]) await connects(urlOf("secure", `sslmode=${mode}`));
  await connects(urlOf("plain", "sslmode=prefer"));
  await connects(urlOf("secure", "sslmode=verify-full"), { PGSSLROOTCERT: ca });
  await connects(urlOf("secure", "sslmode=verify-ca", "localhost"), { PGSSLROOTCERT: ca });
  await connects(urlOf("test", files));
  await connects("", {
    PGHOST: "127.0.0.1",
    PGPORT: String(port),
    PGUSER: "secure",
    PGPASSWORD: PASSWORD,
    PGDATABASE: "postgres",
  });

  await fails(urlOf("secure", "sslmode=disable"), "pg_hba.conf");
  await fails(urlOf("secure", "sslmode=verify-full"), /certificate/);
  await fails(urlOf("secure", `sslmode=require&sslrootcert=${encodeURIComponent(otherCa)}`), /certificate/);
  await fails(urlOf("secure", `sslmode=verify-full&sslrootcert=${encodeURIComponent(ca)}`, "localhost"), "altnames");
  await fails(urlOf("secure").replace("s3cret", "s3cret2"), "password authentication failed");
  await fails(urlOf("secure").replace(/:s3cret.*@/, "@"), "asks for a password");
  await fails(urlOf("secure").replace("/postgres?", "/missing?"), 'database "missing" does not exist');
  await fails(`postgres://secure:${PASSWORD}@127.0.0.1/postgres`, "write / as %2F");

  await connects(urlOf("secure", "ssl=true&connect_timeout=5&target_session_attrs=read-write"));
  await connects(`postgres://secure@127.0.0.1:${port}/postgres?password=${PASSWORD}`);
  await connects(urlOf("secure", "sslmode=require&channel_binding=require"));
  for (const user of ["secure", "plain", "clear", "hashed"]) await connects(urlOf(user, "channel_binding=prefer"));
  for (const user of ["clear", "hashed"]) {
    await fails(urlOf(user, "channel_binding=require"), "channel_binding=require needs a login with SCRAM over TLS");
  }
  await fails(urlOf("test", `${files}&channel_binding=require`), "channel_binding=require needs a login");
  await fails(urlOf("plain", "channel_binding=require"), "pg_hba.conf");
  t.notMatch(logs.join(""), "s3cret");

  const settingsOf = {
    DATABASE_URL: urlOf("secure", "sslmode=verify-full"),
    PGSSLROOTCERT: put("trusted.crt", own.cert),
  };
  const database = new Database(() => readDatabaseSettings(settingsOf), WAIT_MS);
  t.teardown(() => database.close());
  const reconnect = () => {
    database.close();
    return database.transaction(async () => "connected").catch(errorText);
  };
  t.equal(await reconnect(), "connected");
  const next = await testAuthority();
  const renewed = await certify(next.authority, "127.0.0.1");
  put("server.crt", renewed.cert);
  put("server.key", renewed.key);
  await admin.query("SELECT pg_reload_conf()");
  await until(async () => /certificate/.test(await reconnect()));
  put("trusted.crt", next.cert);
  t.equal(await reconnect(), "connected", "a renewed authority needs no restart");
});
