// The application that --invoices measures: it saves invoices in PostgreSQL, and numbers them in one of six ways.

import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath, pathToFileURL } from "node:url";
import { build } from "esbuild";
import type pg from "pg";
import type { LocalCluster } from "../../src/cli/launcher/launcher.js";
import type { FolioClient, FolioTransactions } from "../../src/client/index.js";
import { WORK_MS } from "../drivers/load.js";
import type { PostgresqlAddress } from "../systems/postgresql-server.js";
import type { InvoiceWay } from "./options.js";
import { type Prepared, repeat } from "./workload.js";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const RECIPE = "docs/examples/number-afterwards";
const RECIPE_ADDRESSES = /\["127\.0\.0\.1:9090".*?\]/;
/** The pause that the manual recommends for a busy application. */
const TIMER_PAUSE_MS = 50;
const POLL_MS = 10;
/** How long the timer may take for the last invoices of a run. */
const CATCH_UP_MS = 120_000;

/** The exports of the manual's recipe, and the transaction helper of the same client. */
export interface Recipe {
  readonly folio: FolioClient;
  readonly db: pg.Pool;
  numberInvoice(id: string): Promise<string>;
  numberWaiting(): Promise<void>;
  runTimer(stop: AbortSignal, pauseMs: number): Promise<void>;
  readonly transactions: FolioTransactions;
  /** The SQL that creates its table. */
  readonly table: string;
}

/**
 * Loads the recipe as it is shipped, except for its addresses.
 * @param checkout the build whose client it gets. If that folder has a recipe too, it is used instead of this one's
 */
export async function loadRecipe(cluster: LocalCluster, database: PostgresqlAddress, checkout = ROOT): Promise<Recipe> {
  const path = resolve(existsSync(resolve(checkout, `${RECIPE}.mts`)) ? checkout : ROOT, RECIPE);
  const source = await readFile(`${path}.mts`, "utf8");
  if (!RECIPE_ADDRESSES.test(source)) throw new Error(`can't find the nodes' addresses in ${path}.mts`);
  const addressed = source.replace(RECIPE_ADDRESSES, JSON.stringify(cluster.ids.map((id) => cluster.grpc(id))));
  // The file must be inside this checkout to find the packages that it imports.
  const outfile = resolve(ROOT, `dist/recipe-${randomUUID()}.mjs`);
  await build({
    stdin: {
      contents: `${addressed}\nexport { FolioTransactions } from "folio-numbers";`,
      loader: "ts",
      resolveDir: ROOT,
    },
    alias: { "folio-numbers": resolve(checkout, "src/client/index.ts") },
    define: { "process.env.FOLIO_API_KEY": "undefined" },
    outfile,
    bundle: true,
    packages: "external",
    platform: "node",
    format: "esm",
  });
  const recipe = await import(pathToFileURL(outfile).href).finally(() => rm(outfile));
  Object.assign(recipe.db.options, database);
  const transactions = new recipe.FolioTransactions(recipe.folio, { clientId: "billing" });
  return { ...recipe, transactions, table: await readFile(`${path}.sql`, "utf8") };
}

/** Notes when an invoice gets its number, so that the recipe needs no change to be timed. */
const NOTE_NUMBERED_AT = `
  ALTER TABLE invoices ADD numbered_at timestamptz;
  CREATE OR REPLACE FUNCTION note_numbered_at() RETURNS trigger LANGUAGE plpgsql AS
    $$ BEGIN NEW.numbered_at = clock_timestamp(); RETURN NEW; END $$;
  CREATE TRIGGER note_numbered_at BEFORE UPDATE ON invoices FOR EACH ROW EXECUTE FUNCTION note_numbered_at()`;

/** Every way saves its invoices in the recipe's table, under its own prefix. */
export async function createTables(pool: pg.Pool, { table }: Recipe): Promise<void> {
  await pool.query("DROP TABLE IF EXISTS invoices, counters");
  await pool.query(table);
  await pool.query(NOTE_NUMBERED_AT);
  await pool.query("CREATE TABLE counters (prefix text PRIMARY KEY, number bigint NOT NULL DEFAULT 0)");
}

async function inTransaction<Result>(pool: pg.Pool, body: (connection: pg.PoolClient) => Promise<Result>) {
  const connection = await pool.connect();
  try {
    await connection.query("BEGIN");
    const result = await body(connection);
    await connection.query("COMMIT");
    connection.release();
    return result;
  } catch (error) {
    // Closing the connection rolls its transaction back.
    connection.release(true);
    throw error;
  }
}

