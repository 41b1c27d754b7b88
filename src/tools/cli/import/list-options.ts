import { type Command, Option } from "@commander-js/extra-typings";
import { escapeInvisible } from "../../../lib/escape-invisible.js";
import type { Api } from "../../api-calls/calls.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { waitingForRateLimit } from "../../api-calls/rate-limit.js";
import { COLUMN_ROLES, type ColumnRole } from "../../lists/number-lists/column-names.js";
import { DATE_ORDERS } from "../../lists/number-lists/parse-date.js";
import {
  type Answer,
  answerFlags,
  ListQuestion,
  type Question,
  withAnswer,
} from "../../lists/number-lists/question.js";
import { NoRows } from "../../lists/number-lists/table.js";
import {
  type JoinedList,
  type ListedSequence,
  type ListFile,
  type ReadOptions,
  readListFiles,
} from "../../lists/read-files.js";
import type { MonthExport } from "../../lists/reconciling/period-numbers.js";
import { ListError } from "../../lists/spreadsheet/errors.js";
import { LIST_BYTES_MAX, readListFile } from "../../lists/spreadsheet/read-file.js";
import { SPLIT_ADVICE } from "../../lists/spreadsheet/rows.js";
import { type ConnectionOptions, connect } from "../base/connection.js";
import { optionGroup } from "../base/define-command.js";
import { ask, isInteractive } from "../base/prompt.js";
import { splitLines } from "../base/split-lines.js";
import { formatCell } from "../output/tables.js";

const MEANINGS = {
  number: "the column with the full numbers (repeatable if a number spans two columns)",
  last: "the column with the last number of each row's range",
  counter: "the column with the counter values, if there are no full numbers",
  date: "the column with the document dates",
  document: "the column with the document references",
  site: "the column with each counter's site",
  partition: "the column with each counter's partition",
  type: "the column with each counter's document type",
  tenant: "the column with each row's tenant",
} as const;

export function collect(value: string, before: readonly string[] = []): readonly string[] {
  return [...before, value];
}

/** Adds the files of a list, and the options that say how to read them. */
export const addListOptions = optionGroup((command: Command) =>
  addReadOptions(command, { takesPattern: true })
    .argument("<file>", "CSV, xlsx or NDJSON; - for standard input")
    .argument("[files...]", "additional files, combined into one list")
    .option("--no-near-miss-check", "with --skip-others, also ignore rows such as n-004 that only look like N-0004")
    .option(
      "--void <column=value>",
      "void the numbers in rows that match a filter, such as Status=cancelled; repeatable",
      collect,
    ),
);

/** Adds the options that choose a list's columns and rows. */
export const addReadOptions = optionGroup((command: Command, { takesPattern }: { readonly takesPattern: boolean }) => {
  for (const role of COLUMN_ROLES) {
    const use = role === "tenant" && takesPattern ? ", for a pattern such as '*:INV'" : "";
    const option = new Option(
      `--${role}-column <column>`,
      `${MEANINGS[role]}${use}, by name or position (such as 3 or C)`,
    );
    command.addOption(role === "number" ? option.argParser(collect) : option);
  }
  // The compiler can't follow the loop.
  const withRows = (command as Command<[], Pick<ReadOptions, `${ColumnRole}Column`>>)
    .option("--no-tenant-column", "all rows are this tenant's, even if a column seems to name others")
    .option("--no-word-check", "every word that fits a counter with letters is a number, even one such as TOTAL")
    .option("--only <column=value>", "only read rows that match a filter, such as Serie=A; repeatable", collect)
    .option("--skip <column=value>", "skip rows that match a filter, such as Type=quote; repeatable", collect);
  return addTextOptions(withRows).option(
    "--sheet <name>",
    "the sheet, or the array of a JSON object, to read; repeatable; default: all sheets that contain the list",
    collect,
  );
});

/** Adds the options that say how a file's text is written. */
export const addTextOptions = optionGroup((command: Command) =>
  command
    .addOption(
      new Option("--date-order <order>", "the order of day, month and year in dates such as 01/02/2025").choices(
        DATE_ORDERS,
      ),
    )
    .option("--encoding <name>", "the encoding of a text file, such as windows-1252")
    .option("--separator <character>", "the column separator of a text file; pass `tab` for tab-separated files"),
);

