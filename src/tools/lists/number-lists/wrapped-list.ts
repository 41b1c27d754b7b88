// Finds the list in a JSON object such as {"invoices": […]}, and accounts for the rest of the object.

import { lookAlikeReader, numberReader } from "../../../sequence/public/formats.js";
import { ListError } from "../spreadsheet/errors.js";
import { arrayRows } from "../spreadsheet/json.js";
import { flatten, isObject, type JsonField, textsOf } from "../spreadsheet/json-fields.js";
import { abridge, type Sheet } from "../spreadsheet/rows.js";
import { plainName, plainness, roleOfName } from "./column-names.js";
import { dashRepairer } from "./look-alikes.js";
import { isDigitsOnly, type NumberTable } from "./number-column.js";
import { numberRepairer } from "./number-text.js";
import { answerFlags, ListQuestion } from "./question.js";
import type { SheetCriteria } from "./select-tables.js";

/** What --sheet calls the object itself, as jq does. */
const WHOLE = ".";
const FIELDS_SHOWN_MAX = 50;
const VALUE_LENGTH_MAX = 80;
const CHOICES_MAX = 10;
/** With plain digits, a bare value this close to the list's numbers is probably one of them. */
const NEAR_STEPS = 100;

/** What the files so far have shown, for reading an API's next page. */
export interface PagesRead {
  readonly arrays: readonly string[];
  /** The lowest and the highest counter. They are only kept for plain digits. */
  readonly least: number;
  readonly most: number;
  /** Whether the list has its numbers as JSON strings. */
  readonly hasStrings: boolean;
}

const NO_PAGES: PagesRead = { arrays: [], least: Infinity, most: -Infinity, hasStrings: false };

interface Field extends JsonField {
  /** Such as data.invoices. */
  readonly name: string;
}

export class WrappedList {
  /** What to read: arrays, or the object itself as one row. */
  readonly sheets: readonly Sheet[];
  readonly #criteria: SheetCriteria;
  readonly #wholeSheet: Sheet;
  readonly #whole: Field;
  readonly #fields: readonly Field[];
  readonly #arrays: readonly Field[];
  /** The object's own number or counter, as an invoice with line items has. */
  readonly #own: readonly { readonly name: string; readonly text: string }[];
  readonly #named: readonly Field[];
  readonly #read: readonly Field[];
  readonly #earlier: PagesRead;

  /** @throws ListQuestion if it is unclear which array is the list */
  constructor(sheet: Sheet, criteria: SheetCriteria, earlier = NO_PAGES) {
    this.#earlier = earlier;
    this.#criteria = criteria;
    this.#wholeSheet = sheet;
    this.#whole = { name: WHOLE, path: [], value: sheet.jsonObject };
    this.#fields = flatten(sheet.jsonObject).map((field) => ({ ...field, name: field.path.join(".") }));
    this.#arrays = this.#fields.filter(({ value }) => Array.isArray(value));
    const isOwn = (name: string, text: string) =>
      this.#isKnown(name) || (roleOfName(name) === "number" && criteria.fits(text));
    this.#own = findCells(sheet, isOwn);
    this.#named = [...new Set(criteria.sheets)].flatMap((name) => this.#find(name));
    // One of several files may have nothing in an array that the user named.
    const filled = this.#named.filter((field) => !isEmptyArray(field));
    this.#read = filled.length > 0 ? filled : [this.#named[0] ?? this.#choose()];
    this.sheets = this.#read.map((field) => ({ ...this.#open(field), name: this.#read.length > 1 ? field.name : "" }));
  }

  get isEmpty(): boolean {
    return this.#read.every(isEmptyArray);
  }

