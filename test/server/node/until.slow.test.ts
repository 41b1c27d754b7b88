import { mkdir, rm, truncate } from "node:fs/promises";
import { dirname, join } from "node:path";
import t, { type Test } from "tap";
import { DAY_MS, HOUR_MS, instantText } from "../../../src/lib/time.js";
import { readCatalog } from "../../../src/server/recovery/archive/layout.js";
import { openTarget } from "../../../src/server/recovery/archive/target.js";
import { findPasses } from "../../../src/server/recovery/rebuild/cut.js";
import { until } from "../../cluster/harness/wait.js";
import { configure } from "../../sequence/world.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { archiveWorld, drawAndStop, PROVENANCE, shiftClock } from "../recovery/archive/archived-node.js";

// How a restore deals with time: at which entry --until stops, and which safety distance it proposes.

const NO_DISTANCE = ["--safety-distance", "0"];

type Step = number | "set back";

/**
 * Builds an archive with a node whose clock the test controls. A number is a draw that many days from now, and "set
 * back" is `folio clock set-back` to the next step's day. Each step gets its own archive segment, except that the steps
 * of a nested list share one.
 */
async function history(t: Test, segments: readonly (Step | readonly Step[])[]) {
  const world = await archiveWorld(t);
  const origin = Date.now();
  const days = segments.flat();
  let correct = () => {};
  const start = (env = {}) => world.start("old", { BACKUP_KEEP_DAYS: "365", ...env }, { writeIntervalMs: 20 });
  let node = await start();
  const isArchived = () => node.backend.cluster().archive?.end?.index === node.backend.cluster().appliedIndex;
  await node.run(configure("INV", { template: "INV-{SEQ}", resetRule: "never" }));
  await until(isArchived);
  let at = 0;
  for (const segment of segments) {
    // To get several steps into one segment, run them with archiving off. The node archives them after its restart.
    if (Array.isArray(segment)) node = await node.stop().then(() => start({ BACKUP_TO: "" }));
    for (const step of [segment].flat()) {
      const day = step === "set back" ? Number(days[at + 1]) : step;
      correct();
      correct = shiftClock(t, day * DAY_MS);
      if (step === "set back") await node.run({ kind: "setClockBack", provenance: PROVENANCE, reason: "a jump" });
      else await node.draw("INV", { documentRef: `step ${at}` });
      at++;
    }
    if (Array.isArray(segment)) node = await node.stop().then(() => start());
    await until(isArchived);
  }
  const fulls = async () => (await world.objects()).filter((name) => name.endsWith(".backup"));
  const takenAt = async () => Number(/full.\d+-(\d+)-/.exec((await fulls()).at(-1) ?? "")?.[1]);
  await until(async () => Date.now() - (await takenAt()) < DAY_MS);
  await node.stop();
  let restores = 0;
  /** Restores with these options. @returns how many of the draws were restored, or the exit code and error message */
  const restore = async (...options: string[]) => {
    const name = `new-${++restores}`;
    const { code, stderr } = await world.restore(world.archive, name, ...options, ...NO_DISTANCE);
    if (code !== 0) return `${code} ${stderr}`;
    const restored = await world.start(name, { BACKUP_TO: "" });
    const documents = days.flatMap((step, at) => (step === "set back" ? [] : `step ${at}`));
    let kept = 0;
    for (const documentRef of documents) if ((await restored.draw("INV", { documentRef })) <= documents.length) kept++;
    await restored.stop();
    return kept;
  };
  const day = (day: number) => instantText(origin + day * DAY_MS);
  /** For a day that matches several entries, restores each that the error offers. @returns the draws that each kept */
  const choices = async (wanted: number) => {
    const refusal = String(await restore("--until", day(wanted)));
    t.match(refusal, /^2 .* fits more than one entry/);
    const kept: unknown[] = [];
    for (const [, entry = ""] of refusal.matchAll(/--until-entry (\d+)/g)) {
      kept.push(await restore("--until-entry", entry));
    }
    return kept;
  };
  return { world, restore, choices, fulls, day };
}

for (const isOneSegment of [false, true]) {
  const where = isOneSegment ? "within a segment" : "between segments";
  const segmentsOf = (...steps: Step[]) => (isOneSegment ? [steps] : steps);
  t.test(`--until ignores a jump ${where} that was set back`, async (t) => {
    const { restore, day } = await history(t, segmentsOf(0, 184, "set back", 4, 9, 14, 24));
    t.equal(await restore("--until", day(19)), 5);
    t.equal(await restore("--until", day(2)), 1, "the set-back doesn't return to before this time");
    t.equal(await restore("--until", day(30)), 6);
  });

  t.test(`--until names both entries if the clock really passed the time twice, ${where}`, async (t) => {
    const { choices } = await history(t, segmentsOf(0, 40, 42, "set back", 3, 39, 43));
    // The clock passed day 41 twice: after the second draw (day 40) and after the fifth (day 39).
    t.same(await choices(41), [2, 5]);
  });
}

