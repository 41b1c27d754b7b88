// What `folio finish-restore` prints.

import { COMPLETE_CONDITIONS } from "../../../lib/restore-rule.js";
import type { Body } from "../../api-calls/responses.js";
import { seriesName } from "../../lists/importing/plan.js";
import { describeDates } from "../../lists/importing/preview.js";
import { FINDING_TEXTS, type Finding } from "../../lists/reconciling/findings.js";
import type { Differences } from "../../lists/restoring/differences.js";
import { REPAIR_KINDS, type Repair, type RepairKind } from "../../lists/restoring/repairs.js";
import { agrees, type Review } from "../../lists/restoring/review.js";
import { abridge } from "../../lists/spreadsheet/rows.js";
import { type Listing, type OutputFormat, writeLine, writeListing } from "../output/output.js";
import { formatCell } from "../output/tables.js";
import { type Resumption, withoutList } from "./finish-restore-resume.js";
import { warn } from "./list-options.js";
import { findingJson } from "./reconcile.js";

/** Of each kind of difference, the text shows this many. JSON has more. */
const SHOWN_MAX = 10;
const RESTARTS_SHOWN_MAX = 100;
const RESUMED_SHOWN_MAX = 50;

type Pending = Pick<Body<"getSkipping">, "counters" | "more">;

const SEQUENCES: Listing = {
  list: "sequences",
  columns: [],
  names: ["prefix", "rows", "to_import", "to_void", "to_redate", "differences", "agrees"],
};

export const ENDED_MEANWHILE = "The pause was ended while this command ran, so draws have resumed.";

const LIST_MAY_BE_MISSING =
  "Warning: some numbers are in no list. If a list is missing, don't resume any sequence yet: that list may have a site that began after the backup, which would start at 1 again.";

/** Prints text as the command goes on, or JSON or CSV at its end. */
export class RestoreReport {
  readonly #lines: string[] = [];
  readonly #notes: string[] = [];
  #planned: readonly Review[] = [];
  #checked: ReadonlyMap<string, Review> | undefined;
  #pending: Pending | undefined;
  /** Undefined without --except. */
  #unchecked: number | undefined;
  #toResume: readonly Resumption[] = [];
  #resumed: readonly Resumption[] = [];

  constructor(readonly output: OutputFormat) {}

  note(line: string): void {
    this.#notes.push(line);
    this.#print([line]);
  }