/** For a command that only changes something with --write. Other commands preview with --dry-run, so people type it. */
export function dryRunOption() {
  return new Option(
    "--dry-run",
    "only show what would happen to the file's numbers (the default without --write)",
  ).conflicts("write");
}

/** Generous, because one call can take seconds over a slow link, and the client divides this time among its retries. */
export const IMPORT_DEADLINE_MS = 60_000;

/** Connects for a job that may make a call for each number of a list, and so has to wait for a rate limit. */
export function connectForList(options: ConnectionOptions, presetMs?: number): Api {
  // On a terminal, the progress may have left its line open.
  const clearLine = process.stderr.isTTY ? "\r\u001b[K" : "";
  const onWait = (line: string) => process.stderr.write(`${clearLine}${line}\n`);
  return waitingForRateLimit(connect(options, presetMs), { deadlineMs: options.deadline, onWait });
}

export function monthExport(client: ReturnType<typeof connect>, prefix: string): MonthExport {
  return async function* (month) {
    yield* splitLines((await client.download("exportRecords", { prefix, document_period: month })).chunks);
  };
}

/** The files are well-formed lists, but none has a row. */
export class EmptyFiles extends CommandFailure {}

function toFailure(error: ListError): CommandFailure {
  return new (error instanceof NoRows ? EmptyFiles : CommandFailure)(exitCode.usage, error.message);
}

/**
 * Reads the files. At a terminal it asks about each ambiguity; a script gets an error that names the option.
 * @returns the list, and the options with the answers added
 * @throws CommandFailure that names the file
 */
export async function readList<Options extends ReadOptions>(
  paths: readonly string[],
  sequence: ListedSequence,
  given: Options,
): Promise<{ readonly list: JoinedList; readonly options: Options }> {
  const files = await loadFiles(paths);
  for (let options = given; ; ) {
    try {
      return { list: await readListFiles(files, sequence, options), options };
    } catch (error) {
      if (!(error instanceof ListError)) throw error;
      const answer = error instanceof ListQuestion && isInteractive() ? await askUser(error.question) : undefined;
      if (answer === undefined) throw toFailure(error);
      options = withAnswer(options, answer);
    }
  }
}

async function loadFiles(paths: readonly string[]): Promise<readonly ListFile[]> {
  const files: ListFile[] = [];
  let length = 0;
  for (const path of paths) {
    const bytes = await withFileName(path, () => readListFile(path));
    length += bytes.length;
    if (length > LIST_BYTES_MAX)
      throw new CommandFailure(exitCode.usage, `the files total more than 256 MB: ${SPLIT_ADVICE}`);
    files.push({ name: displayName(path), bytes });
  }
  return files;
}

/** There is no default: anything but a choice's number gives undefined. */
async function askUser({ text, choices }: Question): Promise<Answer | undefined> {
  const lines = choices.map(({ label }, index) => `  ${index + 1}) ${formatCell(label)}\n`);
  const typed = await ask(`${formatCell(text)}\n${lines.join("")}Choose 1 to ${choices.length}: `);
  const answer = /^\d+$/.test(typed) ? choices[Number(typed) - 1]?.answer : undefined;
  if (answer !== undefined)
    process.stderr.write(`To skip this question next time, add ${formatCell(answerFlags(answer))}\n`);
  return answer;
}

export function displayName(path: string): string {
  return path === "-" ? "standard input" : path;
}

/** Turns a ListError into a command failure that names the file. */
export async function withFileName<Result>(path: string, read: () => Result | Promise<Result>): Promise<Result> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof ListError)) throw error;
    throw new CommandFailure(exitCode.usage, `${displayName(path)}: ${error.message}`);
  }
}

/** How the list was read, for JSON. The first three fields describe its first sheet, and `sources` each sheet of each file. */
export function columnsJson({ columns, examples, alternatives, files }: JoinedList): object {
  const sources = files.flatMap(({ name, tables }) =>
    tables.map((table) => ({
      file: name,
      sheet: table.sheet,
      columns: { ...table.columns, count: table.countColumn },
      examples: table.examples,
    })),
  );
  return { columns, examples, alternatives, sources };
}

/** Prints remarks about a list beside JSON or CSV. */
export function warn(lines: readonly string[]): void {
  for (const line of lines) process.stderr.write(`${escapeInvisible(line)}\n`);
}
