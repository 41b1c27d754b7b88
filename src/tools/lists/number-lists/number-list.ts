import { unescapeFormulas } from "../../../lib/csv-writer.js";
import type { Definition } from "../../../sequence/public/definitions.js";
import { withoutNull } from "../../../sequence/public/names.js";
import { isUnreadable } from "../spreadsheet/cell-check.js";
import { encodingHint } from "../spreadsheet/encoding.js";
import { ListError, lineInSheet } from "../spreadsheet/errors.js";
import { type FileOptions, openSheets, withoutDatevHeader } from "../spreadsheet/open-sheets.js";
import { abridge, type Line, type Sheet } from "../spreadsheet/rows.js";
import { type NumberTest, numberTest } from "./cell-text.js";
import { type ColumnRole, namesUtc } from "./column-names.js";
import { AmbiguousDates, DateColumn, type DateReading } from "./date-column.js";
import {
  type DetailCriteria,
  type Details,
  findDetails,
  findScopeColumns,
  type ScopeColumns,
} from "./detail-columns.js";
import {
  type ExportedRow,
  exportedRowReader,
  findCountColumn,
  isMessageId,
  isOwnCsv,
  namesMessageId,
} from "./folio-export.js";
import { dashRepairer } from "./look-alikes.js";
import type { NumberTable } from "./number-column.js";
import { findOtherTexts, type OtherTexts } from "./other-texts.js";
import { DATE_ORDERS, type DateOrder, readWrittenTime } from "./parse-date.js";
import { firstExamples, ListQuestion } from "./question.js";
import { filterRows, type RowFilter, type RowOptions } from "./row-filter.js";
import { type SheetCriteria, selectTables } from "./select-tables.js";
import { comparable, needsSeries, type SeriesCriteria } from "./series-column.js";
import { checkWords } from "./stray-words.js";
import { columnName } from "./table.js";
import { withoutWaitingRows } from "./table-list.js";
import type { TenantCriteria } from "./tenant-column.js";
import { checkCells } from "./used-cells.js";
import { type PagesRead, WrappedList } from "./wrapped-list.js";

export interface ListOptions
  extends FileOptions,
    SheetCriteria,
    SeriesCriteria,
    DetailCriteria,
    RowOptions,
    TenantCriteria {
  /** The sequence's time zone. Defaults to UTC. */
  readonly timeZone?: string;
  /** Other formats with another dash, such as N–{SEQ:4} beside N-{SEQ:4}. Their numbers aren't read as this sequence's. */
  readonly dashTwins?: readonly Definition[];
  /** The tenants that have another time zone. */
  readonly tenantZones?: ReadonlyMap<string, string>;
  /** Whether a bare counter needs a date to tell which number it is. */
  readonly countersNeedDates: boolean;
  /** Whether full numbers need readable dates too, because the sequence numbers documents chronologically. */
  readonly isChronological?: boolean;
  /** Whether the numbers show the document type, so that all types belong to the sequence. */
  readonly showsType?: boolean;
  /** false: a word that fits the format is a number, however far it is from the others. */
  readonly wordCheck?: boolean;
  readonly dateOrder?: DateOrder | undefined;
}

/** One row of a list. */
export interface ListedNumber {
  readonly line: Line;
  /** A full number, or a counter. */
  readonly text: string;
  /** The last number of the row's range; "" for a single number. */
  readonly last: string;
  /** YYYY-MM-DD; "" if the row has no date. */
  readonly date: string;
  /** Whether the row has a timestamp that falls on another day in the sequence's time zone. */
  readonly isDateMoved?: boolean;
  /** Replaces `date` in a comparison if the file's dates can be read in several ways. Its rows share `readings`. */
  readonly ambiguousDate?: { readonly text: string; readonly readings: readonly DateReading[] };
  readonly documentRef: string;
  /** The id as Folio's own CSV has it, if an apostrophe was removed. The stored id may really have that apostrophe. */
  readonly escapedRef?: string;
  /** The id of the draw, or of a later record about the number. */
  readonly messageId?: string;
  /** Whether the row is hidden, or is on a hidden sheet that the user didn't choose. */
  readonly isHidden?: boolean;
  readonly site: string;
  readonly partition: string;
  readonly documentType: string;
  /** The cell of the tenant column, if the user named one. */
  readonly tenant?: string;
  /** The size of the row's range, if it is given instead of a last number. */
  readonly count?: number;
  readonly exported?: ExportedRow;
  /** Whether the row matches --void. */
  readonly isVoid?: boolean;
  /** The row's cells in its table's `spareColumns`. */
  readonly spare?: { readonly table: TableSource; readonly cells: readonly string[] };
}

