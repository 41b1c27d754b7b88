import type { Test } from "tap";
import type { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import { post, send } from "../requests.js";
import type { Stored } from "./stored.js";

/** A chronological sequence whose released billing run had more dates than the eight that level 16 remembers. */
export const RELEASED_RUN: Stored = { level: 17, create, check, use };

const DAYS = 12;
const datedOn = (day: number) => ({ prefix: "RUNDAYS", document_date: `2020-03-${10 + day}` });

async function create(cluster: LocalCluster): Promise<void> {
  const settings = { reset_rule: "never", chronological: true, gap_policy: "reuse", any_date: true };
  await post(cluster, "sequences/RUNDAYS", settings);
  for (let day = 1; day <= DAYS; day++) await post(cluster, "next", datedOn(day));
  for (let counter = 2; counter <= DAYS; counter++) {
    await post(cluster, "release", { prefix: "RUNDAYS", counter, reason: "the run is repeated" });
  }
}

async function check(t: Test, cluster: LocalCluster): Promise<void> {
  for (const id of cluster.ids) {
    const backdated = await send(cluster.rest(id), "next", datedOn(0));
    t.match(await backdated.text(), "2020-03-11", `node ${id} knows the date before the released run`);
  }
}

async function use(t: Test, cluster: LocalCluster, skipped: number): Promise<void> {
  const drawn = await post(cluster, "next", datedOn(2));
  t.has(drawn, { counter: skipped === 0 ? 2 : DAYS + 1 + skipped }, "the run starts again at its first date");
}
