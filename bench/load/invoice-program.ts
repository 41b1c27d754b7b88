// The application that --invoices measures: it saves invoices in PostgreSQL, and numbers them in one of seven ways.

import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath, pathToFileURL } from "node:url";
import { build } from "esbuild";
import type pg from "pg";
import type { FolioClient, FolioTransactions } from "../../src/client/index.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import type { Query } from "../../src/tools/number-rows/database.js";
import { planGuard } from "../../src/tools/number-rows/plan-guard.js";
import { WORK_MS } from "../drivers/load.js";
import type { PostgresqlAddress } from "../systems/postgresql-server.js";
import type { InvoiceWay } from "./options.js";

export const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const RECIPE = "docs/examples/number-afterwards";
const RECIPE_ADDRESSES = /\["127\.0\.0\.1:9090".*?\]/;

/** The exports of the manual's recipe, and the transaction helper of the same client. */
export interface Recipe {
  readonly folio: FolioClient;
  readonly db: pg.Pool;
  numberInvoice(id: string): Promise<string>;
  readonly transactions: FolioTransactions;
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
  return { ...recipe, transactions };
}

export async function closeRecipe({ folio, db }: Recipe): Promise<void> {
  folio.close();
  // The recipe would log the connections that are still closing when the server stops.
  db.removeAllListeners("error").on("error", () => undefined);
  await db.end();
}

/** Notes when an invoice gets its number, so that the recipe and the command need no change to be timed. */
const NOTE_NUMBERED_AT = `
  ALTER TABLE invoices ADD numbered_at timestamptz;
  CREATE OR REPLACE FUNCTION note_numbered_at() RETURNS trigger LANGUAGE plpgsql AS
    $$ BEGIN NEW.numbered_at = clock_timestamp(); RETURN NEW; END $$;
  CREATE TRIGGER note_numbered_at BEFORE UPDATE ON invoices FOR EACH ROW EXECUTE FUNCTION note_numbered_at()`;

/** The table of the ways that have no timer. Each saves its invoices under its own prefix. */
export const SHARED_TABLE = "public.invoices";

export interface TableVariant {
  /** It has the column updated_at. */
  readonly isTouched?: boolean | undefined;
  readonly isUnguarded?: boolean;
}

/** Creates the manual's table in this schema. A baseline gets it too, so that both have the same indexes and guard. */
export async function createInvoices(pool: pg.Pool, schema: string, variant: TableVariant = {}): Promise<void> {
  const table = await readFile(resolve(ROOT, `${RECIPE}.sql`), "utf8");
  await inTransaction(pool, async (connection) => {
    await connection.query(`CREATE SCHEMA IF NOT EXISTS ${schema}; SET LOCAL search_path = ${schema}`);
    await connection.query(table);
    await connection.query(NOTE_NUMBERED_AT);
    if (variant.isTouched) await connection.query("ALTER TABLE invoices ADD updated_at timestamptz DEFAULT now()");
    const query: Query = async (sql, values = []) => (await connection.query(sql, [...values])).rows;
    const layout = { name: "invoices", touch: variant.isTouched ? "updated_at" : undefined };
    await connection.query((await planGuard(query, layout, { free: ["numbered_at"] })).sql);
    if (variant.isUnguarded) await connection.query("DROP FUNCTION folio_guard_v1 CASCADE");
  });
}

export const CREATE_COUNTERS = "CREATE TABLE counters (prefix text PRIMARY KEY, number bigint NOT NULL DEFAULT 0)";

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

const INSERT_DRAFT = "INSERT INTO invoices (prefix) VALUES ($1) RETURNING id";

/** A counter row at its best: one round trip, and an advisory lock, which is faster than queueing for the row. */
const COUNT_AND_INSERT = `WITH next AS (
    UPDATE counters SET number = number + 1
    WHERE prefix = $1 AND (SELECT pg_advisory_xact_lock(1)) IS NOT NULL RETURNING number
  ) INSERT INTO invoices (prefix, final_at, number) SELECT $1, now(), number FROM next`;

/** Where a way saves its invoices. */
export interface Series {
  readonly table: string;
  readonly prefix: string;
}

/** @returns the invoice's id */
async function workAndInsert(connection: pg.PoolClient, series: Series, number: string | null): Promise<string> {
  await pause(WORK_MS);
  const insert = `INSERT INTO ${series.table} (prefix, final_at, number) VALUES ($1, clock_timestamp(), $2) RETURNING id`;
  return (await connection.query(insert, [series.prefix, number])).rows[0].id;
}

function saveFinal(pool: pg.Pool, series: Series): Promise<string> {
  return inTransaction(pool, (connection) => workAndInsert(connection, series, null));
}

interface Way {
  readonly usesFolio?: true;
  /** Resolves when one more invoice is committed, and has its number unless a timer gives it one. */
  save(pool: pg.Pool, series: Series, recipe: Recipe): Promise<unknown>;
}

export const WAYS: Readonly<Record<InvoiceWay, Way>> = {
  unnumbered: {
    save: (pool, { prefix }) =>
      inTransaction(pool, async (connection) => {
        await pause(WORK_MS);
        await connection.query(INSERT_DRAFT, [prefix]);
      }),
  },
  "row-first": {
    save: (pool, { prefix }) =>
      inTransaction(pool, async (connection) => {
        await connection.query(COUNT_AND_INSERT, [prefix]);
        await pause(WORK_MS);
      }),
  },
  "row-last": {
    save: (pool, { prefix }) =>
      inTransaction(pool, async (connection) => {
        await pause(WORK_MS);
        await connection.query(COUNT_AND_INSERT, [prefix]);
      }),
  },
  afterwards: {
    usesFolio: true,
    save: async (pool, series, { numberInvoice }) => numberInvoice(await saveFinal(pool, series)),
  },
  timer: { usesFolio: true, save: saveFinal },
  unguarded: { usesFolio: true, save: saveFinal },
  transactions: {
    usesFolio: true,
    save: (pool, series, { transactions }) =>
      transactions.run((withDraws) =>
        inTransaction(
          pool,
          withDraws(async (draws, connection: pg.PoolClient) =>
            workAndInsert(connection, series, (await draws.next(series.prefix)).fullNumber),
          ),
        ),
      ),
  },
};

/** The time from an invoice's commit to its number's, or undefined if the number is part of the same commit. */
export async function waitForNumberMs(pool: pg.Pool, { table, prefix }: Series) {
  const select = `SELECT percentile_cont(ARRAY[0.5, 0.99])
    WITHIN GROUP (ORDER BY extract(epoch FROM numbered_at - final_at)) AS seconds FROM ${table} WHERE prefix = $1`;
  const [{ seconds }] = (await pool.query(select, [prefix])).rows;
  return seconds === null ? undefined : { p50: seconds[0] * 1000, p99: seconds[1] * 1000 };
}
