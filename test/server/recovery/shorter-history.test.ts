import t from "tap";
import { currentClusters } from "../../../src/server/recovery/archive/histories.js";
import { draw, NOVEMBER, reset } from "../../sequence/world.js";
import {
  archiveOf,
  type Backup,
  MemoryCluster,
  readArchive,
  recoverSurvivor,
  restoreBackup,
} from "./memory-cluster.js";

const [OLD, NEW] = ["a".repeat(32), "b".repeat(32)];
const RESTORE = { clusterId: NEW, safetyDistance: 0, now: NOVEMBER + 1000 };

async function drawAndBackUp(cluster: MemoryCluster, prefix: string, draws: number, time: number): Promise<Backup> {
  for (let count = 0; count < draws; count++) await cluster.run(draw(prefix), time);
  return cluster.backUp();
}

t.test("a cluster that was recovered from a survivor replaces a history that ends before its data", async (t) => {
  const old = await MemoryCluster.create(OLD);
  const archived = await drawAndBackUp(old, "S", 1, NOVEMBER);
  const recovered = await recoverSurvivor(await drawAndBackUp(old, "S", 2, NOVEMBER), RESTORE);
  const { catalog } = await archiveOf([archived, await recovered.backUp()]);
  t.same(
    currentClusters(catalog).map(({ id }) => id),
    [NEW],
  );
});

t.test("a restore sees the old nodes' later draws, even if a disk copy archived more entries elsewhere", async (t) => {
  const old = await MemoryCluster.create(OLD);
  const file = await drawAndBackUp(old, "S", 1, NOVEMBER);
  // A copy of the old cluster's disk has the same cluster id, but draws from another sequence and has a longer log.
  const ofCopy = await drawAndBackUp(await MemoryCluster.create(OLD), "COPY", 10, NOVEMBER);
  const restored = await restoreBackup(file, { ...RESTORE, later: await readArchive([ofCopy], file) });
  const ofOldNodes = await drawAndBackUp(old, "S", 3, NOVEMBER + 2000);
  const ofRestored = await restored.backUp();
  // `reaches` lists the highest counter that the archive's other histories reached in each series.
  const later = await readArchive([ofOldNodes, ofRestored], ofRestored);
  t.match(
    later?.reaches.filter(({ prefix }) => prefix === "S"),
    [{ highest: 4, hasDrawn: true }],
  );
});

t.test("a drill that was restored from a disk copy doesn't replace production's shorter history", async (t) => {
  const production = await drawAndBackUp(await MemoryCluster.create(OLD), "S", 1, NOVEMBER);
  const drill = await restoreBackup(
    await drawAndBackUp(await MemoryCluster.create(OLD), "COPY", 10, NOVEMBER),
    RESTORE,
  );
  const { catalog } = await archiveOf([production, await drill.backUp()]);
  t.same(
    currentClusters(catalog)
      .map(({ id }) => id)
      .sort(),
    [OLD, NEW],
  );
});

t.test("a restore of a longer and later history skips what the replaced data drew before that ended", async (t) => {
  const production = await MemoryCluster.create(OLD);
  await drawAndBackUp(production, "S", 3, NOVEMBER);
  // Now only the journal shows those draws.
  await production.run(reset("S", 0, { force: true }), NOVEMBER);
  const other = await MemoryCluster.create("c".repeat(32));
  await other.run(draw("S"), NOVEMBER + 500);
  const longer = await drawAndBackUp(other, "DRILL", 10, NOVEMBER + 500);
  const restored = await restoreBackup(longer, RESTORE, await production.backUp());
  t.match(await restored.run(draw("S"), RESTORE.now), { ranges: [{ first: 4 }] });
});
