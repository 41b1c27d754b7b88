import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { LaunchError } from "../../src/cli/launcher/errors.js";
import { isInstalled } from "../child.js";
import { UsageError } from "../options.js";
import { machine } from "../report.js";
import { folioVersion } from "../version.js";
import { CHECKS, plant } from "./history.js";
import { type ChaosOptions, chaosHelp, parseChaosOptions } from "./options.js";
import { runOrders } from "./orders.js";
import { type ChaosReport, chaosPage } from "./page.js";
import { Progress } from "./progress.js";
import { BUCKET_MS, reportText, type SystemReport, summarize } from "./report.js";
import { type Run, runSchedule } from "./run.js";
import { planSchedule } from "./schedule.js";
import type { System } from "./system.js";
import { composeFolio } from "./systems/compose-folio.js";
import { ETCD_VARIANTS, localEtcd } from "./systems/local-etcd.js";
import { localFolio } from "./systems/local-folio.js";

const HISTORY_LINES_PER_WRITE = 10_000;

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

/** Fails now, instead of after the run, if etcd is missing or a file can't be written. */
function prepareRun(options: ChaosOptions): void {
  if (options.againstEtcd && !isInstalled("etcd"))
    throw new UsageError("--against etcd needs the program etcd on the PATH");
  for (const option of ["page", "json", "history"] as const) {
    const path = options[option];
    if (path === undefined) continue;
    try {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, "");
    } catch (error) {
      throw new UsageError(`--${option} can't be written: ${(error as Error).message}`);
    }
  }
}

function appendHistory(path: string, { system, calls }: Run): void {
  for (let first = 0; first < calls.length; first += HISTORY_LINES_PER_WRITE) {
    const lines = calls
      .slice(first, first + HISTORY_LINES_PER_WRITE)
      .map((call) => JSON.stringify({ system, ...call }));
    appendFileSync(path, `${lines.join("\n")}\n`);
  }
}

function chooseSystems({ compose, againstEtcd, nodes, image }: ChaosOptions): ((folder: string) => Promise<System>)[] {
  if (compose) return [(folder) => composeFolio(folder, nodes, image)];
  const others = ETCD_VARIANTS.map((variant) => (folder: string) => localEtcd(folder, nodes, variant));
  return [(folder) => localFolio(folder, nodes), ...(againstEtcd ? others : [])];
}

/** @returns whether every check passed */
async function runDraws(folder: string, options: ChaosOptions): Promise<boolean> {
  const schedule = planSchedule(options, options.seconds);
  const systems: SystemReport[] = [];
  let pace: Run | undefined;
  for (const [position, create] of chooseSystems(options).entries()) {
    const system = await create(join(folder, `system-${position + 1}`));
    say(
      `starting ${system.name}${options.compose && options.image === undefined ? ", after building its image" : ""} ...`,
    );
    let run: Run;
    try {
      await system.start();
      run = await runSchedule(system, { ...options, schedule, pace, progress: new Progress(process.stdout) });
    } finally {
      await system.stop();
    }
    if (position === 0 && options.plant !== undefined) run = { ...run, calls: plant(run.calls, options.plant) };
    pace ??= run;
    if (options.history !== undefined) appendHistory(options.history, run);
    const summary = summarize(run);
    systems.push(summary);
    say(reportText(summary));
  }
  const { command, clients, rate, plant: planted } = options;
  const context = {
    at: new Date().toISOString(),
    version: folioVersion(),
    machine: machine(),
  };
  const report: ChaosReport = {
    ...context,
    command,
    clients,
    rate,
    planted,
    checks: CHECKS,
    bucketMs: BUCKET_MS,
    systems,
  };
  writeFileSync(options.page, chaosPage(report));
  if (options.json !== undefined) writeFileSync(options.json, `${JSON.stringify(report)}\n`);
  say(`page: ${options.page}`);
  return systems.every(({ verdict }) => verdict === "correct");
}

/** @returns the exit code */
async function chaos(options: ChaosOptions): Promise<number> {
  if (options.orders === 0) prepareRun(options);
  say(
    `seed ${options.seed}, Folio ${folioVersion()}, ${options.nodes} nodes, ${options.clients} clients, ${options.seconds} s`,
  );
  const folder = mkdtempSync(join(tmpdir(), "folio-chaos-"));
  const removeFolder = () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.once(signal, () => {
      // Each system has an exit handler that ends its nodes. This one is added last, so it runs after them.
      process.on("exit", removeFolder).exit(130);
    });
  }
  let isCorrect = false;
  try {
    isCorrect = await (options.orders > 0 ? runOrders(folder, options, say) : runDraws(folder, options));
  } finally {
    if (isCorrect) removeFolder();
    else say(`The nodes' logs and data are kept in ${folder}.`);
  }
  return isCorrect ? 0 : 1;
}

try {
  const options = parseChaosOptions(process.argv.slice(2));
  if (options === undefined) process.stdout.write(chaosHelp);
  else process.exitCode = await chaos(options);
} catch (error) {
  if (!(error instanceof UsageError || error instanceof LaunchError)) throw error;
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 2;
}
