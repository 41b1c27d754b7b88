import { cpus, loadavg } from "node:os";
import Table from "cli-table3";
import { LaunchError } from "../../src/tools/cli/launcher/errors.js";
import { UsageError } from "../lib/usage.js";
import { folioVersion } from "../lib/version.js";
import { archive } from "./archive.js";
import { backup } from "./backup.js";
import { bounded } from "./bounded.js";
import { certified, runCertified } from "./certified.js";
import { credentials } from "./credentials.js";
import { cutOff } from "./cut-off.js";
import { disk } from "./disk.js";
import { draws } from "./draws.js";
import { flips } from "./flips.js";
import { growth } from "./growth.js";
import { join } from "./join.js";
import { largeBooks } from "./large-books.js";
import { oldBooks } from "./old-books.js";
import { type EnduranceOptions, enduranceHelp, parseEnduranceOptions } from "./options.js";
import { orders } from "./orders.js";
import { hasOwnNetwork, runInOwnNetwork } from "./own-network.js";
import { restart } from "./restart.js";
import { portsFrom, runScenario } from "./run-scenario.js";
import { scale } from "./scale.js";
import type { Findings, Scenario } from "./scenario.js";
import { sequences } from "./sequences.js";
import { stores } from "./stores.js";
import { tenantImport } from "./tenant-import.js";
import { tenants } from "./tenants.js";
import { transfer } from "./transfer.js";
import { twoFailures } from "./two-failures.js";

// biome-ignore format: several to a line
const scenarios: readonly Scenario[] = [
  draws, transfer, restart, join, twoFailures, growth, bounded, flips, backup, stores, orders, credentials,
  archive, scale, sequences, tenants, tenantImport, oldBooks, largeBooks, disk, cutOff,
];

function write(text: string): void {
  process.stdout.write(`${text}\n`);
}

function report(scenario: Scenario, { tables, faults, misses }: Findings): void {
  for (const { title, head, rows } of tables) {
    const table = new Table({ head: [...head], style: { head: [], border: [], compact: true } });
    for (const row of rows) table.push([...row]);
    write(`\n${scenario.name}: ${title}\n${table.toString()}`);
  }
  for (const fault of faults) write(`WRONG: ${fault}`);
  for (const miss of misses) write(`MISSED: ${miss}`);
  if (faults.length + misses.length === 0) write(`${scenario.name}: nothing is wrong`);
}

/** @returns the exit code */
async function endure({ scenarios: chosen, parameters, portOffset }: EnduranceOptions): Promise<number> {
  const [processor] = cpus();
  const machine = `${cpus().length} × ${processor?.model ?? "unknown"}, Node ${process.version}`;
  write(`Folio ${folioVersion()}, ${machine}, load average ${loadavg()[0]?.toFixed(1)} before`);
  const ports = portsFrom(portOffset);
  let isWell = true;
  for (const scenario of chosen) {
    write(`\n${scenario.name}: ${scenario.about}`);
    const findings = await runScenario(scenario, { parameters, ports, say: (text) => write(`  ${text}`) });
    report(scenario, findings);
    isWell &&= findings.faults.length + findings.misses.length === 0;
  }
  return isWell ? 0 : 1;
}

/** Runs in this process, or in a new one if it needs certificates or a network namespace. @returns the exit code */
function run(options: EnduranceOptions): Promise<number> {
  if (options.tls && certified() === undefined) return runCertified();
  if (options.scenarios.some((scenario) => scenario.hasOwnNetwork) && !hasOwnNetwork()) return runInOwnNetwork();
  return endure(options);
}

// Ctrl-C ends this process, and with it the nodes.
for (const signal of ["SIGINT", "SIGTERM"] as const) {
  process.once(signal, () => {
    write(`ended by ${signal}`);
    process.exit(130);
  });
}
try {
  const options = parseEnduranceOptions(process.argv.slice(2), scenarios);
  if (options === undefined) write(enduranceHelp(scenarios).trimEnd());
  else process.exitCode = await run(options);
} catch (error) {
  if (!(error instanceof UsageError || error instanceof LaunchError)) throw error;
  process.stderr.write(`endurance: ${error.message}${error instanceof UsageError ? "; --help says more" : ""}\n`);
  process.exitCode = error instanceof UsageError ? 2 : 1;
}
