import { once } from "node:events";
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { errorText } from "../../src/lib/thrown.js";
import { LaunchError } from "../../src/tools/cli/launcher/errors.js";
import { isInstalled } from "../lib/child.js";
import { machine } from "../lib/printing.js";
import { UsageError } from "../lib/usage.js";
import { folioVersion } from "../lib/version.js";
import { CHECKS } from "./checks.js";
import { requireCpuQuota } from "./cpu-quota.js";
import { plant } from "./history.js";
import { MISSING_IN_ETCD } from "./lives.js";
import { runMeasurements } from "./measure.js";
import { type ChaosOptions, chaosHelp, parseChaosOptions } from "./options.js";
import { runOrders } from "./orders.js";
import { type ChaosReport, chaosPage } from "./page.js";
import { Progress } from "./progress.js";
import { BUCKET_MS, reportText, type SystemReport, summarize } from "./report.js";
import { type Run, runSchedule } from "./run.js";
import { loadHistory, saveHistory } from "./saved-history.js";
import { describeSettings, ignoredVariables, listSettings } from "./settings.js";
import type { System } from "./system.js";
import { composeFolio } from "./systems/compose-folio.js";
import { builtProgram } from "./systems/local-folio.js";
import { localSystems } from "./systems/local-systems.js";
import { runningFolio } from "./systems/running-folio.js";
import { describeLink } from "./wire.js";

const INTERRUPTED = 130;

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

/** Fails now, instead of after the run, if etcd is missing, a quota isn't allowed or a file can't be written. */
function prepareRun(options: ChaosOptions): void {
  if (options.againstEtcd && !isInstalled("etcd"))
    throw new UsageError("--against etcd needs the program etcd on the PATH");
  for (const option of ["build", "baseline"] as const) {
    const checkout = options[option];
    if (checkout !== undefined && !existsSync(builtProgram(checkout)))
      throw new UsageError(`--${option} takes a built checkout of Folio, but ${builtProgram(checkout)} is missing`);
  }
  if (options.cores !== undefined) requireCpuQuota(options.cores);
  const hasPage = options.orders === 0 && options.measure.every((figure) => figure === "overload");
  for (const option of ["page", "json", "history"] as const) {
    const path = options[option];
    if (path === undefined || (option === "page" && !hasPage)) continue;
    try {
      mkdirSync(dirname(path), { recursive: true });
      // The last run's file stays as it is until there is a new one.
      const isNew = !existsSync(path);
      appendFileSync(path, "");
      if (isNew) rmSync(realpathSync(path));
    } catch (error) {
      throw new UsageError(`--${option} can't be written: ${errorText(error)}`);
    }
  }
}

function chooseSystems(options: ChaosOptions): ((folder: string) => Promise<System>)[] {
  const { server, compose, nodes, image, settings } = options;
  if (server !== undefined) return [async () => runningFolio(server, say)];
  return compose ? [(folder) => composeFolio(folder, nodes, image, settings)] : localSystems(options);
}

/** @returns undefined if it was interrupted before the system had started */
async function runSystem(system: System, options: ChaosOptions, pace: Run | undefined, interruption: AbortSignal) {
  const building = options.compose && options.image === undefined ? ", after building its image" : "";
  if (options.server === undefined) say(`starting ${system.name}${building} ...`);
  try {
    if (!interruption.aborted) await Promise.race([system.start(), once(interruption, "abort")]);
    if (interruption.aborted) return undefined;
    const progress = new Progress(process.stdout);
    return await runSchedule(system, {
      ...options,
      pace,
      interruption,
      progress,
      missingCalls: options.againstEtcd ? MISSING_IN_ETCD : [],
    });
  } finally {
    // After an interruption, a node may be paused or restarting. The exit kills them all instead.
    if (!interruption.aborted) await system.stop();
  }
}

