import type { PeriodReport } from "../api/periods/report-schema.js";

/** The wording of a period's report, shared by the command line and the console. */

export type SignedReport = PeriodReport;

type Row = readonly string[];

export interface ReportSection {
  readonly heading: string;
  /** Absent: each row starts with its label. */
  readonly columns?: Row;
  readonly rows: readonly Row[];
  /** Sentences below the rows. */
  readonly notes: readonly string[];
}

export interface ReportDocument {
  readonly title: string;
  readonly subtitle: string;
  readonly sections: readonly ReportSection[];
}

/** Without an extension. */
export function reportName({ prefix, period }: Pick<PeriodReport, "prefix" | "period">): string {
  return `${prefix}-${period}`;
}

/** November 2026 for 2026-11; other periods keep their names. */
export function periodName(period: string): string {
  if (!/^\d{4}-(0[1-9]|1[0-2])$/.test(period)) return period;
  return new Date(period).toLocaleDateString("en-GB", { month: "long", year: "numeric", timeZone: "UTC" });
}

/** @param name of the saved files, without an extension */
export function reportDocument(report: SignedReport, name = reportName(report)): ReportDocument {
  const { prefix, description, time_zone: timeZone, first_day: firstDay, last_day: lastDay, closed } = report;
  // Swedish writes dates and times as ISO 8601 does.
  const clock = new Intl.DateTimeFormat("sv-SE", { dateStyle: "short", timeStyle: "short", timeZone });
  const at = (time: string | null) => (time === null ? "" : clock.format(new Date(time)));
  const changes = (heading: string, listed: PeriodReport["changes"]) =>
    table(
      heading,
      ["When", "What", "By", "Reason"],
      listed.map((one) => [at(one.time), one.description, authorOf(one), one.reason]),
    );
  const gaps = report.gaps.map((gap) => [
    rangeOf(gap),
    gap.state,
    at(gap.time),
    authorOf(gap),
    gap.document_ref,
    gap.reason,
  ]);
  const reserved = report.open.map((one) => [rangeOf(one), at(one.expires_at), authorOf(one)]);
  const open = table("Still open", ["Number", "Reserved until", "By"], reserved);
  const others = report.other_periods.map((one) => [rangeOf(one), one.dated]);
  const closedBy = closed === null ? [] : [`Closed on ${at(closed.time)} by ${authorOf(closed)}: ${closed.reason}`];
  return {
    title: `${description === "" ? prefix : `${description} (${prefix})`}, ${periodName(report.period)}`,
    subtitle: `Documents dated ${firstDay} to ${lastDay}. As of record ${report.record}, ${at(report.time)} (${timeZone}).`,
    sections: [
      numbersOf(report),
      table("Gaps", ["Number", "State", "When", "By", "Document", "Reason"], gaps),
      table("In this range, but dated in another period", ["Number", "Dated"], others),
      report.is_over ? open : { ...open, notes: [`The period isn't over: its last day is ${lastDay}.`] },
      changes("Resets, settings and explanations recorded during the period", report.changes),
      { heading: "Closing", rows: [], notes: [...closedBy, MODES[report.mode] ?? report.mode] },
      ...(closed === null ? [] : [changes("Changes since it was closed", report.after_close)]),
      proofOf(report, name),
    ],
  };
}

const MODES: Readonly<Record<string, string>> = {
  open: "The period is open.",
  soft: "Only administrators can add numbers.",
  hard: "No numbers can be added, and it can't be reopened.",
};

function table(heading: string, columns: Row, rows: readonly Row[]): ReportSection {
  return { heading, columns, rows, notes: rows.length === 0 ? ["None."] : [] };
}

function numbersOf(report: PeriodReport): ReportSection {
  const { series, omitted } = report;
  const heading = "Numbers";
  const notes = omitted === 0 ? [] : [`${omitted} entries don't fit in this report. Use a shorter period to see all.`];
  const [only] = series;
  if (only === undefined) return { heading, rows: [], notes: ["No document of this period has a number."] };
  if (series.length > 1) {
    const rows = series.map((one) => [one.first_full_number, one.last_full_number, ...countsOf(one)]);
    const columns = ["First number", "Last number", "Count", "Of these"];
    return { heading, columns, rows: [...rows, ["Total", "", ...countsOf(report)]], notes };
  }
  const { previous_full_number: previous, next_full_number: next } = only;
  const rows = [
    ["First number", only.first_full_number, previous === null ? "" : `follows ${previous}`],
    ["Last number", only.last_full_number, next === null ? "" : `followed by ${next}`],
    ["Count", ...countsOf(only)],
  ];
  return { heading, rows, notes };
}

function countsOf(counts: PeriodReport | PeriodReport["series"][number]): Row {
  const unused = (["void", "released", "reserved"] as const).filter((state) => counts[state] > 0);
  const parts = [`${counts.in_use} in use`, ...unused.map((state) => `${counts[state]} ${state}`)].join(", ");
  return [String(counts.total), counts.skipped === 0 ? parts : `${parts}; ${counts.skipped} more skipped`];
}

function proofOf({ prefix, record, checkpoints: [checkpoint] }: SignedReport, name: string): ReportSection {
  if (checkpoint === undefined)
    return { heading: "Proof", rows: [], notes: ["The sequence has no signed record yet."] };
  const rows = [
    ["Record", String(record)],
    ["Link", checkpoint.link],
    ["Key", checkpoint.public_key],
    ["To check", `folio export ${prefix} | folio verify - --checkpoint ${name}.json`],
  ];
  return { heading: "Proof", rows, notes: [] };
}

function rangeOf(
  range: Pick<PeriodReport["gaps"][number], "first_full_number" | "last_full_number" | "count">,
): string {
  const { first_full_number: first, last_full_number: last, count } = range;
  return count === 1 ? first : `${first} to ${last} (${count})`;
}

function authorOf(cause: { readonly generated_by: string; readonly principal: string }): string {
  return cause.generated_by || cause.principal;
}
