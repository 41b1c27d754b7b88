import { Option } from "@commander-js/extra-typings";
import { FolioError } from "../../../client/error.js";
import { CLOSING_MODES, type Definition, daysOfPeriod, dayText } from "../../../sequence/public/definitions.js";
import { localName, tenantOf } from "../../../sequence/public/names.js";
import type { Api } from "../../api-calls/calls.js";
import { CommandFailure, errorCause, FORBIDDEN } from "../../api-calls/errors.js";
import { exitCode, exitCodeOf } from "../../api-calls/exit-code.js";
import { findLostRange, voidAdvice } from "../../lists/after-restore.js";
import { continuationAdvice } from "../../lists/deleted.js";
import type { SeriesList } from "../../lists/importing/group-by-series.js";
import { type LostId, roundedIds } from "../../lists/importing/lost-ids.js";
import { movedDateNotes, zoneProblem } from "../../lists/importing/moved-dates.js";
import { findProblem, type ImportPlan, type ImportRun } from "../../lists/importing/plan.js";
import { planList } from "../../lists/importing/plan-list.js";
import {
  correctionLines,
  correctionWarnings,
  dateLines,
  describeSeries,
  documentLines,
  drawnMeanwhileLines,
  idWarnings,
  lostIdLines,
  nearMissWarnings,
  planLines,
  skippedLines,
  sourceLines,
} from "../../lists/importing/preview.js";
import { type Counts, dryRunImport, type Sender } from "../../lists/importing/send.js";
import { nearMissesJson, nearMissProblem } from "../../lists/near-misses.js";
import { fileNames, type JoinedList } from "../../lists/read-files.js";
import type { Finding } from "../../lists/reconciling/findings.js";
import { readDocumentUse } from "../../lists/reconciling/issued-numbers.js";
import { abridge } from "../../lists/spreadsheet/rows.js";
import { type Tally, withLeftOut } from "../../lists/tally.js";
import { creationLines, readSingleTarget, readTarget, type Target } from "../../lists/target.js";
import { type UnfinishedImport, unfinishedLines } from "../../lists/unfinished.js";
import { addServerOptions, connect } from "../base/connection.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { forEach, type Note } from "../base/many-sequences.js";
import { isOutage } from "../base/sequence-outcomes.js";
import { REPEATABLE_WRITE } from "../effects.js";
import { NOT_SHARED, PARTLY_DONE, TOO_NEW, WRITE_CODES } from "../exit-codes.js";
import { type Listing, writeLine, writeListing } from "../output/output.js";
import { Progress } from "../output/progress.js";
import { explainInterruption } from "./interruption.js";
import {
  addListOptions,
  columnsJson,
  connectForList,
  dryRunOption,
  IMPORT_DEADLINE_MS,
  monthExport,
  readList,
  warn,
  withFileName,
} from "./list-options.js";
import { isForTenants, missingSequenceLines, readTenantLists, TENANTS_AT_ONCE } from "./tenant-lists.js";

function declareImport() {
  const command = defineCommand("import", {
    effect: REPEATABLE_WRITE,
    exitCodes: {
      ...WRITE_CODES,
      2: "invalid command, value or list, or not confirmed",
      3: NOT_SHARED,
      4: `the list conflicts with the sequence's numbers, documents or closed periods, the definition changed meanwhile, the tenant is suspended, or ${TOO_NEW}`,
      6: PARTLY_DONE,
    },
  })
    .description("import numbers from a previous system (operators); without --write, only preview the import")
    .argument(
      "<prefix>",
      "the sequence to import into, whose format must match the numbers; or '*:INV' with --tenant-column",
    )
    .option("--write", "import the numbers, and correct the dates of existing ones; requires --reason")
    .addOption(dryRunOption())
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
  ]);
}

type ImportOptions = OptionsOf<typeof declareImport>;

export function importCommand() {
  return declareImport().action(importNumbers);
}

