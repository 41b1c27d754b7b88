import type { Definition } from "../../sequence/definition/definition.js";
import { countUngranted } from "../../sequence/definition/ranges.js";
import type { ListRole, NumberList } from "../number-lists/number-list.js";
import { encodingHint } from "../spreadsheet/encoding.js";
import { abridge } from "../spreadsheet/rows.js";
import type { Repeated, SeriesList } from "./group-by-series.js";
import { type ImportPlan, scopeName } from "./plan.js";
import type { JoinedList } from "./read-files.js";
import type { Finding, Reconciliation } from "./reconcile.js";
import type { Counts } from "./send.js";

/** The most lines for each kind of remark. */
const SHOWN_MAX = 10;

/**
 * What a user checks before importing a list, after `sourceLines`.
 * @param today YYYY-MM-DD, in the sequence's time zone
 * @param hasSeriesLines false if a table shows the series instead
 */
export function planLines(
  plan: ImportPlan,
  list: JoinedList,
  today: string,
  hasSeriesLines: boolean,
): readonly string[] {
  const { series, misfits, emptyLines, similarScopes } = plan;
  const lines = [...undatedLines(plan, today), ...documentLines(plan, list)];
  const remarks = (all: readonly Repeated[], what: string) =>
    firstFew(all, ({ fullNumber, lines: at }) => `  ${fullNumber} ${what} lines ${abridge(at)}`);
  for (const group of series) {
    const { missing, missingCounters } = group;
    lines.push(
      ...(hasSeriesLines ? [describeSeries(group)] : []),
      ...remarks(group.twice, "is in"),
      ...remarks(group.disputed, "has several documents:"),
      ...remarks(group.dateConflicts, "has several dates:"),
    );
    if (missing > 0)
      lines.push(`  missing: no. ${missingCounters.join(", ")}${missing > missingCounters.length ? ", …" : ""}`);
  }
  for (const scopes of similarScopes)
    lines.push(
      `${scopes.join(" and ")} will be numbered separately: check whether they are different spellings of the same name`,
    );
  if (emptyLines.length > 0) lines.push(`without a number: lines ${abridge(emptyLines)}`);
  lines.push(...firstFew(misfits, ({ line, text, reason }) => `line ${line}: ${text}: ${reason}`));
  return lines;
}

/** "347 numbers of 2025, 2 twice, 1 missing: INV2025-0001 to INV2025-0348" */
export function describeSeries({
  period,
  scopeKey,
  numbers,
  twice,
  disputed,
  dateConflicts,
  missing,
}: SeriesList): string {
  const series = [period, scopeName(scopeKey)].filter((text) => text !== "").join(", ");
  const counts = [
    { count: twice.length, what: "twice" },
    { count: disputed.length, what: "for several documents" },
    { count: dateConflicts.length, what: "with several dates" },
    { count: missing, what: "missing" },
  ];
  const phrases = counts.filter(({ count }) => count > 0).map(({ count, what }) => `, ${count} ${what}`);
  const range = `${numbers[0]?.fullNumber} to ${numbers.at(-1)?.fullNumber}`;
  return `${numbers.length} ${numbers.length === 1 ? "number" : "numbers"}${series === "" ? "" : ` of ${series}`}${phrases.join("")}: ${range}`;
}

/** Reports which month each undated number is assigned to: the latest possible one that isn't in the future. */
export function undatedLines({ series }: ImportPlan, today: string): readonly string[] {
  const numbers = series.flatMap((group) => group.numbers);
  const undated = numbers.filter(({ documentDate }) => documentDate === "");
  if (undated.length === 0) return [];
  const months = new Set(
    undated.map(({ place: { date, period } }) => {
      const isAhead = date === "" || (date > today && period.slice(0, 4) <= today.slice(0, 4));
      return (isAhead ? today : date).slice(0, "YYYY-MM".length);
    }),
  );
  const format = new Intl.DateTimeFormat("en-GB", { month: "long", year: "numeric", timeZone: "UTC" });
  const names = abridge([...months].sort().map((month) => format.format(new Date(month))));
  if (undated.length === numbers.length) return [`no dates: all numbers are assigned to ${names}`];
  const lines = abridge([...new Set(undated.map(({ line }) => line))]);
  return [`the date is missing or outside the number's period: lines ${lines} are assigned to ${names}`];
}

/** Says what importing the documents means, or why they are left out. */
export function documentLines({ shared }: ImportPlan, { files }: JoinedList): readonly string[] {
  const names = [...new Set(files.flatMap(({ columns }) => columns.document ?? []))].join(", ");
  if (names === "") return [];
  if (shared === undefined) {
    return [
      "A later draw for one of these documents returns its imported number. Pass --no-documents to import only the numbers.",
    ];
  }
  return [
    `documents are ignored: column ${names} is not unique (${shared.documentRef} has ${shared.fullNumbers.join(" and ")}); choose another with --document-column`,
  ];
}

/**
 * Names the numbers before the list that an import would skip.
 * @param missing how many a dry run skipped in all, by "period/scope key"; undefined without a dry run
 */
