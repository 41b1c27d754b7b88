import pg from "pg";
import { pidsOf } from "../lib/measured-cluster.js";
import { clearing, STATISTICS } from "./backlog.js";
import type { DelayedLinks } from "./delayed-links.js";
import { startInvoiceDatabase } from "./invoice-database.js";
import {
  CREATE_COUNTERS,
  closeRecipe,
  createInvoices,
  loadRecipe,
  type Recipe,
  type Series,
  SHARED_TABLE,
  WAYS,
  waitForNumberMs,
} from "./invoice-program.js";
import { type Build, Timer } from "./invoice-timer.js";
import type { BenchOptions, InvoiceWay } from "./options.js";
import { checkConfirmed, checkCount, repeat } from "./workload.js";
import { Runs, type WorkloadCost } from "./workload-costs.js";

/** For the recipes' own pools, and the command. */
const SPARE_CONNECTIONS = 50;

interface Loaded extends Build {
  readonly recipe: Recipe;
  /** undefined if that way isn't measured. */
  readonly timer: Timer | undefined;
  /** Numbers a table without the guard. A baseline never has this timer. */
  readonly unguarded: Timer | undefined;
}

interface Contender extends Loaded {
  readonly way: InvoiceWay;
}

interface Plan extends Pick<BenchOptions, "invoices" | "backlog" | "inFlight" | "runs" | "seconds" | "warmUpSeconds"> {
  /** If given, PostgreSQL has a synchronous standby behind one of these links. */
  readonly links: DelayedLinks | undefined;
  readonly touchAndMetrics?: boolean;
  readonly say: (text: string) => void;
}

/** Measures whole invoices, on a new PostgreSQL. @param builds this build first */
export async function measureInvoices(builds: readonly Build[], plan: Plan): Promise<WorkloadCost[]> {
  const workersMax = Math.max(...plan.inFlight);
  const server = await startInvoiceDatabase(workersMax + SPARE_CONNECTIONS, plan.links);
  // A backlog needs two connections, because one holds it back until the timer is warm.
  const limits = { max: Math.max(workersMax, 2), idleTimeoutMillis: 0 };
  // A failed connection also fails its query. An idle one only fails when the server stops.
  const pool = new pg.Pool({ ...server.address, ...limits }).on("error", () => undefined);
  const loaded: Loaded[] = [];
  try {
    for (const [index, build] of builds.entries()) {
      const recipe = await loadRecipe(build.cluster, server.address, build.checkout);
      const start = (way: InvoiceWay) => {
        const variant = { touchAndMetrics: plan.touchAndMetrics ?? false, isUnguarded: way === "unguarded" };
        if (!plan.invoices.includes(way)) return undefined;
        return Timer.start(pool, build, server.address, `${way}_${index}`, variant);
      };
      const timer = await start("timer");
      loaded.push({ ...build, recipe, timer, unguarded: index === 0 ? await start("unguarded") : undefined });
    }
    return await (plan.backlog > 0 ? measureBacklogs : measureWays)(pool, loaded, plan);
  } finally {
    for (const { recipe, timer, unguarded } of loaded) {
      await Promise.all([closeRecipe(recipe), timer?.stop(), unguarded?.stop()]);
    }
    await pool.end();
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
    const all = loaded.flatMap(({ timer, ...build }) => {
      if (timer === undefined) return [];
      const target = { cluster: build.cluster, client: build.recipe.folio, prefix: statistics.toUpperCase() };
      return new Runs(folioOf(build), clearing(pool, timer, target, { invoices: plan.backlog, statistics }));
    });
    for (const runs of all) await runs.run(plan.warmUpSeconds);
    await takeTurns(all, label, plan);
    for (const runs of all) costs.push(await runs.cost(label, all[0]));
  }
  return costs;
}

