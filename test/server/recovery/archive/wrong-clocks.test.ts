import t from "tap";
import { DAY_MS } from "../../../../src/lib/time.js";
import { ScriptedNode, Site } from "./scripted-node.js";

// A `Site` is an in-memory archive with a simulated clock; `wallOffsetMs` makes that clock wrong. A `ScriptedNode` runs
// the real archiver on it.

const LIMITS = { upkeepIntervalMs: 2000 };

/** Moves the clock, then draws until the leader has pruned. */
async function workAt(site: Site, node: ScriptedNode, day: number): Promise<void> {
  site.wallOffsetMs = day * DAY_MS;
  await node.work(5);
}

/** The day on which each full backup in the archive was taken, counted from the simulated clock's start. */
const fullDays = (site: Site) =>
  site.keys(".backup").map((key) => Math.round((Number(key.split("-")[1]) - 1_800_000_000_000) / DAY_MS));

t.test("daily full backups go on after the clock was ahead", async (t) => {
  const site = new Site();
  const node = new ScriptedNode(site, { limits: LIMITS });
  for (const day of [0, 180, 1, 2, 3]) await workAt(site, node, day);
  t.same(fullDays(site), [0, 180, 1, 2, 3]);
  t.equal(node.status.problem, "");
});

// A full backup expires after seven days. Its age is the sum of the intervals between it and the later backups. Each
// interval counts as at most two days, and as zero if the clock went back.
t.test("when the clock jumps ahead, pruning counts the jump as two days at most", async (t) => {
  const site = new Site();
  const node = new ScriptedNode(site, { limits: LIMITS });
  for (const day of [0, 1, 2, 3, 180]) await workAt(site, node, day);
  t.same(fullDays(site), [0, 1, 2, 3, 180]);
  for (const day of [4, 5, 6, 7]) await workAt(site, node, day);
  t.same(fullDays(site), [1, 2, 3, 180, 4, 5, 6, 7], "seven days are kept, and the set-back counts as none");
});

for (const jumpMs of [180_000, 40 * DAY_MS, -40 * DAY_MS]) {
  t.test(`a clock that is off by ${jumpMs / 1000} s shows no lag on a leader or a new follower`, async (t) => {
    const site = new Site();
    const leader = new ScriptedNode(site);
    await leader.work(5);
    leader.draw();
    site.wallOffsetMs = jumpMs;
    const follower = new ScriptedNode(site, { journal: leader.journal, isLeader: false });
    const lags = [leader.status.lagMs];
    for (let step = 0; step < 40; step++) {
      await site.pass(500);
      lags.push(leader.status.lagMs, follower.status.lagMs);
    }
    t.ok(Math.max(...lags) < 2000, `the lag stays below 2 s: ${Math.max(...lags)} ms`);
  });
}

t.test("a backward jump doesn't hide real lag", async (t) => {
  const site = new Site();
  const leader = new ScriptedNode(site);
  await leader.work(5);
  site.before = (call) => (call === "write" ? Promise.reject(new Error("full")) : undefined);
  await leader.work(300);
  site.wallOffsetMs = -DAY_MS;
  await leader.work(300);
  t.ok(Math.abs(leader.status.lagMs - 600_000) < 2000, `the lag is ten minutes: ${leader.status.lagMs} ms`);
});
