import { constants, crc32, deflateRawSync } from "node:zlib";
import { Zip, type ZipInputFile } from "fflate";

/** An .xlsx file is a ZIP archive of XML files. These are its namespaces and content types (ECMA-376). */
const MAIN = "http://schemas.openxmlformats.org/spreadsheetml/2006/main";
const PACKAGE = "http://schemas.openxmlformats.org/package/2006";
const OFFICE = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
const TYPES = "application/vnd.openxmlformats-officedocument.spreadsheetml";
const HEAD = '<?xml version="1.0" encoding="UTF-8" standalone="yes"?>\n';
/** Excel's limits. It rounds numbers of more than 15 digits. */
const SHEET_ROWS_MAX = 1_048_576;
const NUMBER_MAX = 1e15 - 1;
/** The characters that are compressed at once, which takes about a millisecond. */
const SLICE_LENGTH = 128 * 1024;
/** ZIP's number for the compression method. */
const DEFLATE = 8;

type Row = readonly unknown[];

/** Streams an Excel workbook. Text stays text: nothing is calculated, and leading zeros are kept. */
export class WorkbookWriter {
  readonly #names: Row;
  readonly #rowsMax: number;
  readonly #written: Uint8Array[] = [];
  readonly #zip = new Zip((error, bytes) => {
    if (error !== null) throw error;
    this.#written.push(bytes);
  });
  readonly #sheets: number[] = [];
  #sheet: Part;
  #rows = 0;

  /** @param names the column names. A full sheet continues on a new one with the same header. */
  constructor(names: Row, rowsMax = SHEET_ROWS_MAX) {
    this.#names = names;
    this.#rowsMax = rowsMax;
    this.#sheet = this.#beginSheet();
  }

  add(row: Row): void {
    if (this.#rows === this.#rowsMax) {
      this.#endSheet();
      this.#sheet = this.#beginSheet();
    }
    this.#sheet.write(rowOf(row));
    this.#rows++;
  }

  end(): void {
    this.#endSheet();
    const each = (write: (id: number) => string) => this.#sheets.map(write).join("");
    const types = each((id) => `<Override PartName="/xl/sheet${id}.xml" ContentType="${TYPES}.worksheet+xml"/>`);
    const sheets = each((id) => `<sheet name="Folio${id === 1 ? "" : ` ${id}`}" sheetId="${id}" r:id="r${id}"/>`);
    const parts = {
      "[Content_Types].xml": `<Types xmlns="${PACKAGE}/content-types"><Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/><Override PartName="/xl/workbook.xml" ContentType="${TYPES}.sheet.main+xml"/>${types}</Types>`,
      "_rels/.rels": relations("officeDocument", ["xl/workbook.xml"]),
      "xl/workbook.xml": `<workbook xmlns="${MAIN}" xmlns:r="${OFFICE}"><sheets>${sheets}</sheets></workbook>`,
      "xl/_rels/workbook.xml.rels": relations(
        "worksheet",
        this.#sheets.map((id) => `sheet${id}.xml`),
      ),
    };
    for (const [name, xml] of Object.entries(parts)) this.#part(name).end(HEAD + xml);
    this.#zip.end();
  }

  /** The bytes written since the last call. */
  take(): Uint8Array {
    return Buffer.concat(this.#written.splice(0));
  }

  #beginSheet(): Part {
    this.#sheets.push(this.#sheets.length + 1);
    const sheet = this.#part(`xl/sheet${this.#sheets.length}.xml`);
    sheet.write(`${HEAD}<worksheet xmlns="${MAIN}"><sheetData>${rowOf(this.#names)}`);
    this.#rows = 1;
    return sheet;
  }

  #endSheet(): void {
    this.#sheet.end("</sheetData></worksheet>");
  }

  #part(name: string): Part {
    const part = new Part(name);
    this.#zip.add(part);
    return part;
  }
}

/** One file of the archive. It is compressed by zlib, which is seven times as fast as fflate's JavaScript. */
class Part implements ZipInputFile {
  readonly filename: string;
  readonly compression = DEFLATE;
  size = 0;
  crc = 0;
  /** Set by the archive. */
  ondata?: NonNullable<ZipInputFile["ondata"]>;
  #text = "";

  constructor(filename: string) {
    this.filename = filename;
  }

  write(text: string): void {
    this.#text += text;
    if (this.#text.length >= SLICE_LENGTH) this.#compress({ isLast: false });
  }

  end(text: string): void {
    this.#text += text;
    this.#compress({ isLast: true });
  }

  #compress({ isLast }: { readonly isLast: boolean }): void {
    const bytes = Buffer.from(this.#text);
    this.#text = "";
    this.size += bytes.length;
    this.crc = crc32(bytes, this.crc);
    // A sync flush ends on a whole byte and leaves the stream open, so the slices form one stream (RFC 1951).
    const finishFlush = isLast ? constants.Z_FINISH : constants.Z_SYNC_FLUSH;
    this.ondata?.(null, deflateRawSync(bytes, { level: 1, finishFlush }), isLast);
  }
}

/** Builds a whole workbook. The first row has the column names. */
export function workbookOf([names = [], ...rows]: readonly Row[]): Uint8Array {
  const workbook = new WorkbookWriter(names);
  for (const row of rows) workbook.add(row);
  workbook.end();
  return workbook.take();
}

function relations(type: string, targets: readonly string[]): string {
  const all = targets.map(
    (target, index) => `<Relationship Id="r${index + 1}" Type="${OFFICE}/${type}" Target="${target}"/>`,
  );
  return `<Relationships xmlns="${PACKAGE}/relationships">${all.join("")}</Relationships>`;
}

function rowOf(values: Row): string {
  return `<row>${values.map(cellOf).join("")}</row>`;
}

function cellOf(value: unknown): string {
  if (value === undefined || value === null) return "<c/>";
  if (typeof value === "number" && Math.abs(value) <= NUMBER_MAX) return `<c><v>${value}</v></c>`;
  const text = typeof value === "string" ? value : JSON.stringify(value);
  return `<c t="inlineStr"><is><t xml:space="preserve">${escaped(text)}</t></is></c>`;
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: XML has no way to write them
const CONTROLS = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]|\p{Surrogate}/gu;

/** Printable ASCII without & < > and _. Most texts are like that. */
const PLAIN = /^[ -%'-;=?-^`-~]*$/;

function escaped(text: string): string {
  if (PLAIN.test(text)) return text;
  return (
    text
      .replace(CONTROLS, "?")
      // A spreadsheet would read _x0041_ as the character A.
      .replace(/_(?=x[\dA-Fa-f]{4}_)/g, "_x005F_")
      .replaceAll("&", "&amp;")
      .replaceAll("<", "&lt;")
      .replaceAll(">", "&gt;")
      .replaceAll("\r", "&#13;")
  );
}
