import t from "tap";
import { configure, draw, fullNumbers, NOVEMBER } from "../../sequence/world.js";
import { MemoryCluster, readArchive, restoreBackup } from "./memory-cluster.js";

async function drawAt(cluster: MemoryCluster, time: number) {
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
