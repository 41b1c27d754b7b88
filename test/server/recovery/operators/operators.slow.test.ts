import t from "tap";
import { playHistory, type Script, shrinkHistory } from "./run.js";

/**
 * Each seed generates a history: a random series of draws, failures and operator commands such as restores. A history
 * that fails is shrunk to the steps that matter. test/server/recovery/operators/many-histories.slow.test.ts runs many more.
 */
const SCRIPTS: readonly Script[] = [
  ...[1, 2, 3, 5, 8].map((seed) => ({ seed, nodes: 1 }) as const),
  { seed: 1, nodes: 3 },
];

for (const script of SCRIPTS) {
  t.test(
    `the manual's promises hold in the operator's history ${script.seed} with ${script.nodes} node(s)`,
    async (t) => {
      const { failure } = await playHistory(script);
      t.equal(failure && (await shrinkHistory(script)), undefined);
    },
  );
}
