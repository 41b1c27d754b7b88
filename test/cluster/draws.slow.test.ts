import t from "tap";
import { draws } from "../../bench/endurance/draws.js";
import { endures } from "./harness/endurance.js";

// `endures` runs a short version of the endurance scenario `draws`, and fails if its checks find a violation.
t.test("64 concurrent callers across all nodes get unique, gapless, audited numbers in real-time order", (t) =>
  endures(t, draws, { clients: 64, thinkMs: 0, draws: 640 }),
);
