import { type Days, type Definition, daysOfPeriod } from "../../../sequence/public/definitions.js";
import type { Api } from "../../api-calls/calls.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { findLostRange } from "../after-restore.js";
import type { Respelling } from "../id-spellings.js";
import { documentNotes, nearMissLines, secondNumberAdvice } from "../importing/preview.js";
import { findNearMisses, type NearMiss, type NearMisses } from "../near-misses.js";
import {
  documentColumns,
  hasDocumentIds,
  type JoinedList,
  type ListedSequence,
  lackingReasons,
  type ReadOptions,
  withDocumentColumns,
} from "../read-files.js";
import { withLeftOut } from "../tally.js";
import { readUnfinished, unfinishedLines } from "../unfinished.js";
import { describeOmissions, UNCOUNTED } from "./coverage.js";
import { dateAdvice } from "./date-advice.js";
import { FINDING_TEXTS, type Finding } from "./findings.js";
import { issuedNumbers } from "./issued-numbers.js";
import { checkPeriod, whyWrongPeriod } from "./period-check.js";
import { type MonthExport, periodNumbers, whyWholeTrail } from "./period-numbers.js";
import { type PreparedList, prepareList } from "./prepare-list.js";
import { type Reconciliation, reconcile } from "./reconcile.js";

/** The field names match the command-line options. */
export interface CompareOptions extends ReadOptions {
  readonly asOf?: string;
  readonly period?: string;
  readonly skipOthers?: true;
  readonly partial?: true;
  /** Set by --period-only: the period is read with this function, and the numbers outside it aren't counted. */
  readonly exportMonth?: MonthExport | undefined;
  /** The list is one tenant's part of a longer one, so the caller judges whether the period fits. */
  readonly isPartOfList?: boolean;
}

/** A period's list is complete unless the user says otherwise, so that a forgotten site or tenant is a difference. */
export function withCompleteness<Options extends CompareOptions>(options: Options): Options {
  return options.period === undefined || options.partial ? options : { ...options, complete: true };
}

/**
 * Compares a list with a sequence, and builds the texts that the command line and the console show. @throws ListError
 */
export async function compareList(client: Api, sequence: ListedSequence, list: JoinedList, options: CompareOptions) {
  const { formats } = sequence;
  const { period, asOf, skipOthers } = options;
  const named = period === undefined ? undefined : { name: period, days: parsePeriod(formats[0], period) };
  const settings = {
    days: named?.days,
    isComplete: options.complete === true,
    skipsOthers: skipOthers === true,
    hasDocumentIds: hasDocumentIds(list, options),
    lacking: lackingReasons(list, options),
  };
  let prepared = prepareList(formats, list, settings);
  const lostRange = await findLostRange(client, formats[0].prefix, prepared.index.tally);
  const isChecked = prepared.index.tally.countOf("rows", "other_format") > 0 && options.nearMissCheck !== false;
  const nearMisses: NearMisses = isChecked ? await findNearMisses(client, formats, list) : new Map();
  const informed = { ...settings, nearMisses, mayLackRange: lostRange !== undefined };
  if (informed.mayLackRange || nearMisses.size > 0) prepared = prepareList(formats, list, informed);
  const reading = await chooseReading(client, sequence, settings.days, options.exportMonth);
  const reconciliation = await reading.reconcile(prepared, asOf);
  let { findings } = reconciliation;
  if (asOf !== undefined && findings.some(({ kind }) => kind === "unknown")) {
    const current = await reading.reconcile(prepareList(formats, list, informed));
    findings = markIssuedLater(findings, current.findings);
  }
  const { numbersListed, numbersIssued, omissions, tally } = reconciliation;
  const leftOut = [describeOmissions(omissions), reading.isPeriodOnly ? UNCOUNTED : "", ...tally.describe()].filter(
    (phrase) => phrase !== "",
  );
  // Imports that stopped halfway. One is `skipped` once a draw has passed its last number, and then needs no warning.
  const ends = await readUnfinished(client, { prefix: formats[0].prefix, period });
  const counts = `${numbersListed} ${numbersListed === 1 ? "number" : "numbers"} in the list, ${numbersIssued} issued`;
  // Every row was left out, although some are this sequence's. "No differences" would say that they were checked.
  const [misspelt] = numbersListed === 0 ? nearMisses.values() : [];
  const periods = named === undefined ? [] : [await checkPeriod(client, formats[0], named, reconciliation)];
  const cause = misspelt ? misspelling(misspelt) : options.isPartOfList ? undefined : whyWrongPeriod(periods);
  const outcome = findings.length === 0 && cause ? `nothing was compared, because ${cause}` : summarize(findings);
  return {
    reconciliation,
    /** Whether the list passes: nothing differs, its numbers weren't all misspelt, and the period can be its own. */
    agrees: findings.length === 0 && cause === undefined,
    /** The period that the user named, if any. */
    periods,
    findings,
    nearMisses,
    verdict: withLeftOut(`${counts}: ${outcome}.`, "Not compared", leftOut),
    isPartial: leftOut.length > 0,
    advice: await dateAdvice(client, sequence, findings, reconciliation, reading),
    /** Remarks on how the list was read. */
    notes: documentNotes(reconciliation, list),
    warnings: [
      ...reading.warnings,
      ...(lostRange === undefined ? [] : [`Warning: ${lostRange}.`]),
      ...nearMissLines(nearMisses),
      ...respellingLines(reconciliation),
      ...guessedColumnLines(reconciliation, list),
      ...secondNumberAdvice(findings, reconciliation),
      ...unfinishedLines(ends.filter(({ skipped }) => !skipped)),
    ],
  };
}

