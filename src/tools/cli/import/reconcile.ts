import { Option } from "@commander-js/extra-typings";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { readFormats } from "../../api-calls/format-history.js";
import { describeDates, sourceLines } from "../../lists/importing/preview.js";
import { nearMissesJson } from "../../lists/near-misses.js";
import { fileNames, type JoinedList, type ListedSequence, withDocumentColumns } from "../../lists/read-files.js";
import {
  type CompareOptions,
  compareList,
  describeFinding,
  tabulated,
  withCompleteness,
} from "../../lists/reconciling/compare.js";
import { describeOmissions, type Omission, sortOmissions, UNCOUNTED } from "../../lists/reconciling/coverage.js";
import type { Finding } from "../../lists/reconciling/findings.js";
import {
  type ComparedPeriod,
  describePeriod,
  distinctPeriods,
  whyWrongPeriod,
} from "../../lists/reconciling/period-check.js";
import type { Reconciliation } from "../../lists/reconciling/reconcile.js";
import { abridge } from "../../lists/spreadsheet/rows.js";
import { withLeftOut } from "../../lists/tally.js";
import { readComparedSequence } from "../../lists/target.js";
import { addServerOptions, connect } from "../base/connection.js";
import { dayOrTime, noteZone, period, withDates } from "../base/dates.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { forEach } from "../base/many-sequences.js";
import type { Row } from "../base/sequence-outcomes.js";
import { CHECK } from "../effects.js";
import { NOT_SHARED, READ_CODES, TOO_NEW } from "../exit-codes.js";
import { type Listing, writeLine, writeListing } from "../output/output.js";
import { formatCell, writeRows } from "../output/tables.js";
import { addListOptions, columnsJson, monthExport, readList, warn, withFileName } from "./list-options.js";
import { isForTenants, readTenantLists, requireOwnNumbers, TENANTS_AT_ONCE } from "./tenant-lists.js";

function declareReconcile() {
  const command = defineCommand("reconcile", {
    effect: CHECK,
    exitCodes: {
      ...READ_CODES,
      0: "no differences were found; the output says what wasn't compared",
      2: "invalid command, value or list",
      3: NOT_SHARED,
      4: `the list differs from the issued numbers, nothing was compared because they are misspelt or --period is wrong, or ${TOO_NEW}`,
    },
  })
    .description("compare a list of document numbers, such as an ERP export, with the numbers that Folio issued")
    .argument("<prefix>", "the sequence, or '*:INV' with --tenant-column")
    .option(
      "--as-of <time>",
      "when the list was exported, such as yesterday or 2026-12-01T08:00:00Z; numbers issued after that day or time aren't reported as missing",
      dayOrTime,
    )
    .option(
      "--period <period>",
      "the year, quarter, month, week or day that the list covers, such as 2026-02; it must have every number with such a document date",
      period,
    )
    .option(
      "--period-only",
      "with --period, don't count the numbers of other periods; finds the same differences without reading the whole history",
    )
    .option(
      "--complete",
      "the list has every number in use: a tenant, site or year without rows is a difference, and a list with only a header is accepted; the default with --period",
    )
    .addOption(
      new Option(
        "--partial",
        "with --period, only expect the numbers of the tenants and sites that have rows",
      ).conflicts("complete"),
    )
    .option("--no-documents", "don't compare documents")
    .option("--no-dates", "don't compare dates")
    .option("--skip-others", "ignore numbers that don't match the sequence's format, such as credit note numbers");
  return addServerOptions(addListOptions(command), [
    "folio reconcile INV invoices-2026.csv",
    "folio reconcile INV export.xlsx --number-column Belegnummer --as-of 2027-01-01T00:00:00Z",
    "folio reconcile INV ledger-february.csv --period 2026-02 --period-only --skip-others",
    "folio reconcile '*:INV' all-customers.csv --tenant-column Company",
    "folio reconcile '*:INV' december.csv --tenant-column Company --period 2026-12",
    "folio reconcile INV berlin-december.csv --period 2026-12 --partial",
  ]);
}

