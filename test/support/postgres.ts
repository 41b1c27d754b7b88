import { chmodSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import type { Test } from "tap";
import {
  type PostgresqlAddress,
  type PostgresqlServer,
  postgresqlPrograms,
  startPostgresql,
} from "../../bench/systems/postgresql-server.js";
import { ServerProcess } from "../../bench/systems/server-process.js";
import { until } from "../cluster/harness/wait.js";
import { skipUnless } from "./probes.js";
import { temporaryFolder } from "./temporary-folder.js";

const PGBOUNCER = "/usr/sbin/pgbouncer";
/** How long a server that stops waits for connections to close. A test may have left one open. */
const CLOSE_MAX_MS = 5000;

/** The `skip` option for tests that need PostgreSQL. */
export function withoutPostgres(): string | false {
  return skipUnless(postgresqlPrograms() !== undefined, "needs PostgreSQL (Debian: postgresql)");
}

/** The `skip` option for tests that need PgBouncer. */
export function withoutPgBouncer(): string | false {
  return skipUnless(existsSync(PGBOUNCER), "needs PgBouncer (Debian: pgbouncer)");
}

/** Starts a PostgreSQL server with an empty database, until the test ends. */
export async function postgres(t: Test): Promise<PostgresqlAddress> {
  return (await start(t)).address;
}

async function start(t: Test, primary?: PostgresqlAddress) {
  // The nodes use UTC, and the database's `current_date` must be their date too.
  const server = await startPostgresql(temporaryFolder(t), { fsync: "off", timezone: "UTC" }, primary);
  t.teardown(() => stopAfterClients(server));
  return server;
}

/**
 * Stops a server once its clients have disconnected. pg's `pool.end()` resolves before its connections have closed. A
 * server that stopped immediately could still send them an error, which the pool throws as an uncaught exception.
 */
async function stopAfterClients(server: PostgresqlServer): Promise<void> {
  const limit = setTimeout(() => server.stop(), CLOSE_MAX_MS);
  await server.process.stop("SIGTERM").finally(() => clearTimeout(limit));
}

/** The variables that point pg, psql and libpq at a server. */
export function environmentOf(address: PostgresqlAddress): Record<string, string> {
  return Object.fromEntries(Object.entries(address).map(([name, value]) => [`PG${name.toUpperCase()}`, String(value)]));
}

/** Starts a server and its asynchronous standby, until the test ends. */
export async function postgresWithStandby(t: Test) {
  const primary = await start(t);
  const standby = await start(t, primary.address);
  return {
    primary: primary.address,
    standby: standby.address,
    /** The standby has every commit so far, and gets no later one. */
    async cutReplication(): Promise<void> {
      const position = await valueFrom(primary.address, "SELECT pg_current_wal_lsn()");
      await untilTrue(standby.address, `SELECT pg_last_wal_replay_lsn() >= '${position}'`);
      await valueFrom(standby.address, "ALTER SYSTEM SET primary_conninfo = ''");
      await valueFrom(standby.address, "SELECT pg_reload_conf()");
      await untilTrue(standby.address, "SELECT count(*) = 0 FROM pg_stat_wal_receiver");
    },
    async failOver(): Promise<void> {
      await primary.stop();
      await valueFrom(standby.address, "SELECT pg_promote(wait => false)");
      await untilTrue(standby.address, "SELECT NOT pg_is_in_recovery()");
    },
  };
}

async function valueFrom(address: PostgresqlAddress, text: string): Promise<unknown> {
  const client = new pg.Client(address);
  await client.connect();
  const { rows } = await client.query({ text, rowMode: "array" }).finally(() => client.end());
  return rows[0]?.[0];
}

function untilTrue(address: PostgresqlAddress, query: string): Promise<void> {
  return until(async () => (await valueFrom(address, query)) === true, { what: () => query });
}

/** Starts PgBouncer in transaction mode in front of a server, until the test ends. Its clients share one connection. */
export async function pgBouncer(t: Test, server: PostgresqlAddress): Promise<PostgresqlAddress> {
  const folder = temporaryFolder(t);
  const settings = `[databases]
${server.database} = host=${server.host} port=${server.port} user=${server.user}
[pgbouncer]
unix_socket_dir = ${folder}
listen_port = ${server.port}
auth_type = any
pool_mode = transaction
default_pool_size = 1
`;
  writeFileSync(join(folder, "pgbouncer.ini"), settings);
  // It refuses to run as root, and the other user must be able to create its socket.
  const isRoot = process.getuid?.() === 0;
  if (isRoot) chmodSync(folder, 0o777);
  const bouncer = new ServerProcess(PGBOUNCER, [...(isRoot ? ["-u", "postgres"] : []), "pgbouncer.ini"], {
    cwd: folder,
  });
  t.teardown(() => bouncer.stop("SIGKILL"));
  await bouncer.waitForOutput("process up");
  return { ...server, host: folder };
}
