import pg from "pg";
import type { LocalCluster } from "../../src/cli/launcher/launcher.js";
import { pidsOf } from "../lib/measured-cluster.js";
import { clearing, STATISTICS } from "./backlog.js";
import type { DelayedLinks } from "./delayed-links.js";
import { startInvoiceDatabase } from "./invoice-database.js";
import { createTables, loadRecipe, type Recipe, saving, WAYS, waitForNumberMs } from "./invoice-program.js";
import type { BenchOptions, InvoiceWay } from "./options.js";
import { checkConfirmed, checkCount } from "./workload.js";
import { Runs, type WorkloadCost } from "./workload-costs.js";

/** For the recipes' own pools. */
const SPARE_CONNECTIONS = 50;

export interface Build {
  readonly cluster: LocalCluster;
  /** undefined for this build. */
  readonly checkout: string | undefined;
}

interface Loaded extends Build {
  readonly recipe: Recipe;
}

interface Contender extends Loaded {
  readonly way: InvoiceWay;
}

interface Plan extends Pick<BenchOptions, "invoices" | "backlog" | "inFlight" | "runs" | "seconds" | "warmUpSeconds"> {
  /** If given, PostgreSQL has a synchronous standby behind one of these links. */
  readonly links: DelayedLinks | undefined;
  readonly say: (text: string) => void;
}

/** Measures whole invoices, on a new PostgreSQL. @param builds this build first */
export async function measureInvoices(builds: readonly Build[], plan: Plan): Promise<WorkloadCost[]> {
  const workersMax = Math.max(...plan.inFlight);
  const server = await startInvoiceDatabase(workersMax + SPARE_CONNECTIONS, plan.links);
  // A failed connection also fails its query. An idle one only fails when the server stops.
  const pool = new pg.Pool({ ...server.address, max: workersMax, idleTimeoutMillis: 0 }).on("error", () => undefined);
  const loaded: Loaded[] = [];
  try {
    for (const build of builds)
      loaded.push({ ...build, recipe: await loadRecipe(build.cluster, server.address, build.checkout) });
    return await (plan.backlog > 0 ? measureBacklogs : measureWays)(pool, loaded, plan);
  } finally {
    for (const { recipe } of loaded) {
      recipe.folio.close();
      // The recipe would log the connections that are still closing when the server stops.
      recipe.db.removeAllListeners("error").on("error", () => undefined);
    }
    await Promise.all([pool, ...loaded.map(({ recipe }) => recipe.db)].map((one) => one.end()));
    await server.stop();
  }
}

function folioOf({ cluster, checkout }: Build) {
  return { name: checkout === undefined ? "Folio" : "baseline", pids: pidsOf(cluster) };
}

async function measureBacklogs(pool: pg.Pool, loaded: readonly Loaded[], plan: Plan): Promise<WorkloadCost[]> {
  const costs: WorkloadCost[] = [];
  for (const statistics of STATISTICS) {
    const label = `a backlog of ${plan.backlog}, ${statistics} statistics`;
    const all = loaded.map((build) => {
      const target = { cluster: build.cluster, client: build.recipe.folio, prefix: statistics.toUpperCase() };
      return new Runs(folioOf(build), clearing(pool, build.recipe, target, { invoices: plan.backlog, statistics }));
    });
    for (const runs of all) await runs.run(plan.warmUpSeconds);
    await takeTurns(all, label, plan);
    for (const runs of all) costs.push(await runs.cost(label, all[0]));
  }
  return costs;
}

async function measureWays(pool: pg.Pool, loaded: readonly Loaded[], plan: Plan): Promise<WorkloadCost[]> {
  const own = loaded.slice(0, 1);
  for (const { recipe } of own) await createTables(pool, recipe);
  const contenders = plan.invoices.flatMap((way) =>
    (WAYS[way].usesFolio ? loaded : own).map((build) => ({ ...build, way })),
  );
  plan.say("warming up ...");
  for (const [index, contender] of contenders.entries()) {
    await (await prepare(pool, contender, Math.max(...plan.inFlight), `WARM-${index}-`)).run(plan.warmUpSeconds);
  }
  const costs: WorkloadCost[] = [];
  for (const workers of new Set(plan.inFlight)) costs.push(...(await measureWorkers(pool, contenders, workers, plan)));
  return costs;
}

async function measureWorkers(pool: pg.Pool, contenders: readonly Contender[], workers: number, plan: Plan) {
  const label = `${workers} ${workers === 1 ? "worker" : "workers"}`;
  const all: { readonly way: InvoiceWay; readonly prefix: string; readonly runs: Runs }[] = [];
  for (const [index, contender] of contenders.entries()) {
    const prefix = `INV-${workers}-${index}-`;
    all.push({ way: contender.way, prefix, runs: await prepare(pool, contender, workers, prefix) });
  }
  await takeTurns(
    all.map(({ runs }) => runs),
    label,
    plan,
  );
  return Promise.all(
    all.map(async ({ way, prefix, runs }) => ({
      ...(await runs.cost(`${way}, ${label}`, all.find((own) => own.way === way)?.runs)),
      waitForNumberMs: await waitForNumberMs(pool, prefix),
    })),
  );
}

async function takeTurns(all: readonly Runs[], label: string, plan: Plan): Promise<void> {
  for (let round = 1; round <= plan.runs; round++) {
    plan.say(`${label}, round ${round} ...`);
    for (const runs of all) await runs.measure(plan.seconds);
  }
}

async function prepare(pool: pg.Pool, contender: Contender, workers: number, prefix: string): Promise<Runs> {
  const { way, cluster, recipe } = contender;
  const { usesFolio } = WAYS[way];
  await pool.query("INSERT INTO counters (prefix) VALUES ($1)", [prefix]);
  return new Runs(usesFolio ? folioOf(contender) : { name: "PostgreSQL alone", pids: [] }, {
    run: saving(pool, recipe, WAYS[way], prefix, workers),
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
