import { Command, Option } from "commander";
import { CommandFailure, FORBIDDEN } from "../../admin/errors.js";
import { exitCode, exitCodeOf } from "../../admin/exit-code.js";
import type { SeriesList } from "../../admin/import/group-by-series.js";
import { usesDocuments } from "../../admin/import/issued-numbers.js";
import { findProblem, type ImportPlan, type ImportRun, planImport } from "../../admin/import/plan.js";
import {
  correctionLines,
  describeSeries,
  documentLines,
  previewLines,
  skippedLines,
  sourceLines,
  undatedLines,
} from "../../admin/import/preview.js";
import { fileNames, hasDocumentIds, type JoinedList, type ReadOptions } from "../../admin/import/read-files.js";
import type { Finding } from "../../admin/import/reconcile.js";
import { type Counts, dryRunImport, type Post } from "../../admin/import/send.js";
import { readSingleTarget, readTarget, type Target } from "../../admin/import/target.js";
import type { NumberList } from "../../admin/number-lists/number-list.js";
import { abridge } from "../../admin/spreadsheet/rows.js";
import { FolioError } from "../../client/error.js";
import type { FolioRestClient } from "../../client/rest/client.js";
import { segment } from "../../client/rest/path-segment.js";
import { CLOSING_MODES, type ClosingMode, daysOfPeriod, dayText } from "../../sequence/definition/closed-periods.js";
import type { Definition } from "../../sequence/definition/definition.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { forEach } from "../base/many-sequences.js";
import { type Listing, writeLine, writeListing } from "../output/output.js";
import { Progress } from "../output/progress.js";
import { addListOptions, readList, withFileName } from "./list-options.js";
import { isForTenants, readTenantLists, TENANTS_AT_ONCE } from "./tenant-lists.js";

interface ImportOptions extends ConnectionOptions, ReadOptions {
  readonly write?: true;
  readonly reason?: string;
  readonly clientId?: string;
  readonly skipOthers?: true;
  readonly close?: ClosingMode;
}

export function importCommand(): Command {
  const command = new Command("import")
    .description("import numbers from a previous system (operators); without --write, only preview the import")
    .argument(
      "<prefix>",
      "the sequence to import into, whose format must match the numbers; or '*:INV' with --tenant-column",
    )
    .option("--write", "import the numbers, and correct the dates of existing ones; requires --reason")
    .option("--reason <text>", "the reason to record in the audit trail")
    .option("--client-id <text>", "the client id to record in the audit trail")
    .addOption(new Option("--close <mode>", "also close past periods").choices(CLOSING_MODES))
    .option("--no-documents", "ignore the list's document references")
    .option("--no-dates", "ignore the list's dates")
    .option("--skip-others", "ignore numbers that don't match the sequence's format");
  return addServerOptions(addListOptions(command), [
    "folio import INV invoices-2025.csv",
    "FOLIO_API_KEY=admin-demo folio import INV invoices-2025.csv --write --reason 'from the old system'",
    "folio import INV export.xlsx --number-column Belegnummer --sheet 2025",
    "folio import INV 2025.csv 2026.csv --only Serie=A --void Status=cancelled",
    "folio import '*:INV' all-customers.csv --tenant-column Company",
  ]).action(importNumbers);
}

async function importNumbers(prefix: string, path: string, more: readonly string[], given: ImportOptions) {
  const { write: isWritten = false, reason = "", output } = given;
  if (isWritten && reason.trim() === "") {
    throw new CommandFailure(exitCode.usage, "--write requires --reason for the audit trail");
  }
  if (isForTenants(prefix, given)) return importTenants(prefix, [path, ...more], given);
  const client = connect(given);
  const { notes: creation, ...target } = await readSingleTarget(client, prefix);
  const { today } = target;
  const { list, options } = await readList([path, ...more], target, given);
  const plan = await planList(target, list, options);
  const report = (outcome: Outcome, remarks: readonly string[]) => {
    const notes = [...creation, ...list.notes, ...undatedLines(plan, today), ...documentLines(plan, list), ...remarks];
    if (output !== "table") writeListing(output, { prefix, ...toJson(plan, list, outcome), notes }, SERIES);
  };
  const show = (lines: readonly string[]) => {
    if (output === "table") for (const line of lines) writeLine(line);
  };
  show([...creation, ...previewLines(plan, list, today)]);
  const problem = findProblem(plan) ?? findMisfits(plan, options);
  if (problem !== undefined) {
    report({ isWritten: false, counts: undefined, corrections: [], closed: [] }, []);
    throw new CommandFailure(exitCode.usage, `${fileNames(list)}: ${problem}`);
  }
  const { expected, write } = await prepare(client, target, list, plan, options);
  show(correctionLines(expected.corrections));
  const outcome = isWritten ? await write() : expected;
  const skipped = isWritten ? [] : skippedLines(plan, target.formats[0], outcome.counts?.missing);
  report(outcome, skipped);
  show([...skipped, summarize(outcome, plan.voids.length)]);
}

