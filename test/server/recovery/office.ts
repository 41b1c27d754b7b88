import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import pg from "pg";
import type { Test } from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { numberRenderer } from "../../../src/sequence/public/formats.js";
import { cliEntry } from "../../cluster/harness/folio-cluster.js";
import { ADMIN_KEY } from "../../cluster/harness/real-cluster.js";
import { fetch, until, WAIT_MS } from "../../cluster/harness/wait.js";
import { commandBlocksOf, exampleOf } from "../../docs/page.js";
import { draw as drawCommand } from "../../sequence/world.js";
import { environmentOf, postgres } from "../../support/postgres.js";
import { archiveWorld, instantBetween, PROVENANCE } from "./archive/archived-node.js";

// A node with an archive, an application's database, and a workstation for the runbook's commands.

const DRAWS_AT_ONCE = 1000;
/** Long enough for millions of numbers. The runner's limit ends a small test first. */
const COMMAND_MS = 3_600_000;

const NOW = new Date();
/** The last 24 months as YYYY-MM, ending with this one. */
export const MONTHS = Array.from({ length: 24 }, (_, index) =>
  new Date(Date.UTC(NOW.getUTCFullYear(), NOW.getUTCMonth() - 23 + index)).toISOString().slice(0, 7),
);

export function pageCommand(page: "disasters" | "production", pattern: RegExp): string {
  const commands = commandBlocksOf(`docs/operations/${page}.md`).flat();
  const found = commands.find(({ line }) => pattern.test(line));
  if (found === undefined) throw new Error(`${page}.md has no command like ${pattern}`);
  return found.line;
}

async function openDatabase(t: Test) {
  const address = await postgres(t);
  const sql = async (text: string, values?: unknown[]) => {
    const client = new pg.Client(address);
    await client.connect();
    return (await client.query(text, values).finally(() => client.end())).rows;
  };
  await sql(exampleOf("number-afterwards.sql"));
  return { sql, env: { ...environmentOf(address), DATABASE_URL: "" } };
}

/** @returns a function that runs a command line in the folder */
function openWorkstation(folder: string, variables: Readonly<Record<string, string>>) {
  mkdirSync(folder);
  writeFileSync(join(folder, "folio"), `#!/bin/sh\nexec "${process.execPath}" "${cliEntry}" "$@"\n`, { mode: 0o755 });
  const env = { ...process.env, ...variables, PATH: folder + delimiter + process.env["PATH"] };
  return (line: string, more: Readonly<Record<string, string>> = {}) =>
    new Promise<{ readonly code: number; readonly output: string }>((resolve) => {
      const options = { cwd: folder, env: { ...env, ...more }, timeout: COMMAND_MS };
      execFile("sh", ["-c", `exec 2>&1 </dev/null; ${line}`], options, (error, output) =>
        resolve({ code: error === null ? 0 : Number(error.code ?? 1), output }),
      );
    });
}

export type Office = Awaited<ReturnType<typeof openOffice>>;

export async function openOffice(t: Test) {
  const [world, database, ports] = [await archiveWorld(t), await openDatabase(t), await freePorts(1, "127.0.0.1")];
  const { sql } = database;
  const settings = { PORT: String(ports(1).rest), ADMIN_API_KEYS: ADMIN_KEY };
  const folder = world.path("workstation");
  const server = { FOLIO_SERVER: `127.0.0.1:${settings.PORT}`, FOLIO_API_KEY: ADMIN_KEY };
  const shell = openWorkstation(folder, { ...database.env, ...server });
  const start = async (name: string, more: NodeJS.ProcessEnv = {}) => {
    const started = await world.start(name, { ...settings, ...more });
    await until(() => started.backend.cluster().ready);
    return started;
  };
  let node = await start("old");
  let archivedUntil = "";

  const folio = async (line: string) => {
    const { code, stdout, stderr } = await node.folio(...line.split(" "));
    if (code !== 0) throw new Error(`folio ${line}: ${stderr}`);
    return JSON.parse(stdout);
  };
  return {
    folder,
    shell,
    sql,
    /** Runs a command that must succeed. @returns its JSON */
    folio,
    /** Numbers and saves invoices. @returns the first number */
    bill: (prefix: string, month: string, count = 1) => bill(node, sql, { prefix, month, count }),
    async cancel(prefix: string, number: string) {
      await folio(`void ${prefix} ${number} --reason cancelled`);
      await sql("UPDATE invoices SET voided_at = now() WHERE prefix = $1 AND number = $2", [prefix, number]);
    },
    /** Sends one draw, without the retries of a client. @returns the response's status and text */
    async tryToDraw(prefix: string) {
      const request = {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ prefix }),
      };
      const response = await fetch(`http://${server.FOLIO_SERVER}/api/v1/next`, request);
      return { status: response.status, text: await response.text() };
    },
    /** The end of each sequence's audit trail. */
    trail: async () => Promise.all(["INV", "acme:CN"].map((prefix) => latestRecord(server.FOLIO_SERVER, prefix))),
    archivedUntil: () => archivedUntil,
    async stopArchiving() {
      await until(async () => (await folio("members")).archive.lag_seconds === 0);
      await node.stop();
      archivedUntil = await instantBetween();
      node = await start("old", { BACKUP_TO: "" });
    },
    async restore(distance: string) {
      await node.stop();
      const target = `--data-dir "${world.path("new")}" --node-id 1 --address 127.0.0.1:7070`;
      const { code, output } = await shell(`folio restore "${world.archive}" ${target} --safety-distance ${distance}`);
      if (code !== 0) throw new Error(output);
      node = await start("new");
    },
  };
}

type Node = Awaited<ReturnType<Awaited<ReturnType<typeof archiveWorld>>["start"]>>;

async function latestRecord(address: string, prefix: string): Promise<unknown> {
  const url = `http://${address}/api/v1/audit/${prefix}?order=desc&limit=1`;
  const response = await fetch(url, { headers: { "x-api-key": ADMIN_KEY } });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

/** A past month's invoices are spread over its first 28 days, and this month's are dated on its first. */
async function bill(
  node: Node,
  sql: Awaited<ReturnType<typeof openDatabase>>["sql"],
  { prefix, month, count }: { readonly prefix: string; readonly month: string; readonly count: number },
): Promise<string> {
  const days = month === MONTHS.at(-1) ? 1 : 28;
  const rows: { id: string; dated: string; number: string }[] = [];
  const draw = async (index: number) => {
    const [id, dated] = [randomUUID(), `${month}-${String(1 + (index % days)).padStart(2, "0")}`];
    const command = drawCommand(prefix, { provenance: PROVENANCE, documentRef: id, documentDate: dated });
    const drawn = await node.backend.propose(command, { deadlineMs: WAIT_MS });
    if (drawn.kind !== "drawn") throw new Error(JSON.stringify(drawn));
    return {
      id,
      dated,
      number: numberRenderer(drawn.definition, drawn.date, drawn.scope)(drawn.ranges[0]?.first ?? 0),
    };
  };
  while (rows.length < count) {
    const length = Math.min(DRAWS_AT_ONCE, count - rows.length);
    rows.push(...(await Promise.all(Array.from({ length }, (_, index) => draw(rows.length + index)))));
  }
  await sql(
    `INSERT INTO invoices (id, prefix, final_at, dated, number)
      SELECT id, $1, now(), dated, number FROM json_to_recordset($2) AS (id uuid, dated date, number text)`,
    [prefix, JSON.stringify(rows)],
  );
  return rows[0]?.number ?? "";
}