export type ListRole = ColumnRole | "series";
type ByRole<Value> = Readonly<Partial<Record<ListRole, Value>>>;

/** A column that may turn out to hold Folio's documents. */
export interface SpareColumn {
  readonly name: string;
  readonly examples: readonly string[];
}

/** How a sheet or a text file is read. */
export interface TableSource {
  /** "" for a text file. */
  readonly sheet: string;
  readonly hasCounters: boolean;
  /** Whether a row's number alone doesn't identify its series. */
  readonly needsSeries: boolean;
  /** The name or position of the column that serves each role. */
  readonly columns: ByRole<string>;
  /** The first cells of those columns. */
  readonly examples: ByRole<readonly string[]>;
  /** The other candidate columns. */
  readonly alternatives: ByRole<readonly string[]>;
  /** The column with the size of each row's range. */
  readonly countColumn: string | undefined;
  readonly spareColumns: readonly SpareColumn[];
}

/** Called for each row or sheet that `each` skips, with the row's line or the sheet's name. */
export type OnExcluded = (
  reason: "filtered" | "other_series" | "above_header" | "row_count" | "sheet",
  place: Line,
) => void;

/** A parsed file. The fields that it inherits from TableSource describe its first table. */
export interface NumberList extends TableSource, Pick<OtherTexts, "isOtherText"> {
  /** Streams the rows in file order, and can be called again. @throws ListError */
  each(visit: (number: ListedNumber) => void, exclude?: OnExcluded): void;
  readonly mayBeNumber: NumberTest;
  readonly tables: readonly TableSource[];
  /** Empty unless the file is a workbook with several sheets. */
  readonly sheets: readonly { readonly name: string; readonly isRead: boolean; readonly isHidden: boolean }[];
  /** Whether the file is Folio's own CSV, whose rows may have an `escapedRef`. */
  readonly isEscaped: boolean;
  /** The encoding, if it had to be assumed. */
  readonly assumedEncoding: string | undefined;
  /** Rows that are left out, and anything else that the user should check. */
  readonly notes: readonly string[];
  /** Set if the file is a JSON object. */
  readonly pages?: PagesRead | undefined;
}

/** What a comparison or an import needs of a list. */
export type ListRows = Pick<NumberList, "each" | "hasCounters">;

/** A table with all its columns found. */
interface MappedTable extends NumberTable, RowFilter, Details {
  readonly scope: ScopeColumns;
}

/**
 * Reads another system's list of numbers from CSV, xlsx or NDJSON.
 * @throws ListError for the first problem, with its line and what to do; ListQuestion for the first ambiguity
 */
export async function readNumberList(file: Buffer, given: ListOptions, earlier?: PagesRead): Promise<NumberList> {
  const { sheets: opened, assumedEncoding } = await openSheets(file, given);
  const options = { ...given, ...findOtherTexts(opened, given.formats, given.dashTwins) };
  const wrapped = opened[0]?.jsonObject && new WrappedList(opened[0], options, earlier);
  // An empty page is skipped, which must not hide the numbers in its other arrays.
  if (wrapped?.isEmpty) wrapped.accountForRest([]);
  const sheets = wrapped?.sheets ?? opened;
  const chosen = wrapped?.sheets.map(({ name }) => name) ?? options.sheets;
  const tables = mapTables(sheets, { ...options, sheets: chosen }, assumedEncoding).map((table) => ({
    ...table,
    source: describeTable(table, options),
    isHidden: table.sheet.isHidden && !chosen?.length,
  }));
  const { notes: wrapperNotes = [], pages } = wrapped?.accountForRest(tables) ?? {};
  const sources = tables.map(({ source }) => source);
  const dates = readDays(tables, options);
  const zones = [...new Set(options.tenantZones?.values())];
  const zoneDates = new Map(zones.map((timeZone) => [timeZone, readDays(tables, { ...options, timeZone })]));
  const datesOf = (tenant: string) => zoneDates.get(options.tenantZones?.get(tenant) ?? "") ?? dates;
  const isRead = (name: string) => tables.some(({ sheet }) => sheet.name === name);
  const tableNotes = tables.flatMap((table) => {
    const above = numbersAboveHeader(table, options);
    const ignored = above.length === 0 ? [] : [`numbers above the header row are ignored: lines ${abridge(above)}`];
    const notes = [...renamings(table), ...ignored, ...table.notes];
    return notes.map((note) => (tables.length > 1 ? `${table.sheet.name}: ${note}` : note));
  });
  return {
    each: (visit, exclude = () => {}) => {
      for (const { name } of sheets) if (!isRead(name)) exclude("sheet", name);
      for (const table of tables) {
        const locate = (line: number) => (tables.length > 1 ? lineInSheet(table.sheet.name, line) : line);
        for (const line of numbersAboveHeader(table, options)) exclude("above_header", locate(line));
        eachNumber(table, locate, datesOf, visit, exclude);
        if (table.rowCountLine !== undefined) exclude("row_count", locate(table.rowCountLine));
      }
    },
    ...(sources[0] as TableSource),
    mayBeNumber: numberTest(options.formats),
    isOtherText: options.isOtherText,
    tables: sources,
    sheets: sheets.length === 1 ? [] : sheets.map(({ name, isHidden }) => ({ name, isHidden, isRead: isRead(name) })),
    isEscaped: tables.some(isOwnCsv),
    assumedEncoding,
    notes: [...wrapperNotes, ...tableNotes, ...dates.notes],
    pages,
  };
}

