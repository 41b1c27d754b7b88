import t from "tap";
import { orderPart, proposeParts, sequencePart, stockPart } from "../../../src/shop/backend/parts.js";
import { draw } from "../../sequence/world.js";
import { admitDraw, LoneReplica } from "../api/inventory/stock-edge.js";

const change = { productId: "nut", delta: -1, version: 1, idempotencyKey: "key" };
const body = { $case: "update" as const, value: { changes: [change], keyRetentionMs: 1000 } };
/** A part is one machine's share of an atomic command. These two, a draw and a stock change, need no recent level. */
const PLAIN = [sequencePart(draw("INV")), stockPart({ author: undefined, body })] as const;

t.test("a command with several parts is rejected until the cluster's level supports every part", async (t) => {
  const user = orderPart({ $case: "restoreUser", value: { id: 1 } }, undefined);
  for (const [name, parts, level] of [
    ["a tenant's draw", [sequencePart(draw("acme:INV")), PLAIN[1]], 9],
    ["a reason for a stock change", [PLAIN[0], stockPart({ author: undefined, reason: "broken", body })], 5],
    ["a restored user", [...PLAIN, user], 5],
  ] as const) {
    const proposedAt = async (level: number) => {
      const replica = new LoneReplica(level);
      // The fake replica fails every proposal with this code, which shows that the command got past the level check.
      replica.failure = ["OUTCOME_UNKNOWN", "proposed"];
      return proposeParts({ replica, admitDraw }, parts, 1000);
    };
    await t.rejects(proposedAt(level - 1), { code: "NOT_EXECUTED" }, `${name} is rejected at level ${level - 1}`);
    await t.rejects(proposedAt(level), { code: "OUTCOME_UNKNOWN" }, `it reaches the replica at level ${level}`);
  }
});
