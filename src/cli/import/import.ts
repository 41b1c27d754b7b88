import { Command, Option } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { readFormats } from "../../admin/format-history.js";
import { findCorrections, isForbidden, usesDocuments } from "../../admin/import/issued-numbers.js";
import { findProblem, type ImportPlan, planImport } from "../../admin/import/plan.js";
import {
  correctionLines,
  documentLines,
  previewLines,
  skippedLines,
  undatedLines,
} from "../../admin/import/preview.js";
import { fileNames, hasDocumentIds, type ReadOptions } from "../../admin/import/read-files.js";
import { localDayReader } from "../../admin/number-lists/date-column.js";
import { CLOSING_MODES, type ClosingMode } from "../../sequence/definition/closed-periods.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { writeLine, writeListing } from "../output/output.js";
import { addListOptions, readList, withFileName } from "./list-options.js";
import { type Outcome, SERIES, summarize, toJson } from "./report.js";
import { closePeriods, correctDates, pastPeriods, sendImport } from "./requests.js";

interface ImportOptions extends ConnectionOptions, ReadOptions {
  readonly write?: true;
  readonly reason?: string;
  readonly clientId?: string;
  readonly skipOthers?: true;
  readonly close?: ClosingMode;
}

export function importCommand(): Command {
  const command = new Command("import")
    .description("import the numbers of an old system (operators); without --write, only preview the import")
    .argument("<prefix>", "the sequence, with the format of the old numbers")
    .option("--write", "import the numbers, and correct the dates of those that Folio has; needs a --reason")
    .option("--reason <text>", "why, for the audit trail")
    .option("--client-id <text>", "who does it, for the audit trail")
    .addOption(new Option("--close <mode>", "also close past periods").choices(CLOSING_MODES))
    .option("--no-documents", "ignore what the numbers were used for")
    .option("--no-dates", "ignore the list's dates")
    .option("--skip-others", "ignore numbers that don't fit the sequence's format");
  return addServerOptions(addListOptions(command), [
    "folio import INV invoices-2025.csv",
    "FOLIO_API_KEY=admin-demo folio import INV invoices-2025.csv --write --reason 'from the old system'",
    "folio import INV export.xlsx --number-column Belegnummer --sheet 2025",
    "folio import INV 2025.csv 2026.csv --only Serie=A --void Status=cancelled",
  ]).action(importNumbers);
}

async function importNumbers(prefix: string, path: string, more: readonly string[], given: ImportOptions) {
  const { write: isWritten = false, reason = "", close, output } = given;
  if (isWritten && reason.trim() === "") {
    throw new CommandFailure(exitCode.usage, "--write needs a --reason, for the audit trail");
  }
  const client = connect(given);
  const { formats, timeZone } = await readFormats(client, prefix);
  const [definition] = formats;
  const today = localDayReader(timeZone)(Date.now());
  const sequence = { formats: [definition], timeZone, usesDocuments: await usesDocuments(client, prefix) } as const;
  const { list, options } = await readList([path, ...more], sequence, given);
  const linking = { hasDocumentIds: hasDocumentIds(list, options) };
  const plan = await withFileName(fileNames(list), () => planImport(definition, list, linking));
  const report = (outcome: Outcome, remarks: readonly string[]) => {
    const notes = [...list.notes, ...undatedLines(plan, today), ...documentLines(plan, list), ...remarks];
    if (output !== "table") writeListing(output, { prefix, ...toJson(plan, list, outcome), notes }, SERIES);
  };
  const show = (lines: readonly string[]) => {
    if (output === "table") for (const line of lines) writeLine(line);
  };
  show(previewLines(plan, list, today));
  const problem = findProblem(plan) ?? findMisfits(plan, options);
  if (problem !== undefined) {
    report({ isWritten: false, counts: undefined, corrections: [], closed: [] }, []);
    throw new CommandFailure(exitCode.usage, `${fileNames(list)}: ${problem}`);
  }
  const author = { prefix, reason: reason || "dry run", clientId: options.clientId };
  // The dry run rejects a list that would fail halfway before anything is written. It needs an operator's key.
  const expected = await sendImport(client, plan, { ...author, isDryRun: true }).catch((error: unknown) =>
    isForbidden(error) ? undefined : Promise.reject(error),
  );
  const corrections = expected?.repeated ? await findCorrections(client, sequence, list, plan) : [];
  show(correctionLines(corrections));
  const counts = isWritten ? await sendImport(client, plan, { ...author, isDryRun: false }) : expected;
  if (isWritten) await correctDates(client, corrections, author);
  const closed = close === undefined || counts === undefined ? [] : pastPeriods(definition, plan, today);
  if (isWritten && close !== undefined) await closePeriods(client, closed, { ...author, mode: close });
  const outcome = { isWritten, counts, corrections, closed };
  const skipped = isWritten ? [] : skippedLines(plan, definition, counts?.missing);
  report(outcome, skipped);
  show([...skipped, summarize(outcome, plan.voids.length)]);
}

function findMisfits({ series, misfits }: ImportPlan, { skipOthers }: ImportOptions): string | undefined {
  if (misfits.length > 0 && skipOthers !== true) {
    const subject = misfits.length === 1 ? "1 number doesn't" : `${misfits.length} numbers don't`;
    return `${subject} belong to the sequence: correct the list, or leave them out with --skip-others`;
  }
  return series.length === 0 ? "it has no numbers" : undefined;
}
