import { writeFile } from "node:fs/promises";
import t from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { until } from "../../cluster/harness/wait.js";
import { configure } from "../../sequence/world.js";
import { archiveWorld, drawAndStop } from "../recovery/archive/archived-node.js";

const FIRST = { start: 1, maximum: 10, validFrom: "", validUntil: "" };
const EXPIRED = { start: 101, maximum: 900, validFrom: "", validUntil: "2020-01-01" };
const LAST = { start: 5001, maximum: 5100, validFrom: "", validUntil: "" };
const RANGES = [FIRST, EXPIRED, LAST];
/** Settings for a node whose changes don't reach the archive. */
const UNARCHIVED = { BACKUP_TO: "" };

// Each case has the settings that INV has in the archive. The replaced data then sets `RANGES`.
for (const [name, archived] of [
  ["passed an expired range", { ranges: RANGES }],
  ["added a range", { ranges: [FIRST] }],
  ["added the first list", { maximum: 10 }],
] as const) {
  t.test(`restore --replace only asks to skip usable numbers if the replaced data ${name}`, async (t) => {
    const world = await archiveWorld(t);
    const old = await world.start("node");
    // A definition can only list granted ranges from feature level 12.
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
    // The archive ends at 8. The replaced data also drew 9, 10 and 5001 to 5005, which is seven usable numbers.
    t.match(await replace("6"), { stderr: /--safety-distance to at least 7,/ });
    t.match(await replace("7"), { code: 0 });
    await addRangesAndDraw();
    const next = await drawAndStop(world, "node", 1, UNARCHIVED);
    // A change of the ranges during the pause counts the distance again.
    const distance = "ranges" in archived && archived.ranges === RANGES ? 7 : 14;
    t.equal(next, 5005 + distance + 1, "the distance follows the replaced numbers");
  });
}

t.test("after a restore, adding lost ranges again and importing their numbers repeats no number", async (t) => {
  const world = await archiveWorld(t);
  const env = { PORT: String((await freePorts(1, "127.0.0.1"))(1).rest) };
  const first = { ...FIRST, maximum: 23 };
  let node = await world.start("old", env);
  const template = "{PREFIX}{SEQ}";
  await node.run(configure("FULL", { template, start: 101, maximum: 103 }));
  await node.run(configure("IDLE", { template, maximum: 5 }));
  await node.run(configure("T", { template, maximum: 22, perTenant: true }));
  await node.run(configure("OLD", { template, ranges: [first, LAST] }));
  await node.run(configure("NEW", { template }));
  for (const prefix of ["FULL", "FULL", "IDLE", "OLD", "OLD", "OLD"]) await node.draw(prefix);
  await node.stop();
  t.match(await world.restore(world.archive, "new", "--safety-distance", "20"), { code: 0 });
  node = await world.start("new", env);

  for (const prefix of ["FULL", "acme:T", "NEW"]) {
    t.match(await node.folio("config", "add-range", prefix, "501", "600"), { code: 0 }, prefix);
  }
  await node.run(configure("OLD", { ranges: [{ ...first, validUntil: "2020-01-01" }, LAST] }));
  const lists = {
    FULL: "Number\nFULL103\nFULL501\nFULL502",
    IDLE: "Number\nIDLE1",
    "acme:T": "Number,Order\nT501,order-T501\nT502,order-T502\nT503,order-T503",
  };
  for (const [prefix, list] of Object.entries(lists)) {
    await writeFile(world.path("list.csv"), list);
    const { code, stderr } = await node.folio("import", prefix, world.path("list.csv"), "--write", "--reason", "lost");
    t.equal(code, 0, `${prefix} ${stderr}`);
  }
  t.match(await node.folio("end-skipping", "--reason", "imported"), { code: 0 });
  t.same([await node.draw("FULL"), await node.draw("acme:T")], [523, 524], "the distance follows the imports");
  t.same([await node.draw("OLD"), await node.draw("NEW")], [5021, 521], "and without one, it counts in the new ranges");
});
