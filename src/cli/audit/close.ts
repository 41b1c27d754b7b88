import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { Command } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import {
  periodName,
  type ReportSection,
  reportDocument,
  reportName,
  type SignedReport,
} from "../../admin/period-report.js";
import { segment } from "../../client/rest/path-segment.js";
import { BackupTarget } from "../base/atomic-file.js";
import { type ConnectionOptions, connect, talksToServer } from "../base/connection.js";
import { period as periodValue } from "../base/dates.js";
import { asCommandFailure } from "../base/file-errors.js";
import { isInteractive, requireYes } from "../base/prompt.js";
import { widthOf } from "../output/box-table.js";
import { writeListing } from "../output/output.js";
import { shown } from "../output/tables.js";

interface CloseOptions extends ConnectionOptions {
  readonly reason: string;
  readonly folder: string;
  readonly generatedBy?: string;
  readonly hard?: true;
  readonly yes?: true;
}

/** The node reads every record of the sequence. */
const REPORT_DEADLINE_MS = 600_000;

function aboutPeriod(name: string, description: string): Command {
  return new Command(name)
    .description(description)
    .argument("<prefix>", "the sequence")
    .argument("<period>", "a month such as 2026-11, or a year, quarter, week or day", periodValue);
}

/** `folio report PREFIX PERIOD` */
export function reportCommand(): Command {
  const command = aboutPeriod("report", "show a month's numbers, its gaps, and what changed since it was closed");
  return talksToServer(command, ["folio report INV 2026-11", "folio report INV 2026-11 -o csv > gaps.csv"]).action(
    async (prefix: string, period: string, options: ConnectionOptions) => {
      writeReport(await readReport(prefix, period, options), options);
    },
  );
}

/** `folio close PREFIX PERIOD` */
export function closeCommand(): Command {
  const command = aboutPeriod("close", "review a month, close it, and save its report and checkpoint (administrators)")
    .option("--reason <text>", "why, for the audit trail", "period-end closing")
    .option("--generated-by <text>", "your name, for the report and the audit trail")
    .option("--hard", "close it permanently, for administrators too")
    .option("--folder <folder>", "where to save the report and the checkpoint", ".")
    .option("-y, --yes", "don't ask");
  return talksToServer(command, [
    "FOLIO_API_KEY=admin-demo folio close INV 2026-11",
    "FOLIO_API_KEY=admin-demo folio close INV 2026 --hard --yes --folder closings",
  ]).action(close);
}

async function close(prefix: string, period: string, options: CloseOptions): Promise<void> {
  const reviewed = options.yes ? undefined : await review(prefix, period, options);
  const path = unusedPath(join(options.folder, reportName({ prefix, period })));
  // Both are opened first: a folder that can't be written must not leave a closed month without its report.
  const document = await BackupTarget.open(`${path}.txt`, false);
  let checkpoint: BackupTarget | undefined;
  try {
    checkpoint = await BackupTarget.open(`${path}.json`, false);
    await connect(options).call({
      method: "POST",
      path: `/periods/${segment(prefix)}/close`,
      body: { period, mode: options.hard ? "hard" : "soft", reason: options.reason, generated_by: options.generatedBy },
      repeatability: "once",
    });
    process.stderr.write(`${periodName(period)} of ${prefix} is closed.\n`);
    const report = await readReport(prefix, period, options);
    await document.file.writeFile(`${reportText(report, basename(path))}\nDate, signature  ${"_".repeat(40)}\n`);
    await checkpoint.file.writeFile(`${JSON.stringify(report, undefined, 2)}\n`);
    await checkpoint.keep();
    await document.keep();
    const hasChanged = reviewed !== undefined && figuresOf(reviewed) !== figuresOf(report);
    if (hasChanged) process.stderr.write("The numbers changed while you were reading. This is the final report:\n");
    if (reviewed === undefined || hasChanged || options.output !== "table")
      writeReport(report, options, basename(path));
    process.stderr.write(`Saved the report as ${path}.txt and its checkpoint as ${path}.json. Keep both.\n`);
  } catch (error) {
    await Promise.all([document.discard(), checkpoint?.discard()]);
    throw asCommandFailure(error);
  }
}

/** Shows the report and asks. @throws CommandFailure unless the answer is yes */
async function review(prefix: string, period: string, options: CloseOptions): Promise<SignedReport> {
  if (!isInteractive()) {
    const message = `nothing was closed: without a terminal, review it with folio report ${prefix} ${period}, then add --yes`;
    throw new CommandFailure(exitCode.usage, message);
  }
  const report = await readReport(prefix, period, options);
  process.stdout.write(`${reportText(report)}\n`);
  if (!report.is_over) process.stderr.write("The period isn't over. Draws for its remaining days will be refused.\n");
  const how = options.hard ? " permanently? You can't undo this." : "?";
  await requireYes(`Close ${periodName(period)} of ${prefix}${how}`, "nothing was closed");
  return report;
}

async function readReport(prefix: string, period: string, options: ConnectionOptions): Promise<SignedReport> {
  const path = `/periods/${segment(prefix)}/report`;
  const client = connect(options, REPORT_DEADLINE_MS);
  return (await client.call({ method: "GET", path, query: { period }, repeatability: "read" })) as SignedReport;
}

function figuresOf({ total, gaps, open }: SignedReport): string {
  return JSON.stringify([total, gaps, open]);
}

/** An earlier report of the period is evidence, so it is never replaced. */
function unusedPath(wanted: string): string {
  for (let copy = 1; ; copy++) {
    const path = copy === 1 ? wanted : `${wanted}_${copy}`;
    if (!existsSync(`${path}.txt`) && !existsSync(`${path}.json`)) return path;
  }
}

const GAP_NAMES = [
  ...["first_full_number", "last_full_number", "count", "state", "time", "reason"],
  ...["document_ref", "generated_by", "principal", "record"],
];

function writeReport(report: SignedReport, { output }: ConnectionOptions, name?: string): void {
  writeListing(output, report, { list: "gaps", columns: [], names: GAP_NAMES }, () => {
    process.stdout.write(reportText(report, name));
  });
}

function reportText(report: SignedReport, name?: string): string {
  const { title, subtitle, sections } = reportDocument(report, name);
  return `${[shown(title), subtitle, ...sections.flatMap(sectionLines)].join("\n")}\n`;
}

/** Unlike a table on a terminal, nothing is cut off. */
function sectionLines({ heading, columns, rows, notes }: ReportSection): readonly string[] {
  const cells = (columns === undefined || rows.length === 0 ? rows : [columns, ...rows]).map((row) => row.map(shown));
  const widths = (cells[0] ?? []).map((_, place) => Math.max(...cells.map((row) => widthOf(row[place] ?? ""))));
  const padded = (cell: string, place: number) => cell + " ".repeat((widths[place] ?? 0) - widthOf(cell));
  const lines = [...cells.map((row) => row.map(padded).join("  ").trimEnd()), ...notes.map(shown)];
  return ["", heading, ...lines.map((line) => `  ${line}`)];
}
