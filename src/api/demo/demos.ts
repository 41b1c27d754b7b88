import { performance } from "node:perf_hooks";
import type { ScopeValues } from "../../sequence/definition/template/template.js";
import { type DemoNumbers, PLACES } from "./drawer.js";
import { checkNumbers, type DemoReport, pluralize, verdictText } from "./report.js";

/** The names and order of the steps match what the older service's pages show. */

const ABANDONED: ScopeValues = { site: "site-2", partition: "partition-b", documentType: "suppressed" };
const [FIRST, SECOND] = PLACES;

/** One caller draws numbers for six documents at two sites. */
export async function basicDemo(numbers: DemoNumbers): Promise<DemoReport> {
  const steps = ["Six documents of two sites ask for a number, one after the other."];
  const drawn: number[] = [];
  for (const place of [...PLACES, { ...FIRST, documentType: "off-cycle" }, ABANDONED]) {
    const number = await numbers.next(place);
    drawn.push(number);
    steps.push(`${place.site}, ${place.partition}: ${number}`);
  }
  const isInOrder = drawn.every((number, index) => index === 0 || number === (drawn[index - 1] ?? 0) + 1);
  steps.push(`Drawn: ${drawn.join(", ")}`);
  const verdict = isInOrder
    ? "Each number follows the one before, whichever site asked."
    : "The numbers do not follow each other: others drew meanwhile, or a released number came first.";
  return {
    name: "Basic Sequence Generation Demo",
    steps: [...steps, verdict],
    sequences: drawn,
    success: isInOrder,
    summary: verdict,
  };
}

export interface ManyCalls {
  readonly callers: number;
  readonly calls: number;
}

/** Many callers draw at the same time. */
export async function concurrentDemo(numbers: DemoNumbers, { callers, calls }: ManyCalls): Promise<DemoReport> {
  const { drawn, failures, elapsedMs } = await drawAtOnce(numbers, { callers, calls });
  const verdict = checkNumbers(drawn);
  const success = failures.length === 0 && verdict.twice === 0 && verdict.missing === 0;
  const summary = `${pluralize(callers, "caller")} drew ${pluralize(drawn.length, "number")} at the same time, ${verdictText(verdict)}.`;
  const steps = [
    `${pluralize(callers, "caller")} ask for numbers at the same time, ${pluralize(calls, "call")} in all.`,
    `It took ${Math.round(elapsedMs)} ms.`,
    `Numbers drawn: ${drawn.length} of ${calls}`,
    ...failures.slice(0, 1).map((reason) => `ERROR: ${pluralize(failures.length, "call")} failed: ${reason}`),
    verdictText(verdict),
    `${Math.round((drawn.length / elapsedMs) * 1000)} numbers a second`,
  ];
  return { name: "Concurrent Access Demo", steps, sequences: drawn, success, summary };
}

/** A document is abandoned, and the next one gets its number. */
export async function gapsDemo(numbers: DemoNumbers): Promise<DemoReport> {
  const steps = ["1. Five invoices are written."];
  const drawn: number[] = [];
  const draw = async (place: ScopeValues): Promise<number> => {
    const number = await numbers.next(place);
    drawn.push(number);
    steps.push(`${place.site}: ${number}`);
    return number;
  };
  for (let count = 0; count < 5; count++) await draw(FIRST);
  steps.push("2. One more is written and then suppressed: it is never sent.");
  const abandoned = await draw(ABANDONED);
  await numbers.release(abandoned, "suppressed-bill");
  steps.push(`3. ${abandoned} is released, with the reason.`, "4. Three more invoices are written.");
  const next = await draw(SECOND);
  await draw(SECOND);
  await draw(SECOND);
  const verdict = checkNumbers(drawn);
  const success = next === abandoned && verdict.missing === 0;
  const summary = success
    ? `${abandoned} was released and drawn again by the next invoice: no gap is left.`
    : `${abandoned} was released, and ${next} came next: others drew meanwhile, or an older gap was filled first.`;
  return { name: "Gap Management Demo", steps: [...steps, summary], sequences: drawn, success, summary };
}

/** Draws as fast as possible, and reports throughput and latency. */
export async function loadDemo(numbers: DemoNumbers, many: ManyCalls): Promise<DemoReport> {
  const { drawn, failures, elapsedMs, latenciesMs } = await drawAtOnce(numbers, many);
  const verdict = checkNumbers(drawn);
  const sorted = latenciesMs.sort((a, b) => a - b);
  const sum = sorted.reduce((total, each) => total + each, 0);
  const shown = (ms = 0) => `${ms.toFixed(1)} ms`;
  const perSecond = Math.round((drawn.length / elapsedMs) * 1000);
  const steps = [
    `${pluralize(many.callers, "caller")} ask for ${pluralize(many.calls, "number")}.`,
    `It took ${Math.round(elapsedMs)} ms.`,
    `Successful: ${drawn.length}`,
    failures.length === 0 ? "Refused: 0" : `ERROR: ${failures.length} failed: ${failures[0]}`,
    `Success: ${((drawn.length / many.calls) * 100).toFixed(1)} %`,
    `A call took ${shown(sum / Math.max(1, sorted.length))} on average, from ${shown(sorted[0])} to ${shown(sorted.at(-1))}.`,
    `${perSecond} numbers a second`,
    verdictText(verdict),
  ];
  const success = failures.length === 0 && verdict.twice === 0;
  const summary = `${pluralize(drawn.length, "number")} at ${perSecond} a second, ${verdict.twice === 0 ? "none twice" : "ERROR: some twice"}.`;
  return { name: "Load Test Demo", steps, sequences: drawn, success, summary };
}

interface DrawnAtOnce {
  readonly drawn: number[];
  readonly failures: string[];
  readonly latenciesMs: number[];
  readonly elapsedMs: number;
}

async function drawAtOnce(numbers: DemoNumbers, { callers, calls }: ManyCalls): Promise<DrawnAtOnce> {
  const drawn: number[] = [];
  const failures: string[] = [];
  const latenciesMs: number[] = [];
  const startedMs = performance.now();
  let begun = 0;
  const call = async (): Promise<void> => {
    while (begun < calls) {
      const place = PLACES[begun++ % PLACES.length] ?? FIRST;
      const calledMs = performance.now();
      try {
        drawn.push(await numbers.next(place));
      } catch (error) {
        failures.push(error instanceof Error ? error.message : String(error));
      }
      latenciesMs.push(performance.now() - calledMs);
    }
  };
  await Promise.all(Array.from({ length: callers }, call));
  return { drawn, failures, latenciesMs, elapsedMs: performance.now() - startedMs };
}