async function measureWays(pool: pg.Pool, loaded: readonly Loaded[], plan: Plan): Promise<WorkloadCost[]> {
  const own = loaded.slice(0, 1);
  await createInvoices(pool, "public");
  await pool.query(CREATE_COUNTERS);
  const contenders = plan.invoices.flatMap((way) =>
    (WAYS[way].usesFolio && way !== "unguarded" ? loaded : own).map((build) => ({
      ...build,
      way,
      timer: way === "timer" || way === "unguarded" ? build[way] : undefined,
    })),
  );
  plan.say("warming up ...");
  for (const [index, contender] of contenders.entries()) {
    const runs = await prepare(pool, contender, Math.max(...plan.inFlight), seriesOf(contender, `WARM-${index}-`));
    await runs.run(plan.warmUpSeconds);
  }
  const costs: WorkloadCost[] = [];
  for (const workers of new Set(plan.inFlight)) costs.push(...(await measureWorkers(pool, contenders, workers, plan)));
  return costs;
}

async function measureWorkers(pool: pg.Pool, contenders: readonly Contender[], workers: number, plan: Plan) {
  const label = `${workers} ${workers === 1 ? "worker" : "workers"}`;
  const all: { readonly way: InvoiceWay; readonly series: Series; readonly runs: Runs }[] = [];
  for (const [index, contender] of contenders.entries()) {
    const series = seriesOf(contender, `INV-${workers}-${index}-`);
    all.push({ way: contender.way, series, runs: await prepare(pool, contender, workers, series) });
  }
  await takeTurns(
    all.map(({ runs }) => runs),
    label,
    plan,
  );
  // A baseline's ratios compare it with this build, and those of unguarded with the guarded table.
  const comparedWith = (way: InvoiceWay) => all.find((own) => own.way === (way === "unguarded" ? "timer" : way))?.runs;
  return Promise.all(
    all.map(async ({ way, series, runs }) => ({
      ...(await runs.cost(`${way}, ${label}`, comparedWith(way))),
      waitForNumberMs: await waitForNumberMs(pool, series),
    })),
  );
}

async function takeTurns(all: readonly Runs[], label: string, plan: Plan): Promise<void> {
  for (let round = 1; round <= plan.runs; round++) {
    plan.say(`${label}, round ${round} ...`);
    for (const runs of all) await runs.measure(plan.seconds);
  }
}

function seriesOf({ timer }: Contender, prefix: string): Series {
  return { table: timer?.table ?? SHARED_TABLE, prefix };
}

/** The workers save invoices until the time is up. A run only ends when the last invoice has its number. */
function saving(pool: pg.Pool, { way, recipe, timer }: Contender, series: Series, workers: number) {
  const save = () => WAYS[way].save(pool, series, recipe);
  const run = (seconds: number) =>
    repeat(seconds, save, { callers: workers, finish: () => timer?.untilAllAreNumbered() });
  return timer === undefined ? run : (seconds: number) => timer.whenWarm(() => run(seconds));
}

async function prepare(pool: pg.Pool, contender: Contender, workers: number, series: Series): Promise<Runs> {
  const { way, cluster, recipe } = contender;
  const { table, prefix } = series;
  const { usesFolio } = WAYS[way];
  await pool.query("INSERT INTO counters (prefix) VALUES ($1)", [prefix]);
  return new Runs(usesFolio ? folioOf(contender) : { name: "PostgreSQL alone", pids: [] }, {
    run: saving(pool, contender, series, workers),
    async check(acknowledged) {
      const counted = way === "unnumbered" ? "*" : "DISTINCT number";
      const [{ count }] = (await pool.query(`SELECT count(${counted}) FROM ${table} WHERE prefix = $1`, [prefix])).rows;
      if (Number(count) !== acknowledged) return `SAVED: ${count} of ${acknowledged} invoices`;
      if (!usesFolio) return "";
      const target = { cluster, client: recipe.folio, prefix };
      return way === "transactions" ? checkConfirmed(target, acknowledged) : checkCount(target, acknowledged);
    },
  });
}
