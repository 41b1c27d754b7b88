import { errorCode } from "../errors.js";
import type { Body } from "../responses.js";
import type { ImportRun } from "./plan.js";
import type { Finding } from "./reconcile.js";

/** The limit of POST /import. */
const RUNS_PER_CALL = 1000;
const CALLS_AT_ONCE = 6;

export interface Counts {
  readonly takenOver: number;
  readonly repeated: number;
  /** How many numbers were skipped, by "period/scope key". */
  readonly missing: ReadonlyMap<string, number>;
}

/**
 * Imports numbers in as many calls as they need. Nothing is imported twice, so each call can be repeated.
 * @param isDryRun makes the same calls and gets the same errors, but writes nothing
 * @param send posts these fields to /import, and returns the response
 */
export async function sendRuns(
  runs: readonly ImportRun[],
  isDryRun: boolean,
  send: (fields: object, batch: readonly ImportRun[]) => Promise<unknown>,
): Promise<Counts> {
  const done = { takenOver: 0, repeated: 0, missing: new Map<string, number>() };
  // A dry run leaves nothing behind, so each call is told where the previous one ended.
  let behind: readonly string[] = [];
  for (let from = 0; from < runs.length; from += RUNS_PER_CALL) {
    const batch = runs.slice(from, from + RUNS_PER_CALL);
    const response = (await send(
      { numbers: batch.map(toJson), ...(isDryRun ? { dry_run: true, behind } : {}) },
      batch,
    )) as Body<"takeNumbersOver">;
    done.takenOver += response.taken_over;
    done.repeated += response.repeated;
    for (const series of response.series) {
      const key = `${series.period}/${series.scope_key}`;
      done.missing.set(key, (done.missing.get(key) ?? 0) + series.missing);
    }
    behind = response.series.slice(-1).map((series) => series.last_full_number);
  }
  return done;
}

function toJson({ fullNumber, count, documentRef, documentDate }: ImportRun): object {
  return {
    full_number: fullNumber,
    ...(count === 1 ? {} : { count }),
    ...(documentRef === "" ? {} : { document_ref: documentRef }),
    ...(documentDate === "" ? {} : { document_date: documentDate }),
  };
}

type Send = (fields: object) => Promise<unknown>;

/** Voiding a number again changes nothing. @param send posts these fields to /void */
export function sendVoids(fullNumbers: readonly string[], send: Send): Promise<void> {
  return inGroups(fullNumbers, (fullNumber) => send({ full_number: fullNumber }));
}

/**
 * Gives each number the list's date. A rejected correction, as in a closed period, doesn't stop the others.
 * @param send posts these fields to /dates
 * @returns a sentence about the rejected corrections; undefined if there are none
 */
export async function sendCorrections(corrections: readonly Finding[], send: Send): Promise<string | undefined> {
  const rejected: string[] = [];
  await inGroups(corrections, async ({ firstFullNumber, listedDates: [date] }) => {
    try {
      await send({ full_number: firstFullNumber, document_date: date });
    } catch (error) {
      if (errorCode(error) !== "CONFLICT") throw error;
      rejected.push(`${firstFullNumber}: ${(error as Error).message}`);
    }
  });
  if (rejected.length === 0) return undefined;
  return `the numbers are imported, but ${rejected.length} of ${corrections.length} dates couldn't be corrected. ${rejected[0]}`;
}

async function inGroups<Item>(items: readonly Item[], send: (item: Item) => Promise<unknown>): Promise<void> {
  for (let from = 0; from < items.length; from += CALLS_AT_ONCE) {
    await Promise.all(items.slice(from, from + CALLS_AT_ONCE).map(send));
  }
}
