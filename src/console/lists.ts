import type { Reader } from "../cli/audit-pages.js";
import { addIssuedNumbers, FOUND, shownOf } from "../cli/handed-out.js";
import { type Counts, sendPacks } from "../cli/import-packs.js";
import { definitionOf, sequenceForms } from "../cli/sequence-forms.js";
import { type ImportPlan, planImport, summaryOf } from "../number-lists/import-plan.js";
import { ListFault } from "../number-lists/list-fault.js";
import { listQuestion } from "../number-lists/list-question.js";
import { type NumberList, readNumberList } from "../number-lists/number-list.js";
import { type Finding, Reconciliation } from "../number-lists/reconciliation.js";
import type { Definition } from "../sequence/definition/definition.js";
import { numberRenderer } from "../sequence/format/number-renderer.js";
import type { Connection } from "./connection.js";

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

interface Dropped {
  readonly connection: Connection;
  readonly prefix: string;
  readonly file: File;
}

export interface OldNumbers {
  /** What the list comes to, a sentence each. */
  readonly lines: readonly string[];
  /** Why its documents cannot be linked to their numbers; "" where they can. */
  readonly documentFault: string;
  readonly numbers: number;
  /** The same calls and refusals with a dry run, which changes nothing. */
  readonly takeOver: (reason: string, isDryRun: boolean) => Promise<Counts>;
}

/** @throws Error that names the file, where it has no list that can be read */
export async function oldNumbersIn(dropped: Dropped, withDocuments: boolean): Promise<OldNumbers> {
  const { connection, prefix } = dropped;
  const [definition] = await sequenceForms(readerOf(connection), prefix);
  if (definition === undefined) throw new Error("a sequence has a definition");
  const list = await listIn(dropped, [definition]);
  const plan = await aboutFile(dropped, () => planImport(definition, list, { withDocuments }));
  const path = `api/v1/import/${encodeURIComponent(prefix)}`;
  return {
    lines: linesOf(plan, list),
    documentFault: documentFaultOf(plan),
    numbers: plan.runs.reduce((sum, { count }) => sum + count, 0),
    takeOver: (reason, isDryRun) =>
      sendPacks(plan.runs, isDryRun, (fields) => connection.post(path, { body: { ...fields, reason } })),
  };
}

/** A browser keeps all of it in memory, several times. */
const FILE_BYTES_MAX = 64 * 1024 ** 2;
const SHOWN_MAX = 5;

function linesOf({ series, misfits }: ImportPlan, { columns, examples }: NumberList): readonly string[] {
  const role = columns.number === undefined ? "counter" : "number";
  const found = series.map((one) => {
    return `${summaryOf(one)}: ${one.numbers[0]?.fullNumber} to ${one.numbers.at(-1)?.fullNumber}`;
  });
  const others = misfits.slice(0, SHOWN_MAX).map(({ line, text, reason }) => `Line ${line}: ${text}: ${reason}`);
  return [
    `Column ${columns[role]} has the numbers (${examples[role]?.join(", ")})`,
    ...found,
    ...(misfits.length === 0 ? [] : [`${misfits.length} rows are left out:`, ...others]),
  ];
}

function documentFaultOf({ series, scattered }: ImportPlan): string {
  const disputed = series.flatMap((one) => one.disputed)[0];
  if (disputed !== undefined) return `${disputed.fullNumber} stands there for several documents`;
  const [split] = scattered;
  if (split === undefined) return "";
  return `${split.documentRef} has several numbers that do not follow each other`;
}

export interface Comparison {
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
  const reconciliation = await aboutFile(dropped, () => new Reconciliation(forms, list));
  await addIssuedNumbers(reader, prefix, reconciliation);
  const findings = reconciliation.findings().map((finding) => {
    return { ...finding, what: FOUND[finding.kind], shownLines: shownOf(finding.lines) };
  });
  return { listed: reconciliation.numbersListed, issued: reconciliation.numbersIssued, findings };
}

async function listIn(dropped: Dropped, forms: readonly Definition[]): Promise<NumberList> {
  if (dropped.file.size > FILE_BYTES_MAX) {
    throw new Error(`${dropped.file.name} has more than 64 MiB: the command folio import takes larger lists`);
  }
  const file = Buffer.from(await dropped.file.arrayBuffer());
  return aboutFile(dropped, () => readNumberList(file, { ...listQuestion(forms), named: {} }));
}

async function aboutFile<Result>({ file }: Dropped, read: () => Result | Promise<Result>): Promise<Result> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof ListFault)) throw error;
    throw new Error(`${file.name}: ${error.message}`);
  }
}

function readerOf(connection: Connection): Reader {
  return { call: ({ path, query = {} }) => connection.get(`api/v1${path}`, { query }) };
}
