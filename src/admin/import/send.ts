import { withLastNumbers } from "../../client/rest/last-numbers.js";
import { segment } from "../../client/rest/path-segment.js";
import type { Reader } from "../audit-reader.js";
import { CommandFailure, errorCode, FORBIDDEN, unless } from "../errors.js";
import { exitCode } from "../exit-code.js";
import type { Body } from "../responses.js";
import { findCorrections } from "./issued-numbers.js";
import type { ImportPlan, ImportRun } from "./plan.js";
import type { JoinedList } from "./read-files.js";
import type { Finding } from "./reconcile.js";
import type { Target } from "./target.js";

/** The limit of POST /import. */
const RUNS_PER_CALL = 1000;
const CALLS_AT_ONCE = 6;

export interface Counts {
  readonly imported: number;
  readonly repeated: number;
  /** How many numbers were skipped, by "period/scope key". */
  readonly missing: ReadonlyMap<string, number>;
  /** The listed documents that drew a number while the import was unfinished. */
  readonly drawnMeanwhile: NonNullable<Body<"takeNumbersOver">["drawn_meanwhile"]>;
}

/**
 * Posts the fields, with the import's reason, and returns the response. Every call is safe to repeat.
 * @param path below /api/v1, with a leading slash
 * @param batch the numbers that the call imports
 */
export type Post = (path: string, fields: object, batch?: readonly ImportRun[]) => Promise<unknown>;

/**
 * Rejects a list that would fail halfway, before anything is written.
 * @returns what the import would do; `counts` is undefined without an operator's key
 */
export async function dryRunImport(client: Reader, target: Target, list: JoinedList, plan: ImportPlan, post: Post) {
  const { prefix } = target.config;
  // The numbers of a plan take far more memory than its runs, and there may be thousands of plans.
  const { runs, voids } = plan;
  // One call notes its own ends. If one can't name them all, the latest series go first.
  const ends =
    runs.length > RUNS_PER_CALL ? plan.series.flatMap(({ numbers }) => numbers.at(-1)?.fullNumber ?? []) : [];
  ends.reverse();
  const counts = await unless(FORBIDDEN, sendRuns(prefix, runs, { isDryRun: true, ends: [] }, post));
  const corrections = counts?.repeated ? await findCorrections(client, target, list, plan) : [];
  const write = async (send: Post): Promise<Counts> => {
    const written = await sendRuns(prefix, runs, { isDryRun: false, ends }, send);
    await inGroups(voids, (fullNumber) => send("/void", { prefix, full_number: fullNumber }));
    await sendCorrections(prefix, corrections, send);
    // A call that was retried after a lost response finds its own numbers.
    const repeated = Math.min(written.repeated, counts?.repeated ?? written.repeated);
    return { ...written, imported: written.imported + written.repeated - repeated, repeated };
  };
  return { counts, corrections, write };
}

/**
 * Imports numbers in as many calls as they need.
 * @param isDryRun makes the same calls and gets the same errors, but writes nothing
 * @param ends the last number of each series, which draws skip past until the import has finished
 */
async function sendRuns(
  prefix: string,
  runs: readonly ImportRun[],
  { isDryRun, ends }: { readonly isDryRun: boolean; readonly ends: readonly string[] },
  post: Post,
): Promise<Counts> {
  const done = { imported: 0, repeated: 0, missing: new Map<string, number>() };
  const drawnMeanwhile: Counts["drawnMeanwhile"] = [];
  // A dry run leaves nothing behind, so each call is told where the previous one ended.
  let behind: readonly string[] = [];
  for (let from = 0; from < runs.length; from += RUNS_PER_CALL) {
    const batch = runs.slice(from, from + RUNS_PER_CALL);
    const fields = { numbers: batch.map(toJson), ...(isDryRun ? { dry_run: true, behind } : {}) };
    const send = (more: object) => post(`/import/${segment(prefix)}`, { ...fields, ...more }, batch);
    const response = (await withLastNumbers(ends.slice(from, from + RUNS_PER_CALL), send)) as Body<"takeNumbersOver">;
    drawnMeanwhile.push(...(response.drawn_meanwhile ?? []));
    done.imported += response.taken_over;
    done.repeated += response.repeated;
    for (const series of response.series) {
      const key = `${series.period}/${series.scope_key}`;
      done.missing.set(key, (done.missing.get(key) ?? 0) + series.missing);
    }
    behind = response.series.slice(-1).map((series) => series.last_full_number);
  }
  return { ...done, drawnMeanwhile };
}

function toJson({ fullNumber, count, documentRef, documentDate }: ImportRun): object {
  return {
    full_number: fullNumber,
    ...(count === 1 ? {} : { count }),
    ...(documentRef === "" ? {} : { document_ref: documentRef }),
    ...(documentDate === "" ? {} : { document_date: documentDate }),
  };
}

/**
 * Gives each number the list's date. A rejected correction, as in a closed period, doesn't stop the others.
 * @throws CommandFailure if any was rejected
 */
async function sendCorrections(prefix: string, corrections: readonly Finding[], post: Post): Promise<void> {
  const rejected: string[] = [];
  await inGroups(corrections, async ({ firstFullNumber, listedDates: [date] }) => {
    try {
      await post(`/dates/${segment(prefix)}`, { full_number: firstFullNumber, document_date: date });
    } catch (error) {
      if (errorCode(error) !== "CONFLICT") throw error;
      rejected.push(`${firstFullNumber}: ${(error as Error).message}`);
    }
  });
  if (rejected.length === 0) return;
  const message = `the numbers are imported, but ${rejected.length} of ${corrections.length} dates couldn't be corrected`;
  throw new CommandFailure(exitCode.conflict, `${message}. ${rejected[0]}`);
}

async function inGroups<Item>(items: readonly Item[], send: (item: Item) => Promise<unknown>): Promise<void> {
  for (let from = 0; from < items.length; from += CALLS_AT_ONCE) {
    await Promise.all(items.slice(from, from + CALLS_AT_ONCE).map(send));
  }
}
