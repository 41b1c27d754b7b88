import { cp, mkdir, readdir, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { until } from "../../cluster/harness/wait.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import {
  type ArchiveWorld,
  archiveWorld,
  drawAndStop,
  instantBetween,
  shiftClock,
} from "../recovery/archive/archived-node.js";

// Archives with several histories (a history is what one cluster id has archived), tested with the real commands. They
// arise from drills (test restores), copied disks and a changed BACKUP_TO. test/server/recovery/operators combines such
// events at random.

const NO_DISTANCE = ["--safety-distance", "0"];

interface Listed {
  readonly cluster_id: string;
  readonly state: string;
}

async function histories(archive: string): Promise<readonly Listed[]> {
  return JSON.parse((await folio(["archive", archive, "-o", "json"])).stdout).histories;
}

async function states(archive: string): Promise<readonly string[]> {
  return (await histories(archive)).map(({ state }) => state);
}

/** Production draws 1 to 5. A drill is restored, archives to the same place and draws 1001. Production draws to 405. */
async function afterDrill(world: ArchiveWorld) {
  const production = await world.start("production");
  await production.draw("INV", { count: 5, batch: true });
  await until(() => production.backend.cluster().archive?.end?.index === production.backend.cluster().appliedIndex);
  // A restore also needs a full backup, which a slow node may finish after the log's segments.
  await until(() => production.backend.cluster().archive?.fullBackupTime !== undefined);
  const { code, stderr } = await world.restore(world.archive, "drill", "--safety-distance", "995");
  if (code !== 0) throw new Error(`the drill's restore failed: ${stderr}`);
  await drawAndStop(world, "drill", 1);
  await instantBetween();
  await production.draw("INV", { count: 399, batch: true });
  await production.draw("INV", { documentRef: "after the drill" });
  await production.stop();
  const [productionId = "", drill = ""] = (await histories(world.archive)).map(({ cluster_id: id }) => id);
  return { production: productionId, drill };
}

function restoreWith(world: ArchiveWorld, backupTo: string, source: string, name: string, ...more: string[]) {
  const node = ["--data-dir", world.path(name), "--node-id", "1", "--address", "127.0.0.1:7070"];
  return folio(["restore", source, ...node, ...more], { BACKUP_TO: backupTo });
}

