import { type UnzipFileInfo, unzipSync } from "fflate";
import { Parser } from "saxen";
import { DAY_MS } from "../../../lib/time.js";
import { civilFromDays, formatCivilDate } from "../../../sequence/definition/civil-date.js";
import { ListError } from "./errors.js";

/** The limit for one unzipped file. Workbooks compress about tenfold, but a zip bomb can claim terabytes. */
const PART_BYTES_MAX = 512 * 1024 * 1024;
const SHEETS_MAX = 1000;

export interface WorkbookSheet {
  readonly name: string;
  readonly isHidden: boolean;
  /** Unzips the sheet on each call, so that only one is in memory at a time. */
  readonly xml: () => Uint8Array;
}

export interface Workbook {
  readonly sheets: readonly WorkbookSheet[];
  /** The shared strings, which cells refer to by index. */
  readonly texts: readonly string[];
  /** The cell formats, by style index. */
  readonly formats: readonly (CellFormat | undefined)[];
}

/** @throws ListError for a zip file that isn't an Excel workbook; Error for a damaged workbook */
export function openWorkbook(file: Buffer): Workbook {
  const names = new Set<string>();
  // Only collects the names of the files. The filter is always false, so nothing is unzipped.
  unzipSync(file, { filter: ({ name }) => names.add(partName(name)) === undefined });
  const main =
    readRelations(file, "").find(({ type }) => type.endsWith("/officeDocument"))?.target ?? "xl/workbook.xml";
  if (!names.has(partName(main)) || !partName(main).endsWith(".xml")) throw new ListError(otherPackage(names));
  const relations = readRelations(file, main);
  const targetOf = (type: string) => relations.find((relation) => relation.type.endsWith(type))?.target;
  const sheets: WorkbookSheet[] = [];
  let countsFrom1904 = false;
  readXml(part(file, main), {
    open: (name, attributes, decoded) => {
      if (name === "workbookPr") countsFrom1904 = /^(1|true|on)$/.test(attributes()["date1904"] ?? "");
      if (name !== "sheet") return;
      const { name: title = "", state = "", ...others } = attributes();
      const id = Object.entries(others).find(([key]) => key === "id" || key.endsWith(":id"))?.[1];
      const sheet = relations.find((relation) => relation.id === id);
      // Skip chart sheets.
      if (sheet === undefined || !sheet.type.endsWith("/worksheet")) return;
      if (sheets.length === SHEETS_MAX)
        throw new ListError(`the workbook has more than ${SHEETS_MAX} sheets: save the list as CSV`);
      sheets.push({ name: decoded(title), isHidden: /hidden$/i.test(state), xml: () => part(file, sheet.target) });
    },
  });
  const [texts, styles] = [targetOf("/sharedStrings"), targetOf("/styles")];
  return {
    sheets,
    texts: texts === undefined ? [] : readSharedStrings(part(file, texts)),
    formats: styles === undefined ? [] : readFormats(part(file, styles), countsFrom1904),
  };
}

function otherPackage(names: ReadonlySet<string>): string {
  const kind = names.has("content.xml")
    ? "an OpenDocument file"
    : names.has("xl/workbook.bin")
      ? "a binary Excel workbook"
      : "a zip archive, not an Excel workbook";
  return `the file is ${kind}: save the list as xlsx or CSV`;
}

/** Unzips one file of the package. @throws Error if it is missing */
function part(file: Buffer, name: string): Uint8Array {
  const found = findPart(file, name);
  if (found === undefined) throw new Error(`${name} is missing`);
  return found;
}

function findPart(file: Buffer, wanted: string): Uint8Array | undefined {
  let isFound = false;
  const filter = ({ name, originalSize }: UnzipFileInfo) => {
    if (isFound || partName(name) !== partName(wanted)) return false;
    isFound = true;
    if (originalSize <= PART_BYTES_MAX) return true;
    throw new ListError("the workbook is larger than 512 MB uncompressed: save the list as CSV");
  };
  return Object.values(unzipSync(file, { filter }))[0];
}

