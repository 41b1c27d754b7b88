import { shellWord } from "../../../lib/shell-word.js";
import { daysFromCivil, parseCivilDate } from "../../../sequence/definition/civil-date.js";
import {
  type Definition,
  EMPTY_SCOPE,
  farDateRefusal,
  type ScopeValues,
  scopeKeyOf,
  staysInPeriod,
  validityRefusal,
} from "../../../sequence/public/definitions.js";
import type { Api } from "../../api-calls/calls.js";
import { type Closing, closingOf } from "../../api-calls/closings.js";
import { FORBIDDEN, unless } from "../../api-calls/errors.js";
import type { Body } from "../../api-calls/responses.js";
import { readToday } from "../../api-calls/today.js";
import { isStoredId } from "../id-spellings.js";
import type { ListedSequence } from "../read-files.js";
import { abridge } from "../spreadsheet/rows.js";
import { AN_EXPLANATION, type Finding } from "./findings.js";
import { findConfirmed } from "./issued-numbers.js";
import type { Reconciliation } from "./reconcile.js";

/** Each section of the advice shows at most this many numbers. */
const SHOWN_MAX = 10;

const KEEP = `Keep the number, and record the right date in ${AN_EXPLANATION}`;
/**
 * The advice for an imported number. Its document was sent long ago, so giving it a new number would falsify the
 * history.
 */
const KEEP_IMPORTED = `it was imported, and its date is outside its period. ${KEEP}`;

/**
 * Builds the advice for numbers whose date differs between the list and Folio: correct the date, or void the number and
 * draw another if the date is in a different period. Importing the list would correct all dates at once, but would also
 * add the numbers that Folio never issued, so that is only suggested if there are none.
 */
export async function dateAdvice(
  client: Api,
  { formats }: ListedSequence,
  findings: readonly Finding[],
  { isImportable, hasAmbiguousDates }: Reconciliation,
  { isPeriodOnly }: { readonly isPeriodOnly: boolean },
): Promise<readonly string[]> {
  const wrong = wrongDates(findings);
  if (wrong.length === 0) return [];
  if (hasAmbiguousDates) return ["The list's dates are ambiguous. Set the date order before you correct any of them."];
  const [{ prefix }] = formats;
  const periods = await unless(FORBIDDEN, client.call("listClosings", { prefix }));
  const { now } = await readToday(client);
  const corrections: string[][] = [];
  const moved: Finding[] = [];
  const blocked: string[][] = [];
  for (const finding of wrong) {
    const {
      firstFullNumber: number,
      listedDates: [date = ""],
    } = finding;
    const isMoved = leavesSeries(formats, finding, date);
    const closing = closingOf(periods?.closings ?? [], [finding.date, date]);
    const obstacle =
      isMoved && finding.issue?.isImported
        ? KEEP_IMPORTED
        : closing
          ? describeClosing(closing)
          : dateProblem(formats[0], date, isMoved, now);
    if (obstacle !== undefined) blocked.push([`  ${number}: ${obstacle}`]);
    else if (isMoved) moved.push(finding);
    else corrections.push([`${command("correct-date", prefix, number, date)} --reason TEXT`]);
  }
  const { redraws, refusals } = await planRedraws(client, formats, moved);
  const isComplete =
    corrections.length === wrong.length && findings.every(({ kind }) => kind === "date" || kind === "absent");
  const confirmed = await findConfirmed(client, prefix, wrong, isPeriodOnly);
  return [
    ...reusedIdWarning(confirmed),
    // The new draws come first. A chronological sequence rejects a draw that is dated before its latest document, and a
    // correction can move that date forward.
    ...section(
      "These numbers are from a different series than their dates in the list. If the dates are right, void each number, and give its document a new one:",
      redraws,
    ),
    ...section("If the dates in the list are right, correct them in Folio:", corrections),
    ...(isImportable && isComplete && confirmed.length === 0
      ? ["To correct them all at once, import the list (`folio import` with --write)."]
      : []),
    ...section("These dates can't be corrected in Folio now:", [...blocked, ...refusals]),
  ];
}

/**
 * The findings about a date, without the numbers that the list has for another document than Folio, or for several.
 * Two documents have their own dates, and a correction would give one of them the other's.
 */
function wrongDates(findings: readonly Finding[]): readonly Finding[] {
  const shared = findings.filter(({ kind, respelling }) => kind === "twice" || (kind === "document" && !respelling));
  const numbers = new Set(shared.map(({ firstFullNumber }) => firstFullNumber));
  return findings.filter(({ kind, firstFullNumber }) => kind === "date" && !numbers.has(firstFullNumber));
}

/**
 * Warns about confirmed numbers with a different date. A confirmed document's date rarely changes. More likely, the
 * application gave a new document an old id, and so Folio returned the old document's number.
 */
