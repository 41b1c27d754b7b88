import type { Test } from "tap";
import type { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import { post, send } from "../requests.js";
import type { Stored } from "./stored.js";

/** A reservation with an idempotency key. */
export const RESERVATION_KEYS: Stored = { level: 14, since: "0.16.0", create, check, use };

const REQUEST = { prefix: "HELD", ttl_seconds: 3600 };
const KEY = "cart-17";

async function create(cluster: LocalCluster): Promise<void> {
  await post(cluster, "sequences/HELD", {});
  await post(cluster, "reservations", REQUEST, KEY);
}

async function check(t: Test, cluster: LocalCluster): Promise<void> {
  for (const id of cluster.ids) {
    const retry = await send(cluster.rest(id), "reservations", REQUEST, KEY);
    t.has(await retry.json(), { counter: 1, replayed: true }, `node ${id} keeps the reservation's key`);
  }
}

async function use(t: Test, cluster: LocalCluster): Promise<void> {
  const { reservation_id: id } = await post(cluster, "reservations", REQUEST, KEY);
  t.has(await post(cluster, `reservations/${id}/confirm`, {}), { counter: 1, state: "confirmed" });
}
