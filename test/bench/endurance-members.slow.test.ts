import t from "tap";
import { growth } from "../../bench/endurance/growth.js";
import { orders } from "../../bench/endurance/orders.js";
import { stores } from "../../bench/endurance/stores.js";
import { tenantImport } from "../../bench/endurance/tenant-import.js";
import { twoFailures } from "../../bench/endurance/two-failures.js";
import { endures } from "../cluster/harness/endurance.js";
import { InProcessNode } from "../cluster/harness/in-process-node.js";

t.test("a cluster under load grows to five nodes, then shrinks to three by removing nodes including the leader", (t) =>
  endures(t, growth, { clients: 3, rounds: 1 }, { run: InProcessNode.start }),
);

t.test("two of five nodes are killed under load: no call fails", (t) =>
  endures(t, twoFailures, { clients: 3, count: 1 }),
);

t.test("inventory totals stay consistent when several stores sell the same product while nodes are killed", (t) =>
  endures(t, stores, { count: 1, rounds: 1 }),
);

t.test("an import of many tenants that is killed and run again leaves each with the right next number", (t) =>
  endures(t, tenantImport, { count: 60, draws: 5 }, { run: InProcessNode.start }),
);

t.test("orders placed and cancelled while a node is killed end up with consistent numbers and stock", (t) =>
  endures(t, orders, { draws: 150, rounds: 1 }),
);
