import type { Test } from "tap";
import type { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import { getJson } from "../../../cluster/harness/real-cluster.js";
import { SAFETY_DISTANCE } from "../../../cluster/harness/restore.js";
import { post, send } from "../requests.js";
import type { Stored } from "./stored.js";

/** Unfinished imports that noted where their lists end, and an explanation of a single number. */
export const LIST_ENDS: Stored = { level: 11, create, check, use: finishImports };

/** The last number of the unfinished imports. A restore's safety distance alone doesn't get past it. */
const LIST_END = 5 * SAFETY_DISTANCE;
const EXPLANATION = "printed twice";

async function create(cluster: LocalCluster): Promise<void> {
  for (const prefix of ["EARLY", "LATE"]) {
    await post(cluster, `sequences/${prefix}`, { format_template: "{PREFIX}-{SEQ}" });
    const numbers = [{ full_number: `${prefix}-1` }];
    await post(cluster, `import/${prefix}`, { numbers, last_numbers: [`${prefix}-${LIST_END}`], reason: "old" });
  }
  // The document "listed" is in the part of each list that hasn't been imported yet. It draws from EARLY here, before
  // the upgrade, and from LATE in finishImports, after it.
  await post(cluster, "next", { prefix: "EARLY", document_ref: "listed" });
  await post(cluster, "audit/BILL", { full_number: "BILL000007", reason: EXPLANATION });
}

async function check(t: Test, cluster: LocalCluster, skipped: number): Promise<void> {
  for (const id of cluster.ids) {
    const find = (text: string) => getJson(`${cluster.rest(id)}/api/v1/numbers?prefix=BILL&full_number=${text}`);
    const reset = await send(cluster.rest(id), "reset", { prefix: "LATE", new_value: LIST_END - 1, reason: "a test" });
    t.match(
      { explained: await find("BILL000007"), neighbour: await find("BILL000008"), reset: await reset.json() },
      {
        explained: { numbers: [{ explanations: [{ reason: EXPLANATION }] }] },
        neighbour: { numbers: [{ explanations: [] }] },
        reset: { status: 409, detail: new RegExp(`numbers up to ${LIST_END + skipped}\\b`) },
      },
      `node ${id} explains one number of the batch, and protects the unfinished import`,
    );
  }
}

/** Sends the whole lists of the imports that `create` began. */
async function finishImports(t: Test, cluster: LocalCluster): Promise<void> {
  for (const prefix of ["EARLY", "LATE"]) {
    const drawn = await post(cluster, "next", { prefix, document_ref: "listed" });
    t.ok(Number(drawn["counter"]) > LIST_END, `${drawn["full_number"]} is past the end of the list`);
    const numbers = [
      { full_number: `${prefix}-1` },
      { full_number: `${prefix}-2`, document_ref: "listed" },
      { full_number: `${prefix}-3`, count: LIST_END - 2 },
    ];
    const meanwhile = { document_ref: "listed", listed_number: `${prefix}-2`, drawn_number: drawn["full_number"] };
    t.has(
      await post(cluster, `import/${prefix}`, { numbers, reason: "old" }),
      { taken_over: LIST_END - 1, repeated: 1, drawn_meanwhile: [meanwhile] },
      "the rerun imports the rest, and names the document that drew",
    );
  }
}
