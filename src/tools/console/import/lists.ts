import { type CivilDate, parseCivilDate } from "../../../sequence/definition/civil-date.js";
import { periodOf, scopeKeyOf } from "../../../sequence/public/definitions.js";
import { type CounterReading, numberRenderer, readTypedCounter } from "../../../sequence/public/formats.js";
import { counterLabel, withCounterLabels } from "../../api-calls/counter-labels.js";
import { parseDefinition } from "../../api-calls/format-history.js";
import { waitingForRateLimit } from "../../api-calls/rate-limit.js";
import { FORCED_RESET_WARNING, widthWarning } from "../../api-calls/reset-warnings.js";
import type { Definition } from "../../api-calls/responses.js";
import { resolveSettings } from "../../api-calls/typed-counters.js";
import { findLostRange, voidAdvice } from "../../lists/after-restore.js";
import { restartWarnings } from "../../lists/deleted.js";
import { movedDateNotes, zoneProblem } from "../../lists/importing/moved-dates.js";
import { findProblem, seriesName } from "../../lists/importing/plan.js";
import { planList } from "../../lists/importing/plan-list.js";
import {
  correctionLines,
  correctionWarnings,
  describeDates,
  drawnMeanwhileLines,
  lostIdLines,
  planLines,
  skippedLines,
  sourceLines,
} from "../../lists/importing/preview.js";
import { type Counts, dryRunImport, type Sender } from "../../lists/importing/send.js";
import { nearMissProblem } from "../../lists/near-misses.js";
import type { Answer, Question } from "../../lists/number-lists/question.js";
import {
  type JoinedList,
  type ListedSequence,
  type ReadOptions,
  readListFiles,
  withDocumentColumns,
} from "../../lists/read-files.js";
import { compareList, describeFinding, tabulated, withCompleteness } from "../../lists/reconciling/compare.js";
import type { Finding } from "../../lists/reconciling/findings.js";
import { abridge } from "../../lists/spreadsheet/rows.js";
import { withLeftOut } from "../../lists/tally.js";
import { checkNewSequence, readComparedSequence, readSingleTarget } from "../../lists/target.js";
import { unfinishedLines } from "../../lists/unfinished.js";
import type { Connection } from "../api/connection.js";

// Folio's rules for formatting numbers and reading lists. This is a separate bundle, loaded when a dialog needs it.

export type { Answer, Question };
export {
  checkNewSequence,
  counterLabel,
  FORCED_RESET_WARNING,
  resolveSettings,
  restartWarnings,
  widthWarning,
  withCounterLabels,
};

/** Limits the size of the files, because parsing them keeps several copies in the browser's memory. */
const LIST_BYTES_MAX = 64 * 1024 ** 2;

interface Scope {
  /** The response of GET /config. */
  readonly config: Definition;
  readonly site?: string;
  readonly partition?: string;
  readonly document_type?: string;
}

/** Returns a function that formats a counter as the sequence would on this day. */
export function numberWriter(
  { config, site = "", partition = "", document_type: documentType = "" }: Scope,
  day: string,
): (counter: number) => string {
  const today = parseCivilDate(day) as CivilDate;
  return numberRenderer(parseDefinition(config.prefix, config), today, { site, partition, documentType });
}

/** Reads a typed counter, its text or its full number, for the series that `numberWriter` writes. */
export function counterReader(
  { config, site = "", partition = "", document_type: documentType = "" }: Scope,
  day: string,
): (text: string) => CounterReading {
  const definition = parseDefinition(config.prefix, config);
  const period = periodOf(parseCivilDate(day) as CivilDate, definition);
  const scopeKey = scopeKeyOf(definition.scope, { site, partition, documentType });
  return (text) => {
    const read = readTypedCounter(definition, text, { period, scopeKey });
    if (!("problem" in read) || !read.period) return read;
    return { problem: `${read.problem}. To set that period's counter, use folio reset with --period ${read.period}` };
  };
}

/** The files that the user chose, and how to read them. */
export interface ChosenList {
  readonly files: readonly File[];
  readonly options: ReadOptions;
}

interface ListRequest extends ChosenList {
  readonly connection: Connection;
  readonly prefix: string;
}

/** A list's numbers in one series. */
export interface ListedSeries {
  /** Its period and site; "" if the sequence has one counter. */
  readonly name: string;
  readonly count: number;
  readonly first: string;
  readonly last: string;
  readonly missing: number;
}

export interface PreparedImport {
  readonly series: readonly ListedSeries[];
  /** Warnings, how the list was read, and what else to check. */
  readonly lines: readonly string[];
  /** The sentence about the rows, documents and dates that aren't imported; "" if all are. */
  readonly leftOut: string;
  readonly write: (author: Sender["author"]) => Promise<Counts & { readonly corrected: number }>;
}

