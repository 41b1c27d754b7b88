import { spawnSync } from "node:child_process";
import { availableParallelism, constants } from "node:os";
import { Command, InvalidArgumentError, Option } from "commander";
import { bundlesNeededBy } from "./runner/bundles.js";
import { compiledOf, ROOT, testsAt } from "./runner/files.js";
import { runFiles } from "./runner/pool.js";
import { describeFile, describeRun } from "./runner/report.js";
import { readSlowFiles, recordSlowFiles, slowestFirst } from "./runner/slow-files.js";
import type { FileResult } from "./runner/worker-process.js";

interface Options {
  readonly quick?: true;
  readonly long?: true;
  readonly except?: readonly string[];
  readonly jobs: number;
  readonly timeout: number;
  readonly grep?: string;
  readonly verbose?: true;
  readonly record?: true;
  readonly build?: true;
}

/** More workers than cores, because many tests wait for nodes, disks and timers. */
const JOBS = Math.min(availableParallelism() + 2, 8);

function count(text: string): number {
  if (!/^[1-9]\d{0,4}$/.test(text)) throw new InvalidArgumentError("Expected a whole number from 1 to 99999.");
  return Number(text);
}

const append = (path: string, earlier: readonly string[] = []) => [...earlier, path];

const command = new Command("npm test --")
  .argument("[paths...]", "test files or folders (default: all except test/long)")
  .option("--quick", "leave out the files in test/runner/slow-files.json")
  .option("--long", "without a path, run test/long instead")
  .option("--except <path>", "leave out a file or folder; can be repeated", append)
  .option("--jobs <count>", "how many files run at the same time", count, JOBS)
  .option("--timeout <seconds>", "the time limit for each file", count, 1200)
  .option("--grep <pattern>", "run only the top-level tests whose name matches")
  .option("--verbose", "print every assertion")
  .option("--record", "update test/runner/slow-files.json with the times of this run")
  .addOption(new Option("--build", "first build the bundles that the chosen tests need").hideHelp())
  .parse();
const options = command.opts<Options>();
const slow = readSlowFiles();

function filesAt(paths: readonly string[]): string[] {
  for (const path of paths) if (testsAt(path).length === 0) command.error(`error: no tests found at ${path}`);
  return [...new Set(paths.flatMap(testsAt))];
}

function chosenFiles(): string[] {
  const isDefault = (file: string) => file.startsWith("test/long/") === (options.long ?? false);
  const named = command.args.length === 0 ? testsAt("test").filter(isDefault) : filesAt(command.args);
  const leftOut = new Set(filesAt(options.except ?? []));
  return named.filter((file) => !leftOut.has(file));
}

const chosen = chosenFiles();
const files = options.quick ? chosen.filter((file) => !(file in slow)) : slowestFirst(chosen, slow);
if (files.length === 0) command.error("error: the options leave out all of these files");

const bundles = options.build ? bundlesNeededBy(files.map(compiledOf)) : "none";
if (bundles !== "none") {
  const target = bundles === "all" ? "--tests" : "--console";
  const { status } = spawnSync(process.execPath, ["scripts/prepare.mjs", target], { cwd: ROOT, stdio: "inherit" });
  if (status !== 0) process.exit(1);
}

// Workers have their own process groups, so Ctrl-C doesn't reach them. The pool kills them on exit.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
}

// By default, a node's number of worker processes depends on the cores. Turn them off, so that tests behave the same on
// every machine. Tests that need worker processes set FRONT_PROCESSES themselves.
const env: NodeJS.ProcessEnv = { FRONT_PROCESSES: "0", ...process.env, TAP_GREP: options.grep };
// Each new process would spend 0.1 s reading NODE_EXTRA_CA_CERTS. Only suites that download from a package registry
// need it, such as test/package/installed.ts, and their names don't end in .test.ts.
if (files.every((file) => file.endsWith(".test.ts"))) delete env["NODE_EXTRA_CA_CERTS"];

const results: FileResult[] = [];
process.stdout.write("TAP version 14\n");
await runFiles(files.map(compiledOf), {
  jobs: options.jobs,
  timeoutSeconds: options.timeout,
  env,
  onResult(result) {
    results.push(result);
    process.stdout.write(describeFile(result, results.length, options.verbose ?? false));
  },
});

const notes: string[] = [];
if (options.quick) notes.push(`--quick left out ${chosen.length - files.length} slow files.`);
if (command.args.length === 0 && !options.long)
  notes.push("`npm run test:long` runs the heavy files, which were left out.");
process.stdout.write(describeRun(results, process.uptime(), notes));
if (options.record) recordSlowFiles(results);
process.exitCode = results.every(({ ok }) => ok) ? 0 : 1;