type ReconcileOptions = OptionsOf<typeof declareReconcile>;

export function reconcileCommand() {
  return declareReconcile().action(reconcile);
}

async function reconcile(
  prefix: string,
  path: string,
  more: readonly string[],
  typed: ReconcileOptions,
): Promise<void> {
  const given = withCompleteness(typed);
  if (given.periodOnly && given.period === undefined)
    throw new CommandFailure(exitCode.usage, "--period-only needs --period, such as --period 2026-02");
  noteZone(given.asOf);
  if (isForTenants(prefix, given)) return reconcileTenants(prefix, [path, ...more], given);
  const client = connect(given);
  const sequence = await readComparedSequence(client, prefix);
  if (given.complete) await requireOwnNumbers(client, prefix);
  const { list, options } = await readList([path, ...more], sequence, given);
  const comparison = await compare(client, sequence, list, await resolveTimes(prefix, options));
  const { agrees, findings, nearMisses, omissions, recognised, counts, tally, verdict, isPartial, advice, warnings } =
    comparison;
  const periodLines = comparison.periods.map(describePeriod);
  // `recognised` has the columns that turned out to hold Folio's document ids. The output names them too.
  const source = withDocumentColumns(list, recognised);
  const notes = [...list.notes, ...warnings];
  // Without a finding, only the verdict says why the list fails.
  const cause = agrees || findings.length > 0 ? [] : [verdict];
  const results = {
    findings: findings.map(findingJson),
    not_compared: omissions.map(omissionJson),
    ...tally.toJson(),
    near_misses: nearMisses,
    periods: comparison.periods.map(periodJson),
  };
  writeListing(
    options.output,
    { prefix, ...counts, ...columnsJson(source), notes: [...notes, ...cause], ...results },
    FINDINGS,
    () => {
      for (const line of sourceLines(source)) writeLine(line);
      const rows = tabulated(findings).map(toRow);
      if (rows.length > 0) writeRows(rows, COLUMNS);
      for (const line of [...advice, ...periodLines, verdict]) writeLine(line);
    },
  );
  if (options.output === "csv") warn([...notes, ...periodLines, ...(isPartial ? [verdict] : cause)]);
  // Like diff, exit with a failure if the two differ.
  if (!agrees) process.exitCode = exitCode.conflict;
}

/** --as-of is read like the end of a range, so a day without a time is included in full. */
async function resolveTimes(prefix: string, options: ReconcileOptions): Promise<ReconcileOptions> {
  if (options.asOf === undefined) return withDates(prefix, options);
  const { to: asOf, ...resolved } = await withDates(prefix, { ...options, to: options.asOf });
  return { ...resolved, asOf };
}

/** Compares each tenant's rows with its own sequence. Each finding names its sequence. */
async function reconcileTenants(pattern: string, paths: readonly string[], given: ReconcileOptions): Promise<void> {
  const client = connect(given);
  const { tenants, ...read } = await readTenantLists(client, pattern, paths, { isComparison: true }, given);
  const found = new Map<string, Comparison>();
  await forEach(tenants, read.options, {
    atOnce: TENANTS_AT_ONCE,
    preview: async ({ prefix, list: own, problem }, note) => {
      if (problem !== undefined) throw new CommandFailure(exitCode.usage, problem);
      const comparison = await compare(client, await readFormats(client, prefix), own, {
        ...(await resolveTimes(prefix, read.options)),
        isPartOfList: true,
      });
      found.set(prefix, comparison);
      note(comparison.advice);
      return { detail: comparison.verdict, isDone: false };
    },
    print: (rows) => printTenants(pattern, read, rows, found),
  });
}

