// `folio confirm`, `release` and `void` with --file.

import type { Command } from "@commander-js/extra-typings";
import { FolioError } from "../../../client/error.js";
import type { Api } from "../../api-calls/calls.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { type ExitCode, exitCode, exitCodeOf } from "../../api-calls/exit-code.js";
import { readFormats } from "../../api-calls/format-history.js";
import { list as listIn, property } from "../../api-calls/json.js";
import { sourceLines } from "../../lists/importing/preview.js";
import { readDashTwins } from "../../lists/other-formats.js";
import { documentColumns, fileNames, type JoinedList, type ListedSequence } from "../../lists/read-files.js";
import { readDocumentUse } from "../../lists/reconciling/issued-numbers.js";
import {
  type Action,
  type Cause,
  collectNumbers,
  type NumberRows,
  type PlannedNumber,
  planNumber,
} from "../../lists/settling/plan.js";
import { changedRanges, rangeLines, rangesJson } from "../../lists/settling/ranges.js";
import { abridge } from "../../lists/spreadsheet/rows.js";
import { type Tally, withLeftOut } from "../../lists/tally.js";
import type { ConnectionOptions } from "../base/connection.js";
import { type OptionsOf, optionGroup } from "../base/define-command.js";
import { type AuthorOptions, authorFields } from "../base/scope-options.js";
import { type Listing, writeLine, writeListing } from "../output/output.js";
import { Progress } from "../output/progress.js";
import { writeRows } from "../output/tables.js";
import {
  addReadOptions,
  collect,
  columnsJson,
  connectForList,
  dryRunOption,
  EmptyFiles,
  readList,
  warn,
  withFileName,
} from "./list-options.js";

const DONE = { confirm: "confirmed", release: "released", void: "voided" } as const;
const LOOKUPS_AT_ONCE = 16;
const NUMBERS_PER_CALL = 1000;
/** A table shows this many problems. JSON and CSV have every number. */
const PROBLEMS_SHOWN = 50;

/** Only `release` and `void` have a reason. */
type FileOptions = ConnectionOptions & AuthorOptions & OptionsOf<typeof addFileOptions> & { readonly reason?: string };

/** Adds --file and the options that only make sense with it, and rejects those without it. */
export const addFileOptions = optionGroup((command: Command, action: Action) => {
  const before = command.options.length;
  const withFile = command
    .option(
      "--file <file>",
      `${action} the numbers in a CSV, xlsx or NDJSON file; - for standard input; repeatable`,
      collect,
    )
    .option("--write", `with --file: ${action} the numbers, instead of only showing what would happen`)
    .addOption(dryRunOption())
    .option("--no-documents", "with --file: don't compare its document references with Folio's")
    .option("--skip-others", "with --file: ignore numbers that don't match the sequence's format");
  const withAll = addReadOptions(withFile, { takesPattern: false });
  const added = withAll.options.slice(before);
  return withAll.hook("preAction", () => {
    const given = added.find((option) => command.getOptionValueSource(option.attributeName()) === "cli");
    if (given !== undefined && command.getOptionValue("file") === undefined) {
      throw new CommandFailure(exitCode.usage, `${given.long} needs --file`);
    }
  });
});

/** Checks every number of the files, and changes them only if none has a problem. */
export async function settleFile(action: Action, prefix: string, given: FileOptions): Promise<void> {
  const { file: paths = [], write: isWritten = false, reason = "", output } = given;
  if (isWritten && action !== "confirm" && reason.trim() === "") {
    throw new CommandFailure(exitCode.usage, "--write requires --reason for the audit trail");
  }
  const client = connectForList(given);
  const { usesDocuments = false } = await readDocumentUse(client, prefix);
  const known = await readFormats(client, prefix);
  const sequence = { ...known, usesDocuments, dashTwins: await readDashTwins(client, known.formats) };
  // A full number needs no date, so a file's dates mustn't raise questions.
  const reading = { ...given, dates: given.dateColumn !== undefined, takesVoid: false };
  const read = await readList(paths, sequence, reading).catch((error: unknown) =>
    error instanceof EmptyFiles ? undefined : Promise.reject(error),
  );
  if (read === undefined) return writeNothingToDo(prefix, given);
  const { list } = read;
  if (output === "table") for (const line of sourceLines(list)) writeLine(line);
  const { numbers, misfits, tally } = await withFileName(fileNames(list), () => collectNumbers(sequence, list));
  const [misfit] = given.skipOthers ? [] : misfits;
  if (misfit !== undefined) {
    const advice = `To ignore rows that aren't numbers of ${prefix} (${misfits.length} in all), pass --skip-others`;
    throw new CommandFailure(
      exitCode.usage,
      `${fileNames(list)}: line ${misfit.line}: ${misfit.text}: ${misfit.reason}. ${advice}`,
    );
  }
  // A column that the user chose by its name shows that the only row is a header.
  const hasHeader = given.numberColumn?.includes(list.columns.number ?? "");
  if (hasHeader && numbers.length === 0 && tally.describe().length === 0) return writeNothingToDo(prefix, given);
  if (numbers.length === 0)
    throw new CommandFailure(exitCode.usage, `${fileNames(list)}: it has no number of ${prefix}`);
  const planned = await planAll(client, sequence, action, numbers);
  const isBlocked = planned.some(({ verdict }) => verdict === "problem");
  const written = isWritten && !isBlocked ? await write(client, action, prefix, planned, given) : undefined;
  const results = written?.results ?? planned;
  writeOutcome({ action, prefix, list, tally, results, isWritten: written !== undefined, isBlocked }, given);
  if (countsOf(results).problems > 0) process.exitCode = written?.failure ?? exitCode.conflict;
}