/** @throws Error that names the file if its list can't be imported; it has a `question` if the list is ambiguous */
export async function prepareImport(request: ListRequest): Promise<PreparedImport> {
  const { connection, prefix, options } = request;
  const { notes, ...target } = await readSingleTarget(connection, prefix);
  const [definition] = target.formats;
  const list = await readFiles(request, target);
  const plan = await planList(connection, target, list, options);
  // Stop if the list contradicts itself. Also stop if, after a restore, it has numbers above the sequence's maximum:
  // the backup may then lack a granted range, which the user must add again first.
  const problem = findProblem(plan) ?? (await findLostRange(connection, prefix, plan.tally));
  if (problem !== undefined) throw new Error(problem);
  const { runs, voids } = plan;
  const sender = (author: Sender["author"]): Sender => ({
    client: waitingForRateLimit(connection),
    author,
    watch: (call) => call.catch(addAdvice),
  });
  // This spares the dry run the whole audit trail when it checks rows that Folio already has.
  async function* exportMonth(month: string): AsyncGenerator<string> {
    const file = await connection.downloader()("exportRecords", { prefix, document_period: month });
    yield* (await file.text()).split("\n").filter((line) => line !== "");
  }
  const dryRun = () => dryRunImport(target, list, plan, { ...sender({ reason: "dry run" }), exportMonth });
  const expected = await dryRun();
  return {
    series: plan.series.map(({ period, scopeKey, numbers, missing }) => ({
      name: seriesName({ period, scopeKey }),
      count: numbers.length,
      first: numbers[0]?.fullNumber ?? "",
      last: numbers.at(-1)?.fullNumber ?? "",
      missing,
    })),
    lines: [
      ...notes,
      ...movedDateNotes(target, plan),
      ...correctionWarnings(expected.corrections, target.timeZone),
      ...lostIdLines(expected.lostIds),
      ...drawnMeanwhileLines(expected.counts),
      ...unfinishedLines(expected.unfinished.filter(({ skipped }) => !skipped)),
      ...sourceLines(list),
      ...planLines(plan, list, target.today, false),
      ...(voids.length === 0 ? [] : [`to be voided: ${abridge(voids)}`]),
      ...correctionLines(expected.corrections),
      ...skippedLines(plan, definition, expected.counts?.missing),
    ],
    leftOut: withLeftOut("", "Left out", plan.tally.describe()),
    write: async (author) => {
      if (runs.length === 0) throw new Error(`The list has no numbers from ${prefix}.`);
      if (nearMissProblem(plan.nearMisses) !== undefined) {
        throw new Error("Nothing was imported. Correct the near misses first, as the preview explains.");
      }
      if (zoneProblem(target, plan) !== undefined) {
        throw new Error(`Nothing was imported. First choose the time zone in the settings of ${prefix}.`);
      }
      // Repeat the dry run: the user may have signed in since the preview, which can't check everything without a key.
      const { corrections, write } = await dryRun();
      return { ...(await write(sender(author))), corrected: corrections.length };
    },
  };
}

/** Rethrows an import's error, with advice if the list has a number that is released in Folio. */
function addAdvice(error: Error): never {
  const advice = voidAdvice(error);
  throw advice === undefined ? error : new Error(`${error.message}. ${advice}`);
}

export interface Comparison {
  /** How the list was read. */
  readonly lines: readonly string[];
  /** What to do about the findings. */
  readonly advice: readonly string[];
  readonly verdict: string;
  readonly agrees: boolean;
  readonly findings: readonly (Finding & { readonly what: string; readonly lineNumbers: string })[];
}

/** Compares a list with the sequence's issued numbers, or with those of a period. @throws Error as prepareImport does */
export async function compare(request: ListRequest, period?: string): Promise<Comparison> {
  const sequence = await readComparedSequence(request.connection, request.prefix);
  const options = withCompleteness({ ...request.options, ...(period !== undefined && { period }) });
  const list = await readFiles({ ...request, options }, sequence);
  const { reconciliation, findings, verdict, agrees, advice, notes, warnings } = await compareList(
    request.connection,
    sequence,
    list,
    options,
  );
  return {
    lines: [...sourceLines(withDocumentColumns(list, reconciliation.recognised)), ...notes],
    advice: [...advice, ...warnings],
    verdict,
    agrees,
    findings: tabulated(findings).map((finding) => {
      const what = [describeFinding(finding), describeDates(finding)].filter((text) => text !== "").join(": ");
      return { ...finding, what, lineNumbers: abridge(finding.lines) };
    }),
  };
}

async function readFiles({ files, options }: ListRequest, sequence: ListedSequence): Promise<JoinedList> {
  if (files.reduce((sum, { size }) => sum + size, 0) > LIST_BYTES_MAX) {
    throw new Error("The list is larger than 64 MiB. Use the command line instead.");
  }
  const read = await Promise.all(files.map(async (file) => ({ name: file.name, bytes: await bytesOf(file) })));
  return readListFiles(read, sequence, options);
}

/** A browser refuses to read a file that has changed since it was chosen, and its own message doesn't say so. */
async function bytesOf(file: File): Promise<Buffer> {
  try {
    return Buffer.from(await file.arrayBuffer());
  } catch (cause) {
    throw new Error(`${file.name} can't be read, probably because it has changed. Choose it again.`, { cause });
  }
}
