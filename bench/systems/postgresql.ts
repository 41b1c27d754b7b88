import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Draws } from "../drivers/go-load.js";
import { type Guard, type LoadOutcome, latencyHistogram, toPercentiles, WORK_MS } from "../drivers/load.js";
import { runProgram } from "../lib/child.js";
import type { OtherSystem, RunningSystem } from "./other-system.js";
import { type PostgresqlServer, postgresqlPrograms, startPostgresql } from "./postgresql-server.js";

const GRACE_MS = 60_000;

/** pgbench's log of transactions: client, number, duration in µs, script, and when. */
export function parsePgbench(log: string, inFlight: number): LoadOutcome {
  const histogram = latencyHistogram();
  let [firstUs, lastUs] = [Number.POSITIVE_INFINITY, 0];
  for (const line of log.split("\n").filter(Boolean)) {
    const [, , durationUs = 0, , endSeconds = 0, endUs = 0] = line.split(" ").map(Number);
    histogram.recordValue(Math.max(1, durationUs));
    firstUs = Math.min(firstUs, endSeconds * 1e6 + endUs - durationUs);
    lastUs = Math.max(lastUs, endSeconds * 1e6 + endUs);
  }
  return {
    acknowledged: histogram.totalCount,
    failed: 0,
    unknownMax: inFlight,
    // Measured from the log, because pgbench's own duration includes connecting, and omits the last callers' wait.
    seconds: (lastUs - firstUs) / 1e6,
    latencyMs: toPercentiles(histogram),
  };
}

/**
 * One statement, so a draw takes one round trip. Callers queue for an advisory lock, because those that queue for the row
 * each follow its chain of versions.
 * @param name the counter's name, quoted for SQL
 * @param workMs spent after the draw. The transaction stays open, so that the number rolls back with its document.
 */
function drawScript(name: string, guard: Guard, workMs: number): string {
  const queued = `(SELECT pg_advisory_xact_lock(1)) IS NOT NULL`;
  const count = `UPDATE counters SET number = number + 1 WHERE name = ${name} AND ${queued} RETURNING number`;
  const store = `INSERT INTO documents SELECT ${name}, gen_random_uuid(), number FROM next RETURNING number`;
  const draw = guard === "document" ? `WITH next AS (${count}) ${store}` : count;
  return workMs === 0
    ? `${draw};\n`
    : `\\startpipeline\nBEGIN;\n${draw};\n\\endpipeline\n\\sleep ${workMs} ms\nCOMMIT;\n`;
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

class PostgresqlCounters implements RunningSystem {
  readonly #server: PostgresqlServer;
  readonly #standbys: readonly PostgresqlServer[];
  readonly #guard: Guard;
  readonly #programs = postgresqlPrograms() ?? "";
  readonly #address: readonly string[];

  constructor(server: PostgresqlServer, standbys: readonly PostgresqlServer[], guard: Guard) {
    const { host, port, user } = server.address;
    this.#server = server;
    this.#standbys = standbys;
    this.#guard = guard;
    this.#address = ["-h", host, "-p", String(port), "-U", user];
  }

  get pids(): readonly number[] {
    return [this.#server, ...this.#standbys].map((server) => server.process.pid);
  }

  query(text: string): Promise<string> {
    const { database } = this.#server.address;
    return runProgram(join(this.#programs, "psql"), [...this.#address, "-d", database, "-Atc", text], GRACE_MS);
  }

  readonly draw = this.draws(0);

  draws(workMs: number): Draws {
    return (counter, inFlight, seconds) => this.#run(quoted(counter), inFlight, seconds, workMs);
  }

  async #run(name: string, inFlight: number, seconds: number, workMs: number): Promise<LoadOutcome> {
    await this.query(`INSERT INTO counters VALUES (${name}, 0) ON CONFLICT DO NOTHING`);
    const folder = mkdtempSync(join(tmpdir(), "folio-pgbench-"));
    try {
      const script = join(folder, "draw.sql");
      writeFileSync(script, drawScript(name, this.#guard, workMs));
      const load = ["-n", "-M", "prepared", "-c", String(inFlight), "-j", "1", "-T", String(seconds), "-f", script];
      const logged = ["--log", "--log-prefix", join(folder, "log")];
      const parameters = [...this.#address, ...load, ...logged, this.#server.address.database];
      await runProgram(join(this.#programs, "pgbench"), parameters, seconds * 1000 + GRACE_MS);
      const logs = readdirSync(folder).filter((file) => file.startsWith("log"));
      const log = logs.map((file) => readFileSync(join(folder, file), "utf8")).join("");
      return parsePgbench(log, inFlight);
    } finally {
      rmSync(folder, { recursive: true });
    }
  }

  async count(counter: string): Promise<number> {
    const name = quoted(counter);
    const stored = `SELECT count(DISTINCT number) FROM documents WHERE counter = ${name}`;
    return Number(
      await this.query(this.#guard === "document" ? stored : `SELECT number FROM counters WHERE name = ${name}`),
    );
  }

  async stop(): Promise<void> {
    for (const server of [this.#server, ...this.#standbys]) await server.stop();
  }
}

export const POSTGRESQL = "PostgreSQL";
export const WITH_STANDBY = "PostgreSQL with a synchronous standby";

const TABLES = `
  CREATE TABLE counters (name text PRIMARY KEY, number bigint NOT NULL) WITH (fillfactor = 10);
  CREATE TABLE documents (counter text, id uuid, number bigint NOT NULL, PRIMARY KEY (counter, id))`;

/** A counter row, which a transaction updates while it stores its document. */
export function postgresql({
  guard,
  hasStandby,
}: {
  readonly guard: Guard;
  readonly hasStandby: boolean;
}): OtherSystem {
  const disks = hasStandby ? "on the disks of two servers" : "on one disk";
  const retry =
    guard === "document"
      ? "with its document, and without gaps; a retry finds the same number"
      : "without gaps; a lost response loses its number";
  return {
    name: hasStandby ? WITH_STANDBY : POSTGRESQL,
    guarantee: `${disks}, ${retry}`,
    isInstalled: () => postgresqlPrograms() !== undefined,
    async start(folder) {
      // With synchronous_standby_names, every commit waits for the standby, so the run can't succeed without it.
      const settings = {
        max_connections: "300",
        shared_buffers: "512MB",
        synchronous_standby_names: hasStandby ? "*" : "",
      };
      const server = await startPostgresql(folder, settings);
      const standbys: PostgresqlServer[] = [];
      const counters = new PostgresqlCounters(server, standbys, guard);
      try {
        if (hasStandby) {
          const own = join(folder, "standby");
          mkdirSync(own);
          standbys.push(await startPostgresql(own, settings, server.address));
        }
        await counters.query(TABLES);
      } catch (error) {
        await counters.stop();
        throw error;
      }
      return hasStandby ? counters : Object.assign(counters, { drawAndWork: counters.draws(WORK_MS) });
    },
  };
}
