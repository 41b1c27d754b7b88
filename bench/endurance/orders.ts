import { Customers, judgeOrders, openShop, shopEnvironment } from "../lib/shop.js";
import { agreedLeader, until } from "./rest-calls.js";
import type { Findings, Scenario } from "./scenario.js";

const NODES = 3;

export const orders: Scenario = {
  name: "orders",
  tls: "never",
  about: "customers place and cancel orders while nodes are killed: each order has its number and its pieces",
  defaults: { clients: 64, draws: 10_000, rounds: 5 },
  async run(context): Promise<Findings> {
    const { parameters, say } = context;
    // The second half of the ports is for the shop.
    const ports = await context.ports(2 * NODES);
    const more = (id: number) => ports(NODES + id);
    const cluster = await context.cluster({ nodes: NODES, ports, env: (id) => shopEnvironment(more(id)) });
    const shop = await openShop(cluster, more);
    const began = performance.now();
    const customers = new Customers(shop, parameters);
    for (let round = 0; round < parameters.rounds && !customers.isDone; round++) {
      const leader = await agreedLeader(cluster);
      const id = round % 2 === 0 ? leader : (cluster.ids.find((other) => other !== leader) ?? leader);
      await cluster.kill(id, "SIGKILL");
      const before = customers.placed.length;
      await until("orders go on", () => customers.isDone || customers.placed.length >= before + parameters.clients);
      await cluster.restart(id);
      say(`node ${id} was killed and is back; ${customers.placed.length} orders so far`);
    }
    await customers.finish();
    const seconds = (performance.now() - began) / 1000;
    const { count, cancelled, faults } = await judgeOrders(shop, customers);
    return {
      tables: [
        {
          title: `${parameters.clients} customers`,
          head: ["orders", "cancelled", "orders per second"],
          rows: [[count, cancelled, (count / seconds).toFixed(0)]],
        },
      ],
      faults,
      misses: [],
    };
  },
};