function reusedIdWarning(confirmed: readonly Finding[]): readonly string[] {
  if (confirmed.length === 0) return [];
  const numbers = abridge(confirmed.map(({ firstFullNumber }) => firstFullNumber));
  return [
    `Warning: ${numbers} ${confirmed.length === 1 ? "was" : "were"} confirmed with another date. Your application may have reused an id, for example after a restore, so that two documents share a number. If so, don't correct or void that number: draw for the newer document with a new id.`,
  ];
}

/**
 * Plans the commands that void each number and draw its replacement, in date order, as a chronological sequence
 * requires. Each draw is previewed first, so that the user doesn't void a number that can't be replaced.
 */
async function planRedraws(client: Api, formats: ListedSequence["formats"], moved: readonly Finding[]) {
  const [definition] = formats;
  const dateOf = ({ listedDates: [date = ""] }: Finding) => date;
  const redraws: string[][] = [];
  const refusals: string[][] = [];
  const previews = new Map<string, Preview>();
  const planned = new Map<string, number>();
  for (const finding of moved.toSorted((a, b) => dateOf(a).localeCompare(dateOf(b)))) {
    const [date, scope] = [dateOf(finding), finding.issue?.scope ?? EMPTY_SCOPE];
    const key = JSON.stringify([date, scope]);
    const preview = previews.get(key) ?? (await previewDraws(client, definition, date, scope));
    previews.set(key, preview);
    const series = `${preview.period}/${scopeKeyOf(definition.scope, scope)}`;
    const wanted = (planned.get(series) ?? 0) + 1;
    const isShort = preview.count < Math.min(wanted, SHOWN_MAX);
    const refusal = preview.refusal ?? (isShort ? `too few numbers are left for ${date}` : undefined);
    if (refusal === undefined) {
      planned.set(series, wanted);
      redraws.push(redrawCommands(definition.prefix, finding, date, scope));
    } else {
      refusals.push([`  ${finding.firstFullNumber}: ${refusal}. ${KEEP}`]);
    }
  }
  return { redraws, refusals };
}

type Preview = Pick<Body<"previewNumbers">, "period" | "count" | "refusal">;

function previewDraws(client: Api, definition: Definition, date: string, scope: ScopeValues): Promise<Preview> {
  const { prefix } = definition;
  const [site, partition, type] = [scope.site, scope.partition, scope.documentType].map((value) => value || undefined);
  const request = { prefix, count: SHOWN_MAX, document_date: date, site, partition, document_type: type };
  return client.call("previewNumbers", request).catch((error: Error) => {
    const refusal = `couldn't check whether a number can be drawn for ${date}: ${error.message}`;
    return { period: "", count: SHOWN_MAX, refusal };
  });
}

function describeClosing({ first_day, last_day, mode }: Closing): string {
  const remedy =
    mode === "hard"
      ? `permanently, so record the right date in ${AN_EXPLANATION}`
      : "until you run `folio periods open`";
  return `${first_day} to ${last_day} is closed ${remedy}`;
}

/**
 * Why the sequence would reject the date; undefined if it wouldn't. Without this check, a mistyped year in the list
 * would lead the user to void a number whose replacement then can't be drawn.
 */
function dateProblem(definition: Definition, text: string, isDrawn: boolean, now: number): string | undefined {
  const date = parseCivilDate(text);
  if (date === undefined) return undefined;
  // A sequence limits how far a date may be from today. It checks that for every new draw (`isDrawn`), but for a
  // correction only if the corrected date is in the future.
  const isLimited = isDrawn || Date.parse(text) > now;
  const far = isLimited ? farDateRefusal(definition, text, daysFromCivil(date), now) : undefined;
  return (far ?? validityRefusal(definition, date))?.detail;
}

/** Whether the list's date is in another period than the number, so that the document needs a new number. */
function leavesSeries(formats: ListedSequence["formats"], { issue, date }: Finding, listedDate: string): boolean {
  const [from, to] = [date, listedDate].map(parseCivilDate);
  if (issue === undefined || from === undefined || to === undefined) return false;
  return staysInPeriod(formats, issue.period, from, to) === false;
}

/**
 * The commands that void a number and draw its replacement. If the number has no stored id, or was part of a batch,
 * only the command that voids it is returned.
 */
function redrawCommands(
  prefix: string,
  { firstFullNumber, issue }: Finding,
  date: string,
  scope: ScopeValues,
): string[] {
  const voiding = `${command("void", prefix, firstFullNumber)} --reason TEXT`;
  if (issue === undefined || !isStoredId(issue.documentRef) || issue.count > 1) return [voiding];
  const { site, partition, documentType } = scope;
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
