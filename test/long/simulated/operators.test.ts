import t from "tap";
import { RARE_HISTORIES } from "../../recovery/operators/rare-histories.js";
import { playHistory } from "../../recovery/operators/run.js";

// An operator history is a seeded, random series of draws, failures and commands such as restores, during which the
// manual's guarantees are checked.

for (const [nodes, count] of [
  [1, 100],
  [3, 20],
] as const) {
  t.test(
    `the documented guarantees hold in ${count} random histories of operators with ${nodes} node(s)`,
    async (t) => {
      const failures: string[] = [];
      for (let seed = 1; seed <= count; seed++) {
        const { failure } = await playHistory({ seed, nodes });
        if (failure !== undefined) failures.push(`seed ${seed}: ${failure}`);
      }
      t.same(failures, []);
    },
  );
}

for (const { title, script } of RARE_HISTORIES) {
  t.test(title, async (t) => {
    t.equal((await playHistory(script)).failure, undefined);
  });
}
