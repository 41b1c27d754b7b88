import { CsvError } from "csv-parse";
import { parse } from "csv-parse/sync";
import { formulaText } from "../../../lib/spreadsheet-formula.js";
import { ListError } from "./errors.js";
import { checkLimits } from "./row-limits.js";
import { ROWS_MAX, type Rows, type VisitRow } from "./rows.js";

export const SEPARATORS = [";", ",", "\t", "|"] as const;
const SAMPLE_BYTES = 65_536;
const SAMPLE_LINES = 50;
/** The limit for one record. An unclosed quote would otherwise swallow the whole file. */
const RECORD_BYTES_MAX = 1_000_000;
/** Excel's optional first line, which names the separator. */
const NAMED_SEPARATOR = /^"?sep=(.)"?\r?\n/;

/** Reads CSV. @param text in UTF-8 @param given the separator; detected if omitted */
export function csvRows(text: Buffer, given?: string): Rows {
  const dialect = csvDialect(text, given);
  return {
    isCsv: true,
    each: (visit, limit = ROWS_MAX) => {
      let rows = 0;
      const options = {
        ...dialect,
        ...(limit < ROWS_MAX ? { to: limit } : {}),
        on_record: (record: readonly string[], { lines }: { readonly lines: number }) => {
          rows += 1;
          checkLimits({ cells: record, line: lines }, rows);
          return visitRecord(record, lines, visit);
        },
      };
      try {
        parse(text, options);
      } catch (error) {
        throw toListError(error);
      }
    },
  };
}

/** The parser's options for a text that starts like this. */
export function csvDialect(start: Buffer, separator?: string) {
  const sample = start.subarray(0, SAMPLE_BYTES).toString("utf8");
  const declared = NAMED_SEPARATOR.exec(sample)?.[1];
  return {
    delimiter: separator ?? declared ?? detectSeparator(sample),
    from_line: declared === undefined ? 1 : 2,
    record_delimiter: ["\r\n", "\n", "\r"],
    relax_column_count: true,
    relax_quotes: true,
    skip_empty_lines: true,
    max_record_size: RECORD_BYTES_MAX,
  };
}

/** @returns null, which keeps the parser from collecting the records */
export function visitRecord(record: readonly string[], line: number, visit: VisitRow): null {
  const cells = record.map((cell) => formulaText(cell.trim()));
  if (cells.some((cell) => cell !== "")) visit(cells, line);
  return null;
}

/** Rewords an error of the parser, and returns any other unchanged. */
export function toListError(error: unknown): unknown {
  if (!(error instanceof CsvError)) return error;
  const line = typeof error["lines"] === "number" ? error["lines"] : undefined;
  if (error.code === "CSV_MAX_RECORD_SIZE") {
    const cause = "a field is too long, or there is an unclosed quote on or before this line";
    return new ListError(`the row has more than ${RECORD_BYTES_MAX} bytes: ${cause}`, line);
  }
  const isQuote = error.code === "CSV_QUOTE_NOT_CLOSED";
  return new ListError(isQuote ? "unclosed quote on or before this line" : error.message, line);
}

/** Picks the separator that occurs equally often in the most lines. On a tie, the one that gives more columns wins. */
function detectSeparator(sample: string): string {
  const lines = sample
    .replace(/"(?:[^"]|"")*"/g, "")
    .split(/\r\n|\n|\r/)
    .filter((line) => line.trim() !== "")
    .slice(0, SAMPLE_LINES);
  let best = { separator: ",", agreeing: 0, count: 0 };
  for (const separator of SEPARATORS) {
    const linesByCount = new Map<number, number>();
    for (const line of lines) {
      const count = line.split(separator).length - 1;
      if (count > 0) linesByCount.set(count, (linesByCount.get(count) ?? 0) + 1);
    }
    for (const [count, agreeing] of linesByCount) {
      const isBetter = agreeing > best.agreeing || (agreeing === best.agreeing && count > best.count);
      if (isBetter) best = { separator, agreeing, count };
    }
  }
  return best.separator;
}
