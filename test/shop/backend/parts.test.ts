import t from "tap";
import { NEWEST_LEVEL, OLDEST_LIVE_LEVEL } from "../../../src/raft/state-machine/feature-levels.js";
import { proposeParts, sequencePart, stockPart } from "../../../src/shop/backend/parts.js";
import { until } from "../../cluster/harness/wait.js";
import { draw } from "../../sequence/world.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { admitDraw, LoneReplica, stockOf } from "../api/inventory/stock-edge.js";
import { startServices } from "../api/orders/services.js";
import { centralNodeWith, openStore } from "./lone-store.js";

const change = { productId: "nut", delta: -1, version: 1, idempotencyKey: "key" };
const body = { $case: "update" as const, value: { changes: [change], keyRetentionMs: 1000 } };
/** A part is one machine's share of an atomic command. */
const PARTS = [sequencePart(draw("INV")), stockPart({ author: undefined, body })] as const;

/** A replica at this level. Its proposals fail with OUTCOME_UNKNOWN, which shows that they got past the level check. */
function replicaAt(level: number): LoneReplica {
  const replica = new LoneReplica(NEWEST_LEVEL);
  replica.failure = ["OUTCOME_UNKNOWN", "proposed"];
  return Object.defineProperty(replica, "level", { value: level });
}

t.test("a command with several parts is rejected until the cluster's level supports every part", async (t) => {
  const parts = [PARTS[0], { ...PARTS[1], level: NEWEST_LEVEL + 1 }];
  const proposedAt = (level: number) => proposeParts({ replica: replicaAt(level), admitDraw }, parts, 1000);
  await t.rejects(proposedAt(NEWEST_LEVEL), { code: "NOT_EXECUTED", message: /upgrade all members/ });
  await t.rejects(proposedAt(NEWEST_LEVEL + 1), { code: "OUTCOME_UNKNOWN" });
});

t.test("below the oldest live level, the shop neither proposes nor reads", async (t) => {
  const replica = replicaAt(OLDEST_LIVE_LEVEL - 1);
  const refusal = { code: "NOT_EXECUTED", message: /serves nothing at feature level/ };
  await t.rejects(proposeParts({ replica, admitDraw }, PARTS, 1000), refusal);
  await t.rejects(stockOf(replica).product("nut"), refusal);
  const { orders, users } = await startServices(t, { replica });
  t.match(
    [await orders("GET", "/api/v1/orders/1"), await users("GET", "/api/v1/users")],
    [{ status: 503 }, { status: 503 }],
  );
});

t.test("below the oldest live level, a store neither shows products nor sells from its share", async (t) => {
  const centre = await centralNodeWith(5);
  const store = await openStore(t, centre, temporaryFolder(t));
  t.teardown(() => store.stop());
  await until(() => centre.inventory.tables.store("s1").journal === store.journal.id);
  const version = store.backend.product("A")?.version ?? 0;
  Object.defineProperty(centre, "level", { value: OLDEST_LIVE_LEVEL - 1 });
  t.throws(() => store.backend.product("A"), { code: "NOT_EXECUTED" });
  await t.rejects(store.backend.products({ offset: 0, limit: 1 }), { code: "NOT_EXECUTED" });
  t.not((await store.sell(1, version, "sale")).status, 200);
  t.equal(store.backend.unsettledSales, 0);
  t.equal(await store.backend.refresh(), false, "it doesn't count as connected");
});
