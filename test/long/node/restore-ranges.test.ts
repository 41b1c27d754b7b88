import t from "tap";
import { until } from "../../cluster/harness/wait.js";
import { archiveWorld, drawAndStop } from "../../node/recovery/archive/archived-node.js";
import { configure } from "../../sequence/world.js";

const FIRST = { start: 1, maximum: 10, validFrom: "", validUntil: "" };
const EXPIRED = { start: 101, maximum: 900, validFrom: "", validUntil: "2020-01-01" };
const LAST = { start: 5001, maximum: 5100, validFrom: "", validUntil: "" };
const RANGES = [FIRST, EXPIRED, LAST];
const UNARCHIVED = { BACKUP_TO: "" };

for (const [name, archived] of [
  ["passed an expired range", { ranges: RANGES }],
  ["added a range", { ranges: [FIRST] }],
  ["added the first list", { maximum: 10 }],
] as const) {
  t.test(`restore --replace only asks to skip usable numbers if the replaced data ${name}`, async (t) => {
    const world = await archiveWorld(t);
    const old = await world.start("node");
    await until(() => old.backend.cluster().level >= 12);
    await old.run(configure("INV", archived));
    await old.draw("INV", { count: 8, batch: true });
    await old.stop();
    const addRangesAndDraw = async (...counts: number[]) => {
      const node = await world.start("node", UNARCHIVED);
      await until(() => node.backend.cluster().level >= 12);
      await node.run(configure("INV", { ranges: RANGES }));
      for (const count of counts) await node.draw("INV", { count, batch: true });
      await node.stop();
    };
    await addRangesAndDraw(2, 5);
    const replace = (distance: string) =>
      world.restore(world.archive, "node", "--safety-distance", distance, "--replace");
    t.match(await replace("6"), { stderr: /--safety-distance to at least 7,/ });
    t.match(await replace("7"), { code: 0 });
    await addRangesAndDraw();
    const next = await drawAndStop(world, "node", 1, UNARCHIVED);
    t.ok(next > 5005 && next <= 5005 + 7 + 1, `${next} follows the replaced numbers`);
  });
}
