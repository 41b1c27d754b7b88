import t from "tap";
import { ID, ScriptedNode, Site } from "./scripted-node.js";

// `site` is an in-memory archive with a simulated clock, and `site.before` runs before each call to it, to inject
// faults. `node` runs the real archiver: `work` draws for that many seconds, and `closure` is set while it rejects
// callers.

const MINUTE_MS = 60_000;
/** Slightly more than the interval at which a leader checks its archive. */
const UPKEEP_MS = 10 * MINUTE_MS + 5000;
const refuse = () => Promise.reject(new Error("503"));
const hang = () => new Promise(() => undefined);

async function running(script: ConstructorParameters<typeof ScriptedNode>[1] = {}) {
  const site = new Site();
  const node = new ScriptedNode(site, script);
  await node.work(10);
  return { site, node };
}

/** A node that starts with an old copy of the data, after the cluster has stopped. */
async function rolledBack(before: Site["before"]) {
  const { site, node } = await running();
  const journal = new Map([...node.journal].slice(0, 5));
  await node.archiver.stop();
  site.before = before;
  return { site, node: new ScriptedNode(site, { journal }) };
}

t.test("an intact archive is never repaired", async (t) => {
  const { site, node } = await running();
  await node.work(1300, 0.1);
  t.match(node.status, { problem: /^$/, lagMs: 0 });
  t.equal(site.keys(".backup").length, 1);
});

for (const [seconds, idleSeconds] of [
  [0.5, 0],
  [2, 0],
  [60, 0],
  [5, 20],
] as const) {
  t.test(
    `the archive recovers after ${seconds} s of draws and ${idleSeconds} s of idling on an unmounted target`,
    async (t) => {
      const { site, node } = await running({ predecessors: ["a".repeat(32)] });
      const share = site.objects;
      site.objects = new Map();
      await node.work(seconds);
      await site.pass(idleSeconds * 1000);
      // The "continues-…" marker names the cluster that this one was restored from.
      if (seconds >= 5) t.ok(site.objects.has(`${ID}/continues-${"a".repeat(32)}`), "the marker is written again");
      site.objects = share;
      await (idleSeconds === 0 ? node.work(10) : site.pass(MINUTE_MS));
      t.ok(await site.canRestore(node));
      t.match(node.status, { problem: /check that it is mounted/, lagMs: 0 });
      t.equal(node.closure, undefined);
      await site.pass(61 * MINUTE_MS);
      t.equal(node.status.problem, "", "the alert clears");
    },
  );
}

const DAMAGE: Record<string, (site: Site) => unknown> = {
  "a deleted segment": (site) => site.objects.delete(site.keys(".log")[3] ?? ""),
  "a deleted last segment": (site) => site.objects.delete(site.keys(".log").at(-1) ?? ""),
  "a damaged last segment": (site) => site.objects.set(site.keys(".log").at(-1) ?? "", Buffer.from("x")),
  "a deleted full backup": (site) => site.objects.delete(site.keys(".backup")[0] ?? ""),
  "an emptied folder": (site) => site.objects.clear(),
  "a last segment in Glacier": (site) => {
    site.before = (call) => call === "read" && refuse();
  },
};

for (const [name, damage] of Object.entries(DAMAGE)) {
  for (const finder of ["an idle leader", "a new leader"]) {
    // A new leader never knew that the deleted segment existed, so it archives those entries again without an alert.
    const isNoticed = !(name === "a deleted last segment" && finder === "a new leader");
    t.test(`${finder} repairs ${name}, once`, async (t) => {
      const { site, node } = await running();
      await site.pass(UPKEEP_MS);
      damage(site);
      const fulls = site.keys(".backup").length;
      if (finder === "a new leader") node.role.term++;
      await site.pass(finder === "a new leader" ? 5000 : UPKEEP_MS);
      t.ok(await site.canRestore(node));
      if (isNoticed) t.match(node.status.problem, /need a new full backup/);
      await site.pass(2 * UPKEEP_MS);
      t.equal(site.keys(".backup").length, fulls + (isNoticed ? 1 : 0));
    });
  }
}