  /**
   * @param pending the counters that could repeat numbers after the pause; undefined if that is unknown or doesn't apply
   * @param resumed the sequences that aren't paused any more
   */
  preview(reviews: readonly Review[], pending: Pending | undefined, resumed: readonly string[] = []): void {
    if (resumed.length > 0)
      this.note(
        `Resumed already, so only their new rows and voids count: ${abridge(resumed)}. Any gap that they got stays, even with --complete.`,
      );
    [this.#planned, this.#pending] = [reviews, pending];
    const quiet = reviews.filter((review) => isQuiet(review) && review.rows > 0);
    // Thousands of tenants that agree would hide the few that don't.
    const isBrief = quiet.length > SHOWN_MAX;
    this.#print([
      ...reviews.filter((review) => !isQuiet(review) || (review.rows > 0 && !isBrief)).flatMap(reviewLines),
      ...(isBrief
        ? [`${quiet.length} sequences have no differences: ${abridge(quiet.map(({ prefix }) => prefix))}`]
        : []),
      ...(pending === undefined ? [] : repeatWarnings(pending, reviews)),
    ]);
  }

  /** Says what --except leaves out. @param restarts the sequences that may have begun a counter after the backup */
  except(unchecked: number, restarts: readonly string[]): void {
    this.#unchecked = unchecked;
    this.note(`Because of --except, ${describeUnchecked(unchecked)}.`);
    if (restarts.length === 0) return;
    this.note(
      "Warning: these excepted sequences may have begun a counter after the backup. Once the pause ends, such a counter would start again, and repeat its numbers, unless a list has them:",
    );
    for (const restart of restarts.slice(0, RESTARTS_SHOWN_MAX)) this.note(`  ${restart}`);
    if (restarts.length > RESTARTS_SHOWN_MAX) this.note(`  … and ${restarts.length - RESTARTS_SHOWN_MAX} more`);
  }

  /** Says how the sequences that agree will resume. */
  plan(resumptions: readonly Resumption[]): void {
    this.#toResume = resumptions;
    if (resumptions.length === 0) return;
    this.#print([
      "These sequences can resume:",
      ...resumptionLines(resumptions),
      ...(this.#planned.some(({ differences }) => differences.absentSeries.length > 0) ? [LIST_MAY_BE_MISSING] : []),
      "A sequence that you name after --complete skips nothing, not even a distance that an earlier restore has left to it, so only your lists keep its numbers from repeating. Folio can't check the conditions for that. Only name it if all of them hold:",
      ...COMPLETE_CONDITIONS.map((condition) => `  - ${condition}`),
    ]);
  }

  /** @param earlier the sequences that an earlier call had resumed, perhaps one of another run */
  resumed(resumptions: readonly Resumption[], earlier: readonly string[]): void {
    this.#resumed = resumptions;
    if (resumptions.length > 0) this.#print(["These sequences have resumed:", ...resumptionLines(resumptions)]);
    if (earlier.length > 0)
      this.note(`Resumed while this command ran, as their audit trails show: ${abridge(earlier)}`);
  }

  get unchecked(): number {
    return this.#unchecked ?? 0;
  }

  /** The verdict if nothing differs. It claims only what was checked. */
  get agreement(): string {
    const count = this.#planned.reduce((sum, review) => sum + this.#latest(review).awaited, 0);
    const rows = count === 1 ? "was drawn for a row that still waits" : "were drawn for rows that still wait";
    const awaited = count === 0 ? "" : ` ${counted(count, "number")} ${rows}.`;
    const isOdd = (review: Review) =>
      !this.#latest(review).harmless.isEmpty || this.#checked?.get(review.prefix)?.repairs.isEmpty === false;
    const agree = `agree with Folio${this.#planned.some(isOdd) ? ", apart from the warnings" : ""}.${awaited}`;
    if (this.#unchecked === undefined) return `All lists ${agree}`;
    return `The listed numbers ${agree} Because of --except, ${describeUnchecked(this.#unchecked)}.`;
  }

  /** The user must see the preview before the question, whatever the format. */
  beforeQuestion(): void {
    warn(this.#lines.splice(0));
  }

  /** @param checked the sequences that were repaired, as they are now */
  result(checked: readonly Review[]): void {
    this.#checked = new Map(checked.map((review) => [review.prefix, review]));
    const made = this.#planned.flatMap((review) => this.#made(review) ?? []);
    const [imported, voided, redated] = REPAIR_KINDS.map((kind) => made.reduce((sum, one) => sum + one[kind], 0));
    this.#print([
      `Imported: ${imported}. Voided: ${voided}. Redated: ${redated}.`,
      ...checked.filter((review) => !isQuiet(review)).flatMap(reviewLines),
    ]);
  }

  end({ hasEnded = false, verdict }: { readonly hasEnded?: boolean; readonly verdict?: string }): void {
    if (verdict !== undefined) this.note(verdict);
    if (this.output === "table") return;
    const sequences = this.#planned.map((review) => this.#toJson(review));
    const { counters = [], more = false } = this.#pending ?? {};
    const written = this.#checked !== undefined;
    const body = { agrees: sequences.every((one) => one.agrees), written, skipping_ended: hasEnded, sequences };
    const resumptions = { to_resume: this.#toResume, resumed: this.#resumed };
    writeListing(
      this.output,
      {
        ...body,
        unchecked: this.unchecked,
        pending_counters: counters,
        more_pending: more,
        notes: this.#notes,
        ...resumptions,
      },
      SEQUENCES,
    );
    if (this.output === "csv") warn(this.#lines);
  }

  #print(lines: readonly string[]): void {
    for (const line of lines.map(formatCell)) {
      if (this.output === "table") writeLine(line);
      else this.#lines.push(line);
    }
  }

  /** The repairs that the second comparison no longer finds necessary; undefined if there was none. */
  #made({ prefix, repairs }: Review): Record<RepairKind, number> | undefined {
    const after = this.#checked?.get(prefix);
    if (after?.sequence === undefined) return undefined;
    const count = (kind: RepairKind) => Math.max(0, repairs.counts[kind] - after.repairs.counts[kind]);
    return { import: count("import"), void: count("void"), redate: count("redate") };
  }

  #latest(planned: Review): Review {
    return this.#checked?.get(planned.prefix) ?? planned;
  }

  #toJson(planned: Review) {
    const { prefix, rows, closedRows, repairs } = planned;
    const now = this.#latest(planned);
    const { differences } = now;
    const made = this.#made(planned);
    return {
      prefix,
      rows,
      rows_in_closed_periods: closedRows,
      drawn_for_waiting_rows: now.awaited,
      to_import: repairs.counts.import,
      to_void: repairs.counts.void,
      to_redate: repairs.counts.redate,
      imported: made?.import ?? 0,
      voided: made?.void ?? 0,
      redated: made?.redate ?? 0,
      examples: REPAIR_KINDS.flatMap((kind) => repairs.examples(kind).map((one) => repairJson(kind, one))),
      differences: differences.count,
      findings: differences.kinds.flatMap(({ examples }) => examples.map(findingJson)),
      unlisted: differences.absentSeries.map(({ period, scopeKey, count }) => ({ period, scope_key: scopeKey, count })),
      problems: differences.problems,
      warnings: [...new Set([...planned.warnings, ...now.warnings])],
      agrees: differences.isEmpty && (this.#checked === undefined ? now.repairs.isEmpty : agrees(now)),
      harmless_findings: now.harmless.kinds.flatMap(({ examples }) => examples.map(findingJson)),
    };
  }
}

