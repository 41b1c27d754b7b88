import t from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { folio } from "../../cli/harness/command-line.js";
import { archiveWorld, drawAndStop } from "../archive/archived-node.js";

const NEXT_YEAR = `${new Date().getUTCFullYear() + 1}-01-01`;
const OFF = { BACKUP_TO: "" };

async function withPort() {
  return { PORT: String((await freePorts(1, "127.0.0.1"))(1).rest) };
}

t.test(
  "after a restore, the first draw in a series that wasn't in the backup skips ahead, until `folio end-skipping` is run",
  async (t) => {
    const world = await archiveWorld(t);
    const env = await withPort();
    const old = await world.start("old", env);
    await old.draw("INV");
    t.match(await old.folio("config", "set", "YEAR", "--template", "Y{YYYY}-{SEQ:5}", "--reset-rule", "yearly"), {
      code: 0,
    });
    await old.stop();
    const restore = await world.restore(world.archive, "new", "--safety-distance", "1000", "-o", "table");
    t.match(restore.stdout, /skip 1000 numbers at their first draw.*`folio end-skipping/);

    const node = await world.start("new", env);
    t.equal(await node.draw("INV"), 1002, "a known series skips only once");
    t.equal(await node.draw("YEAR", { documentDate: NEXT_YEAR }), 1001, "a period that the lost data may have begun");
    t.equal(await node.draw("YEAR", { documentDate: NEXT_YEAR }), 1002);
    await node.folio("config", "set", "NEW", "--template", "N-{SEQ:5}");
    t.match(JSON.parse((await node.folio("status", "NEW")).stdout), { next_counter: 1001 });
    t.equal(await node.draw("NEW"), 1001, "a new sequence");
    await node.folio("config", "set", "HELD", "--template", "H-{SEQ:5}");
    t.match((await node.folio("reserve", "HELD", "--ttl", "60", "-o", "json")).stdout, "H-01001");

    for (const prefix of ["NEW", "HELD"]) {
      const [gap] = JSON.parse((await node.folio("gaps", prefix, "--state", "skipped")).stdout).gaps;
      t.match(gap, { first_counter: 1, last_counter: 1000, reason: /safety distance of a restore/ }, prefix);
    }
    const month = new Date().toISOString().slice(0, 7);
    const report = JSON.parse((await node.folio("report", "NEW", month, "-o", "json")).stdout);
    t.match(report.gaps, [{ state: "skipped", count: 1000, reason: /safety distance/ }]);
    const file = world.path("new.ndjson");
    t.match(await node.folio("export", "NEW", file), { code: 0 });
    t.match(await folio(["verify", file]), { code: 0 });
    t.match((await node.folio("doctor")).stdout, /skip 1000 numbers, so next year would start with a gap/);

    await node.folio("config", "set", "SHORT", "--template", "S-{SEQ:3}", "--maximum", "999");
    await t.rejects(node.draw("SHORT"), /EXHAUSTED/);
    t.match(await node.folio("end-skipping", "--reason", "all is back"), { code: 0, stdout: /"was_skipping": true/ });
    t.equal(await node.draw("SHORT"), 1);
    t.notMatch((await node.folio("doctor")).stdout, /next year/);
    t.match((await node.folio("end-skipping", "--reason", "again")).stdout, /"was_skipping": false/);
  },
);

t.test(
  "when a restored cluster is lost and restored again, the counters skip ahead by both safety distances",
  async (t) => {
    const world = await archiveWorld(t);
    await drawAndStop(world, "first", 1);
    await world.restore(world.archive, "second", "--safety-distance", "1000");
    await drawAndStop(world, "second", 1);
    const second = await world.start("second", OFF);
    t.equal(await second.draw("LOST"), 1001);
    await second.stop();
    await world.restore(world.archive, "third", "--safety-distance", "10");
    t.equal(await (await world.start("third")).draw("LOST"), 1011);
  },
);

t.test(
  "a restore with --replace is rejected if it could reissue numbers from a series that exists only in the replaced data",
  async (t) => {
    const world = await archiveWorld(t);
    await drawAndStop(world, "node", 1);
    const node = await world.start("node", OFF);
    await node.draw("LOST", { count: 50, batch: true });
    await node.stop();
    const replace = (distance: string) =>
      world.restore(world.archive, "node", "--safety-distance", distance, "--replace");
    t.match(await replace("49"), { code: 4, stderr: /LOST has reached 50/ });
    t.match(await replace("50"), { code: 0 });
    t.equal(await (await world.start("node")).draw("LOST"), 51);
  },
);
