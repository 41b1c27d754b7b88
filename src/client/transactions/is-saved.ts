import { defaultRetryLimits } from "../failover.js";
import { PlainCalls } from "../generated/calls.js";
import type { Caller } from "./calls.js";
import { type NumberProblem, nameOf, type OwnNumber, problemOf } from "./changes.js";

/** A longer timer would fire at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/**
 * Asks `isSaved` about rolled-back numbers, and reports those that mustn't be released. After a failure it asks no
 * more, so that a database that is down costs one deadline, not one for each number.
 */
export async function askDatabase(
  caller: Caller,
  numbers: readonly OwnNumber[],
  report: (problem: NumberProblem) => void,
): Promise<Record<"saved" | "unsaved", readonly OwnNumber[]>> {
  const { isSaved } = caller;
  if (isSaved === undefined) return { saved: [], unsaved: numbers };
  const saved: OwnNumber[] = [];
  const unsaved: OwnNumber[] = [];
  try {
    for (const number of numbers) {
      const answer = await withinDeadline(caller, isSaved(nameOf(number)));
      // An empty array of rows would count as true, and a forgotten `return` as false.
      if (typeof answer !== "boolean") throw new TypeError(`it must return true or false, not ${typeof answer}`);
      (answer ? saved : unsaved).push(number);
      if (answer) report(problemOf("conflict", number, "was rolled back, but a committed row has it: check that row"));
    }
  } catch (error) {
    for (const number of numbers.slice(saved.length + unsaved.length)) {
      report(problemOf("unsettled", number, "is left for the settling job, because isSaved failed", error));
    }
  }
  return { saved, unsaved };
}

function withinDeadline({ folio, limits }: Caller, answer: unknown): Promise<unknown> {
  const client: PlainCalls | undefined = folio instanceof PlainCalls ? folio : undefined;
  const deadlineMs = limits.deadlineMs ?? client?.["caller"].deadlineMs ?? defaultRetryLimits.deadlineMs;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const expiry = new Promise((_, reject) => {
    const expire = () => reject(new Error(`no answer within ${deadlineMs} ms`));
    timer = setTimeout(expire, Math.min(deadlineMs, TIMER_MS_MAX));
  });
  return Promise.race([answer, expiry]).finally(() => clearTimeout(timer));
}
