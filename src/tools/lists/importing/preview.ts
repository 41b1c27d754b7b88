import { SUSPICIOUS_IDS, suspiciousId } from "../../../sequence/public/advice.js";
import { countUngranted, type Definition } from "../../../sequence/public/definitions.js";
import { isUnusualUuid } from "../id-spellings.js";
import type { PlacedNumber } from "../match-numbers.js";
import { type NearMisses, nearMissProblem, nearMissReason } from "../near-misses.js";
import type { ListRole, NumberList, TableSource } from "../number-lists/number-list.js";
import { documentColumns, type JoinedList } from "../read-files.js";
import type { Finding } from "../reconciling/findings.js";
import type { Reconciliation } from "../reconciling/reconcile.js";
import { encodingHint } from "../spreadsheet/encoding.js";
import { abridge } from "../spreadsheet/rows.js";
import type { Repeated, SeriesList } from "./group-by-series.js";
import { type LostId, roundedIds } from "./lost-ids.js";
import { isOutsidePeriod } from "./nearest-day.js";
import { type ImportPlan, seriesName } from "./plan.js";
import type { Counts } from "./send.js";

/** The preview shows at most this many lines for each kind of remark. */
const SHOWN_MAX = 10;

/**
 * The part of an import's preview that describes the numbers. It is printed after `sourceLines`.
 * @param today YYYY-MM-DD, in the sequence's time zone
 * @param hasSeriesLines false if a table shows the series instead
 */
export function planLines(
  plan: ImportPlan,
  list: JoinedList,
  today: string,
  hasSeriesLines: boolean,
): readonly string[] {
  const { series, misfits, nearMisses, emptyLines, similarScopes, show } = plan;
  const lines = [...dateLines(plan, today), ...documentLines(plan, list)];
  const remarks = (all: readonly Repeated[], what: string) =>
    firstFew(all, ({ fullNumber, lines: at }) => `  ${fullNumber} ${what} lines ${abridge(at)}`);
  for (const group of series) {
    const { missing, missingCounters } = group;
    lines.push(
      ...(hasSeriesLines ? [describeSeries(group)] : []),
      ...remarks(group.twice, "is in"),
      ...remarks(group.disputed, "has several documents:"),
      ...remarks(group.dateConflicts, "has several dates:"),
      ...firstFew(
        group.notGranted,
        ({ first, last }) => `  ${first === last ? show(first) : `${show(first)} to ${show(last)}`} not granted`,
      ),
    );
    if (missing > 0)
      lines.push(
        `  missing: no. ${missingCounters.map(show).join(", ")}${missing > missingCounters.length ? ", …" : ""}`,
      );
  }
  for (const scopes of similarScopes)
    lines.push(
      `${scopes.join(" and ")} will be numbered separately: check whether they are different spellings of the same name`,
    );
  if (emptyLines.length > 0) lines.push(`without a number: lines ${abridge(emptyLines)}`);
  const others = misfits.filter(({ line }) => !nearMisses.has(line));
  lines.push(...firstFew(others, ({ line, text, reason }) => `line ${line}: ${text}: ${reason}`));
  return [...lines, ...nearMissLines(nearMisses), ...nearMissWarnings(plan)];
}

export function nearMissLines(nearMisses: NearMisses): readonly string[] {
  return firstFew(
    [...nearMisses.values()],
    (one) => `line ${one.line}: ${one.text}: near miss: ${nearMissReason(one)}`,
  );
}

