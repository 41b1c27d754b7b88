import { cp, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { EMPTY_SCOPE } from "../../../src/sequence/definition/template/template.js";
import { proposeDistance } from "../../../src/sequence/machine/restore/proposal.js";
import {
  encodeSegment,
  listSegments,
  nameSegment,
  readCatalog,
  readSegment,
} from "../../../src/server/recovery/archive/layout.js";
import { openTarget } from "../../../src/server/recovery/archive/target.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import {
  type ArchiveWorld,
  archiveWorld,
  drawAndStop,
  instantBetween,
  PROVENANCE,
} from "../recovery/archive/archived-node.js";

// `world.start(name)` runs a single node on the folder `name`, with the shared archive, and `world.restore` restores
// into such a folder. `drawAndStop` starts a node, draws that many numbers from INV, and returns the last.

async function flipByte(path: string): Promise<void> {
  const bytes = await readFile(path);
  bytes.writeUInt8(bytes.readUInt8(bytes.length >> 1) ^ 1, bytes.length >> 1);
  await writeFile(path, bytes);
}

/** An archive in which INV has reached 15, with at least two segments. @returns their paths */
async function threeRuns(world: ArchiveWorld): Promise<string[]> {
  for (let runs = 0; runs < 3; runs++) await drawAndStop(world, "old", 5);
  return (await world.objects()).filter((name) => name.endsWith(".log")).map((name) => join(world.archive, name));
}

t.test(
  "a restore from the archive keeps every document, and the new cluster keeps writing to the archive",
  async (t) => {
    const world = await archiveWorld(t);
    const old = await world.start("old");
    await old.draw("INV", { documentRef: "a" });
    await old.draw("INV", { documentRef: "b" });
    await old.stop();

    const shown = await folio(["restore", world.archive, "--dry-run"]);
    t.match(JSON.parse(shown.stdout), { location: world.archive, full_backups: 1, proposed_safety_distance: 100 });
    const unasked = await world.restore(world.archive, "new");
    t.match(unasked, { code: 2, stdout: /proposed_safety_distance/, stderr: /add --safety-distance auto/ });
    await t.rejects(readdir(world.path("new")), { code: "ENOENT" });

    t.match(await world.restore(world.archive, "new", "--safety-distance", "auto"), { code: 0 });
    const restored = await world.start("new");
    t.equal(await restored.draw("INV", { documentRef: "b" }), 2);
    t.equal(await restored.draw("INV", { documentRef: "c" }), 103);
    await restored.stop();

    t.match(await world.restore(world.archive, "newer", "--safety-distance", "10"), { code: 0 });
    const again = await world.start("newer");
    t.equal(await again.draw("INV", { documentRef: "c" }), 103);
    t.equal(await again.draw("INV"), 114);
  },
);

t.test(
  "restore suggests skipping twice as many numbers as it estimates were drawn after the archive's last entry",
  async (t) => {
    // The arguments are the draws per second, and the milliseconds since the archive's last entry.
    t.equal(proposeDistance(50, 3_590_000), 360_000);
    t.equal(proposeDistance(0, 3_600_000), 100);
    t.equal(proposeDistance(1000, -5000), 20_000, "a clock that is behind doesn't reduce the distance to zero");
    const world = await archiveWorld(t);
    await drawAndStop(world, "old", 5000);
    const shown = JSON.parse((await folio(["restore", world.archive, "--dry-run"])).stdout);
    t.equal(shown.numbers_per_second, 500);
    t.ok(shown.proposed_safety_distance >= 10_000);
  },
);