export function skippedLines(
  { series }: ImportPlan,
  { start, step, ranges }: Definition,
  missing: ReadonlyMap<string, number> | undefined,
): readonly string[] {
  const lines = series.flatMap(({ period, scopeKey, numbers: [first], missing: inside }) => {
    if (first === undefined) return [];
    const { counter, fullNumber } = first;
    const count =
      missing === undefined
        ? Math.floor((counter - start) / step) - countUngranted(ranges, { first: start, last: counter - 1 })
        : (missing.get(`${period}/${scopeKey}`) ?? 0) - inside;
    if (count <= 0) return [];
    const consecutive = count === 1 ? counter - step : `${counter - count * step} to ${counter - step}`;
    const range = ranges.length > 1 ? `granted numbers (${count} in all)` : consecutive;
    const unless = missing === undefined ? " (unless already in Folio)" : "";
    return [
      `before ${fullNumber}, ${range} would be marked as skipped${unless}: import older lists first, or all lists at once`,
    ];
  });
  return firstFew(lines, String);
}

/** The dates that a finding is about; "" for other findings. */
export function describeDates({ kind, date, listedDates }: Finding): string {
  if (kind === "date") return `${listedDates[0]} in the list, ${date} in Folio`;
  return listedDates.length > 1 ? `dated ${abridge(listedDates)}` : "";
}

/** Says why a comparison left out the list's documents, if it did. */
export function documentNotes({ hasOtherDocuments }: Reconciliation, { columns }: NumberList): readonly string[] {
  if (!hasOtherDocuments || columns.document === undefined) return [];
  return [
    `Column ${columns.document} was not compared, because few of its values match Folio's documents. Select it with --document-column to compare it anyway.`,
  ];
}

/** Names the documents that have one number in the list and another in Folio, as after a retry that followed a restore. */
export function secondNumberAdvice(findings: readonly Finding[], reconciliation: Reconciliation): readonly string[] {
  const drawn = findings.filter(({ kind, documentRef }) => kind === "absent" && documentRef !== "");
  const listed = reconciliation.listedNumbersOf(drawn.map(({ documentRef }) => documentRef));
  const lines = drawn.flatMap(({ documentRef, firstFullNumber }) => {
    const number = listed.get(documentRef);
    return number === undefined ? [] : [`${documentRef} has ${number} in the list, but drew ${firstFullNumber}.`];
  });
  if (lines.length === 0) return [];
  const advice =
    "Import the list if Folio lacks any of its numbers. Then void the number that each of these documents doesn't use.";
  return [...firstFew(lines, String), advice];
}

export function drawnMeanwhileLines(counts: Counts | undefined): readonly string[] {
  return (counts?.drawnMeanwhile ?? []).map(
    ({ document_ref: document, listed_number: listed, drawn_number: drawn }) =>
      `Warning: ${document} drew ${drawn} before its row was imported, so its listed number ${listed} is imported without it. Void the one that the document doesn't use.`,
  );
}

export function correctionLines(corrections: readonly Finding[]): readonly string[] {
  return firstFew(
    corrections,
    ({ firstFullNumber, date, listedDates }) => `date of ${firstFullNumber}: ${date} becomes ${listedDates[0]}`,
  );
}

function firstFew<Item>(all: readonly Item[], show: (item: Item) => string): readonly string[] {
  const shown = all.slice(0, SHOWN_MAX).map(show);
  return all.length > SHOWN_MAX ? [...shown, `  … and ${all.length - SHOWN_MAX} more: see -o json`] : shown;
}

/** Describes how each file was read: the column chosen for each role, the roles without a column, and the other candidates. */
export function sourceLines({ files, notes }: JoinedList): readonly string[] {
  const lines = files.flatMap((file) =>
    fileLines(file).map((line) => (files.length > 1 ? `${file.name}: ${line}` : line)),
  );
  return [...lines, ...notes];
}

function fileLines(list: NumberList): readonly string[] {
  const { assumedEncoding, sheets, hasCounters, columns } = list;
  const read = sheets
    .filter(({ isRead }) => isRead)
    .map(({ name, isHidden }) => (isHidden ? `${name} (hidden)` : name));
  const unread = sheets.filter(({ isRead }) => !isRead).map(({ name }) => name);
  const scopes = (["site", "partition", "type"] as const).filter((role) => hasCounters && role in columns);
  return [
    assumedEncoding !== undefined && encodingHint(assumedEncoding),
    roleLine(list, hasCounters ? "counter" : "number", "numbers"),
    roleLine(list, "date", "dates"),
    roleLine(list, "document", "documents"),
    list.needsSeries ? roleLine(list, "series", "series") : "series: read from each full number",
    columns.tenant !== undefined && `tenants: column ${columns.tenant}`,
    ...scopes.map((role) => `${role}s: column ${columns[role]}`),
    read.length > 0 && `sheets: ${read.join(", ")}`,
    unread.length > 0 && `ignored sheets: ${unread.join(", ")}; select sheets with --sheet`,
  ].filter((line) => line !== false);
}

/** "dates: column Date (2025-01-07, 2025-01-09); use --date-column to select Due date" */
function roleLine({ columns, examples, alternatives }: NumberList, role: ListRole, label: string): string {
  const range = label === "numbers" && columns.last !== undefined ? ` to ${columns.last}` : "";
  const found =
    role in columns ? `column ${columns[role]}${range} (${examples[role]?.join(", ") || "empty"})` : "no column";
  const others = alternatives[role];
  return `${label}: ${found}${others === undefined ? "" : `; use --${role}-column to select ${abridge(others)}`}`;
}