function printTenants(
  pattern: string,
  { list, options, unlisted, sumUp }: Omit<Awaited<ReturnType<typeof readTenantLists<ReconcileOptions>>>, "tenants">,
  rows: readonly Row[],
  found: ReadonlyMap<string, Comparison>,
): void {
  const compared = [...found.values()].flatMap((one) => one.periods);
  const periods = distinctPeriods(compared);
  const wrongPeriod = whyWrongPeriod(compared);
  const sequences = rows.map((row) => {
    const agrees = found.get(row.prefix)?.agrees;
    return agrees === undefined ? row : { ...row, outcome: agrees && !wrongPeriod ? "agrees" : "differs" };
  });
  // Collects one kind of item from all tenants' comparisons, and labels each with its sequence.
  const all = <Item extends object>(itemsOf: (comparison: Comparison) => readonly Item[]) =>
    rows.flatMap(({ prefix }) => {
      const comparison = found.get(prefix);
      return comparison === undefined ? [] : itemsOf(comparison).map((item) => ({ ...item, prefix }));
    });
  const recognised = new Map([...found.values()].flatMap((one) => [...one.recognised]));
  const source = withDocumentColumns(list, recognised);
  const tally = sumUp((prefix) => found.get(prefix)?.tally);
  // The sequences whose documents weren't compared, because the list has no column for them.
  const unmatched = rows
    .map(({ prefix }) => prefix)
    .filter((one) => found.get(one)?.tally.countOf("documents", "no_column"));
  const omissions = sortOmissions(all((one) => one.omissions));
  const omitted = [
    describeUnlisted(unlisted),
    describeOmissions(omissions),
    options.periodOnly && UNCOUNTED,
    ...tally.describe(),
  ].flatMap((text) => text || []);
  const others = rows.filter(({ prefix }) => !found.get(prefix)?.agrees);
  const nothingCompared = wrongPeriod ? [`Nothing was compared, because ${wrongPeriod}.`] : [];
  const [outcome = `${rows.length - others.length} of ${rows.length} tenants have no differences.`] = nothingCompared;
  const verdict = withLeftOut(outcome, "Not compared", omitted);
  const report = {
    prefix: pattern,
    ...columnsJson(source),
    notes: [...list.notes, ...nothingCompared],
    sequences,
    findings: all(({ findings }) => findings.map(findingJson)),
    not_compared: omissions.map(omissionJson),
    tenants_not_compared: unlisted,
    documents_not_compared: unmatched,
    ...tally.toJson(),
    near_misses: all(({ nearMisses }) => nearMisses),
    periods: periods.map(periodJson),
  };
  writeListing(options.output, report, { ...FINDINGS, names: [...(FINDINGS.names ?? []), "prefix"] }, () => {
    for (const line of sourceLines(source)) writeLine(line);
    const table = all(({ findings }) => tabulated(findings).map(toRow));
    if (table.length > 0) writeRows(table, [["SEQUENCE", "prefix"], ...COLUMNS]);
    for (const { prefix, detail } of others) writeLine(formatCell(`${prefix}: ${detail || "not compared"}`));
    for (const line of [...periods.map(describePeriod), verdict]) writeLine(line);
  });
  const failed = [...found].filter(([, { agrees }]) => !agrees);
  const causes = failed.flatMap(([prefix, one]) => (one.findings.length === 0 ? `${prefix}: ${one.verdict}` : []));
  const ending = [...periods.map(describePeriod), ...(omitted.length > 0 ? [verdict] : nothingCompared)];
  if (options.output === "csv") warn([...list.notes, ...causes, ...ending]);
  if (failed.length > 0 || wrongPeriod) process.exitCode = exitCode.conflict;
}

function describeUnlisted(tenants: readonly string[]): string {
  const which = tenants.length === 1 ? "tenant that isn't" : "tenants that aren't";
  return tenants.length === 0 ? "" : `${tenants.length} ${which} in the list (${abridge(tenants)})`;
}

type Comparison = Awaited<ReturnType<typeof compare>>;

/**
 * Compares one sequence's list. The result omits the `Reconciliation`, because keeping one for each of thousands of
 * tenants would exhaust the memory.
 */
