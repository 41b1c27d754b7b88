import { type Command, Option } from "commander";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import {
  type JoinedList,
  type ListedSequence,
  type ListFile,
  type ListReadingOptions,
  readListFiles,
} from "../../admin/import/merge-files.js";
import { COLUMN_ROLES } from "../../admin/number-lists/column-names.js";
import { DATE_ORDERS } from "../../admin/number-lists/parse-date.js";
import { ListError } from "../../admin/spreadsheet/errors.js";
import { LIST_BYTES_MAX, listFile } from "../../admin/spreadsheet/read-file.js";

const MEANINGS = {
  number: "the full numbers; give it twice for a number in two columns",
  last: "where each row has several numbers, the last of them",
  counter: "counters, where there are no full numbers",
  date: "the date of each counter",
  document: "what a number was used for",
  site: "the site of each counter",
  partition: "the partition of each counter",
  type: "the type of document of each counter",
} as const;

function collect(value: string, before: readonly string[] = []): readonly string[] {
  return [...before, value];
}

/** Adds the files of a list, and the options that say how to read them. */
export function readsList(command: Command): Command {
  for (const role of COLUMN_ROLES) {
    const option = new Option(
      `--${role}-column <column>`,
      `${MEANINGS[role]}: the column's name, or its place (3, or C)`,
    );
    command.addOption(role === "number" ? option.argParser(collect) : option);
  }
  return command
    .argument("<file>", "CSV, xlsx or NDJSON; - for standard input")
    .argument("[files...]", "more files, read as one list")
    .option("--only <column=value>", "only read these rows, such as Serie=A; repeatable", collect)
    .option("--skip <column=value>", "leave these rows out, such as Type=quote; repeatable", collect)
    .option(
      "--void <column=value>",
      "the numbers of these rows are void, such as Status=cancelled; repeatable",
      collect,
    )
    .addOption(new Option("--date-order <order>", "what 01/02/2025 means").choices(DATE_ORDERS))
    .option("--encoding <name>", "the encoding of a text file, such as windows-1252")
    .option("--separator <character>", "the column separator of a text file; `tab` for a tab")
    .option("--sheet <name>", "of a workbook; give it once for each; all that have the list if absent", collect);
}

/** @throws CommandFailure that names the file */
export async function readList(
  paths: readonly string[],
  sequence: ListedSequence,
  options: ListReadingOptions,
): Promise<JoinedList> {
  const files: ListFile[] = [];
  let length = 0;
  for (const path of paths) {
    const bytes = await aboutList(path, () => listFile(path));
    length += bytes.length;
    if (length > LIST_BYTES_MAX)
      throw new CommandFailure(exitCode.usage, "the files have more than 256 MB together: use fewer at a time");
    files.push({ name: nameOf(path), bytes });
  }
  return readListFiles(files, sequence, options).catch((error: unknown) => {
    throw error instanceof ListError ? new CommandFailure(exitCode.usage, error.message) : error;
  });
}

function nameOf(path: string): string {
  return path === "-" ? "standard input" : path;
}

/** What is wrong with a list, with the name of its file. */
export async function aboutList<Result>(path: string, read: () => Result | Promise<Result>): Promise<Result> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof ListError)) throw error;
    throw new CommandFailure(exitCode.usage, `${nameOf(path)}: ${error.message}`);
  }
}
