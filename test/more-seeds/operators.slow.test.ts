import t from "tap";
import { testBillingHistories } from "../server/recovery/operators/billing-histories.js";
import { testRandomHistories } from "../server/recovery/operators/random-histories.js";

// Continues ../server/recovery/operators/many-histories.slow.test.ts.

testRandomHistories(t, { nodes: 1, first: 11, last: 100 });
testRandomHistories(t, { nodes: 3, first: 3, last: 20 });
testBillingHistories(t, 7, 60);
