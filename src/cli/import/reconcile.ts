import { Command } from "commander";
import type { Api } from "../../admin/calls.js";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { readFormats } from "../../admin/format-history.js";
import { dateAdvice } from "../../admin/import/date-advice.js";
import { addIssuedNumbers } from "../../admin/import/issued-numbers.js";
import { describeDates, documentNotes, secondNumberAdvice, sourceLines } from "../../admin/import/preview.js";
import {
  fileNames,
  hasDocumentIds,
  type JoinedList,
  type ListedSequence,
  type ReadOptions,
} from "../../admin/import/read-files.js";
import { FINDING_TEXTS, type Finding, Reconciliation } from "../../admin/import/reconcile.js";
import { readUnfinished, unfinishedLines } from "../../admin/import/unfinished.js";
import { abridge } from "../../admin/spreadsheet/rows.js";
import { escapeInvisible } from "../../lib/escape-invisible.js";
import { type Days, daysOfPeriod } from "../../sequence/definition/closed-periods.js";
import type { Definition } from "../../sequence/definition/definition.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { period } from "../base/dates.js";
import { forEach } from "../base/many-sequences.js";
import { type Listing, writeLine, writeListing } from "../output/output.js";
import { formatCell, writeRows } from "../output/tables.js";
import { addListOptions, readList, withFileName } from "./list-options.js";
import { isForTenants, readTenantLists, TENANTS_AT_ONCE } from "./tenant-lists.js";

interface ReconcileOptions extends ConnectionOptions, ReadOptions {
  readonly asOf?: string;
  readonly period?: string;
  readonly skipOthers?: true;
}

export function reconcileCommand(): Command {
  const command = new Command("reconcile")
    .description("compare a list of document numbers, such as an ERP export, with the numbers that Folio issued")
    .argument("<prefix>", "the sequence, or '*:INV' with --tenant-column")
    .option(
      "--as-of <time>",
      "when the list was exported (RFC 3339); numbers issued after that aren't reported as missing",
    )
    .option(
      "--period <period>",
      "the year, quarter, month, week or day that the list covers, such as 2026-02; numbers are selected by document date",
      period,
    )
    .option("--no-documents", "don't compare documents")
    .option("--no-dates", "don't compare dates")
    .option("--skip-others", "ignore numbers that don't match the sequence's format, such as credit note numbers");
  return addServerOptions(addListOptions(command), [
    "folio reconcile INV invoices-2026.csv",
    "folio reconcile INV export.xlsx --number-column Belegnummer --as-of 2027-01-01T00:00:00Z",
    "folio reconcile INV ledger-february.csv --period 2026-02 --skip-others",
    "folio reconcile '*:INV' all-customers.csv --tenant-column Company",
  ]).action(reconcile);
}

async function reconcile(
  prefix: string,
  path: string,
  more: readonly string[],
  given: ReconcileOptions,
): Promise<void> {
  if (isForTenants(prefix, given)) return reconcileTenants(prefix, [path, ...more], given);
  const client = connect(given);
  const sequence = { ...(await readFormats(client, prefix)), isComparison: true };
  const { list: numbers, options } = await readList([path, ...more], sequence, given);
  const { reconciliation, findings, summary, advice, warnings } = await compare(client, sequence, numbers, options);
  const { numbersListed, numbersIssued, othersLeftOut } = reconciliation;
  const counts = { listed: numbersListed, handed_out: numbersIssued, others_left_out: othersLeftOut };
  const { columns, examples, alternatives } = numbers;
  const notes = [...numbers.notes, ...documentNotes(reconciliation, numbers), ...warnings];
  const report = { prefix, ...counts, columns, examples, alternatives, notes, findings: findings.map(toJson) };
  writeListing(options.output, report, FINDINGS, () => {
    for (const line of sourceLines(numbers)) writeLine(line);
    if (findings.length > 0) writeRows(findings.map(toRow), COLUMNS);
    for (const line of [...advice, summary]) writeLine(line);
  });
  if (options.output === "csv") for (const note of notes) process.stderr.write(`${escapeInvisible(note)}\n`);
  // Like diff, exit with a failure if the two differ.
  if (findings.length > 0) process.exitCode = exitCode.conflict;
}

