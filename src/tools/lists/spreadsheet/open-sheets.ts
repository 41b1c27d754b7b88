import { csvRows, SEPARATORS } from "./csv.js";
import { decodeText } from "./encoding.js";
import { ListError } from "./errors.js";
import { jsonRows } from "./json.js";
import { printedRows } from "./printed-table.js";
import type { Sheet } from "./rows.js";

export interface FileOptions {
  readonly encoding?: string | undefined;
  /** "tab", or the character. */
  readonly separator?: string | undefined;
}

const ZIP_SIGNATURE = [0x50, 0x4b, 0x03, 0x04];
const UNSUPPORTED = [
  { signature: [0xd0, 0xcf, 0x11, 0xe0], what: "an Excel 97-2003 or password-protected workbook" },
  { signature: [0x25, 0x50, 0x44, 0x46], what: "a PDF" },
  { signature: [0x1f, 0x8b], what: "gzip-compressed" },
] as const;

/** Opens CSV, xlsx, JSON or a printed table, recognised by its content. @throws ListError */
export async function openSheets(
  file: Buffer,
  { encoding, separator }: FileOptions,
): Promise<{ readonly sheets: readonly Sheet[]; readonly assumedEncoding: string | undefined }> {
  const startsWith = (signature: readonly number[]) => signature.every((byte, index) => file[index] === byte);
  if (startsWith(ZIP_SIGNATURE)) {
    // Only workbooks need the zip and XML libraries.
    const { sheetRows } = await import("./xlsx.js");
    return { sheets: sheetRows(file), assumedEncoding: undefined };
  }
  const unsupported = UNSUPPORTED.find(({ signature }) => startsWith(signature));
  if (unsupported !== undefined) throw new ListError(`the file is ${unsupported.what}: save the list as xlsx or CSV`);
  const text = decodeText(file, encoding);
  const [first = ""] = text.bytes.subarray(0, 1000).toString("latin1").trimStart();
  if (first === "<")
    throw new ListError("the file is HTML or XML: open it in a spreadsheet, and save it as xlsx or CSV");
  const detected = () => (first === "{" || first === "[" ? jsonRows(text.bytes) : printedRows(text.bytes));
  const rows =
    separator === undefined
      ? (detected() ?? csvRows(text.bytes))
      : csvRows(text.bytes, separator && parseSeparator(separator));
  return {
    sheets: [{ ...rows, name: "", isHidden: false }],
    assumedEncoding: text.isAssumed ? text.encoding : undefined,
  };
}

export function parseSeparator(name: string): string {
  const separator = name === "tab" ? "\t" : name;
  if (separator.length === 1 && separator !== '"') return separator;
  throw new ListError(`${name} is not a valid separator; expected tab or a single character, such as ${SEPARATORS[0]}`);
}

/** The first cell of a DATEV export. */
const MARKS = ["EXTF", "DTVF"];
/** The field of the first line that has the start of the fiscal year, as YYYYMMDD. */
const FISCAL_YEAR_START_INDEX = 12;

/**
 * Adapts an export from DATEV, a German accounting system. Its first line holds metadata and is dropped. Its dates are
 * DDMM, and get their year from the fiscal year in that line. Any other sheet is returned unchanged.
 */
export function withoutDatevHeader(sheet: Sheet): Sheet {
  const top: (readonly string[])[] = [];
  sheet.each((cells) => top.push(cells), 2);
  const [batch = [], names = []] = top;
  if (!MARKS.includes(batch[0] ?? "")) return sheet;
  const dateIndex = names.indexOf("Belegdatum");
  return {
    ...sheet,
    each: (visit, limit) => {
      let yearStart = "";
      sheet.each((cells, line, flaws) => {
        if (MARKS.includes(cells[0] ?? "")) yearStart = cells[FISCAL_YEAR_START_INDEX] ?? "";
        else
          visit(
            cells.map((text, index) => (index === dateIndex ? withYear(text, yearStart) : text)),
            line,
            flaws,
          );
      }, limit);
    },
  };
}

function withYear(text: string, yearStart: string): string {
  if (!/^\d{3,4}$/.test(text) || !/^\d{8}$/.test(yearStart)) return text;
  const [day, month] = [text.slice(0, -2).padStart(2, "0"), text.slice(-2)];
  const year = Number(yearStart.slice(0, 4)) + (month + day < yearStart.slice(4) ? 1 : 0);
  return `${year}-${month}-${day}`;
}
