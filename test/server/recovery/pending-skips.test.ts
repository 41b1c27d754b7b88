import t from "tap";
import { readIncompleteness } from "../../../src/sequence/public/queries.js";
import { batch, configure, draw, fullNumbers, importing, NOVEMBER, reset } from "../../sequence/world.js";
import { MemoryCluster, readArchive, restoreBackup } from "./memory-cluster.js";
import { END_PAUSE, resume } from "./resuming.js";

async function drawAt(cluster: MemoryCluster, time: number) {
  await cluster.run(resume("A"), time);
  const result = await cluster.run(draw("A"), time);
  return result.kind === "drawn" ? fullNumbers(result) : result;
}

t.test("a restore without a distance inherits the pending skips of a competing history", async (t) => {
  // A pending skip is a jump that a restore has recorded for a sequence's next draw. Two clusters are restored from
  // backups of this one. The second restore has no safety distance, but finds the first one's in the archive (`later`).
  const original = await MemoryCluster.create("a".repeat(32));
  await original.run(draw("OTHER"), NOVEMBER);
  const early = await original.backUp();
  await original.run(configure("A", { template: "A-{SEQ}", resetRule: "never" }), NOVEMBER);
  await original.run(draw("A"), NOVEMBER + 1000);
  const late = await original.backUp();
  t.same(await drawAt(original, NOVEMBER + 2000), ["A-2"], "no backup has this number");

  // The early backup has no sequence A, so this restore can't advance it. It only records a skip for A's first draw.
  const competing = await restoreBackup(early, {
    clusterId: "b".repeat(32),
    safetyDistance: 10,
    now: NOVEMBER + 3000,
    later: await readArchive([late], early),
  });
  const restored = await restoreBackup(late, {
    clusterId: "c".repeat(32),
    safetyDistance: 0,
    now: NOVEMBER + 4000,
    later: await readArchive([late, await competing.backUp()], late),
  });
  // The backup ends at A-1, and the competing restore's distance of 10 skips.
  t.same(await drawAt(restored, NOVEMBER + 5000), ["A-12"]);
});

const FORMAT = configure("A", { template: "A-{SEQ}", resetRule: "never" });
const restoring = (letter: string, safetyDistance: number) => ({
  clusterId: letter.repeat(32),
  safetyDistance,
  now: NOVEMBER,
});

t.test("a second restore adds its distance to the pending skip of a sequence that is still lost", async (t) => {
  const original = await MemoryCluster.create("a".repeat(32));
  await original.run(draw("OTHER"), NOVEMBER);
  const early = await original.backUp();
  for (const command of [FORMAT, batch("A", 5)]) await original.run(command, NOVEMBER);
  const later = await readArchive([await original.backUp()], early);
  const first = await restoreBackup(early, { ...restoring("b", 10), later });
  const paused = await first.backUp();
  await first.run(FORMAT, NOVEMBER);
  t.same(await drawAt(first, NOVEMBER), ["A-16"]);

  const second = await restoreBackup(paused, restoring("c", 1));
  for (const command of [resume("OTHER"), END_PAUSE, FORMAT]) await second.run(command, NOVEMBER);
  t.same(await drawAt(second, NOVEMBER), ["A-17"]);
});

t.test("after a second restore during the pause, both distances follow an import", async (t) => {
  const original = await MemoryCluster.create("a".repeat(32));
  await original.run(draw("OTHER"), NOVEMBER);
  const first = await restoreBackup(await original.backUp(), restoring("b", 10));
  const second = await restoreBackup(await first.backUp(), restoring("c", 5));
  for (const command of [FORMAT, importing("A", 1)]) await second.run(command, NOVEMBER);
  t.same(await drawAt(second, NOVEMBER), ["A-17"]);
});

t.test("replaced data that ends before a counter restarted doesn't keep a list from being complete", async (t) => {
  const original = await MemoryCluster.create("a".repeat(32));
  for (const command of [FORMAT, batch("A", 5)]) await original.run(command, NOVEMBER);
  const behind = await original.backUp();
  for (const command of [configure("A", { template: "B-{SEQ}" }), reset("A", 0), draw("A")])
    await original.run(command, NOVEMBER);
  const restored = await restoreBackup(await original.backUp(), restoring("b", 10), behind);
  t.same((await restored.query(readIncompleteness, { prefix: "A" })).lacking, []);
});
