import { fileStem } from "../../sequence/public/names.js";
import type { PeriodReport } from "../../server/public/api.js";

/** Lays out a period's report for a bookkeeper, and assembles the auditor's file. The command line and the console share it. */

export type { PeriodReport };

type Row = readonly string[];
type Author = Pick<PeriodReport["changes"][number], "generated_by" | "principal">;

export interface ReportSection {
  readonly heading: string;
  /** Absent: each row starts with its label. */
  readonly columns?: Row;
  readonly rows: readonly Row[];
  /** The columns that hold document numbers, which must not break across lines. */
  readonly numberColumns?: readonly number[];
  /** Sentences below the rows. */
  readonly notes: readonly string[];
}

export interface ReportDocument {
  readonly title: string;
  readonly subtitle: string;
  readonly sections: readonly ReportSection[];
}

/** The name of the saved files, without an extension. */
export function reportName({ prefix, period }: Pick<PeriodReport, "prefix" | "period">): string {
  return `${fileStem(prefix)}-${period}`;
}

/** November 2026 for 2026-11; other periods keep their names. */
export function periodName(period: string): string {
  if (!/^\d{4}-(0[1-9]|1[0-2])$/.test(period)) return period;
  return new Date(period).toLocaleDateString("en-GB", { month: "long", year: "numeric", timeZone: "UTC" });
}

/** What to know before closing the period. */
export function closingWarnings(report: PeriodReport, isHard: boolean): readonly string[] {
  const { is_over: isOver, reserved, previous_open_month: openMonth } = report;
  const early = isHard
    ? "The period isn't over. The days up to and including today are closed permanently, so no more documents can be dated today. Later days can be reopened."
    : "The period isn't over. Only administrators can draw numbers for its remaining days.";
  return [
    ...(isOver ? [] : [early]),
    ...(reserved === 0
      ? []
      : [
          `${reserved === 1 ? "1 number is" : `${reserved} numbers are`} still reserved, and can be confirmed or released after the period is closed.`,
        ]),
    ...(openMonth === null ? [] : [`${periodName(openMonth)} is still open.`]),
  ];
}

/** The request for an export that includes the records of a report. */
export function recordsQuery(report: PeriodReport) {
  return { prefix: report.prefix, from: report.first_record === 0 ? undefined : report.first_record_time };
}

/**
 * Writes the auditor's file in parts: the report as JSON, with the records that prove it, one per line.
 * @param lines the export for `recordsQuery`
 */
export async function* auditorFile(
  report: PeriodReport,
  lines: AsyncIterable<string> | Iterable<string>,
): AsyncGenerator<string> {
  yield `${JSON.stringify(report, undefined, 2).slice(0, -"\n}".length)},\n  "records": [`;
  let last: number | undefined;
  for await (const line of lines) {
    const record = Number.parseInt(line.slice('{"record":'.length), 10);
    if (record > report.record) break;
    if (!(record >= report.first_record)) continue;
    yield `${last === undefined ? "" : ","}\n    ${line}`;
    last = record;
  }
  if (report.first_record <= report.record && last !== report.record)
    throw new Error("the export ended early: save the file again");
  yield "\n  ]\n}\n";
}

