import { withoutNull } from "../../../sequence/public/names.js";
import { ListError } from "../spreadsheet/errors.js";
import { abridge } from "../spreadsheet/rows.js";
import { isFolioExport } from "./folio-export.js";
import type { NumberTable } from "./number-column.js";
import { answerFlags } from "./question.js";
import { comparable, countValues, findSeries, type SeriesChoice, type SeriesCriteria } from "./series-column.js";
import { columnName, findColumn } from "./table.js";
import { checkOtherTenants, companyNotes, findTenantColumns, type TenantCriteria } from "./tenant-column.js";

type Option = "only" | "skip" | "void";

/** Each is COLUMN=VALUE. Values of one column are alternatives; with `only`, every named column has to match. */
export type RowOptions = { readonly [Name in Option]?: readonly string[] | undefined } & {
  /** false: the command has no --void, so no note suggests it. */
  readonly takesVoid?: boolean;
};

export interface RowFilter {
  readonly isKept: (cells: readonly string[]) => boolean;
  readonly isVoid: (cells: readonly string[]) => boolean;
  /** false if all rows are kept. */
  readonly isFiltered: boolean;
  readonly series: SeriesChoice | undefined;
  /** The columns that `isKept` and `isVoid` read. */
  readonly filterColumns: readonly number[];
  /** Remarks for the preview. */
  readonly notes: readonly string[];
}

/** Whether a cell has one of the values to match, by column. */
type Conditions = Map<number, (cell: string | undefined) => boolean>;

/** A cell or a column's name that only says "cancelled". */
const CANCELLED =
  /^[\p{P}\p{S}\s]*(?:is[_ ]?)?(?:void(?:ed)?|cancel(?:l?ed|ad[oa])?|storniert|annul[eé]\p{M}?e?|anulad[oa]|annullat[oa]|geannuleerd|anulowan[ay])[\p{P}\p{S}\s]*$/iu;
const YES = /^(?:true|t|1|yes|y|x)$/i;

/**
 * Decides which rows belong to the sequence, and which of those are void.
 * @param scopeColumns columns that choose one of the sequence's own counters, and so don't tell other series apart
 * @throws ListError for an unknown column; ListQuestion if the rows may be of several series or tenants
 */
export function filterRows(
  table: NumberTable,
  scopeColumns: readonly (number | undefined)[],
  options: RowOptions & SeriesCriteria & TenantCriteria,
): RowFilter {
  const { tenantColumn } = options;
  const tenantColumns = tenantColumn ? [findColumn(table, tenantColumn)] : findTenantColumns(table, options);
  const only = parseConditions(table, "only", options, tenantColumns);
  const skip = parseConditions(table, "skip", options, tenantColumns);
  const voided = parseConditions(table, "void", options, tenantColumns);
  const isChosen = (cells: readonly string[]) =>
    [...only].every(([index, isMatch]) => isMatch(cells[index])) && !matches(skip, cells);
  const isVoid = (cells: readonly string[]) => matches(voided, cells);
  const unsettled = tenantColumn ? [] : tenantColumns.filter((index) => !only.has(index));
  const notes = [...checkOtherTenants(table, unsettled, isChosen, options), ...companyNotes(table, isChosen, options)];
  const series = findSeries(table, { isChosen, only, skip, scopeColumns }, options, (note) => notes.push(note));
  const isKept = (cells: readonly string[]) =>
    isChosen(cells) && (series === undefined || comparable(cells[series.index]) === comparable(series.value));
  if (only.size + skip.size > 0) {
    const count = countRows(table, (cells) => !isChosen(cells));
    const flags = [only.size > 0 && "--only", skip.size > 0 && "--skip"].filter(Boolean).join(" and ");
    notes.push(`${count} ${count === 1 ? "row is" : "rows are"} excluded by ${flags}`);
  }
  if (series !== undefined && series.otherRows > 0) {
    const { otherRows, otherValues, index } = series;
    const rows = otherRows === 1 ? "1 row from another series is" : `${otherRows} rows from other series are`;
    notes.push(`${rows} ignored: ${columnName(table, index)} is ${abridge(otherValues)}; select rows with --only`);
  }
  notes.push(...voidHints(table, (cells) => isKept(cells) && !isVoid(cells), options));
  if (voided.size > 0 && countRows(table, isVoid) === 0) notes.push("no row matches --void");
  const filterColumns = [...only.keys(), ...skip.keys(), ...voided.keys(), ...(series ? [series.index] : [])];
  return {
    isKept,
    isVoid,
    isFiltered: only.size + skip.size > 0 || series !== undefined,
    series,
    filterColumns,
    notes,
  };
}

