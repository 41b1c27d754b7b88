import t from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import type { Drawn } from "../../../src/sequence/result.js";
import { batch, configure, counters, DAY_MS, draw, NOBODY, NOVEMBER, NOWHERE } from "../../sequence/world.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { archiveWorld, drawAndStop, instantBetween } from "../recovery/archive/archived-node.js";
import { MemoryCluster, readArchive, restoreBackup } from "../recovery/memory-cluster.js";

// Each test restores more than once, and checks that a later restore also skips what earlier ones skipped. `world` runs
// single nodes on named folders with one shared archive. `later` tells a restore what the archive holds beyond the
// backup.

/** Settings for a node whose draws don't reach the archive. */
const UNARCHIVED = { BACKUP_TO: "" };
/** A sequence that the first backup has, and that only draws after a restore. */
const UNUSED = configure("NEW", {});
const BY_SITE = configure("S", { template: "{SITE}-{SEQ}", scope: "site" });

function at(site: string, count = 1) {
  return { scope: { ...NOWHERE, site }, count, batch: true };
}

/** A restore's options. `digit` is repeated to form the new cluster's id. */
function options(digit: string, safetyDistance: number, now = NOVEMBER) {
  return { clusterId: digit.repeat(32), safetyDistance, now };
}

t.test("a second restore doesn't repeat numbers that a site drew after the archive ended", async (t) => {
  const world = await archiveWorld(t);
  await drawAndStop(world, "first", 1);
  const first = await world.start("first");
  const tooEarly = await instantBetween();
  await first.run(BY_SITE);
  await first.draw("S", at("HQ", 500));
  await first.draw("S", at("B", 3));
  const right = await instantBetween();
  await first.draw("INV");
  await first.stop();
  t.match(await world.restore(world.archive, "second", "--until", tooEarly, "--safety-distance", "100"), { code: 0 });
  await drawAndStop(world, "second", 1);
  const unarchived = await world.start("second", UNARCHIVED);
  await unarchived.run(BY_SITE);
  t.equal(await unarchived.draw("S", at("B")), 104);
  await unarchived.stop();

  t.match(await world.restore(world.archive, "third", "--until", right, "--safety-distance", "10"), { code: 0 });
  const third = await world.start("third");
  t.equal(await third.draw("S", at("B")), 114);
  t.equal(await third.draw("S", at("HQ")), 611);
});

t.test(
  "restore --replace without an archive doesn't repeat a site's numbers that the first restore lost",
  async (t) => {
    const world = await archiveWorld(t);
    const [older, newer] = [world.path("older.backup"), world.path("newer.backup")];
    const old = await world.start("old", { PORT: String((await freePorts(1, "127.0.0.1"))(1).rest) });
    await old.draw("INV");
    await old.folio("backup", older);
    await old.run(BY_SITE);
    await old.draw("S", at("HQ", 900));
    await old.folio("backup", newer);
    t.equal(await old.draw("S", at("B", 505)), 505);
    await old.stop();
    const node = ["--data-dir", world.path("node"), "--node-id", "1", "--address", "127.0.0.1:7070"];
    t.match(await folio(["restore", older, ...node, "--safety-distance", "0"], { BACKUP_TO: world.archive }), {
      code: 0,
    });
    t.match(await world.restore(newer, "node", "--replace", "--safety-distance", "0"), { code: 0 });
    t.equal(await (await world.start("node", UNARCHIVED)).draw("S", at("B")), 506);
  },
);

t.test("a third restore doesn't repeat the numbers of a sequence that skipped two safety distances", async (t) => {
  const world = await archiveWorld(t);
  const first = await world.start("first");
  await first.run(UNUSED);
  await first.stop();
  t.match(await world.restore(world.archive, "second", "--safety-distance", "1000"), { code: 0 });
  const second = await world.start("second");
  await second.draw("INV");
  await second.stop();
  const tooEarly = await instantBetween();
  const again = await world.start("second");
  t.equal(await again.draw("NEW"), 1001);
  await again.stop();
  const right = await instantBetween();
  t.match(await world.restore(world.archive, "third", "--until", tooEarly, "--safety-distance", "100"), { code: 0 });
  await drawAndStop(world, "third", 1);
  const unarchived = await world.start("third", UNARCHIVED);
  t.equal(await unarchived.draw("NEW"), 1102);
  await unarchived.stop();

  t.match(await world.restore(world.archive, "fourth", "--until", right, "--safety-distance", "10"), { code: 0 });
  t.equal(await (await world.start("fourth")).draw("NEW"), 1112);
});