/** @returns whether no check failed */
async function runDraws(folder: string, options: ChaosOptions, interruption: AbortSignal): Promise<boolean> {
  const runs: Run[] = [];
  const systems: SystemReport[] = [];
  try {
    for (const [position, create] of chooseSystems(options).entries()) {
      let run = await runSystem(await create(join(folder, `system-${position + 1}`)), options, runs[0], interruption);
      if (run === undefined) break;
      if (position === 0 && options.plant !== undefined) run = { ...run, calls: plant(run.calls, options.plant) };
      runs.push(run);
      const summary = summarize(run);
      systems.push(summary);
      say(reportText(summary));
      if (interruption.aborted) break;
    }
  } finally {
    // The first system's results are saved even if the second one can't start.
    if (runs.length > 0 && options.history !== undefined) saveHistory(options.history, runs);
    if (systems.length > 0) writeReport(options, systems);
  }
  return systems.every(({ verdict }) => verdict !== "wrong");
}

function writeReport(options: ChaosOptions, systems: readonly SystemReport[]): void {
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
    settings: listSettings(options.settings),
    link: options.link,
    planted,
    checks: CHECKS,
    bucketMs: BUCKET_MS,
    systems,
  };
  writeFileSync(options.page, chaosPage(report));
  if (options.json !== undefined) writeFileSync(options.json, `${JSON.stringify(report)}\n`);
  say(`page: ${options.page}`);
}

/** @returns the exit code */
function checkAgain(path: string, pauseMaxMs: number | undefined): number {
  const systems = loadHistory(path).map((run) => summarize({ ...run, pauseMaxMs: pauseMaxMs ?? run.pauseMaxMs }));
  for (const summary of systems) say(`${summary.system}, from ${path}\n${reportText(summary)}`);
  if (systems.some(({ verdict }) => verdict === "wrong")) return 1;
  return systems.some(({ isInterrupted }) => isInterrupted) ? INTERRUPTED : 0;
}

function announceNodes(options: ChaosOptions): void {
  const links = options.compose ? "" : ` on ${describeLink(options.link)}`;
  const load = options.measure.length > 0 ? "" : `, ${options.clients} clients, ${options.seconds} s`;
  say(`seed ${options.seed}, Folio ${folioVersion()}, ${options.nodes} nodes${links}${load}`);
  say(`The nodes run with ${describeSettings(options.settings)}.`);
  const ignored = ignoredVariables(options.settings, process.env);
  if (ignored.length > 0) say(`They don't get ${ignored.join(", ")} from the environment: use --set NAME=VALUE.`);
}

function watchSignals(): AbortSignal {
  const interruption = new AbortController();
  // The handlers stay, because Ctrl-C can arrive twice: from the terminal, and through npm.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => interruption.abort());
  // Output fails once the terminal or the pipe's reader is gone, but the report must still be written.
  process.stdout.on("error", () => interruption.abort());
  return interruption.signal;
}

/** @returns the exit code */
async function chaos(options: ChaosOptions): Promise<number> {
  if (options.check !== undefined) return checkAgain(options.check, options.pauseMaxMs);
  prepareRun(options);
  const interruption = watchSignals();
  if (options.server === undefined) announceNodes(options);
  const folder = mkdtempSync(join(tmpdir(), "folio-chaos-"));
  const orInterrupted = (work: Promise<boolean>) => Promise.race([work, once(interruption, "abort").then(() => true)]);
  let isClean = false;
  try {
    if (options.measure.length > 0) isClean = await orInterrupted(runMeasurements(folder, options, say));
    else if (options.orders > 0) isClean = await orInterrupted(runOrders(folder, options, say));
    else isClean = await runDraws(folder, options, interruption);
  } finally {
    if (!isClean && options.server === undefined) say(`The nodes' logs and data are kept in ${folder}.`);
    // Each system has an exit handler that ends its nodes. This one is added last, so it runs after them.
    else process.on("exit", () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
    if (interruption.aborted) process.exit(INTERRUPTED);
  }
  return isClean ? 0 : 1;
}

try {
  const options = parseChaosOptions(process.argv.slice(2), process.env);
  if (options === undefined) process.stdout.write(chaosHelp);
  else process.exitCode = await chaos(options);
} catch (error) {
  if (!(error instanceof UsageError || error instanceof LaunchError)) throw error;
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 2;
}
