import type { Test } from "tap";
import type { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import { post, send } from "../requests.js";
import type { Stored } from "./stored.js";

/** A reset with a key, whose counter a change of the reset rule has carried over. */
export const CARRIED_RESET: Stored = { level: 15, create, check, use };

const RESET = { prefix: "CARRY", new_value: 470, reason: "the old system's last number", reset_key: "take-over" };

async function create(cluster: LocalCluster): Promise<void> {
  await post(cluster, "sequences/CARRY", { format_template: "{PREFIX}{YYYY}-{SEQ}", reset_rule: "never" });
  await post(cluster, "reset", RESET);
  await post(cluster, "config/CARRY", { reset_rule: "yearly" });
}

async function check(t: Test, cluster: LocalCluster): Promise<void> {
  for (const id of cluster.ids) {
    const other = await send(cluster.rest(id), "reset", { ...RESET, new_value: 900 });
    t.has(await other.json(), { code: "IDEMPOTENCY_MISMATCH" }, `node ${id} keeps the reset's key`);
  }
}

async function use(t: Test, cluster: LocalCluster, skipped: number): Promise<void> {
  const drawn = await post(cluster, "next", { prefix: "CARRY" });
  t.has(drawn, { counter: 471 + skipped }, "the yearly counter continues from the reset");
}
