import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import pg from "pg";
import type { LocalCluster } from "../../src/cli/launcher/launcher.js";
import { pidsOf } from "../lib/measured-cluster.js";
import { startPostgresql } from "../systems/postgresql-server.js";
import { createTables, loadRecipe, type Recipe, WAYS } from "./invoice-program.js";
import type { BenchOptions, InvoiceWay } from "./options.js";
import { checkConfirmed, checkCount, repeat } from "./workload.js";
import { Runs, type WorkloadCost } from "./workload-costs.js";

/** For the recipes' own pools. */
const SPARE_CONNECTIONS = 50;

export interface Build {
  readonly cluster: LocalCluster;
  /** undefined for this build. */
  readonly checkout: string | undefined;
}

interface Contender extends Build {
  readonly way: InvoiceWay;
  readonly recipe: Recipe;
}

interface Plan extends Pick<BenchOptions, "invoices" | "inFlight" | "runs" | "seconds" | "warmUpSeconds"> {
  readonly say: (text: string) => void;
}

/** Measures whole invoices, on a new PostgreSQL that syncs each commit. @param builds this build first */
export async function measureInvoices(builds: readonly Build[], plan: Plan): Promise<WorkloadCost[]> {
  const workersMax = Math.max(...plan.inFlight);
  const folder = mkdtempSync(join(tmpdir(), "folio-invoices-"));
  const server = await startPostgresql(folder, { max_connections: String(workersMax + SPARE_CONNECTIONS) });
  // A failed connection also fails its query. An idle one only fails when the server stops.
  const pool = new pg.Pool({ ...server.address, max: workersMax, idleTimeoutMillis: 0 }).on("error", () => undefined);
  const loaded: Omit<Contender, "way">[] = [];
  try {
    await createTables(pool);
    for (const build of builds)
      loaded.push({ ...build, recipe: await loadRecipe(build.cluster, server.address, build.checkout) });
    const contenders = plan.invoices.flatMap((way) =>
      (WAYS[way].usesFolio ? loaded : loaded.slice(0, 1)).map((build) => ({ ...build, way })),
    );
    plan.say("warming up ...");
    for (const [index, contender] of contenders.entries()) {
      await (await prepare(pool, contender, workersMax, `WARM-${index}-`)).run(plan.warmUpSeconds);
    }
    const costs: WorkloadCost[] = [];
    for (const workers of new Set(plan.inFlight)) costs.push(...(await takeTurns(pool, contenders, workers, plan)));
    return costs;
  } finally {
    for (const { recipe } of loaded) {
      recipe.folio.close();
      // The recipe would log the connections that are still closing when the server stops.
      recipe.db.removeAllListeners("error").on("error", () => undefined);
    }
    await Promise.all([pool, ...loaded.map(({ recipe }) => recipe.db)].map((one) => one.end()));
    await server.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function takeTurns(pool: pg.Pool, contenders: readonly Contender[], workers: number, plan: Plan) {
  const label = `${workers} ${workers === 1 ? "worker" : "workers"}`;
  const all: { readonly way: InvoiceWay; readonly runs: Runs }[] = [];
  for (const [index, contender] of contenders.entries()) {
    all.push({ way: contender.way, runs: await prepare(pool, contender, workers, `INV-${workers}-${index}-`) });
  }
  for (let round = 1; round <= plan.runs; round++) {
    plan.say(`${label}, round ${round} ...`);
    for (const { runs } of all) await runs.measure(plan.seconds);
  }
  return Promise.all(
    all.map(({ way, runs }) => runs.cost(`${way}, ${label}`, all.find((own) => own.way === way)?.runs)),
  );
}

async function prepare(pool: pg.Pool, contender: Contender, workers: number, prefix: string): Promise<Runs> {
  const { way, cluster, checkout, recipe } = contender;
  const { save, usesFolio } = WAYS[way];
  await pool.query("INSERT INTO counters (prefix) VALUES ($1)", [prefix]);
  const system = usesFolio
    ? { name: checkout === undefined ? "Folio" : "baseline", pids: pidsOf(cluster) }
    : { name: "PostgreSQL alone", pids: [] };
  return new Runs(system, {
    run: (seconds) => repeat(seconds, () => save(pool, prefix, recipe), { callers: workers }),
    async check(acknowledged) {
      const counted = way === "unnumbered" ? "*" : "DISTINCT number";
      const [{ count }] = (await pool.query(`SELECT count(${counted}) FROM invoices WHERE prefix = $1`, [prefix])).rows;
      if (Number(count) !== acknowledged) return `SAVED: ${count} of ${acknowledged} invoices`;
      if (!usesFolio) return "";
      const target = { cluster, client: recipe.folio, prefix };
      return way === "transactions" ? checkConfirmed(target, acknowledged) : checkCount(target, acknowledged);
    },
  });
}
