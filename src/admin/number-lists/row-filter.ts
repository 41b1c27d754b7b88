import { ListError } from "../spreadsheet/errors.js";
import { type Row, shownOf } from "../spreadsheet/rows.js";
import { plainName, roleOfName } from "./column-names.js";
import { requirePlace } from "./columns.js";
import { ownRowReader } from "./folio-export.js";
import type { ListSheet } from "./select-sheets.js";

const CHOICES = ["only", "skip", "void"] as const;
type Choice = (typeof CHOICES)[number];

/** Each is COLUMN=VALUE. Values of one column are alternatives; with `only`, every named column has to match. */
export type RowChoices = { readonly [Name in Choice]?: readonly string[] | undefined };

export interface RowQuestion extends RowChoices {
  /** A number of the sequence. */
  readonly example: string;
  readonly prefix?: string;
  /** The numbers show the document type, so all types belong to the sequence. */
  readonly showsType?: boolean;
}

export interface ChosenRows {
  readonly isKept: (cells: readonly string[]) => boolean;
  readonly isVoid: (cells: readonly string[]) => boolean;
  /** For the preview. */
  readonly notes: readonly string[];
}

/** Values by the place of their column. */
type Conditions = Map<number, Set<string>>;

const SERIES = /^(?:series?|seria|prefix|prefijo|nummernkreis)$/;
const TYPE = /^(?:transactiontype|vouchertype|tipo(?:de|di)?(?:documento|comprobante))$/;
const STATUS = /status$|^(?:state|estado|stato|statut|etat|situacao|zustand)$/;
const CANCELLED =
  /^(?:void(?:ed)?|cancel(?:l?ed|ad[oa])?|storniert|annulee?|anulad[oa]|annullat[oa]|geannuleerd|anulowan[ay])$/;
const LIKE_PREFIX = /^[A-Z][A-Z\d]{0,3}$/;
const VALUES_MAX = 100;
const SAMPLE_ROWS = 50;

/** @throws ListError for a column that isn't there, or if the rows may be of several series */
export function chooseRows(list: ListSheet, question: RowQuestion): ChosenRows {
  const [only, skip, voided] = CHOICES.map((choice) => conditionsOf(list, choice, question)) as [
    Conditions,
    Conditions,
    Conditions,
  ];
  const isChosen = (cells: readonly string[]) =>
    [...only].every(([place, values]) => values.has(comparable(cells[place]))) && !matches(skip, cells);
  const isVoid = (cells: readonly string[]) => matches(voided, cells);
  const notes: string[] = [];
  if (only.size + skip.size > 0) {
    const count = total(valuesIn(list, 0, (cells) => !isChosen(cells)));
    notes.push(
      `${count} ${count === 1 ? "row is" : "rows are"} left out by ${[only.size > 0 && "--only", skip.size > 0 && "--skip"].filter(Boolean).join(" and ")}`,
    );
  }
  const column = seriesColumn(list, question);
  const isOpen = column !== undefined && !only.has(column);
  const series = isOpen
    ? ownSeries(list, column, valuesIn(list, column, isChosen), question, skip.has(column))
    : undefined;
  const isKept = (cells: readonly string[]) => isChosen(cells) && (series === undefined || matches(series.own, cells));
  notes.push(...(series?.notes ?? []), ...voidHints(list, (cells) => isKept(cells) && !isVoid(cells)));
  if (voided.size > 0 && valuesIn(list, 0, isVoid).size === 0) notes.push("no row matches --void");
  return { isKept, isVoid, notes };
}

function conditionsOf({ sheet, found }: ListSheet, choice: Choice, choices: RowChoices): Conditions {
  const conditions: Conditions = new Map();
  for (const text of choices[choice] ?? []) {
    const end = text.indexOf("=");
    if (end < 1) throw new ListError(`--${choice} ${text}: expected COLUMN=VALUE, such as Status=cancelled`);
    const sample: Row[] = [];
    sheet.each((cells, line) => sample.push({ cells, line }), SAMPLE_ROWS);
    const place = requirePlace(text.slice(0, end).trim(), found.names, sample);
    conditions.set(place, (conditions.get(place) ?? new Set<string>()).add(comparable(text.slice(end + 1))));
  }
  return conditions;
}

function matches(conditions: Conditions, cells: readonly string[]): boolean {
  for (const [place, values] of conditions) if (values.has(comparable(cells[place]))) return true;
  return false;
}

