import { csvRows, SEPARATORS } from "./csv.js";
import { decodeText } from "./encoding.js";
import { ListError } from "./errors.js";
import { jsonRows } from "./json.js";
import type { Sheet } from "./rows.js";

export interface FileOptions {
  readonly encoding?: string | undefined;
  /** "tab", or the character. */
  readonly separator?: string | undefined;
}

const ZIP_SIGNATURE = [0x50, 0x4b, 0x03, 0x04];
const UNSUPPORTED = [
  { signature: [0xd0, 0xcf, 0x11, 0xe0], what: "a workbook of Excel 97 to 2003, or one with a password" },
  { signature: [0x25, 0x50, 0x44, 0x46], what: "a PDF file" },
  { signature: [0x1f, 0x8b], what: "a compressed file" },
] as const;

/** Opens a CSV, xlsx or JSON file, recognised by its content. @throws ListError */
export async function openSheets(
  file: Buffer,
  { encoding, separator }: FileOptions,
): Promise<{ readonly sheets: readonly Sheet[]; readonly assumedEncoding: string | undefined }> {
  const startsWith = (signature: readonly number[]) => signature.every((byte, place) => file[place] === byte);
  if (startsWith(ZIP_SIGNATURE)) {
    // Only workbooks need the zip and XML libraries.
    const { sheetRows } = await import("./xlsx.js");
    return { sheets: sheetRows(file), assumedEncoding: undefined };
  }
  const unsupported = UNSUPPORTED.find(({ signature }) => startsWith(signature));
  if (unsupported !== undefined) throw new ListError(`it is ${unsupported.what}: save the list as xlsx or CSV`);
  const text = decodeText(file, encoding);
  const [first = ""] = text.bytes.subarray(0, 1000).toString("latin1").trimStart();
  if (first === "<")
    throw new ListError("it is a web page or XML: open it in a spreadsheet, and save it as xlsx or CSV");
  const rows =
    separator === undefined && (first === "{" || first === "[")
      ? jsonRows(text.bytes)
      : csvRows(text.bytes, separator && parseSeparator(separator));
  return {
    sheets: [{ ...rows, name: "", isHidden: false }],
    assumedEncoding: text.isAssumed ? text.encoding : undefined,
  };
}

function parseSeparator(name: string): string {
  const separator = name === "tab" ? "\t" : name;
  if (separator.length === 1 && separator !== '"') return separator;
  throw new ListError(`${name} is not a separator; expected tab or one character, such as ${SEPARATORS[0]}`);
}
