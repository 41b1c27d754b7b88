import { cp, mkdir, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { readDefinition } from "../../../src/sequence/public/queries.js";
import { until } from "../../cluster/harness/wait.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { archiveWorld, drawAndStop } from "../recovery/archive/archived-node.js";

// The archive acts as a witness: it shows a starting node how far the log once reached, even if the node's disk was
// lost or rolled back. `world.start(name)` runs a single node on the folder `name`, with the shared archive.
// `drawAndStop` also draws that many numbers from INV and returns the last. `waitsWith` waits until the node gives that
// reason for not serving.

/** A short deadline speeds up teardown: a node without a cluster can't stop until its own requests have timed out. */
const IMPATIENT = { REQUEST_DEADLINE_MS: "500" };
const STATUS = { prefix: "INV" } as const;

t.test(
  "an empty node that finds an existing archive doesn't create a cluster until an operator runs `folio start-afresh`",
  async (t) => {
    const world = await archiveWorld(t);
    await drawAndStop(world, "lost", 5);
    const before = await world.objects();
    const empty = await world.start("empty", { REQUEST_DEADLINE_MS: "2000" });
    await empty.waitsWith(/holds the numbers of cluster .* `folio archive /);
    await t.rejects(empty.draw("INV"), { code: "NOT_EXECUTED" });
    t.same(await world.objects(), before, "the waiting node writes nothing to the archive");

    t.match(await folio(["start-afresh", world.archive]), {
      code: 2,
      stderr: /nothing was changed: confirm with --yes/,
    });
    t.match(await folio(["start-afresh", "--yes"], { BACKUP_TO: world.archive }), {
      code: 0,
      stdout: /^Abandoned cluster/,
    });
    await until(() => empty.backend.cluster().ready);
    t.equal(await empty.draw("INV"), 1);
    await empty.stop();
    const kept = await world.objects();
    t.ok(before.every((name) => kept.includes(name)));
    await (await world.start("third", IMPATIENT)).waitsWith(/holds the numbers of cluster/);
  },
);

t.test(
  "a node whose disk was rolled back issues no numbers, even after its log reaches the archive's last index",
  async (t) => {
    const world = await archiveWorld(t);
    await drawAndStop(world, "node", 5);
    await cp(world.path("node"), world.path("snapshot"), { recursive: true });
    await drawAndStop(world, "node", 5);
    const before = await world.objects();

    // Run the old data without the archive, so that its log reaches the archive's last index and term with other
    // entries.
    await drawAndStop(world, "snapshot", 1, { BACKUP_TO: "" });
    const node = await world.start("snapshot");
    await node.waitsWith(/differs from the one in the archive .*rolled back.*`folio restore /);
    await t.rejects(node.draw("INV"), { code: "NOT_EXECUTED" });
    await t.rejects(node.backend.query(readDefinition, STATUS, "linearizable"), { code: "NOT_EXECUTED" });
    await t.resolves(node.backend.query(readDefinition, STATUS, "local"));
    await node.stop();
    t.same(await world.objects(), before);
  },
);

t.test(
  "a node reports that its data is older than the archive, and archiving resumes after `folio recover`",
  async (t) => {
    const world = await archiveWorld(t);
    await drawAndStop(world, "node", 5);
    await cp(world.path("node"), world.path("snapshot"), { recursive: true });
    for (let restarts = 0; restarts < 2; restarts++) await drawAndStop(world, "node", 5);
    const behind = await world.start("snapshot");
    await t.rejects(behind.draw("INV"), { code: "NOT_EXECUTED", message: /extends to entry \d+ .* rolled back/ });
    await behind.stop();

    const options = ["--data-dir", world.path("snapshot"), "--node-id", "1", "--safety-distance", "100", "--yes"];
    t.match(await folio(["recover", "--new-cluster", ...options]), { code: 0 });
    const uninformed = await world.start("snapshot", IMPATIENT);
    await uninformed.waitsWith(/goes further than the restore .* run `folio restore <archive> --replace/);
    await uninformed.stop();
    t.match(await folio(["recover", "--new-cluster", ...options], { BACKUP_TO: world.archive }), { code: 0 });
    t.equal(await drawAndStop(world, "snapshot", 1), 206);
    await (await world.start("node")).waitsWith(/cluster was replaced/);
  },
);

t.test(
  "an unreachable archive blocks startup on an empty node, but only causes a warning on a node with data",
  async (t) => {
    const world = await archiveWorld(t);
    await drawAndStop(world, "node", 5);
    await rename(world.archive, world.path("unmounted"));
    const [node, empty] = [await world.start("node", {}, { silenceMs: 200 }), await world.start("empty", IMPATIENT)];
    t.equal(await node.draw("INV"), 6);
    await until(() => node.log.some((line) => /can't be read \(the folder doesn't exist\)/.test(line)));
    await empty.waitsWith(/can't be read \(the folder doesn't exist\)/);
    await empty.stop();

    await rename(world.path("unmounted"), world.archive);
    await until(() => node.log.some((line) => line.includes("is resolved")));
    await node.stop();
    t.match(await world.restore(world.archive, "restored", "--safety-distance", "0"), { code: 0 });
    t.equal(await drawAndStop(world, "restored", 1), 7);
  },
);

t.test(
  "the last draw is archived without waiting for another request, after which an idle cluster archives nothing",
  async (t) => {
    const world = await archiveWorld(t);
    const node = await world.start("node");
    await node.draw("INV");
    const isArchived = () => node.backend.cluster().archive?.end?.index === node.backend.cluster().appliedIndex;
    await until(isArchived);
    await node.draw("INV");
    await until(isArchived);
    const before = await world.objects();
    // On shutdown, the leader archives any remaining entries, so new objects would appear now.
    await node.stop();
    t.same(await world.objects(), before);
  },
);

t.test("a cluster can't use another cluster's archive unless that cluster was abandoned", async (t) => {
  const world = await archiveWorld(t);
  await drawAndStop(world, "first", 5);
  await drawAndStop(world, "second", 1, { BACKUP_TO: "" });
  const second = await world.start("second");
  await second.waitsWith(/doesn't continue/);
  await folio(["start-afresh", world.archive, "--keep", second.backend.cluster().clusterId, "--yes"]);
  await until(() => second.backend.cluster().ready);
  t.equal(await second.draw("INV"), 2);
});

t.test(
  "no new cluster is created if the archive contains backup files or a restore has moved the old data aside",
  async (t) => {
    const world = await archiveWorld(t);
    await writeFile(join(world.archive, "folio-20260101T000000Z.backup"), "");
    await (await world.start("beside-files", IMPATIENT)).waitsWith(/holds folio-20260101T000000Z.backup/);

    const aside = join(world.path("node"), "before-restore-20260101T000000Z");
    await mkdir(aside, { recursive: true });
    const node = await world.start("node", { BACKUP_TO: "" });
    await node.waitsWith(/before-restore-20260101T000000Z holds data from before a restore/);
    await rm(aside, { recursive: true });
    t.equal(await node.draw("INV"), 1);
  },
);
