import { parseDefinition, readCurrentFormat, readFormats } from "../../admin/format-history.js";
import { addIssuedNumbers, findCorrections, isForbidden, usesDocuments } from "../../admin/import/issued-numbers.js";
import { findProblem, planImport } from "../../admin/import/plan.js";
import {
  correctionLines,
  dateAdvice,
  describeDates,
  documentNotes,
  previewLines,
  skippedLines,
  sourceLines,
} from "../../admin/import/preview.js";
import {
  hasDocumentIds,
  type JoinedList,
  type ListedSequence,
  type ReadOptions,
  readListFiles,
} from "../../admin/import/read-files.js";
import { FINDING_TEXTS, type Finding, Reconciliation } from "../../admin/import/reconcile.js";
import { type Counts, sendCorrections, sendRuns, sendVoids } from "../../admin/import/send.js";
import { localDayReader } from "../../admin/number-lists/date-column.js";
import type { Answer, Question } from "../../admin/number-lists/question.js";
import type { Definition } from "../../admin/responses.js";
import { abridge } from "../../admin/spreadsheet/rows.js";
import { numberRenderer } from "../../sequence/format/render.js";
import type { Connection } from "../api/connection.js";

// Folio's rules for formatting numbers and reading lists. This is a separate bundle, loaded when a dialog needs it.

export type { Answer, Question };

/** A browser keeps several copies of a list in memory. */
const LIST_BYTES_MAX = 64 * 1024 ** 2;

interface Scope {
  /** The response of GET /config. */
  readonly config: Definition;
  readonly site?: string;
  readonly partition?: string;
  readonly document_type?: string;
}

/** Returns a function that formats a counter as the sequence would today. */
export function numberWriter({
  config,
  site = "",
  partition = "",
  document_type: documentType = "",
}: Scope): (counter: number) => string {
  const now = new Date();
  const today = { year: now.getFullYear(), month: now.getMonth() + 1, day: now.getDate() };
  return numberRenderer(parseDefinition(config.prefix, config), today, { site, partition, documentType });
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

export interface PreparedImport {
  /** The preview, as the command line shows it. */
  readonly lines: readonly string[];
  readonly write: (reason: string) => Promise<Counts & { readonly corrected: number }>;
}

/** @throws Error that names the file if its list can't be imported; it has a `question` if the list is ambiguous */
export async function prepareImport(request: ListRequest): Promise<PreparedImport> {
  const { connection, prefix, options } = request;
  const { reader } = connection;
  const { formats, timeZone } = await readCurrentFormat(reader, prefix);
  const [definition] = formats;
  const hasDocuments = definition.documentRequired || (await usesDocuments(reader, prefix));
  const sequence = { formats: [definition], timeZone, usesDocuments: hasDocuments } as const;
  const list = await readFiles(request, sequence);
  const plan = planImport(definition, list, { hasDocumentIds: hasDocumentIds(list, options) });
  const problem = findProblem(plan);
  if (problem !== undefined) throw new Error(problem);
  const { runs, voids, misfits } = plan;
  const post = (path: string, reason: string) => (fields: object) =>
    connection.post(`api/v1/${path}`, { body: { ...fields, reason } });
  const name = encodeURIComponent(prefix);
  // The dry run rejects a list that would fail halfway before anything is written. It needs an operator's key.
  const dryRun = async () => {
    const { repeated, missing } = await sendRuns(runs, true, post(`import/${name}`, "dry run"));
    return { missing, corrections: repeated === 0 ? [] : await findCorrections(reader, sequence, list, plan) };
  };
  const expected = await dryRun().catch((error: unknown) => (isForbidden(error) ? undefined : Promise.reject(error)));
  return {
    lines: [
      ...previewLines(plan, list, localDayReader(timeZone)(Date.now())),
      ...(misfits.length === 0 ? [] : [`rows ignored because they don't match the format: ${misfits.length}`]),
      ...(voids.length === 0 ? [] : [`to be voided: ${abridge(voids)}`]),
      ...correctionLines(expected?.corrections ?? []),
      ...skippedLines(plan, definition, expected?.missing),
    ],
    write: async (reason) => {
      if (runs.length === 0) throw new Error(`The list has no numbers from ${prefix}.`);
      const { corrections } = await dryRun();
      const counts = await sendRuns(runs, false, post(`import/${name}`, reason));
      await sendVoids(voids, (fields) => post("void", reason)({ ...fields, prefix }));
      const rejected = await sendCorrections(corrections, post(`dates/${name}`, reason));
      if (rejected !== undefined) throw new Error(rejected);
      return { ...counts, corrected: corrections.length };
    },
  };
}

export interface Comparison {
  /** How the list was read. */
  readonly lines: readonly string[];
  /** What to do about the findings. */
  readonly advice: readonly string[];
  readonly listed: number;
  readonly issued: number;
  readonly findings: readonly (Finding & { readonly what: string; readonly lineNumbers: string })[];
}

/** Compares a list with the sequence's issued numbers. @throws Error as prepareImport does */
export async function compare(request: ListRequest): Promise<Comparison> {
  const { reader } = request.connection;
  const sequence = { ...(await readFormats(reader, request.prefix)), isComparison: true };
  const list = await readFiles(request, sequence);
  const reconciliation = new Reconciliation(sequence.formats, list, {
    hasDocumentIds: hasDocumentIds(list, request.options),
  });
  await addIssuedNumbers(reader, sequence, reconciliation);
  const findings = reconciliation.findings().map((finding) => {
    const what = [FINDING_TEXTS[finding.kind], describeDates(finding)].filter((text) => text !== "").join(": ");
    return { ...finding, what, lineNumbers: abridge(finding.lines) };
  });
  const { numbersListed: listed, numbersIssued: issued } = reconciliation;
  return {
    lines: [...sourceLines(list), ...documentNotes(reconciliation, list)],
    advice: dateAdvice(request.prefix, findings, reconciliation),
    listed,
    issued,
    findings,
  };
}

async function readFiles({ files, options }: ListRequest, sequence: ListedSequence): Promise<JoinedList> {
  if (files.reduce((sum, { size }) => sum + size, 0) > LIST_BYTES_MAX) {
    throw new Error("The list is larger than 64 MiB. Use the command line instead.");
  }
  const read = await Promise.all(
    files.map(async (file) => ({ name: file.name, bytes: Buffer.from(await file.arrayBuffer()) })),
  );
  return readListFiles(read, sequence, options);
}
