import { Command } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { sequenceForms } from "../../admin/format-history.js";
import { addIssuedNumbers, FOUND, timeZoneOf } from "../../admin/import/issued-numbers.js";
import { type ListReadingOptions, namesDocuments, namesOf } from "../../admin/import/merge-files.js";
import { sourceLines } from "../../admin/import/preview.js";
import { type Finding, Reconciliation } from "../../admin/import/reconcile.js";
import type { NumberList } from "../../admin/number-lists/number-list.js";
import { shownOf } from "../../admin/spreadsheet/rows.js";
import { type Days, daysOfPeriod } from "../../sequence/definition/closed-periods.js";
import type { Definition } from "../../sequence/definition/definition.js";
import { type ConnectionOptions, connect, talksToServer } from "../base/connection.js";
import { period } from "../base/dates.js";
import { type Listing, writeLine, writeListing } from "../output/output.js";
import { writeRows } from "../output/tables.js";
import { aboutList, readList, readsList } from "./list-options.js";

interface ReconcileOptions extends ConnectionOptions, ListReadingOptions {
  readonly asOf?: string;
  readonly period?: string;
  readonly documents: boolean;
  readonly skipOthers?: true;
}

/** `folio reconcile PREFIX FILE` */
export function reconcileCommand(): Command {
  const command = new Command("reconcile")
    .description("compare a list, for example from your ERP, with the issued numbers")
    .argument("<prefix>", "the sequence")
    .option("--as-of <time>", "when the list was made, RFC 3339; later numbers may be missing")
    .option(
      "--period <period>",
      "of a list of one year, quarter, month, week or day, such as 2026-02: its documents' dates",
      period,
    )
    .option("--no-documents", "don't compare documents")
    .option("--skip-others", "ignore numbers that don't fit the sequence's format, such as those of credit notes");
  return talksToServer(readsList(command), [
    "folio reconcile INV invoices-2026.csv",
    "folio reconcile INV export.xlsx --number-column Belegnummer --as-of 2027-01-01T00:00:00Z",
    "folio reconcile INV ledger-february.csv --period 2026-02 --skip-others",
  ]).action(reconcile);
}

async function reconcile(
  prefix: string,
  path: string,
  more: readonly string[],
  options: ReconcileOptions,
): Promise<void> {
  const client = connect(options);
  const forms = await sequenceForms(client, prefix);
  const numbers = await readList([path, ...more], { forms, timeZone: await timeZoneOf(client, prefix) }, options);
  const days = options.period === undefined ? undefined : daysNamed(forms, options.period);
  const documents = options.documents ? (namesDocuments(numbers, options) ? "always" : undefined) : "never";
  const asked = { days, skipsOthers: options.skipOthers === true, documents } as const;
  const reconciliation = await aboutList(namesOf(numbers), () => new Reconciliation(forms, numbers, asked));
  await addIssuedNumbers(client, prefix, reconciliation, { asOf: options.asOf, needsDays: days !== undefined });
  const findings = reconciliation.findings();
  const { numbersListed, numbersIssued, othersLeftOut } = reconciliation;
  const counts = { listed: numbersListed, handed_out: numbersIssued, others_left_out: othersLeftOut };
  const { columns, examples, notes } = numbers;
  const report = { prefix, ...counts, columns, examples, notes, findings: findings.map(jsonOf) };
  writeListing(options.output, report, FINDINGS, () => {
    for (const line of sourceLines(numbers)) writeLine(line);
    if (findings.length > 0) writeRows(findings.map(rowOf), COLUMNS);
    for (const hint of hintsOf(reconciliation, findings, options, numbers)) writeLine(hint);
    writeLine(`${numbersListed} numbers in the list, ${numbersIssued} handed out: ${summaryOf(findings)}.`);
  });
  // As diff does, so that scripts can tell.
  if (findings.length > 0) process.exitCode = exitCode.conflict;
}

function daysNamed([definition]: readonly Definition[], name: string): Days {
  const days = definition && daysOfPeriod(definition, name);
  if (days !== undefined) return days;
  throw new CommandFailure(
    exitCode.usage,
    `--period ${name} is no period; expected one such as 2026, 2026-Q1 or 2026-02`,
  );
}

/** Suggests options that would remove findings caused by the list's shape rather than its numbers. */
function hintsOf(
  { hasOtherDocuments, month }: Reconciliation,
  findings: readonly Finding[],
  { period: named, skipOthers }: ReconcileOptions,
  { columns }: NumberList,
): readonly string[] {
  const hints: string[] = [];
  const has = (kind: Finding["kind"]) => findings.some((finding) => finding.kind === kind);
  if (named === undefined && month !== undefined && has("absent")) {
    hints.push(`All dates in the list are in ${month}: --period ${month} leaves out numbers of other months.`);
  }
  if (skipOthers === undefined && findings.some(({ kind, reason }) => kind === "unknown" && reason !== "")) {
    hints.push("Some numbers cannot be of this sequence: --skip-others leaves them out.");
  }
  if (hasOtherDocuments && columns.document !== undefined) {
    const { document } = columns;
    hints.push(`The column ${document} hardly has the documents that Folio knows: --document-column compares it.`);
  }
  return hints;
}

function summaryOf(findings: readonly Finding[]): string {
  const counts = Object.entries(FOUND).map(([kind, what]) => {
    const found = findings.filter((finding) => finding.kind === kind);
    return { what, count: found.reduce((sum, { count }) => sum + count, 0) };
  });
  const phrases = counts.filter(({ count }) => count > 0).map(({ what, count }) => `${count} ${what}`);
  return phrases.length === 0 ? "they agree" : phrases.join(", ");
}

function jsonOf(finding: Finding): object {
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
  };
}

const FINDINGS: Listing = {
  list: "findings",
  columns: [],
  names: [
    ...["kind", "first_full_number", "last_full_number", "count", "lines", "listed_documents", "document_ref"],
    ...["time", "reason"],
  ],
};

const COLUMNS = [
  ["FOUND", "what"],
  ["FROM", "first"],
  ["TO", "last"],
  ["LINES", "lines"],
  ["DOCUMENT THERE", "there"],
  ["DOCUMENT HERE", "here"],
  ["HANDED OUT", "time"],
  ["REASON", "reason"],
] as const;

function rowOf(finding: Finding): object {
  const { firstFullNumber: first, lastFullNumber: last, lines, listedDocuments, documentRef, time, reason } = finding;
  return {
    what: FOUND[finding.kind],
    first,
    last: last === first ? "" : last,
    lines: shownOf(lines),
    there: shownOf(listedDocuments),
    here: documentRef,
    time,
    reason,
  };
}
