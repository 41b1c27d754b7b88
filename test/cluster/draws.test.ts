import t from "tap";
import { draws } from "../../bench/endurance/draws.js";
import { endures } from "./harness/endurance.js";

t.test(
  "64 callers over all nodes: no number twice, none missing, in real-time order, all of it in the audit trail",
  (t) => endures(t, draws, { clients: 64, thinkMs: 0, draws: 640 }),
);
