import { Option } from "@commander-js/extra-typings";
import type { NewClusterReport } from "../../../server/public/recovery.js";
import { safetyDistance } from "../base/option-values.js";
import { writeLine } from "../output/output.js";
import { writeProperties, writeRows } from "../output/tables.js";

// Shared by `folio restore` and `folio recover`, which both make a node the only member of a new cluster.

export function idDistanceOption() {
  return new Option(
    "--id-distance <count>",
    "how many user ids and order ids the shop skips; pass more than were lost (default: the safety distance)",
  ).argParser(safetyDistance);
}

/** Writes the new cluster's properties and what it skipped. `writeAdvice` writes the report's paragraphs. */
export function writeCluster(cluster: NewClusterReport["cluster"]): void {
  const { series, revoked_keys, members, reminder, shop_warning, ...shown } = cluster;
  writeProperties(shown);
  writeSeries(cluster);
}

function writeSeries(report: NewClusterReport["cluster"]): void {
  if (report.series.length === 0) return;
  writeLine("Skipped numbers (also recorded in the audit trail):");
  writeRows(report.series, [
    ["SEQUENCE", "prefix"],
    ["PERIOD", "period"],
    ["SCOPE", "scope_key"],
    ["OUTCOME", "outcome"],
    ["FIRST", "first_counter"],
    ["LAST", "last_counter"],
    ["DETAIL", "detail"],
  ]);
}

export function writeAdvice({ cluster: { reminder }, notes }: NewClusterReport): void {
  for (const paragraph of [reminder, ...notes]) writeLine(`\n${paragraph}`);
}