async function importNumbers(prefix: string, path: string, more: readonly string[], given: ImportOptions) {
  const { write: isWritten = false, reason = "", output } = given;
  if (isWritten && reason.trim() === "") {
    throw new CommandFailure(exitCode.usage, "--write requires --reason for the audit trail");
  }
  if (isForTenants(prefix, given)) return importTenants(prefix, [path, ...more], given);
  const client = connectForList(given, IMPORT_DEADLINE_MS);
  const { notes: creation, warnings, ...target } = await readSingleTarget(client, prefix);
  const show = (lines: readonly string[]) => {
    if (output === "table") for (const line of lines) writeLine(line);
  };
  show(creation);
  // JSON and CSV are only printed after the import, so print these warnings now.
  if (output !== "table") warn(warnings);
  const { list, options } = await readList([path, ...more], target, given);
  show(sourceLines(list));
  const plan = await withFileName(fileNames(list), () => planList(client, target, list, options));
  const shown = new Set<string>();
  const note = (lines: readonly string[]) => {
    show(lines.filter((line) => !shown.has(line)));
    for (const line of lines) shown.add(line);
  };
  const report = (outcome: Outcome) => {
    if (output === "table") return;
    const remarks = [...dateLines(plan, target.today), ...movedDateNotes(target, plan), ...documentLines(plan, list)];
    const notes = [...creation, ...list.notes, ...remarks, ...outcomeLines(target, plan, outcome)];
    writeListing(output, { prefix, ...toJson(plan, outcome), ...sourceJson(list), notes }, SERIES);
    const leftOut =
      output === "csv" ? [...list.notes, ...movedDateNotes(target, plan), ...leftOutLines(plan.tally)] : [];
    warn([
      ...idWarnings(plan.runs),
      ...(isWritten ? [] : nearMissWarnings(plan)),
      ...outcomeWarnings(target, outcome),
      ...leftOut,
    ]);
  };
  show([...planLines(plan, list, target.today, true), ...movedDateNotes(target, plan)]);
  // The import stops if the list contradicts itself, if it shows that a restore lost a granted range, or if it has
  // "misfits": numbers that don't belong to the sequence.
  const problem =
    findProblem(plan) ??
    (await findLostRange(client, prefix, plan.tally)) ??
    findMisfits(plan, options) ??
    (isWritten ? zoneProblem(target, plan) : undefined);
  if (problem !== undefined) {
    report(NOT_CHECKED);
    throw new CommandFailure(exitCode.usage, `${fileNames(list)}: ${problem}`);
  }
  const { expected, write } = await prepare(client, target, list, plan, options, note);
  const outcome = isWritten ? await explainInterruption(list, options, write(note)) : expected;
  report(outcome);
  show([withLeftOut(summarize(outcome, plan.voids.length), "Left out", plan.tally.describe())]);
  if (isWritten && tenantOf(prefix) !== "") await adviseOtherSequences(client, prefix, [tenantOf(prefix)]);
}

function leftOutLines(tally: Tally | undefined): readonly string[] {
  return [withLeftOut("", "Left out", tally?.describe() ?? [])].filter((line) => line !== "");
}

/**
 * Tells the user which other shared sequences the tenants still lack. A failed lookup is ignored, because the import
 * has succeeded.
 */
async function adviseOtherSequences(client: Api, pattern: string, tenants: readonly string[]) {
  const lines = missingSequenceLines(client, localName(pattern), tenants);
  warn(await lines.catch((error: unknown) => (error instanceof FolioError ? [] : Promise.reject(error))));
}

