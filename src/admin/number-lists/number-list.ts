import { csvRows, SEPARATORS } from "../spreadsheet/csv.js";
import { withoutDatevHeader } from "../spreadsheet/datev.js";
import { encodingHint, textOf } from "../spreadsheet/encoding.js";
import { ListError, placeIn } from "../spreadsheet/errors.js";
import { jsonRows } from "../spreadsheet/json.js";
import { type Line, type Sheet, shownOf } from "../spreadsheet/rows.js";
import { COLUMN_ROLES, type ColumnRole, namesUtc } from "./column-names.js";
import type { FoundColumns } from "./columns.js";
import { DateColumn } from "./date-column.js";
import { countReader, type OwnRow, ownRowReader } from "./folio-export.js";
import type { ColumnQuestion } from "./number-column.js";
import { type DateOrder, readWrittenTime } from "./parse-date.js";
import { withOneHeader } from "./repeated-headers.js";
import { type ChosenRows, chooseRows, type RowQuestion } from "./row-filter.js";
import { type ListSheet, listsIn } from "./select-sheets.js";

export interface ListOptions extends ColumnQuestion, RowQuestion {
  /** The sequence's; default: UTC. */
  readonly timeZone?: string;
  /** Whether counters need a date to tell which number they are; full numbers tell it themselves. */
  readonly countersNeedDates: boolean;
  /** Whether full numbers need them, too, since documents are numbered in the order of their dates. */
  readonly isChronological?: boolean;
  readonly dateOrder?: DateOrder | undefined;
  readonly encoding?: string | undefined;
  /** "tab", or the character. */
  readonly separator?: string | undefined;
  /** Of a workbook: names, or places from 1 on; all that have the list if absent. */
  readonly sheets?: readonly string[] | undefined;
}

export interface ListedNumber {
  /** Of the file; in a spreadsheet the row. */
  readonly line: Line;
  /** A full number, or a counter. */
  readonly text: string;
  /** Of numbers that follow each other the last one; "" for one alone. */
  readonly last: string;
  /** YYYY-MM-DD; "" where the list does not tell it. */
  readonly date: string;
  readonly documentRef: string;
  readonly site: string;
  readonly partition: string;
  readonly documentType: string;
  /** Of numbers that follow each other, where the row has no last one. */
  readonly count?: number;
  /** Of a row that Folio has exported. */
  readonly own?: OwnRow;
  /** The user has declared the row void. */
  readonly isVoid?: boolean;
}

export interface NumberList {
  /** In the order of the file; nothing is kept of them here. May be gone through several times. @throws ListError */
  each(visit: (number: ListedNumber) => void): void;
  readonly hasCounters: boolean;
  /** Where everything was found: the column's name, or its place. */
  readonly columns: Readonly<Partial<Record<ColumnRole, string>>>;
  /** What stands in them first. */
  readonly examples: Readonly<Partial<Record<ColumnRole, readonly string[]>>>;
  /** Of a workbook with several: which were read, and which were not. */
  readonly sheets: readonly { readonly name: string; readonly isRead: boolean; readonly isHidden: boolean }[];
  /** That nothing in the file says, and that was taken for likely; undefined: nothing was. */
  readonly assumedEncoding: string | undefined;
  /** Why dates were left out, which full numbers do without. */
  readonly dateFault: string | undefined;
  /** Rows that are left out, and what else the user should check. */
  readonly notes: readonly string[];
}

interface ChosenSheet extends ListSheet, ChosenRows {}

const PACKED = [0x50, 0x4b, 0x03, 0x04];
/** What else people call a spreadsheet or a list, by its first bytes. */
const OTHER_FILES = [
  { begin: [0xd0, 0xcf, 0x11, 0xe0], what: "a workbook of Excel 97 to 2003, or one with a password" },
  { begin: [0x25, 0x50, 0x44, 0x46], what: "a PDF file" },
  { begin: [0x1f, 0x8b], what: "a packed file" },
] as const;

/**
 * Numbers that another system issued or knows, from CSV, xlsx or NDJSON.
 * @throws ListError for the first thing that is wrong or may mean two things: it names the line and what to do
 */
export async function readNumberList(file: Buffer, options: ListOptions): Promise<NumberList> {
  const { sheets, assumedEncoding } = await sheetsOf(file, options);
  const lists = chosenSheets(sheets, options, assumedEncoding);
  const [{ found }] = lists as [ChosenSheet];
  const hasCounters = found.places.number === undefined;
  const { days, fault: dateFault } = daysIn(lists, { ...options, hasCounters });
  const descriptions = COLUMN_ROLES.flatMap((role) => {
    const place = found.places[role];
    if (place === undefined) return [];
    const places = role === "number" ? found.parts : [place];
    return [[role, places.map((one) => found.names[one] || String(one + 1)).join(" and ")]];
  });
  return {
    each: (visit) => {
      for (const list of lists) eachNumber(list, lists.length > 1, days, visit);
    },
    hasCounters,
    columns: Object.fromEntries(descriptions),
    examples: found.examples,
    sheets:
      sheets.length === 1
        ? []
        : sheets.map((sheet) => {
            const { name, isHidden } = sheet;
            return { name, isHidden, isRead: lists.some((list) => list.sheet.name === name) };
          }),
    assumedEncoding,
    dateFault,
    notes: lists.flatMap(({ sheet, found: { linesAbove }, notes }) => {
      const above =
        linesAbove.length === 0 ? [] : [`numbers above the column names are left out: lines ${shownOf(linesAbove)}`];
      return [...above, ...notes].map((note) => (lists.length > 1 ? `${sheet.name}: ${note}` : note));
    }),
  };
}