function mapTables(sheets: readonly Sheet[], options: ListOptions, assumedEncoding?: string): readonly MappedTable[] {
  try {
    return selectTables(sheets.map(withoutDatevHeader).map(withoutWaitingRows), options).map((table) => {
      try {
        const scope = findScopeColumns(table, options);
        const { site, partition, type, tenant } = scope;
        const filter = filterRows(table, [site, partition, tenant, options.showsType ? type : -1], options);
        if (options.wordCheck !== false) checkWords({ ...table, ...filter }, options);
        const mapped = { ...table, scope, ...filter, ...findDetails(table, scope, filter, options) };
        return { ...mapped, notes: [...filter.notes, ...checkCells(mapped, scope, options)] };
      } catch (error) {
        throw error instanceof ListError && sheets.length > 1 ? error.inSheet(table.sheet.name) : error;
      }
    });
  } catch (error) {
    if (assumedEncoding === undefined || !(error instanceof ListError)) throw error;
    throw error.reworded(`${error.message}. ${encodingHint(assumedEncoding)}`);
  }
}

function describeTable(table: MappedTable, options: ListOptions): TableSource {
  const { numbers, date, document, series, scope, last, parts } = table;
  const main = table.hasCounters ? "counter" : "number";
  const choices = Object.entries({ [main]: numbers, date, document });
  const indexes = Object.entries({
    last,
    date: date.chosen?.index,
    document: document.chosen?.index,
    ...scope,
    series: series?.index,
  });
  const names = indexes.flatMap(([role, index]) => (index === undefined ? [] : [[role, columnName(table, index)]]));
  const examples = choices.flatMap(([role, { chosen }]) => (chosen ? [[role, firstExamples(chosen.sample)]] : []));
  const alternatives = choices
    .filter(([, { others }]) => others.length > 0)
    .map(([role, { others }]) => [role, others.map(({ index }) => columnName(table, index))]);
  if (series !== undefined) examples.push(["series", [series.value]]);
  if (parts.length > 1 || table.isFiltered) examples.push([main, firstExamples(keptSample(table))]);
  return {
    sheet: table.sheet.name,
    hasCounters: table.hasCounters,
    needsSeries: needsSeries(table, options),
    countColumn: findCountColumn(table.names) === undefined ? undefined : "count",
    spareColumns: table.spare.map(({ index, sample }) => ({
      name: columnName(table, index),
      examples: firstExamples(sample),
    })),
    columns: { [main]: parts.map((index) => columnName(table, index)).join(" and "), ...Object.fromEntries(names) },
    examples: Object.fromEntries(examples),
    alternatives: Object.fromEntries(alternatives),
  };
}

function keptSample({ each, isKept, numberIn, parts }: MappedTable): readonly string[] {
  const texts = new Set<string>();
  each((cells) => {
    if (texts.size < 10 && isKept(cells)) texts.add(parts.length > 1 ? numberIn(cells) : (cells[parts[0]] ?? ""));
  });
  return [...texts].filter((text) => text !== "");
}

/**
 * Notes where a used column has another name under a later header, as in a file that was pasted together from several
 * exports. The rest of the preview only shows the first name.
 */
