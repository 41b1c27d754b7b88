// Runs `folio number-rows` for the invoices that workers only commit.

import { setTimeout as pause } from "node:timers/promises";
import type pg from "pg";
import { freePorts } from "../../cluster/free-ports.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { builtProgram } from "../chaos/systems/local-folio.js";

import type { PostgresqlAddress } from "../systems/postgresql-server.js";
import { ServerProcess } from "../systems/server-process.js";
import { createInvoices, ROOT } from "./invoice-program.js";
import { LoadFailure } from "./running-cluster.js";

const POLL_MS = 10;
const SCRAPE_MS = 1000;
/** How long the oldest waiting invoice may stay the same. */
const STALL_MS = 120_000;

export interface Build {
  readonly cluster: LocalCluster;
  /** undefined for this build. */
  readonly checkout: string | undefined;
}

type Address = PostgresqlAddress & { readonly options: string };

/** The running command, with a build's nodes. */
interface Program {
  /** Numbers invoices at least until the work ends. */
  during<Result>(work: () => Promise<Result>): Promise<Result>;
  /** @throws LoadFailure if it has exited, or if `isStalled` */
  check(isStalled: boolean): void;
  stop(): Promise<void>;
}

/** Each timer has its own table, so it never meets another way's invoices or another cluster's numbers. */
export class Timer {
  readonly table: string;
  readonly #pool: pg.Pool;
  readonly #program: Program;

  /** @param schema a new one, for its table */
  static async start(
    pool: pg.Pool,
    build: Build,
    database: PostgresqlAddress,
    schema: string,
    { touchAndMetrics = false, isUnguarded = false } = {},
  ): Promise<Timer> {
    // A baseline's table has the column too, so that both write rows of the same size.
    await createInvoices(pool, schema, { isTouched: touchAndMetrics, isUnguarded });
    const flags = isUnguarded ? ["--unguarded"] : [];
    const address = { ...database, options: `-c search_path=${schema}` };
    const program = await (touchAndMetrics && build.checkout === undefined ? scrapedCommand : command)(
      build,
      address,
      flags,
    );
    return new Timer(pool, `${schema}.invoices`, program);
  }

  private constructor(pool: pg.Pool, table: string, program: Program) {
    this.#pool = pool;
    this.table = table;
    this.#program = program;
  }

  /** Begins the work just after one invoice got its number, so neither a start nor an idle pause is measured. */
  whenWarm<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#program.during(async () => {
      await this.#pool.query(`INSERT INTO ${this.table} (prefix, final_at) VALUES ('LEAD-IN', now())`);
      await this.untilAllAreNumbered();
      return work();
    });
  }

  async untilAllAreNumbered(): Promise<void> {
    // As a subquery, the limit makes PostgreSQL follow the index. With stale statistics, it would sort the whole backlog.
    const select = `SELECT id FROM ${this.table} WHERE number IS NULL AND final_at IS NOT NULL
      ORDER BY final_at LIMIT (SELECT 1)`;
    for (let oldest = { id: "", sinceMs: 0 }; ; await pause(POLL_MS)) {
      const [row] = (await this.#pool.query(select)).rows;
      if (row === undefined) return;
      if (row.id !== oldest.id) oldest = { id: row.id, sinceMs: performance.now() };
      this.#program.check(performance.now() - oldest.sinceMs > STALL_MS);
    }
  }

  stop(): Promise<void> {
    return this.#program.stop();
  }
}

const STALLED = `numbered no invoice for ${STALL_MS / 1000} s`;

/** One process serves all runs, so its code is as warm as the recipe's. Between them it is idle. */
function command(
  { cluster, checkout }: Build,
  { host, port, user, database, options }: Address,
  flags: readonly string[],
): Program {
  // It inherits no variables, because a DATABASE_URL would send it to another database.
  const env = {
    PGHOST: host,
    PGPORT: String(port),
    PGUSER: user,
    PGDATABASE: database,
    PGOPTIONS: options,
    FOLIO_SERVER: cluster.ids.map((id) => cluster.rest(id)).join(),
  };
  const child = new ServerProcess(
    process.execPath,
    [builtProgram(checkout ?? ROOT), "number-rows", "invoices", ...flags],
    {
      env,
    },
  );
  return {
    during: (work) => work(),
    check(isStalled) {
      if (child.hasEnded) throw new LoadFailure(`folio number-rows exited: ${child.log.trim()}`);
      if (isStalled) throw new LoadFailure(`folio number-rows ${STALLED}: ${child.log.trim()}`);
    },
    stop: () => child.stop(),
  };
}

/** The command with --touch, and with metrics that are scraped. */
async function scrapedCommand(build: Build, address: Address, flags: readonly string[]): Promise<Program> {
  const port = (await freePorts(1, "127.0.0.1"))(1).rest;
  const program = command(build, address, [...flags, "--touch=updated_at", `--metrics-port=${port}`]);
  const scrape = async () =>
    (await fetch(`http://127.0.0.1:${port}/metrics`, { signal: AbortSignal.timeout(STALL_MS) })).text();
  // The first scrapes can come before it listens.
  const scraper = setInterval(() => void scrape().catch(() => undefined), SCRAPE_MS);
  return {
    ...program,
    async during(work) {
      const result = await work();
      if (!(await scrape()).includes("number_rows_waiting"))
        throw new LoadFailure("folio number-rows counts no waiting rows");
      return result;
    },
    stop() {
      clearInterval(scraper);
      return program.stop();
    },
  };
}