function chosenSheets(
  sheets: readonly Sheet[],
  options: ListOptions,
  assumedEncoding: string | undefined,
): readonly ChosenSheet[] {
  try {
    const lists = listsIn(sheets.map(withoutDatevHeader), options).map((list) => withOneHeader(list, options));
    return lists.map((list) => ({ ...list, ...chooseRows(list, options) }));
  } catch (error) {
    if (assumedEncoding === undefined || !(error instanceof ListError)) throw error;
    throw new ListError(`${error.message}. ${encodingHint(assumedEncoding)}`);
  }
}

/** What any list stands in, whatever it is of. @throws ListError */
export async function sheetsOf(
  file: Buffer,
  { encoding, separator }: Pick<ListOptions, "encoding" | "separator">,
): Promise<{ readonly sheets: readonly Sheet[]; readonly assumedEncoding: string | undefined }> {
  if (begins(file, PACKED)) {
    // Its libraries are needed for it only.
    const { sheetRows } = await import("../spreadsheet/xlsx.js");
    return { sheets: sheetRows(file), assumedEncoding: undefined };
  }
  const other = OTHER_FILES.find(({ begin }) => begins(file, begin));
  if (other !== undefined) throw new ListError(`it is ${other.what}: save the list as xlsx or CSV`);
  const text = textOf(file, encoding);
  const [first = ""] = text.bytes.subarray(0, 1000).toString("latin1").trimStart();
  if (first === "<")
    throw new ListError("it is a web page or XML: open it in a spreadsheet, and save it as xlsx or CSV");
  const rows =
    separator === undefined && (first === "{" || first === "[")
      ? jsonRows(text.bytes)
      : csvRows(text.bytes, separator && separatorNamed(separator));
  return {
    sheets: [{ ...rows, name: "", isHidden: false }],
    assumedEncoding: text.isAssumed ? text.encoding : undefined,
  };
}

function begins(file: Buffer, bytes: readonly number[]): boolean {
  return bytes.every((byte, place) => file[place] === byte);
}

function separatorNamed(name: string): string {
  const separator = name === "tab" ? "\t" : name;
  if (separator.length === 1 && separator !== '"') return separator;
  throw new ListError(`${name} separates no columns; expected tab or one character, such as ${SEPARATORS[0]}`);
}

interface Days {
  /** Of each text in the column of dates. */
  readonly days?: ReadonlyMap<string, string>;
  readonly fault?: string;
}

/** @throws ListError where numbers need their dates, and they cannot be determined */
function daysIn(lists: readonly ChosenSheet[], options: ListOptions & { readonly hasCounters: boolean }): Days {
  const { hasCounters, countersNeedDates, isChronological = false, dateOrder } = options;
  const isNeeded = hasCounters && countersNeedDates;
  if (isNeeded && lists.some(({ found }) => found.places.date === undefined)) {
    throw new ListError(
      "its counters need a date each, to tell which period they are of: name the column by --date-column",
    );
  }
  const dates = new DateColumn();
  for (const { sheet, found, isKept } of lists) {
    const { date, number, counter = 0 } = found.places;
    if (date === undefined) continue;
    const dateIn = dateReader(found);
    sheet.each((cells, line) => {
      // A sum below the list, or a remark, has no number.
      if (line <= found.namesLine || (cells[number ?? counter] ?? "") === "") return;
      const [text, place] = [dateIn(cells), lists.length > 1 ? placeIn(sheet.name, line) : line];
      // Rows that are left out still show the order of day and month.
      if (isNeeded && isKept(cells)) dates.add(text, place);
      else dates.addIfDate(text, place);
    });
  }
  try {
    return { days: dates.days(dateOrder, options.timeZone ?? "UTC") };
  } catch (error) {
    if (isNeeded || isChronological || !(error instanceof ListError)) throw error;
    return { fault: error.message };
  }
}

/** A row's date as written, with the zone that its column's name gives it. */
function dateReader({ places: { date = -1 }, names }: FoundColumns): (cells: readonly string[]) => string {
  const isUtc = namesUtc(names[date] ?? "");
  return (cells) => {
    const text = cells[date] ?? "";
    const time = isUtc ? readWrittenTime(text) : undefined;
    return time !== undefined && time.offsetMinutes === undefined ? `${text} UTC` : text;
  };
}

function eachNumber(
  { sheet, found, isKept, isVoid }: ChosenSheet,
  isOneOfSeveral: boolean,
  days: ReadonlyMap<string, string> | undefined,
  visit: (number: ListedNumber) => void,
): void {
  const { places, namesLine, read } = found;
  const dateIn = dateReader(found);
  const [own, count] = [ownRowReader(found.names), countReader(found.names)];
  const cell = (cells: readonly string[], place: number | undefined) =>
    place === undefined ? "" : (cells[place] ?? "");
  sheet.each((cells, line) => {
    if (line <= namesLine || !isKept(cells)) return;
    visit({
      line: isOneOfSeveral ? placeIn(sheet.name, line) : line,
      text: found.numberIn(cells),
      last: read(cell(cells, places.last)),
      date: days?.get(dateIn(cells)) ?? "",
      documentRef: cell(cells, places.document),
      site: cell(cells, places.site),
      partition: cell(cells, places.partition),
      documentType: cell(cells, places.type),
      isVoid: isVoid(cells),
      ...(count && { count: count(cells) }),
      ...(own && { own: own(cells) }),
    });
  });
}
