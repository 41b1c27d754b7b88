import { createReadStream } from "node:fs";
import { cp, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Level } from "level";
import t, { type Test } from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { RESTORE_RULE } from "../../../src/lib/restore-rule.js";
import { readSnapshotFile, snapshotFile } from "../../../src/raft/storage/snapshot/file.js";
import { SnapshotEncoder } from "../../../src/raft/storage/snapshot/stream.js";
import { liftPause } from "../../cluster/harness/pause.js";
import { batch, configure, confirm, draw, NOBODY, NOWHERE, release, reserve, reset } from "../../sequence/world.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { archiveWorld, drawAndStop, instantBetween } from "../recovery/archive/archived-node.js";

// Each counter that a restore knows skips the safety distance at its first use, and any other starts at 1.
// `world` runs single nodes on named folders with one shared archive, and `drawAndStop` draws from INV on such a node.

const NEXT_YEAR = `${new Date().getUTCFullYear() + 1}-01-01`;
/** Settings for a node whose draws don't reach the archive. */
const UNARCHIVED = { BACKUP_TO: "" };

/** A counter skips the same whether or not its pause has ended, so these tests spare themselves that step. */
function unpausedWorld(t: Test) {
  t.teardown(liftPause());
  return archiveWorld(t);
}

/** Settings for a node with a REST port, which `node.folio` needs. */
async function withPort() {
  return { PORT: String((await freePorts(1, "127.0.0.1"))(1).rest) };
}

