import t from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { folio } from "../../cli/harness/command-line.js";
import { configure, NOWHERE } from "../../sequence/world.js";
import { archiveWorld, drawAndStop, instantBetween } from "../archive/archived-node.js";

const OFF = { BACKUP_TO: "" };
const BY_SITE = configure("S", { template: "{SITE}-{SEQ}", scope: "site" });

function at(site: string, count = 1) {
  return { scope: { ...NOWHERE, site }, count, batch: true };
}

t.test("a second restore passes the lost counter that a site may have skipped after the archive ended", async (t) => {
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
  const unarchived = await world.start("second", OFF);
  await unarchived.run(BY_SITE);
  t.equal(await unarchived.draw("S", at("B")), 601);
  t.equal(await unarchived.draw("S", at("new")), 601);
  await unarchived.stop();

  t.match(await world.restore(world.archive, "third", "--until", right, "--safety-distance", "10"), { code: 0 });
  const third = await world.start("third");
  t.equal(await third.draw("S", at("B")), 611);
  t.equal(await third.draw("S", at("new")), 611);
});

t.test("without the archive, --replace keeps a lost counter although the busiest site has reached it", async (t) => {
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
  t.match(await folio(["restore", older, ...node], { BACKUP_TO: world.archive }), { code: 0 });
  t.match(await world.restore(newer, "node", "--replace"), { code: 0 });
  t.equal(await (await world.start("node", OFF)).draw("S", at("B")), 901);
});

t.test("a third restore passes the first one's distance, which the second cluster skipped again", async (t) => {
  const world = await archiveWorld(t);
  await drawAndStop(world, "first", 1);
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
  const unarchived = await world.start("third", OFF);
  t.equal(await unarchived.draw("NEW"), 2102);
  await unarchived.stop();

  t.match(await world.restore(world.archive, "fourth", "--until", right, "--safety-distance", "10"), { code: 0 });
  t.equal(await (await world.start("fourth")).draw("NEW"), 2112);
});
