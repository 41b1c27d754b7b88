import type { Test } from "tap";
import { type PostgresqlAddress, postgresqlPrograms, startPostgresql } from "../../bench/systems/postgresql-server.js";
import { skipUnless } from "./probes.js";
import { temporaryFolder } from "./temporary-folder.js";

/** The `skip` option for tests that need PostgreSQL. */
export function withoutPostgres(): string | false {
  return skipUnless(postgresqlPrograms() !== undefined, "needs PostgreSQL (Debian: postgresql)");
}

/** Starts a PostgreSQL server with an empty database, until the test ends. */
export async function postgres(t: Test): Promise<PostgresqlAddress> {
  const folder = temporaryFolder(t);
  // The nodes use UTC, and the database's `current_date` must be their date too.
  const server = await startPostgresql(folder, { fsync: "off", timezone: "UTC" });
  t.teardown(() => server.stop());
  return server.address;
}