t.test("segments written by a copy of the cluster cause an alert and one full backup, even under load", async (t) => {
  const { site, node } = await running();
  const copy = new ScriptedNode(site, { journal: new Map(node.journal) });
  await site.pass(1000);
  for (let count = 0; count < 3; count++) copy.draw("copy");
  await copy.archiver.stop();
  await node.work(30);
  t.notOk(await site.canRestore(node));
  await node.work(1900, 0.1);
  t.ok(await site.canRestore(node));
  t.match(node.status.problem, /no copy of the cluster/);
  t.equal(site.keys(".backup").length, 2);
});

t.test("a leader stops issuing numbers if the archive has entries beyond the end of its log", async (t) => {
  const { site, node } = await running();
  const copy = new ScriptedNode(site, { journal: new Map(node.journal) });
  await copy.work(5);
  await copy.archiver.stop();
  await site.pass(UPKEEP_MS);
  const problems = new Set<string>();
  for (let seconds = 0; seconds < 40; seconds++) await site.pass(1000).then(() => problems.add(node.status.problem));
  t.match([...problems].at(-1), /extends to entry .* a new, empty BACKUP_TO/);
  t.match(node.closure, { scope: "writes" });

  // Keys start with the cluster's id, so changing the first character makes them another cluster's.
  site.objects = new Map([...site.objects].map(([key, bytes]) => [key.replace(/^./, "d"), bytes]));
  await site.pass(MINUTE_MS);
  t.match(node.closure, { scope: "writes" }, "writes stay blocked when the archive holds another cluster's objects");
});

t.test("a periodic archive check lists only a few folders, but eventually finds an old missing segment", async (t) => {
  const { site, node } = await running({ limits: { revisitedFolders: 5 } });
  for (let folders = 0; folders < 20; folders++) {
    for (let count = 0; count < 1000; count++) node.draw();
    await site.pass(500);
  }
  await site.pass(UPKEEP_MS);
  site.objects.delete(site.keys(".log").at(-3) ?? "");
  site.calls.list = 0;
  await site.pass(UPKEEP_MS);
  const looks = UPKEEP_MS / MINUTE_MS;
  t.ok(site.calls.list <= 20 + looks, `${site.calls.list} listings`);
  await site.pass(3 * UPKEEP_MS);
  t.ok(await site.canRestore(node));
});

t.test("segments are written while a check waits for its listings", async (t) => {
  const { site, node } = await running();
  site.before = (call) => call === "list" && hang();
  await site.pass(UPKEEP_MS);
  await node.work(5);
  t.ok(await site.canRestore(node));
});

