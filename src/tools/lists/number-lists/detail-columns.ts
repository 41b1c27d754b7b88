import type { ScopeField } from "../../../sequence/public/definitions.js";
import { withoutNull } from "../../../sequence/public/names.js";
import {
  type ColumnRole,
  hintsAtDocument,
  namesDocumentDate,
  namesForeignId,
  namesOtherDate,
  namesOtherFigure,
  namesOtherSubject,
  plainName,
  roleOfName,
} from "./column-names.js";
import { isFolioExport, isMessageId, namesMessageId } from "./folio-export.js";
import { isDigitsOnly, type NumberTable } from "./number-column.js";
import { DATE_ORDERS, type DateOrder, readWrittenDate } from "./parse-date.js";
import {
  areIdentical,
  askAboutAddresses,
  askForColumn,
  type Candidate,
  type ColumnChoice,
  choose,
} from "./question.js";
import type { RowFilter } from "./row-filter.js";
import { type ColumnCriteria, findColumn, type Table } from "./table.js";

export interface DetailCriteria extends ColumnCriteria {
  /** false leaves the dates out. */
  readonly dates?: boolean;
  /** false leaves the documents out. */
  readonly documents?: boolean;
  /**
   * Whether the sequence's callers send document ids, or must. The user is then asked about any column that may hold
   * ids, because a retried draw for a document that was imported without its id would get a second number.
   */
  readonly usesDocuments?: boolean;
  /** Whether the list is only compared. Doubtful documents and unreadable dates are then left out with a note. */
  readonly isComparison?: boolean;
  /** The fields that tell which number a bare counter is. */
  readonly scopeFields?: readonly ScopeField[];
}

/** The details that a list gives beside its numbers. */
export interface Details {
  readonly date: ColumnChoice;
  readonly document: ColumnChoice;
  /** Whether the document column is only a guess, because the user didn't choose it and it isn't named document_ref. */
  readonly isDocumentGuessed: boolean;
  /** Further columns that a comparison may search for Folio's document ids. Empty if the document column is certain. */
  readonly spare: readonly Candidate[];
  /** The orders of day and month that all dates fit, in all columns. */
  readonly dateOrders: readonly DateOrder[];
}

/** The columns that choose a counter. Their cells can be any text, so only names identify them. */
export type ScopeColumns = { readonly [Role in "site" | "partition" | "type" | "tenant"]: number | undefined };

export function findScopeColumns(table: NumberTable, { named }: ColumnCriteria): ScopeColumns {
  const find = (role: ColumnRole) => {
    const name = named[role];
    if (name !== undefined) return findColumn(table, name);
    const index = table.names.findIndex((name, at) => roleOfName(name) === role && !table.parts.includes(at));
    return index === -1 ? undefined : index;
  };
  return { site: find("site"), partition: find("partition"), type: find("type"), tenant: find("tenant") };
}

const SAMPLE_CELLS = 20;
/**
 * How many values a `Profile` remembers, to bound its memory. It may miss duplicates beyond that, but an import checks
 * the chosen column's ids for duplicates in all rows anyway.
 */
const VALUES_MAX = 100_000;
/** After this many cells without a date, a column is no longer parsed. */
const NON_DATES_MAX = 1000;
/**
 * If a column's values each occur in more rows than this on average, it holds something like a status or a currency,
 * not ids.
 */
