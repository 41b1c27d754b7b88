import { createReadStream, existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { pipeline } from "node:stream";
import type { Token } from "stream-json/core/parser.js";
import { pick } from "stream-json/filters/pick.js";
import { isPattern } from "../../../sequence/public/names.js";
import { LISTED_MAX } from "../../../sequence/public/reports.js";
import { orShared } from "../../api-calls/audit-reader.js";
import { RECONCILE_FIRST } from "../../api-calls/closings.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import {
  auditorFile,
  closingWarnings,
  type PeriodReport,
  periodName,
  type ReportSection,
  recordsQuery,
  reportDocument,
  reportName,
} from "../../api-calls/period-report.js";
import type { Request } from "../../api-calls/responses.js";
import { unconfirmedWarning } from "../../api-calls/unconfirmed.js";
import { checkUnfinished } from "../../lists/unfinished.js";
import { BackupTarget } from "../base/backup-target.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { period as periodValue, withDates } from "../base/dates.js";
import { defineCommand, type OptionsOf, type Outcomes } from "../base/define-command.js";
import { asCommandFailure, createFolder } from "../base/file-errors.js";
import { addDryRun, forEachSequence, PATTERN_HELP, previewOne } from "../base/many-sequences.js";
import { checkTenant } from "../base/new-tenant.js";
import { isInteractive, requireYes } from "../base/prompt.js";
import { splitLines } from "../base/split-lines.js";
import { CHECK, PERIOD_WRITE } from "../effects.js";
import { NO_MATCH, SEQUENCE_READ_CODES, TOO_MANY_CLOSINGS, UNAVAILABLE, WRITE_CODES } from "../exit-codes.js";
import { counted, withActivity } from "../output/activity.js";
import { widthOf } from "../output/box-table.js";
import { writeListing } from "../output/output.js";
import { formatCell } from "../output/tables.js";

const CHUNK_LENGTH = 65_536;

function periodCommand(name: string, outcomes: Outcomes, description: string, prefixHelp = "the sequence") {
  return defineCommand(name, outcomes)
    .description(description)
    .argument("<prefix>", prefixHelp)
    .argument("<period>", "a month such as 2026-11, or a year, quarter, week or day", periodValue);
}

export function reportCommand() {
  const command = periodCommand(
    "report",
    { effect: CHECK, exitCodes: SEQUENCE_READ_CODES },
    "show a month's numbers, its gaps, and what changed since it was closed",
  );
  return addServerOptions(command, ["folio report INV 2026-11", "folio report INV 2026-11 -o csv > gaps.csv"]).action(
    async (prefix, typed, options) => {
      const { period } = await withDates(prefix, { ...options, period: typed });
      writeReport(await readReport({ prefix }, period, options), options);
    },
  );
}

function declareClose() {
  const command = periodCommand(
    "close",
    {
      effect: PERIOD_WRITE,
      exitCodes: {
        ...WRITE_CODES,
        1: "unexpected error, or the report could not be saved; the period may already be closed",
        3: NO_MATCH,
        4: `two reports would have the same file name, or ${TOO_MANY_CLOSINGS}`,
        6: `${UNAVAILABLE}; the period may already be closed, but it is safe to retry`,
      },
    },
    "review a month, close it, and save its report and a file for the auditor (operators)",
    PATTERN_HELP,
  )
    .option("--reason <text>", "the reason to record in the audit trail", "period-end closing")
    .option("--generated-by <text>", "your name, for the report and the audit trail")
    .option("--hard", "close the period permanently, up to and including today, so that its numbers can never change")
    .option("--folder <folder>", "where to save the report and the auditor's file", ".")
    .option("-y, --yes", "skip the confirmation prompt");
  return addServerOptions(addDryRun(command), [
    "FOLIO_API_KEY=admin-demo folio close INV 2026-11",
    "FOLIO_API_KEY=admin-demo folio close INV 2026 --hard --yes --folder closings",
    "FOLIO_API_KEY=admin-demo folio close 'acme:*' 2026-11 --dry-run",
  ]);
}

type CloseOptions = OptionsOf<typeof declareClose>;

export function closeCommand() {
  return declareClose().action(close);
}

async function close(prefix: string, typed: string, options: CloseOptions): Promise<void> {
  if (isPattern(prefix)) return closeMany(prefix, typed, options);
  const { period } = await withDates(prefix, { ...options, period: typed });
  for (const warning of await checkTenant(connect(options), prefix)) process.stderr.write(`${formatCell(warning)}\n`);
  if (options.dryRun) return previewClose(prefix, period, typed, options);
  // A report is expensive. With --yes, a soft close takes its warnings from the one that it saves, since it can be undone.
  const reviewed = options.yes && !options.hard ? undefined : await review(prefix, period, options);
  if (reviewed === undefined) adviseReconciling();
  await createFolder(options.folder);
  const { report, path } = await saveReport(prefix, period, options, async () => {
    await sendClose(prefix, period, options);
    process.stderr.write(`${periodName(period)} of ${prefix} is closed.\n`);
  });
  if (reviewed === undefined) await writeWarnings(report, options);
  const hasChanged = !options.yes && reviewed !== undefined && serializeFigures(reviewed) !== serializeFigures(report);
  if (hasChanged)
    process.stderr.write("The numbers changed while you were reviewing the report. This is the final report:\n");
  if (options.yes || hasChanged || options.output !== "table") writeReport(report, options, basename(path));
  process.stderr.write(`Saved the report as ${path}.txt, and the auditor's file as ${path}.json.\n`);
}

