import { InvalidArgumentError } from "@commander-js/extra-typings";
import { ANY, isPrefix, selects, sortKey } from "../../../sequence/public/names.js";
import type { Api } from "../../api-calls/calls.js";
import { CommandFailure, FORBIDDEN, unless } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { collect, items } from "../../api-calls/pages.js";
import { ApplicationLists } from "../../lists/restoring/application-lists.js";
import { isSelected, type ListedDefinition, possibleRestarts } from "../../lists/restoring/exceptions.js";
import { findRestore } from "../../lists/restoring/open-months.js";
import { noteRejection, type Repair, repair } from "../../lists/restoring/repairs.js";
import { agrees, PART_ROWS, type Review, reviewSequence } from "../../lists/restoring/review.js";
import { shareReads } from "../../lists/restoring/shared-reads.js";
import { Spool } from "../../lists/restoring/spool.js";
import { encodingHint } from "../../lists/spreadsheet/encoding.js";
import { addServerOptions, connect } from "../base/connection.js";
import { dayOrTime, noteZone, withDates } from "../base/dates.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { isInteractive, requireYes } from "../base/prompt.js";
import { REPEATABLE_WRITE } from "../effects.js";
import { PARTLY_DONE, WRITE_CODES } from "../exit-codes.js";
import { Progress } from "../output/progress.js";
import {
  describeRepairs,
  describeResumptions,
  describeUnchecked,
  ENDED_MEANWHILE,
  RestoreReport,
  whyUnfinished,
} from "./finish-restore-report.js";
import {
  isComplete,
  planResumptions,
  type Resumption,
  readSequencePauses,
  requireMatches,
  resume,
  type SequencePauses,
  stillAgreeing,
} from "./finish-restore-resume.js";
import {
  addTextOptions,
  connectForList,
  displayName,
  IMPORT_DEADLINE_MS,
  monthExport,
  withFileName,
} from "./list-options.js";
import { TENANTS_AT_ONCE } from "./tenant-lists.js";

function declareFinishRestore() {
  const command = defineCommand("finish-restore", {
    effect: REPEATABLE_WRITE,
    exitCodes: {
      ...WRITE_CODES,
      0: "the lists agree with Folio; in a dry run after a restore, they would after the import",
      2: "invalid command, value or list, or not confirmed",
      4: "the lists differ from Folio, so some sequences stay paused; or nothing is paused",
      6: PARTLY_DONE,
    },
  })
    .description(
      "after a restore or recovery, compare your applications' lists with Folio, import what was lost, and resume the paused sequences (administrators)",
    )
    .argument("<files...>", "each application's complete list, as folio table list writes it")
    .option("-y, --yes", "don't ask for confirmation; required in scripts")
    .option(
      "--except <sequences>",
      "sequences whose numbers need not all be in a list, such as TEST,'acme:*'; their rows are still imported",
      addPatterns,
    )
    .option(
      "--complete <sequences>",
      "sequences that continue right after their last listed number, such as INV,'*:CN'; you vouch that the lists have every number that anyone has seen",
      addPatterns,
    )
    .option("--keep-paused", "resume no sequence, because a close or a format must still be redone")
    .option("--dry-run", "only compare; changes nothing, and also runs on a cluster that wasn't restored")
    .option(
      "--as-of <time>",
      "with --dry-run, when the export began, such as 2026-12-01T08:00:00Z; later numbers need not be in the lists",
      dayOrTime,
    )
    .option("--client-id <text>", "the client id to record in the audit trail");
  return addServerOptions(addTextOptions(command), [
    "folio finish-restore billing.csv shop.csv",
    "folio finish-restore billing.csv --complete INV,'*:CN'",
    "folio finish-restore billing.csv --except TEST,'acme:*' --yes",
    "folio finish-restore billing.csv --dry-run --as-of 2026-12-01T08:00:00Z",
  ]);
}

type FinishOptions = OptionsOf<typeof declareFinishRestore>;

export function finishRestoreCommand() {
  return declareFinishRestore().action(finishRestore);
}

function addPatterns(text: string, before: readonly string[] = []): readonly string[] {
  const patterns = text.split(",").map((pattern) => pattern.trim());
  const standsAlone = (pattern: string) => pattern.split(":").map((half) => (half === ANY ? "A" : half));
  if (patterns.every((pattern) => isPrefix(standsAlone(pattern).join(":")))) return [...before, ...patterns];
  throw new InvalidArgumentError("expected sequences or patterns, separated by commas, such as TEST,'acme:*'");
}

const NOT_PAUSED =
  "there is nothing to finish, because this cluster isn't paused: it wasn't restored with a safety distance, or its pause has ended. Nothing was changed. Check --server, or pass --dry-run to only compare the lists";

