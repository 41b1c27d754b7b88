// Measures how fast a timer numbers the invoices that an outage left waiting.

import type pg from "pg";
import type { Timer } from "./invoice-timer.js";
import { checkCount, type Prepared, type Target } from "./workload.js";

/** Whether PostgreSQL's statistics know of the backlog, or date from a time when every invoice had its number. */
export const STATISTICS = ["fresh", "stale"] as const;

interface Backlog {
  readonly invoices: number;
  readonly statistics: (typeof STATISTICS)[number];
}

/** Adds as many numbered invoices as waiting ones. The old ones are another sequence's, because Folio doesn't know them. */
async function fill(connection: pg.PoolClient, table: string, prefix: string, { invoices, statistics }: Backlog) {
  const insert = `INSERT INTO ${table} (prefix, final_at, number)
    SELECT $1, clock_timestamp(), CASE WHEN $3 THEN 'OLD-' || counter END FROM generate_series(1, $2) counter`;
  await connection.query(insert, ["OLD", invoices, true]);
  if (statistics === "stale") await connection.query(`ANALYZE ${table}`);
  await connection.query(insert, [prefix, invoices, false]);
  if (statistics === "fresh") await connection.query(`ANALYZE ${table}`);
}

/** Each run gets a new backlog, and lasts from its commit until every invoice has its number. */
export function clearing(pool: pg.Pool, timer: Timer, target: Target, backlog: Backlog): Prepared {
  const { table } = timer;
  const numbered = `SELECT count(DISTINCT number) FROM ${table} WHERE prefix = $1`;
  return {
    async run() {
      await pool.query(`SET LOCAL folio.allow = 'TRUNCATE'; TRUNCATE ${table};
        ALTER TABLE ${table} SET (autovacuum_enabled = off)`);
      const connection = await pool.connect();
      const clear = async () => {
        await connection.query("BEGIN");
        await fill(connection, table, target.prefix, backlog);
        return timer.whenWarm(async () => {
          await connection.query("COMMIT");
          const startMs = performance.now();
          await timer.untilAllAreNumbered();
          return (performance.now() - startMs) / 1000;
        });
      };
      const seconds = await clear().finally(() => connection.release(true));
      const [{ count }] = (await pool.query(numbered, [target.prefix])).rows;
      return { acknowledged: Number(count), failed: 0, seconds };
    },
    check: (acknowledged) => checkCount(target, acknowledged),
  };
}
