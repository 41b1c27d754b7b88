// The changes that bring back what a restore lost: imports, voids and corrected dates.

import type { PlacedCounter } from "../../../sequence/public/formats.js";
import type { Api } from "../../api-calls/calls.js";
import type { Closing } from "../../api-calls/closings.js";
import { CommandFailure, errorCode } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { findProblem, planImport } from "../importing/plan.js";
import { drawnMeanwhileLines, idWarnings, lostIdLines } from "../importing/preview.js";
import { dryRunImport, type Sender, sendCorrections, sendVoids } from "../importing/send.js";
import { comparedForm } from "../reconciling/listed-documents.js";
import type { Target } from "../target.js";
import type { ListRow } from "./application-lists.js";
import { toList } from "./compare-in-parts.js";
import type { Spool } from "./spool.js";

export const REPAIR_KINDS = ["import", "void", "redate"] as const;
export type RepairKind = (typeof REPAIR_KINDS)[number];

/** A row that Folio will take over. `oldDate` is Folio's date of a number that is redated. */
export interface Repair {
  readonly row: ListRow;
  readonly oldDate?: string;
  /** The counter of a number that is imported. */
  readonly counter?: number;
}

/** The rows that are imported into one series. */
export interface NewSeries {
  /** "period/scope key" */
  readonly key: string;
  readonly highest: PlacedCounter & { readonly row: ListRow };
  ascending(): Iterable<{ readonly row: ListRow; readonly counter: number }>;
}

/** The first and the last few are kept, because a wrong list often differs from the right one at one end only. */
const EXAMPLES_AT_EACH_END = 3;

/** The repairs of one sequence. There may be one for each row, so they wait in a spool that all sequences share. */
export class Repairs {
  readonly counts: Record<RepairKind, number> = { import: 0, void: 0, redate: 0 };
  readonly #examples: Record<RepairKind, Repair[]> = { import: [], void: [], redate: [] };
  /** `stretches` has the spool's keys of a series' new rows. They sort as their numbers do. */
  readonly #series = new Map<string, { highest: NewSeries["highest"]; readonly stretches: Set<string> }>();

  /** @param batchRows about how many rows may be in memory at once */
  constructor(
    readonly prefix: string,
    readonly spool: Spool<Repair>,
    readonly batchRows: number,
  ) {}

  get isEmpty(): boolean {
    return REPAIR_KINDS.every((kind) => this.counts[kind] === 0);
  }

  examples(kind: RepairKind): readonly Repair[] {
    return this.#examples[kind];
  }

  addImport(row: ListRow, { place, counter }: PlacedCounter): void {
    const stretch = String(Math.floor(counter / this.batchRows)).padStart(16, "0");
    const key = `${this.prefix} import ${place.period} ${place.scopeKey} ${stretch}`;
    const [seriesKey, placed] = [`${place.period}/${place.scopeKey}`, { place, counter, row }];
    const series = this.#series.get(seriesKey) ?? { highest: placed, stretches: new Set() };
    this.#series.set(seriesKey, series);
    if (counter > series.highest.counter) series.highest = placed;
    series.stretches.add(key);
    this.#add("import", key, { row, counter });
  }

  get newSeries(): readonly NewSeries[] {
    return [...this.#series].map(([key, { highest, stretches }]) => ({
      key,
      highest,
      ascending: () => this.#ascending(stretches),
    }));
  }

  *#ascending(stretches: ReadonlySet<string>) {
    for (const key of [...stretches].sort()) {
      const rows = Array.from(this.spool.read(key), ({ row, counter = 0 }) => ({ row, counter }));
      yield* rows.sort((a, b) => a.counter - b.counter);
    }
  }

  addChange(kind: "void" | "redate", repair: Repair): void {
    this.#add(kind, `${this.prefix} ${kind}`, repair);
  }

  /** The new rows in ascending batches, so that an import doesn't leave gaps that the next one fills. */
  *imports(): Generator<readonly ListRow[]> {
    let batch: ListRow[] = [];
    for (const key of [...this.#series.values()].flatMap(({ stretches }) => [...stretches]).sort()) {
      if (batch.length >= this.batchRows) {
        yield batch;
        batch = [];
      }
      for (const { row } of this.spool.read(key)) batch.push(row);
    }
    if (batch.length > 0) yield batch;
  }

  *changes(kind: "void" | "redate"): Generator<readonly ListRow[]> {
    const batch: ListRow[] = [];
    for (const { row } of this.spool.read(`${this.prefix} ${kind}`)) {
      if (batch.push(row) === this.batchRows) yield batch.splice(0);
    }
    if (batch.length > 0) yield batch;
  }

  #add(kind: RepairKind, key: string, repair: Repair): void {
    this.spool.add(key, repair);
    this.counts[kind] += 1;
    const examples = this.#examples[kind];
    examples.push(repair);
    examples.sort(({ row: [a] }, { row: [b] }) => a.length - b.length || (a < b ? -1 : 1));
    if (examples.length > 2 * EXAMPLES_AT_EACH_END) examples.splice(EXAMPLES_AT_EACH_END, 1);
  }
}

/** The sequence that is repaired. */
export interface Repaired {
  readonly target: Target;
  readonly closings: readonly Closing[];
  readonly repairs: Repairs;
}

/** A step's messages for the user: why it failed, and its warnings. */
export interface Remarks {
  readonly problems: string[];
  readonly warnings: string[];
}