t.test(
  "after a restore, the first draw of each known counter skips the distance, and the books explain it",
  async (t) => {
    const world = await archiveWorld(t);
    const env = await withPort();
    const old = await world.start("old", env);
    await old.draw("INV");
    await old.run(configure("YEAR", { template: "Y{YYYY}-{SEQ:5}", resetRule: "yearly" }));
    await old.run(configure("HELD", { template: "H-{SEQ:5}" }));
    await old.run(configure("SHORT", { template: "S-{SEQ:3}", maximum: 999 }));
    await old.stop();
    const restore = await world.restore(world.archive, "new", "--safety-distance", "1000", "-o", "table");
    t.match(restore.stdout, /Draws are paused.*`folio finish-restore/);

    const node = await world.start("new", env);
    const { stdout: findings } = await node.folio("doctor");
    t.match(findings, /draws are paused since the restore on \S+, in .*HELD/);
    t.match(findings, RESTORE_RULE);
    t.match(await node.folio("end-skipping", "--reason", "all is back"), { code: 0, stdout: /"was_skipping": true/ });
    t.notMatch((await node.folio("doctor")).stdout, /paused/);
    t.match((await node.folio("end-skipping", "--reason", "again")).stdout, /"was_skipping": false/);

    t.match(JSON.parse((await node.folio("status", "INV")).stdout), { current_counter: 1, next_counter: 1002 });
    t.same([await node.draw("INV"), await node.draw("INV")], [1002, 1003], "a counter skips only once");
    t.equal(await node.draw("YEAR"), 1001, "this year may have begun in the lost data");
    t.equal(await node.draw("YEAR", { documentDate: NEXT_YEAR }), 1, "next year begins without a gap");
    t.equal(await node.draw("NEW"), 1, "and so does a new sequence");
    t.match((await node.folio("reserve", "HELD", "--ttl", "60", "-o", "json")).stdout, "H-01001");
    for (const prefix of ["YEAR", "HELD"]) {
      const [gap] = JSON.parse((await node.folio("gaps", prefix, "--state", "skipped")).stdout).gaps;
      t.match(gap, { first_counter: 1, last_counter: 1000, reason: /safety distance of a restore/ }, prefix);
    }
    const month = new Date().toISOString().slice(0, 7);
    const report = JSON.parse((await node.folio("report", "INV", month, "-o", "json")).stdout);
    t.match(report.gaps, [{ state: "skipped", count: 1000, reason: /safety distance/ }]);
    const file = world.path("new.ndjson");
    t.match(await node.folio("export", "INV", file), { code: 0 });
    t.match(await folio(["verify", file]), { code: 0 });

    const exhausted = await node.folio("next", "SHORT");
    t.match(exhausted.stderr, /safety distance: raise the maximum.*folio reset --force/);
    const reset = (...more: string[]) => node.folio("reset", "SHORT", "0", "--reason", "unused", "--yes", ...more);
    t.match(await reset(), { code: 4, stderr: "may have been issued in the data that a restore lost" });
    t.match(await reset("--force"), { code: 0 });
    t.equal(await node.draw("SHORT"), 1);
  },
);

t.test(
  "when a restored cluster is lost and restored again, the counters skip ahead by both safety distances",
  async (t) => {
    const world = await unpausedWorld(t);
    const first = await world.start("first");
    await first.run(configure("LOST", {}));
    await first.stop();
    await world.restore(world.archive, "second", "--safety-distance", "1000");
    await drawAndStop(world, "second", 1);
    const second = await world.start("second", UNARCHIVED);
    t.equal(await second.draw("LOST"), 1001);
    await second.stop();
    await world.restore(world.archive, "third", "--safety-distance", "10");
    t.equal(await (await world.start("third")).draw("LOST"), 1011);
  },
);

t.test(
  "a restore with --replace is rejected if it could reissue numbers from a series that exists only in the replaced data",
  async (t) => {
    const world = await unpausedWorld(t);
    await drawAndStop(world, "node", 1);
    const node = await world.start("node", UNARCHIVED);
    await node.draw("LOST", { count: 50, batch: true });
    await node.stop();
    const replace = (distance: string) =>
      world.restore(world.archive, "node", "--safety-distance", distance, "--replace");
    t.match(await replace("49"), { code: 4, stderr: /LOST has reached 50/ });
    t.match(await replace("50"), { code: 0 });
    t.equal(await (await world.start("node")).draw("LOST"), 101);
  },
);

for (const { what, commands } of [
  { what: "a forced reset", commands: [reset("INV", 0, { force: true })] },
  { what: "a new series", commands: [configure("INV", { template: "B-{SEQ}" }), reset("INV", 0)] },
]) {
  t.test(`a restore with --replace repeats no number that the replaced data drew before ${what}`, async (t) => {
    const world = await unpausedWorld(t);
    await drawAndStop(world, "node", 5);
    const node = await world.start("node", UNARCHIVED);
    t.equal(await node.draw("INV", { count: 500, batch: true }), 505);
    for (const command of commands) t.not((await node.run(command)).kind, "refused");
    await node.stop();
    t.match(await world.restore(world.archive, "node", "--safety-distance", "auto", "--replace"), { code: 0 });
    const next = await (await world.start("node", UNARCHIVED)).draw("INV");
    t.ok(next > 505, `the next number is ${next}`);
  });
}

t.test(
  "a second restore also applies the first one's safety distance to a sequence that hasn't drawn since",
  async (t) => {
    const world = await unpausedWorld(t);
    await drawAndStop(world, "first", 1);
    const first = await world.start("first");
    const tooEarly = await instantBetween();
    await first.draw("NEW", { count: 5, batch: true });
    const right = await instantBetween();
    await first.draw("INV");
    await first.stop();
    const unarchived = await world.start("first", UNARCHIVED);
    t.equal(await unarchived.draw("NEW", { count: 500, batch: true }), 505);
    await unarchived.stop();

    t.match(await world.restore(world.archive, "second", "--until", tooEarly, "--safety-distance", "1000"), {
      code: 0,
    });
    await drawAndStop(world, "second", 1);
    t.match(await world.restore(world.archive, "third", "--until", right, "--safety-distance", "10"), { code: 0 });
    const third = await world.start("third");
    t.equal(await third.draw("INV"), 1014, "the first restore advanced this sequence");
    const next = await third.draw("NEW");
    t.ok(next > 505, `the next number is ${next}`);
  },
);

t.test("a second restore keeps the distance that a counter had skipped before it started a new series", async (t) => {
  const world = await unpausedWorld(t);
  await drawAndStop(world, "first", 5);
  const time = await instantBetween();
  t.equal(await drawAndStop(world, "first", 500, UNARCHIVED), 505);
  t.match(await world.restore(world.archive, "second", "--safety-distance", "1000"), { code: 0 });
  const second = await world.start("second");
  await second.run(configure("INV", { template: "B-{SEQ}" }));
  t.match(await second.run(reset("INV", 0)), { isNewSeries: true });
  await second.stop();

  t.match(await world.restore(world.archive, "third", "--until", time, "--safety-distance", "10"), { code: 0 });
  const next = await (await world.start("third")).draw("INV");
  t.ok(next > 505, `the next number is ${next}`);
});

/** Rewrites a backup's header as if a node without contact to its leader had just taken it, so it may be outdated. */
async function makeStale(file: string): Promise<void> {
  const encoder = new SnapshotEncoder();
  const chunks: Uint8Array[] = [];
  for await (const part of readSnapshotFile(createReadStream(file))) {
    if (part.kind === "header") chunks.push(encoder.header({ ...part.header, time: Date.now(), mayBeStale: true }));
    else chunks.push(part.kind === "rows" ? encoder.rows(part.rows) : encoder.end());
  }
  await writeFile(file, snapshotFile(chunks));
}

t.test("a restore of a stale backup doesn't reuse a released number that the archive has drawn again", async (t) => {
  const world = await unpausedWorld(t);
  const file = world.path("stale.backup");
  const old = await world.start("old", await withPort());
  await old.run(configure("INV", { template: "INV-{SEQ}", gapPolicy: "reuse" }));
  await old.run(batch("INV", 3));
  t.match(await old.run(release({ prefix: "INV", counter: 2 })), { kind: "released" });
  t.match(await old.folio("backup", file), { code: 0 });
  t.match(await old.run(draw("INV")), { ranges: [{ first: 2 }] });
  await old.stop();
  await makeStale(file);

  const node = ["--data-dir", world.path("new"), "--node-id", "1", "--address", "127.0.0.1:7070"];
  t.match(await folio(["restore", file, ...node, "--safety-distance", "0"], { BACKUP_TO: world.archive }), { code: 0 });
  t.equal(await (await world.start("new")).draw("INV"), 4);
});

t.test("a second restore with --replace also applies the first one's safety distance to new sequences", async (t) => {
  const world = await unpausedWorld(t);
  const [older, newer] = [world.path("older.backup"), world.path("newer.backup")];
  const node = await world.start("node", { ...(await withPort()), ...UNARCHIVED });
  await node.draw("INV");
  await node.folio("backup", older);
  await node.draw("INV", { count: 900, batch: true });
  await node.folio("backup", newer);
  await node.draw("LOST", { count: 500, batch: true });
  await node.stop();
  t.match(await world.restore(older, "node", "--safety-distance", "1000", "--replace"), { code: 0 });
  const second = await world.restore(newer, "node", "--safety-distance", "100", "--replace");
  if (second.code === 0) {
    const next = await (await world.start("node", UNARCHIVED)).draw("LOST");
    t.ok(next > 500, `the next number is ${next}`);
  } else t.match(second.stderr, /Set --safety-distance to at least/);
});

t.test("a site that reached its maximum in the lost data doesn't exhaust the other sites", async (t) => {
  const world = await unpausedWorld(t);
  const at = (site: string) => ({ scope: { ...NOWHERE, site } });
  await drawAndStop(world, "old", 1);
  const old = await world.start("old");
  await old.run(configure("T", { template: "{SITE}-{SEQ:3}", scope: "site", maximum: 999 }));
  await old.run(batch("T", 900, at("A")));
  await old.run(batch("T", 5, at("B")));
  const time = await instantBetween();
  t.match(await old.run(batch("T", 99, at("A"))), { ranges: [{ last: 999 }] });
  await old.stop();
  t.match(await world.restore(world.archive, "new", "--until", time, "--safety-distance", "0"), { code: 0 });
  t.match(await (await world.start("new")).run(draw("T", at("B"))), { kind: "drawn", ranges: [{ first: 6 }] });
});

/** Flips a bit in the newest journal block of a stopped node. */
async function damageJournal(dataDir: string): Promise<void> {
  const name = (await readdir(dataDir)).find((each) => each.startsWith("state")) ?? "";
  const level = new Level<string, Buffer>(join(dataDir, name), { valueEncoding: "buffer", createIfMissing: false });
  const key = (await level.keys().all()).findLast((each) => /j\/\d{16}$/.test(each)) ?? "";
  const row = await level.get(key);
  row.writeUInt8(row.readUInt8(0) ^ 1, 0);
  await level.put(key, row);
  await level.close();
}

t.test("a restore with --replace still checks the counters if the replaced journal is damaged", async (t) => {
  const world = await unpausedWorld(t);
  await drawAndStop(world, "node", 5);
  t.equal(await drawAndStop(world, "node", 500, UNARCHIVED), 505);
  await damageJournal(world.path("node"));
  t.match(await world.restore(world.archive, "node", "--safety-distance", "auto", "--replace"), { code: 0 });
  const next = await (await world.start("node", UNARCHIVED)).draw("INV");
  t.ok(next > 505, `the next number is ${next}`);
});

t.test("running the same restore with --replace twice doesn't double the distance", async (t) => {
  const world = await unpausedWorld(t);
  await drawAndStop(world, "node", 5);
  for (const run of ["first", "second"]) {
    t.match(await world.restore(world.archive, "node", "--safety-distance", "1000", "--replace"), { code: 0 }, run);
  }
  const node = await world.start("node");
  t.equal(await node.draw("INV"), 1006);
  t.has(node.backend.cluster(), { pause: { distance: 1000 } });
});

t.test("a restore with --replace leaves no gap if the replaced data only confirmed a reservation", async (t) => {
  const world = await unpausedWorld(t);
  const at = (site: string) => ({ scope: { ...NOWHERE, site } });
  await drawAndStop(world, "node", 1);
  const old = await world.start("node");
  await old.run(configure("T", { template: "{SITE}-{SEQ}", scope: "site" }));
  await old.run(batch("T", 900, at("A")));
  await old.run(batch("T", 5, at("B")));
  await old.run(reserve("T", 600_000, at("A")));
  await old.stop();
  const unarchived = await world.start("node", UNARCHIVED);
  t.match(await unarchived.run(confirm({ prefix: "T", scopeKey: "site=A", counter: 901 })), { kind: "confirmed" });
  await unarchived.stop();
  t.match(await world.restore(world.archive, "node", "--safety-distance", "0", "--replace"), { code: 0 });
  const node = await world.start("node", UNARCHIVED);
  t.match(await node.run(draw("T", at("B"))), { ranges: [{ first: 6 }] });
});

t.test("replacing a node that missed `folio end-skipping` doesn't revive the ended safety distance", async (t) => {
  const world = await unpausedWorld(t);
  await drawAndStop(world, "first", 5);
  t.match(await world.restore(world.archive, "node", "--safety-distance", "1000"), { code: 0 });
  await drawAndStop(world, "node", 1);
  await cp(world.path("node"), world.path("behind"), { recursive: true });
  const node = await world.start("node");
  await node.run({ kind: "endSkipping", provenance: NOBODY, reason: "all is back" });
  t.equal(await node.draw("NEW"), 1);
  await node.stop();
  const options = ["--safety-distance", "10", "--replace", world.path("behind")];
  t.match(await world.restore(world.archive, "node", ...options), { code: 0 });
  t.equal(await (await world.start("node")).draw("NEW"), 12);
});

t.test("a restore of a backup from before the clock was set back skips the archive's later numbers", async (t) => {
  const world = await unpausedWorld(t);
  const file = world.path("ahead.backup");
  const old = await world.start("old", await withPort());
  const { now } = Date;
  Date.now = () => now() + 3_600_000;
  try {
    await old.draw("INV", { count: 5, batch: true });
    t.match(await old.folio("backup", file), { code: 0 });
  } finally {
    Date.now = now;
  }
  t.match(await old.run({ kind: "setClockBack", provenance: NOBODY, reason: "ran fast" }), { kind: "clockSetBack" });
  t.equal(await old.draw("INV", { count: 500, batch: true }), 505);
  t.match(await old.run(reset("INV", 0, { force: true })), { kind: "reset" });
  await old.stop();

  const node = ["--data-dir", world.path("new"), "--node-id", "1", "--address", "127.0.0.1:7070"];
  t.match(await folio(["restore", file, ...node, "--safety-distance", "0"], { BACKUP_TO: world.archive }), { code: 0 });
  t.equal(await (await world.start("new", UNARCHIVED)).draw("INV"), 506);
});

t.test("a mistyped reset that the replaced data has undone doesn't exhaust the other sequences", async (t) => {
  const world = await unpausedWorld(t);
  await drawAndStop(world, "node", 5);
  const old = await world.start("node");
  await old.run(configure("SHORT", { template: "S-{SEQ:5}", maximum: 99_999 }));
  await old.draw("SHORT");
  await old.stop();
  const unarchived = await world.start("node", UNARCHIVED);
  await unarchived.run(reset("INV", 1_000_000));
  await unarchived.draw("INV");
  t.match(await unarchived.run(reset("INV", 5, { force: true })), { kind: "reset" });
  await unarchived.stop();
  t.match(await world.restore(world.archive, "node", "--safety-distance", "auto", "--replace"), { code: 0 });
  t.match(await (await world.start("node", UNARCHIVED)).run(draw("SHORT")), { kind: "drawn" });
});

t.test("a restore with --replace skips the archived numbers that the replaced data hadn't skipped yet", async (t) => {
  const world = await unpausedWorld(t);
  const [older, newer] = [world.path("older.backup"), world.path("newer.backup")];
  const old = await world.start("old", await withPort());
  await old.draw("INV");
  await old.folio("backup", older);
  await old.draw("LOST", { count: 100, batch: true });
  await old.folio("backup", newer);
  t.equal(await old.draw("LOST", { count: 405, batch: true }), 505);
  await old.stop();
  const node = ["--data-dir", world.path("node"), "--node-id", "1", "--address", "127.0.0.1:7070"];
  t.match(await folio(["restore", older, ...node, "--safety-distance", "100"], { BACKUP_TO: world.archive }), {
    code: 0,
  });
  t.match(await world.restore(newer, "node", "--safety-distance", "100", "--replace"), { code: 0 });
  t.equal(await (await world.start("node", UNARCHIVED)).draw("LOST"), 606);
});

t.test(
  "when a point-in-time restore is replaced, one site's high counter doesn't make other sites skip further",
  async (t) => {
    const world = await unpausedWorld(t);
    const at = (site: string) => ({ scope: { ...NOWHERE, site } });
    await drawAndStop(world, "old", 1);
    const old = await world.start("old");
    const tooEarly = await instantBetween();
    await old.run(configure("S", { template: "{SITE}-{SEQ}", scope: "site" }));
    await old.run(batch("S", 50_000, at("HQ")));
    await old.run(batch("S", 3, at("B")));
    await old.stop();
    t.match(await world.restore(world.archive, "node", "--until", tooEarly, "--safety-distance", "100"), { code: 0 });
    t.match(await world.restore(world.archive, "node", "--safety-distance", "100", "--replace"), { code: 0 });
    const node = await world.start("node", UNARCHIVED);
    t.match(await node.run(draw("S", at("B"))), { ranges: [{ first: 104 }] });
    t.match(await node.run(draw("S", at("new"))), { ranges: [{ first: 1 }] });
  },
);

t.test("with --replace, auto doesn't add the replaced numbers to the distance that follows them", async (t) => {
  const world = await unpausedWorld(t);
  await drawAndStop(world, "node", 1);
  const proposed = async (...more: string[]) =>
    JSON.parse((await world.restore(world.archive, "node", "--dry-run", ...more)).stdout).distance_if_stopped;
  t.equal(await drawAndStop(world, "node", 500, UNARCHIVED), 501);
  t.equal(await proposed("--replace"), 100);
});

t.test("an earlier restore's distance that only the replaced data has skipped doesn't count as lost", async (t) => {
  const world = await unpausedWorld(t);
  await drawAndStop(world, "first", 5);
  t.match(await world.restore(world.archive, "node", "--safety-distance", "1000"), { code: 0 });
  const archived = await world.start("node");
  await archived.draw("OTHER");
  await archived.stop();
  t.equal(await drawAndStop(world, "node", 3, UNARCHIVED), 1008);
  const replace = (distance: string) =>
    world.restore(world.archive, "node", "--safety-distance", distance, "--replace");
  t.match(await replace("2"), { code: 4, stderr: "--safety-distance to at least 3," });
  t.match(await replace("3"), { code: 0 });
});
