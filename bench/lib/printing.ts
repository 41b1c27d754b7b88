import { cpus } from "node:os";
import Table from "cli-table3";

export function plainTable(head: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  const output = new Table({
    head: [...head],
    style: { head: [], border: [], compact: true },
    colAligns: head.map((_, column) => (column === 0 ? "left" : "right")),
  });
  for (const row of rows) output.push([...row]);
  return output.toString();
}

/** Describes this machine, so that runs can be compared. */
export function machine() {
  const processors = cpus();
  return { node: process.version, processors: processors.length, model: processors[0]?.model ?? "unknown" };
}
