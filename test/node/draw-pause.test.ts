import t, { type Test } from "tap";
import { DRAWS_PAUSED } from "../../src/node/draw-pause.js";
import { archiveWorld, drawAndStop, PROVENANCE } from "../recovery/archive/archived-node.js";

const PAUSING = { PAUSE_AFTER_RESTORE: "true" };
const PAUSED = { code: "NOT_EXECUTED", message: DRAWS_PAUSED };
const END_SKIPPING = { kind: "endSkipping", provenance: PROVENANCE, reason: "the lists agree" } as const;

/** A node that drew three numbers, and was restored with a safety distance of 10. It isn't started yet. */
async function restored(t: Test) {
  const world = await archiveWorld(t);
  t.equal(await drawAndStop(world, "old", 3, PAUSING), 3, "a new cluster isn't paused");
  t.match(await world.restore(world.archive, "new", "--safety-distance", "10"), { code: 0 });
  return world;
}

t.test("a restored node is ready, but draws nothing until the skipping has ended", async (t) => {
  const node = await (await restored(t)).start("new", PAUSING);
  await t.rejects(node.draw("INV"), PAUSED);
  await t.rejects(node.draw("NEW"), PAUSED);
  await node.waitsWith(/^$/);
  t.has(node.backend.cluster(), { ready: true, healthy: true, pausesAfterRestore: true, areDrawsPaused: true });

  await node.run(END_SKIPPING);
  t.equal(await node.draw("INV"), 14);
  t.has(node.backend.cluster(), { pausesAfterRestore: true, areDrawsPaused: false });
});

t.test("without the setting, a restored node draws at once", async (t) => {
  const node = await (await restored(t)).start("new");
  t.equal(await node.draw("INV"), 14);
  t.has(node.backend.cluster(), { pausesAfterRestore: false, areDrawsPaused: false, skipping: { distance: 10 } });
});
