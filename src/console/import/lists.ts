import type { Reader } from "../../admin/audit-reader.js";
import { definitionOf, sequenceForms } from "../../admin/format-history.js";
import { addIssuedNumbers, FOUND, timeZoneOf } from "../../admin/import/issued-numbers.js";
import {
  type JoinedList,
  type ListReadingOptions,
  namesDocuments,
  readListFiles,
} from "../../admin/import/merge-files.js";
import { type ImportPlan, planImport } from "../../admin/import/plan.js";
import { previewLines, skippedLines, sourceLines } from "../../admin/import/preview.js";
import { type Finding, Reconciliation } from "../../admin/import/reconcile.js";
import { type Counts, sendPacks, sendVoids } from "../../admin/import/send-batches.js";
import { shownOf } from "../../admin/spreadsheet/rows.js";
import type { Definition } from "../../sequence/definition/definition.js";
import { numberRenderer } from "../../sequence/format/render.js";
import type { Connection } from "../api/connection.js";

// What only some dialogs need, and the page loads when one of them opens: the rules by which Folio writes numbers and reads lists.

interface Place {
  /** As GET /config tells it. */
  readonly config: { readonly prefix: string };
  readonly site?: string;
  readonly partition?: string;
  readonly document_type?: string;
}

/** How the sequence writes a counter today. */
export function numberWriter({
  config,
  site = "",
  partition = "",
  document_type: documentType = "",
}: Place): (counter: number) => string {
  const now = new Date();
  const today = { year: now.getFullYear(), month: now.getMonth() + 1, day: now.getDate() };
  return numberRenderer(definitionOf(config.prefix, config), today, { site, partition, documentType });
}

/** The files that the user chose, and how to read them. */
export interface ChosenList {
  readonly files: readonly File[];
  readonly options: ListReadingOptions;
  readonly withDocuments: boolean;
}

interface Dropped extends ChosenList {
  readonly connection: Connection;
  readonly prefix: string;
}

export interface OldNumbers {
  /** The preview, as the command line shows it. */
  readonly lines: readonly string[];
  readonly write: (reason: string) => Promise<Counts>;
}

/** @throws Error that names the file, where it has no list that can be read */
export async function oldNumbersIn(dropped: Dropped): Promise<OldNumbers> {
  const { connection, prefix, options, withDocuments } = dropped;
  const [definition] = await sequenceForms(readerOf(connection), prefix);
  if (definition === undefined) throw new Error("a sequence has a definition");
  const list = await listIn(dropped, [definition]);
  const plan = planImport(definition, list, { withDocuments, areDocumentsNamed: namesDocuments(list, options) });
  const documentFault = documentFaultOf(plan);
  if (documentFault !== "") {
    const unlinked = await oldNumbersIn({ ...dropped, withDocuments: false });
    return { ...unlinked, lines: [...unlinked.lines, `documents are left out: ${documentFault}`] };
  }
  const { runs, voids, misfits } = plan;
  const path = `api/v1/import/${encodeURIComponent(prefix)}`;
  return {
    lines: [
      ...previewLines(plan, list, withDocuments),
      ...(misfits.length === 0 ? [] : [`rows that don't fit are left out: ${misfits.length}`]),
      ...(voids.length === 0 ? [] : [`to be voided: ${shownOf(voids)}`]),
      ...skippedLines(plan, definition, undefined),
    ],
    write: async (reason) => {
      if (runs.length === 0) throw new Error(`The list has no numbers of ${prefix}.`);
      const send = (fields: object) => connection.post(path, { body: { ...fields, reason } });
      // A list that would be refused halfway is refused before anything is written.
      await sendPacks(runs, true, send);
      const counts = await sendPacks(runs, false, send);
      await sendVoids(voids, (fields) => connection.post("api/v1/void", { body: { ...fields, prefix, reason } }));
      return counts;
    },
  };
}

/** A browser keeps all of it in memory, several times. */
const LIST_BYTES_MAX = 64 * 1024 ** 2;

function documentFaultOf({ series, scattered }: ImportPlan): string {
  const disputed = series.flatMap((one) => one.disputed)[0];
  if (disputed !== undefined) return `${disputed.fullNumber} stands there for several documents`;
  const [split] = scattered;
  if (split === undefined) return "";
  return `${split.documentRef} has several numbers that do not follow each other`;
}

export interface Comparison {
  /** How the list was read. */
  readonly lines: readonly string[];
  readonly listed: number;
  readonly issued: number;
  readonly findings: readonly (Finding & { readonly what: string; readonly shownLines: string })[];
}

/** Holds a list against what the sequence has handed out. @throws Error that names the file, where it has no list that can be read */
export async function compare(dropped: Dropped): Promise<Comparison> {
  const { connection, prefix } = dropped;
  const reader = readerOf(connection);
  const forms = await sequenceForms(reader, prefix);
  const list = await listIn(dropped, forms);
  const named = namesDocuments(list, dropped.options) ? "always" : undefined;
  const reconciliation = new Reconciliation(forms, list, { documents: dropped.withDocuments ? named : "never" });
  await addIssuedNumbers(reader, prefix, reconciliation);
  const findings = reconciliation.findings().map((finding) => {
    return { ...finding, what: FOUND[finding.kind], shownLines: shownOf(finding.lines) };
  });
  return {
    lines: sourceLines(list),
    listed: reconciliation.numbersListed,
    issued: reconciliation.numbersIssued,
    findings,
  };
}

async function listIn(
  { connection, prefix, files, options }: Dropped,
  forms: readonly Definition[],
): Promise<JoinedList> {
  if (files.reduce((sum, { size }) => sum + size, 0) > LIST_BYTES_MAX) {
    throw new Error("The list has more than 64 MiB: the command line takes larger ones");
  }
  const read = await Promise.all(
    files.map(async (file) => ({ name: file.name, bytes: Buffer.from(await file.arrayBuffer()) })),
  );
  return readListFiles(read, { forms, timeZone: await timeZoneOf(readerOf(connection), prefix) }, options);
}

function readerOf(connection: Connection): Reader {
  return { call: ({ path, query = {} }) => connection.get(`api/v1${path}`, { query }) };
}