/** Imports each tenant's rows into its own sequence. Every tenant is dry-run before any is written. */
async function importTenants(pattern: string, paths: readonly string[], given: ImportOptions): Promise<void> {
  const client = connect(given);
  const purpose = (await usesDocuments(client, pattern)) ? { usesDocuments: true } : {};
  const { list, options, tenants } = await readTenantLists(client, pattern, paths, purpose, given);
  const show = (line: string) => options.output === "table" && writeLine(line);
  for (const line of sourceLines(list)) show(line);
  const unused = new Set<string>();
  const added = () => tenants.map(({ tenant }) => tenant).filter((tenant) => unused.has(tenant));
  const writers = new Map<string, () => Promise<string>>();
  const { columns, examples, alternatives, notes } = list;
  await forEach(tenants, options.write ? options : { ...options, dryRun: true }, {
    atOnce: TENANTS_AT_ONCE,
    report: () => ({ written: options.write === true, new_tenants: added(), columns, examples, alternatives, notes }),
    onPreviewed: () => show(`new tenants (${unused.size}): ${abridge(added()) || "none"}`),
    preview: async ({ tenant, prefix, list: own, problem }) => {
      if (problem !== undefined) throw new CommandFailure(exitCode.usage, problem);
      const target = await readTarget(client, prefix);
      if (target.config.was_deleted) {
        const remedy = `remove its rows, or import it by name with folio import ${prefix} and a list of all its numbers`;
        const message = `${prefix} was deleted, and may have issued numbers that the list lacks: ${remedy}`;
        throw new CommandFailure(exitCode.usage, message);
      }
      if (target.config.version === 0) unused.add(tenant);
      const { detail, isDone, write } = await prepareTenant(client, target, own, options);
      if (options.write && !isDone) writers.set(prefix, write);
      return { detail, isDone };
    },
    run: ({ prefix }) => (writers.get(prefix) as () => Promise<string>)(),
  });
  if (!options.write) show("Nothing was written. Add --write to import the numbers.");
}

async function prepareTenant(client: FolioRestClient, target: Target, list: JoinedList, options: ImportOptions) {
  const plan = await planList(target, list, options);
  const [misfit] = plan.misfits;
  const example = misfit === undefined ? "" : ` (line ${misfit.line}: ${misfit.text}: ${misfit.reason})`;
  const problem = findProblem(plan) ?? findMisfits(plan, options)?.concat(example);
  if (problem !== undefined) throw new CommandFailure(exitCode.usage, problem);
  const { expected, write } = await prepare(client, target, list, plan, options);
  const { counts, corrections, closed } = expected;
  const voids = plan.voids.length;
  const remarks = [
    target.config.version === 0 ? "new tenant" : "",
    ...plan.series.map(describeSeries),
    counts?.repeated ? `${counts.repeated} already exist` : "",
    voids === 0 ? "" : `${voids} void`,
    ...(plan.shared === undefined ? [] : documentLines(plan, list)),
    ...undatedLines(plan, target.today),
    ...correctionLines(corrections),
    ...skippedLines(plan, target.formats[0], counts?.missing),
  ];
  return {
    detail: remarks.filter((remark) => remark !== "").join("; "),
    isDone: counts?.takenOver === 0 && voids + corrections.length + closed.length === 0,
    write: async () => summarize(await write(), voids),
  };
}

