import { type UnzipFileInfo, unzipSync } from "fflate";
import { type CellFormat, cellFormat } from "./cell-format.js";
import { ListError } from "./errors.js";
import { readXml } from "./xml.js";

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
  unzipSync(file, { filter: ({ name }) => names.add(name) === undefined });
  const main =
    readRelations(file, "").find(({ type }) => type.endsWith("/officeDocument"))?.target ?? "xl/workbook.xml";
  if (!names.has(main) || !main.endsWith(".xml")) throw new ListError(otherPackage(names));
  const relations = readRelations(file, main);
  const targetOf = (type: string) => relations.find((one) => one.type.endsWith(type))?.target;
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
        throw new ListError(`it has more than ${SHEETS_MAX} sheets: save the list as CSV`);
      sheets.push({ name: decoded(title), isHidden: /hidden$/i.test(state), xml: () => part(file, sheet.target) });
    },
  });
  const [texts, styles] = [targetOf("/sharedStrings"), targetOf("/styles")];
  return {
    sheets,
    texts: texts === undefined ? [] : textsIn(part(file, texts)),
    formats: styles === undefined ? [] : formatsIn(part(file, styles), countsFrom1904),
  };
}

function otherPackage(names: ReadonlySet<string>): string {
  const kind = names.has("content.xml")
    ? "an OpenDocument file"
    : names.has("xl/workbook.bin")
      ? "a binary Excel workbook"
      : "a zip archive, not an Excel workbook";
  return `it is ${kind}: save the list as xlsx or CSV`;
}

/** Unzips one file of the package. @throws Error if it is missing */
function part(file: Buffer, name: string): Uint8Array {
  const found = partIfAny(file, name);
  if (found === undefined) throw new Error(`${name} is missing`);
  return found;
}

function partIfAny(file: Buffer, wanted: string): Uint8Array | undefined {
  const filter = ({ name, originalSize }: UnzipFileInfo) => {
    if (name !== wanted) return false;
    if (originalSize <= PART_BYTES_MAX) return true;
    throw new ListError("it unpacks to more than 512 MB: save the list as CSV");
  };
  return unzipSync(file, { filter })[wanted];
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
  const xml = partIfAny(file, name);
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

function textsIn(xml: Uint8Array): readonly string[] {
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

/** Collects the runs of a rich text, without its phonetic hints. */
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

function formatsIn(xml: Uint8Array, countsFrom1904: boolean): readonly (CellFormat | undefined)[] {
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
