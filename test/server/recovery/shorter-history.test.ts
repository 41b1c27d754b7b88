import t from "tap";
import { currentClusters } from "../../../src/server/recovery/archive/histories.js";
import { draw, NOVEMBER } from "../../sequence/world.js";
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