/**
 * Summarises a report for the preview.
 * @param typed the period as the user typed it. If that was a word such as "yesterday", the summary starts with the
 * date.
 */
function describeFigures({ period, total, gaps, omitted }: PeriodReport, typed: string): string {
  const isCut = gaps.length >= LISTED_MAX && omitted > 0;
  return `${period === typed ? "" : `${period}. `}Numbers: ${total}, gaps: ${isCut ? "at least " : ""}${gaps.length}.`;
}

/** Whether the period is already closed as firmly as requested. --hard still has to upgrade a soft close. */
function isClosed({ mode }: PeriodReport, { hard }: CloseOptions): boolean {
  return mode === "hard" || (mode === "soft" && !hard);
}

function previewClose(prefix: string, period: string, typed: string, options: CloseOptions): Promise<void> {
  return previewOne(prefix, options, async (_, note) => {
    // With `orShared`, a tenant that has no copy of a shared sequence yet gets a report from the shared definition.
    const report = await readReport(orShared(prefix), period, options);
    if (isClosed(report, options)) return { detail: "already closed", isDone: true };
    adviseReconciling();
    note(await readWarnings(report, options));
    return { detail: describeFigures(report, typed), isDone: false };
  });
}

/** A rerun skips the sequences that are closed and have their report, and saves the reports that are missing. */
function closeMany(pattern: string, typed: string, options: CloseOptions): Promise<void> {
  const closed = new Set<string>();
  // The period that each sequence's preview resolved. "yesterday" depends on the sequence's time zone, and must still
  // mean the previewed day if midnight passes before the user confirms.
  const periods = new Map<string, string>();
  let isAdvised = false;
  const how = options.hard ? " permanently? You can't undo this." : "?";
  return forEachSequence(pattern, options, {
    folder: options.folder,
    question: (count) => `Close ${periodName(typed)} of ${count} sequences${how}`,
    preview: async ({ prefix }, note) => {
      const { period } = await withDates(prefix, { ...options, period: typed });
      periods.set(prefix, period);
      const report = await readReport({ prefix }, period, options);
      if (!isClosed(report, options)) {
        if (!isAdvised) adviseReconciling();
        isAdvised = true;
        note(await readWarnings(report, options));
        return { detail: describeFigures(report, typed), isDone: false };
      }
      closed.add(prefix);
      const isDone = await hasSavedReport(join(options.folder, reportName(report)), report.mode);
      return { detail: isDone ? "already closed" : "already closed, but its report is missing", isDone };
    },
    run: async ({ prefix }) => {
      const period = periods.get(prefix) ?? typed;
      const closeIfOpen = async () => (closed.has(prefix) ? undefined : sendClose(prefix, period, options));
      return `${(await saveReport(prefix, period, options, closeIfOpen)).path}.txt`;
    },
  });
}

/** Whether the newest report under this name shows the period closed in this mode. */
async function hasSavedReport(wanted: string, mode: string): Promise<boolean> {
  // The last path is the first unused one, so the newest report is the one before it.
  const newest = listReportPaths(wanted).at(-2);
  if (newest === undefined || !existsSync(`${newest}.txt`) || !existsSync(`${newest}.json`)) return false;
  // The mode is in the first lines, and the records that follow may be gigabytes.
  const input = createReadStream(`${newest}.json`, { highWaterMark: 512 });
  const tokens = pipeline(input, pick.withParserAsStream({ filter: "mode" }), () => {});
  // A report whose mode can't be read is saved again, under a new name.
  const saved = await tokens.find(({ name }: Token) => name === "stringValue").catch(() => undefined);
  input.destroy();
  return saved?.value === mode;
}

async function sendClose(prefix: string, period: string, options: CloseOptions): Promise<void> {
  const { hard, reason, generatedBy } = options;
  await connect(options).call("closePeriod", {
    prefix,
    period,
    mode: hard ? "hard" : "soft",
    reason,
    generated_by: generatedBy,
  });
}

/** Runs `closePeriod`, then saves the report and the auditor's file. @returns their path without the extension */
async function saveReport(prefix: string, period: string, options: CloseOptions, closePeriod: () => Promise<void>) {
  const wanted = join(options.folder, reportName({ prefix, period }));
  const path = listReportPaths(wanted).at(-1) ?? wanted;
  // Both are opened first: a folder that can't be written must not leave a closed month without its report.
  const document = await BackupTarget.open(`${path}.txt`, false);
  let file: BackupTarget | undefined;
  try {
    file = await BackupTarget.open(`${path}.json`, false);
    await closePeriod();
    const report = await readReport({ prefix }, period, options);
    await document.file.writeFile(`${reportText(report, basename(path))}\nDate, signature  ${"_".repeat(40)}\n`);
    await saveAuditorFile(file, report, options);
    await file.keep();
    await document.keep();
    return { report, path };
  } catch (error) {
    await Promise.all([document.discard(), file?.discard()]);
    throw asCommandFailure(error);
  }
}

