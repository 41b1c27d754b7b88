import { errorText } from "../../../lib/thrown.js";
import type { Api } from "../../api-calls/calls.js";
import { CommandFailure, errorCode, FORBIDDEN, unless } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import type { Body, Request } from "../../api-calls/responses.js";
import type { PlacedNumber } from "../match-numbers.js";
import type { ListRows } from "../number-lists/number-list.js";
import type { Finding } from "../reconciling/findings.js";
import type { MonthExport } from "../reconciling/period-numbers.js";
import type { Target } from "../target.js";
import { readUnfinished, type UnfinishedImport } from "../unfinished.js";
import { findCorrections } from "./corrections.js";
import { findLostIds } from "./lost-ids.js";
import type { ImportPlan, ImportRun } from "./plan.js";

/** The limit of POST /import. */
const RUNS_PER_CALL = 1000;
const CALLS_AT_ONCE = 6;

export interface Counts {
  readonly imported: number;
  readonly repeated: number;
  /** The calls that had repeated numbers, counted from 0. */
  readonly repeatingCalls: ReadonlySet<number>;
  /** How many numbers were skipped, by "period/scope key". */
  readonly missing: ReadonlyMap<string, number>;
  /** The listed documents that drew a number while the import was unfinished, or after a restore. */
  readonly drawnMeanwhile: NonNullable<Body<"takeNumbersOver">["drawn_meanwhile"]>;
}

/** One call of an import. */
export interface Step {
  readonly kind: "dryRun" | "import" | "void" | "correction";
  /** The numbers that it imports. */
  readonly batch?: readonly ImportRun[];
}

export interface Sender {
  readonly client: Api;
  /** Lets the dry run of one month's list read that month, instead of the whole audit trail. */
  readonly exportMonth?: MonthExport;
  readonly author: Pick<Request<"void">, "reason" | "client_id" | "generated_by">;
  /** Wraps each call, to show progress or to explain a failure. */
  readonly watch: <Result>(call: Promise<Result>, step: Step) => Promise<Result>;
}

/** Lets the client retry a call. That is safe, because repeating an import's call changes nothing. */
const REPEATABLE = { repeatability: "idempotent" } as const;
const READ = { repeatability: "read" } as const;

/**
 * Rejects a list that would fail halfway, before anything is written.
 * @returns what the import would do, and which earlier imports it leaves unfinished; `counts` is undefined without an operator's key
 */
export async function dryRunImport(target: Target, list: ListRows, plan: ImportPlan, checker: Sender) {
  const { prefix } = target.config;
  const { counts, runs, lostIds } = await checkRuns(target, plan, checker);
  // `write` must not capture `plan`. Its numbers take far more memory than its runs, and an import for thousands of
  // tenants keeps every `write` until all dry runs are done.
  const { voids } = plan;
  // An import that takes several calls announces the last number of each series, so that a draw in between skips past
  // it. A single call needs no announcement. Each call can announce only RUNS_PER_CALL series, so the latest periods,
  // where a draw is most likely, go first.
  const ends =
    runs.length > RUNS_PER_CALL ? plan.series.flatMap(({ numbers }) => numbers.at(-1)?.fullNumber ?? []) : [];
  ends.reverse();
  const corrections = counts?.repeated
    ? await findCorrections(checker, target, list, numbersOfCalls(plan, counts.repeatingCalls), counts.repeated)
    : [];
  const write = async (sender: Sender): Promise<Counts> => {
    const written = await sendRuns(prefix, runs, { isDryRun: false, ends }, sender);
    await sendVoids(prefix, voids, sender);
    await sendCorrections(prefix, corrections, sender);
    // If a response was lost, the retry reports the numbers that it just imported as `repeated`. The dry run has the
    // true count.
    const repeated = Math.min(written.repeated, counts?.repeated ?? written.repeated);
    return { ...written, imported: written.imported + written.repeated - repeated, repeated };
  };
  const unfinished = endsBeyond(plan, await readUnfinished(checker.client, { prefix }));
  return { counts, corrections, unfinished, lostIds, write };
}

/** The numbers that these calls send. The plan's runs have its numbers in the same order as its series. */
function numbersOfCalls({ series, runs }: ImportPlan, calls: ReadonlySet<number>): readonly PlacedNumber[] {
  const numbers = series.flatMap((group) => group.numbers);
  let end = 0;
  return runs.flatMap(({ count }, index) => {
    end += count;
    return calls.has(Math.floor(index / RUNS_PER_CALL)) ? numbers.slice(end - count, end) : [];
  });
}