/** @param name of the saved files, without an extension */
export function reportDocument(report: PeriodReport, name = reportName(report)): ReportDocument {
  const { prefix, description, time_zone: timeZone, first_day: firstDay, last_day: lastDay, closed } = report;
  // Swedish writes dates and times as ISO 8601 does.
  const clock = new Intl.DateTimeFormat("sv-SE", { dateStyle: "short", timeStyle: "short", timeZone });
  const at = (time: string | null) => (time === null ? "" : clock.format(new Date(time)));
  const changes = (heading: string, listed: PeriodReport["changes"]) =>
    table(
      heading,
      ["When", "What", "By", "Reason"],
      listed.map((entry) => [at(entry.time), entry.description, authorText(entry), entry.reason]),
    );
  const gaps = report.gaps.map(
    (gap) => [gap, gap.state, at(gap.time), authorText(gap), gap.document_ref, gap.reason] as const,
  );
  const reserved = report.open.map((entry) => [entry, at(entry.expires_at), authorText(entry)] as const);
  const open = rangeTable("Still reserved", ["Reserved until", "By"], reserved);
  const notGranted = (report.not_granted ?? []).map((range) => [range, "not granted"] as const);
  const closedBy = closed === null ? [] : [`Closed on ${at(closed.time)} by ${authorText(closed)}: ${closed.reason}`];
  return {
    title: `${description === "" ? prefix : `${description} (${prefix})`}, ${periodName(report.period)}`,
    subtitle: `Documents dated ${firstDay} to ${lastDay}. As of ${at(report.time)} (${timeZone}).`,
    sections: [
      numbersSection(report),
      rangeTable("Gaps", ["State", "When", "By", "Document", "Reason"], gaps),
      ...(notGranted.length === 0 ? [] : [rangeTable("Numbers between granted ranges", ["Why"], notGranted)]),
      rangeTable("Numbers in this range that belong to other periods", ["Why"], rowsBetween(report)),
      report.is_over ? open : { ...open, notes: [`The period isn't over: its last day is ${lastDay}.`] },
      changes("Counter changes, settings, corrections and explanations", report.changes),
      { heading: "Closing", rows: [], notes: [...closedBy, ...closingNotes(report), ...loginNotes(report)] },
      ...(closed === null ? [] : [changes("Changes since it was closed", report.after_close)]),
      auditorSection(report, name),
    ],
  };
}

function closingNotes({ mode, hard_until: until }: PeriodReport): readonly string[] {
  if (mode === "hard")
    return ["The period is closed permanently. To correct a document, issue a credit note in an open period."];
  const rest = mode === "soft" ? "Only administrators can add numbers." : "The period is open.";
  return until === null ? [rest] : [rest, `Some or all days up to ${until} are closed permanently.`];
}

function table(heading: string, columns: Row, rows: readonly Row[]): ReportSection {
  return { heading, columns, rows, notes: rows.length === 0 ? ["None."] : [] };
}

type Range = Pick<
  PeriodReport["gaps"][number],
  "first_full_number" | "last_full_number" | "count" | "scope_key" | "period"
>;
type RangeRow = readonly [Range, ...string[]];

/** Names the counter that a number belongs to, such as "site BERLIN, 2026". Empty if the sequence has only one. */
export function seriesName(scopeKey: string, period: string): string {
  return [scopeKey.replace("=", " "), period].filter(Boolean).join(", ");
}

/** A table whose rows start with numbers. A skipped number may be a bare counter, so an extra column names its series. */
function rangeTable(heading: string, columns: Row, rows: readonly RangeRow[]): ReportSection {
  const hasPeriods = new Set(rows.map(([range]) => range.period)).size > 1;
  const series = rows.map(([{ scope_key: scope, period, first_full_number: first }]) =>
    seriesName(scope, hasPeriods && /^\d+$/.test(first) ? period : ""),
  );
  const ifNamed = (cell = "") => (series.some(Boolean) ? [cell] : []);
  const cells = rows.map(([range, ...rest], index) => [rangeText(range), ...ifNamed(series[index]), ...rest]);
  return { ...table(heading, ["Number", ...ifNamed("Series"), ...columns], cells), numberColumns: [0] };
}

