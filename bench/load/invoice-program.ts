// The application that --invoices measures: it saves invoices in PostgreSQL, and numbers them in one of five ways.

import { randomUUID } from "node:crypto";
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

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const RECIPE = resolve(ROOT, "docs/examples/number-afterwards");
const RECIPE_ADDRESSES = /\["127\.0\.0\.1:9090".*?\]/;

/** The exports of the manual's recipe, and the transaction helper of the same client. */
export interface Recipe {
  readonly folio: FolioClient;
  readonly db: pg.Pool;
  numberInvoice(id: string): Promise<string>;
  readonly transactions: FolioTransactions;
}

/** Loads the recipe as it is shipped, except for its addresses. @param checkout the build whose client it gets */
export async function loadRecipe(cluster: LocalCluster, database: PostgresqlAddress, checkout = ROOT): Promise<Recipe> {
  const source = await readFile(`${RECIPE}.mts`, "utf8");
  if (!RECIPE_ADDRESSES.test(source)) throw new Error(`can't find the nodes' addresses in ${RECIPE}.mts`);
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
  return { ...recipe, transactions: new recipe.FolioTransactions(recipe.folio, { clientId: "billing" }) };
}

/** Every way saves its invoices in the recipe's table, under its own prefix. */
export async function createTables(pool: pg.Pool): Promise<void> {
  await pool.query(await readFile(`${RECIPE}.sql`, "utf8"));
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

const INSERT = "INSERT INTO invoices (prefix, final_at, number) VALUES ($1, now(), $2) RETURNING id";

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

function saveUnnumbered(pool: pg.Pool, prefix: string): Promise<string> {
  return inTransaction(pool, (connection) => workAndInsert(connection, prefix, null));
}

interface Way {
  readonly usesFolio?: true;
  /** Resolves when one more invoice is committed and has its number. */
  save(pool: pg.Pool, prefix: string, recipe: Recipe): Promise<unknown>;
}

export const WAYS: Readonly<Record<InvoiceWay, Way>> = {
  unnumbered: { save: saveUnnumbered },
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
    save: async (pool, prefix, { numberInvoice }) => numberInvoice(await saveUnnumbered(pool, prefix)),
  },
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
