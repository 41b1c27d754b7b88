import type { Form, Invoice, Office } from "./office.js";
import { Violation } from "./oracle.js";

// The steps of "After a restore or recovery" in docs/operations/disasters.md, and of "Redo lost changes" in
// docs/reference/recovery.md.

export interface Loss {
  /** The exported rows. */
  readonly list: readonly Invoice[];
  /** The changes since the backup, in their order. */
  readonly changes?: readonly Form[];
  /** The last change is to a new format that restarts, so the operator redoes it after ending the pause. */
  readonly restartsLast?: boolean;
  /** The operator declares that the list has every number. */
  readonly isComplete?: boolean;
}

interface Finding {
  readonly kind: string;
  readonly document_ref: string;
  readonly listed_documents: readonly string[];
}

export const WRITE = ["--write", "--reason", "lost in the restore"];

/** @returns the invoices whose rows were rejected, and which must never draw again */
export async function finishRestore(office: Office, loss: Loss): Promise<readonly Invoice[]> {
  const { list, changes = [], restartsLast = false } = loss;
  await importWhatFits(office, list);
  for (const [at, change] of changes.entries()) {
    if (restartsLast && at === changes.length - 1) await endSkipping(office);
    await office.change(change);
    await importWhatFits(office, list);
  }
  const rejected = await neverIssued(office, list);
  if (loss.isComplete === true) await office.resumeComplete();
  if (!restartsLast) await endSkipping(office);
  return rejected;
}

export async function endSkipping(office: Office): Promise<void> {
  await office.run("end-skipping", "--yes", "--reason", "all lists are imported");
}

/** Imports the rows that Folio lacks, without those that the import rejects. */
export async function importWhatFits(office: Office, list: readonly Invoice[]): Promise<void> {
  let rows = await neverIssued(office, list);
  while (rows.length > 0) {
    const { code, stderr } = await office.folio("import", "INV", office.export(rows), "--skip-others", ...WRITE);
    if (code === 0 || stderr.includes("the list contains no numbers")) return;
    // The message begins with the range that was sent, and then names the row. Of two rows, the later one gives way.
    const words = stderr.replace(/^folio: \S+( to \S+)?: /m, "").split(/[\s,:]+/);
    const rejected = rows.findLast(({ number = "" }) => words.includes(number));
    if (code !== 4 || rejected === undefined) throw new Violation(`the import names no row to leave out: ${stderr}`);
    rows = rows.filter((row) => row !== rejected);
  }
}

/** The rows that `reconcile` reports as "never issued". @throws Violation if it finds another contradiction */
export async function neverIssued(office: Office, list: readonly Invoice[]): Promise<readonly Invoice[]> {
  const rows = list.filter(({ number }) => number !== undefined);
  if (rows.length === 0) return [];
  const { code, stdout, stderr } = await office.folio("reconcile", "INV", office.export(rows), "-o", "json");
  if (code !== 0 && code !== 4) throw new Violation(`reconcile failed: ${stderr}`);
  const findings: readonly Finding[] = JSON.parse(stdout).findings;
  // Numbers from before the list's start are "missing from the list", which is harmless.
  const isOlder = ({ kind, document_ref }: Finding) => kind === "absent" && rows.every(({ id }) => id !== document_ref);
  const other = findings.find((finding) => finding.kind !== "unknown" && !isOlder(finding));
  if (other !== undefined) throw new Violation(`reconcile finds ${JSON.stringify(other)}`);
  return rows.filter(({ id }) => findings.some(({ listed_documents }) => listed_documents.includes(id)));
}