function renamings(table: MappedTable): readonly string[] {
  const { parts, last, date, document, scope, renamed } = table;
  const used = [...parts, last, date.chosen?.index, document.chosen?.index, ...Object.values(scope)];
  return used.flatMap((index) => {
    const later = renamed.filter((one) => one.index === index).map(({ name, line }) => `${name} (line ${line})`);
    return later.length === 0 ? [] : `column ${columnName(table, index ?? 0)} continues as ${abridge(later)}`;
  });
}

function numbersAboveHeader({ rowsAboveHeader, hasCounters, parts }: MappedTable, options: ListOptions) {
  const { fits } = options;
  const withDashes = dashRepairer(fits, options);
  return rowsAboveHeader
    .filter(({ cells }) => !hasCounters && fits(withDashes(cells[parts[0]] ?? "")))
    .map(({ line }) => line);
}

interface Days {
  /**
   * The possible readings of the dates: none if they are unreadable, and several if they are ambiguous. An import needs
   * exactly one.
   */
  readonly readings: readonly DateReading[];
  /** The timestamps that an import stores with another day than they show. */
  readonly moved?: ReadonlySet<string>;
  readonly notes: readonly string[];
}

/** @throws ListError if the numbers need dates that can't be read; ListQuestion if the user can settle it */
function readDays(tables: readonly MappedTable[], options: ListOptions): Days {
  const isNeeded = tables.some(({ hasCounters }) => hasCounters) && options.countersNeedDates;
  if (isNeeded && tables.some(({ date }) => date.chosen === undefined)) {
    throw new ListError("each counter needs a date to determine its period: choose the date column with --date-column");
  }
  const { dates, unreadable, wrongYear } = collectDates(tables, isNeeded);
  const fitting = DATE_ORDERS.filter((order) => tables.every(({ dateOrders }) => dateOrders.includes(order)));
  const read = (order: DateOrder | undefined) => dates.days(order, options.timeZone ?? "UTC", fitting);
  // An import's preview already names the rows without a date.
  const notes =
    options.isComparison && unreadable.length > 0 ? [`unreadable dates are ignored: lines ${abridge(unreadable)}`] : [];
  try {
    const reading = read(options.dateOrder);
    // A comparison stores nothing, and reports a wrong year as a difference.
    return options.isComparison ? { readings: [reading], notes } : daysToStore(dates, reading, wrongYear);
  } catch (error) {
    if (isNeeded || !(error instanceof ListError)) throw error;
    if (options.isComparison && error instanceof AmbiguousDates) {
      const note = `${error.example} is an ambiguous date, so the dates are read in the order that best matches Folio's; choose one with --date-order`;
      return { readings: error.readings.map(({ dateOrder }) => read(dateOrder)), notes: [note, ...notes] };
    }
    if (options.isChronological) throw error;
    if (options.isComparison) return { readings: [], notes: [`dates are ignored: ${error.message}`] };
    throw asQuestion(error);
  }
}

function asQuestion(error: ListError): ListQuestion {
  if (error instanceof ListQuestion) return error;
  return new ListQuestion(`${error.message}; pass --no-dates to import the numbers without dates`, {
    text: `The dates can't be read: ${error.message}`,
    choices: [{ label: "Ignore the dates", answer: { dates: false } }],
  });
}

/** @throws ListError if a date has an impossible year */
function daysToStore(dates: DateColumn, reading: DateReading, wrongYear: ListError | undefined): Days {
  if (wrongYear !== undefined) throw wrongYear;
  const moved = new Set([...reading.keys()].filter((text) => dates.isMoved(text, reading)));
  return { readings: [reading], moved, notes: [] };
}

/**
 * Collects the dates of all tables. `unreadable` lists the lines that have a number and an unreadable date, and
 * `wrongYear` is the error for the first number whose date has an impossible year.
 * @param isNeeded the rows have bare counters, which need a date to determine their period
 * @throws ListError if a needed date is unreadable
 */