  /**
   * Returns notes on everything that wasn't read.
   * @throws ListQuestion if another array has numbers that the list lacks, unless the user has chosen the arrays
   */
  accountForRest(tables: readonly NumberTable[]): { readonly notes: readonly string[]; readonly pages: PagesRead } {
    const listed = new Set<string>();
    for (const { each, numberIn, last = -1 } of tables)
      each((cells) => listed.add(numberIn(cells)).add(cells[last] ?? ""));
    const isOneRow = this.#read.includes(this.#whole);
    const unread = (isOneRow ? this.#arrays : this.#fields).filter((field) => !this.#read.includes(field));
    // With plain digits, every amount in the list's own rows would count.
    const searched = isDigitsOnly(this.#criteria) ? unread.filter(({ value }) => Array.isArray(value)) : this.#fields;
    const lacking = searched
      .map((field) => ({
        field,
        numbers: [
          ...this.#numbersIn(field, isOneRow).filter((text) => !listed.has(text)),
          ...this.#nearMissesIn(field, listed),
        ],
      }))
      .filter(({ numbers }) => numbers.length > 0);
    const describe = (some: typeof lacking) =>
      abridge(some.map(({ field, numbers }) => `${shorten(field.name)} (${abridge(numbers)})`));
    const columns = tables.map(({ names, parts }) => names[parts[0]] ?? "");
    const pages = this.#withPage(listed, columns);
    const needsEvidence = isDigitsOnly(this.#criteria) && !isOneRow;
    const others = lacking
      .filter(({ field }) => Array.isArray(field.value) && !this.#read.includes(field))
      .filter(({ field, numbers }) => !needsEvidence || this.#continuesList(field, new Set(numbers), columns, pages));
    if (others.length > 0 && this.#named.length === 0) {
      const problem = `the JSON object has more numbers in ${describe(others)}`;
      throw askForArrays(problem, [...this.#read, ...others.map(({ field }) => field)]);
    }
    const notes = [
      ...(unread.length > 0 ? [`ignored fields: ${describeFields(unread)}`] : []),
      ...(lacking.length > 0 ? [`ignored numbers: ${describe(lacking)}`] : []),
    ];
    return { notes, pages };
  }

  #withPage(listed: ReadonlySet<string>, columns: readonly string[]): PagesRead {
    let { least, most } = this.#earlier;
    const counters = isDigitsOnly(this.#criteria) ? [...listed].map(this.#counterReader()) : [];
    for (const counter of counters) {
      if (counter < least) least = counter;
      if (counter > most) most = counter;
    }
    const hasStrings =
      this.#earlier.hasStrings || (counters.length > 0 && this.#read.some((array) => hasStringsIn(array, columns)));
    return { arrays: this.#read.map(({ name }) => name), least, most, hasStrings };
  }

  /** Reads a full number or a bare counter. Any other text gives NaN. */
  #counterReader(): (text: string) => number {
    const [read] = (this.#criteria.formats ?? []).map((format) => numberReader(format));
    return (text) => read?.(text)?.slot.counter ?? Number(text || Number.NaN);
  }

  /**
   * With plain digits, page links and years fit too. So an array's values only count if their field is named as a
   * number, or if they are bare values or ids near the list's numbers. Further above the list, where a draw would issue
   * them again, it is enough that they are strings like the list's numbers: years and page sizes seldom are.
   * @param columns the fields that the list's own numbers are in
   */
  #continuesList(array: Field, lacking: ReadonlySet<string>, columns: readonly string[], pages: PagesRead): boolean {
    const { fits, formats } = this.#criteria;
    const [repair, counterOf] = [numberRepairer(fits, [], false), this.#counterReader()];
    const reach = NEAR_STEPS * (formats?.[0]?.step ?? 1);
    return [...textsOf(array)].some(({ name, text, isString }) => {
      if (!lacking.has(repair(text))) return false;
      if (plainness(name) > 0 || this.#isKnown(name) || columns.includes(name)) return true;
      const counter = counterOf(repair(text));
      const isBare = name === "" || name === array.path.at(-1) || roleOfName(name) === "number";
      const highest = isString && pages.hasStrings ? Infinity : pages.most + reach;
      return isBare && counter >= pages.least - reach && counter <= highest;
    });
  }

  #find(name: string): readonly Field[] {
    const found = [this.#whole, ...this.#arrays].filter((field) => field.name === name);
    // Any text file counts as sheet 1, which chooses no array.
    if (found.length > 0 || name === "1" || name === "") return found;
    const names = abridge(this.#arrays.map((field) => field.name));
    throw new ListError(`array ${name} not found; the JSON object has ${names || "no arrays"}`);
  }

  #choose(): Field {
    const { fits } = this.#criteria;
    const withDashes = dashRepairer(fits, this.#criteria);
    const hasOwn = this.#own.length > 0;
    const isWanted = (name: string, text: string) => this.#isKnown(name) || fits(withDashes(text));
    const lists = this.#arrays.filter((array) =>
      hasOwn ? this.#replacesOwn(array) : findCells(this.#open(array, "value"), isWanted).length > 0,
    );
    const isUsual = ({ path, value }: Field) => path.length === 1 && Array.isArray(value) && value.every(isObject);
    const isCertain = (array: Field) =>
      !isDigitsOnly(this.#criteria) ||
      findCells(this.#open(array, "value"), (name) => plainness(name) === 2 || this.#isKnown(name)).length > 0;
    const emptied = this.#arrays.find((array) => isEmptyArray(array) && this.#earlier.arrays.includes(array.name));
    if (emptied !== undefined && !hasOwn && !lists.some(isCertain)) return emptied;
    const usual = lists.some(isUsual) ? lists.filter(isUsual) : lists;
    const best = usual.some(isCertain) ? usual.filter(isCertain) : usual;
    const [list, other] = best;
    if (list === undefined) return (this.#fields.length === 1 && this.#arrays.find(isUsual)) || this.#whole;
    const names = abridge(lists.map(({ name }) => name));
    if (other !== undefined) throw askForArrays(`the JSON object has numbers in several arrays (${names})`, lists);
    if (isUsual(list) || !isDigitsOnly(this.#criteria)) return list;
    throw askForArrays(`cannot tell whether the array ${names} contains the numbers`, lists);
  }

  /** Whether an array has more full numbers than the object's own, and lacks none of those. */
  #replacesOwn(array: Field): boolean {
    const { fits, named } = this.#criteria;
    if (named.counter !== undefined) return false;
    const own = this.#own.filter(({ name, text }) => roleOfName(name) !== "counter" && fits(text));
    const numbers = this.#numbersIn(array, true);
    return numbers.length > own.length && own.every(({ text }) => numbers.includes(text));
  }

  /**
   * The distinct full numbers in a field, at any depth.
   * @param mayBeLineItems with plain digits, positions and quantities fit too. A value then only counts if its name
   * says more plainly that it is a number than the name of the object's own number does.
   */
  #numbersIn(field: Field, mayBeLineItems: boolean): readonly string[] {
    const { fits } = this.#criteria;
    const repair = numberRepairer(fits, [], false, this.#criteria);
    const needsName = mayBeLineItems && isDigitsOnly(this.#criteria);
    const needed = this.#own.some(({ name }) => plainness(name) > 0) ? 2 : 1;
    const texts = new Set<string>();
    for (const { name, text } of textsOf(field)) if (!needsName || plainness(name) >= needed) texts.add(text);
    return [...new Set([...texts].map(repair).filter(fits))];
  }

  /** The texts in an unread array that look like numbers which the list lacks. Without a letter, a date could too. */
  #nearMissesIn(field: Field, listed: ReadonlySet<string>): readonly string[] {
    const { fits, formats = [], isOtherText } = this.#criteria;
    const [format] = formats;
    if (format === undefined || !Array.isArray(field.value) || this.#read.includes(field)) return [];
    const [read, repair] = [lookAlikeReader(format), numberRepairer(fits, [], false, this.#criteria)];
    const texts = new Set([...textsOf(field)].map(({ text }) => text));
    return [...texts].filter((text) => {
      const meant = /\p{L}/u.test(text) ? read(text) : undefined;
      return meant !== undefined && !listed.has(meant.fullNumber) && !fits(repair(text)) && !isOtherText?.(text);
    });
  }

  /** Whether a field's name alone shows that it has the numbers. */
  #isKnown(name: string): boolean {
    const chosen = this.#criteria.named.number ?? this.#criteria.named.counter;
    return chosen === undefined ? roleOfName(name) === "counter" : plainName(name) === plainName(chosen);
  }

  /** @param column the name for items that aren't objects */
  #open({ value }: Field, column = this.#criteria.named.number ?? this.#criteria.named.counter ?? "number"): Sheet {
    if (!Array.isArray(value)) return this.#wholeSheet;
    const rows = value.map((item: unknown) => (isObject(item) ? item : { [column]: item }));
    return { ...arrayRows(rows), name: "", isHidden: false };
  }
}

/** Whether an array has strings of digits in one of these fields, or as its bare items. */
function hasStringsIn(array: Field, columns: readonly string[]): boolean {
  for (const { name, text, isString } of textsOf(array)) {
    if (isString && /\d/.test(text) && (columns.includes(name) || name === array.path.at(-1))) return true;
  }
  return false;
}

function isEmptyArray({ value }: Field): boolean {
  return Array.isArray(value) && value.length === 0;
}

/** The wanted cells of the first row that has any. */
function findCells({ each, columnNames = [] }: Sheet, isWanted: (name: string, text: string) => boolean) {
  let found: readonly { readonly name: string; readonly text: string }[] = [];
  each((cells, _line, flaws) => {
    if (found.length > 0) return;
    found = cells
      .map((text, index) => ({ name: columnNames[index] ?? "", text }))
      .filter(({ name, text }, index) => flaws?.[index] === undefined && isWanted(name, text));
  });
  return found;
}

function askForArrays(problem: string, fields: readonly Field[]): ListQuestion {
  const names = fields.map(({ name }) => name);
  const shown = names.slice(0, CHOICES_MAX);
  const all = names.length > 1 ? [{ label: "All of them", answer: { sheet: names } }] : [];
  const single = shown.map((name) => ({
    label: `Only ${name === WHOLE ? "the object's own number" : name}`,
    answer: { sheet: [name] },
  }));
  const hint = names.includes(WHOLE) ? " (the dot is the object itself)" : "";
  return new ListQuestion(`${problem}. Choose what to read with any of ${answerFlags({ sheet: shown })}${hint}`, {
    text: `${problem.charAt(0).toUpperCase()}${problem.slice(1)}. Which belong to the list?`,
    choices: [...all, ...single],
  });
}

/** "has_more = true, total_count = 250", which shows that the list is only one page. */
function describeFields(fields: readonly Field[]): string {
  const shown = fields
    .toSorted((a, b) => a.path.length - b.path.length)
    .slice(0, FIELDS_SHOWN_MAX)
    .map(({ name, value }) => `${shorten(name)} = ${shorten(JSON.stringify(value))}`);
  return `${shown.join(", ")}${fields.length > shown.length ? `, and ${fields.length - shown.length} more` : ""}`;
}

function shorten(text: string): string {
  return text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text;
}