/** The names of parts ignore letter case (ECMA-376, part 2), and some zip libraries on Windows write backslashes. */
function partName(name: string): string {
  return name.replaceAll("\\", "/").toLowerCase();
}

interface Relation {
  readonly id: string;
  readonly type: string;
  /** The target's path in the package. */
  readonly target: string;
}

/** Reads a part's relationships. @param source "" for the package itself */
function readRelations(file: Buffer, source: string): readonly Relation[] {
  const folder = source.slice(0, source.lastIndexOf("/") + 1);
  const name = `${folder}_rels/${source.slice(folder.length)}.rels`;
  const xml = findPart(file, name);
  const relations: Relation[] = [];
  if (xml === undefined) return relations;
  readXml(xml, {
    open: (element, attributes) => {
      if (element !== "Relationship") return;
      const { Id: id = "", Type: type = "", Target: target = "" } = attributes();
      const path = new URL(target, `file:///${folder}`).pathname;
      relations.push({ id, type, target: decodeURIComponent(path.slice(1)) });
    },
  });
  return relations;
}

function readSharedStrings(xml: Uint8Array): readonly string[] {
  const texts: string[] = [];
  const text = new CellText();
  readXml(xml, {
    open: (name) => {
      if (name === "si") text.clear();
      text.open(name);
    },
    text: (value) => text.add(value),
    close: (name) => {
      text.close(name);
      if (name === "si") texts.push(text.value);
    },
  });
  return texts;
}

/** Collects a cell's text from its <t> elements. Those inside <rPh> are pronunciation hints, and are left out. */
export class CellText {
  value = "";
  #isText = false;
  #isPhonetic = false;

  clear(): void {
    this.value = "";
  }

  open(name: string): void {
    if (name === "rPh") this.#isPhonetic = true;
    this.#isText = name === "t" && !this.#isPhonetic;
  }

  close(name: string): void {
    if (name === "rPh") this.#isPhonetic = false;
    this.#isText = false;
  }

  add(text: string): void {
    if (this.#isText) this.value += text;
  }
}

/** Reads the styles. <numFmt> defines a format code, and each <xf> in <cellXfs> is a style that refers to one. */
function readFormats(xml: Uint8Array, countsFrom1904: boolean): readonly (CellFormat | undefined)[] {
  const codes = new Map<number, string>();
  const formats: (CellFormat | undefined)[] = [];
  let isOfCells = false;
  readXml(xml, {
    open: (name, attributes, decoded) => {
      if (name === "cellXfs") isOfCells = true;
      else if (name === "numFmt") {
        const { numFmtId, formatCode = "" } = attributes();
        codes.set(Number(numFmtId), decoded(formatCode));
      } else if (name === "xf" && isOfCells) {
        const id = Number(attributes()["numFmtId"] ?? 0);
        formats.push(cellFormat(id, codes.get(id), countsFrom1904));
      }
    },
    close: (name) => {
      if (name === "cellXfs") isOfCells = false;
    },
  });
  return formats;
}

/** Returns an element's raw attributes. `decoded` resolves their entities. */
type Attributes = () => Readonly<Record<string, string>>;

/** Callbacks for readXml(). Element names have no namespace prefix. */
export interface XmlVisitor {
  readonly open?: (name: string, attributes: Attributes, decoded: (text: string) => string) => void;
  readonly close?: (name: string) => void;
  readonly text?: (text: string) => void;
  /** Polled after each chunk; true stops the parsing. */
  readonly isDone?: () => boolean;
}

const CHUNK_BYTES = 65_536;
/** The limit for chunks without any tag. The parser rescans them with each new chunk, which takes quadratic time. */
const SILENT_CHUNKS_MAX = 100;

/**
 * The elements that hold content for particular programs. Its names come from other namespaces, and can equal those
 * that we read, as in x15:workbookPr. A `Choice` is followed by a `Fallback` for all other programs.
 */
const EXTENSIONS = new Set(["extLst", "Choice"]);

/** Streams through a document of any length. @throws Error for malformed XML */
export function readXml(xml: Uint8Array, { open, close, text, isDone }: XmlVisitor): void {
  const parser = new Parser();
  const decoder = new TextDecoder();
  let silentChunks = 0;
  let depthInExtension = 0;
  parser.on("openTag", (name, attributes, decoded) => {
    silentChunks = 0;
    const local = localName(name);
    if (depthInExtension > 0 || EXTENSIONS.has(local)) depthInExtension += 1;
    else open?.(local, attributes, decoded);
  });
  parser.on("closeTag", (name) => {
    silentChunks = 0;
    if (depthInExtension > 0) depthInExtension -= 1;
    else close?.(localName(name));
  });
  if (text !== undefined) parser.on("text", (value, decoded) => text(decoded(value))).on("cdata", text);
  for (let from = 0; from < xml.length; from += CHUNK_BYTES) {
    parser.write(decoder.decode(xml.subarray(from, from + CHUNK_BYTES), { stream: true }));
    if (isDone?.() === true) return;
    silentChunks += 1;
    if (silentChunks > SILENT_CHUNKS_MAX) throw new Error("unterminated XML element");
  }
  parser.end();
}

function localName(name: string): string {
  return name.slice(name.indexOf(":") + 1);
}

/** Formats a number the way the spreadsheet displays it. */
export type CellFormat = (value: number) => string | undefined;

/** The ids of Excel's built-in date formats. */
const BUILT_IN_DATES = new Set([14, 15, 16, 17, 22, 27, 28, 29, 30, 31, 36, 50, 51, 52, 53, 54, 55, 56, 57, 58]);
/** The literal parts of a format code: "text", \x, [Red], _x and *x. */
const LITERALS = /"[^"]*"|\\.|\[[^\]]*\]|[_*]./g;
/** Zeros, with fixed text around them: "INV-"0000 */
const ZEROS = /^((?:"[^"]*"|\\.|[-/(): ])*)(0+)((?:"[^"]*"|\\.|[-/(): ])*)$/;

