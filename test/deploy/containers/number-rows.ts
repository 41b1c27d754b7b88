import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import type { PostgresqlAddress } from "../../../bench/systems/postgresql-server.js";
import { blocksOf } from "../../docs/page.js";
import { Terminal } from "../terminal.js";
import { noteVolumes, runningOf } from "./engine.js";

const SOCKETS = "/run/postgresql";

/** Starts the Compose service of docs/number-rows.md beside the production cluster in this folder. */
export async function startNumberRows(t: Test, folder: string, database: PostgresqlAddress, apiKey: string) {
  // The database has no TCP port, so the container's user needs its socket.
  chmodSync(database.host, 0o755);
  const volumes = [`${database.host}:${SOCKETS}`, "./certs/ca.crt:/ca.crt"];
  const additions = { services: { "number-rows": { volumes, environment: { FOLIO_CA: "/ca.crt" } } } };
  writeFileSync(join(folder, "additions.yml"), JSON.stringify(additions));
  writeFileSync(join(folder, "number-rows.yml"), blocksOf("docs/number-rows.md", "yaml")[0] ?? "");
  const variables = [
    `DATABASE_URL='postgres://${database.user}@/${database.database}?host=${SOCKETS}'`,
    "FOLIO_SERVER=https://folio-1:8080,https://folio-2:8080,https://folio-3:8080",
    `FOLIO_API_KEY=${apiKey}`,
    "COMPOSE_FILE=docker-compose.yml:docker-compose.override.yml:number-rows.yml:additions.yml",
  ];
  const terminal = new Terminal(t, folder, `export ${variables.join(" ")}`);
  await terminal.type("docker compose up -d number-rows");
  noteVolumes();
  return {
    async stop(): Promise<void> {
      const [container] = runningOf("number-rows");
      await terminal.type("docker compose stop number-rows");
      const inspect = `docker inspect --format '{{.State.ExitCode}} {{.RestartCount}}' ${container}`;
      t.equal(await terminal.read(inspect), "0 0", "SIGTERM ends number-rows with 0, and it never failed");
    },
  };
}
