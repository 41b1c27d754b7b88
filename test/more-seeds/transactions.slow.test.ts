import t from "tap";
import { playSeed, startStage } from "../client/transactions/seeded.js";
import { withoutPostgres } from "../support/postgres.js";

// Continues test/client/transactions/seeded.slow.test.ts, with nodes that are really killed.

const SEEDS = Number(process.env["FOLIO_TRANSACTION_SEEDS"] ?? 3);
const STEPS = ["next", "find", "the write", "COMMIT", "ROLLBACK", "confirmBatch", "release", "void"];

t.test("two applications share a series while its leader is killed", { skip: withoutPostgres() }, async (t) => {
  const stage = await startStage(t, true);
  const seen = new Map<string, number>();
  for (let seed = 2; seed < 2 + SEEDS; seed++) {
    const rough = await playSeed(stage, { seed, requests: 25, isRough: true, losesLeader: true });
    t.same(rough.faults, [], `every number is accounted for (seed ${seed})`);
    for (const [event, count] of rough.events) seen.set(event, count + (seen.get(event) ?? 0));
    const calm = await playSeed(stage, { seed, requests: 5, isRough: false });
    t.same(calm.faults, [], `rollbacks leave no gap (seed ${seed})`);
  }
  t.comment(JSON.stringify(Object.fromEntries(seen)));
  t.same(
    STEPS.filter((step) => !seen.has(`death before ${step}`) && !seen.has(`death after ${step}`)),
    [],
    "a process died at every step",
  );
});