t.test("a restore skips the safety distances of two earlier restores that have the same timestamp", async (t) => {
  const time = NOVEMBER + DAY_MS;
  const first = await MemoryCluster.create("a".repeat(32));
  await first.run(UNUSED, time);
  const second = await restoreBackup(await first.backUp(), options("b", 10));
  const backup = await second.backUp();
  const third = await restoreBackup(backup, options("c", 1000));
  const later = await readArchive([backup, await third.backUp()], backup);
  t.match(await third.run(draw("NEW"), time), { ranges: [{ first: 1011 }] });

  const fourth = await restoreBackup(backup, { ...options("d", 5), later });
  t.match(await fourth.run(draw("NEW"), time), { ranges: [{ first: 1016 }] });
});

t.test("a restore repeats no number after one backup was restored twice with the same safety distance", async (t) => {
  const first = await MemoryCluster.create("a".repeat(32));
  await first.run(draw("INV"), NOVEMBER);
  const origin = await first.backUp();
  await first.run(batch("NEW", 50), NOVEMBER + 1);
  const ends = [await first.backUp()];
  const backup = await (await restoreBackup(origin, options("b", 100, NOVEMBER + 2))).backUp();
  ends.push(backup);
  const third = await restoreBackup(origin, {
    ...options("c", 100, NOVEMBER + 3),
    later: await readArchive(ends, origin),
  });
  ends.push(await third.backUp());
  t.match(await third.run(draw("NEW"), NOVEMBER + 4), { ranges: [{ first: 151 }] });

  const fourth = await restoreBackup(backup, {
    ...options("d", 5, NOVEMBER + 5),
    later: await readArchive(ends, backup),
  });
  const [next = 0] = counters((await fourth.run(draw("NEW"), NOVEMBER + 6)) as Drawn);
  t.ok(next > 155, `the next number is ${next}`);
});

t.test(
  "restore --replace skips the replaced data's safety distance even if the backup was taken after end-skipping",
  async (t) => {
    const time = NOVEMBER + DAY_MS;
    const first = await MemoryCluster.create("a".repeat(32));
    await first.run(UNUSED, time);
    const origin = await first.backUp();
    const second = await restoreBackup(origin, options("b", 1));
    await second.run({ kind: "endSkipping", provenance: NOBODY, reason: "all have drawn" }, time);
    await second.run(batch("INV", 1000), time);
    const backup = await second.backUp();
    t.match(await second.run(batch("NEW", 500), time), { ranges: [{ last: 501 }] });
    const third = await restoreBackup(origin, options("c", 1001));

    const fourth = await restoreBackup(backup, options("d", 0), await third.backUp());
    t.match(await fourth.run(draw("NEW"), time), { ranges: [{ first: 1002 }] });
  },
);

t.test(
  "restore --replace skips a pending safety distance once if both the backup and the replaced data have it",
  async (t) => {
    const first = await MemoryCluster.create("a".repeat(32));
    await first.run(UNUSED, NOVEMBER);
    const origin = await first.backUp();
    await first.run(batch("LOST", 50), NOVEMBER);
    const later = await readArchive([await first.backUp()], origin);
    const second = await restoreBackup(origin, { ...options("b", 100), later });
    t.match(await second.run(draw("LOST"), NOVEMBER), { ranges: [{ first: 151 }] });
    const backup = await second.backUp();
    const replaced = await (await restoreBackup(backup, options("c", 10))).backUp();

    const archived = { ...options("d", 10), later: await readArchive([backup], backup) };
    const fourth = await restoreBackup(backup, archived, replaced);
    t.match(await fourth.run(draw("NEW"), NOVEMBER), { ranges: [{ first: 111 }] });
  },
);
