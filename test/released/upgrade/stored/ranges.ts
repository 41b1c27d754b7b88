import type { Test } from "tap";
import type { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import { getJson } from "../../../cluster/harness/real-cluster.js";
import { post, send } from "../requests.js";
import type { Stored } from "./stored.js";

/** Granted ranges, reference checks, a UUID as a document, and an import that was given up. */
export const RANGES_AND_CHECKS: Stored = { level: 12, create, check, use };

const RANGES = [
  { start: 101, maximum: 102 },
  { start: 301, maximum: 310, valid_until: "2020-12-31" },
  { start: 501, maximum: 502 },
  { start: 1001, maximum: 999_999 },
];
const CHECK_DIGITS = [
  { prefix: "GTIN", format: "5901234{SEQ:5}{CHECK:gs1}", start: 12_345, first: "5901234123457" },
  { prefix: "QR", format: "0000000000{SEQ:16}{CHECK:qr}", start: 1, first: "000000000000000000000000011" },
  { prefix: "OGM", format: "+++010/2026/{SEQ:3}{CHECK:ogm}+++", start: 1, first: "+++010/2026/00143+++" },
  { prefix: "RF", format: "RF{CHECK:rf}{SEQ:8}", start: 1, first: "RF7400000001" },
];
const UUID = "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10";

async function create(cluster: LocalCluster): Promise<void> {
  await post(cluster, "sequences/FE", { ranges: RANGES });
  for (let count = 0; count < 3; count++) await post(cluster, "next", { prefix: "FE" });
  for (const { prefix, format, start } of CHECK_DIGITS) {
    await post(cluster, `sequences/${prefix}`, { format_template: format, start });
    await post(cluster, "next", { prefix, document_ref: UUID.toUpperCase() });
  }
  await post(cluster, "sequences/TYPO", { format_template: "{PREFIX}-{SEQ}" });
  for (const last of ["TYPO-5", "TYPO-999999"]) {
    await post(cluster, "import/TYPO", { numbers: [{ full_number: "TYPO-1" }], last_numbers: [last], reason: "old" });
  }
  await post(cluster, "import/TYPO/give-up", { last_full_number: "TYPO-999999", reason: "a typo" });
}

/**
 * The next counter of each sequence. FE has drawn 101, 102 and 501. A restore skips only numbers inside its ranges:
 * 502, and then from 1001 on. TYPO continues after 5, the list end that wasn't given up.
 */
function nextCounters(skipped: number) {
  return { FE: skipped === 0 ? 502 : 1000 + skipped, TYPO: 6 + skipped };
}

async function check(t: Test, cluster: LocalCluster, skipped: number): Promise<void> {
  const next = nextCounters(skipped);
  const expected = {
    "sequences/FE": { ranges: RANGES },
    "status/FE": { next_counter: next.FE },
    "gaps/FE?limit=1": { gaps: [{ first_counter: 301, count: 10 }] },
    "status/TYPO": { next_counter: next.TYPO },
    "audit/TYPO?kind=importGivenUp": { records: [{ last_numbers: "TYPO-999999", reason: "a typo" }] },
  };
  for (const id of cluster.ids) {
    for (const [path, body] of Object.entries(expected)) {
      t.has(await getJson(`${cluster.rest(id)}/api/v1/${path}`), body, `node ${id} keeps ${path}`);
    }
    for (const { prefix, first } of CHECK_DIGITS) {
      const retry = await send(cluster.rest(id), "next", { prefix, document_ref: UUID });
      t.has(await retry.json(), { full_number: first }, `node ${id} finds ${first} by its UUID in lower case`);
    }
  }
}

async function use(t: Test, cluster: LocalCluster, skipped: number): Promise<void> {
  for (const [prefix, counter] of Object.entries(nextCounters(skipped))) {
    t.has(await post(cluster, "next", { prefix }), { counter }, `${prefix} continues with ${counter}`);
  }
  t.has(await post(cluster, "next", { prefix: "FE" }), { counter: 1001 + skipped }, "FE draws from its last range");
}