// A segment's name only has the time of its last entry. If the clock jumps ahead and is set back within one segment,
// the names still show increasing times, so the set-back is "hidden".
t.test("--until finds an earlier match in a segment whose name doesn't show the set-back", async (t) => {
  const { world, choices, fulls } = await history(t, [0, [40, 42, "set back", 3], 39, 43]);
  t.same(await choices(41), [2, 5]);
  const later = (await fulls()).slice(1);
  t.ok(later.length > 0, "a full backup follows the set-back");
  for (const name of later) await truncate(join(world.archive, name), 100);
  t.same(await choices(41), [2, 5], "also if the later full backups are damaged");
});

t.test("--until finds a match before a hidden set-back that follows the newest full backup", async (t) => {
  const { choices, fulls } = await history(t, [0, [0.4, 0.42, "set back", 0.03], 0.39, 0.43]);
  t.equal((await fulls()).length, 1);
  t.same(await choices(0.41), [2, 5]);
});

t.test("--until finds a later match in a segment whose name hides a set-back, even after another", async (t) => {
  const { choices } = await history(t, [0, 40, 42, ["set back", 3, 39, 43], 50, 52, "set back", 51, 54]);
  t.same(await choices(41), [2, 5]);
});

t.test("--until doesn't read every segment before the newest full backup", async (t) => {
  const { world, day } = await history(t, [0, 0.1, 0.2, 0.3, 0.4, 0.5, [0.8, "set back", 0.6], 0.7, 2, 2.1]);
  const target = await openTarget({ kind: "folder", path: world.archive });
  const [cluster] = (await readCatalog(target)).clusters;
  const reads = t.capture(target, "read", target.read);
  t.equal(cluster && (await findPasses(target, cluster, Date.parse(day(0.15)))).length, 1);
  const times = reads().map(({ args: [key] }) => Number(/\/\d{16}-(\d+)-[^/]+\.log$/.exec(key)?.[1]));
  const days = times.map((time) => ((time - Date.parse(day(0))) / DAY_MS).toFixed(1));
  t.same(days.filter((one) => Number(one) < 2).sort(), ["0.2", "0.6"], "only those with the time or a set-back");
});

t.test("--until asks if a time fits both the history's end and the days that the clock ran ahead", async (t) => {
  const { choices } = await history(t, [0, 40, 184, "set back", 4, 9, 14]);
  t.same(await choices(14.3), [1, 6]);
});

t.test("--until names both entries if the segment with the set-back is missing", async (t) => {
  const { world, restore, fulls, day } = await history(t, [0, 40, 42, "set back", 3, 39, 43]);
  const segments = (await world.objects()).filter((name) => name.endsWith(".log"));
  await rm(join(world.archive, segments.at(-4) ?? ""));
  // Delete the later full backups too, because the name of one could reveal the set-back.
  for (const name of (await fulls()).slice(1)) await rm(join(world.archive, name));
  t.match(String(await restore("--until", day(41))), /^2 .* fits more than one entry/);
});

t.test(
  "restore --until fails and suggests --until-entry if a segment is missing just after the clock was set back",
  async (t) => {
    const { world, restore, day } = await history(t, [0, 184, "set back", 4, 4.1, 4.2, 4.3, 4.4]);
    const names = await world.objects();
    const segments = names.filter((name) => name.endsWith(".log"));
    await rm(join(world.archive, segments.at(-5) ?? ""));
    // Later full backups would bridge the hole.
    for (const name of names.filter((name) => name.includes("full")).slice(1)) await rm(join(world.archive, name));
    t.match(await restore("--until", day(4.35)), /^1 .*replace --until or --until-entry with --until-entry \d+/s);
  },
);

t.test(
  "--safety-distance auto counts from the history's end, even if the restored entry has a later time",
  async (t) => {
    const { world, restore, day } = await history(t, [0, 40, 42, "set back", 3]);
    const [, entry = ""] = /--until-entry (\d+)/.exec(String(await restore("--until", day(41)))) ?? [];
    const { stdout } = await folio(["restore", world.archive, "--dry-run", "--until-entry", entry, "-o", "json"]);
    const facts = JSON.parse(stdout);
    t.ok(facts.newest_entry_at > day(39));
    t.equal(facts.known_until, facts.ends_at);
  },
);

t.test("--safety-distance auto is rejected if the newest entry is in the future", async (t) => {
  const world = await archiveWorld(t);
  const correct = shiftClock(t, 40 * DAY_MS);
  await drawAndStop(world, "old", 1);
  correct();
  const refusal = await world.restore(world.archive, "new", "--safety-distance", "auto");
  t.match(refusal, {
    code: 2,
    stderr: /pass a number for --safety-distance, because the newest entry is in the future/,
  });
  t.match(await world.restore(world.archive, "new", "--safety-distance", "100"), { code: 0 });
});

