// Compares one sequence with the applications' lists, and sorts what differs into repairs and other differences.

import { whyIncomplete } from "../../../lib/restore-rule.js";
import { dateFits } from "../../../sequence/public/formats.js";
import type { Api } from "../../api-calls/calls.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { PAGE } from "../../api-calls/pages.js";
import { continuationAdvice } from "../deleted.js";
import { createPlacer, isMismatch } from "../match-numbers.js";
import type { Finding } from "../reconciling/findings.js";
import { openTrail } from "../reconciling/trail.js";
import { checkNewSequence, checkShared, creationLines, readTarget } from "../target.js";
import { readUnfinished, unfinishedLines } from "../unfinished.js";
import { type ListRow, toListedNumber } from "./application-lists.js";
import type { ComparedPart } from "./compare-in-parts.js";
import { type CompareOptions, compareSequence } from "./compare-sequence.js";
import { Differences } from "./differences.js";
import { findJumps } from "./jumps.js";
import { closedForGoodTest } from "./open-months.js";
import { checkImports, noteRejection, type Repair, type Repaired, Repairs } from "./repairs.js";
import type { Spool } from "./spool.js";

/** The `partRows` of the command. */
export const PART_ROWS = 100_000;

export interface ReviewOptions extends CompareOptions {
  readonly spool: Spool<Repair>;
  readonly isPaused: boolean;
  /** The lists need not have all of this sequence's numbers. */
  readonly isExcepted: boolean;
  /** The sequence has resumed, so it may have drawn and changed since the lists were exported. */
  readonly hasResumed?: boolean;
  /** The operator vouches that they have all, so that the sequence will skip nothing. */
  readonly isComplete?: boolean;
  /** How many numbers each counter will skip otherwise. */
  readonly gap?: number;
}

export interface Review {
  readonly prefix: string;
  readonly hasResumed: boolean;
  /** How many rows the lists have for the sequence. */
  readonly rows: number;
  /** How many of them weren't compared, because their period is closed for good. */
  closedRows: number;
  /** How many numbers of an excepted sequence are in no list. */
  unchecked: number;
  /** How many numbers were drawn for rows that the lists have as waiting. */
  awaited: number;
  repairs: Repairs;
  readonly differences: Differences;
  /** The differences that can't make a number repeat, and keep nothing paused: wrong dates, and voids that came too late. */
  readonly harmless: Differences;
  readonly warnings: string[];
  /** Absent if the sequence couldn't be compared, or must not be repaired. */
  sequence?: Repaired;
}

/** Changes nothing. A problem of this sequence alone becomes one of its differences. */
export async function reviewSequence(client: Api, prefix: string, options: ReviewOptions): Promise<Review> {
  const review: Review = {
    prefix,
    hasResumed: options.hasResumed === true,
    rows: options.lists.countOf(prefix),
    closedRows: 0,
    unchecked: 0,
    awaited: 0,
    repairs: new Repairs(prefix, options.spool, options.partRows),
    differences: new Differences(),
    harmless: new Differences(),
    warnings: [],
  };
  const { repairs, differences, warnings } = review;
  const unlistedMax = options.isComplete ? 0 : (options.gap ?? 0);
  await noteRejection(differences.problems, async () => {
    const { wholeTrail, ...sequence } = await openSequence(client, repairs, options);
    const { config } = sequence.target;
    const sort = sorter(sequence, review, options.isExcepted);
    const { closedRows, parts } = await compareSequence(
      client,
      sequence,
      { ...options, wholeTrail },
      () => review.awaited++,
    );
    review.closedRows = closedRows;
    for await (const part of parts) sort(part);
    if (repairs.counts.import > 0) warnings.push(...creationLines(config), ...(await checkShared(client, config)));
    // A cluster that wasn't restored rejects imports for reasons that wouldn't apply after a restore.
    if (options.isPaused) await checkImports(client, sequence, { problems: differences.problems, warnings });
    // This call can't be saved: an import from before 0.12.0 may be in neither the trail nor the whole cluster's list.
    const unfinished = config.version === 0 ? [] : await readUnfinished(client, { prefix });
    if (repairs.counts.import === 0) warnings.push(...unfinishedLines(unfinished.filter(({ skipped }) => !skipped)));
    if (options.isComplete) differences.problems.push(...(await checkComplete(client, repairs)));
    const jumps = options.isPaused ? await findJumps(client, sequence, unlistedMax) : [];
    differences.problems.push(...jumps);
    // A list with such a row may be the wrong one altogether, so its voids and dates aren't trusted either.
    if (jumps.length > 0) review.repairs = new Repairs(prefix, options.spool, options.partRows);
    else review.sequence = sequence;
  });
  return review;
}

/** Whether the sequence may resume. Repairs that are left after the second comparison were rejected. */
export function agrees({ differences, repairs: { counts } }: Review): boolean {
  return differences.isEmpty && counts.import + counts.void === 0;
}

/** @returns why the cluster wouldn't resume the sequence as complete, even after the imports */
async function checkComplete(client: Api, { prefix, newSeries }: Repairs): Promise<readonly string[]> {
  const known = await client.call("getIncompleteness", { prefix });
  const imported = new Map(newSeries.map(({ key, highest }) => [key, highest.counter]));
  const lacking = known.lacking.filter((one) => one.counter > (imported.get(`${one.period}/${one.scope_key}`) ?? -1));
  const why = whyIncomplete(prefix, { ...known, lacking });
  return why === undefined
    ? []
    : [`${why}. Leave it out of --complete${known.used_by_shop ? "" : ", or export again"}`];
}

