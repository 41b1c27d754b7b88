import { Command, Option } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { sequenceForms } from "../../admin/format-history.js";
import { timeZoneOf } from "../../admin/import/issued-numbers.js";
import { type ListReadingOptions, namesDocuments, namesOf } from "../../admin/import/merge-files.js";
import { type ImportPlan, planImport } from "../../admin/import/plan.js";
import { documentLines, previewLines, skippedLines } from "../../admin/import/preview.js";
import type { Counts } from "../../admin/import/send-batches.js";
import { CLOSING_MODES, type ClosingMode } from "../../sequence/definition/closed-periods.js";
import { type ConnectionOptions, connect, talksToServer } from "../base/connection.js";
import { writeLine, writeListing } from "../output/output.js";
import { aboutList, readList, readsList } from "./list-options.js";
import { type Done, jsonOf, SERIES } from "./report.js";
import { closePeriods, isForbidden, pastPeriods, takeOver } from "./requests.js";

interface ImportOptions extends ConnectionOptions, ListReadingOptions {
  readonly write?: true;
  readonly reason?: string;
  readonly clientId?: string;
  readonly documents: boolean;
  readonly skipOthers?: true;
  readonly close?: ClosingMode;
}

/** `folio import PREFIX FILE` */
export function importCommand(): Command {
  const command = new Command("import")
    .description("import the numbers of an old system (administrators); without --write, only preview the import")
    .argument("<prefix>", "the sequence, with the format of the old numbers")
    .option("--write", "import the numbers; needs a --reason")
    .option("--reason <text>", "why, for the audit trail")
    .option("--client-id <text>", "who does it, for the audit trail")
    .addOption(new Option("--close <mode>", "also close past periods").choices(CLOSING_MODES))
    .option("--no-documents", "ignore what the numbers were used for")
    .option("--skip-others", "ignore numbers that don't fit the sequence's format");
  return talksToServer(readsList(command), [
    "folio import INV invoices-2025.csv",
    "FOLIO_API_KEY=admin-demo folio import INV invoices-2025.csv --write --reason 'from the old system'",
    "folio import INV export.xlsx --number-column Belegnummer --sheet 2025",
    "folio import INV 2025.csv 2026.csv --only Serie=A --void Status=cancelled",
  ]).action(importNumbers);
}

async function importNumbers(
  prefix: string,
  path: string,
  more: readonly string[],
  options: ImportOptions,
): Promise<void> {
  const { write: isWritten = false, reason = "", documents, close, output } = options;
  if (isWritten && reason.trim() === "") {
    throw new CommandFailure(exitCode.usage, "--write needs a --reason, for the journal");
  }
  const client = connect(options);
  const [definition] = await sequenceForms(client, prefix);
  if (definition === undefined) throw new Error("a sequence has a definition");
  const timeZone = await timeZoneOf(client, prefix);
  const list = await readList([path, ...more], { forms: [definition], timeZone }, options);
  const linking = { withDocuments: documents, areDocumentsNamed: namesDocuments(list, options) };
  const plan = await aboutList(namesOf(list), () => planImport(definition, list, linking));
  const report = (done: Done, remarks: readonly string[]) => {
    const notes = [...list.notes, ...(documents ? documentLines(plan, list) : []), ...remarks];
    if (output !== "table") writeListing(output, { prefix, ...jsonOf(plan, list, done), notes }, SERIES);
  };
  const show = (lines: readonly string[]) => {
    if (output === "table") for (const line of lines) writeLine(line);
  };
  show(previewLines(plan, list, documents));
  const fault = faultOf(plan, options);
  if (fault !== undefined) {
    report({ isWritten: false, counts: undefined, closed: [] }, []);
    throw new CommandFailure(exitCode.usage, `${namesOf(list)}: ${fault}`);
  }
  const author = { prefix, reason: reason || "dry run", clientId: options.clientId };
  // A list that would be refused halfway is refused before anything is written.
  const rehearsed = await dryRunImport(client, plan, { ...author, isDryRun: true });
  const counts = isWritten ? await takeOver(client, plan, { ...author, isDryRun: false }) : rehearsed;
  const closed = close === undefined || counts === undefined ? [] : pastPeriods(definition, plan, timeZone);
  if (isWritten && close !== undefined) await closePeriods(client, prefix, closed, { ...author, mode: close });
  const done = { isWritten, counts, closed };
  const skipped = isWritten ? [] : skippedLines(plan, definition, counts?.missing);
  report(done, skipped);
  show([...skipped, sentenceOf(done, plan.voids.length)]);
}

/** undefined: only administrators may ask what would come of it. */
function dryRunImport(...asked: Parameters<typeof takeOver>): Promise<Counts | undefined> {
  return takeOver(...asked).catch((error: unknown) => (isForbidden(error) ? undefined : Promise.reject(error)));
}

function sentenceOf({ isWritten, counts, closed }: Done, voids: number): string {
  if (counts === undefined) {
    return "Nothing was written: --write takes the numbers over. With an administrator's key in FOLIO_API_KEY this command also checks whether the sequence takes them.";
  }
  const { takenOver, repeated } = counts;
  if (!isWritten) {
    const before = repeated === 0 ? "" : `; ${repeated} are there already`;
    const closes = closed.length === 0 ? "" : `, and closes ${closed.join(", ")}`;
    return `Nothing was written: --write takes ${takenOver} numbers over${voids === 0 ? "" : ` and voids ${voids}`}${before}${closes}.`;
  }
  const before = repeated === 0 ? "" : `; ${repeated} were there already`;
  return `${takenOver} numbers were taken over${before}.${voids === 0 ? "" : ` Void: ${voids}.`}${closed.length === 0 ? "" : ` Closed: ${closed.join(", ")}.`}`;
}

/** Why the list is not taken over as it is. */
function faultOf({ series, misfits, scattered }: ImportPlan, { skipOthers }: ImportOptions): string | undefined {
  const disputed = series.reduce((sum, one) => sum + one.disputed.length, 0);
  if (disputed > 0)
    return `${disputed} numbers stand there for several documents: correct the list, or say --no-documents`;
  if (scattered.length > 0) {
    const [{ documentRef, fullNumbers }] = scattered as [ImportPlan["scattered"][number]];
    const numbers = fullNumbers.slice(0, 3).join(", ");
    return `${documentRef} has several numbers that do not follow each other (${numbers}): say --no-documents, or name another --document-column`;
  }
  if (misfits.length > 0 && skipOthers !== true) {
    const none = misfits.length === 1 ? "1 number is" : `${misfits.length} numbers are`;
    return `${none} none of the sequence's: correct the list, or leave them out by --skip-others`;
  }
  return series.length === 0 ? "it has no numbers" : undefined;
}