const SKIPPED_ALREADY =
  "nothing was changed: --complete can't close a gap, because an earlier version restored this cluster, and has skipped the safety distance already. Run this without --complete";

/** The repairs removed a difference of the preview, so the question didn't include that sequence. */
const NOT_ASKED = "the lists agree now, but you only confirmed the changes: run this again to end the pause";

async function finishRestore(paths: readonly string[], options: FinishOptions): Promise<void> {
  const { dryRun, asOf, except = [] } = options;
  if (asOf !== undefined && !dryRun)
    throw new CommandFailure(exitCode.usage, "--as-of needs --dry-run: a restore must be finished with current lists");
  noteZone(asOf);
  const client = connectForList(options, IMPORT_DEADLINE_MS);
  // Only administrators may read this, so a weaker key fails before any work is done. A dry run takes any key.
  const pending = await unless(dryRun ? FORBIDDEN : [], client.call("getSkipping", {}));
  const isPaused = pending?.skipping ?? (await client.call("getCluster", {})).skipping !== undefined;
  if (!isPaused && !dryRun) throw new CommandFailure(exitCode.conflict, NOT_PAUSED);
  const known = (await collect(items(client, "listSequences", { with_status: except.length > 0 }))).entries;
  const pauses = isPaused ? await readSequencePauses(client) : undefined;
  if (isPaused && pauses === undefined && options.complete !== undefined)
    throw new CommandFailure(exitCode.usage, SKIPPED_ALREADY);
  const [lists, report] = [new ApplicationLists(options), new RestoreReport(options.output)];
  const resumed = new Set(known.map(({ prefix }) => prefix).filter((prefix) => pauses?.gaps.has(prefix) === false));
  const job = { client, options, isPaused, pauses, resumed, lists, spools: [], report };
  try {
    await readLists(job, paths);
    const reviews = await reviewAll(job, choosePrefixes(job, known), known);
    report.preview(reviews, isPaused ? pending : undefined, [...resumed]);
    if (except.length > 0) {
      const paused = known.filter(({ prefix }) => !resumed.has(prefix));
      report.except(countUnchecked(paused, reviews), isPaused ? possibleRestarts(except, known) : []);
    }
    const planned = pauses === undefined || options.keepPaused ? [] : planResumptions(pauses, reviews, options);
    report.plan(planned);
    await (dryRun ? endDryRun(job, reviews) : finish(job, reviews, planned));
  } finally {
    for (const spool of [lists, ...job.spools]) spool.close();
  }
}

async function readLists({ lists, report }: Job, paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    const name = displayName(path);
    const { count, waiting, assumedEncoding } = await withFileName(path, () => lists.add(path, name));
    report.note(`${name}: ${describeRows(count, waiting)}`);
    if (assumedEncoding !== undefined) report.note(`${name}: ${encodingHint(assumedEncoding)}`);
  }
}

function describeRows(numbered: number, waiting: number): string {
  return `${numbered} ${numbered === 1 ? "row" : "rows"}${waiting === 0 ? "" : `, and ${waiting} waiting`}`;
}

interface Job {
  readonly client: Api;
  readonly options: FinishOptions;
  readonly isPaused: boolean;
  /** undefined if no sequence can resume on its own. */
  readonly pauses: SequencePauses | undefined;
  /** The sequences that had resumed before this run. */
  readonly resumed: ReadonlySet<string>;
  readonly lists: ApplicationLists;
  readonly spools: Spool<Repair>[];
  readonly report: RestoreReport;
}

/** Every sequence that has rows, or whose numbers must be in a list. */
function choosePrefixes(
  { options, pauses, resumed, lists, report }: Job,
  known: readonly ListedDefinition[],
): readonly string[] {
  const { except = [] } = options;
  const prefixes = new Set([...known.map(({ prefix }) => prefix), ...(pauses?.gaps.keys() ?? []), ...lists.prefixes]);
  const all = [...prefixes].sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1));
  for (const pattern of except) {
    if (!all.some((prefix) => selects(pattern, prefix)))
      report.note(`Warning: --except ${pattern} matches no sequence.`);
  }
  requireMatches(options, all);
  return all.filter((prefix) => lists.countOf(prefix) > 0 || !(isSelected(except, prefix) || resumed.has(prefix)));
}

/** An excepted sequence without rows isn't read at all, so every number that it has issued counts. */
function countUnchecked(known: readonly ListedDefinition[], reviews: readonly Review[]): number {
  const reviewed = new Map(reviews.map(({ prefix, unchecked }) => [prefix, unchecked]));
  return known.reduce((sum, { prefix, status }) => sum + (reviewed.get(prefix) ?? status?.total_generated ?? 0), 0);
}