/** Imports each tenant's rows into its own sequence. Every tenant is dry-run before any is written. */
async function importTenants(pattern: string, paths: readonly string[], given: ImportOptions): Promise<void> {
  const client = connectForList(given, IMPORT_DEADLINE_MS);
  const purpose = await readDocumentUse(client, pattern);
  const { list, options, tenants, sumUp } = await readTenantLists(client, pattern, paths, purpose, given);
  const show = (line: string) => options.output === "table" && writeLine(line);
  for (const line of sourceLines(list)) show(line);
  if (options.output === "csv") warn(list.notes);
  // The tenants that have no copy of the sequence yet (its version is 0), so that the import creates one.
  const newTenants = new Set<string>();
  const added = () => tenants.map(({ tenant }) => tenant).filter((tenant) => newTenants.has(tenant));
  // The preview leaves a function here for each prefix, which `run` calls to do the import.
  const writers = new Map<string, (note: Note) => Promise<string>>();
  const imported: string[] = [];
  // A tally counts the rows that were used and those that were left out, with the reasons.
  const tallies = new Map<string, Tally>();
  let tally: Tally | undefined;
  const finished = forEach(tenants, options.write ? options : { ...options, dryRun: true }, {
    atOnce: TENANTS_AT_ONCE,
    ...(options.write && { caution: "Until a tenant is done, a draw can repeat one of its old numbers" }),
    report: () => ({
      written: options.write === true,
      new_tenants: added(),
      ...sourceJson(list),
      notes: list.notes,
      ...tally?.toJson(),
    }),
    onPreviewed: () => {
      tally = sumUp((prefix) => tallies.get(prefix));
      show(`new tenants (${newTenants.size}): ${abridge(added()) || "none"}`);
    },
    preview: async ({ tenant, prefix, list: ownRows, problem }, note) => {
      if (problem !== undefined) throw new CommandFailure(exitCode.usage, problem);
      const target = await readTarget(client, prefix);
      if (target.config.was_deleted) {
        const remedy = `remove its rows, or import it by name with folio import ${prefix}`;
        const message = `${prefix} was deleted, and may have issued numbers that the list lacks: ${remedy}`;
        throw new CommandFailure(exitCode.usage, `${message}. ${await continuationAdvice(client, prefix)}`);
      }
      if (target.config.version === 0) newTenants.add(tenant);
      const { detail, isDone, write, tally: ownTally } = await prepareTenant(client, target, ownRows, options, note);
      tallies.set(prefix, ownTally);
      if (isDone) imported.push(tenant);
      else if (options.write) writers.set(prefix, write);
      return { detail, isDone };
    },
    run: async ({ tenant, prefix }, note) => {
      const detail = await (writers.get(prefix) as (note: Note) => Promise<string>)(note);
      imported.push(tenant);
      return detail;
    },
  }).catch((error: unknown) => (error instanceof CommandFailure ? error : Promise.reject(error)));
  const failure = await (options.write ? explainInterruption(list, options, finished) : finished);
  const isReachable = failure === undefined || !isOutage(failure.exitCode);
  if (options.write && isReachable) await adviseOtherSequences(client, pattern, imported.sort());
  if (failure !== undefined) throw failure;
  const ending = options.write ? [] : ["Nothing was written. Add --write to import the numbers."];
  const verdict = [...ending, ...leftOutLines(tally)].join(" ");
  if (verdict !== "") show(verdict);
  if (options.output === "csv") warn(leftOutLines(tally));
}

async function prepareTenant(client: Api, target: Target, list: JoinedList, options: ImportOptions, note: Note) {
  const plan = await withFileName(fileNames(list), () => planList(client, target, list, options));
  const lines = [...planLines(plan, list, target.today, false), ...movedDateNotes(target, plan)];
  note([...creationLines(target.config), ...lines], toJson(plan, NOT_CHECKED));
  const [misfit] = plan.misfits;
  const example =
    misfit === undefined || (options.skipOthers && plan.series.length > 0)
      ? ""
      : ` (line ${misfit.line}: ${misfit.text}: ${misfit.reason})`;
  const problem =
    findProblem(plan) ??
    (await findLostRange(client, target.config.prefix, plan.tally)) ??
    findMisfits(plan, options)?.concat(example) ??
    (options.write ? zoneProblem(target, plan) : undefined);
  if (problem !== undefined) throw new CommandFailure(exitCode.usage, problem);
  const { expected, write } = await prepare(client, target, list, plan, options, note);
  const { counts, corrections, closed } = expected;
  const voids = plan.voids.length;
  note([], outcomeJson(expected, voids));
  const remarks = [
    target.config.version === 0 ? "new tenant" : "",
    ...plan.series.map(describeSeries),
    counts?.repeated ? `${counts.repeated} already exist` : "",
    voids === 0 ? "" : `${voids} void`,
  ];
  return {
    detail: remarks.filter((remark) => remark !== "").join("; "),
    isDone: counts?.imported === 0 && voids + corrections.length + closed.length === 0,
    write: tenantWriter(write, voids),
    tally: plan.tally,
  };
}

