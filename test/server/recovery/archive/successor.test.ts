import t from "tap";
import { asDrillId, planRetirement, retire } from "../../../../src/server/recovery/archive/histories.js";
import { readCatalog } from "../../../../src/server/recovery/archive/layout.js";
import { ID, ScriptedNode, Site } from "./scripted-node.js";

// The real archiver of an old cluster that keeps running, and of the clusters that were restored from it. `closure` is
// set while a node rejects callers. superseded.slow.test.ts has several nodes.

const MINUTE_MS = 60_000;
/** A minute, and the time that the successor and the old cluster need to act. */
const LOOK_MS = MINUTE_MS + 3000;
/** Stopped nodes read the archive at least every ten seconds. */
const LIFT_MS = 12_000;
const [SECOND, THIRD] = ["2".repeat(32), "3".repeat(32)];
const STOPPED = { scope: "writes", kind: "archiveSuperseded", stopsPeers: true };

async function running() {
  const site = new Site();
  const old = new ScriptedNode(site);
  await old.work(5);
  await site.pass(5000);
  return { site, old };
}

/** Starts a paused cluster with this node's data. */
async function restored(site: Site, from: ScriptedNode, id = SECOND, predecessors = [ID]): Promise<ScriptedNode> {
  const node = new ScriptedNode(site, { id, journal: new Map(from.journal), predecessors });
  node.draw(`the restore of ${id}`);
  await site.pass(5000);
  return node;
}

async function superseded() {
  const { site, old } = await running();
  const successor = await restored(site, old);
  successor.hasResumed = true;
  await site.pass(LOOK_MS);
  return { site, old, successor };
}

async function keep(site: Site, id: string): Promise<void> {
  await retire(site.target(), planRetirement(await readCatalog(site.target()), id));
}

t.test("a running cluster only warns of a paused successor, and stops within a minute once that resumes", async (t) => {
  const { site, old } = await running();
  const follower = new ScriptedNode(site, { journal: old.journal, isLeader: false });
  await site.pass(1000);
  const successor = await restored(site, old);
  await old.work(LOOK_MS / 1000, 1);
  t.match(old.status.problem, /has two histories/);
  await site.pass(25 * MINUTE_MS);
  t.same([old.closure, follower.closure], [undefined, undefined]);

  successor.hasResumed = true;
  await site.pass(LOOK_MS);
  for (const node of [old, follower]) {
    t.match(node.closure, STOPPED);
    t.notOk(node.closure?.isStale, "it still serves reads");
    t.match(node.status.problem, `\`folio start-afresh <archive> --keep ${ID}\``);
  }
  t.equal(successor.closure, undefined);
  t.equal(old.status.end?.index, old.journal.size, "the old cluster has archived its last draws");
});

t.test("a stopped cluster continues once its successor is given up, and stops again if that goes on", async (t) => {
  const { site, old, successor } = await superseded();
  await site.pass(5 * MINUTE_MS);
  await keep(site, ID);
  await site.pass(LIFT_MS);
  t.same([old.closure, old.status.problem], [undefined, ""]);
  await old.work(LOOK_MS / 1000, 1);
  t.equal(old.closure, undefined);
  successor.draw();
  await site.pass(LOOK_MS);
  t.match(old.closure, STOPPED);
});

t.test("keeping the successor doesn't let the old cluster continue", async (t) => {
  const { site, old } = await superseded();
  await keep(site, SECOND);
  await site.pass(LOOK_MS);
  t.match(old.closure, STOPPED);
});

t.test("an old cluster stays stopped when its successor is restored in turn", async (t) => {
  const { site, old, successor } = await superseded();
  const third = await restored(site, successor, THIRD, [ID, SECOND]);
  await site.pass(LOOK_MS);
  t.match(old.closure, { ...STOPPED, reason: SECOND });
  t.equal(successor.closure, undefined);
  third.hasResumed = true;
  await site.pass(LOOK_MS);
  t.match(old.closure, { ...STOPPED, reason: THIRD });
  t.match(successor.closure, STOPPED);
  t.equal(third.closure, undefined, "a predecessor that had resumed doesn't stop its successor");
});

t.test(
  "an unreachable, hanging or unmounted archive neither stops a cluster nor lets a stopped one go on",
  async (t) => {
    const faults: Record<string, (site: Site) => void> = {
      unreachable: (site) => Object.assign(site, { before: () => Promise.reject(new Error("503")) }),
      hanging: (site) => Object.assign(site, { before: () => new Promise(() => undefined) }),
      unmounted: (site) => Object.assign(site, { objects: new Map() }),
    };
    for (const [name, begin] of Object.entries(faults)) {
      const [healthy, stopped] = [await running(), await superseded()];
      for (const { site } of [healthy, stopped]) {
        begin(site);
        await site.pass(3 * MINUTE_MS);
      }
      t.equal(healthy.old.closure, undefined, name);
      t.match(stopped.old.closure, STOPPED, name);
    }
  },
);

t.test(
  "a successor that resumes during an outage stops the old cluster afterwards, whatever the clocks say",
  async (t) => {
    const { site, old } = await running();
    site.wallOffsetMs = -86_400_000;
    const successor = await restored(site, old);
    site.before = () => Promise.reject(new Error("503"));
    successor.hasResumed = true;
    await site.pass(2 * MINUTE_MS);
    site.before = () => undefined;
    await site.pass(LOOK_MS);
    t.match(old.closure, STOPPED);
  },
);

t.test("a cluster whose writes to the archive fail still stops for its successor", async (t) => {
  const { site, old } = await running();
  const successor = await restored(site, old);
  site.before = (call, key) => call === "write" && key.startsWith(ID) && Promise.reject(new Error("403"));
  old.draw();
  successor.hasResumed = true;
  await site.pass(LOOK_MS);
  t.match(old.closure, STOPPED);
});

t.test("a successor writes the marker that it has resumed once, and again if it is lost", async (t) => {
  const { site } = await superseded();
  site.calls.write = 0;
  await site.pass(11 * MINUTE_MS);
  t.equal(site.calls.write, 0);
  site.objects.delete(`${SECOND}/resumed`);
  await site.pass(11 * MINUTE_MS);
  t.same(site.keys("/resumed"), [`${SECOND}/resumed`]);
});

t.test("the look for a successor takes one listing a minute, even beside predecessors", async (t) => {
  const { site, old } = await superseded();
  await old.archiver.stop();
  site.calls.list = 0;
  await site.pass(5 * MINUTE_MS);
  t.equal(site.calls.list, 5);
});

t.test("a drill writes nothing to production's archive, even after it has resumed", async (t) => {
  const { site, old } = await running();
  const before = site.keys("");
  const drill = await restored(site, old, asDrillId(SECOND));
  drill.hasResumed = true;
  await drill.work(LOOK_MS / 1000, 1);
  t.same(site.keys(""), before);
  t.same([old.closure, old.status.problem], [undefined, ""]);
  t.equal(drill.closure, undefined);
  t.match(drill.status.problem, /is a drill, so it writes nothing/);
});

t.test("a drill with its own archive writes to it, but never that it has resumed", async (t) => {
  const site = new Site();
  const drill = new ScriptedNode(site, { id: asDrillId(SECOND), predecessors: [ID] });
  drill.hasResumed = true;
  await drill.work(5);
  await site.pass(1000);
  t.match(drill.status, { problem: /^$/, end: { index: drill.journal.size } });
  t.same(site.keys("/resumed"), []);
});