/** @param known definitions that were just read */
async function reviewAll(
  { client, options, isPaused, pauses, resumed, lists, spools }: Job,
  prefixes: readonly string[],
  known: readonly ListedDefinition[] = [],
): Promise<Review[]> {
  const spool = new Spool<Repair>();
  spools.push(spool);
  const numbersTotal = prefixes.reduce((sum, one) => sum + lists.countOf(one), 0);
  // It starts with the first number, or the wait for that would give an absurd estimate.
  let progress: Progress | undefined;
  const onRead = (count: number) => {
    if (count > 0) progress ??= new Progress({ title: "comparing", numbersTotal });
    progress?.numbers(count);
  };
  const downloader = connect(options, IMPORT_DEADLINE_MS);
  const restoreId = isPaused ? await findRestore(client) : undefined;
  const reader = await shareReads(client, known);
  const reviews = new Map<string, Review>();
  const review = async (prefix: string) => {
    const { to: asOf } = await withDates(prefix, { ...options, ...(options.asOf && { to: options.asOf }) });
    const exportMonth = monthExport(downloader, prefix);
    const settings = {
      exportMonth,
      lists,
      spool,
      isPaused,
      restoreId,
      asOf,
      onRead,
      isExcepted: isSelected(options.except ?? [], prefix),
      hasResumed: resumed.has(prefix),
      isComplete: pauses !== undefined && !resumed.has(prefix) && isComplete(options, prefix),
      gap: Math.max(pauses?.distance ?? 0, pauses?.gaps.get(prefix) ?? 0),
      partRows: PART_ROWS,
    };
    reviews.set(prefix, await reviewSequence(reader, prefix, settings));
    if (lists.countOf(prefix) <= PART_ROWS) onRead(lists.countOf(prefix));
  };
  await eachSequence(prefixes, (prefix) => lists.countOf(prefix), review);
  progress?.done({ isResult: false });
  return prefixes.flatMap((prefix) => reviews.get(prefix) ?? []);
}

/** Works on several small sequences at once, and on large ones alone, so that the memory stays bounded. */
async function eachSequence<Item>(
  all: readonly Item[],
  rowsOf: (item: Item) => number,
  work: (item: Item) => Promise<void>,
) {
  const isSmall = (item: Item) => rowsOf(item) <= PART_ROWS / TENANTS_AT_ONCE;
  const waiting = all.filter(isSmall).reverse();
  const workOff = async () => {
    for (let item = waiting.pop(); item !== undefined; item = waiting.pop()) {
      await work(item).catch((error: unknown) => {
        waiting.length = 0;
        throw error;
      });
    }
  };
  const results = await Promise.allSettled(Array.from({ length: TENANTS_AT_ONCE }, workOff));
  for (const result of results) if (result.status === "rejected") throw result.reason;
  for (const item of all) if (!isSmall(item)) await work(item);
}

/** Another run may have ended the pause since this one began. */
async function hasEndedMeanwhile({ client, isPaused }: Job): Promise<boolean> {
  if (!isPaused) return false;
  // Unlike a node's status, this is never out of date. Only a dry run may have a key that can't read it.
  const current = await unless(FORBIDDEN, client.call("getSkipping", {}));
  return !(current?.skipping ?? (await client.call("getCluster", {})).skipping !== undefined);
}

async function differenceFailure(job: Job, reviews: readonly Review[]): Promise<CommandFailure> {
  const hasEnded = await hasEndedMeanwhile(job);
  const why = whyUnfinished(reviews, { isPaused: job.isPaused && !hasEnded, resumesAlone: job.pauses !== undefined });
  return new CommandFailure(exitCode.conflict, hasEnded ? `${why} ${ENDED_MEANWHILE}` : why);
}

async function endDryRun(job: Job, reviews: readonly Review[]): Promise<void> {
  const { report, isPaused } = job;
  const repairs = describeRepairs(reviews);
  const differs = reviews.some(({ differences }) => !differences.isEmpty);
  // A cluster that wasn't restored has lost nothing, so whatever a restore would write is a fault of the lists.
  const isWrong = !isPaused && repairs !== "";
  const agreed = repairs === "" ? report.agreement : `Without --dry-run, this would ${repairs}.`;
  report.end({
    verdict: `Nothing was changed.${differs || isWrong ? "" : ` ${agreed}`}`,
  });
  if (isWrong) {
    const problem = `the lists differ from Folio. After a restore, they would ${repairs}`;
    throw new CommandFailure(exitCode.conflict, `${problem}. Check the query, and pass --as-of if clients are drawing`);
  }
  if (differs) throw await differenceFailure(job, reviews);
}