export function nearMissWarnings({ nearMisses }: ImportPlan): readonly string[] {
  const problem = nearMissProblem(nearMisses);
  return problem === undefined ? [] : [`Warning: this list can't be imported yet. ${problem}.`];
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
  const series = seriesName({ period, scopeKey });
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

/** Names the numbers that don't get the list's date. */
export function dateLines({ series }: ImportPlan, today: string): readonly string[] {
  const numbers = series.flatMap((group) => group.numbers);
  const moved = firstFew(
    numbers.filter((one) => one.documentDate !== "" && isOutsidePeriod(one)),
    ({ line, fullNumber, listedDate, documentDate }) =>
      `line ${line}: ${listedDate} is outside the period of ${fullNumber}, which is imported with the date ${documentDate}`,
    "",
  );
  return [...moved, ...undatedLines(numbers, today)];
}

/** Reports which month each undated number is assigned to: the latest possible one that isn't in the future. */
function undatedLines(numbers: readonly PlacedNumber[], today: string): readonly string[] {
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
  if (undated.length === numbers.length && !undated.some(isOutsidePeriod))
    return [`no dates: all numbers are assigned to ${names}`];
  const lines = abridge([...new Set(undated.map(({ line }) => line))]);
  return [`the date is missing or outside the number's period: lines ${lines} are assigned to ${names}`];
}

/** Says what importing the documents means, or why they are left out. */
export function documentLines({ shared, runs }: ImportPlan, list: JoinedList): readonly string[] {
  const names = documentColumns(list).join(", ");
  if (names === "") return [];
  if (shared === undefined) {
    return [
      "A later draw for one of these documents returns its imported number. Pass --no-documents to import only the numbers.",
      ...idWarnings(runs),
    ];
  }
  return [
    `documents are ignored: column ${names} is not unique (${shared.documentRef} has ${shared.fullNumbers.join(" and ")}); choose another with --document-column`,
  ];
}

/** One warning for each kind of id that a later draw may not find, or may find by mistake. */
export function idWarnings(runs: ImportPlan["runs"]): readonly string[] {
  const kinds = runs.map(({ documentRef }) => (documentRef === "" ? undefined : suspiciousId(documentRef)));
  const suspicious = Object.entries(SUSPICIOUS_IDS).flatMap(([kind, what]) => {
    const found = runs.filter((_, index) => kinds[index] === kind);
    if (found[0] === undefined) return [];
    const { documentRef, fullNumber } = found[0];
    const more = found.length === 1 ? "" : ` (${found.length} such ids in all)`;
    return `Warning: the id ${JSON.stringify(documentRef.slice(0, 80))} of ${fullNumber} looks like ${what}${more}. A draw for the document's real id would get a second number, so check the export.`;
  });
  return [...suspicious, ...spellingWarnings(runs)];
}

function spellingWarnings(runs: ImportPlan["runs"]): readonly string[] {
  const unusual = runs.find(({ documentRef }) => isUnusualUuid(documentRef));
  if (unusual === undefined) return [];
  return [
    `Warning: ids such as ${unusual.documentRef} look like UUIDs in an unusual spelling. Draws must use exactly this spelling, or they get a second number. If yours send the usual 8-4-4-4-12 digits, export the ids that way.`,
  ];
}

export function lostIdLines(lostIds: readonly LostId[]): readonly string[] {
  const rounded = firstFew(
    roundedIds(lostIds),
    ({ fullNumber, listed, stored }) =>
      `Warning: ${fullNumber} was imported with the rounded id ${stored}, and keeps it. A draw for ${listed} would get a second number.`,
  );
  const missing = lostIds
    .filter(({ stored }) => stored === "")
    .map(({ fullNumber, listed }) => `${listed} (${fullNumber})`);
  if (missing.length === 0) return rounded;
  const subject = missing.length === 1 ? "1 number was" : `${missing.length} numbers were`;
  return [
    ...rounded,
    `Warning: ${subject} already imported without a document id, and ids can't be added later. A draw for one of these documents would get a second number, so make sure that your program doesn't draw for them: ${abridge(missing)}`,
  ];
}

/**
 * Names the numbers before the list that an import would skip.
 * @param missing how many a dry run skipped in all, by "period/scope key"; undefined without a dry run
 */
export function skippedLines(
  { series, show }: ImportPlan,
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
    const consecutive =
      count === 1 ? show(counter - step) : `${show(counter - count * step)} to ${show(counter - step)}`;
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

/** Says if a comparison took documents from a second column, or left them out. */
export function documentNotes(
  { hasOtherDocuments, secondColumns }: Reconciliation,
  list: JoinedList,
): readonly string[] {
  const notes = new Set(
    secondColumns.map(
      ({ origin, column }) => `The documents of ${origin} numbers were compared with column ${column.name}.`,
    ),
  );
  if (!hasOtherDocuments) return [...notes];
  return [
    ...notes,
    `Column ${documentColumns(list).join(", ")} was not compared, because few of its values match Folio's documents. Select it with --document-column to compare it anyway.`,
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

const DAY_MS = 86_400_000;

/**
 * Warns that the import will change dates in Folio. A user who only wants to recover lost numbers may not expect that.
 */
export function correctionWarnings(corrections: readonly Finding[], timeZone: string): readonly string[] {
  if (corrections.length === 0) return [];
  const shifted = corrections.filter(
    ({ date, listedDates: [listed = ""] }) => Math.abs(Date.parse(listed) - Date.parse(date)) === DAY_MS,
  ).length;
  const subject = corrections.length === 1 ? "date of 1 number" : `dates of ${corrections.length} numbers`;
  const cause =
    shifted === 0
      ? "If Folio's dates are right, correct the list first."
      : `${shifted} ${shifted === 1 ? "moves" : "move"} by one day, so the list may use another time zone. If so, export it again with dates in ${timeZone}, or with timestamps that have an offset.`;
  return [`Warning: this import changes the ${subject} that Folio already has. ${cause}`];
}

function firstFew<Item>(all: readonly Item[], show: (item: Item) => string, hint = ": see -o json"): readonly string[] {
  const shown = all.slice(0, SHOWN_MAX).map(show);
  return all.length > SHOWN_MAX ? [...shown, `  … and ${all.length - SHOWN_MAX} more${hint}`] : shown;
}

/** Describes how each file was read: the column chosen for each role, the roles without a column, and the other candidates. */
export function sourceLines({ files, notes }: JoinedList): readonly string[] {
  const lines = files.flatMap((file) =>
    fileLines(file).map((line) => (files.length > 1 ? `${file.name}: ${line}` : line)),
  );
  return [...lines, ...notes];
}

function fileLines(list: NumberList): readonly string[] {
  const { assumedEncoding, sheets, tables } = list;
  const read = sheets
    .filter(({ isRead }) => isRead)
    .map(({ name, isHidden }) => (isHidden ? `${name} (hidden)` : name));
  const unread = sheets.filter(({ isRead }) => !isRead).map(({ name }) => name);
  // Sheets that are read from the same columns share their lines.
  const layouts = new Map<string, TableSource[]>();
  for (const table of tables) {
    const key = JSON.stringify([table.columns, table.countColumn]);
    layouts.set(key, [...(layouts.get(key) ?? []), table]);
  }
  return [
    assumedEncoding !== undefined && encodingHint(assumedEncoding),
    ...[...layouts.values()].flatMap((alike) => {
      const label = layouts.size > 1 ? `${alike.map(({ sheet }) => sheet).join(", ")}: ` : "";
      return tableLines(alike[0] as TableSource).map((line) => label + line);
    }),
    read.length > 0 && `sheets: ${read.join(", ")}`,
    unread.length > 0 && `ignored sheets: ${unread.join(", ")}; select sheets with --sheet`,
  ].filter((line) => line !== false);
}

function tableLines(table: TableSource): readonly string[] {
  const { hasCounters, needsSeries, columns, countColumn } = table;
  const scopes = (["site", "partition", "type"] as const).filter((role) => hasCounters && role in columns);
  return [
    roleLine(table, hasCounters ? "counter" : "number", "numbers"),
    countColumn !== undefined && `numbers per row: column ${countColumn}`,
    roleLine(table, "date", "dates"),
    roleLine(table, "document", "documents"),
    needsSeries ? roleLine(table, "series", "series") : "series: read from each full number",
    columns.tenant !== undefined && `tenants: column ${columns.tenant}`,
    ...scopes.map((role) => `${role}s: column ${columns[role]}`),
  ].filter((line) => line !== false);
}

/** "dates: column Date (2025-01-07, 2025-01-09); use --date-column to select Due date" */
function roleLine({ columns, examples, alternatives }: TableSource, role: ListRole, label: string): string {
  const range = label === "numbers" && columns.last !== undefined ? ` to ${columns.last}` : "";
  const found =
    role in columns ? `column ${columns[role]}${range} (${examples[role]?.join(", ") || "empty"})` : "no column";
  const others = alternatives[role];
  return `${label}: ${found}${others === undefined ? "" : `; use --${role}-column to select ${abridge(others)}`}`;
}
