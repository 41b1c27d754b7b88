import { pino } from "pino";
import t from "tap";
import { watchTypos } from "../../../../src/server/node/tasks/warnings.js";
import { until } from "../../../cluster/harness/wait.js";
import { draw, NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../../api/harness/domain-backend.js";

t.test(
  "a new prefix that looks like a typo is logged once, but similar prefixes such as TILL1 and TILL2 aren't",
  async (t) => {
    const world = new NumberingWorld();
    const warned: string[] = [];
    const write = (line: string) => warned.push(`${JSON.parse(line).prefix} ${JSON.parse(line).meant}`);
    const watch = watchTypos(await domainBackend(t, world), pino({ level: "warn" }, { write }));
    const drawFrom = (...prefixes: readonly string[]) => {
      for (const prefix of prefixes) {
        world.time++;
        watch(world.drawn(draw(prefix)));
      }
    };
    for (const prefix of ["INV", "PO", "TILL1"]) world.configured(prefix, {});
    drawFrom("SO", "TILL2", "INV2", "SHOP-A", "SHOP-B", "ORDER", "INVV");
    await until(() => warned.length > 0);
    drawFrom("INVV", "ODRER");
    await until(() => warned.length > 1);
    // Each warning is the new prefix, followed by the existing prefix that was probably meant.
    t.same(warned, ["INVV INV", "ODRER ORDER"]);
  },
);