/** Separate from `prepareTenant`, so that thousands of waiting tenants don't keep their plans in memory. */
function tenantWriter(write: (note: Note) => Promise<Outcome>, voids: number) {
  return async (note: Note) => {
    const outcome = await write(note);
    note([], outcomeJson(outcome, voids));
    return summarize(outcome, voids);
  };
}

/** What the cluster's response adds to `planLines`. */
function outcomeLines(target: Target, plan: ImportPlan, outcome: Outcome): readonly string[] {
  if (outcome === NOT_CHECKED) return [];
  const { isWritten, counts } = outcome;
  const skipped = isWritten ? [] : skippedLines(plan, target.formats[0], counts?.missing);
  return [...skipped, ...outcomeWarnings(target, outcome)];
}

function outcomeWarnings({ timeZone }: Target, outcome: Outcome): readonly string[] {
  const { counts, corrections, lostIds, unfinished } = outcome;
  return [
    ...correctionWarnings(corrections, timeZone),
    ...lostIdLines(lostIds),
    ...drawnMeanwhileLines(counts),
    ...unfinishedLines(unfinished),
  ];
}

/** Dry-runs the import of one sequence, alone or under a pattern. @returns what it would do, and a function that does it */
async function prepare(
  client: Api,
  target: Target,
  list: JoinedList,
  plan: ImportPlan,
  options: ImportOptions,
  notePreview: Note,
) {
  const { close: mode, reason = "", clientId } = options;
  const { prefix } = target.config;
  const numbersTotal = countNumbers(plan.runs);
  // An import for many tenants counts tenants instead.
  const track = (title: string) => (options.tenantColumn ? undefined : new Progress({ title, numbersTotal }));
  const checking = track("checking");
  const dryRun = await dryRunImport(target, list, plan, {
    ...sender(client, prefix, options, checking),
    exportMonth: (month) => monthExport(connect(options, IMPORT_DEADLINE_MS), prefix)(month),
  });
  checking?.done({ isResult: false });
  const { counts, corrections, lostIds } = dryRun;
  const closed = mode === undefined ? [] : pastPeriods(target.formats[0], plan, target.today);
  // An earlier import may have stopped before the end of its list. Once a draw has moved the counter past that end
  // (`skipped`), the numbers that weren't imported are ordinary gaps. We then only warn about them if this command
  // closes their period, because that may make the gaps permanent.
  const unfinished = dryRun.unfinished.filter(({ skipped, period }) => !skipped || closed.includes(period));
  const expected = { isWritten: false, counts, corrections, lostIds, closed, unfinished };
  notePreview(correctionLines(corrections));
  notePreview(outcomeLines(target, plan, { ...expected, isWritten: options.write === true }));
  const write = async (note: Note): Promise<Outcome> => {
    const importing = track("importing");
    const written = await dryRun.write(sender(client, prefix, options, importing));
    importing?.done({ isResult: false });
    note(drawnMeanwhileLines(written));
    for (const period of closed) {
      if (mode) await client.call("closePeriod", { prefix, period, mode, reason, client_id: clientId });
    }
    return { ...expected, isWritten: true, counts: written };
  };
  return { expected, write };
}

/** The error for a list with numbers that don't belong to the sequence, or with no numbers at all. */
function findMisfits(
  { series, misfits, nearMisses }: ImportPlan,
  { skipOthers, write }: ImportOptions,
): string | undefined {
  if (misfits.length > 0 && skipOthers !== true) {
    const subject = misfits.length === 1 ? "1 number doesn't" : `${misfits.length} numbers don't`;
    return `${subject} belong to the sequence: correct the list, or ignore them with --skip-others`;
  }
  if (series.length === 0) return "the list contains no numbers";
  return write && nearMissProblem(nearMisses);
}