function planList({ formats: [definition] }: Target, list: JoinedList, options: ImportOptions): Promise<ImportPlan> {
  const linking = { hasDocumentIds: hasDocumentIds(list, options) };
  return withFileName(fileNames(list), () => planImport(definition, list, linking));
}

/** Dry-runs the import. @returns what it would do, and a function that does it */
async function prepare(
  client: FolioRestClient,
  target: Target,
  list: JoinedList,
  plan: ImportPlan,
  options: ImportOptions,
) {
  const { close } = options;
  const { prefix } = target.config;
  const numbersTotal = countNumbers(plan.runs);
  // An import for many tenants counts tenants instead.
  const track = (title: string) => (options.tenantColumn ? undefined : new Progress({ title, numbersTotal }));
  const checking = track("checking");
  const dryRun = await dryRunImport(client, target, list, plan, poster(client, prefix, options, checking));
  checking?.done({ isResult: false });
  const { counts, corrections } = dryRun;
  const closed = close === undefined ? [] : pastPeriods(target.formats[0], plan, target.today);
  const write = async (): Promise<Outcome> => {
    const importing = track("importing");
    const written = await dryRun.write(poster(client, prefix, options, importing));
    importing?.done({ isResult: false });
    for (const period of closed) {
      const body = { period, mode: close, reason: options.reason, client_id: options.clientId };
      await client.call({ method: "POST", path: `/periods/${segment(prefix)}/close`, body, repeatability: "once" });
    }
    return { isWritten: true, counts: written, corrections, closed };
  };
  return { expected: { isWritten: false, counts, corrections, closed }, write };
}

function findMisfits({ series, misfits }: ImportPlan, { skipOthers }: ImportOptions): string | undefined {
  if (misfits.length > 0 && skipOthers !== true) {
    const subject = misfits.length === 1 ? "1 number doesn't" : `${misfits.length} numbers don't`;
    return `${subject} belong to the sequence: correct the list, or ignore them with --skip-others`;
  }
  return series.length === 0 ? "the list contains no numbers" : undefined;
}

/** The part of the report that -o csv prints. */
const SERIES: Listing = {
  list: "series",
  columns: [],
  names: ["period", "scope_key", "count", "first_full_number", "last_full_number", "missing", "twice", "disputed"],
};

export interface Outcome {
  readonly isWritten: boolean;
  /** In a dry run, what would be imported; undefined if the cluster wasn't asked. */
  readonly counts: Counts | undefined;
  readonly corrections: readonly Finding[];
  /** The names of the periods that are closed along with the import. */
  readonly closed: readonly string[];
}

function summarize({ isWritten, counts, corrections, closed }: Outcome, voids: number): string {
  if (counts === undefined) {
    return "Nothing was written. Add --write to import the numbers. If FOLIO_API_KEY holds an operator's key, this command also checks whether the sequence accepts them.";
  }
  const { takenOver, repeated } = counts;
  const unless = (isNone: boolean, text: string) => (isNone ? "" : text);
  const dates = `${corrections.length} ${corrections.length === 1 ? "date" : "dates"}`;
  const parts = isWritten
    ? [
        `${takenOver} numbers were imported${unless(repeated === 0, `; ${repeated} already existed`)}.`,
        unless(voids === 0, ` Void: ${voids}.`),
        unless(corrections.length === 0, ` Corrected: ${dates}.`),
        unless(closed.length === 0, ` Closed: ${closed.join(", ")}.`),
      ]
    : [
        `Nothing was written: --write imports ${takenOver} numbers`,
        unless(voids === 0, ` and voids ${voids}`),
        unless(corrections.length === 0, ` and corrects ${dates}`),
        unless(repeated === 0, `; ${repeated} already exist`),
        `${unless(closed.length === 0, `, and closes ${closed.join(", ")}`)}.`,
      ];
  return parts.join("");
}

