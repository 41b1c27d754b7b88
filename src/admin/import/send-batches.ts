import { list, property } from "../json.js";
import type { ImportRun } from "./plan.js";

/** As many as a call takes. */
const RUNS_PER_CALL = 1000;
const VOIDS_AT_ONCE = 6;

export interface Counts {
  readonly takenOver: number;
  readonly repeated: number;
  /** How many numbers were skipped, by "period/scope key". */
  readonly missing: ReadonlyMap<string, number>;
}

/**
 * Sends the numbers of a list in as many calls as they need. What was taken over before is not taken over again, so each may be repeated.
 *
 * @param isDryRun the same calls and the same failures, but nothing is written
 * @param send sends these fields to /import, and gives the answer
 */
export async function sendPacks(
  runs: readonly ImportRun[],
  isDryRun: boolean,
  send: (fields: object, pack: readonly ImportRun[]) => Promise<unknown>,
): Promise<Counts> {
  const done = { takenOver: 0, repeated: 0, missing: new Map<string, number>() };
  // What is only rehearsed is not there for the next call, which follows it.
  let behind: readonly string[] = [];
  for (let from = 0; from < runs.length; from += RUNS_PER_CALL) {
    const pack = runs.slice(from, from + RUNS_PER_CALL);
    const answer = await send({ numbers: pack.map(numberOf), ...(isDryRun ? { dry_run: true, behind } : {}) }, pack);
    done.takenOver += Number(property(answer, "taken_over"));
    done.repeated += Number(property(answer, "repeated"));
    for (const series of list(answer, "series")) {
      const key = `${property(series, "period")}/${property(series, "scope_key")}`;
      done.missing.set(key, (done.missing.get(key) ?? 0) + Number(property(series, "missing")));
    }
    behind = [String(property(list(answer, "series").at(-1), "last_full_number"))];
  }
  return done;
}

/** Voiding a number again changes nothing. @param send sends these fields to /void */
export async function sendVoids(
  fullNumbers: readonly string[],
  send: (fields: object) => Promise<unknown>,
): Promise<void> {
  for (let from = 0; from < fullNumbers.length; from += VOIDS_AT_ONCE) {
    await Promise.all(fullNumbers.slice(from, from + VOIDS_AT_ONCE).map((text) => send({ full_number: text })));
  }
}

function numberOf({ fullNumber, count, documentRef, documentDate }: ImportRun): object {
  return {
    full_number: fullNumber,
    ...(count === 1 ? {} : { count }),
    ...(documentRef === "" ? {} : { document_ref: documentRef }),
    ...(documentDate === "" ? {} : { document_date: documentDate }),
  };
}
