// Compares one sequence with the applications' lists, and sorts what differs into repairs and other differences.

import type { Api } from "../../api-calls/calls.js";
import { type Closing, closingOf } from "../../api-calls/closings.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { readFormats } from "../../api-calls/format-history.js";
import { dateFits } from "../../sequence/public/formats.js";
import { continuationAdvice } from "../deleted.js";
import { createPlacer, isMismatch } from "../match-numbers.js";
import { toFinding } from "../reconciling/collect-findings.js";
import type { Extent } from "../reconciling/coverage.js";
import type { Finding } from "../reconciling/findings.js";
import { issuedNumbers } from "../reconciling/issued-numbers.js";
import { LaterEvents } from "../reconciling/later-events.js";
import { checkNewSequence, checkShared, creationLines, readTarget } from "../target.js";
import { readUnfinished, unfinishedLines } from "../unfinished.js";
import { type ApplicationLists, type ListRow, toListedNumber } from "./application-lists.js";
import { type ComparedPart, compareInParts } from "./compare-in-parts.js";
import { Differences, EXAMPLES_MAX } from "./differences.js";
import { checkImports, noteRejection, type Repair, type Repaired, Repairs } from "./repairs.js";
import type { Spool } from "./spool.js";

/** A sequence with more rows is compared in parts of about this size, and without its periods that are closed for good. */
export const PART_ROWS = 100_000;

export interface ReviewOptions {
  readonly lists: ApplicationLists;
  readonly spool: Spool<Repair>;
  /** The lists need not have all of this sequence's numbers. */
  readonly isExcepted: boolean;
  /** When the lists were exported, in RFC 3339. */
  readonly asOf?: string | undefined;
  readonly isSkipping: boolean;
  readonly partRows: number;
  readonly onRead?: (count: number) => void;
}

export interface Review {
  readonly prefix: string;
  /** How many rows the lists have for the sequence. */
  readonly rows: number;
  /** How many of them weren't compared, because their period is closed for good. */
  closedRows: number;
  /** How many numbers are in no list, and needn't be. */
  excused: number;
  readonly repairs: Repairs;
  readonly differences: Differences;
  readonly warnings: string[];
  /** Absent if the sequence couldn't be compared. */
  sequence?: Repaired;
}

/** Changes nothing. A problem of this sequence alone becomes one of its differences. */
export async function reviewSequence(client: Api, prefix: string, options: ReviewOptions): Promise<Review> {
  const review: Review = {
    prefix,
    rows: options.lists.countOf(prefix),
    closedRows: 0,
    excused: 0,
    repairs: new Repairs(prefix, options.spool, options.partRows),
    differences: new Differences(),
    warnings: [],
  };
  const { repairs, differences, warnings } = review;
  await noteRejection(differences.problems, async () => {
    const sequence = await openSequence(client, repairs);
    const { config } = sequence.target;
    const sort = sorter(sequence, review);
    for await (const part of compare(client, sequence, review, options)) sort(part);
    if (repairs.counts.import > 0) warnings.push(...creationLines(config), ...(await checkShared(client, config)));
    // A cluster that wasn't restored rejects imports for reasons that wouldn't apply after a restore.
    if (options.isSkipping) await checkImports(client, sequence, { problems: differences.problems, warnings });
    const unfinished = config.version === 0 ? [] : await readUnfinished(client, { prefix });
    if (repairs.counts.import === 0) warnings.push(...unfinishedLines(unfinished.filter(({ skipped }) => !skipped)));
    review.sequence = sequence;
  });
  return review;
}

async function openSequence(client: Api, repairs: Repairs): Promise<Repaired> {
  const { prefix } = repairs;
  const target = await readTarget(client, prefix);
  const { config } = target;
  if (config.version !== 0)
    return { target, repairs, closings: (await client.call("listClosings", { prefix })).closings };
  if (config.was_deleted) {
    const problem = `it was deleted: remove its rows, or import them with folio import ${prefix}`;
    throw new CommandFailure(exitCode.conflict, `${problem}. ${await continuationAdvice(client, prefix)}`);
  }
  await checkNewSequence(client, config);
  return { target, repairs, closings: [] };
}

