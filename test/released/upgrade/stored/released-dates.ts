import type { Test } from "tap";
import type { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import { post, send } from "../requests.js";
import type { Stored } from "./stored.js";

/** A chronological sequence that reuses numbers, and whose latest date belonged to a released number. */
export const RELEASED_DATES: Stored = { level: 16, create, check, use };

const dated = (document_date: string) => ({ prefix: "INORDER", document_date });

async function create(cluster: LocalCluster): Promise<void> {
  const settings = { reset_rule: "never", chronological: true, gap_policy: "reuse", any_date: true };
  await post(cluster, "sequences/INORDER", settings);
  await post(cluster, "next", dated("2020-03-10"));
  await post(cluster, "next", dated("2020-03-20"));
  await post(cluster, "release", { prefix: "INORDER", counter: 2, reason: "the wrong date" });
}

async function check(t: Test, cluster: LocalCluster): Promise<void> {
  for (const id of cluster.ids) {
    const backdated = await send(cluster.rest(id), "next", dated("2020-03-09"));
    t.match(await backdated.text(), "2020-03-10", `node ${id} knows the latest date that is in use`);
  }
}

async function use(t: Test, cluster: LocalCluster, skipped: number): Promise<void> {
  const drawn = await post(cluster, "next", dated("2020-03-15"));
  t.has(drawn, { counter: skipped === 0 ? 2 : 3 + skipped }, "the released number is reused, except after a restore");
}
