import { Random } from "../../../simulation/engine/random.js";
import type { Exception } from "./blocks.js";
import { draw, meetOldNumbers, SERIES } from "./callers.js";
import { Company } from "./company.js";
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

function stepsOf(seed: number): readonly Step[] {
  const random = new Random(seed, "steps");
  // Leaving out some kinds makes long chains of the others likely.
  const kinds = STEPS.filter(({ name }) => name === "draw" || random.chance(0.7));
  return Array.from({ length: random.integer(6, 24) }, () => random.weighted(kinds));
}

/** @param dropped the numbers of the steps to leave out. Each step has its own random stream, so the rest stay similar. */
export async function playHistory(seed: number, dropped: ReadonlySet<number> = new Set()): Promise<Played> {
  const company = new Company(seed);
  let failure: string | undefined;
  try {
    await company.startProduction(new Random(seed, "start").chance(0.7));
    await company.time.pass(1000);
    for (const [at, { name, run }] of stepsOf(seed).entries()) {
      if (dropped.has(at)) continue;
      company.note(name);
      await run(company, new Random(seed, `step ${at}`));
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
  // The leader may only now see what a copy wrote.
  await company.time.skip(CHECK_MS);
  await answerAlert(company);
  await followManual(company, random);
  const node = await company.serving();
  if (node === undefined) throw new Violation("production stopped again");
  company.did(node, (await draw(node, random.pick(SERIES), 1)).line);
  await company.time.pass(3000);
  await requireRestorable(company);
  company.note("production draws until it meets the old numbers");
  await meetOldNumbers(node, [...company.oracle.draws], company.note);
  if (company.violation !== undefined) throw company.violation;
}

/** Drops every step that the failure doesn't need. @returns the short history, ending with the failure */
export async function shrinkHistory(seed: number): Promise<string> {
  // Texts and ids change as steps are dropped.
  const kind = ({ failure }: Played) => failure?.replace(/\S*\d\S*/g, "").slice(0, 30);
  let shortest = await playHistory(seed);
  const dropped = new Set<number>();
  for (let before = -1; before < dropped.size; ) {
    before = dropped.size;
    for (const at of [...stepsOf(seed).keys()].reverse().filter((at) => !dropped.has(at))) {
      const played = await playHistory(seed, new Set([...dropped, at]));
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