const INSERT = "INSERT INTO invoices (prefix, final_at, number) VALUES ($1, clock_timestamp(), $2) RETURNING id";
/** The timer would number a final invoice. */
const INSERT_DRAFT = "INSERT INTO invoices (prefix) VALUES ($1) RETURNING id";
const WAITING = "SELECT FROM invoices WHERE number IS NULL AND final_at IS NOT NULL ORDER BY final_at DESC LIMIT 1";

/** A counter row at its best: one round trip, and an advisory lock, which is faster than queueing for the row. */
const COUNT_AND_INSERT = `WITH next AS (
    UPDATE counters SET number = number + 1
    WHERE prefix = $1 AND (SELECT pg_advisory_xact_lock(1)) IS NOT NULL RETURNING number
  ) INSERT INTO invoices (prefix, final_at, number) SELECT $1, now(), number FROM next`;

/** @returns the invoice's id */
async function workAndInsert(connection: pg.PoolClient, prefix: string, number: string | null): Promise<string> {
  await pause(WORK_MS);
  return (await connection.query(INSERT, [prefix, number])).rows[0].id;
}

function saveFinal(pool: pg.Pool, prefix: string): Promise<string> {
  return inTransaction(pool, (connection) => workAndInsert(connection, prefix, null));
}

interface Way {
  readonly usesFolio?: true;
  /** The recipe's timer numbers the invoices, so the workers don't wait for that. */
  readonly usesTimer?: true;
  /** Resolves when one more invoice is committed, and has its number unless the way uses the timer. */
  save(pool: pg.Pool, prefix: string, recipe: Recipe): Promise<unknown>;
}

export const WAYS: Readonly<Record<InvoiceWay, Way>> = {
  unnumbered: {
    save: (pool, prefix) =>
      inTransaction(pool, async (connection) => {
        await pause(WORK_MS);
        await connection.query(INSERT_DRAFT, [prefix]);
      }),
  },
  "row-first": {
    save: (pool, prefix) =>
      inTransaction(pool, async (connection) => {
        await connection.query(COUNT_AND_INSERT, [prefix]);
        await pause(WORK_MS);
      }),
  },
  "row-last": {
    save: (pool, prefix) =>
      inTransaction(pool, async (connection) => {
        await pause(WORK_MS);
        await connection.query(COUNT_AND_INSERT, [prefix]);
      }),
  },
  afterwards: {
    usesFolio: true,
    save: async (pool, prefix, { numberInvoice }) => numberInvoice(await saveFinal(pool, prefix)),
  },
  timer: { usesFolio: true, usesTimer: true, save: saveFinal },
  transactions: {
    usesFolio: true,
    save: (pool, prefix, { transactions }) =>
      transactions.run((withDraws) =>
        inTransaction(
          pool,
          withDraws(async (draws, connection: pg.PoolClient) =>
            workAndInsert(connection, prefix, (await draws.next(prefix)).fullNumber),
          ),
        ),
      ),
  },
};

async function untilAllAreNumbered(pool: pg.Pool): Promise<void> {
  const endMs = performance.now() + CATCH_UP_MS;
  while ((await pool.query(WAITING)).rowCount !== 0) {
    if (performance.now() > endMs) throw new Error(`invoices still wait for the timer after ${CATCH_UP_MS / 1000} s`);
    await pause(POLL_MS);
  }
}

/** The workers save invoices until the time is up. A run only ends when the last invoice has its number. */
export function saving(pool: pg.Pool, recipe: Recipe, way: Way, prefix: string, workers: number): Prepared["run"] {
  const save = () => way.save(pool, prefix, recipe);
  if (way.usesTimer !== true) return (seconds) => repeat(seconds, save, { callers: workers });
  return async (seconds) => {
    const stop = new AbortController();
    const timer = recipe.runTimer(stop.signal, TIMER_PAUSE_MS);
    try {
      return await repeat(seconds, save, { callers: workers, finish: () => untilAllAreNumbered(pool) });
    } finally {
      stop.abort();
      await timer;
    }
  };
}

const WAIT = `SELECT percentile_cont(ARRAY[0.5, 0.99]) WITHIN GROUP (ORDER BY extract(epoch FROM numbered_at - final_at)) AS seconds
  FROM invoices WHERE prefix = $1`;

/** The time from an invoice's commit to its number's, or undefined if the number is part of the same commit. */
export async function waitForNumberMs(pool: pg.Pool, prefix: string) {
  const [{ seconds }] = (await pool.query(WAIT, [prefix])).rows;
  return seconds === null ? undefined : { p50: seconds[0] * 1000, p99: seconds[1] * 1000 };
}
