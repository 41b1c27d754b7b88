import { CsvError } from "csv-parse";
import { parse } from "csv-parse/sync";
import { shownByFormula } from "../../lib/spreadsheet-formula.js";
import { ListError } from "./errors.js";
import { COLUMNS_MAX, ROWS_MAX, type Rows } from "./rows.js";

export const SEPARATORS = [";", ",", "\t", "|"] as const;
const SAMPLE_BYTES = 65_536;
const SAMPLE_LINES = 50;
/** Of one line: a quote that is never closed would take the whole file for one value. */
const RECORD_BYTES_MAX = 1_000_000;
/** What Excel writes first, or wants to find there. */
const NAMED_SEPARATOR = /^"?sep=(.)"?\r?\n/;

/** @param text in UTF-8 @param named the separator; undefined: found out */
export function csvRows(text: Buffer, named?: string): Rows {
  const sample = text.subarray(0, SAMPLE_BYTES).toString("utf8");
  const excels = NAMED_SEPARATOR.exec(sample)?.[1];
  const delimiter = named ?? excels ?? separatorOf(sample);
  return {
    each: (visit, most = ROWS_MAX) => {
      let rows = 0;
      const options = {
        delimiter,
        from_line: excels === undefined ? 1 : 2,
        record_delimiter: ["\r\n", "\n", "\r"],
        relax_column_count: true,
        relax_quotes: true,
        skip_empty_lines: true,
        max_record_size: RECORD_BYTES_MAX,
        ...(most < ROWS_MAX ? { to: most } : {}),
        on_record: (record: readonly string[], { lines }: { readonly lines: number }) => {
          rows += 1;
          if (rows > ROWS_MAX) throw new ListError(`it has more than ${ROWS_MAX} rows: take it in parts`);
          if (record.length > COLUMNS_MAX) throw new ListError(`it has more than ${COLUMNS_MAX} columns`, lines);
          const cells = record.map((cell) => shownByFormula(cell.trim()));
          if (cells.some((cell) => cell !== "")) visit(cells, lines);
          // Nothing is kept of it.
          return null;
        },
      };
      withFaults(() => parse(text, options));
    },
  };
}

function withFaults(read: () => void): void {
  try {
    read();
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    const line = typeof error["lines"] === "number" ? error["lines"] : undefined;
    const isQuote = error.code === "CSV_QUOTE_NOT_CLOSED" || error.code === "CSV_MAX_RECORD_SIZE";
    throw new ListError(isQuote ? "a quote begins a value there or before, and is not closed" : error.message, line);
  }
}

/** The one that stands equally often in most lines; of several, the one that makes more columns. */
function separatorOf(sample: string): string {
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
