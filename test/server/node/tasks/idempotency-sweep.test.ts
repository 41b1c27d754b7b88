import { pino } from "pino";
import t from "tap";
import { startKeySweep } from "../../../../src/server/node/tasks/idempotency-sweep.js";

t.test("the cleanup of expired idempotency keys only runs when it is due", async (t) => {
  let checks = 0;
  const sweptAfter: number[] = [];
  await new Promise<void>((resolve) => {
    const machine = {
      get isSweepDue() {
        return ++checks !== 2;
      },
      async sweep() {
        if (sweptAfter.push(checks) === 2) resolve();
        return { examined: 0, deleted: 0, wrapped: true };
      },
    };
    const upkeep = startKeySweep(machine, pino({ level: "silent" }));
    t.teardown(() => upkeep.stop());
  });
  t.same(sweptAfter, [1, 3]);
});