function comparable(text = ""): string {
  return text.normalize("NFKC").trim().toLowerCase();
}

/** The column that may say which series a row is of. Full numbers with letters say that themselves. */
function seriesColumn({ found }: ListSheet, { example, showsType = false }: RowQuestion): number | undefined {
  const { names, places, parts } = found;
  const isBare = places.number === undefined || parts.length > 1 || /^\d+$/.test(example);
  if (!isBare || ownRowReader(names) !== undefined) return undefined;
  const series = names.findIndex((name) => SERIES.test(plainName(name)));
  const type = names.findIndex((name) => roleOfName(name) === "type" || TYPE.test(plainName(name)));
  const taken = [-1, places.site, places.partition, showsType ? places.type : -1];
  return [series, type].find((place) => !taken.includes(place));
}

/**
 * @param isAnswered the user has skipped values of the column, so there is no need to ask about the rest
 * @returns undefined if the column's values don't tell series apart
 */
function ownSeries(
  { found }: ListSheet,
  column: number,
  counts: ReadonlyMap<string, number>,
  { prefix = "", example }: RowQuestion,
  isAnswered: boolean,
): { readonly own: Conditions; readonly notes: readonly string[] } | undefined {
  const name = found.names[column] ?? "";
  const values = [...counts.keys()].filter((value) => value !== "");
  // The letters that numbers begin with need not be the sequence's prefix.
  const heads = [prefix, /^\p{L}+/u.exec(example)?.[0], /^(?!\d{4})\w+(?=[-/ ])/.exec(example)?.[0]].map(comparable);
  const own = heads.find((head) => values.some((value) => comparable(value) === head));
  if (own !== undefined) {
    const others = new Map([...counts].filter(([value]) => comparable(value) !== own));
    const rows = total(others) === 1 ? "1 row of other series is" : `${total(others)} rows of other series are`;
    const note = `${rows} left out: ${name} is ${shownOf([...others.keys()].map((value) => value || "empty"))}; --only chooses`;
    return { own: new Map([[column, new Set([own])]]), notes: others.size === 0 ? [] : [note] };
  }
  const papers = values.filter((value) => roleOfName(value) === "number" || LIKE_PREFIX.test(value));
  const isDoubtful = SERIES.test(plainName(name)) ? values.length > 0 : values.length > 1 && papers.length > 0;
  if (!isDoubtful || isAnswered || found.parts.includes(column)) return undefined;
  const choice = argument(name, papers[0] ?? values[0] ?? "");
  throw new ListError(
    `its column ${name} has ${shownOf(values)}: say which rows belong to this sequence, such as --only ${choice}, once for each value`,
  );
}

function voidHints(list: ListSheet, isCounted: ChosenRows["isKept"]): readonly string[] {
  return list.found.names.flatMap((name, place) => {
    if (!STATUS.test(plainName(name))) return [];
    return [...valuesIn(list, place, isCounted)]
      .filter(([value]) => CANCELLED.test(plainName(value)))
      .map(
        ([value, count]) =>
          `${count} ${count === 1 ? "row has" : "rows have"} ${name} ${value}: --void ${argument(name, value)} declares such numbers void`,
      );
  });
}

/** How many rows with a number have each value of a column. Beyond VALUES_MAX, values are counted together. */
function valuesIn(
  { sheet, found }: ListSheet,
  place: number,
  isCounted: ChosenRows["isKept"],
): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  sheet.each((cells, line) => {
    if (line <= found.namesLine || !found.parts.some((part) => /\p{N}/u.test(cells[part] ?? "")) || !isCounted(cells))
      return;
    const cell = cells[place] ?? "";
    const value = counts.has(cell) || counts.size < VALUES_MAX ? cell : "…";
    counts.set(value, (counts.get(value) ?? 0) + 1);
  });
  return counts;
}

function total(counts: ReadonlyMap<string, number>): number {
  return [...counts.values()].reduce((sum, count) => sum + count, 0);
}

/** Quoted so that it stays text if it is pasted into a shell. */
function argument(name: string, value: string): string {
  const text = `${name}=${value}`;
  if (/^[\p{L}\p{N}=._/-]+$/u.test(text)) return text;
  return /["$`\\!]/.test(text) ? `'${text.replaceAll("'", "'\\''")}'` : `"${text}"`;
}
