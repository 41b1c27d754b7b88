import { CommandFailure } from "../../admin/errors.js";
import { exitCodeOf } from "../../admin/exit-code.js";
import type { ImportPlan, ImportRun } from "../../admin/import/plan.js";
import { type Counts, sendPacks, sendVoids } from "../../admin/import/send-batches.js";
import { localDayReader } from "../../admin/number-lists/local-day.js";
import { FolioError } from "../../client/error.js";
import type { FolioRestClient } from "../../client/rest/client.js";
import { segment } from "../../client/rest/path-segment.js";
import { type ClosingMode, daysOfPeriod, dayText } from "../../sequence/definition/closed-periods.js";
import type { Definition } from "../../sequence/definition/definition.js";
import { Progress } from "../output/progress.js";

export interface Author {
  readonly reason: string;
  readonly clientId?: string | undefined;
}

/** @param isDryRun the same calls and the same failures, but nothing is written */
export async function takeOver(
  client: FolioRestClient,
  { runs, voids }: ImportPlan,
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
  await sendVoids(isDryRun ? [] : voids, (fields) => {
    const body = { ...fields, prefix, reason, client_id: clientId };
    return client.call({ method: "POST", path: "/void", body, repeatability: "read" });
  }).catch((error: unknown) => {
    if (!(error instanceof FolioError)) throw error;
    throw new CommandFailure(
      exitCodeOf(error.code),
      `the numbers are imported, but not all are voided: ${error.message}`,
    );
  });
  progress.done({ isResult: false });
  return counts;
}

export function isForbidden(error: unknown): boolean {
  return error instanceof FolioError && (error.code === "UNAUTHENTICATED" || error.code === "FORBIDDEN");
}

function sentenceOf(error: FolioError, pack: readonly ImportRun[], prefix: string, isPart: boolean): string {
  const sentence = `${pack.at(0)?.fullNumber} to ${pack.at(-1)?.fullNumber}: ${error.message}`;
  if (error.code !== "CONFLICT") {
    return isPart ? `${sentence}; those before are taken over: import the list again, and it goes on there` : sentence;
  }
  // The same list would be refused again.
  if (error.field.endsWith("document_ref"))
    return `${sentence}. If the list names documents differently than your draws do, use --no-documents`;
  if (!error.message.includes("by itself")) return sentence;
  return `${sentence}. If ${prefix} has drawn numbers for tests only: folio config delete ${prefix} --force --reason tests, define it again, and import the list`;
}

/** Those of the list that are over in the sequence's time zone. */
export function pastPeriods(definition: Definition, { series }: ImportPlan, timeZone: string): readonly string[] {
  const today = localDayReader(timeZone)(Date.now());
  return [...new Set(series.map(({ period }) => period))].filter((period) => {
    const days = daysOfPeriod(definition, period);
    return days !== undefined && dayText(days.last) < today;
  });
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
