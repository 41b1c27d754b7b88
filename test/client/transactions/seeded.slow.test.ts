import t from "tap";
import { withoutPostgres } from "../../support/postgres.js";
import { playSeed, startStage } from "./seeded.js";

// test/more-seeds/transactions.slow.test.ts continues with real kills, and test/mutants has the planted bugs.

t.test("two applications share a series on PostgreSQL", { skip: withoutPostgres() }, async (t) => {
  const stage = await startStage(t, false);

  await t.test("after crashes, failed commits and a change of leader, the jobs account for every number", async (t) => {
    const { faults, events } = await playSeed(stage, { seed: 1, requests: 8, isRough: true, losesLeader: true });
    t.same(faults, []);
    t.ok([...events.keys()].some((event) => event.startsWith("death")));
  });

  await t.test("rollbacks leave no gap once the work is repeated", async (t) => {
    const { faults, events } = await playSeed(stage, { seed: 1, requests: 5, isRough: false });
    t.same(faults, []);
    t.ok(events.has("a rollback"));
  });
});
