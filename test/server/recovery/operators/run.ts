import { Random } from "../../../simulation/engine/random.js";
import type { Exception } from "./blocks.js";
import { meetOldNumbers, SERIES } from "./callers.js";
import { CLOCK_STEPS, NODE_STEPS } from "./clock-steps.js";
import { Unavailable } from "./cluster.js";
import { Company } from "./company.js";
import { importLostDocuments } from "./lost-documents.js";
import { Violation } from "./oracle.js";
import { STEPS, type Step } from "./steps.js";
import { answerAlert, CHECK_MS, followManual, requireRestorable } from "./ways-out.js";

export interface Played {
  /** The broken promise; undefined if all held. */
  readonly failure: string | undefined;
  readonly lines: readonly string[];
  /** How many texts were issued again under each exception. */
  readonly repeats: ReadonlyMap<Exception, number>;
  readonly tally: ReadonlyMap<string, number>;
}

export interface Script {
  readonly seed: number;
  readonly nodes: 1 | 3;
  /** Leaves out the steps of clock-steps.ts. Some seeds only reproduce their rare case without those. */
  readonly isPlain?: true;
}

/**
 * Generates a seed's steps. Each has a label that seeds its own random numbers, so dropping one step while shrinking a
 * failure doesn't change the choices of the others.
 */
function stepsOf({ seed, nodes, isPlain }: Script): readonly (Step & { readonly label: string })[] {
  const random = new Random(seed, "steps");
  // Swarm testing: each seed disables some kinds of step, which makes long runs of the remaining kinds more likely.
  const kinds = STEPS.filter(({ name }) => name === "draw" || random.chance(0.7));
  const steps = Array.from({ length: random.integer(6, 24) }, (_, at) => ({
    ...random.weighted(kinds),
    label: `step ${at}`,
  }));
  const others = nodes === 1 ? CLOCK_STEPS : [...CLOCK_STEPS, ...NODE_STEPS];
  for (let left = isPlain ? 0 : random.pick([0, 2, 4, 6]); left > 0; left--) {
    steps.splice(random.integer(0, steps.length), 0, { ...random.weighted(others), label: `other step ${left}` });
  }
  return steps;
}

/** @param dropped the numbers of the steps to leave out */
export async function playHistory(script: Script, dropped: ReadonlySet<number> = new Set()): Promise<Played> {
  const { seed, nodes } = script;
  const company = new Company(seed, nodes);
  let failure: string | undefined;
  try {
    await company.startProduction(new Random(seed, "start").chance(0.7));
    await company.time.pass(1000);
    for (const [at, { name, run, label }] of stepsOf(script).entries()) {
      if (dropped.has(at)) continue;
      company.note(name);
      await run(company, new Random(seed, label)).catch((error: unknown) => {
        if (!(error instanceof Unavailable)) throw error;
        company.note(`  no node takes the call: ${error.message}`);
      });
      if (company.violation !== undefined) throw company.violation;
    }
    await finish(company, new Random(seed, "end"));
  } catch (error) {
    failure = error instanceof Violation ? error.message : String((error as Error).stack);
  }
  const { lines, oracle, tally } = company;
  return { failure, lines, repeats: oracle.repeats, tally };
}

async function finish(company: Company, random: Random): Promise<void> {
  company.note("the trouble ends");
  await company.stopOthers();
  for (const location of company.locations) location.isMounted = true;
  await company.endOutages();
  await followManual(company, random);
  // Wait for the leader's next archive check, which may be the first to see objects that a disk copy wrote.
  await company.time.skip(CHECK_MS);
  await answerAlert(company);
  await followManual(company, random);
  const cluster = await company.serving();
  if (cluster === undefined) throw new Violation("production stopped again");
  await company.draw(cluster, random.pick(SERIES), 1);
  await company.time.pass(3000);
  await requireRestorable(company);
  for (const series of SERIES) await company.resume(cluster, series);
  company.note("clients retry, and the operator imports the lost numbers");
  await importLostDocuments(company, cluster, random);
  company.note("production draws until it meets the old numbers");
  await meetOldNumbers(cluster, [...company.oracle.draws], company.note);
  if (company.violation !== undefined) throw company.violation;
}

/** Drops every step that the failure doesn't need. @returns the short history, ending with the failure */
export async function shrinkHistory(script: Script): Promise<string> {
  // Compare failures without their numbers and ids, which change as steps are dropped.
  const kind = ({ failure }: Played) => failure?.replace(/\S*\d\S*/g, "").slice(0, 30);
  let shortest = await playHistory(script);
  const dropped = new Set<number>();
  for (let before = -1; before < dropped.size; ) {
    before = dropped.size;
    for (const at of [...stepsOf(script).keys()].reverse().filter((at) => !dropped.has(at))) {
      const played = await playHistory(script, new Set([...dropped, at]));
      if (kind(played) !== kind(shortest)) continue;
      dropped.add(at);
      shortest = played;
    }
  }
  return describeHistory(shortest);
}

export function describeHistory({ lines, failure = "all promises hold" }: Played): string {
  return [...lines, failure].join("\n").replace(/\b([0-9a-f]{4})[0-9a-f]{28}\b/g, "$1");
}
