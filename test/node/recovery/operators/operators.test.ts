import t from "tap";
import { playHistory, type Script, shrinkHistory } from "./run.js";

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
