import { shellWord } from "../../lib/shell-word.js";
import { daysFromCivil, parseCivilDate } from "../../sequence/definition/civil-date.js";
import type { Definition } from "../../sequence/definition/definition.js";
import { staysInPeriod } from "../../sequence/definition/period.js";
import { farDateRefusal, validityRefusal } from "../../sequence/draws/select-series.js";
import type { Api } from "../calls.js";
import { FORBIDDEN, unless } from "../errors.js";
import type { Body } from "../responses.js";
import type { ListedSequence } from "./read-files.js";
import type { Finding, Reconciliation } from "./reconcile.js";

/** The most numbers for each kind of advice. */
const SHOWN_MAX = 10;

type Closing = Body<"listClosings">["closings"][number];

/** Says how to give numbers the dates that the list has. An import also adds the list's unknown numbers, so it is only advised without any. */
export async function dateAdvice(
  client: Api,
  { formats }: ListedSequence,
  findings: readonly Finding[],
  { isImportable, hasAmbiguousDates }: Reconciliation,
): Promise<readonly string[]> {
  const wrong = findings.filter(({ kind }) => kind === "date");
  if (wrong.length === 0) return [];
  if (hasAmbiguousDates) return ["The list's dates are ambiguous. Set the date order before you correct any of them."];
  const [{ prefix }] = formats;
  const periods = await unless(FORBIDDEN, client.call("listClosings", { prefix }));
  const corrections: string[][] = [];
  const redraws: string[][] = [];
  const blocked: string[][] = [];
  for (const finding of wrong) {
    const {
      firstFullNumber: number,
      listedDates: [date = ""],
    } = finding;
    const isMoved = leavesSeries(formats, finding, date);
    const closing = closingOf(periods?.closings ?? [], [finding.date, date]);
    const obstacle = closing ? describeClosing(closing) : dateProblem(formats[0], date, isMoved);
    if (obstacle !== undefined) blocked.push([`  ${number}: ${obstacle}`]);
    else if (isMoved) redraws.push(redrawCommands(prefix, finding, date));
    else corrections.push([`${command("correct-date", prefix, number, date)} --reason TEXT`]);
  }
  const isComplete =
    corrections.length === wrong.length && findings.every(({ kind }) => kind === "date" || kind === "absent");
  return [
    ...section("If the dates in the list are right, correct them in Folio:", corrections),
    ...(isImportable && isComplete
      ? ["To correct them all at once, import the list (`folio import` with --write)."]
      : []),
    ...section(
      "These numbers are from a different series than their dates in the list. If the dates are right, void each number, and give its document a new one:",
      redraws,
    ),
    ...section("These dates can't be corrected in Folio now:", blocked),
  ];
}

/** A hard close comes first, because reopening the other period wouldn't help. */
function closingOf(closings: readonly Closing[], dates: readonly string[]): Closing | undefined {
  const covering = closings.filter(({ first_day, last_day }) =>
    dates.some((date) => first_day <= date && date <= last_day),
  );
  return covering.find(({ mode }) => mode === "hard") ?? covering[0];
}

function describeClosing({ first_day, last_day, mode }: Closing): string {
  const remedy =
    mode === "hard"
      ? "permanently, so record the right date with `folio explain`"
      : "until you run `folio periods open`";
  return `${first_day} to ${last_day} is closed ${remedy}`;
}

/** Why the sequence rejects the date. Otherwise a mistyped year would void a number, and then fail to draw another. */
function dateProblem(definition: Definition, text: string, isDrawn: boolean): string | undefined {
  const date = parseCivilDate(text);
  if (date === undefined) return undefined;
  const isLimited = isDrawn || Date.parse(text) > Date.now();
  const far = isLimited ? farDateRefusal(definition, text, daysFromCivil(date), Date.now()) : undefined;
  return (far ?? validityRefusal(definition, date))?.detail;
}

function leavesSeries(formats: ListedSequence["formats"], { issue, date }: Finding, listedDate: string): boolean {
  const [from, to] = [date, listedDate].map(parseCivilDate);
  if (issue === undefined || from === undefined || to === undefined) return false;
  return staysInPeriod(formats, issue.period, from, to) === false;
}

/** Only a document with a single number can draw again on its own. */
function redrawCommands(prefix: string, { firstFullNumber, issue }: Finding, date: string): string[] {
  const voiding = `${command("void", prefix, firstFullNumber)} --reason TEXT`;
  if (issue === undefined || issue.documentRef === "" || issue.count > 1) return [voiding];
  const { site = "", partition = "", documentType = "" } = issue.scope ?? {};
  const options = {
    "document-ref": issue.documentRef,
    "document-date": date,
    site,
    partition,
    "document-type": documentType,
  };
  const words = Object.entries(options).flatMap(([name, value]) => (value === "" ? [] : [`--${name}`, value]));
  return [voiding, command("next", prefix, ...words)];
}

function command(...words: readonly string[]): string {
  return `  folio ${words.map(shellWord).join(" ")}`;
}

function section(heading: string, items: readonly (readonly string[])[]): readonly string[] {
  if (items.length === 0) return [];
  const more = items.length > SHOWN_MAX ? [`  … and ${items.length - SHOWN_MAX} more`] : [];
  return [heading, ...items.slice(0, SHOWN_MAX).flat(), ...more];
}