/** Compares each tenant's rows with its own sequence. Each finding names its sequence. */
async function reconcileTenants(pattern: string, paths: readonly string[], given: ReconcileOptions): Promise<void> {
  const client = connect(given);
  const { list, options, tenants } = await readTenantLists(client, pattern, paths, { isComparison: true }, given);
  const found = new Map<string, readonly Finding[]>();
  await forEach(tenants, options, {
    atOnce: TENANTS_AT_ONCE,
    preview: async ({ prefix, list: own, problem }, note) => {
      if (problem !== undefined) throw new CommandFailure(exitCode.usage, problem);
      const { findings, summary, advice } = await compare(client, await readFormats(client, prefix), own, options);
      found.set(prefix, findings);
      note(advice);
      return { detail: summary, isDone: false };
    },
    print: (rows) => {
      const sequences = rows.map((row) => {
        const findings = found.get(row.prefix);
        return findings === undefined ? row : { ...row, outcome: findings.length === 0 ? "agrees" : "differs" };
      });
      const all = (show: (finding: Finding) => object) =>
        rows.flatMap(({ prefix }) => (found.get(prefix) ?? []).map((finding) => ({ ...show(finding), prefix })));
      const { columns, examples, alternatives, notes } = list;
      const report = { prefix: pattern, columns, examples, alternatives, notes, sequences, findings: all(toJson) };
      writeListing(options.output, report, { ...FINDINGS, names: [...(FINDINGS.names ?? []), "prefix"] }, () => {
        for (const line of sourceLines(list)) writeLine(line);
        if (report.findings.length > 0) writeRows(all(toRow), [["SEQUENCE", "prefix"], ...COLUMNS]);
        const others = sequences.filter(({ outcome }) => outcome !== "agrees");
        for (const { prefix, detail } of others) writeLine(formatCell(`${prefix}: ${detail || "not compared"}`));
        writeLine(`${rows.length - others.length} of ${rows.length} tenants have no differences.`);
      });
      if (options.output === "csv") for (const line of notes) process.stderr.write(`${escapeInvisible(line)}\n`);
      if (report.findings.length > 0) process.exitCode = exitCode.conflict;
    },
  });
}

async function compare(client: Api, sequence: ListedSequence, list: JoinedList, options: ReconcileOptions) {
  const { formats } = sequence;
  const days = options.period === undefined ? undefined : parsePeriod(formats[0], options.period);
  const scope = { days, skipsOthers: options.skipOthers === true, hasDocumentIds: hasDocumentIds(list, options) };
  const reconciliation = await withFileName(fileNames(list), () => new Reconciliation(formats, list, scope));
  await addIssuedNumbers(client, sequence, reconciliation, options.asOf);
  const findings = reconciliation.findings();
  const { numbersListed, numbersIssued } = reconciliation;
  const summary = `${numbersListed} numbers in the list, ${numbersIssued} issued: ${summarize(findings)}.`;
  const ends = await readUnfinished(client, { prefix: formats[0].prefix, period: options.period });
  const warnings = [
    ...secondNumberAdvice(findings, reconciliation),
    ...unfinishedLines(ends.filter(({ skipped }) => !skipped)),
  ];
  const advice = [
    ...(await dateAdvice(client, sequence, findings, reconciliation)),
    ...suggestOptions(reconciliation, findings, options),
    ...documentNotes(reconciliation, list),
    ...warnings,
  ];
  return { reconciliation, findings, summary, advice, warnings };
}

function parsePeriod(definition: Definition, name: string): Days {
  const days = daysOfPeriod(definition, name);
  if (days !== undefined) return days;
  throw new CommandFailure(
    exitCode.usage,
    `--period ${name} is not a valid period; expected a value such as 2026, 2026-Q1 or 2026-02`,
  );
}

/** Suggests options that would remove findings caused by the list's shape rather than its numbers. */
function suggestOptions(
  { month }: Reconciliation,
  findings: readonly Finding[],
  { period: named, skipOthers }: ReconcileOptions,
): readonly string[] {
  const hints: string[] = [];
  const has = (kind: Finding["kind"]) => findings.some((finding) => finding.kind === kind);
  if (named === undefined && month !== undefined && has("absent")) {
    hints.push(`All dates in the list are in ${month}: use --period ${month} to ignore other months.`);
  }
  if (skipOthers === undefined && findings.some(({ kind, reason }) => kind === "unknown" && reason !== "")) {
    hints.push("Some numbers don't belong to this sequence: use --skip-others to ignore them.");
  }
  return hints;
}

function summarize(findings: readonly Finding[]): string {
  const counts = Object.entries(FINDING_TEXTS).map(([kind, what]) => {
    const found = findings.filter((finding) => finding.kind === kind);
    return { what, count: found.reduce((sum, { count }) => sum + count, 0) };
  });
  const phrases = counts.filter(({ count }) => count > 0).map(({ what, count }) => `${count} ${what}`);
  return phrases.length === 0 ? "no differences" : phrases.join(", ");
}

function toJson(finding: Finding): object {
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
  names: [
    ...["kind", "first_full_number", "last_full_number", "count", "lines", "listed_documents", "document_ref"],
    ...["time", "reason", "listed_dates", "document_date"],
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
    what: FINDING_TEXTS[finding.kind],
    first,
    last: last === first ? "" : last,
    lines: abridge(lines),
    there: abridge(listedDocuments),
    here: documentRef,
    time,
    reason: reason || describeDates(finding),
  };
}