t.test("--until-entry must be in the archive, and excludes --until", async (t) => {
  const { restore, day } = await history(t, [0]);
  t.match(await restore("--until-entry", "1000"), /^2 .*is not in the archive: cluster \w+ ends with entry \d+/);
  t.match(await restore("--until-entry", "1"), /^2 .*before the archive's first full backup/);
  t.match(await restore("--until-entry", "9", "--until", day(1)), /^2 .*cannot be used with/);
});

t.test("hours after the archive's end, the preview also shows the distance for nodes that stopped then", async (t) => {
  const world = await archiveWorld(t);
  const node = await world.start("old");
  await node.run(configure("INV", { template: "INV-{SEQ:4}" }));
  await node.run(configure("MAX", { template: "M-{SEQ:4}", maximum: 9999 }));
  await node.run(configure("WIDE", { template: "W-{SEQ:9}" }));
  await node.draw("INV", { count: 100, batch: true });
  await node.stop();
  shiftClock(t, 8 * HOUR_MS);
  const preview = (format: string) => folio(["restore", world.archive, "--dry-run", "-o", format]);
  const facts = JSON.parse((await preview("json")).stdout);
  t.has(facts, { proposed_safety_distance: 580_000, distance_if_stopped: 200, known_until: facts.ends_at });
  t.same(
    facts.outgrown_formats.filter((format: string) => format.includes("-{SEQ")),
    ["INV-{SEQ:4}", "M-{SEQ:4}"],
  );
  const { stdout } = await preview("table");
  t.match(
    stdout,
    `If all nodes stopped at ${facts.ends_at}, --safety-distance 200 is enough. Any draws after that time would then repeat.`,
  );
  t.match(stdout, /outgrow their width .*: .*INV-\{SEQ:4\}/);
  const run = await world.restore(world.archive, "new", "--safety-distance", "auto", "-o", "json");
  t.match(run.stderr, /outgrow their width .*: .*INV-\{SEQ:4\}/);
  t.equal(await drawAndStop(world, "new", 1), 101 + JSON.parse(run.stdout).safety_distance);
});

t.test(
  "after a missing segment, `folio archive` shows what is restorable, and a dry run proposes no distance",
  async (t) => {
    const { world, fulls, day } = await history(t, [0, 0.1, 0.2, 0.3, 1.5, 1.6, 1.7, 1.8]);
    const describe = async () => JSON.parse((await folio(["archive", world.archive, "-o", "json"])).stdout);
    t.equal((await describe()).histories[0].restorable_ranges.length, 1);
    const segments = (await world.objects()).filter((name) => name.endsWith(".log"));
    await rm(join(world.archive, segments.at(-6) ?? ""));
    const [healed] = (await describe()).histories;
    t.has(healed, { is_complete: true, restorable_ranges: { length: 2 } });
    // The second full backup is due once the clock has jumped, so it may just precede the draw that follows the jump.
    t.ok(healed.restorable_from >= day(0.3), "it starts after the hole");
    t.match((await fulls()).at(-1), `-${Date.parse(healed.restorable_from)}-`, "at the second full backup");
    t.match(segments.at(-7), `-${Date.parse(healed.restorable_ranges[0].until)}-`, "it ends before the hole");

    await rm(join(world.archive, segments.at(-2) ?? ""));
    const { histories, advice } = await describe();
    const entry = String(histories[0].restorable_ranges.at(-1).last_index);
    t.match(advice[0], `--until-entry ${entry} --safety-distance <count>`);
    const { stdout } = await folio(["restore", world.archive, "--dry-run", "--until-entry", entry, "-o", "json"]);
    t.has(JSON.parse(stdout), { proposed_safety_distance: null, distance_if_stopped: null });
  },
);

t.test(
  "`folio archive` points from a parent folder to the archive, and never says to count from 1 there",
  async (t) => {
    const world = await archiveWorld(t);
    await drawAndStop(world, "old", 1);
    await mkdir(world.path("empty"));
    const adviceFor = async (folder: string) =>
      JSON.parse((await folio(["archive", folder, "-o", "json"])).stdout).advice;
    t.match(await adviceFor(dirname(world.archive)), [`Run \`folio archive ${world.archive}\`.`]);
    t.match(await adviceFor(world.path("empty")), [/has no history\. If you expected one, check the location/]);
  },
);

t.test("after a drill, `folio archive` doesn't guess whether an idle production or the drill is current", async (t) => {
  const world = await archiveWorld(t);
  await drawAndStop(world, "production", 1);
  await world.restore(world.archive, "drill", ...NO_DISTANCE);
  await drawAndStop(world, "drill", 1);
  const { stdout } = await folio(["archive", world.archive, "-o", "table"]);
  t.notMatch(stdout, /replaced|current/);
  t.match(stdout, /has archived nothing since \w+ was restored from it.*restored, as production or as a test/s);
  t.match(stdout, "--cluster <production-id>");
  const production = /(\w{32})/.exec(stdout)?.[1]?.slice(0, 8) ?? "";
  t.match(await folio(["start-afresh", world.archive, "--keep", "0000", "--yes"]), { code: 2 });
  t.match(await folio(["start-afresh", world.archive, "--keep", production, "--yes"]), { code: 0 });
  t.equal(await drawAndStop(world, "production", 1), 2);
});