function repairJson(kind: RepairKind, { row: [fullNumber, date, documentRef, isVoid, line], oldDate }: Repair): object {
  const row = { full_number: fullNumber, document_date: date || null, document_ref: documentRef };
  return { kind, ...row, status: isVoid ? "void" : "valid", old_document_date: oldDate ?? null, line };
}

function isQuiet({ repairs, differences, harmless, warnings }: Review): boolean {
  return repairs.isEmpty && differences.isEmpty && harmless.isEmpty && warnings.length === 0;
}

/** One line for each way to resume, since there may be thousands of tenants. */
function resumptionLines(resumptions: readonly Resumption[]): readonly string[] {
  const byOutcome = new Map<string, string[]>();
  for (const { prefix, complete, gap } of resumptions) {
    const skip =
      gap === 0
        ? "no known counter has anything to skip"
        : `each counter skips up to ${counted(gap, "number")} at its next draw`;
    const outcome = complete
      ? "each counter continues right after its last listed number, because of --complete"
      : skip;
    const prefixes = byOutcome.get(outcome) ?? [];
    prefixes.push(prefix);
    byOutcome.set(outcome, prefixes);
  }
  return Array.from(byOutcome, ([outcome, prefixes]) => {
    const rest = prefixes.length > RESUMED_SHOWN_MAX ? ` and ${prefixes.length - RESUMED_SHOWN_MAX} more` : "";
    return `  ${prefixes.slice(0, RESUMED_SHOWN_MAX).join(", ")}${rest}: ${outcome}`;
  });
}

