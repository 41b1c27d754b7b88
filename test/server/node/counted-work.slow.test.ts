import t from "tap";
import { parseSamples } from "../../../src/tools/doctor/diagnose.js";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { fetch } from "../../cluster/harness/wait.js";
import { openClient } from "../../support/client.js";

const USER = { email: "ada@example.com", name: "Ada Lovelace", age: 36 };
const LAMP = { product_id: "LAMP-1", name: "Lamp", available: 10, price: 20 };
const ORDER = { user_id: 1, product_id: LAMP.product_id, quantity: 2, total_price: 40 };

t.test("the nodes together count each number and stock change once, however it was made", async (t) => {
  const cluster = await inProcessCluster(t, { env: { ORDERS_ENABLED: "true" } });
  const folio = openClient(t, { addresses: cluster.ids.map((id) => cluster.grpc(id)), apiKey: ADMIN_KEY });
  const post = async (path: string, body: object, key?: string) => {
    const headers = {
      "content-type": "application/json",
      "x-api-key": ADMIN_KEY,
      ...(key && { "idempotency-key": key }),
    };
    const response = await fetch(`${cluster.rest(1)}/api/v1/${path}`, {
      method: "POST",
      headers,
      body: JSON.stringify(body),
    });
    t.ok(response.ok, `${path}: ${await response.text()}`);
  };
  /** The metric's sums over all nodes, by the values of these labels. */
  const sums = async (name: string, ...by: string[]) => {
    const found: Record<string, number> = {};
    for (const id of cluster.ids) {
      for (const { labels, value } of parseSamples(await (await fetch(`${cluster.rest(id)}/metrics`)).text(), name)) {
        const key = by.map((label) => labels[label]).join();
        if (value > 0) found[key] = (found[key] ?? 0) + value;
      }
    }
    return found;
  };

  await folio.updateConfig("A", { step: 5 });
  const { fullNumbers } = await folio.nextBatch("A", 10);
  const held = await folio.reserve("A", { count: 3, ttlSeconds: 600, site: "Lyon" });
  const late = await folio.reserve("A", { count: 2, ttlSeconds: 600, site: "Lyon", binding: "late" });
  await post("products", LAMP);
  await post("users", USER);
  // The second round only retries.
  for (let round = 0; round < 2; round++) {
    await folio.confirmBatch(fullNumbers.map((fullNumber) => ({ prefix: "A", fullNumber })));
    for (const { reservationId } of [held, late]) await folio.confirm(reservationId);
    await post("stock/changes", { product_id: LAMP.product_id, pieces: 5 }, "delivery");
    await post("orders", ORDER, "cart");
  }
  await post("orders/1/credit-notes", { reason: "returned", restock: true });
  await post("orders/1/credit-notes/1/void", { reason: "a mistake" });

  t.same(await sums("sequential_ids_generated_total", "status"), { success: 10 });
  t.same(await sums("numbers_drawn_by_site_total", "site"), { "": 10 });
  const indirect = await sums("indirect_numbers_total", "source", "status");
  t.has(indirect, { "reservation,success": 5, "transaction,success": 2 });
  t.notMatch(Object.keys(indirect).join(), "refused");
  t.same(await sums("indirect_numbers_by_site_total", "site"), { Lyon: 5, "": 2 });
  t.same(await sums("indirect_numbers_by_person_total", "source"), { reservation: 5, transaction: 2 });
  t.same(await sums("numbers_settled_total", "state"), { confirmed: 15, void: 1 });
  t.same(await sums("stock_changes_total", "kind"), { created: 1, changed: 4 });
});
