import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { waitingInvoice } from "../../docs/afterwards/waiting-invoice.js";
import { blocksOf } from "../../docs/page.js";
import { CLIENT_KEY, eventually, Terminal } from "../terminal.js";
import { noteVolumes, runningOf } from "./engine.js";

const SOCKETS = "/run/postgresql";

/** Runs the Compose service of docs/number-rows.md beside the new cluster in this folder. */
export async function numbersTable(t: Test, folder: string): Promise<void> {
  const { socketFolder, urlAt, number } = await waitingInvoice(t);
  // The database has no TCP port, so the container's user needs its socket.
  chmodSync(socketFolder, 0o755);
  const mount = { services: { "number-rows": { volumes: [`${socketFolder}:${SOCKETS}`] } } };
  writeFileSync(join(folder, "socket.yml"), JSON.stringify(mount));
  writeFileSync(join(folder, "number-rows.yml"), blocksOf("docs/number-rows.md", "yaml")[0] ?? "");
  const variables = `DATABASE_URL='${urlAt(SOCKETS)}' FOLIO_SERVER=http://folio-1:8080 FOLIO_API_KEY=${CLIENT_KEY}`;
  const terminal = new Terminal(t, folder, `export ${variables}`);
  const compose = "docker compose -f docker-compose.yml -f number-rows.yml -f socket.yml";

  await terminal.type(`${compose} up -d number-rows`);
  noteVolumes();
  await eventually("the invoice has its number", async () => (await number()) !== null);
  t.match(await number(), /^INV\d{4}-0001$/, "the image numbers a table");

  const [container] = runningOf("number-rows");
  await terminal.type(`${compose} stop number-rows`);
  const ending = await terminal.read(`docker inspect --format '{{.State.ExitCode}} {{.RestartCount}}' ${container}`);
  t.equal(ending, "0 0", "SIGTERM ends it with 0, and it never restarted");
}