/** Also opens the trail of a sequence with few rows, because that often shows that other calls would find nothing. */
async function openSequence(client: Api, repairs: Repairs, { lists, partRows }: CompareOptions) {
  const { prefix } = repairs;
  const target = await readTarget(client, prefix);
  const { config } = target;
  if (config.version !== 0) {
    const isSmall = lists.countOf(prefix) <= Math.min(partRows, PAGE);
    const wholeTrail = isSmall ? await openTrail(client, prefix, undefined) : undefined;
    const mayBeClosed = wholeTrail?.mayHave("periodClosed") !== false;
    const closings = mayBeClosed ? (await client.call("listClosings", { prefix })).closings : [];
    return { target, repairs, closings, wholeTrail };
  }
  if (config.was_deleted) {
    const problem = `it was deleted: remove its rows, or import them with folio import ${prefix}`;
    throw new CommandFailure(exitCode.conflict, `${problem}. ${await continuationAdvice(client, prefix)}`);
  }
  await checkNewSequence(client, config);
  return { target, repairs, closings: [], wholeTrail: undefined };
}

/** @returns a function that adds the repair for a finding, if there is one, and returns what will still differ */
function repairer({ target, closings, repairs }: Repaired): (finding: Finding, row: ListRow) => Finding | undefined {
  const [definition] = target.formats;
  const isClosed = closedForGoodTest(closings);
  const placer = createPlacer(definition, false);
  const place = (row: ListRow) => {
    const [, date] = row;
    const placed = placer(toListedNumber(row));
    const found = isMismatch(placed) ? undefined : placed[0];
    return { found, fits: found === undefined || date === "" || dateFits(definition, found, date) };
  };
  const misdated = (finding: Finding, [, date]: ListRow): Finding => ({
    ...finding,
    kind: "date",
    reason: `${date} is outside the number's period`,
  });
  const tryImport = (finding: Finding, row: ListRow) => {
    const [[, , , isVoid], { found, fits }] = [row, place(row)];
    if (found === undefined) return { ...finding, reason: finding.reason || "has an earlier format of the sequence" };
    repairs.addImport(row, found);
    return fits || isVoid ? undefined : misdated(finding, row);
  };
  const tryRedate = (finding: Finding, row: ListRow) => {
    const [, date] = row;
    if (!place(row).fits) return misdated(finding, row);
    if (isClosed(date) || isClosed(finding.date)) return finding;
    return void repairs.addChange("redate", { row, oldDate: finding.date });
  };
  return (finding, row) => {
    if (finding.kind === "unknown") return tryImport(finding, row);
    if (finding.kind === "date") return tryRedate(finding, row);
    if (finding.kind !== "void") return finding;
    if (isClosed(finding.issuedFor ?? row[1])) return { ...finding, reason: "its period is closed for good" };
    return void repairs.addChange("void", { row });
  };
}

/** @returns a function that adds a part's findings to the review */
function sorter(sequence: Repaired, review: Review, isExcepted: boolean): (part: ComparedPart) => void {
  const { differences, harmless, hasResumed } = review;
  const ignored = hasResumed ? OUTDATED : isExcepted ? ["absent"] : [];
  const tryRepair = repairer(sequence);
  const add = (finding: Finding, row: ListRow | undefined) => {
    const left = row === undefined ? finding : tryRepair(finding, row);
    // The only void that can't be repaired is one in a period that is closed for good.
    if (left !== undefined) (left.kind === "date" || left.kind === "void" ? harmless : differences).add(left);
  };
  return (part) => {
    const findings = part.findings.filter(({ kind }) => !ignored.includes(kind));
    // If the rows of a number contradict each other or name another document, nothing that they say is trusted.
    const disputed = new Set(findings.flatMap((one) => (DISPUTES.includes(one.kind) ? one.firstFullNumber : [])));
    const rows = rowsByNumber(part.rows, findings);
    for (const finding of findings) {
      const row = rows.get(finding.firstFullNumber);
      if (disputed.has(finding.firstFullNumber) && !DISPUTES.includes(finding.kind)) continue;
      add(finding, row);
    }
    for (const series of hasResumed ? [] : part.absentSeries) {
      if (isExcepted) review.unchecked += series.count;
      else differences.addAbsent(series);
    }
  };
}

/** What a list that is merely out of date shows. Any other finding can mean that a number is lost, or was issued twice. */
const OUTDATED: readonly Finding["kind"][] = ["absent", "date", "ended"];
const DISPUTES: readonly Finding["kind"][] = ["twice", "document"];

/** One row for each finding. If a number has several, it is valid if any is, and has whatever date and document they give. */
function rowsByNumber(rows: readonly ListRow[], findings: readonly Finding[]): ReadonlyMap<string, ListRow> {
  const wanted = new Map(findings.map((finding) => [finding.firstFullNumber, finding]));
  const found = new Map<string, ListRow>();
  for (const [fullNumber, date, , isVoid, line] of wanted.size === 0 ? [] : rows) {
    const finding = wanted.get(fullNumber);
    if (finding === undefined || found.get(fullNumber)?.[3] === false) continue;
    found.set(fullNumber, [fullNumber, finding.listedDates[0] ?? date, finding.listedDocuments[0] ?? "", isVoid, line]);
  }
  return found;
}
