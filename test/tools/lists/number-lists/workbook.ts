import { strToU8, zipSync } from "fflate";

/** A cell. A formula may lack its cached result, and a format uses spreadsheet notation, such as 0000. */
export type Value =
  | string
  | number
  | bigint
  | Date
  | { readonly formula: string; readonly value?: string }
  | { readonly format: string; readonly value: number }
  | { readonly day: string }
  /** A cell's attributes and content, as they stand in the file. */
  | { readonly xml: readonly [attributes: string, content: string] };

export interface WorkbookOptions {
  readonly hidden?: readonly string[];
  /** The rows that a filter hides in every sheet, counted from 1. */
  readonly hiddenRows?: readonly number[];
  /** Days are counted from 1904 on, as old Macs did. */
  readonly date1904?: boolean;
  /** The program whose output to imitate. Defaults to Excel. */
  readonly program?: "LibreOffice";
}

const HEAD = '<?xml version="1.0" encoding="UTF-8" standalone="yes"?>';
const MAIN = "http://schemas.openxmlformats.org/spreadsheetml/2006/main";
const RELATIONS = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
const PACKAGE = "http://schemas.openxmlformats.org/package/2006";
/** Excel ends a workbook with a second `workbookPr`, in another namespace. */
const EXTENSIONS = `<extLst><ext xmlns:x15="http://schemas.microsoft.com/office/spreadsheetml/2010/11/main"><x15:workbookPr chartTrackingRefBase="1"/></ext></extLst>`;
const DAY_MS = 86_400_000;

/** A small workbook, as Excel or LibreOffice would save it. */
export function workbook(
  sheets: Readonly<Record<string, readonly (readonly Value[])[]>>,
  options: WorkbookOptions = {},
): Buffer {
  const names = Object.keys(sheets);
  const writer = new SheetWriter(options);
  const bodies = names.map((name) => writer.sheet(sheets[name] ?? []));
  const relation = (id: number, type: string, target: string) =>
    `<Relationship Id="rId${id}" Type="${RELATIONS}/${type}" Target="${target}"/>`;
  const { hidden = [], date1904 = false, program } = options;
  const list = names.map((name, place) => {
    const state = hidden.includes(name) ? ' state="hidden"' : program === "LibreOffice" ? ' state="visible"' : "";
    return `<sheet name="${escaped(name)}" sheetId="${place + 1}"${state} r:id="rId${place + 1}"/>`;
  });
  const files: Record<string, string> = {
    "[Content_Types].xml": `<Types xmlns="${PACKAGE}/content-types"/>`,
    "_rels/.rels": `<Relationships xmlns="${PACKAGE}/relationships">${relation(1, "officeDocument", "xl/workbook.xml")}</Relationships>`,
    "xl/workbook.xml": `<workbook xmlns="${MAIN}" xmlns:r="${RELATIONS}"><workbookPr date1904="${date1904}"/><sheets>${list.join("")}</sheets>${program === undefined ? EXTENSIONS : ""}</workbook>`,
    "xl/_rels/workbook.xml.rels": `<Relationships xmlns="${PACKAGE}/relationships">${names.map((_, place) => relation(place + 1, "worksheet", `worksheets/sheet${place + 1}.xml`)).join("")}${relation(names.length + 1, "styles", "styles.xml")}${relation(names.length + 2, "sharedStrings", "/xl/sharedStrings.xml")}</Relationships>`,
    "xl/styles.xml": writer.styles(),
    "xl/sharedStrings.xml": writer.texts(),
  };
  for (const [place, body] of bodies.entries()) files[`xl/worksheets/sheet${place + 1}.xml`] = body;
  return Buffer.from(
    zipSync(Object.fromEntries(Object.entries(files).map(([name, xml]) => [name, strToU8(HEAD + xml)]))),
  );
}

class SheetWriter {
  readonly #options: WorkbookOptions;
  readonly #texts: string[] = [];
  /** The formats by style index: general, then a date. */
  readonly #formats = ["General", "yyyy\\-mm\\-dd"];

  constructor(options: WorkbookOptions) {
    this.#options = options;
  }

  sheet(rows: readonly (readonly Value[])[]): string {
    const isLibreOffice = this.#options.program === "LibreOffice";
    const written = rows.map((row, index) => {
      const isHidden = this.#options.hiddenRows?.includes(index + 1) ?? false;
      const inExcel = isHidden ? ' hidden="1"' : "";
      const more = isLibreOffice ? ` customFormat="false" ht="12.8" hidden="${isHidden}" collapsed="false"` : inExcel;
      const cells = row.map((value, column) => this.#cell(value, `${String.fromCharCode(65 + column)}${index + 1}`));
      return `<row r="${index + 1}"${more}>${cells.join("")}</row>`;
    });
    return `<worksheet xmlns="${MAIN}"><sheetData>${written.join("")}</sheetData></worksheet>`;
  }

  styles(): string {
    const formats = this.#formats.map((code, id) => `<numFmt numFmtId="${164 + id}" formatCode="${escaped(code)}"/>`);
    const styles = this.#formats.map((_, id) => `<xf numFmtId="${164 + id}" xfId="0"/>`);
    return `<styleSheet xmlns="${MAIN}"><numFmts>${formats.join("")}</numFmts><cellStyleXfs><xf numFmtId="0"/></cellStyleXfs><cellXfs>${styles.join("")}</cellXfs></styleSheet>`;
  }

  texts(): string {
    return `<sst xmlns="${MAIN}">${this.#texts.map((text) => `<si><t xml:space="preserve">${escaped(text)}</t></si>`).join("")}</sst>`;
  }

  #cell(value: Value, place: string): string {
    if (value === "") return `<c r="${place}" s="0"/>`;
    if (value instanceof Date) return `<c r="${place}" s="1"><v>${this.#daysOf(value)}</v></c>`;
    if (typeof value === "number" || typeof value === "bigint") return `<c r="${place}"><v>${value}</v></c>`;
    if (typeof value === "string") return this.#text(value, place);
    if ("xml" in value) return `<c r="${place}" ${value.xml[0]}>${value.xml[1]}</c>`;
    if ("day" in value) return `<c r="${place}" s="1" t="d"><v>${value.day}</v></c>`;
    if ("format" in value) {
      return `<c r="${place}" s="${this.#formats.push(value.format) - 1}"><v>${value.value}</v></c>`;
    }
    const result = value.value === undefined ? "" : `<v>${escaped(value.value)}</v>`;
    return `<c r="${place}" t="str"><f aca="false">${escaped(value.formula)}</f>${result}</c>`;
  }

  #text(text: string, place: string): string {
    if (this.#options.program !== "LibreOffice") {
      return `<c r="${place}" t="inlineStr"><is><t>${escaped(text)}</t></is></c>`;
    }
    return `<c r="${place}" s="0" t="s"><v>${this.#texts.push(text) - 1}</v></c>`;
  }

  #daysOf(date: Date): number {
    const first = this.#options.date1904 === true ? Date.UTC(1904, 0, 1) : Date.UTC(1899, 11, 30);
    return (date.getTime() - first) / DAY_MS;
  }
}

function escaped(text: string): string {
  return text
    .replace(/_(?=x[\dA-Fa-f]{4}_)/g, "_x005F_")
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll('"', "&quot;");
}