/** @param exact the columns whose letter case counts, since k1 and K1 are two tenants */
function parseConditions(
  table: NumberTable,
  option: Option,
  options: RowOptions,
  exact: readonly number[],
): Conditions {
  const values = new Map<number, string[]>();
  for (const text of options[option] ?? []) {
    const end = text.indexOf("=");
    if (end < 1) throw new ListError(`--${option} ${text}: expected COLUMN=VALUE, such as Status=cancelled`);
    const index = findColumn(table, text.slice(0, end).trim());
    values.set(index, [...(values.get(index) ?? []), text.slice(end + 1)]);
  }
  const conditions: Conditions = new Map();
  for (const [index, texts] of values) {
    const normalize = exact.includes(index) ? (text = "") => text.trim() : comparableValue;
    const wanted = new Set(texts.map((text) => normalize(text)));
    // A database's null matches both as it is written and as an empty cell.
    conditions.set(index, (cell) => wanted.has(normalize(cell)) || (wanted.has("") && withoutNull(cell) === ""));
  }
  return conditions;
}

/** Programs write a boolean as a word or as a digit, so both match. */
function comparableValue(text?: string): string {
  const value = comparable(text);
  return value === "true" ? "1" : value === "false" ? "0" : value;
}

function matches(conditions: Conditions, cells: readonly string[]): boolean {
  for (const [index, isMatch] of conditions) if (isMatch(cells[index])) return true;
  return false;
}

function countRows(table: NumberTable, isCounted: RowFilter["isKept"]): number {
  const [values] = countValues(table, [0], isCounted);
  return [...(values?.values() ?? [])].reduce((sum, { rows }) => sum + rows, 0);
}

/** Points out each value that means "cancelled", in any column, and suggests --void if the command has it. */
function voidHints(
  table: NumberTable,
  isCounted: RowFilter["isKept"],
  { takesVoid = true, only }: RowOptions,
): readonly string[] {
  if (!takesVoid && only !== undefined) return [];
  // The void numbers of Folio's own export stay void without the option.
  const kindColumn = isFolioExport(table.names) ? table.names.indexOf("kind") : -1;
  const columns = table.names
    .map((name, index) => ({ index, isFlag: CANCELLED.test(name), rows: new Map<string, number>() }))
    .filter(({ index }) => index !== kindColumn && !table.parts.includes(index));
  table.each((cells) => {
    for (const { index, isFlag, rows } of columns) {
      const value = cells[index] ?? "";
      const isCancelled = CANCELLED.test(value) || (isFlag && YES.test(value));
      if (!isCancelled || !table.parts.some((part) => table.mayBeNumber(cells[part]))) continue;
      if (isCounted(cells)) rows.set(value, (rows.get(value) ?? 0) + 1);
    }
  });
  return columns.flatMap(({ index, rows }) => {
    const name = columnName(table, index);
    return [...rows].map(([value, count]) => {
      const flag = answerFlags({ void: [`${name}=${value}`] });
      const advice = takesVoid ? `${flag} marks their numbers as void` : "select rows with --only or --skip";
      return `${count} ${count === 1 ? "row has" : "rows have"} ${name} ${value}: ${advice}`;
    });
  });
}
