import t, { type Test } from "tap";
import { DRAWS_PAUSED } from "../../../src/lib/restore-rule.js";
import type { Replica } from "../../../src/raft/host.js";
import type { ReadWaiter } from "../../../src/raft/replica/requests/reads.js";
import { DrawPause } from "../../../src/server/node/draw-pause.js";
import { until } from "../../cluster/harness/wait.js";
import { draw } from "../../sequence/world.js";
import { archiveWorld, drawAndStop, PROVENANCE } from "../recovery/archive/archived-node.js";

const DRAW = draw("INV", { provenance: PROVENANCE });
const PAUSED = { code: "NOT_EXECUTED", message: DRAWS_PAUSED };
const END_SKIPPING = { kind: "endSkipping", provenance: PROVENANCE, reason: "the lists agree" } as const;

/** A node that drew three numbers, and was restored with a safety distance of 10. It isn't started yet. */
async function restored(t: Test) {
  const world = await archiveWorld(t);
  await drawAndStop(world, "old", 3);
  t.match(await world.restore(world.archive, "new", "--safety-distance", "10"), { code: 0 });
  return world;
}

t.test("a restored node is ready, but draws nothing until the pause has ended, and logs both", async (t) => {
  const node = await (await restored(t)).start("new");
  await t.rejects(node.run(DRAW), PAUSED);
  await t.rejects(node.run({ ...DRAW, prefix: "NEW" }), PAUSED);
  await node.waitsWith(/^$/);
  t.has(node.backend.cluster(), { ready: true, healthy: true, pause: { distance: 10 } });
  const logged = (text: string) => node.log.filter((line) => line.includes(text));
  await until(() => logged(DRAWS_PAUSED).length > 0);

  await node.run(END_SKIPPING);
  t.has(await node.run(DRAW), { ranges: [{ first: 14 }] });
  t.equal(node.backend.cluster().pause, undefined);
  await until(() => logged("draws have resumed").length > 0);
  t.match(logged(DRAWS_PAUSED), [/"level":"warn"/]);
});

t.test("a restore with a distance of 0 pauses nothing", async (t) => {
  const world = await archiveWorld(t);
  await drawAndStop(world, "old", 3);
  const { stdout } = await world.restore(world.archive, "new", "--safety-distance", "0");
  t.match(stdout, "Nothing is paused");
  const node = await world.start("new");
  t.has(await node.run(DRAW), { ranges: [{ first: 4 }] });
  t.notMatch(node.log.join(), /paused|resumed/);
});

/** A pause over a node whose reads wait until the test ends them. */
function waitingNode(known: { readonly isStarting: boolean; readonly isPaused: boolean }) {
  const reads: ReadWaiter[] = [];
  const view = { refusal: "" } as ReturnType<Replica["view"]>;
  const read = (_deadlineMs: number, waiter: ReadWaiter) => void reads.push(waiter);
  let { isPaused } = known;
  const machine = { isPaused: (prefix: string) => isPaused && prefix === "INV", takesNumbers: () => true };
  const pause = new DrawPause({ isStarting: known.isStarting, read, view: () => view }, machine);
  return {
    pause,
    view,
    draw: () => pause.proposeUnlessPaused(draw("INV"), 5000, async (restMs) => restMs),
    catchUp: (isPausedNow: boolean) => {
      isPaused = isPausedNow;
      for (const waiter of reads) waiter.ready();
    },
    timeOut: () => reads.pop()?.fail("The read timed out."),
  };
}

t.test(
  "a draw only waits if its node is starting or its sequence is paused, and other commands never do",
  async (t) => {
    const passes = (isStarting: boolean, isPaused: boolean) =>
      [draw("INV"), END_SKIPPING].map((command) => waitingNode({ isStarting, isPaused }).pause.letsPass(command));
    t.same(passes(false, false), [true, true]);
    t.same(passes(true, false), [false, true]);
    t.same(passes(false, true), [false, true]);
    t.equal(waitingNode({ isStarting: false, isPaused: true }).pause.letsPass(draw("RESUMED")), true);
  },
);

t.test("a node that hasn't caught up decides after it has", async (t) => {
  const empty = waitingNode({ isStarting: true, isPaused: false });
  const rejected = empty.draw();
  empty.catchUp(true);
  await t.rejects(rejected, PAUSED);

  const follower = waitingNode({ isStarting: false, isPaused: true });
  const proposed = follower.draw();
  follower.catchUp(false);
  t.ok((await proposed) < 5000, "the wait counts against the deadline");
});

t.test("a node that can't catch up proposes nothing, and says why", async (t) => {
  const node = waitingNode({ isStarting: true, isPaused: false });
  for (const refusal of ["", "No leader is known."]) {
    const drawing = node.draw();
    Object.assign(node.view, { refusal });
    node.timeOut();
    await t.rejects(drawing, { code: "NOT_EXECUTED", message: refusal || "The read timed out." });
  }
});
