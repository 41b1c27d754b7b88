import type { Test } from "tap";
import type { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import { post, send } from "../requests.js";
import type { Stored } from "./stored.js";

/** A counter with letters. */
export const LETTERS: Stored = { level: 14, create, check, use };

const FIRST_DRAW = { prefix: "TAG", document_ref: "asset-1" };

async function create(cluster: LocalCluster): Promise<void> {
  await post(cluster, "sequences/TAG", { format_template: "TAG-{SEQ:00000..FFFFF}", start: 0xaf });
  await post(cluster, "next", FIRST_DRAW);
}

async function check(t: Test, cluster: LocalCluster): Promise<void> {
  for (const id of cluster.ids) {
    const retry = await send(cluster.rest(id), "next", FIRST_DRAW);
    t.has(await retry.json(), { full_number: "TAG-000AF" }, `node ${id} keeps the number with letters`);
  }
}

async function use(t: Test, cluster: LocalCluster, skipped: number): Promise<void> {
  const text = (0xb0 + skipped).toString(16).toUpperCase().padStart(5, "0");
  t.has(await post(cluster, "next", { prefix: "TAG" }), { full_number: `TAG-${text}` }, "TAG continues in hexadecimal");
}
