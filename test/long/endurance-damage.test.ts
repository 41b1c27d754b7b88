import t from "tap";
import { flips } from "../../bench/endurance/flips.js";
import { endures } from "../cluster/harness/endurance.js";

t.test("a node on damaged files refuses clearly, or everything is as it was", (t) =>
  endures(t, flips, { count: 5, seed: 7 }),
);