/** Days from 1899-12-30 to 1970-01-01. */
const DAYS_BEFORE_1970 = 25_569;
const DAYS_FROM_1900_TO_1904 = 1462;
/** Excel wrongly counts 29 February 1900, so serial dates before this one are off by one. */
const FIRST_CORRECT_SERIAL = 60;
/** Times are stored as fractions of a day, so midnight can be off by a rounding error. */
const EPSILON = 1e-8;

/**
 * @param code the workbook's format code; undefined for a built-in format
 * @returns undefined if the plain number is good enough
 */
function cellFormat(id: number, code: string | undefined, countsFrom1904: boolean): CellFormat | undefined {
  if (code === undefined ? BUILT_IN_DATES.has(id) : isDate(code)) return (value) => formatDay(value, countsFrom1904);
  const [, before = "", zeros = "", after = ""] = ZEROS.exec(code?.split(";")[0] ?? "") ?? [];
  if (zeros.length + before.length + after.length <= 1) return undefined;
  const [begin, end] = [before, after].map((text) => text.replace(/"([^"]*)"|\\(.)/g, "$1$2"));
  return (value) => {
    return Number.isSafeInteger(value) && value >= 0
      ? `${begin}${String(value).padStart(zeros.length, "0")}${end}`
      : undefined;
  };
}

function isDate(code: string): boolean {
  return !/^(general|standard)$/i.test(code) && /[yd]|m{3}/i.test(code.replace(LITERALS, ""));
}

function formatDay(value: number, countsFrom1904: boolean): string | undefined {
  const counted = Math.floor(value + EPSILON);
  const days = countsFrom1904
    ? counted + DAYS_FROM_1900_TO_1904
    : counted < FIRST_CORRECT_SERIAL
      ? counted + 1
      : counted;
  const date = civilFromDays(days - DAYS_BEFORE_1970);
  if (!(date.year >= 1900 && date.year <= 9999)) return undefined;
  // Keep the time: in a UTC column it decides the local day.
  const time = new Date((value + EPSILON - counted) * DAY_MS).toISOString().slice(11, 16);
  return time === "00:00" ? formatCivilDate(date) : `${formatCivilDate(date)} ${time}`;
}