/** "resume 3 sequences, 1 of them as complete"; "" if there are none. */
export function describeResumptions(resumptions: readonly Resumption[]): string {
  if (resumptions.length === 0) return "";
  const complete = resumptions.filter((one) => one.complete).length;
  const share = complete === resumptions.length ? "" : `, ${complete} of them`;
  return `resume ${counted(resumptions.length, "sequence")}${complete === 0 ? "" : `${share} as complete`}`;
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

export function describeUnchecked(count: number): string {
  return `${counted(count, "number")} ${count === 1 ? "wasn't" : "weren't"} checked`;
}

function reviewLines({
  prefix,
  rows,
  closedRows,
  repairs,
  differences,
  harmless,
  warnings,
}: Review): readonly string[] {
  const kinds = REPAIR_KINDS.filter((kind) => repairs.counts[kind] > 0);
  const phrases = kinds.map((kind) => `${repairs.counts[kind]} to ${kind}`);
  if (differences.count > 0) phrases.push(`${counted(differences.count, "difference")} that no import repairs`);
  if (differences.problems.length > 0) phrases.push(counted(differences.problems.length, "problem"));
  if (harmless.count > 0) phrases.push(counted(harmless.count, "warning"));
  const closed =
    closedRows === 0 ? "" : ` (${closedRows} are in periods that are closed for good, and weren't compared)`;
  const lines = [
    ...kinds.flatMap((kind) => repairLines(kind, repairs.examples(kind), repairs.counts[kind])),
    ...differenceLines(differences),
    ...differenceLines(harmless, "Warning: "),
    ...differences.problems.map((problem) => `Problem: ${problem}`),
    ...new Set(warnings),
  ];
  const heading = `${prefix}: ${counted(rows, "row")}${closed}: ${phrases.join(", ") || "no differences"}`;
  return [heading, ...lines.map((line) => `  ${line}`)];
}

function differenceLines({ kinds, absentSeries }: Differences, label = ""): readonly string[] {
  return kinds.flatMap(({ kind, count, examples }) => {
    const series = absentSeries.filter(({ period, scopeKey }) => period + scopeKey !== "");
    const where = kind === "absent" ? abridge(series.map((one) => `${one.count} of ${seriesName(one, " ")}`)) : "";
    const shown = examples.slice(0, SHOWN_MAX);
    const rest = count - shown.reduce((sum, one) => sum + one.count, 0);
    return [
      `${label}${count} ${kind === "absent" ? "in use, but in no list" : FINDING_TEXTS[kind]}${where && ` (${where})`}:`,
      ...shown.map((finding) => `  ${describeDifference(finding)}`),
      ...(rest > 0 ? [`  … and ${rest} more`] : []),
    ];
  });
}

function repairLines(kind: RepairKind, examples: readonly Repair[], count: number): readonly string[] {
  const lines = examples.map(({ row: [fullNumber, date, documentRef, isVoid, line], oldDate }) => {
    const details = [
      oldDate === undefined ? date || "no date" : `${oldDate} becomes ${date}`,
      documentRef === "" ? "no document" : `document ${documentRef}`,
      ...(kind === "import" && isVoid ? ["as void"] : []),
    ];
    return `${kind} ${fullNumber}: ${details.join(", ")} (${line})`;
  });
  if (count > lines.length) lines.splice(lines.length / 2, 0, `… ${count - lines.length} more to ${kind} …`);
  return lines;
}

function describeDifference(finding: Finding): string {
  const { kind, firstFullNumber: first, lastFullNumber: last, lines, listedDocuments, documentRef, time } = finding;
  const details = [
    ["document", "twice", "ended"].includes(kind) &&
      listedDocuments.length > 0 &&
      `${abridge(listedDocuments)} in the list`,
    documentRef !== "" && (kind === "absent" ? `document ${documentRef}` : `${documentRef} in Folio`),
    kind === "absent" && `issued ${time}`,
    finding.reason || describeDates(finding),
  ].filter(Boolean);
  const place = lines.length === 0 ? "" : ` (${abridge(lines)})`;
  return `${first === last ? first : `${first} to ${last}`}${details.length === 0 ? "" : ": "}${details.join(", ")}${place}`;
}

/** The risks of ending the pause, which `folio end-skipping` names too. */
function repeatWarnings({ counters, more }: Pending, reviews: readonly Review[]): readonly string[] {
  const names = counters.map(({ prefix, period, scope_key: key }) => [prefix, period, key].filter(Boolean).join(" "));
  const hasImports = reviews.some(({ repairs }) => repairs.counts.import > 0);
  return [
    ...(names.length === 0 && !more
      ? []
      : [
          `Warning: these counters haven't skipped yet. Once the pause ends, they repeat any lost number that ${hasImports ? "isn't imported now" : "the lists lack"}:`,
          ...names.map((name) => `  ${name}`),
          ...(more ? ["  (there may be more: the search reached its limit)"] : []),
        ]),
    "Warning: Folio can't know the sequences, tenants, sites and periods that existed only in the lost data, so make sure that every application's list is here. If a change of a format, reset rule, scope or range was lost, redo it before its sequence resumes.",
  ];
}

/** "import 100 numbers and void 2"; "" if there are no repairs. */
export function describeRepairs(reviews: readonly Review[]): string {
  const totals = REPAIR_KINDS.map((kind) => ({
    kind,
    count: reviews.reduce((sum, { repairs }) => sum + repairs.counts[kind], 0),
  })).filter(({ count }) => count > 0);
  const phrases = totals.map(({ kind, count }, index) => `${kind} ${index === 0 ? counted(count, "number") : count}`);
  return new Intl.ListFormat("en-GB").format(phrases);
}

/** The error for lists that differ: which sequences do, and what can be done. */
export function whyUnfinished(
  reviews: readonly Review[],
  { isPaused, resumesAlone = false }: { readonly isPaused: boolean; readonly resumesAlone?: boolean },
): string {
  const differing = reviews.filter(({ differences }) => !differences.isEmpty);
  const unfinished = differing.length > 0 ? differing : reviews.filter((review) => !agrees(review));
  const namesOf = (hasResumed: boolean) =>
    unfinished.filter((one) => one.hasResumed === hasResumed).map((one) => one.prefix);
  const [paused, resumed, unlisted] = [namesOf(false), namesOf(true), withoutList(reviews)];
  const those = paused.length === 1 ? "that sequence stays" : "those sequences stay";
  const staying = resumesAlone && unlisted.length === 0 ? those : "all paused sequences stay";
  const places = [
    paused.length > 0 && `${abridge(paused)}${isPaused ? `, so ${staying} paused` : ""}`,
    resumed.length > 0 && `${abridge(resumed)}, which had resumed already`,
  ];
  const has = (kind: Finding["kind"]) =>
    differing.some(({ differences }) => differences.kinds.some((one) => one.kind === kind));
  const mayRepeat =
    (["unknown", "twice", "document"] as const).some(has) ||
    reviews.some(({ differences }) => differences.problems.length > 0);
  return [
    `the lists differ from Folio in ${places.filter(Boolean).join(", and in ")}.`,
    isPaused &&
      resumesAlone &&
      unlisted.length > 0 &&
      `No list has a row of ${abridge(unlisted)}, and a missing list may have lost numbers of other sequences too.`,
    has("absent") &&
      "A number that is in no list is harmless if it was drawn but never saved, or is older than your lists. But if a whole sequence, tenant, site or year is missing, so are its lost numbers: add its list, or pass --except if it has none.",
    has("ended") &&
      "If a listed number is only reserved in Folio, confirm it with folio confirm. If it is released, void it, so that no other document gets it.",
    mayRepeat &&
      "A row that couldn't be imported, or names another document than Folio, can mean that two documents get one number. Correct the row, or redo the lost change of its sequence, format or range.",
    isPaused &&
      "Correct what differs, and run this again. If you have checked that every difference is harmless, override this with folio end-skipping --reason TEXT",
  ]
    .filter(Boolean)
    .join(" ");
}