t.test("after a drill, a restore shows both histories, and skips the numbers of both", async (t) => {
  const world = await archiveWorld(t);
  const { production, drill } = await afterDrill(world);
  t.same(await states(world.archive), ["current", "current"]);
  const refused = await world.restore(world.archive, "new", "--safety-distance", "auto");
  t.match(refused, { code: 2, stderr: /has 2 histories.* --cluster.* `folio archive / });
  t.match(refused.stderr, production);
  t.match(refused.stderr, drill);

  t.match(await world.restore(world.archive, "new", "--cluster", production, ...NO_DISTANCE), { code: 0 });
  const restored = await world.start("new");
  t.equal(await restored.draw("INV", { documentRef: "after the drill" }), 405);
  t.ok((await restored.draw("INV")) > 1001);
  await restored.stop();
  t.same(await states(world.archive), ["replaced", "replaced", "current"]);
});

t.test("--until follows the history that was chosen, not a drill that ran at that time", async (t) => {
  const world = await archiveWorld(t);
  const { production } = await afterDrill(world);
  const time = await instantBetween();
  await world.restore(world.archive, "new", "--cluster", production, ...NO_DISTANCE);
  await drawAndStop(world, "new", 1);
  t.match(await world.restore(world.archive, "earlier", "--until", time, ...NO_DISTANCE), { code: 0 });
  t.equal(await (await world.start("earlier")).draw("INV", { documentRef: "after the drill" }), 405);
});

t.test(
  "without the markers that say how far a restore read, as in 0.9.0, histories are compared by time",
  async (t) => {
    const world = await archiveWorld(t);
    const { drill } = await afterDrill(world);
    for (const name of await readdir(join(world.archive, drill))) {
      if (name.startsWith("covers-")) await rm(join(world.archive, drill, name));
    }
    t.match(await world.restore(world.archive, "new", ...NO_DISTANCE), { code: 2, stderr: /has 2 histories/ });
  },
);

t.test("an unreadable object in the other history prevents only an automatic safety distance", async (t) => {
  const world = await archiveWorld(t);
  const { production, drill } = await afterDrill(world);
  const full = join(world.archive, (await world.objects()).find((name) => name.startsWith(`${drill}/full`)) ?? "");
  await rm(full);
  await symlink(world.path("nowhere"), full);
  const restore = (distance: string) =>
    world.restore(world.archive, "new", "--cluster", production, "--safety-distance", distance);
  t.match(await restore("auto"), { code: 2, stderr: /part of the archive is unreadable.*pass a number/s });
  t.match(await restore("1000"), { code: 0 });
  t.equal(await drawAndStop(world, "new", 1), 1406);
});

t.test("an abandoned drill stays abandoned when its log is deleted, and its numbers aren't skipped", async (t) => {
  const world = await archiveWorld(t);
  const { production, drill } = await afterDrill(world);
  const waiting = await world.start("production");
  await waiting.waitsWith(/has two histories.* `folio archive /);
  t.notMatch(waiting.backend.cluster().reason, /start-afresh/);

  const shown = await folio(["start-afresh", world.archive, "--keep", production]);
  t.match(shown, { code: 2, stdout: new RegExp(`would give up[^]*${drill}[^]*last entry`) });
  const json = await folio(["start-afresh", world.archive, "--keep", production, "--yes", "-o", "json"]);
  t.match(JSON.parse(json.stdout), { done: [/^Abandoned cluster/] });
  await until(() => waiting.backend.cluster().ready);
  await waiting.stop();
  await rm(join(world.archive, drill, "log"), { recursive: true, force: true });
  t.equal(await drawAndStop(world, "production", 1), 406);
  t.match(await world.restore(world.archive, "new", ...NO_DISTANCE), { code: 0 });
  t.equal(await drawAndStop(world, "new", 1), 407);
});

t.test("`start-afresh --keep` brings back a history that was given up", async (t) => {
  const world = await archiveWorld(t);
  const { production, drill } = await afterDrill(world);
  await folio(["start-afresh", world.archive, "--keep", drill, "--yes"]);
  t.same(await states(world.archive), ["given up", "current"]);
  const kept = await folio(["start-afresh", world.archive, "--keep", production, "--yes"]);
  t.match(kept, { code: 0, stdout: /is no longer given up/ });
  t.same(await states(world.archive), ["current", "given up"]);
});

t.test("a drill with a shorter retention deletes none of production's objects", async (t) => {
  const world = await archiveWorld(t);
  const fulls = async () => (await world.objects()).filter((name) => name.endsWith(".backup"));
  for (const [earlier, days] of [20, 10].entries()) {
    const correctClock = shiftClock(t, -days * 86_400_000);
    const production = await world.start("production", { BACKUP_KEEP_DAYS: "365" });
    await production.draw("INV");
    await until(async () => (await fulls()).length > earlier);
    await production.stop();
    correctClock();
  }
  const before = await world.objects();
  await world.restore(world.archive, "drill", ...NO_DISTANCE);
  for (let starts = 0; starts < 2; starts++) await drawAndStop(world, "drill", 1);
  const after = await world.objects();
  t.same(
    before.filter((name) => !after.includes(name)),
    [],
  );
});

t.test("a node that was restored from an old location waits until a restore has read BACKUP_TO", async (t) => {
  const world = await archiveWorld(t);
  const moved = { BACKUP_TO: world.path("moved") };
  await mkdir(moved.BACKUP_TO);
  await drawAndStop(world, "old", 5);
  await drawAndStop(world, "old", 300, moved);

  await world.restore(world.archive, "new", "--safety-distance", "10");
  const behind = await world.start("new", moved);
  await behind.waitsWith(/goes further than the restore .* run `folio restore <archive> --replace/);
  await behind.stop();
  t.match(await restoreWith(world, moved.BACKUP_TO, world.archive, "new", "--replace", "--safety-distance", "15"), {
    code: 0,
  });
  t.equal(await drawAndStop(world, "new", 1, moved), 321);
});

t.test("a restore from an archive continues if BACKUP_TO can't be read, and says so", async (t) => {
  const world = await archiveWorld(t);
  await drawAndStop(world, "old", 5);
  const result = await restoreWith(world, world.path("lost"), world.archive, "new", ...NO_DISTANCE);
  t.match(result, { code: 0, stderr: /BACKUP_TO is left out/ });
});

t.test("a restore doesn't take over an unrelated cluster in BACKUP_TO", async (t) => {
  const world = await archiveWorld(t);
  const staging = { BACKUP_TO: world.path("staging-archive") };
  await mkdir(staging.BACKUP_TO);
  await drawAndStop(world, "production", 50);
  await drawAndStop(world, "staging", 5, staging);
  const result = await restoreWith(world, world.archive, staging.BACKUP_TO, "new", ...NO_DISTANCE);
  t.match(result, { code: 0, stderr: /is from a different cluster/ });
  await (await world.start("new")).waitsWith(/doesn't continue that history/);
});

t.test(
  "a restore proposes no safety distance if an archive segment is missing, and accepts the operator's distance",
  async (t) => {
    const world = await archiveWorld(t);
    for (let runs = 0; runs < 3; runs++) await drawAndStop(world, "old", 100);
    await rm(join(world.archive, (await world.objects()).filter((name) => name.endsWith(".log")).at(-2) ?? ""));
    const [listed] = await histories(world.archive);
    t.match(listed, { is_complete: false });
    const time =
      /--until-entry \d+ \((\S+Z)\)/.exec((await world.restore(world.archive, "new", ...NO_DISTANCE)).stderr)?.[1] ??
      "";
    t.match(listed, { restorable_until: time });

    const shown = await world.restore(world.archive, "new", "--until", time);
    t.match(shown, { code: 2, stderr: /pass a number for --safety-distance/ });
    t.equal(JSON.parse(shown.stdout).proposed_safety_distance, null);
    t.match(await world.restore(world.archive, "new", "--until", time, "--safety-distance", "300"), { code: 0 });
    t.ok((await drawAndStop(world, "new", 1)) > 300);
  },
);

t.test(
  "if two copies wrote under one id, a restore follows the longer one and skips the numbers of both",
  async (t) => {
    const world = await archiveWorld(t);
    await drawAndStop(world, "production", 5);
    await cp(world.path("production"), world.path("copy"), { recursive: true });
    // Each writes to its own copy of the archive, so that neither notices the other before their objects are mixed.
    const aside = { BACKUP_TO: world.path("aside") };
    await cp(world.archive, aside.BACKUP_TO, { recursive: true });
    for (const count of [100, 200]) await drawAndStop(world, "production", count, aside);
    for (let runs = 0; runs < 3; runs++) await drawAndStop(world, "copy", 1);
    const node = await world.start("copy");
    const last = await node.draw("INV", { documentRef: "last" });
    await node.stop();
    await cp(aside.BACKUP_TO, world.archive, { recursive: true });

    const stopped = await world.start("production");
    await stopped.waitsWith(/`folio restore .* --replace .*`.* a new, empty BACKUP_TO/);
    await stopped.stop();
    t.match(await world.restore(world.archive, "new", ...NO_DISTANCE), { code: 0, stderr: /a copy of the cluster/ });
    const restored = await world.start("new");
    t.equal(await restored.draw("INV", { documentRef: "last" }), last);
    t.equal(await restored.draw("INV"), 306);
  },
);