t.test("restore --until discards later commands but never reissues a number recorded in the archive", async (t) => {
  const world = await archiveWorld(t);
  const old = await world.start("old");
  await old.draw("INV", { documentRef: "kept" });
  await old.stop();
  const later = await world.start("old");
  const time = await instantBetween();
  await later.draw("INV", { count: 40, batch: true });
  await later.draw("NEW", { count: 7, batch: true });
  const reset = { prefix: "INV", newValue: 0, reason: "a mistake", force: true, scope: EMPTY_SCOPE, period: "" };
  await later.run({ kind: "reset", provenance: PROVENANCE, ...reset });
  await later.stop();

  t.match(await world.restore(world.archive, "new", "--until", time, "--safety-distance", "0"), { code: 0 });
  const restored = await world.start("new");
  t.equal(await restored.draw("INV", { documentRef: "kept" }), 1);
  t.equal(await restored.draw("INV"), 42);
  t.equal(await restored.draw("NEW"), 8, "a sequence created after the restore point also skips its numbers");
  await restored.stop();

  t.match(await world.restore(world.archive, "newer", "--until", time, "--safety-distance", "0"), { code: 0 });
  t.equal(
    await drawAndStop(world, "newer", 1),
    43,
    "a time before the last restore is found in the previous cluster's archive",
  );
  const early = await world.restore(world.archive, "never", "--until", "2020-01-01", "--safety-distance", "0");
  t.match(early, { code: 2, stderr: /is before the archive's start/ });
});

t.test("a damaged or missing segment is reported by name, and --until restores the data before it", async (t) => {
  const world = await archiveWorld(t);
  const segments = await threeRuns(world);
  const victim = segments.at(-2) ?? "";
  await flipByte(victim);
  const damaged = await world.restore(world.archive, "new", "--safety-distance", "100");
  t.equal(damaged.code, 1);
  t.match(damaged.stderr, `nothing was restored: ${victim} is damaged`);
  await t.rejects(readdir(world.path("new")), { code: "ENOENT" });

  await rm(victim);
  const missing = await world.restore(world.archive, "new", "--safety-distance", "100");
  t.match(missing, { code: 1, stderr: /the entries after \d+ are missing/ });
  const entry = /add --until-entry (\d+)/.exec(missing.stderr)?.[1] ?? "";
  const guessed = await world.restore(world.archive, "new", "--until-entry", entry, "--safety-distance", "auto");
  t.match(guessed, { code: 2, stderr: /pass a number for --safety-distance/ });
  const partial = await world.restore(world.archive, "new", "--until-entry", entry, "--safety-distance", "100");
  t.match(partial, { code: 0, stderr: /part of the archive is unreadable/ });
  t.ok((await drawAndStop(world, "new", 1)) > 100);
});

t.test(
  "a new leader writes a full backup when the archive's last segment is damaged, and restore reports a damaged backup",
  async (t) => {
    const world = await archiveWorld(t);
    const last = (await threeRuns(world)).at(-1) ?? "";
    const sound = await readFile(last);
    await flipByte(last);
    const node = await world.start("old");
    await node.draw("INV");
    await node.stop();
    t.match(node.log.join(), `${last} is damaged`);
    t.match(await world.restore(world.archive, "new", "--safety-distance", "0"), { code: 0, stderr: "" });
    t.equal(await drawAndStop(world, "new", 1, { BACKUP_TO: "" }), 17);

    await writeFile(last, sound);
    const fulls = (await world.objects()).filter((name) => name.endsWith(".backup"));
    t.equal(fulls.length, 2);
    await flipByte(join(world.archive, fulls[1] ?? ""));
    t.match((await folio(["restore", world.archive, "--dry-run"])).stderr, `${fulls[1]} is damaged`);
  },
);

t.test("a digest mismatch with the archive stops a restore, but not the running cluster", async (t) => {
  const world = await archiveWorld(t);
  await threeRuns(world);
  // Give the last segment a wrong journal hash, as if the leader that wrote it had computed different results.
  const target = await openTarget({ kind: "folder", path: world.archive });
  const id = (await readCatalog(target)).clusters[0]?.id ?? "";
  const segment = (await listSegments(target, id, 0)).at(-1);
  if (segment === undefined) throw new Error("there is no segment");
  const { key } = nameSegment(id, { ...segment, block: { ...segment.block, journalHash: "0".repeat(32) } });
  await target.write(key, [encodeSegment(key, await readSegment(target, segment))]);
  await rm(join(world.archive, segment.key));

  const stopped = await world.restore(world.archive, "new", "--safety-distance", "0");
  t.match(stopped, { code: 1, stderr: /nothing was restored: the digest at entry \d+ differs/ });
  t.equal(await drawAndStop(world, "old", 1), 16);
  t.match(await world.restore(world.archive, "new", "--safety-distance", "0"), { code: 0 });
});

t.test("restore --replace fails and keeps the existing data if that is further ahead than the distance", async (t) => {
  const world = await archiveWorld(t);
  await drawAndStop(world, "node", 5);
  const off = { BACKUP_TO: "" };
  await drawAndStop(world, "node", 20, off);
  await cp(world.path("node"), world.path("other"), { recursive: true });
  await mkdir(world.path("unused"));
  const replace = (distance: string, ...more: string[]) =>
    world.restore(
      world.archive,
      "node",
      "--safety-distance",
      distance,
      ...more,
      "--replace",
      world.path("other"),
      world.path("unused"),
    );
  const names = await readdir(world.path("node"));

  t.match(await replace("10"), { code: 4, stderr: /INV has reached 25.* --safety-distance to at least 20/ });
  t.match(await replace("20", "--dry-run"), { code: 0 });
  t.same(await readdir(world.path("node")), names, "neither the rejected restore nor the dry run changes the folder");

  t.match(await replace("20"), { code: 0 });
  t.match(await readdir(world.path("other")), { length: 1, 0: /^before-restore-/ });
  const intoEmptied = await world.restore(world.archive, "other", "--safety-distance", "10");
  t.match(intoEmptied, { code: 4, stderr: /INV has reached 25/ }, "data that was moved aside counts without --replace");
  t.match(await readdir(world.path("other")), { length: 1 });
  t.equal(await drawAndStop(world, "node", 1, off), 46, "the distance follows the replaced numbers");
  t.match(await replace("20"), { code: 4, stderr: /INV has reached 46/ }, "repeating the same restore is rejected");
  t.match(await replace("auto"), { code: 0 });
  const running = await world.start("node", off);
  t.ok((await running.draw("INV")) > 46);
  t.match(await replace("auto"), { code: 4, stderr: /is in use/ });
  const typo = await folio(["restore", world.archive, "--dry-run", "--compare-with", world.path("nod")]);
  t.match(typo, { code: 2, stderr: /folder .* does not exist/ });
});

t.test("restoring from a file also skips past numbers recorded in the BACKUP_TO archive", async (t) => {
  const world = await archiveWorld(t);
  await threeRuns(world);
  const file = join(world.archive, (await world.objects()).find((name) => name.endsWith(".backup")) ?? "");
  const place = ["--data-dir", world.path("new"), "--node-id", "1", "--address", "127.0.0.1:7070"];
  const line = ["restore", file, ...place, "--safety-distance", "0"];
  t.match(await folio(line, { BACKUP_TO: world.path("unmounted") }), { code: 2, stderr: /unset BACKUP_TO/ });
  t.match(await folio(line, { BACKUP_TO: world.archive }), { code: 0 });
  t.equal(await drawAndStop(world, "new", 1, { BACKUP_TO: "" }), 16);
});

t.test("restore gives a clear error for a location that isn't an archive", async (t) => {
  const world = await archiveWorld(t);
  t.match(await folio(["restore", "gs://bucket", "--dry-run"]), {
    code: 2,
    stderr: /a folder, or s3:\/\/bucket\/path/,
  });
  t.match(await folio(["restore", world.archive, "--dry-run", "--until", "today"]), {
    code: 2,
    stderr: /need an archive/,
  });
  t.match(await folio(["start-afresh", world.path("typo"), "--yes"]), { code: 2, stderr: /the folder doesn't exist/ });
});
