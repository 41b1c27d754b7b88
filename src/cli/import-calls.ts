import { FolioError } from "../client/error.js";
import { segment } from "../client/path-segment.js";
import type { FolioRestClient } from "../client/rest-client.js";
import type { ImportPlan, ImportRun } from "../number-lists/import-plan.js";
import { daysFromCivil } from "../sequence/definition/civil-date.js";
import { type ClosingMode, daysOfPeriod } from "../sequence/definition/closings.js";
import type { Definition } from "../sequence/definition/definition.js";
import { CommandFailure } from "./command-failure.js";
import { exitCodeOf } from "./exit-code.js";
import { type Counts, sendPacks } from "./import-packs.js";
import { Progress } from "./progress.js";

export interface Author {
  readonly reason: string;
  readonly clientId?: string | undefined;
}

/** @param isDryRun the same calls and the same failures, but nothing is written */
export async function takeOver(
  client: FolioRestClient,
  { runs }: ImportPlan,
  { prefix, reason, clientId, isDryRun }: Author & { readonly prefix: string; readonly isDryRun: boolean },
): Promise<Counts> {
  const numbersTotal = runs.reduce((sum, { count }) => sum + count, 0);
  const progress = new Progress({ title: isDryRun ? "checking" : "taking over", numbersTotal });
  let isBegun = false;
  const counts = await sendPacks(runs, isDryRun, async (fields, pack) => {
    const body = { ...fields, reason, client_id: clientId };
    try {
      const path = `/import/${segment(prefix)}`;
      const answer = await client.call({ method: "POST", path, body, repeatability: "read" });
      progress.numbers(pack.reduce((sum, { count }) => sum + count, 0));
      isBegun = true;
      return answer;
    } catch (error) {
      if (!(error instanceof FolioError) || (isDryRun && isForbidden(error))) throw error;
      throw new CommandFailure(exitCodeOf(error.code), sentenceOf(error, pack, prefix, isBegun && !isDryRun));
    }
  });
  progress.done({ isResult: false });
  return counts;
}

export function isForbidden(error: unknown): boolean {
  return error instanceof FolioError && (error.code === "UNAUTHENTICATED" || error.code === "FORBIDDEN");
}

function sentenceOf(error: FolioError, pack: readonly ImportRun[], prefix: string, isPart: boolean): string {
  const numbers = `${pack.at(0)?.fullNumber} to ${pack.at(-1)?.fullNumber}`;
  const sentence = `${numbers}: ${error.message}`;
  // The same list would be refused again.
  if (error.code === "CONFLICT") {
    return `${sentence}. If ${prefix} has drawn numbers for tests only: folio config delete ${prefix} --force --reason tests, define it again, and import the list`;
  }
  return isPart ? `${sentence}; those before are taken over: import the list again, and it goes on there` : sentence;
}

/** Those of the list that are over. */
export function pastPeriods(definition: Definition, { series }: ImportPlan): readonly string[] {
  const now = new Date();
  const today = daysFromCivil({ year: now.getUTCFullYear(), month: now.getUTCMonth() + 1, day: now.getUTCDate() });
  return [...new Set(series.map(({ period }) => period))].filter(
    (period) => (daysOfPeriod(definition, period)?.last ?? today) < today,
  );
}

export async function closePeriods(
  client: FolioRestClient,
  prefix: string,
  periods: readonly string[],
  { mode, reason, clientId }: Author & { readonly mode: ClosingMode },
): Promise<void> {
  for (const period of periods) {
    const body = { period, mode, reason, client_id: clientId };
    await client.call({ method: "POST", path: `/periods/${segment(prefix)}/close`, body, repeatability: "once" });
  }
}