interface Reading {
  readonly isPeriodOnly: boolean;
  readonly warnings: readonly string[];
  reconcile(list: PreparedList, asOf?: string): Promise<Reconciliation>;
}

/** Chooses between the period's records and the whole audit trail. Both give the same findings. */
async function chooseReading(
  client: Api,
  sequence: ListedSequence,
  days: Days | undefined,
  exportMonth: MonthExport | undefined,
): Promise<Reading> {
  const wholeTrail: Reading = {
    isPeriodOnly: false,
    warnings: [],
    reconcile: (list, asOf) => reconcile(list, issuedNumbers(client, sequence, asOf)),
  };
  if (days === undefined || exportMonth === undefined) return wholeTrail;
  const cause = await whyWholeTrail(client, sequence, days);
  if (cause !== undefined)
    return { ...wholeTrail, warnings: [`All periods were read despite --period-only, because ${cause}.`] };
  return {
    isPeriodOnly: true,
    warnings: [],
    async reconcile(list, asOf) {
      const request = { days, asOf, exportMonth, listed: list.index.texts };
      const result = await reconcile(list, () => periodNumbers(client, sequence, request));
      // Only a few numbers from outside the period were read, so their counts would be too low.
      return { ...result, omissions: result.omissions.filter(({ reason }) => reason === "other_scope") };
    },
  };
}

/** Marks the numbers that were unknown at the time of --as-of, but aren't now. */
function markIssuedLater(findings: readonly Finding[], current: readonly Finding[]): readonly Finding[] {
  const neverIssued = new Set(current.filter(({ kind }) => kind === "unknown").map((one) => one.firstFullNumber));
  return findings.map((finding) =>
    finding.kind === "unknown" && !neverIssued.has(finding.firstFullNumber)
      ? { ...finding, isIssuedLater: true, reason: "issued later than --as-of" }
      : finding,
  );
}

/** A column with the id of each row's predecessor looks exactly like one whose ids were shifted by a row. */
function guessedColumnLines({ hasOnlyMisplacedIds, recognised }: Reconciliation, list: JoinedList): readonly string[] {
  if (!hasOnlyMisplacedIds) return [];
  const names = documentColumns(withDocumentColumns(list, recognised)).join(", ");
  return [
    `Column ${names} has Folio's document ids, but all in other numbers' rows. If it refers to other documents, such as the previous invoice, pass --no-documents, or choose another with --document-column.`,
  ];
}

/**
 * The findings to show in a table. UUIDs that are only spelt differently are omitted, because one warning covers them
 * all.
 */
export function tabulated(findings: readonly Finding[]): readonly Finding[] {
  return findings.filter(({ respelling }) => respelling !== "uuid");
}

const RESPELLINGS: Readonly<Record<Respelling, string>> = {
  uuid: "with a UUID that is spelt differently",
  rounded: "with a rounded id",
};

export function describeFinding({ kind, respelling, isIssuedLater }: Finding): string {
  if (isIssuedLater) return "issued later";
  return respelling === undefined ? FINDING_TEXTS[kind] : RESPELLINGS[respelling];
}

function misspelling({ text, fullNumber }: NearMiss): string {
  return `the list spells its numbers differently, such as "${text}" for "${fullNumber}". Export the numbers exactly as Folio issued them`;
}

function summarize(findings: readonly Finding[]): string {
  const counts = new Map<string, number>(Object.values(FINDING_TEXTS).map((what) => [what, 0]));
  for (const finding of findings) {
    const what = describeFinding(finding);
    counts.set(what, (counts.get(what) ?? 0) + finding.count);
  }
  const phrases = [...counts].filter(([, count]) => count > 0).map(([what, count]) => `${count} ${what}`);
  return phrases.length === 0 ? "no differences" : phrases.join(", ");
}

function respellingLines({ respelt }: Reconciliation): readonly string[] {
  return respelt.map(({ count, example }) => {
    const { firstFullNumber, listedDocuments, documentRef } = example;
    const subject = `${count} ${count === 1 ? "number" : "numbers"} ${describeFinding(example)}`;
    return `Warning: ${subject}. For example, ${firstFullNumber} has ${listedDocuments[0]} in the list, and ${documentRef} in Folio. A draw that doesn't send the id as Folio has it gets a second number.`;
  });
}

function parsePeriod(definition: Definition, name: string): Days {
  const days = daysOfPeriod(definition, name);
  if (days !== undefined) return days;
  throw new CommandFailure(
    exitCode.usage,
    `--period ${name} is not a valid period; expected a value such as 2026, 2026-Q1 or 2026-02`,
  );
}