/** The part of the report that -o csv prints. `toJson` explains "twice" and "disputed". */
const SERIES: Listing = {
  list: "series",
  columns: [],
  names: ["period", "scope_key", "count", "first_full_number", "last_full_number", "missing", "twice", "disputed"],
};

export interface Outcome {
  readonly isWritten: boolean;
  /** In a dry run, what would be imported; undefined if the cluster wasn't asked. */
  readonly counts: Counts | undefined;
  /** The numbers that Folio already has, and whose dates the list corrects. */
  readonly corrections: readonly Finding[];
  /** The numbers that an earlier import stored without their document's id, or with a rounded form of it. */
  readonly lostIds: readonly LostId[];
  /** The names of the periods that are closed along with the import. */
  readonly closed: readonly string[];
  /** The earlier imports that end beyond this list. */
  readonly unfinished: readonly UnfinishedImport[];
}

/** The list has a problem, so the cluster wasn't asked. */
const NOT_CHECKED: Outcome = {
  isWritten: false,
  counts: undefined,
  corrections: [],
  lostIds: [],
  closed: [],
  unfinished: [],
};

function summarize({ isWritten, counts, corrections, closed }: Outcome, voids: number): string {
  if (counts === undefined) {
    return "Nothing was written. Add --write to import the numbers. If FOLIO_API_KEY holds an operator's key, this command also checks whether the sequence accepts them.";
  }
  const { imported, repeated } = counts;
  const unless = (isNone: boolean, text: string) => (isNone ? "" : text);
  const dates = `${corrections.length} ${corrections.length === 1 ? "date" : "dates"}`;
  const parts = isWritten
    ? [
        `${imported} numbers were imported${unless(repeated === 0, `; ${repeated} already existed`)}.`,
        unless(voids === 0, ` Void: ${voids}.`),
        unless(corrections.length === 0, ` Corrected: ${dates}.`),
        unless(closed.length === 0, ` Closed: ${closed.join(", ")}.`),
      ]
    : [
        `Nothing was written: --write imports ${imported} numbers`,
        unless(voids === 0, ` and voids ${voids}`),
        unless(corrections.length === 0, ` and corrects ${dates}`),
        unless(repeated === 0, `; ${repeated} already exist`),
        `${unless(closed.length === 0, `, and closes ${closed.join(", ")}`)}.`,
      ];
  return parts.join("");
}

function sourceJson(list: JoinedList): object {
  const { sheets, assumedEncoding } = list;
  return {
    ...columnsJson(list),
    sheets: sheets.map(({ name, isRead, isHidden }) => ({ name, read: isRead, hidden: isHidden })),
    assumed_encoding: assumedEncoding ?? null,
  };
}

function outcomeJson({ isWritten, counts, corrections, lostIds, closed, unfinished }: Outcome, voids: number): object {
  const { imported = 0, repeated = 0, drawnMeanwhile = [] } = counts ?? {};
  return {
    written: isWritten,
    taken_over: isWritten ? imported : 0,
    repeated: isWritten ? repeated : 0,
    voided: isWritten ? voids : 0,
    corrected: isWritten ? corrections.length : 0,
    closed: isWritten ? closed : [],
    // What --write would do.
    dry_run:
      isWritten || counts === undefined
        ? null
        : { taken_over: imported, repeated, voided: voids, corrected: corrections.length, closed },
    corrections: corrections.map(({ firstFullNumber, date, listedDates }) => ({
      full_number: firstFullNumber,
      old_document_date: date,
      document_date: listedDates[0],
    })),
    rounded_ids: roundedIds(lostIds).map(({ fullNumber, listed, stored }) => ({
      full_number: fullNumber,
      listed_document: listed,
      document_ref: stored,
    })),
    drawn_meanwhile: drawnMeanwhile,
    unfinished_imports: unfinished,
  };
}

/**
 * The report as JSON. The plan's names for what is odd in the list:
 * - `twice`: numbers that are in several rows for the same document.
 * - `disputed`: numbers that are listed for several different documents.
 * - `scattered`: documents whose numbers aren't consecutive, which no single draw could have produced.
 * - `notGranted`: counters between the first and the last that are in no granted range, so they aren't missing.
 */
