import { Registry } from "prom-client";
import t from "tap";
import { NEWEST_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { NumberMetrics } from "../../../src/server/api/observability/number-metrics.js";
import { type Part, proposeParts, sequencePart, stockPart } from "../../../src/shop/backend/parts.js";
import { measureCommands } from "../../../src/shop/node/metrics.js";
import { draw } from "../../sequence/world.js";
import { admitDraw, LoneReplica } from "../api/inventory/stock-edge.js";

function measuredShop() {
  const replica = new LoneReplica(NEWEST_LEVEL);
  const metrics = new Registry();
  const onProposed = measureCommands(
    { metrics, measureNumbers: new NumberMetrics(metrics).measure },
    replica.inventory,
  );
  const scrape = async () => {
    await new Promise(setImmediate);
    return metrics.metrics();
  };
  return {
    replica,
    scrape,
    propose: (...parts: Part[]) => proposeParts({ replica, admitDraw, onProposed }, parts, 1000),
  };
}

const sales = [{ number: 1, productId: "unknown", quantity: 3, idempotencyKey: "sale", version: 0, time: 0 }];
const settlement = stockPart({
  author: undefined,
  body: { $case: "settle", value: { storeId: "s1", journal: "j", sales, keyRetentionMs: 1000 } },
});

t.test("an offline sale is counted once, with its missing pieces", async (t) => {
  const { propose, scrape } = measuredShop();
  await propose(settlement);
  await propose(settlement);
  const text = await scrape();
  t.match(text, 'stock_changes_total{kind="settled",store_id="s1"} 1\n');
  t.match(text, 'stock_offline_pieces_total{state="sold",store_id="s1"} 3\n');
  t.match(text, 'stock_offline_pieces_total{state="missing",store_id="s1"} 3\n');
});

t.test("a transaction that fails counts as a failed draw, and changes no stock", async (t) => {
  const { replica, propose, scrape } = measuredShop();
  replica.failure = ["NOT_EXECUTED", "no leader"];
  await t.rejects(propose(sequencePart(draw("INV")), settlement));
  const text = await scrape();
  t.match(text, 'indirect_numbers_total{source="transaction",prefix="other",status="not_executed"} 1\n');
  t.match(text, 'indirect_number_duration_seconds_count{source="transaction",prefix="other"} 1\n');
  t.notMatch(text, 'store_id="s1"');
});