/** Runs a step. If it is rejected, the reason is noted, so that other steps and sequences go on. Outages are thrown. */
export async function noteRejection(problems: string[], step: () => Promise<unknown>, label = ""): Promise<void> {
  try {
    await step();
  } catch (error) {
    if (!isRejection(error)) throw error;
    problems.push(label + error.message);
  }
}

function isRejection(error: unknown): error is Error {
  if (!(error instanceof CommandFailure))
    return ["VALIDATION_ERROR", "NOT_FOUND", "CONFLICT", "EXHAUSTED", "PRECONDITION_FAILED"].includes(errorCode(error));
  return [exitCode.usage, exitCode.notFound, exitCode.conflict].some((code) => code === error.exitCode);
}

const IMPORT_REJECTED = "the import is rejected: ";

/** Asks the cluster whether it would accept the new rows. Nothing is written. */
export async function checkImports(client: Api, sequence: Repaired, { problems, warnings }: Remarks): Promise<void> {
  const sender = senderFor(client, { reason: "dry run" });
  for (const rows of sequence.repairs.imports()) {
    const check = async () => {
      const { plan, lostIds, counts } = await dryRun(sequence, withoutVoidedDocuments(rows, sequence.repairs), sender);
      warnings.push(...idWarnings(plan.runs), ...lostIdLines(lostIds), ...drawnMeanwhileLines(counts));
    };
    await noteRejection(problems, check, IMPORT_REJECTED);
  }
}

/**
 * Asks the cluster how many numbers lie between each series' counter and its highest new row. It only sends those rows,
 * because a dry run of one batch doesn't know the earlier batches.
 * @returns the counts by `NewSeries.key`; none if such a row is rejected, which `checkImports` reports
 */
export async function countPassed(client: Api, sequence: Repaired): Promise<ReadonlyMap<string, number>> {
  const rows = sequence.repairs.newSeries.map(({ highest }): ListRow => {
    const [fullNumber, date, , isVoid, line] = highest.row;
    return [fullNumber, date, "", isVoid, line];
  });
  if (rows.length === 0) return new Map();
  try {
    const { counts } = await dryRun(sequence, rows, senderFor(client, { reason: "dry run" }));
    return counts?.missing ?? new Map();
  } catch (error) {
    if (!isRejection(error)) throw error;
    return new Map();
  }
}

/**
 * A document may have got a new number after its first was voided, and the restore lost both changes. The cluster only
 * accepts the new one after the void, so a dry run has to leave that document out.
 */
function withoutVoidedDocuments(rows: readonly ListRow[], repairs: Repairs): readonly ListRow[] {
  if (repairs.counts.void === 0) return rows;
  const kept = new Set(rows.map(([, , documentRef]) => comparedForm(documentRef)));
  for (const voids of repairs.changes("void"))
    for (const [, , documentRef] of voids) kept.delete(comparedForm(documentRef));
  return rows.map(([fullNumber, date, documentRef, ...rest]) => [
    fullNumber,
    date,
    kept.has(comparedForm(documentRef)) ? documentRef : "",
    ...rest,
  ]);
}

/** Makes the repairs. Each call can be repeated, so an interruption does no harm. */
export async function repair(client: Api, sequence: Repaired, author: Sender["author"]): Promise<Remarks> {
  const { repairs } = sequence;
  const { prefix } = repairs;
  const sender = senderFor(client, author);
  const remarks: Remarks = { problems: [], warnings: [] };
  const rejectedVoids: string[] = [];
  // One rejected void must not keep the others from being made.
  const watch: Sender["watch"] = async <Result>(call: Promise<Result>) => {
    await noteRejection(rejectedVoids, () => call);
    return undefined as Result;
  };
  // Voids come first: see `withoutVoidedDocuments`.
  for (const rows of repairs.changes("void")) {
    await sendVoids(
      prefix,
      rows.map(([fullNumber]) => fullNumber),
      { ...sender, watch },
    );
    rejectedVoids.splice(1);
  }
  remarks.problems.push(...rejectedVoids.map((message) => `a void is rejected: ${message}`));
  for (const rows of repairs.imports()) {
    const send = async () => {
      const { write } = await dryRun(sequence, rows, sender);
      remarks.warnings.push(...drawnMeanwhileLines(await write(sender)));
    };
    await noteRejection(remarks.problems, send, IMPORT_REJECTED);
  }
  for (const rows of repairs.changes("redate")) {
    const changes = rows.map(([firstFullNumber, date]) => ({ firstFullNumber, listedDates: [date] }));
    await noteRejection(
      remarks.warnings,
      () => sendCorrections(prefix, changes, sender),
      "Warning: a date is rejected: ",
    );
  }
  return remarks;
}

function senderFor(client: Api, author: Sender["author"]): Sender {
  return { client, author, watch: (call) => call };
}

async function dryRun({ target, closings }: Repaired, rows: readonly ListRow[], sender: Sender) {
  const list = toList(rows);
  const plan = planImport(target.formats[0], list, {
    hasDocumentIds: true,
    calendar: { today: target.today, closings },
  });
  const [split] = plan.scattered;
  // The usual advice for this names options of `folio import`.
  const problem =
    split === undefined
      ? findProblem(plan)
      : `${split.documentRef} has several numbers that aren't consecutive (${split.fullNumbers.slice(0, 3).join(", ")}): correct the list`;
  if (problem !== undefined) throw new CommandFailure(exitCode.usage, problem);
  return { plan, ...(await dryRunImport(target, list, plan, sender)) };
}
