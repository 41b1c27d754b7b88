import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Test } from "tap";
import { type PostgresqlAddress, postgresqlPrograms, startPostgresql } from "../../bench/systems/postgresql-server.js";

/** For the option `skip` of a test: why it is left out, or false. Where FOLIO_TEST_ALL is 1 nothing may be left out. */
export function withoutPostgres(): string | false {
  const isThere = postgresqlPrograms() !== undefined || process.env["FOLIO_TEST_ALL"] === "1";
  return isThere ? false : "left out: PostgreSQL is not installed (Debian: postgresql)";
}

/** A PostgreSQL of the test's own, with an empty database; it ends with the test. */
export async function postgres(t: Test): Promise<PostgresqlAddress> {
  const folder = mkdtempSync(join(tmpdir(), "folio-pg-"));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const server = await startPostgresql(folder, { fsync: "off" });
  t.teardown(() => server.stop());
  return server.address;
}
