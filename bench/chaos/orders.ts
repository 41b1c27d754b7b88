import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "../../cluster/free-ports.js";
import { host } from "../../src/tools/cli/launcher/launcher.js";
import { ADMIN_KEY } from "../endurance/run-scenario.js";
import { Customers, judgeOrders, openShop, shopEnvironment } from "../lib/shop.js";
import { LeaderWatch } from "./leaders.js";
import type { ChaosOptions } from "./options.js";
import { aim, describeFault } from "./run.js";
import { plannedFaults } from "./schedule.js";
import { API_KEY } from "./systems/folio-connection.js";
import { localFolio } from "./systems/local-folio.js";

/** Injects faults until customers have placed all orders. @returns whether every check passed */
export async function runOrders(folder: string, options: ChaosOptions, say: (text: string) => void): Promise<boolean> {
  const shopPorts = await freePorts(options.nodes, host);
  const system = await localFolio(folder, options, options.build, (node) => ({
    ...shopEnvironment(shopPorts(node)),
    ADMIN_API_KEYS: `${ADMIN_KEY},${API_KEY}`,
  }));
  system.network.shape(() => options.link);
  const nodes = system.cluster.ids;
  const leaders = new LeaderWatch(system, nodes, () => performance.now());
  try {
    await system.start();
    const shop = await openShop(system.cluster, shopPorts);
    const customers = new Customers(shop, { clients: options.clients, draws: options.orders });
    const finished = customers.finish();
    let faultCount = 0;
    for (const planned of plannedFaults(options)) {
      await Promise.race([sleep(planned.afterMs), finished]);
      if (customers.isDone) break;
      const fault = aim(planned, nodes, await leaders.current());
      say(describeFault(fault));
      const heal = await system.injectors[planned.kind]?.(fault.nodes, planned);
      await sleep(planned.durationMs);
      await heal?.();
      faultCount++;
    }
    await finished;
    const { count, cancelled, faults } = await judgeOrders(shop, customers);
    const alarms = (await system.alarms()).map(({ message }) => message);
    const violations = [...faults, ...alarms, ...(await system.crashes())];
    say(`${faultCount} faults; ${count} orders placed, ${cancelled} of them cancelled`);
    for (const violation of violations) say(`WRONG: ${violation}`);
    if (violations.length === 0) say("each order has its own number, and the stock adds up");
    return violations.length === 0;
  } finally {
    await leaders.stop();
    await system.stop();
  }
}