interface Outcome {
  readonly action: Action;
  readonly prefix: string;
  readonly list: JoinedList;
  readonly tally: Tally;
  readonly results: readonly PlannedNumber[];
  readonly isWritten: boolean;
  readonly isBlocked: boolean;
}

function writeOutcome(outcome: Outcome, { output }: FileOptions): void {
  const { action, prefix, list, tally, results, isWritten } = outcome;
  const counts = countsOf(results);
  const summary = [summarize(action, counts, outcome), ...adviceOn(outcome)].join(" ");
  const verdict = withLeftOut(summary, "Left out", tally.describe());
  const rows = results.map((number) => toJson(number, isWritten));
  const ranges = changedRanges(results);
  const changes = rangeLines(ranges, isWritten ? DONE[action] : `to be ${DONE[action]}`);
  const source = { ...columnsJson(list), notes: list.notes, ...tally.toJson() };
  const body = { prefix, written: isWritten, ...counts, numbers: rows, ranges: rangesJson(ranges), ...source };
  writeListing(output, body, NUMBERS, () => {
    for (const line of changes) writeLine(line);
    const problems = rows.filter(({ problem }) => problem !== "");
    if (problems.length > 0) writeRows(problems.slice(0, PROBLEMS_SHOWN), NUMBERS.columns);
    if (problems.length > PROBLEMS_SHOWN)
      writeLine(`and ${problems.length - PROBLEMS_SHOWN} more: -o csv lists them all`);
    writeLine(verdict);
  });
  if (output !== "table") warn([...(output === "csv" ? list.notes : []), ...changes, verdict]);
}

function writeNothingToDo(prefix: string, { output, write }: FileOptions): void {
  const verdict = "The list has no rows, so there is nothing to do.";
  const body = { prefix, written: write === true, ...countsOf([]), numbers: [], ranges: [] };
  writeListing(output, body, NUMBERS, () => writeLine(verdict));
  if (output !== "table") warn([verdict]);
}

/** Says how to go on, once for each kind of problem. */
function adviceOn({ results, prefix, list }: Outcome): readonly string[] {
  const advice: Record<Cause, string> = {
    hidden:
      "To leave hidden rows out, select the others with --only, --skip or --sheet, or copy them to a new file. To include them, unhide them. Saving as CSV includes them too.",
    otherDocument: `If column ${documentColumns(list).join(" or ")} doesn't have the ids that you send to Folio, pass --no-documents, or choose another with --document-column.`,
    unnamedDraw: `To name a draw, add a column named message_id. Run folio find NUMBER --in ${prefix}, check that the last draw is the one you mean, and copy its message id. Other rows can leave the column empty.`,
  };
  return [...new Set(results.flatMap(({ cause }) => cause ?? []))].map((cause) => advice[cause]);
}

async function planAll(client: Api, sequence: ListedSequence, action: Action, numbers: readonly NumberRows[]) {
  const progress = new Progress({ title: "checking", numbersTotal: numbers.length });
  const planned: PlannedNumber[] = [];
  while (planned.length < numbers.length) {
    const some = numbers.slice(planned.length, planned.length + LOOKUPS_AT_ONCE);
    planned.push(...(await Promise.all(some.map((rows) => planNumber(client, sequence, action, rows)))));
    progress.numbers(some.length);
  }
  progress.done({ isResult: false });
  return planned;
}