const ROWS_PER_DOCUMENT_MAX = 1000;
const IDENTIFIER = /^(?!\d+[.:]\d+$)(?=.*\d)[\p{L}\p{N}][\p{L}\p{N}_./:#-]{0,199}$/u;
/** Random letters, as in WJKNUQAFIS or xKpQwertZu, but not a word or a name. */
const RANDOM_LETTERS = /^(?![A-Z]?[a-z]+(?:[-_][A-Z]?[a-z]+)*$)[A-Za-z_-]{8,200}$/;
/** Ids in other alphabets, such as base64. */
const ENCODED = /^(?=.*\d)(?=.*[A-Za-z])[\w+/=|~{}-]{8,200}$/;
/** Days since 1900 as spreadsheets count them, or seconds or milliseconds since 1970. */
const COUNTED_TIME = /^(?:[34]\d{4}(?:[.,]\d+)?|1\d{9}(?:\d{3})?)$/;
/** An id such as order-17 or a UUID, which can't be an amount or a quantity. */
const LETTERED = /^\p{L}|^(?=.*\p{L}).{12}/u;
/** An email address anywhere in a text. */
const ADDRESS = /[^\s@]@(?:[\p{L}\p{N}-]+\.)+\p{L}{2}/u;

/** What a column's cells look like in the rows that have a number. */
class Profile implements Candidate {
  readonly sample: string[] = [];
  filled = 0;
  dates = 0;
  dateOrders: readonly DateOrder[] = DATE_ORDERS;
  /** How many cells are ids with a digit, ids of another kind, and ids that can't be amounts. */
  ids = 0;
  unusualIds = 0;
  letteredIds = 0;
  /** How often a value belongs to a second number, or a number has a second value. */
  clashes = 0;
  /** The first cell with an email address. */
  address: string | undefined;
  readonly #numbers = new Map<string, string>();
  #previous = { text: "", number: undefined as string | undefined, isDate: false };

  constructor(
    readonly index: number,
    readonly name: string,
  ) {}

  get holdsDates(): boolean {
    return this.dates * 2 >= this.filled && this.dates > 0;
  }

  get distinct(): number {
    return this.#numbers.size;
  }

  /**
   * @param number undefined if the row shouldn't count towards uniqueness
   * @param tenant whose row it is; two tenants may use the same ids
   */
  add(text: string, number: string | undefined, tenant: string | undefined): void {
    if (text === "") return;
    const previous = this.#previous;
    const isDate = text === previous.text ? previous.isDate : this.#readDate(text);
    this.#previous = { text, number, isDate };
    this.filled += 1;
    if (isDate) this.dates += 1;
    if (this.sample.length < SAMPLE_CELLS && text !== previous.text) this.sample.push(text);
    this.#readId(text);
    if (number === undefined || this.distinct === VALUES_MAX) return;
    const key = tenant === undefined ? text : `${tenant}\n${text}`;
    const owner = this.#numbers.get(key);
    if ((owner ?? number) !== number || (number === previous.number && text !== previous.text)) this.clashes += 1;
    if (owner === undefined) this.#numbers.set(key, number);
  }

  #readId(text: string): void {
    if (this.address === undefined && text.includes("@") && ADDRESS.test(text)) this.address = text;
    if (IDENTIFIER.test(text)) {
      this.ids += 1;
      if (LETTERED.test(text)) this.letteredIds += 1;
    } else if (RANDOM_LETTERS.test(text) || ENCODED.test(text)) {
      this.unusualIds += 1;
      this.letteredIds += 1;
    }
  }

  #readDate(text: string): boolean {
    if ((this.dates === 0 && this.filled > NON_DATES_MAX) || !/\d/.test(text)) return false;
    const date = readWrittenDate(text);
    if (Object.keys(date).length === 0) return false;
    this.dateOrders = this.dateOrders.filter((order) => order in date);
    return true;
  }
}

/** Finds the dates and the documents, from all rows that have a number. @throws ListQuestion */
export function findDetails(
  table: NumberTable,
  scope: ScopeColumns,
  { isKept, isVoid }: RowFilter,
  criteria: DetailCriteria,
): Details {
  const numbered: Table = {
    ...table,
    each: (visit) =>
      table.each((cells, line) => {
        const number = table.numberIn(cells);
        if ((table.hasCounters ? table.mayBeNumber(number) : criteria.fits(number)) && isKept(cells))
          visit(cells, line);
      }),
  };
  const profiles = table.names.map((name, index) => new Profile(index, name));
  const seen = { count: 0, last: "" };
  numbered.each((cells) => {
    const number = [table.numberIn(cells), ...Object.values(scope).map((index) => cells[index ?? -1])].join("\n");
    if (number !== seen.last) Object.assign(seen, { count: seen.count + 1, last: number });
    // A cancelled invoice often shares its document id with its replacement, so void rows don't count as duplicates.
    const counted = isVoid(cells) ? undefined : number;
    const tenant = scope.tenant === undefined ? undefined : cells[scope.tenant];
    for (const profile of profiles) profile.add(withoutNull(cells[profile.index]), counted, tenant);
  });
  const taken = [...table.parts, table.last, ...Object.values(scope)];
  const holdsMessageIds = ({ name, sample }: Profile) => namesMessageId(name) && sample.every(isMessageId);
  const free = profiles.filter((column) => !taken.includes(column.index) && !holdsMessageIds(column));
  const given = (role: "date" | "document", exported: readonly string[]): ColumnChoice | undefined => {
    const name = criteria.named[role];
    if (criteria[`${role}s`] === false) return choose(undefined, []);
    if (name !== undefined) return choose(profiles[findColumn(table, name)], []);
    if (!isFolioExport(table.names)) return undefined;
    return choose(exported.flatMap((name) => profiles.filter((profile) => profile.name === name))[0], []);
  };
  const namedDocument = given("document", ["document_ref"]);
  const rest = free.filter((one) => one !== namedDocument?.chosen);
  const date =
    given("date", ["document_date", "time"]) ?? chooseDates(numbered, rest, table.numbers.chosen?.name ?? "");
  const undated = rest.filter((column) => column !== date.chosen && !column.holdsDates);
  const document = namedDocument ?? chooseDocuments(numbered, undated, seen.count, criteria);
  const isDocumentGuessed = namedDocument === undefined && document.chosen?.name !== "document_ref";
  const isVaried = ({ distinct, filled }: Profile) => distinct > 0 && distinct * ROWS_PER_DOCUMENT_MAX >= filled;
  return {
    date,
    document,
    isDocumentGuessed,
    spare:
      criteria.isComparison && isDocumentGuessed
        ? rest.filter((column) => column !== date.chosen && isVaried(column))
        : [],
    dateOrders: DATE_ORDERS.filter((order) =>
      profiles.every((profile) => !profile.holdsDates || profile.dateOrders.includes(order)),
    ),
  };
}