function toJson(
  { series, voids, misfits, scattered, emptyLines, similarScopes }: ImportPlan,
  { columns, examples, alternatives, sheets, assumedEncoding }: NumberList,
  { isWritten, counts, corrections, closed }: Outcome,
): object {
  const { takenOver = 0, repeated = 0 } = counts ?? {};
  return {
    written: isWritten,
    taken_over: isWritten ? takenOver : 0,
    repeated: isWritten ? repeated : 0,
    voided: isWritten ? voids.length : 0,
    corrected: isWritten ? corrections.length : 0,
    closed: isWritten ? closed : [],
    // What --write would do.
    dry_run:
      isWritten || counts === undefined
        ? null
        : { taken_over: takenOver, repeated, voided: voids.length, corrected: corrections.length, closed },
    columns,
    examples,
    alternatives,
    corrections: corrections.map(({ firstFullNumber, date, listedDates }) => ({
      full_number: firstFullNumber,
      old_document_date: date,
      document_date: listedDates[0],
    })),
    sheets: sheets.map(({ name, isRead, isHidden }) => ({ name, read: isRead, hidden: isHidden })),
    assumed_encoding: assumedEncoding ?? null,
    // Scripts may still read this field. An import stops at dates that it can't read.
    date_fault: null,
    series: series.map(({ period, scopeKey, numbers, twice, disputed, dateConflicts, missing, missingCounters }) => ({
      period,
      scope_key: scopeKey,
      count: numbers.length,
      first_full_number: numbers[0]?.fullNumber,
      last_full_number: numbers.at(-1)?.fullNumber,
      twice: twice.map(repeatedToJson),
      disputed: disputed.map(repeatedToJson),
      date_conflicts: dateConflicts.map(repeatedToJson),
      missing,
      first_missing_counters: missingCounters,
    })),
    misfits,
    scattered_documents: scattered.map(({ documentRef, fullNumbers }) => ({
      document_ref: documentRef,
      full_numbers: fullNumbers,
    })),
    lines_without_number: emptyLines,
    similar_scopes: similarScopes,
  };
}

function repeatedToJson({ fullNumber, lines }: SeriesList["twice"][number]): object {
  return { full_number: fullNumber, lines };
}

function countNumbers(runs: readonly ImportRun[]): number {
  return runs.reduce((sum, { count }) => sum + count, 0);
}

/** Sends the calls of a dry run or an import, and says in each error how far it got. */
function poster(client: FolioRestClient, prefix: string, options: ImportOptions, progress: Progress | undefined): Post {
  let isBegun = false;
  return async (path, fields, batch = []) => {
    const isDryRun = "dry_run" in fields;
    const body = { ...fields, reason: options.reason || "dry run", client_id: options.clientId };
    const response = await client.call({ method: "POST", path, body, repeatability: "read" }).catch((error) => {
      // dryRunImport handles these errors itself.
      const handled = isDryRun ? FORBIDDEN : path.startsWith("/dates/") ? ["CONFLICT"] : [];
      if (!(error instanceof FolioError) || handled.includes(error.code)) throw error;
      const code = exitCodeOf(error.code);
      if (batch.length > 0) throw new CommandFailure(code, explainFailure(error, batch, prefix, isBegun));
      const undone = path === "/void" ? "could not be voided" : "dates could not be corrected";
      throw new CommandFailure(code, `the numbers were imported, but some ${undone}: ${error.message}`);
    });
    progress?.numbers(countNumbers(batch));
    isBegun = !isDryRun;
    return response;
  };
}

function explainFailure(error: FolioError, batch: readonly ImportRun[], prefix: string, isPart: boolean): string {
  const sentence = `${batch.at(0)?.fullNumber} to ${batch.at(-1)?.fullNumber}: ${error.message}`;
  if (error.code !== "CONFLICT") {
    return isPart ? `${sentence}; earlier numbers were imported: run the command again to continue` : sentence;
  }
  // Retrying won't help, so say what will.
  if (error.field.endsWith("document_ref"))
    return `${sentence}. If the list uses different document ids than your draws, use --no-documents`;
  if (!/\bdrawn\b/.test(error.message)) return sentence;
  return `${sentence}. folio reconcile ${prefix} FILE compares the list with Folio's numbers, and folio correct-date changes a date`;
}

/** The list's periods that ended before today. */
function pastPeriods(definition: Definition, { series }: ImportPlan, today: string): readonly string[] {
  return [...new Set(series.map(({ period }) => period))].filter((period) => {
    const days = daysOfPeriod(definition, period);
    return days !== undefined && dayText(days.last) < today;
  });
}