/** Dry-runs the list. If that fails, the rows that were imported without their exact ids are tried without ids. */
async function checkRuns(target: Target, plan: ImportPlan, checker: Sender) {
  const check = (runs: readonly ImportRun[]) =>
    unless(FORBIDDEN, sendRuns(target.config.prefix, runs, { isDryRun: true, ends: [] }, checker));
  try {
    return { counts: await check(plan.runs), runs: plan.runs, lostIds: [] };
  } catch (error) {
    const isConflict =
      error instanceof CommandFailure ? error.exitCode === exitCode.conflict : errorCode(error) === "CONFLICT";
    const lostIds = isConflict ? await findLostIds(checker.client, target.formats[0], plan) : [];
    if (lostIds.length === 0) throw error;
    const numbers = new Set(lostIds.map(({ fullNumber }) => fullNumber));
    const runs = plan.runs.map((run) => (numbers.has(run.fullNumber) ? { ...run, documentRef: "" } : run));
    return { counts: await check(runs), runs, lostIds };
  }
}

/** The unfinished imports that this list won't complete, because their last number is beyond the list's. */
function endsBeyond({ series }: ImportPlan, ends: readonly UnfinishedImport[]): readonly UnfinishedImport[] {
  const reached = new Map(
    series.map(({ period, scopeKey, numbers }) => [`${period}/${scopeKey}`, numbers.at(-1)?.counter]),
  );
  return ends.filter((end) => end.last_counter > (reached.get(`${end.period}/${end.scope_key}`) ?? -1));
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
  { client, author, watch }: Sender,
): Promise<Counts> {
  const done = { imported: 0, repeated: 0, repeatingCalls: new Set<number>(), missing: new Map<string, number>() };
  const drawnMeanwhile: Counts["drawnMeanwhile"] = [];
  // A dry run stores nothing, so each call passes the previous call's last number as `behind`. Otherwise the node would
  // count the earlier batches as skipped.
  let behind: readonly string[] = [];
  for (let from = 0; from < runs.length; from += RUNS_PER_CALL) {
    const batch = runs.slice(from, from + RUNS_PER_CALL);
    const last = from < ends.length ? ends.slice(from, from + RUNS_PER_CALL) : undefined;
    const fields = { numbers: batch.map(toJson), ...(isDryRun && { dry_run: true, behind }), last_numbers: last };
    const call = client.call("takeNumbersOver", { prefix, ...fields, ...author }, isDryRun ? READ : REPEATABLE);
    const response = await watch(call, { kind: isDryRun ? "dryRun" : "import", batch });
    drawnMeanwhile.push(...(response.drawn_meanwhile ?? []));
    done.imported += response.taken_over;
    done.repeated += response.repeated;
    if (response.repeated > 0) done.repeatingCalls.add(from / RUNS_PER_CALL);
    for (const series of response.series) {
      const key = `${series.period}/${series.scope_key}`;
      done.missing.set(key, (done.missing.get(key) ?? 0) + series.missing);
    }
    behind = response.series.slice(-1).map((series) => series.last_full_number);
  }
  return { ...done, drawnMeanwhile };
}

function toJson({
  fullNumber,
  count,
  documentRef,
  documentDate,
}: ImportRun): Request<"takeNumbersOver">["numbers"][number] {
  return {
    full_number: fullNumber,
    ...(count === 1 ? {} : { count }),
    ...(documentRef === "" ? {} : { document_ref: documentRef }),
    ...(documentDate === "" ? {} : { document_date: documentDate }),
  };
}

export function sendVoids(prefix: string, fullNumbers: readonly string[], { client, author, watch }: Sender) {
  return inGroups(fullNumbers, (fullNumber) =>
    watch(client.call("void", { prefix, full_number: fullNumber, ...author }, REPEATABLE), { kind: "void" }),
  );
}

export type DateChange = Pick<Finding, "firstFullNumber" | "listedDates">;

/**
 * Gives each number the list's date. A rejected correction, as in a closed period, doesn't stop the others.
 * @throws CommandFailure if any was rejected
 */
export async function sendCorrections(
  prefix: string,
  corrections: readonly DateChange[],
  sender: Sender,
): Promise<void> {
  const rejected: string[] = [];
  await inGroups(corrections, async ({ firstFullNumber, listedDates: [date = ""] }) => {
    try {
      const request = { prefix, full_number: firstFullNumber, document_date: date, ...sender.author };
      await sender.watch(sender.client.call("correctDate", request, REPEATABLE), { kind: "correction" });
    } catch (error) {
      if (errorCode(error) !== "CONFLICT") throw error;
      rejected.push(`${firstFullNumber}: ${errorText(error)}`);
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