/**
 * Sends the changes. Each names the draw that was checked, so it can't hit a number that was reused meanwhile, and is
 * safe to retry.
 * @returns the numbers, with a problem for each that a node rejected, and the exit code for the first of those
 */
async function write(
  client: Api,
  action: Action,
  prefix: string,
  planned: readonly PlannedNumber[],
  options: FileOptions,
) {
  const changes = planned.filter(({ verdict }) => verdict === "change");
  const rejections = new Map<PlannedNumber | undefined, string>();
  let failure: ExitCode | undefined;
  for (let start = 0; start < changes.length; start += NUMBERS_PER_CALL) {
    const some = changes.slice(start, start + NUMBERS_PER_CALL);
    const numbers = some.map(({ fullNumber, messageId }) => ({
      prefix,
      full_number: fullNumber,
      message_id: messageId,
    }));
    const request = { numbers, ...authorFields(options) };
    const retries = { repeatability: "idempotent" } as const;
    try {
      if (action === "confirm") await client.call("confirmBatch", request, retries);
      else await client.call(`${action}Batch`, { ...request, reason: options.reason ?? "" }, retries);
    } catch (error) {
      if (!(error instanceof FolioError) || (start === 0 && !isPartial(error))) throw error;
      if (error.rejected.length === 0) {
        const advice = `some numbers may be ${DONE[action]}: run the command again to continue`;
        throw new CommandFailure(exitCodeOf(error.code), `${error.message}; ${advice}`);
      }
      failure ??= exitCodeOf(error.code);
      for (const [index, rejection] of listIn(property(error, "body"), "errors").entries()) {
        const message = String(property(rejection, "message")).replace(`${property(rejection, "field")}: `, "");
        rejections.set(some[error.rejected[index] ?? -1], message);
      }
    }
  }
  const results = planned.map((number): PlannedNumber => {
    const problem = rejections.get(number);
    return problem === undefined ? number : { ...number, verdict: "problem", problem };
  });
  return { results, failure };
}

function isPartial({ code, rejected }: FolioError): boolean {
  return rejected.length > 0 || code === "OUTCOME_UNKNOWN" || code === "INTERNAL_ERROR";
}

function countsOf(numbers: readonly PlannedNumber[]) {
  const having = (wanted: PlannedNumber["verdict"]) => numbers.filter(({ verdict }) => verdict === wanted);
  const changes = having("change");
  return {
    changes: changes.length,
    // A confirmed number is on a saved document, so voiding it deserves a second look.
    confirmed_among_changes: changes.filter(({ state }) => state === "confirmed").length,
    already: having("already").length,
    problems: having("problem").length,
  };
}

function summarize(
  action: Action,
  { changes, confirmed_among_changes: confirmed, already, problems }: ReturnType<typeof countsOf>,
  { isWritten, isBlocked }: Outcome,
): string {
  const done = DONE[action];
  const numbers = (count: number) => (count === 1 ? "1 number" : `${count} numbers`);
  const were = (count: number) => (count === 1 ? "was" : "were");
  const among = action === "void" && changes > 0 ? `, including ${confirmed} that ${were(confirmed)} confirmed` : "";
  return [
    `${numbers(changes)} ${isWritten ? were(changes) : "would be"} ${done}${among}.`,
    already > 0 && `${numbers(already)} ${were(already)} already ${done}.`,
    problems > 0 && `${numbers(problems)} can't be ${done}.`,
    isBlocked && "Nothing was changed: correct those rows, or remove them from the list.",
    !isWritten && !isBlocked && changes > 0 && `Nothing was changed: add --write to ${action} them.`,
  ]
    .filter((sentence) => sentence !== false)
    .join(" ");
}

function toJson({ fullNumber, lines, documentRef, state, verdict, problem }: PlannedNumber, isWritten: boolean) {
  const outcome = verdict !== "change" ? verdict : isWritten ? "changed" : "would_change";
  return { full_number: fullNumber, lines, document_ref: documentRef, old_state: state, outcome, problem };
}

const NUMBERS: Listing = {
  list: "numbers",
  columns: [
    ["NUMBER", "full_number"],
    ["LINES", "lines", (lines) => abridge(Array.isArray(lines) ? lines : [])],
    ["PROBLEM", "problem"],
  ],
  names: ["full_number", "lines", "document_ref", "old_state", "outcome", "problem"],
};
