import { spawnSync } from "node:child_process";
import { availableParallelism, constants } from "node:os";
import { Command, InvalidArgumentError, Option } from "commander";
import { bundlesNeededBy } from "./runner/bundles.js";
import { compiledOf, isSlow, ROOT, slowFirst, testsAt } from "./runner/files.js";
import { runFiles } from "./runner/pool.js";
import { describeFile, describeRun } from "./runner/report.js";
import type { FileResult } from "./runner/worker-process.js";

interface Options {
  readonly quick?: true;
  readonly slow?: true;
  readonly except?: readonly string[];
  readonly jobs: number;
  readonly timeout: number;
  readonly grep?: string;
  readonly verbose?: true;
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
  .argument("[paths...]", "test files or folders (default: all quick files)")
  .addOption(new Option("--quick", "leave out the .slow.test.ts files").conflicts("slow"))
  .option("--slow", "run only the .slow.test.ts files")
  .option("--except <path>", "leave out a file or folder; can be repeated", append)
  .option(
    "--jobs <count>",
    "the most files at the same time; more than one for each core only while cores are idle",
    count,
    JOBS,
  )
  .option("--timeout <seconds>", "the time limit for each file", count, 1200)
  .option("--grep <pattern>", "run only the top-level tests whose name matches")
  .option("--verbose", "print every assertion")
  .addOption(new Option("--build", "first build the bundles that the chosen tests need").hideHelp())
  .parse();
const options = command.opts<Options>();

function filesAt(paths: readonly string[]): string[] {
  for (const path of paths) if (testsAt(path).length === 0) command.error(`error: no tests found at ${path}`);
  return [...new Set(paths.flatMap(testsAt))];
}

const hasPaths = command.args.length > 0;
const isQuickRun = options.quick ?? !(hasPaths || options.slow);

function chosenFiles(): string[] {
  const leftOut = new Set(filesAt(options.except ?? []));
  return filesAt(hasPaths ? command.args : ["test"])
    .filter((file) => !leftOut.has(file))
    .filter((file) => (isSlow(file) ? !isQuickRun : !options.slow));
}

const files = slowFirst(chosenFiles());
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

const notes = isQuickRun ? ["`npm run test:slow` runs the slow files, which were left out."] : [];
process.stdout.write(describeRun(results, process.uptime(), notes));
process.exitCode = results.every(({ ok }) => ok) ? 0 : 1;
