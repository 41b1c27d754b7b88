import { tenantOf } from "../../../sequence/public/names.js";
import { type ExitCode, exitCode } from "../../api-calls/exit-code.js";
import { abridge } from "../../lists/spreadsheet/rows.js";

/** One sequence's outcome in a command that runs under a pattern. */
export interface Row {
  readonly prefix: string;
  /** `unknown`: the change was sent, but no response says whether it was made. */
  outcome: "planned" | "done" | "skipped" | "failed" | "unknown" | "not_reached";
  detail: string;
  /** The warnings and notes that the command shows for a single sequence. */
  readonly notes: string[];
}

/** Whether the cluster didn't respond. The command then stops, because each remaining sequence would time out too. */
export function isOutage(code: ExitCode): boolean {
  return code === exitCode.notExecuted || code === exitCode.outcomeUnknown;
}

/** One line for each distinct note, with the sequences that have it. Notes that differ only in their own prefix are equal. */
export function groupNotes(notes: Iterable<readonly [prefix: string, note: string]>): readonly string[] {
  const groups = new Map<string, { readonly note: string; readonly prefixes: Set<string> }>();
  for (const [prefix, note] of notes) {
    // Only a tenant's prefix, such as acme:INV, is replaced. Replacing a plain INV would also garble numbers such as
    // INV-0001.
    const key = tenantOf(prefix) === "" ? note : note.replaceAll(prefix, "SEQUENCE");
    const group = groups.get(key) ?? { note, prefixes: new Set() };
    groups.set(key, group);
    group.prefixes.add(prefix);
  }
  return [...groups].map(([key, { note, prefixes }]) => {
    const names = abridge([...prefixes]);
    return prefixes.size === 1 ? `${names}: ${note}` : `${prefixes.size} sequences (${names}): ${key}`;
  });
}

export function countOutcomes(rows: readonly Row[]): Record<Row["outcome"], number> {
  const counts = { planned: 0, done: 0, skipped: 0, failed: 0, unknown: 0, not_reached: 0 };
  for (const { outcome } of rows) counts[outcome] += 1;
  return counts;
}

/** "50 sequences: 8 done, 0 failed, 1 unknown, 41 not reached" */
export function describeOutcomes(rows: readonly Row[]): string {
  const { planned, done, skipped, failed, unknown, not_reached: notReached } = countOutcomes(rows);
  const parts = [
    planned > 0 && `${planned} checked`,
    `${done} done`,
    skipped > 0 && `${skipped} skipped`,
    `${failed} failed`,
    `${unknown} unknown`,
    `${notReached} not reached`,
  ];
  return `${rows.length} ${rows.length === 1 ? "sequence" : "sequences"}: ${parts.filter(Boolean).join(", ")}`;
}
