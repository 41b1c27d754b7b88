import { writeFileSync } from "node:fs";
import { guardOutput } from "../../src/tools/cli/output/output-guard.js";
import { commitName } from "./commit.js";
import { runModel } from "./model-runs.js";
import { MUTANTS } from "./mutants/catalogue.js";
import { type RunModule, withMutant } from "./mutants/mirror.js";
import { printMutants } from "./mutants/table.js";
import { runOperators } from "./operator-runs.js";
import { type Options, simulateCommand } from "./options.js";
import type { RunOutcome } from "./run.js";
import { runnerHere, runnerInThread, runSeeds } from "./seed-runs.js";
import { shrink } from "./shrink.js";
import { Total } from "./total.js";

const SHRINK_RUNS_MAX = 600;
/** Read at startup, because the checkout may change during a long run while the loaded code stays the same. */
const COMMIT = commitName();

/** The parts of a run's outcome that are printed. */
type Printed = Omit<RunOutcome, "trace">;

guardOutput();
await simulateCommand(async (options) => {
  process.exitCode = await simulate(options);
}).parseAsync();

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Returns the exit code. */
async function simulate(options: Options): Promise<number> {
  if (options.model) return runModel(options, print);
  if (options.operators) return runOperators(options, print);
  if (options.mutants) return (await printMutants(print)) ? 0 : 1;
  // Import the simulator only now, so that --help and invalid options get a quick response.
  if (options.mutant === undefined) return run(options, await import("./run.js"));
  const mutant = MUTANTS.find(({ bug }) => bug === options.mutant);
  if (mutant !== undefined) return withMutant(mutant, (mutated) => run(options, mutated));
  print(`Unknown mutant ${options.mutant}. Valid mutants: ${MUTANTS.map(({ bug }) => bug).join(", ")}.`);
  return 1;
}

function run(options: Options, subject: RunModule): Promise<number> {
  return options.seed === undefined ? runMany(options, subject) : runOne(options.seed, options, subject);
}

async function runOne(seed: number, options: Options, subject: RunModule): Promise<number> {
  const outcome = await subject.runSeed(seed, { isTraced: options.trace !== undefined, nodeCount: options.nodes });
  report(outcome, options);
  if (outcome.violation !== undefined && options.shrink) await printShrunk(outcome, options, subject);
  else if (outcome.trace !== undefined) {
    writeTrace(outcome.trace.lines, options.trace);
    print(`digest ${outcome.trace.digest}`);
  }
  return outcome.violation === undefined ? 0 : 1;
}

async function runMany(options: Options, subject: RunModule): Promise<number> {
  const { from, minutes, jobs, keepGoing, shrink: isShrunk, nodes: nodeCount } = options;
  const startedAt = performance.now();
  const endsAt = minutes === undefined ? Number.POSITIVE_INFINITY : startedAt + minutes * 60_000;
  const lastSeed = minutes === undefined ? from + options.seeds - 1 : Number.POSITIVE_INFINITY;
  const cpuBefore = process.cpuUsage();
  const total = new Total(startedAt);
  let isInterrupted = false;
  // Ctrl-C finishes the running seeds and prints the totals. A second one exits at once.
  process.once("SIGINT", () => {
    isInterrupted = true;
  });
  const runners = jobs === 1 ? [runnerHere(subject.runSeed)] : Array.from({ length: jobs }, runnerInThread);
  const runs = await runSeeds(runners, {
    from,
    nodeCount,
    goesOn: (seed) =>
      seed <= lastSeed && performance.now() < endsAt && !isInterrupted && (keepGoing || total.failures === 0),
    ended: async (_, { plan, ...result }) => {
      total.add(result);
      if (plan === undefined) return;
      report({ plan, ...result }, options);
      if (isShrunk) await printShrunk({ plan, ...result }, options, subject);
    },
  });
  await Promise.all(runners.map((runner) => runner.close()));
  const { user, system } = process.cpuUsage(cpuBefore);
  if (process.stderr.isTTY) process.stderr.write(`\r${" ".repeat(72)}\r`);
  print(`${built(options)}: seeds ${from} to ${from + runs - 1}, ${total.failures} failed`);
  for (const line of total.lines((user + system) / 1000)) print(line);
  return total.failures === 0 ? 0 : 1;
}

function report({ plan, violation, simulatedMs, figures }: Printed, options: Options): void {
  const what = violation === undefined ? "holds" : `FAILED at ${violation.atMs.toFixed(3)} ms`;
  print(`seed ${plan.seed} (${built(options)}, ${plan.nodeCount} nodes): ${what}`);
  if (violation === undefined) {
    print(
      `  ${simulatedMs.toFixed(0)} simulated ms, ${figures.steps} steps, ${figures.entries} entries, ${figures.effects} commands`,
    );
  } else {
    print(`  ${violation.checker}: ${violation.message}`);
    print(`  to reproduce: npm run simulate -- ${sameRun(plan.seed, options)} --trace    (add --shrink to minimize)`);
  }
}

/** Names the build, so that a mutant's run can't be mistaken for the product's. */
function built({ mutant }: Options): string {
  return mutant === undefined ? `commit ${COMMIT}` : `commit ${COMMIT}, with bug ${mutant} planted`;
}

/** The options that reproduce a run. */
function sameRun(seed: number, { nodes, mutant }: Options): string {
  const founders = nodes === undefined ? "" : ` --nodes ${nodes}`;
  const bug = mutant === undefined ? "" : ` --mutant "${mutant}"`;
  return `--seed ${seed}${founders}${bug}`;
}

async function printShrunk({ plan, violation }: Printed, options: Options, { runPlan }: RunModule): Promise<void> {
  if (violation === undefined) return;
  const small = await shrink(plan, violation.checker, { runsMax: SHRINK_RUNS_MAX, runPlan });
  const { faults, operations } = small.plan;
  print(
    `shrunk in ${small.runs} runs: ${faults.length} of ${plan.faults.length} faults, ${operations.length} of ${plan.operations.length} calls`,
  );
  for (const { atMs, kind, settings } of faults)
    print(`  at ${atMs.toFixed(1)} ms ${kind} ${JSON.stringify(settings)}`);
  const outcome = await runPlan(small.plan, { isTraced: true });
  if (options.trace !== undefined && outcome.trace !== undefined) writeTrace(outcome.trace.lines, options.trace);
  print(`  ${outcome.violation?.checker}: ${outcome.violation?.message}`);
}

function writeTrace(lines: readonly string[], where: string | true | undefined): void {
  const text = `${lines.join("\n")}\n`;
  if (typeof where === "string") writeFileSync(where, text);
  else process.stdout.write(text);
}