t.test("a failing check is reported as a problem, although segments are still written", async (t) => {
  const { site, node } = await running();
  site.before = (call) => call === "list" && refuse();
  await site.pass(UPKEEP_MS);
  await node.work(5);
  t.match(node.status, { problem: /can't be reached or written \(.*503/ });
  site.before = () => undefined;
  t.ok(await site.canRestore(node));
  await site.pass(UPKEEP_MS);
  t.equal(node.status.problem, "");
});

t.test("a failing full backup is reported as a problem and as lag, and is retried with backoff", async (t) => {
  const { site, node } = await running({ limits: { fullAfterMs: 20_000 } });
  let attempts = 0;
  site.before = (call, key) => call === "write" && key.endsWith(".backup") && ++attempts && refuse();
  await node.work(300, 0.5);
  t.match(node.status.problem, /A full backup can't be written .*503/);
  t.ok(node.status.lagMs > 4 * MINUTE_MS);
  t.ok(attempts <= 8, `${attempts} attempts`);
  site.before = () => undefined;
  await site.pass(UPKEEP_MS);
  t.match(node.status, { problem: /^$/, lagMs: 0 });
});

t.test("an outage is retried with back-off, and the leader catches up soon after", async (t) => {
  const { site, node } = await running();
  site.before = refuse;
  site.calls.write = 0;
  await node.work(120);
  t.ok(site.calls.write <= 30, `${site.calls.write} writes`);
  site.before = () => undefined;
  await site.pass(10_000);
  t.ok(await site.canRestore(node));
  t.match(node.status, { problem: /^$/, lagMs: 0 });
});

t.test("a hanging archive store is reported as a problem and as lag, even by a new leader", async (t) => {
  for (const isNew of [false, true]) {
    const { site, node } = await running();
    site.before = hang;
    if (isNew) node.role.term++;
    await node.work(70);
    t.match(node.status.problem, /no response/);
    t.ok(node.status.lagMs > MINUTE_MS);
  }
});

t.test("a new leader that has listed the archive reports the whole lag, even if the store then hangs", async (t) => {
  const { site, node } = await running();
  const follower = new ScriptedNode(site, { journal: node.journal, isLeader: false });
  await node.work(5);
  site.before = (call) => call !== "list" && hang();
  await node.work(95);
  node.role.isLeader = false;
  Object.assign(follower.role, { isLeader: true, term: 2 });
  await node.work(115);
  t.equal(Math.round(follower.status.lagMs / 10_000), 21, "210 s");
});

t.test("a new leader reports no lag for entries that its predecessor may have archived", async (t) => {
  const { site, node } = await running();
  const follower = new ScriptedNode(site, { journal: node.journal, isLeader: false });
  await node.work(300, 0.2);
  await node.archiver.stop();
  Object.assign(follower.role, { isLeader: true, term: 2 });
  t.equal(follower.status.lagMs, 0, "at the moment of its election");
  site.before = refuse;
  await node.work(100);
  t.equal(Math.round(follower.status.lagMs / 10_000), 10, "if it can't read the archive, it counts from its election");
});

t.test("an empty node creates no cluster while the archive fails or hangs, however long that takes", async (t) => {
  for (const before of [refuse, hang]) {
    const site = new Site();
    site.before = before;
    const { archiver } = new ScriptedNode(site, { isLeader: false });
    await site.pass(UPKEEP_MS);
    t.match(archiver.bootstrapVeto(), /can't be read .* it may hold numbers that a new cluster would issue again/);
  }
});

t.test("a rolled-back node never serves, even while the archive fails or responds slowly", async (t) => {
  let site: Site | undefined;
  const hiccups: Site["before"][] = [() => (site?.monotonic() ?? 0) < 18_500 && refuse(), () => site?.sleep(4000)];
  for (const hiccup of hiccups) {
    site = undefined;
    const started = await rolledBack(hiccup);
    site = started.site;
    let wasOpen = false;
    for (let steps = 0; steps < 400; steps++) {
      await site.pass(100);
      wasOpen ||= started.node.closure === undefined;
    }
    t.notOk(wasOpen);
    t.match(started.node.closure?.reason, /rolled back/);
  }
});

t.test(
  "a node that can't check the archive starts with a warning after 10 s, or after 30 s if only the top folder can be listed",
  async (t) => {
    const cases: [Site["before"], number][] = [
      [refuse, 10_000],
      [hang, 10_000],
      [(_, key) => key !== "" && refuse(), 30_000],
    ];
    for (const [before, waitMs] of cases) {
      const { site, node } = await rolledBack(before);
      await site.pass(waitMs - 100);
      t.ok(node.closure);
      await site.pass(200);
      t.equal(node.closure, undefined);
      t.match(node.status.problem, /can't tell whether its disk was rolled back/);
    }
  },
);

t.test("a rolled-back node still refuses to serve after its archive is unmounted", async (t) => {
  const { site, node } = await rolledBack(() => undefined);
  await site.pass(5000);
  site.objects = new Map();
  await site.pass(MINUTE_MS);
  t.match(node.closure?.reason, /rolled back/);
  t.equal(site.objects.size, 0);
});

t.test("a follower rarely lists the archive, but reports the lag if its leader stops archiving", async (t) => {
  const { site, node: leader } = await running();
  const follower = new ScriptedNode(site, { journal: leader.journal, isLeader: false });
  await leader.work(30);
  site.calls.list = 0;
  await leader.work(500, 0.2);
  t.equal(site.calls.list, 2 * 8, "each of the two nodes only looks for a successor, once a minute");
  t.equal(follower.status.lagMs, 0);

  // Simulate the election of a leader without BACKUP_TO: a new term begins, and nothing is archived.
  await leader.archiver.stop();
  follower.role.term++;
  await leader.work(90);
  t.ok(follower.status.lagMs > MINUTE_MS);
  const next = new ScriptedNode(site, { journal: leader.journal });
  await next.work(20);
  t.ok(follower.status.lagMs < 1000, "the reported lag drops once a new leader archives");
});
