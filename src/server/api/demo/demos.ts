import { performance } from "node:perf_hooks";
import { errorText } from "../../../lib/thrown.js";
import type { ScopeValues } from "../../../sequence/public/definitions.js";
import { SITES_SEQUENCE } from "../../../sequence/public/definitions.js";
import { type DemoNumbers, SCOPES } from "./drawer.js";
import { DEMO_NAMES, type DemoReport, pluralize } from "./report.js";
import { isCorrect, verdictStep, verdictText } from "./verdict.js";

// The demos' names and the order of their steps match the dashboard of the multi-site service that Folio replaces.

/** The site, partition and type of an invoice that gets a number but is never sent. */
const ABANDONED: ScopeValues = { site: "site-2", partition: "partition-b", documentType: "suppressed" };
const [FIRST, SECOND] = SCOPES;

/** One caller draws numbers for six documents at two sites. */
export async function basicDemo(numbers: DemoNumbers): Promise<DemoReport> {
  const steps = ["Two sites draw numbers for six documents, one at a time."];
  const drawn: number[] = [];
  for (const scope of [...SCOPES, { ...FIRST, documentType: "off-cycle" }, ABANDONED]) {
    const number = await numbers.next(scope);
    drawn.push(number);
    steps.push(`${scope.site}, ${scope.partition}: ${number}`);
  }
  const verdict = await numbers.check();
  const success = isCorrect(verdict);
  const isConsecutive = drawn.every((number, index) => number === (drawn[0] ?? 0) + index);
  const summary =
    success && isConsecutive
      ? "The numbers are consecutive across both sites."
      : `Two sites drew ${drawn.join(", ")}: ${verdictText(verdict)}.`;
  steps.push(`Drawn: ${drawn.join(", ")}`, verdictStep(verdict));
  return { name: DEMO_NAMES.basic, steps, sequences: drawn, success, summary };
}

export interface Load {
  readonly callers: number;
  readonly calls: number;
}

/** Many callers draw at the same time. */
export async function concurrentDemo(numbers: DemoNumbers, { callers, calls }: Load): Promise<DemoReport> {
  const { drawn, failures, elapsedMs } = await drawConcurrently(numbers, { callers, calls });
  const verdict = await numbers.check();
  const success = failures.length === 0 && isCorrect(verdict);
  const summary = `${pluralize(callers, "caller")} drew ${pluralize(drawn.length, "number")} concurrently: ${verdictText(verdict)}.${failedText(failures)}`;
  const steps = [
    `${pluralize(callers, "caller")} request numbers concurrently, ${pluralize(calls, "call")} in total.`,
    `It took ${Math.round(elapsedMs)} ms.`,
    `Numbers drawn: ${drawn.length} of ${calls}`,
    ...failures.slice(0, 1).map((reason) => `ERROR: ${pluralize(failures.length, "call")} failed: ${reason}`),
    verdictStep(verdict),
    `${Math.round((drawn.length / elapsedMs) * 1000)} numbers per second`,
  ];
  return { name: DEMO_NAMES.concurrent, steps, sequences: drawn, success, summary };
}

/** A document is abandoned, and the next one gets its number. */
export async function gapsDemo(numbers: DemoNumbers): Promise<DemoReport> {
  const steps = ["1. Five invoices are created."];
  const drawn: number[] = [];
  const draw = async (scope: ScopeValues): Promise<number> => {
    const number = await numbers.next(scope);
    drawn.push(number);
    steps.push(`${scope.site}: ${number}`);
    return number;
  };
  for (let count = 0; count < 5; count++) await draw(FIRST);
  steps.push("2. One more is created and then suppressed, so it is never sent.");
  const abandoned = await draw(ABANDONED);
  await numbers.release(abandoned, "suppressed-bill");
  steps.push(`3. ${abandoned} is released, and the reason is recorded.`, "4. Three more invoices are created.");
  const next = await draw(SECOND);
  await draw(SECOND);
  await draw(SECOND);
  const verdict = await numbers.check();
  const isReused = !verdict.stillReleased.includes(abandoned);
  // The lowest released number is reused first, so this one may have to wait for older ones.
  const isWaiting = !isReused && next < abandoned;
  let summary = `${abandoned} was released, but the next invoice got ${next}. Check that the gap policy of ${SITES_SEQUENCE} is reuse.`;
  if (isWaiting) summary = `${abandoned} was released, and will be reused once the older gaps are filled.`;
  if (isReused) {
    const reuser = next === abandoned ? "the next invoice" : "another invoice";
    summary = `${abandoned} was released and reused by ${reuser}, so it left no gap.`;
  }
  if (!isCorrect(verdict)) summary = `The numbers are wrong: ${verdictText(verdict)}.`;
  const success = isCorrect(verdict) && (isReused || isWaiting);
  steps.push(verdictStep(verdict), summary);
  return { name: DEMO_NAMES.gaps, steps, sequences: drawn, success, summary };
}

/** Draws as fast as possible, and reports throughput and latency. */
export async function loadDemo(numbers: DemoNumbers, load: Load): Promise<DemoReport> {
  const { drawn, failures, elapsedMs, latenciesMs } = await drawConcurrently(numbers, load);
  const verdict = await numbers.check();
  const sorted = latenciesMs.sort((a, b) => a - b);
  const sum = sorted.reduce((total, each) => total + each, 0);
  const shown = (ms = 0) => `${ms.toFixed(1)} ms`;
  const perSecond = Math.round((drawn.length / elapsedMs) * 1000);
  const steps = [
    `${pluralize(load.callers, "caller")} ask for ${pluralize(load.calls, "number")}.`,
    `It took ${Math.round(elapsedMs)} ms.`,
    `Successful: ${drawn.length}`,
    failures.length === 0 ? "Failed: 0" : `ERROR: ${failures.length} failed: ${failures[0]}`,
    `Success: ${((drawn.length / load.calls) * 100).toFixed(1)} %`,
    `A call took ${shown(sum / Math.max(1, sorted.length))} on average, from ${shown(sorted[0])} to ${shown(sorted.at(-1))}.`,
    `${perSecond} numbers per second`,
    verdictStep(verdict),
  ];
  const success = failures.length === 0 && isCorrect(verdict);
  const summary = `${pluralize(drawn.length, "number")} at ${perSecond} per second, ${verdictText(verdict)}.${failedText(failures)}`;
  return { name: DEMO_NAMES.load, steps, sequences: drawn, success, summary };
}

function failedText(failures: readonly string[]): string {
  return failures.length === 0 ? "" : ` ${pluralize(failures.length, "call")} failed.`;
}

interface LoadResult {
  readonly drawn: number[];
  readonly failures: string[];
  readonly latenciesMs: number[];
  readonly elapsedMs: number;
}

async function drawConcurrently(numbers: DemoNumbers, { callers, calls }: Load): Promise<LoadResult> {
  const drawn: number[] = [];
  const failures: string[] = [];
  const latenciesMs: number[] = [];
  const startedMs = performance.now();
  let started = 0;
  const call = async (): Promise<void> => {
    while (started < calls) {
      const scope = SCOPES[started++ % SCOPES.length] ?? FIRST;
      const calledMs = performance.now();
      try {
        drawn.push(await numbers.next(scope));
      } catch (error) {
        failures.push(errorText(error));
      }
      latenciesMs.push(performance.now() - calledMs);
    }
  };
  await Promise.all(Array.from({ length: callers }, call));
  return { drawn, failures, latenciesMs, elapsedMs: performance.now() - startedMs };
}
