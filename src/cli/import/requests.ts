import { CommandFailure } from "../../admin/errors.js";
import { exitCode, exitCodeOf } from "../../admin/exit-code.js";
import { isForbidden } from "../../admin/import/issued-numbers.js";
import type { ImportPlan, ImportRun } from "../../admin/import/plan.js";
import type { Finding } from "../../admin/import/reconcile.js";
import { type Counts, sendCorrections, sendRuns, sendVoids } from "../../admin/import/send.js";
import { FolioError } from "../../client/error.js";
import type { FolioRestClient } from "../../client/rest/client.js";
import { segment } from "../../client/rest/path-segment.js";
import { type ClosingMode, daysOfPeriod, dayText } from "../../sequence/definition/closed-periods.js";
import type { Definition } from "../../sequence/definition/definition.js";
import { Progress } from "../output/progress.js";

/** The sequence, and who changes it and why. */
interface Author {
  readonly prefix: string;
  readonly reason: string;
  readonly clientId?: string | undefined;
}

/** @param isDryRun makes the same calls and gets the same errors, but writes nothing */
export async function sendImport(
  client: FolioRestClient,
  { runs, voids }: ImportPlan,
  { prefix, reason, clientId, isDryRun }: Author & { readonly isDryRun: boolean },
): Promise<Counts> {
  const numbersTotal = runs.reduce((sum, { count }) => sum + count, 0);
  const progress = new Progress({ title: isDryRun ? "checking" : "importing", numbersTotal });
  let isBegun = false;
  const counts = await sendRuns(runs, isDryRun, async (fields, batch) => {
    const body = { ...fields, reason, client_id: clientId };
    try {
      const path = `/import/${segment(prefix)}`;
      const response = await client.call({ method: "POST", path, body, repeatability: "read" });
      progress.numbers(batch.reduce((sum, { count }) => sum + count, 0));
      isBegun = true;
      return response;
    } catch (error) {
      if (!(error instanceof FolioError) || (isDryRun && isForbidden(error))) throw error;
      throw new CommandFailure(exitCodeOf(error.code), explainFailure(error, batch, prefix, isBegun && !isDryRun));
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

export async function correctDates(
  client: FolioRestClient,
  corrections: readonly Finding[],
  { prefix, reason, clientId }: Author,
): Promise<void> {
  const rejected = await sendCorrections(corrections, (fields) => {
    const body = { ...fields, reason, client_id: clientId };
    return client.call({ method: "POST", path: `/dates/${segment(prefix)}`, body, repeatability: "read" });
  }).catch((error: unknown) => {
    if (!(error instanceof FolioError)) throw error;
    const message = `the numbers are imported, but not all dates are corrected: ${error.message}`;
    throw new CommandFailure(exitCodeOf(error.code), message);
  });
  if (rejected !== undefined) throw new CommandFailure(exitCode.conflict, rejected);
}

function explainFailure(error: FolioError, batch: readonly ImportRun[], prefix: string, isPart: boolean): string {
  const sentence = `${batch.at(0)?.fullNumber} to ${batch.at(-1)?.fullNumber}: ${error.message}`;
  if (error.code !== "CONFLICT") {
    return isPart ? `${sentence}; the numbers before those are imported: run the command again to continue` : sentence;
  }
  // Retrying won't help, so say what will.
  if (error.field.endsWith("document_ref"))
    return `${sentence}. If the list names documents differently than your draws do, use --no-documents`;
  if (!error.message.includes("by itself")) return sentence;
  return `${sentence}. If ${prefix} has drawn numbers for tests only: folio config delete ${prefix} --force --reason tests, define it again, and import the list`;
}

/** The list's periods that ended before today. */
export function pastPeriods(definition: Definition, { series }: ImportPlan, today: string): readonly string[] {
  return [...new Set(series.map(({ period }) => period))].filter((period) => {
    const days = daysOfPeriod(definition, period);
    return days !== undefined && dayText(days.last) < today;
  });
}

export async function closePeriods(
  client: FolioRestClient,
  periods: readonly string[],
  { prefix, mode, reason, clientId }: Author & { readonly mode: ClosingMode },
): Promise<void> {
  for (const period of periods) {
    const body = { period, mode, reason, client_id: clientId };
    await client.call({ method: "POST", path: `/periods/${segment(prefix)}/close`, body, repeatability: "once" });
  }
}
