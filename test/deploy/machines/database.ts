import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { startPostgresql } from "../../../bench/systems/postgresql-server.js";
import { outputOf } from "../../clients/language.js";
import { exampleOf } from "../../docs/page.js";
import type { Site } from "./site.js";

/**
 * Starts a server whose database `billing` has the manual's table. Machines find its socket in /mnt/test/NAME.
 * @returns a function that runs a statement there, and returns its rows
 */
export async function startDatabase(t: Test, site: Site, name: string) {
  const folder = join(site.network.shared, name);
  mkdirSync(folder);
  const server = await startPostgresql(folder, { fsync: "off" });
  t.teardown(() => server.stop());
  const psql = async (database: string, statement: string) => {
    const parameters = ["-h", folder, "-U", server.address.user, database, "-qAtc", statement];
    return (await outputOf({ program: "psql", parameters })).split("\n").filter((row) => row !== "");
  };
  await psql(server.address.database, "CREATE ROLE postgres SUPERUSER LOGIN");
  await psql(server.address.database, "CREATE DATABASE billing");
  await psql("billing", exampleOf("number-afterwards.sql"));
  return (statement: string) => psql("billing", statement);
}