function numbersSection(report: PeriodReport): ReportSection {
  const { series, omitted } = report;
  const heading = "Numbers";
  const notes =
    omitted === 0 ? [] : [`${omitted} entries don't fit in this report. Use a shorter period to see them all.`];
  if (report.unconfirmed)
    notes.push(`Drawn but never confirmed: ${report.unconfirmed}. Check that each is on a document.`);
  const [only] = series;
  if (only === undefined) return { heading, rows: [], notes: ["No numbers were issued for this period."] };
  if (series.length > 1) {
    const rows = series.map((group) => [group.first_full_number, group.last_full_number, ...countCells(group)]);
    const columns = ["First number", "Last number", "Count", "Of these"];
    return { heading, columns, rows: [...rows, ["Total", "", ...countCells(report)]], numberColumns: [0, 1], notes };
  }
  const { previous_full_number: previous, next_full_number: next } = only;
  const rows = [
    ["First number", only.first_full_number, previous === null ? "" : `follows ${previous}`],
    ["Last number", only.last_full_number, next === null ? "" : `followed by ${next}`],
    ["Count", ...countCells(report)],
  ];
  return { heading, rows, numberColumns: [1, 2], notes };
}

export function countCells(counts: PeriodReport | PeriodReport["series"][number]): Row {
  const unused = (["void", "released", "reserved"] as const).filter((state) => counts[state] > 0);
  const parts = [`${counts.in_use} in use`, ...unused.map((state) => `${counts[state]} ${state}`)].join(", ");
  return [String(counts.total), counts.skipped === 0 ? parts : `${parts}; ${counts.skipped} more skipped`];
}

/** Explains the numbers between the period's first and last that aren't its own: other periods' numbers, and jumps. */
function rowsBetween({ other_periods: others, jumps }: PeriodReport): readonly RangeRow[] {
  const why = ({ state, count, first_date: first, last_date: last }: (typeof others)[number]) => {
    if (state === "skipped") return `skipped; listed in the report for ${periodName(first.slice(0, "2026-11".length))}`;
    return count === 1 ? `its document is dated ${first}` : `the first document is dated ${first}, the last ${last}`;
  };
  return [...others.map((entry) => [entry, why(entry)] as const), ...jumps.map((jump) => [jump, jump.reason] as const)];
}

/**
 * The report's section for the auditor. Its fingerprint lets them check that the printed page belongs to the JSON file.
 * It doesn't show the key, because a forger who replaces the file can replace the page too.
 */
function auditorSection({ checkpoints: [checkpoint] }: PeriodReport, name: string): ReportSection {
  const heading = "For the auditor";
  if (checkpoint === undefined) return { heading, rows: [], notes: ["This sequence has no signed checkpoint yet."] };
  const rows = [
    ["File", `${name}.json`],
    ["Check it with", `folio verify ${name}.json --key KEY`],
    ["Fingerprint", fingerprint(checkpoint.link)],
  ];
  const notes = [
    "The command recomputes the figures and should print the same fingerprint.",
    "Get KEY, the public signing key, from Folio's operator, never from this page or the file.",
  ];
  return { heading, rows, notes };
}

/** Shortens a checkpoint's hash to 128 bits, in groups that are easy to compare. */
export function fingerprint(link: string): string {
  return link.slice(0, 32).replace(/.{4}(?!$)/g, "$& ");
}

export function rangeText(range: Range): string {
  const { first_full_number: first, last_full_number: last, count } = range;
  return count === 1 ? first : `${first} to ${last} (${count})`;
}

/** An API key without a name is recorded as this prefix and the start of its digest. */
const UNNAMED = "key:";

/**
 * Names who made a change. A caller can claim any name, so the API key's name is added. The report calls a key a
 * "login".
 */
function authorText({ generated_by: name, principal }: Author): string {
  if (principal === "anonymous" || principal === "") return `${name || "unknown"} (no login)`;
  if (principal.startsWith(UNNAMED)) return `${name || "unknown"} (unnamed login ${principal.slice(UNNAMED.length)})`;
  return name === "" ? `login ${principal}` : `${name} (login ${principal})`;
}

function loginNotes({ gaps, open, changes, closed, after_close: later }: PeriodReport): readonly string[] {
  const authors = [...gaps, ...open, ...changes, ...later, ...(closed === null ? [] : [closed])];
  if (!authors.some(({ principal }) => principal.startsWith(UNNAMED))) return [];
  return [
    "An unnamed login doesn't identify its user. Your administrator can look up who owns it and give it a name for future entries.",
  ];
}