/** Shows the warnings. Without --yes, it also shows the report and asks. @throws CommandFailure unless the answer is yes */
async function review(prefix: string, period: string, options: CloseOptions): Promise<PeriodReport> {
  if (!options.yes && !isInteractive()) {
    const message = `nothing was closed: review the period with folio report ${prefix} ${period}, then confirm with --yes`;
    throw new CommandFailure(exitCode.usage, message);
  }
  const report = await readReport(orShared(prefix), period, options);
  if (!options.yes) process.stdout.write(`${reportText(report)}\n`);
  await writeWarnings(report, options);
  adviseReconciling();
  const how = options.hard ? " permanently? You can't undo this." : "?";
  if (!options.yes) await requireYes(`Close ${periodName(period)} of ${prefix}${how}`, "nothing was closed");
  return report;
}

async function writeWarnings(report: PeriodReport, options: CloseOptions): Promise<void> {
  for (const warning of await readWarnings(report, options)) process.stderr.write(`${formatCell(warning)}\n`);
}

/** Not one of a sequence's warnings, because scripts may stop at those. */
function adviseReconciling(): void {
  process.stderr.write(`${RECONCILE_FIRST} (docs/documents.md#reconcile-your-invoices).\n`);
}

/**
 * What to know before closing: the report's own warnings, unfinished imports, and numbers that were never confirmed.
 */
async function readWarnings(report: PeriodReport, options: CloseOptions): Promise<readonly string[]> {
  const client = connect(options);
  return [
    ...closingWarnings(report, options.hard === true),
    ...(await checkUnfinished(client, report.prefix, report.period)).warnings,
    ...(await unconfirmedWarning(client, report)),
  ];
}

async function saveAuditorFile(
  { file }: BackupTarget,
  report: PeriodReport,
  options: ConnectionOptions,
): Promise<void> {
  await withActivity(`Saving the records of ${report.prefix}`, async (show) => {
    const { chunks } = await connect(options).download("exportRecords", recordsQuery(report));
    await writeFile(file, inChunks(auditorFile(report, splitLines(counted(chunks, show)))));
  });
}

/** Joins small strings into larger chunks, because writing each record separately would be slow. */
async function* inChunks(parts: AsyncIterable<string>): AsyncGenerator<string> {
  let chunk = "";
  for await (const part of parts) {
    chunk += part;
    if (chunk.length < CHUNK_LENGTH) continue;
    yield chunk;
    chunk = "";
  }
  yield chunk;
}

function readReport(
  sequence: Omit<Request<"reportPeriod">, "period">,
  period: string,
  options: ConnectionOptions,
): Promise<PeriodReport> {
  return withActivity(`Computing the report of ${sequence.prefix}`, () =>
    connect(options).call("reportPeriod", { ...sequence, period }),
  );
}

/** The figures of a report as text, to tell whether they changed between the review and the close. */
function serializeFigures({ total, gaps, open }: PeriodReport): string {
  return JSON.stringify([total, gaps, open]);
}

/** The paths of the period's saved reports, followed by the first unused one. A report is evidence, and never replaced. */
function listReportPaths(wanted: string): readonly string[] {
  const paths: string[] = [];
  for (let copy = 1; ; copy++) {
    const path = copy === 1 ? wanted : `${wanted}_${copy}`;
    paths.push(path);
    if (!existsSync(`${path}.txt`) && !existsSync(`${path}.json`)) return paths;
  }
}

// biome-ignore format: several to a line
const GAP_NAMES = [
  "first_full_number", "last_full_number", "count", "state", "time", "reason",
  "document_ref", "generated_by", "principal", "record",
];

function writeReport(report: PeriodReport, { output }: ConnectionOptions, name?: string): void {
  writeListing(output, report, { list: "gaps", columns: [], names: GAP_NAMES }, () => {
    process.stdout.write(reportText(report, name));
  });
}

function reportText(report: PeriodReport, name?: string): string {
  const { title, subtitle, sections } = reportDocument(report, name);
  return `${[formatCell(title), subtitle, ...sections.flatMap(sectionLines)].join("\n")}\n`;
}

/** Formats a section as aligned text. Unlike `writeRows`, it never truncates a cell. */
function sectionLines({ heading, columns, rows, notes }: ReportSection): readonly string[] {
  const cells = (columns === undefined || rows.length === 0 ? rows : [columns, ...rows]).map((row) =>
    row.map(formatCell),
  );
  const widths = (cells[0] ?? []).map((_, index) => Math.max(...cells.map((row) => widthOf(row[index] ?? ""))));
  const padded = (cell: string, index: number) => cell + " ".repeat((widths[index] ?? 0) - widthOf(cell));
  const lines = [...cells.map((row) => row.map(padded).join("  ").trimEnd()), ...notes.map(formatCell)];
  return ["", heading, ...lines.map((line) => `  ${line}`)];
}