function toJson(
  { series, voids, misfits, nearMisses, scattered, emptyLines, similarScopes, tally, show }: ImportPlan,
  outcome: Outcome,
): object {
  return {
    ...outcomeJson(outcome, voids.length),
    series: series.map(
      ({ period, scopeKey, numbers, twice, disputed, dateConflicts, missing, missingCounters, notGranted }) => ({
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
        first_missing_counter_texts: missingCounters.map(show),
        not_granted: notGranted.map(({ first, last }) => ({ first_counter: first, last_counter: last })),
      }),
    ),
    misfits,
    near_misses: nearMissesJson(nearMisses),
    scattered_documents: scattered.map(({ documentRef, fullNumbers }) => ({
      document_ref: documentRef,
      full_numbers: fullNumbers,
    })),
    lines_without_number: emptyLines,
    similar_scopes: similarScopes,
    ...tally.toJson(),
  };
}

function repeatedToJson({ fullNumber, lines }: SeriesList["twice"][number]): object {
  return { full_number: fullNumber, lines };
}

function countNumbers(runs: readonly ImportRun[]): number {
  return runs.reduce((sum, { count }) => sum + count, 0);
}

/** Sends the calls of a dry run or an import, and says in each error how far it got. */
function sender(client: Api, prefix: string, options: ImportOptions, progress: Progress | undefined): Sender {
  // Whether an earlier call has already written numbers.
  let isBegun = false;
  const watch: Sender["watch"] = async (call, { kind, batch = [] }) => {
    const response = await call.catch((error) => {
      // dryRunImport handles two errors itself: a key that may not do the dry run, and a rejected date correction. An
      // error about `last_numbers` (where the whole list ends) isn't about this batch, so it passes through too.
      const handled = kind === "dryRun" ? FORBIDDEN : kind === "correction" ? ["CONFLICT"] : [];
      if (!(error instanceof FolioError) || handled.includes(error.code) || error.field === "last_numbers") throw error;
      const code = exitCodeOf(error.code);
      if (batch.length > 0) throw new CommandFailure(code, explainFailure(error, batch, prefix, isBegun));
      const undone = kind === "void" ? "could not be voided" : "dates could not be corrected";
      throw new CommandFailure(code, `the numbers were imported, but some ${undone}: ${error.message}`);
    });
    progress?.numbers(countNumbers(batch));
    isBegun = kind !== "dryRun";
    return response;
  };
  return { client, author: { reason: options.reason || "dry run", client_id: options.clientId }, watch };
}

function explainFailure(error: FolioError, batch: readonly ImportRun[], prefix: string, isPart: boolean): string {
  const sentence = `${batch.at(0)?.fullNumber} to ${batch.at(-1)?.fullNumber}: ${error.message}`;
  if (error.code !== "CONFLICT") {
    if (isPart) return `${sentence}; earlier numbers were imported: run the command again to continue`;
    return error.code === "OUTCOME_UNKNOWN"
      ? `${sentence}; some may be imported: run the command again to continue`
      : sentence;
  }
  // Retrying won't help, so say what will.
  const advice = voidAdvice(error);
  if (advice !== undefined) return `${sentence}. ${advice}`;
  if (error.field.endsWith("document_ref"))
    return `${sentence}. If the list uses different document ids than your draws, use --no-documents. Otherwise correct or remove that row, so that the other documents keep their numbers`;
  const cause = errorCause(error);
  if (cause !== "drawnByTwoSystems" && cause !== "importAfterDraw") return sentence;
  return `${sentence}. folio reconcile ${prefix} FILE compares the list with Folio's numbers, and folio correct-date changes a date`;
}

/** The list's periods that ended before today. */
function pastPeriods(definition: Definition, { series }: ImportPlan, today: string): readonly string[] {
  return [...new Set(series.map(({ period }) => period))].filter((period) => {
    const days = daysOfPeriod(definition, period);
    return days !== undefined && dayText(days.last) < today;
  });
}
