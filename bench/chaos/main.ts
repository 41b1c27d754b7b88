import { appendFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { LaunchError } from "../../src/cli/launcher/errors.js";
import { isInstalled } from "../lib/child.js";
import { folioVersion } from "../lib/version.js";
import { UsageError } from "../load/options.js";
import { machine } from "../load/report.js";
import { CHECKS } from "./checks.js";
import { requireCpuQuota } from "./cpu-quota.js";
import { plant } from "./history.js";
import { runMeasurements } from "./measure.js";
import { type ChaosOptions, chaosHelp, parseChaosOptions } from "./options.js";
import { runOrders } from "./orders.js";
import { type ChaosReport, chaosPage } from "./page.js";
import { Progress } from "./progress.js";
import { BUCKET_MS, reportText, type SystemReport, summarize } from "./report.js";
import { type Run, runSchedule } from "./run.js";
import { planSchedule } from "./schedule.js";
import type { System } from "./system.js";
import { composeFolio } from "./systems/compose-folio.js";
import { builtProgram } from "./systems/local-folio.js";
import { localSystems } from "./systems/local-systems.js";
import { describeLink } from "./wire.js";

const HISTORY_LINES_PER_WRITE = 10_000;

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

/** Fails now, instead of after the run, if etcd is missing, a quota isn't allowed or a file can't be written. */
function prepareRun(options: ChaosOptions): void {
  if (options.againstEtcd && !isInstalled("etcd"))
    throw new UsageError("--against etcd needs the program etcd on the PATH");
  if (options.baseline !== undefined && !existsSync(builtProgram(options.baseline)))
    throw new UsageError(
      `--baseline takes a built checkout of Folio, but ${builtProgram(options.baseline)} is missing`,
    );
  if (options.cores !== undefined) requireCpuQuota(options.cores);
  const hasPage = options.measure.every((figure) => figure === "overload");
  for (const option of ["page", "json", "history"] as const) {
    const path = options[option];
    if (path === undefined || (option === "page" && !hasPage)) continue;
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

function chooseSystems(options: ChaosOptions): ((folder: string) => Promise<System>)[] {
  return options.compose ? [(folder) => composeFolio(folder, options.nodes, options.image)] : localSystems(options);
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
    link: options.link,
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
  const isMeasuring = options.measure.length > 0;
  const links = options.compose ? "" : ` on ${describeLink(options.link)}`;
  const load = isMeasuring ? "" : `, ${options.clients} clients, ${options.seconds} s`;
  say(`seed ${options.seed}, Folio ${folioVersion()}, ${options.nodes} nodes${links}${load}`);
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
    if (isMeasuring) isCorrect = await runMeasurements(folder, options, say);
    else isCorrect = await (options.orders > 0 ? runOrders(folder, options, say) : runDraws(folder, options));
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
