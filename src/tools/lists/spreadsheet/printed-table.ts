// Reads the tables that database clients print for people. A ruler of dashes under the header shows their columns.

import { ListError } from "./errors.js";
import { toRows } from "./row-limits.js";
import type { Row, Rows } from "./rows.js";
import { type TextLine, textLines } from "./text-lines.js";

const SAMPLE_BYTES = 65_536;
/** The query, or a title, may precede the header. */
const SAMPLE_LINES = 30;
/** ----+---- from psql, or +----+----+ from mysql. Their cells are separated by bars. */
const BAR_RULER = /^(?=.*\+)\+?--[-+]*$/;
/** ---- ---- from sqlcmd and sqlplus. Their cells are only padded. */
const SPACE_RULER = /^(?=.*--)-[- ]*$/;
/** The start of psql's \x and mysql's \G. */
const FIRST_RECORD = /^(?:-\[ RECORD 1 \]|\*+ 1\. row \*+$)/;
/** A quoted cell of a CSV file, which may contain any lines. */
const QUOTED_CELL = /(?<=^|[,;\t|])"[^"]*(?:""[^"]*)*"(?=[,;\t|]|$)/gm;
const SQLPLUS_PROMPT = "SQL>";
/** The last line from SQL Server Management Studio, in any language: "Completion time: 2025-03-04T09:05:41.0312706Z". */
const COMPLETION_TIME = /^[\p{L}\p{M}\s'’]{1,40}[:：]\s*\d{4}-\d\d-\d\dT[\d:]{8}\.\d{7}(?:Z|[+-]\d\d:\d\d)$/u;
const SQLPLUS_LINE_SIZE = 80;
const TAB_WIDTH = 8;
const EXPORT_CSV =
  'export it with separators (psql --csv, mysql --batch, sqlcmd -W -s ";", or SET MARKUP CSV ON in sqlplus)';

/** @returns undefined for any other text @throws ListError for a layout that can't be read */
export function printedRows(bytes: Buffer): Rows | undefined {
  const sample = [...textLines(bytes.subarray(0, SAMPLE_BYTES))].map(({ text }) => text).join("\n");
  const top = sample.replace(QUOTED_CELL, (cell) => cell.replaceAll("\n", " ")).split("\n", SAMPLE_LINES);
  if (top.some((text) => FIRST_RECORD.test(text))) {
    throw new ListError(`the file has a line for each field instead of each row: ${EXPORT_CSV}`);
  }
  const at = top.findIndex((text, index) => index > 0 && isRulerUnder(top[index - 1] ?? "", text));
  if (at === -1) return undefined;
  const [ruler = "", next = "", afterNext = ""] = top.slice(at);
  if (BAR_RULER.test(ruler)) return toRows(() => barRows(textLines(bytes)));
  // The dashes may underline a CSV file's title, or its footer. The lines of a query have commas too.
  const hasQuery = top.some((text) => text.startsWith(SQLPLUS_PROMPT));
  const below = top.slice(at + 1);
  const isFooter =
    !hasQuery &&
    below.length < at - 1 &&
    areMostlyCsv(top.slice(0, at - 1), ruler) &&
    !below.some((text) => isPaddedRow(text, ruler));
  if (isFooter || areMostlyCsv(below, ruler)) return undefined;
  if (isRulerUnder(next, afterNext) && ruler.length + afterNext.length >= SQLPLUS_LINE_SIZE) {
    throw new ListError("each row is wrapped over several lines: in sqlplus, SET MARKUP CSV ON and export it again");
  }
  // A single column needs no cutting, and a single run of dashes may just underline the title of a CSV file.
  return ruler.includes(" ") ? toRows(() => paddedRows(textLines(bytes))) : undefined;
}

/** Whether at least half of the lines have separators instead of padding, or are one word that crosses the ruler's columns. */
function areMostlyCsv(lines: readonly string[], ruler: string): boolean {
  const rows = lines.filter((text) => !SPACE_RULER.test(text) && !isClientLine(text));
  const isCsv = (text: string) =>
    /[,;|\t]/.test(text)
      ? !text.includes("  ") && !isPaddedRow(text, ruler)
      : !text.includes(" ") && cutAtSpaces(text, ruler) === undefined;
  return rows.length > 0 && rows.filter(isCsv).length * 2 >= rows.length;
}

function isPaddedRow(text: string, ruler: string): boolean {
  // Tabs, or a blank after a separator, can line up with the ruler by chance.
  if (text.includes("\t") && text.length > ruler.length) return false;
  const [first = "", ...others] = cutAtSpaces(text, ruler) ?? [];
  return !/[,;|]$/.test(first) && others.some((cell) => cell !== "");
}

function isRulerUnder(header: string, text: string): boolean {
  if (BAR_RULER.test(text)) return header.includes("|");
  return SPACE_RULER.test(text) && !/[,;|]/.test(header) && cutAtSpaces(header, text) !== undefined;
}

/** Whether a row is a ruler, a prompt or a completion time, which clients also print in a file with separators. */
export function isDecoration(cells: readonly string[]): boolean {
  if (isClientLine(cells[0] ?? "")) return true;
  return cells.every((text) => /^[-+]*$/.test(text)) && cells.some((text) => text.includes("--"));
}

function isClientLine(text: string): boolean {
  return text.startsWith(SQLPLUS_PROMPT) || COMPLETION_TIME.test(text);
}

/** The count precedes a word or follows a colon, unlike the digits of a number such as "RE 6" or "6a". */
const WORDS_AND_COUNT = /^(?=.*(?:\d\s\p{L}|\d\p{Lo}|:\s\d))[\p{L}\p{M}\s():]{0,40}(\d+)[\p{L}\p{M}\s()]{0,40}[.。]?$/u;
const BRACKETED_OR_SENTENCE = /^\(.*\)$|[.。]$/;
const MYSQL_COUNT = /^(\d+) rows? in set\b/;

/** The count in a text such as "(6 rows)", "(строк: 6)" or "6 rows selected.". Only its shape matters, not its words. */
export function statedRowCount(text: string): number | undefined {
  const [, count] =
    MYSQL_COUNT.exec(text) ?? (BRACKETED_OR_SENTENCE.test(text) ? WORDS_AND_COUNT.exec(text) : null) ?? [];
  return count === undefined ? undefined : Number(count);
}

/** Gives each line its ruler: the one under it if it is a header, or else the last one above it, if any. */
function* withRulers(lines: Iterable<TextLine>, pattern: RegExp): Iterable<TextLine & { readonly ruler: string }> {
  let ruler = "";
  let previous: TextLine | undefined;
  for (const current of lines) {
    const isRulerLine = pattern.test(current.text);
    if (isRulerLine && isRulerUnder(previous?.text ?? "", current.text)) ruler = current.text;
    if (previous !== undefined) yield { ...previous, ruler };
    previous = isRulerLine ? undefined : current;
  }
  if (previous !== undefined) yield { ...previous, ruler };
}

function* paddedRows(lines: Iterable<TextLine>): Iterable<Row> {
  for (const { text, line, ruler } of withRulers(lines, SPACE_RULER)) {
    if (isClientLine(text)) continue;
    // A row such as "6    Acme Ltd." has the shape of a count too, but it is padded.
    const isCount = !/\t| {2}/.test(text) && statedRowCount(text) !== undefined;
    const cells = ruler === "" || isCount ? [text.trim()] : cutAtSpaces(text, ruler);
    if (cells === undefined) throw misaligned(line);
    yield { cells, line };
  }
}

function cutAtSpaces(text: string, ruler: string): readonly string[] | undefined {
  // sqlplus pads with tabs where it can.
  const padded = text.replace(/[^\t]+\t?|\t/g, (part) =>
    part.endsWith("\t") ? part.slice(0, -1).padEnd(Math.ceil(part.length / TAB_WIDTH) * TAB_WIDTH) : part,
  );
  return cutAt(padded.padEnd(ruler.length), positionsOf(ruler, / -/g), " ")?.map((cell) => cell.trim());
}

/** The borders of mysql's table give an empty first and last cell, so positions count as with --separator "|". */
function* barRows(lines: Iterable<TextLine>): Iterable<Row> {
  /** The start of a row of mysql, which prints a line break in a value as it is. */
  let unfinished: TextLine | undefined;
  for (const { ruler, ...current } of withRulers(lines, BAR_RULER)) {
    const { text, line }: TextLine = unfinished
      ? { ...unfinished, text: `${unfinished.text}\n${current.text}` }
      : current;
    const bars = positionsOf(ruler, /\+/g);
    const pieces = text.split("|");
    const isBoxed = ruler.startsWith("+");
    unfinished =
      isBoxed && text.startsWith("|") && (pieces.length <= bars.length || !text.endsWith("|"))
        ? { text, line }
        : undefined;
    if (unfinished !== undefined) {
      if (text.length > SAMPLE_BYTES) break;
      continue;
    }
    // Positions only decide if a value contains a bar, because wide characters shift them.
    const cells = pieces.length > bars.length + 1 ? cutAt(text, bars, "|") : pieces;
    if (cells === undefined) throw misaligned(line);
    yield { cells: cells.map((cell) => cell.trim()), line };
  }
  if (unfinished !== undefined) throw misaligned(unfinished.line);
}

function positionsOf(ruler: string, pattern: RegExp): readonly number[] {
  return [...ruler.matchAll(pattern)].map(({ index }) => index);
}

/** @returns undefined unless the text has the separator at each position */
function cutAt(text: string, positions: readonly number[], separator: string): readonly string[] | undefined {
  if (positions.some((position) => text[position] !== separator)) return undefined;
  return [-1, ...positions].map((position, index) => text.slice(position + 1, positions[index]));
}

function misaligned(line: number): ListError {
  return new ListError(
    `the table's cells don't line up with the dashes under its header: ${EXPORT_CSV}. If the file is CSV, remove the dashes`,
    line,
  );
}