function collectDates(tables: readonly MappedTable[], isNeeded: boolean) {
  const dates = new DateColumn();
  const unreadable: Line[] = [];
  let wrongYear: ListError | undefined;
  for (const table of tables.filter(({ date }) => date.chosen !== undefined)) {
    const dateIn = dateReader(table);
    table.each((cells, line) => {
      // A total or a remark has no number.
      if (withoutNull(cells[table.parts[0]]) === "") return;
      const location = tables.length > 1 ? lineInSheet(table.sheet.name, line) : line;
      const text = dateIn(cells);
      const isKept = table.isKept(cells);
      if (isNeeded && isKept) dates.add(text, location);
      // Rows that are left out still show the order of day and month.
      const isDate = dates.addIfDate(text, location);
      if (!isKept || !table.mayBeNumber(table.numberIn(cells))) return;
      if (isDate) wrongYear ??= dates.wrongYear(text, location);
      else unreadable.push(location);
    });
  }
  return { dates, unreadable, wrongYear };
}

/** Reads a row's date as written, adding the zone that the column's name gives. */
function dateReader({ date: { chosen } }: MappedTable): (cells: readonly string[]) => string {
  const isUtc = namesUtc(chosen?.name ?? "");
  return (cells) => {
    const text = withoutNull(cells[chosen?.index ?? -1]);
    const time = isUtc ? readWrittenTime(text) : undefined;
    return time !== undefined && time.offsetMinutes === undefined ? `${text} UTC` : text;
  };
}

interface ReadTable extends MappedTable {
  readonly source: TableSource;
  /** Whether its sheet is hidden, and the user didn't choose it. */
  readonly isHidden: boolean;
}

/** Reads the details that only matter when a row's number is confirmed, released or voided. */
function settlingDetailsReader({ names, sheet, isHidden }: ReadTable) {
  const column = names.findIndex(namesMessageId);
  return (cells: readonly string[], line: number): Pick<ListedNumber, "messageId" | "isHidden"> => {
    const messageId = column === -1 ? "" : (cells[column] ?? "");
    return {
      ...(isMessageId(messageId) && { messageId }),
      ...((isHidden || sheet.hiddenLines?.has(line)) && { isHidden: true }),
    };
  };
}

function dateDetails(
  { readings, moved }: Days,
  text: string,
): Pick<ListedNumber, "date" | "ambiguousDate" | "isDateMoved"> {
  if (readings.length > 1) return { date: "", ambiguousDate: { text, readings } };
  return { date: readings[0]?.get(text) ?? "", ...(moved?.has(text) && { isDateMoved: true }) };
}

function eachNumber(
  table: ReadTable,
  locate: (line: number) => Line,
  datesOf: (tenant: string) => Days,
  visit: (number: ListedNumber) => void,
  exclude: OnExcluded,
): void {
  const { scope, names, spare, source, series } = table;
  const dateIn = dateReader(table);
  const [exported, count] = [exportedRowReader(names), findCountColumn(names)];
  const settlingDetails = settlingDetailsReader(table);
  const unescaped = isOwnCsv(table) ? unescapeFormulas : (text: string) => text;
  const documentIn = (text: string) => {
    const documentRef = unescaped(text);
    return documentRef === text ? { documentRef } : { documentRef, escapedRef: text };
  };
  const isOtherSeries = (cells: readonly string[]) =>
    series !== undefined && comparable(cells[series.index]) !== comparable(series.value);
  table.each((cells, line, flaws) => {
    if (!table.isKept(cells)) return exclude(isOtherSeries(cells) ? "other_series" : "filtered", locate(line));
    const cell = (index: number | undefined) => (index === undefined ? "" : withoutNull(cells[index]));
    // If the command needed a cell that can't be read, checkCells() would have rejected it.
    const optionalCell = (index: number | undefined) => (isUnreadable(flaws?.[index ?? -1]) ? "" : cell(index));
    // A null stays as it is written, so that it fails as one mistaken tenant, and doesn't stop the others.
    const tenant = scope.tenant === undefined ? undefined : (cells[scope.tenant] ?? "");
    visit({
      line: locate(line),
      text: table.numberIn(cells),
      last: table.repair(cell(table.last)),
      ...dateDetails(datesOf(tenant ?? ""), dateIn(cells)),
      site: unescaped(optionalCell(scope.site)),
      partition: unescaped(optionalCell(scope.partition)),
      documentType: unescaped(optionalCell(scope.type)),
      isVoid: table.isVoid(cells),
      ...documentIn(optionalCell(table.document.chosen?.index)),
      ...settlingDetails(cells, line),
      ...(tenant !== undefined && { tenant }),
      ...(spare.length > 0 && { spare: { table: source, cells: spare.map(({ index }) => cell(index)) } }),
      ...(count !== undefined && { count: Number(cell(count) || 1) }),
      ...(exported && { exported: exported(cells) }),
    });
  });
}