async function* compare(client: Api, { target, closings }: Repaired, review: Review, options: ReviewOptions) {
  const { lists, isExcepted, asOf, partRows, onRead } = options;
  const { prefix } = review;
  // The restore lost this tenant's sequence, and the import creates it again from the shared definition.
  const isNew = target.config.version === 0;
  const sequence = isNew ? target : await readFormats(client, prefix);
  const isClosed = closedForGoodTest(closings);
  const partCount = Math.ceil(review.rows / partRows);
  function* openRows() {
    for (const row of lists.rowsOf(prefix, target.timeZone)) {
      if (partCount > 1 && isClosed(row[1])) review.closedRows += 1;
      else yield row;
    }
  }
  const compareRows = async (rows: Iterable<ListRow>, isExcused: Extent["isExcused"], until?: string) =>
    compareInParts({
      formats: sequence.formats,
      rows,
      issued: isNew ? { events: new LaterEvents(), issues: [] } : await issuedNumbers(client, sequence, until)(true),
      partCount,
      options: { hasDocumentIds: true, isComplete: true, absentMax: EXAMPLES_MAX, ...(isExcused && { isExcused }) },
      ...(onRead && { onRead }),
    });
  // A number that was imported without a date belongs to the period that its text shows.
  const isExcused: Extent["isExcused"] = (series, { date = "", isUndated }) =>
    isExcepted || isClosed((isUndated && series.date) || date);
  const parts = await compareRows(openRows(), isExcused, asOf);
  if (asOf === undefined) return yield* parts;
  // An export takes a while, and may have changes from after --as-of. So a row only differs if it also does now.
  const doubted = `${prefix} doubted`;
  for await (const part of parts) {
    const differing = new Set([...part.findings, ...unvoided(part)].map(({ firstFullNumber }) => firstFullNumber));
    for (const row of part.rows) if (differing.has(row[0])) options.spool.add(doubted, { row });
    yield { ...part, numbers: [], findings: part.findings.filter(({ kind }) => kind === "absent") };
  }
  if (options.spool.count(doubted) === 0) return;
  function* doubtedRows() {
    for (const { row } of options.spool.read(doubted)) yield row;
  }
  for await (const part of await compareRows(doubtedRows(), () => true)) yield { ...part, omissions: [] };
}

/** Nothing can have changed in such a period since the backup. */
function closedForGoodTest(closings: readonly Closing[]): (date: string) => boolean {
  const hard = closings.filter(({ mode }) => mode === "hard");
  return (date) => hard.some(({ first_day: first, last_day: last }) => first <= date && date <= last);
}

/**
 * The void rows whose numbers are only released or reserved in Folio. They agree with Folio in that no document has
 * them, but a draw could still give them to one.
 */
function unvoided({ numbers }: ComparedPart): readonly Finding[] {
  return numbers
    .filter(({ isVoid, ended, inUse }) => isVoid && inUse === undefined && ended?.isVoid === false)
    .map((listed) => toFinding("void", listed));
}

/** @returns a function that adds the repair for a finding, if there is one, and returns what will still differ */
function repairer({ target, closings, repairs }: Repaired): (finding: Finding, row: ListRow) => Finding | undefined {
  const [definition] = target.formats;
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
    if (closingOf(closings, [date, finding.date])?.mode === "hard") return finding;
    return void repairs.addChange("redate", { row, oldDate: finding.date });
  };
  return (finding, row) => {
    if (finding.kind === "unknown") return tryImport(finding, row);
    if (finding.kind === "date") return tryRedate(finding, row);
    return finding.kind === "void" ? void repairs.addChange("void", { row }) : finding;
  };
}

/** @returns a function that adds a part's findings to the review */
function sorter(sequence: Repaired, review: Review): (part: ComparedPart) => void {
  const { differences } = review;
  const tryRepair = repairer(sequence);
  return (part) => {
    const findings = [...part.findings, ...unvoided(part)];
    // If the rows of a number contradict each other or name another document, nothing that they say is trusted.
    const disputed = new Set(findings.flatMap((one) => (DISPUTES.includes(one.kind) ? one.firstFullNumber : [])));
    const rows = rowsByNumber(part.rows, findings);
    for (const finding of findings) {
      const row = rows.get(finding.firstFullNumber);
      if (disputed.has(finding.firstFullNumber) && !DISPUTES.includes(finding.kind)) continue;
      const left = row === undefined ? finding : tryRepair(finding, row);
      if (left !== undefined) differences.add(left);
    }
    for (const series of part.absentSeries) differences.addAbsent(series);
    for (const { count } of part.omissions) review.excused += count;
  };
}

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
