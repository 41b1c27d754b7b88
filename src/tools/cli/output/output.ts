import { type Command, Option } from "@commander-js/extra-typings";
import { BYTE_ORDER_MARK, csvLine } from "../../../lib/csv-writer.js";
import { escapeInvisible } from "../../../lib/escape-invisible.js";
import { propertiesOf } from "../../../lib/properties.js";
import { list, property } from "../../api-calls/json.js";
import { PAGE, type Page } from "../../api-calls/pages.js";
import type { Request } from "../../api-calls/responses.js";
import { optionGroup } from "../base/define-command.js";
import { type Column, writeProperties, writeRows } from "./tables.js";

export type OutputFormat = "table" | "json" | "csv";

/** Adds --output, which every command has that prints more than one line. */
export const addOutputOption = optionGroup(
  (
    command: Command,
    json: string = "the report, with stable field names",
    formats: readonly OutputFormat[] = ["table", "json"],
  ) => {
    const isTerminal = process.stdout.isTTY;
    const csv = formats.includes("csv") ? ", csv: for a spreadsheet" : "";
    return command.addOption(
      new Option("-o, --output <format>", `table${csv}, or json: ${json}`)
        .choices(formats)
        .default(isTerminal ? "table" : "json", "table on a terminal, otherwise json"),
    );
  },
);

export function writeJson(body: unknown): void {
  writeLine(JSON.stringify(body, undefined, 2));
}

export function writeLine(text: string): void {
  process.stdout.write(`${escapeInvisible(text)}\n`);
}

/**
 * Writes one object.
 * @param csvColumns the order in CSV. Those that the object lacks are left out, and a newer node's properties go last.
 * Scripts read columns by position, so only ever append to such a list, and don't derive it from an object's keys.
 * @param without properties to leave out of tables and CSV, such as redundant lists
 */
export function writeRecord(
  output: OutputFormat,
  body: unknown,
  csvColumns: readonly string[],
  without: readonly string[] = [],
): void {
  const names = Object.keys(propertiesOf(body)).filter((name) => !without.includes(name));
  const known = csvColumns.filter((name) => names.includes(name));
  if (output === "json") writeJson(body);
  else if (output === "csv") writeCsv([body], [...new Set([...known, ...names])]);
  else writeProperties(body, names);
}

/** Writes full numbers as a one-column CSV. */
export function writeNumbers(fullNumbers: readonly unknown[]): void {
  writeCsv(
    fullNumbers.map((number) => ({ full_number: number })),
    ["full_number"],
  );
}

/** Describes how to print an array in a response body. */
export interface Listing {
  /** The name of the body's property that holds the array. */
  readonly list: string;
  /** The noun in "No …" for an empty list. Defaults to the list's name. */
  readonly what?: string;
  readonly columns: readonly Column[];
  /** The properties for CSV, if they differ from the terminal's columns. New ones go last in either list. */
  readonly names?: readonly string[];
  /** Whether an earlier page has already been written. */
  readonly isContinuation?: boolean;
}

/** @param table prints the body on a terminal; default: the rows only */
export function writeListing(
  output: OutputFormat,
  body: unknown,
  {
    list: name,
    what = name,
    columns,
    names = columns.map(([, property]) => property),
    isContinuation: hasHeader,
  }: Listing,
  table = (rows: readonly unknown[]) =>
    writeRows(rows, columns, hasHeader || property(body, "next") ? "" : `No ${what}.\n`),
): void {
  if (output === "json") writeJson(body);
  else if (output === "csv") writeCsv(list(body, name), names, hasHeader);
  else table(list(body, name));
}

interface PageOptions {
  readonly output: OutputFormat;
  readonly all?: true;
  readonly limit?: number;
  readonly after?: string;
}

/**
 * Writes one page, and the cursor of the next to stderr. Writes all pages with --all, and for CSV
 * without --limit.
 */
export async function writePages(
  { output, all, limit, after }: PageOptions,
  listing: Listing,
  read: (query: Pick<Request<"listSequences">, "limit" | "after">) => AsyncIterable<Page>,
): Promise<void> {
  const isFile = output === "csv" && limit === undefined;
  let isContinuation = false;
  for await (const page of read({ limit: isFile ? PAGE : limit, after })) {
    const { next } = page;
    writeListing(output, page, { ...listing, isContinuation });
    isContinuation = true;
    if (!next || isFile || all) continue;
    const more = `more: --after ${next}\n`;
    // Scripts read a table's cursor from stdout.
    if (output === "table" && !process.stdout.isTTY) process.stdout.write(more);
    process.stderr.write(more);
    return;
  }
}

/**
 * Writes rows as CSV under a header of the property names.
 * @param hasHeader an earlier page has already written the header
 */
export function writeCsv(rows: readonly unknown[], names: readonly string[], hasHeader = false): void {
  const lines = rows.map((row) => csvLine(names.map((name) => property(row, name))));
  if (!hasHeader) lines.unshift((process.stdout.isTTY ? "" : BYTE_ORDER_MARK) + csvLine(names));
  process.stdout.write(lines.join(""));
}