async function finish(job: Job, planned: readonly Review[], resumptions: readonly Resumption[]): Promise<void> {
  const { client, options, pauses, report } = job;
  const repairs = describeRepairs(planned);
  const mayEnd = !options.keepPaused && planned.every(({ differences }) => differences.isEmpty);
  const ending = describeResumptions(resumptions) || (mayEnd && "end the pause");
  await confirm(job, [repairs, ending].filter(Boolean).join(", and then "));
  const reviews = repairs === "" ? planned : await repairAll(job, planned);
  // --yes also covers the sequences that only agree since the repairs.
  const mayAdd = options.yes && pauses !== undefined && !options.keepPaused;
  const rejections = await resumeAll(
    job,
    stillAgreeing(mayAdd ? planResumptions(pauses, reviews, options) : resumptions, reviews),
  );
  if (!reviews.every(agrees) || rejections.length > 0) {
    report.end({});
    throw rejections.length > 0
      ? new CommandFailure(exitCode.conflict, rejections.join(". "))
      : await differenceFailure(job, reviews);
  }
  if (!mayEnd && (await hasEndedMeanwhile(job)))
    return report.end({ verdict: `${report.agreement} ${ENDED_MEANWHILE}` });
  if (options.keepPaused) {
    const next = "The pause goes on: run this again without --keep-paused to end it.";
    return report.end({ verdict: `${report.agreement} ${next}` });
  }
  if (!options.yes && !mayEnd) {
    report.end({});
    throw new CommandFailure(exitCode.conflict, NOT_ASKED);
  }
  const request = { reason: auditReason(job), client_id: options.clientId };
  await client.call("endSkipping", request, { repeatability: "idempotent" });
  report.end({ hasEnded: true, verdict: `${report.agreement} The pause has ended.` });
}

async function confirm({ options, report }: Job, steps: string): Promise<void> {
  if (options.yes || steps === "") return;
  report.beforeQuestion();
  if (!isInteractive()) throw new CommandFailure(exitCode.usage, `nothing was changed: pass --yes to ${steps}`);
  await requireYes(`${steps[0]?.toUpperCase()}${steps.slice(1)}?`, "nothing was changed");
}

/** One sequence that the cluster rejects doesn't keep the others paused. @returns the rejections */
async function resumeAll({ client, options, report }: Job, ready: readonly Resumption[]): Promise<readonly string[]> {
  const rejections: string[] = [];
  const outcomes = new Map<string, Resumption | undefined>();
  const resumeOne = async (one: Resumption) => outcomes.set(one.prefix, await resume(client, one, options));
  await eachSequence(
    ready,
    () => 0,
    (one) => noteRejection(rejections, () => resumeOne(one), `${one.prefix} stays paused: `),
  );
  const prefixes = ready.map(({ prefix }) => prefix).filter((prefix) => outcomes.has(prefix));
  report.resumed(
    prefixes.flatMap((prefix) => outcomes.get(prefix) ?? []),
    prefixes.filter((prefix) => outcomes.get(prefix) === undefined),
  );
  return rejections;
}

/** Keeps the reason within the API's limit, however many sequences are excepted. */
const EXCEPTED_CHARACTERS_MAX = 400;

function auditReason({ options: { except }, report }: Job): string {
  if (except === undefined) return "all lists agree";
  const all = except.join(",");
  const named = all.length > EXCEPTED_CHARACTERS_MAX ? `${all.slice(0, EXCEPTED_CHARACTERS_MAX)}…` : all;
  return `the listed numbers agree; ${describeUnchecked(report.unchecked)}, because of --except ${named}`;
}

/** Makes the repairs, and then compares their sequences again. @returns the state of all sequences afterwards */
async function repairAll(job: Job, planned: readonly Review[]): Promise<readonly Review[]> {
  const { client, options, report } = job;
  const author = { reason: "lost in the restore", client_id: options.clientId };
  const changed = planned.filter(({ repairs }) => !repairs.isEmpty);
  const remarks = new Map<string, Awaited<ReturnType<typeof repair>>>();
  await eachSequence(
    changed,
    ({ rows }) => rows,
    async ({ prefix, sequence }) => {
      if (sequence !== undefined) remarks.set(prefix, await repair(client, sequence, author));
    },
  );
  const checked = await reviewAll(
    job,
    changed.map(({ prefix }) => prefix),
  );
  for (const { prefix, differences, warnings } of checked) {
    const { problems = [], warnings: more = [] } = remarks.get(prefix) ?? {};
    differences.problems.push(...problems.filter((problem) => !differences.problems.includes(problem)));
    warnings.push(...more);
  }
  report.result(checked);
  const byPrefix = new Map(checked.map((review) => [review.prefix, review]));
  return planned.map((review) => byPrefix.get(review.prefix) ?? review);
}
