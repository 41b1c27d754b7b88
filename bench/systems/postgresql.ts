import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runProgram } from "../child.js";
import { type LoadOutcome, latencyHistogram, toPercentiles } from "../load.js";
import type { OtherSystem, RunningSystem } from "./other-system.js";
import { type PostgresqlServer, postgresqlPrograms, startPostgresql } from "./postgresql-server.js";

const GRACE_MS = 60_000;

/** pgbench's log of transactions: client, number, duration in µs, script, and when. */
export function parsePgbench(log: string, seconds: number, inFlight: number): LoadOutcome {
  const histogram = latencyHistogram();
  for (const line of log.split("\n")) {
    if (line !== "") histogram.recordValue(Math.max(1, Number(line.split(" ")[2])));
  }
  return {
    acknowledged: histogram.totalCount,
    failed: 0,
    unknownMax: inFlight,
    seconds,
    latencyMs: toPercentiles(histogram),
  };
}

class PostgresqlCounters implements RunningSystem {
  readonly #server: PostgresqlServer;
  readonly #programs: string;
  readonly #address: readonly string[];

  constructor(server: PostgresqlServer, programs: string) {
    const { host, port, user } = server.address;
    this.#server = server;
    this.#programs = programs;
    this.#address = ["-h", host, "-p", String(port), "-U", user];
  }

  get pids(): readonly number[] {
    return [this.#server.process.pid];
  }

  query(text: string): Promise<string> {
    const { database } = this.#server.address;
    return runProgram(join(this.#programs, "psql"), [...this.#address, "-d", database, "-Atc", text], GRACE_MS);
  }

  async draw(counter: string, inFlight: number, seconds: number): Promise<LoadOutcome> {
    const name = counter.replaceAll("'", "''");
    await this.query(`INSERT INTO counters VALUES ('${name}', 0) ON CONFLICT DO NOTHING`);
    const folder = mkdtempSync(join(tmpdir(), "folio-pgbench-"));
    try {
      const script = join(folder, "draw.sql");
      writeFileSync(script, `UPDATE counters SET number = number + 1 WHERE name = '${name}' RETURNING number;\n`);
      const load = ["-n", "-M", "prepared", "-c", String(inFlight), "-j", "1", "-T", String(seconds), "-f", script];
      const logged = ["--log", "--log-prefix", join(folder, "log")];
      const parameters = [...this.#address, ...load, ...logged, this.#server.address.database];
      await runProgram(join(this.#programs, "pgbench"), parameters, seconds * 1000 + GRACE_MS);
      const logs = readdirSync(folder).filter((file) => file.startsWith("log"));
      const log = logs.map((file) => readFileSync(join(folder, file), "utf8")).join("");
      return parsePgbench(log, seconds, inFlight);
    } finally {
      rmSync(folder, { recursive: true });
    }
  }

  async count(counter: string): Promise<number> {
    return Number(await this.query(`SELECT number FROM counters WHERE name = '${counter.replaceAll("'", "''")}'`));
  }

  stop(): Promise<void> {
    return this.#server.stop();
  }
}

export const postgresql: OtherSystem = {
  name: "PostgreSQL",
  guarantee:
    "on one disk, by an updated row, so without gaps; a call whose answer is lost and that is repeated takes two",
  isInstalled: () => postgresqlPrograms() !== undefined,
  async start(folder) {
    const server = await startPostgresql(folder, { max_connections: "300" });
    const counters = new PostgresqlCounters(server, postgresqlPrograms() ?? "");
    await counters.query("CREATE TABLE counters (name text PRIMARY KEY, number bigint NOT NULL)");
    return counters;
  },
};