async function compare(
  client: ReturnType<typeof connect>,
  sequence: ListedSequence,
  list: JoinedList,
  options: ReconcileOptions & Pick<CompareOptions, "isPartOfList">,
) {
  const [{ prefix }] = sequence.formats;
  const settings = { ...options, exportMonth: options.periodOnly ? monthExport(client, prefix) : undefined };
  const result = await withFileName(fileNames(list), () => compareList(client, sequence, list, settings));
  const { reconciliation, agrees, findings, periods, verdict, isPartial } = result;
  const { numbersListed, numbersIssued, omissions, recognised, tally } = reconciliation;
  const others =
    tally.countOf("rows", "other_format") +
    tally.countOf("rows", "beyond_maximum") +
    tally.countOf("rows", "near_miss");
  const counts = { listed: numbersListed, handed_out: numbersIssued, others_left_out: others };
  const warnings = [...result.notes, ...result.warnings];
  const advice = [...result.advice, ...suggestOptions(reconciliation, findings, options), ...warnings];
  const nearMisses = nearMissesJson(result.nearMisses);
  return {
    agrees,
    findings,
    periods,
    nearMisses,
    omissions,
    recognised,
    tally,
    counts,
    verdict,
    isPartial,
    advice,
    warnings,
  };
}

/** Suggests options that would remove findings caused by the list's shape rather than its numbers. */
function suggestOptions(
  { month, omissions }: Reconciliation,
  findings: readonly Finding[],
  { period: chosenPeriod, skipOthers }: ReconcileOptions,
): readonly string[] {
  const hints: string[] = [];
  const has = (kind: Finding["kind"]) => findings.some((finding) => finding.kind === kind);
  // An "absent" finding is a number that Folio issued and the list lacks. An "unknown" one is listed, but was never
  // issued.
  if (chosenPeriod === undefined && month !== undefined && has("absent")) {
    hints.push(`All dates in the list are in ${month}: use --period ${month} to ignore other months.`);
  }
  if (chosenPeriod === undefined && omissions.some(({ reason }) => reason === "later")) {
    hints.push(
      "Folio has numbers from after the list's last period. If the list should have them, pass --period with their year or month.",
    );
  }
  if (skipOthers === undefined && findings.some(({ isOtherFormat }) => isOtherFormat)) {
    hints.push("Some numbers don't belong to this sequence: use --skip-others to ignore them.");
  }
  return hints;
}

function periodJson({ name, firstDay, lastDay, isEmpty }: ComparedPeriod): object {
  return { period: name, first_day: firstDay, last_day: lastDay, is_empty: isEmpty };
}

function omissionJson({ prefix, period, scopeKey, reason, count }: Omission): object {
  return { prefix, period, scope_key: scopeKey, reason, count };
}

export function findingJson(finding: Finding): object {
  return {
    kind: finding.kind,
    first_full_number: finding.firstFullNumber,
    last_full_number: finding.lastFullNumber,
    count: finding.count,
    lines: finding.lines,
    listed_documents: finding.listedDocuments,
    document_ref: finding.documentRef,
    time: finding.time === "" ? null : finding.time,
    reason: finding.reason,
    listed_dates: finding.listedDates,
    document_date: finding.date === "" ? null : finding.date,
  };
}

const FINDINGS: Listing = {
  list: "findings",
  columns: [],
  // biome-ignore format: several to a line
  names: [
    "kind", "first_full_number", "last_full_number", "count", "lines", "listed_documents", "document_ref",
    "time", "reason", "listed_dates", "document_date",
  ],
};

const COLUMNS = [
  ["FINDING", "what"],
  ["FROM", "first"],
  ["TO", "last"],
  ["LINES", "lines"],
  ["LIST DOCUMENT", "there"],
  ["FOLIO DOCUMENT", "here"],
  ["ISSUED", "time"],
  ["REASON", "reason"],
] as const;

function toRow(finding: Finding): object {
  const { firstFullNumber: first, lastFullNumber: last, lines, listedDocuments, documentRef, time, reason } = finding;
  return {
    what: describeFinding(finding),
    first,
    last: last === first ? "" : last,
    lines: abridge(lines),
    there: abridge(listedDocuments),
    here: documentRef,
    time,
    reason: reason || describeDates(finding),
  };
}
