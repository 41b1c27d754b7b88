import type { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import { getJson } from "../../../cluster/harness/real-cluster.js";
import { post } from "../requests.js";

/** Creates what every release can store: numbers for documents, a batch and a reset. */
export async function createBills(cluster: LocalCluster): Promise<void> {
  for (let place = 1; place <= 5; place++)
    await post(cluster, "next", { prefix: "BILL", document_ref: `bill-${place}` });
  await post(cluster, "batch", { prefix: "BILL", count: 3, document_ref: "import" });
  await post(cluster, "reset", { prefix: "BILL", new_value: 100, reason: "a new book" });
  await post(cluster, "next", { prefix: "BILL", document_ref: "bill-6" });
}

/** Retries the draws of `createBills`. @returns their numbers */
export async function retryBills(cluster: LocalCluster): Promise<unknown[]> {
  const stored: unknown[] = [];
  for (let place = 1; place <= 6; place++) {
    const { full_number, counter } = await post(cluster, "next", { prefix: "BILL", document_ref: `bill-${place}` });
    stored.push([full_number, counter]);
  }
  const { first_counter, last_counter } = await post(cluster, "batch", {
    prefix: "BILL",
    count: 3,
    document_ref: "import",
  });
  return [...stored, [first_counter, last_counter]];
}

/** Retries the draws of `createBills`, and reads their sequence. An upgrade must not change the result. */
export async function readBills(cluster: LocalCluster): Promise<unknown[]> {
  const stored = await retryBills(cluster);
  for (const path of ["status/BILL", "config/BILL", "audit/BILL"]) {
    const told = await getJson<Record<string, unknown>>(`${cluster.rest(1)}/api/v1/${path}`);
    const { applied_index, lag, served_by, leader_id, ...rest } = told;
    stored.push(rest);
  }
  return stored;
}
