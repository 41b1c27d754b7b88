// Measures how fast the recipe's timer numbers the invoices that an outage left waiting.

import type pg from "pg";
import { createTables, type Recipe } from "./invoice-program.js";
import { checkCount, type Prepared, type Target } from "./workload.js";

/** Whether PostgreSQL's statistics know of the backlog, or date from a time when every invoice had its number. */
export const STATISTICS = ["fresh", "stale"] as const;

interface Backlog {
  readonly invoices: number;
  readonly statistics: (typeof STATISTICS)[number];
}

const INSERT = `INSERT INTO invoices (prefix, final_at, number)
  SELECT $1, clock_timestamp(), CASE WHEN $3 THEN 'OLD-' || counter END FROM generate_series(1, $2) counter`;
const NUMBERED = "SELECT count(DISTINCT number) FROM invoices WHERE prefix = $1";

/** Makes a table with as many numbered invoices as waiting ones. */
async function fill(pool: pg.Pool, recipe: Recipe, prefix: string, { invoices, statistics }: Backlog): Promise<void> {
  await createTables(pool, recipe);
  await pool.query("ALTER TABLE invoices SET (autovacuum_enabled = off)");
  await pool.query(INSERT, ["OLD", invoices, true]);
  if (statistics === "stale") await pool.query("ANALYZE invoices");
  await pool.query(INSERT, [prefix, invoices, false]);
  if (statistics === "fresh") await pool.query("ANALYZE invoices");
}

/** Runs one pass of the timer. To end a slow one, Folio seems to go down when the time is up. */
async function numberFor(seconds: number, { folio, numberWaiting }: Recipe): Promise<void> {
  const outage = Object.assign(new Error("the time is up"), { code: "NOT_EXECUTED" });
  const timer = setTimeout(() => Object.assign(folio, { next: () => Promise.reject(outage) }), seconds * 1000);
  try {
    await numberWaiting();
  } catch (error) {
    if (error !== outage) throw error;
  } finally {
    clearTimeout(timer);
    Reflect.deleteProperty(folio, "next");
  }
}

/** Each run gets a new backlog, and counts the invoices that have their number when it ends. */
export function clearing(pool: pg.Pool, recipe: Recipe, target: Target, backlog: Backlog): Prepared {
  return {
    async run(seconds) {
      await fill(pool, recipe, target.prefix, backlog);
      const startMs = performance.now();
      await numberFor(seconds, recipe);
      const tookMs = performance.now() - startMs;
      const [{ count }] = (await pool.query(NUMBERED, [target.prefix])).rows;
      return { acknowledged: Number(count), failed: 0, seconds: tookMs / 1000 };
    },
    check: (acknowledged) => checkCount(target, acknowledged),
  };
}
