import t from "tap";
import { playHistory, shrinkHistory } from "./run.js";

for (const seed of [1, 2, 3, 5, 8]) {
  t.test(`the manual's promises hold in the operator's history ${seed}`, async (t) => {
    const { failure } = await playHistory(seed);
    t.equal(failure && (await shrinkHistory(seed)), undefined);
  });
}
