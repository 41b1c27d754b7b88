import t from "tap";
import { testBillingHistories } from "../../recovery/operators/billing-histories.js";
import { testRandomHistories } from "../../recovery/operators/random-histories.js";
import { RARE_HISTORIES } from "../../recovery/operators/rare-histories.js";
import { playHistory } from "../../recovery/operators/run.js";

// An operator history is a seeded, random series of draws, failures and commands such as restores, during which the
// manual's guarantees are checked.

testRandomHistories(t, { nodes: 1, first: 1, last: 10 });
testRandomHistories(t, { nodes: 3, first: 1, last: 2 });
testBillingHistories(t, 1, 6);

for (const { title, script } of RARE_HISTORIES) {
  t.test(title, async (t) => {
    t.equal((await playHistory(script)).failure, undefined);
  });
}