/** Prefers "Invoice date" to "Date", and "Date" to any other name. */
function chooseDates(table: Table, columns: readonly Profile[], numberColumn: string): ColumnChoice {
  const isSpecific = ({ name }: Profile) => namesDocumentDate(name, numberColumn);
  const isNamed = (column: Profile) => isSpecific(column) || roleOfName(column.name) === "date";
  // A named column counts even if its cells are unreadable, so that the user is told what is wrong with them.
  const candidates = columns.filter(
    (column) => column.holdsDates || (isNamed(column) && column.sample.some((text) => /\d/.test(text))),
  );
  // The first tier that has any column wins. The user is asked if its columns differ, or are all like "Due date".
  const tiers = [candidates.filter(isSpecific), candidates.filter(isNamed), candidates];
  const best = tiers.find((tier) => tier.length > 0) ?? [];
  const [first] = best;
  if (first === undefined) return choose(undefined, columns.filter(resemblesDates));
  const isSuspect = best.every((column) => !isNamed(column) && namesOtherDate(column.name));
  if (!isSuspect && (best.length === 1 || areIdentical(table, best))) return choose(first, candidates);
  throw askForColumn("date", table, candidates);
}

/** Whether the preview should mention a column that can't be read as dates as it is. */
function resemblesDates({ dates, sample, name }: Profile): boolean {
  return (
    dates > 0 || (sample.length > 0 && sample.every((text) => COUNTED_TIME.test(text)) && !namesOtherSubject(name))
  );
}

/**
 * Chooses the column with the document ids. A column qualifies if its cells look like ids and each belongs to one
 * number. Importing a wrong id is worse than importing none, because a later draw for that id would return the old
 * number. So a column of plain digits or internal keys is only chosen if its name says that it holds documents.
 */
function chooseDocuments(
  table: Table,
  columns: readonly Profile[],
  numberCount: number,
  criteria: DetailCriteria,
): ColumnChoice {
  const holdsNumbers = ({ sample }: Profile) => !isDigitsOnly(criteria) && sample.some(criteria.fits);
  const isUnique = (column: Profile) => column.clashes * 4 <= column.distinct && !holdsNumbers(column);
  const hasOnlyIds = ({ ids, unusualIds, filled }: Profile) => ids > 0 && ids + unusualIds === filled;
  const isNamed = (column: Profile) =>
    roleOfName(column.name) === "document" || (hintsAtDocument(column.name) && isUnique(column) && hasOnlyIds(column));
  const candidates = columns.filter(
    (column) => column.filled > 0 && (isNamed(column) || (isUnique(column) && mayHoldIds(column))),
  );
  // From here on, the candidates are ranked in tiers, and the first tier that has any column wins. A column is "likely"
  // if at least half of the numbers have their own value in it, and it doesn't look like another kind of id. It is
  // "plain" if, in addition, every cell is an id with letters, so that it can be chosen without asking.
  const named = candidates.filter(isNamed);
  const coversNumbers = ({ clashes, distinct }: Profile) =>
    clashes === 0 && distinct * 2 >= Math.min(numberCount, VALUES_MAX);
  const isLikely = (column: Profile) =>
    coversNumbers(column) &&
    (hintsAtDocument(column.name) ||
      (column.letteredIds * 2 >= column.filled && !namesForeignId(column.name) && !namesOtherSubject(column.name)));
  const isPlain = (column: Profile) => isLikely(column) && hasOnlyIds(column) && column.letteredIds === column.filled;
  const tiers = [
    named.filter(({ name }) => /^documentref/.test(plainName(name))),
    named.filter(({ clashes }) => clashes === 0),
    candidates.some(isLikely) || (criteria.usesDocuments && named.length < candidates.length) ? candidates : [],
    // The import's preview says that these aren't unique.
    named.slice(0, 1),
  ];
  const best = tiers.find((tier) => tier.length > 0) ?? [];
  const [first] = best;
  if (first === undefined) return choose(undefined, candidates);
  const isSure = (isNamed(first) || isPlain(first)) && (best.length === 1 || areIdentical(table, best));
  if (criteria.isComparison) return choose(isSure ? first : named[0], candidates);
  if (!isSure) throw askForColumn("document", table, candidates);
  // Only a list that was written for Folio has a column document_ref, so that is no guess.
  if (first.address !== undefined && first.name !== "document_ref")
    throw askAboutAddresses(table, first.index, first.address);
  return choose(first, candidates);
}

/**
 * Whether a column could hold ids. Half of its cells must look like ids, or its name must say so. A name such as
 * "Amount" only rules it out if the cells are mostly plain digits.
 */
function mayHoldIds({ name, filled, ids, unusualIds, letteredIds }: Profile): boolean {
  if (letteredIds * 2 >= filled) return true;
  if (namesOtherFigure(name)) return false;
  const isIdName = hintsAtDocument(name) || /(?:^|[^a-z])(?:uu|gu)?id$/i.test(name) || /[a-z]I[dD]$/.test(name);
  return isIdName || ((ids + unusualIds) * 2 >= filled && !namesOtherSubject(name));
}
