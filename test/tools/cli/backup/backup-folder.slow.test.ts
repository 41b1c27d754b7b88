import { copyFileSync, createReadStream, mkdirSync, readdirSync, utimesSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import t, { type Test } from "tap";
import { addStrayFiles } from "../../../support/stray-files.js";
import { folio, restNode } from "../harness/command-line.js";
import { backUp, createDataDir } from "../harness/single-node.js";

/** Three states of one cluster, oldest first, and one of a cluster that started empty. */
const STATES = ["early", "middle", "late", "empty"] as const;
type State = (typeof STATES)[number];

const originals = t.testdir();
for (const state of STATES) {
  const dataDir = join(originals, state === "empty" ? "other-node" : "node");
  await createDataDir(dataDir, { SG: state === "empty" ? 1 : 3 });
  await backUp(dataDir, join(originals, state));
}

/** The name that `folio backup` gives a file that it writes on this day. */
const backupName = (day: string, suffix = "backup") => `folio-${day}T000000Z.${suffix}`;

function folderWith(t: Test, files: Readonly<Record<string, State>>): string {
  const folder = join(t.testdir(), "backups");
  mkdirSync(folder);
  for (const [name, state] of Object.entries(files)) copyFileSync(join(originals, state), join(folder, name));
  return folder;
}

/** Backs up a cluster in this state. @returns the other files that are left, and the warnings */
async function rotate(t: Test, folder: string, state: State, keep: number) {
  const { administration, backend, url } = await restNode(t);
  administration.chunks = () => createReadStream(join(originals, state));
  backend.result = async () => ({ kind: "backupNoted", time: Date.now() });
  const env = { FOLIO_SERVER: url, FOLIO_API_KEY: "admin-key" };
  const { code, stdout, stderr } = await folio(["backup", folder, "--keep", `${keep}`], env);
  t.equal(code, 0, stderr);
  const { file, removed } = JSON.parse(stdout) as { readonly file: string; readonly removed: number };
  const names = readdirSync(folder).sort();
  t.ok(names.includes(basename(file)), "the new backup is kept");
  return { left: names.filter((name) => name !== basename(file)), removed, stderr };
}

t.test("pruning keeps the newest backups and any unrelated files", async (t) => {
  const folder = folderWith(t, {
    [backupName("20200101")]: "early",
    [backupName("20200102")]: "middle",
    "own.backup": "early",
  });
  writeFileSync(join(folder, backupName("20190101")), "unreadable");
  const { left, removed, stderr } = await rotate(t, folder, "late", 2);
  t.same([left, removed], [[backupName("20190101"), backupName("20200102"), "own.backup"], 1]);
  t.match(stderr, `skipping unreadable backup ${join(folder, backupName("20190101"))}`);
  t.match(await folio(["backup", folder, "--every", "24"]), { code: 2, stderr: /a duration such as 30m, 24h or 7d/ });
});

t.test("stray files beside the backups are neither read nor deleted", async (t) => {
  const folder = folderWith(t, { [backupName("20200101")]: "early", [backupName("20200102")]: "middle" });
  const strays = addStrayFiles(folder);
  const { left, stderr } = await rotate(t, folder, "late", 2);
  t.same(left, [...strays, backupName("20200102")].sort());
  t.notMatch(stderr, "unreadable");
});

t.test("a cluster that started with no data prunes only its own backups, and prints a warning", async (t) => {
  const real = { [backupName("20200101")]: "early", [backupName("20200102")]: "late" } as const;
  const { left, stderr } = await rotate(t, folderWith(t, { ...real, [backupName("20200103")]: "empty" }), "empty", 1);
  t.same(left, Object.keys(real));
  t.match(stderr, "has 2 backups from another cluster");
});

t.test("a cluster whose disks were rolled back prunes no backups, and prints a warning", async (t) => {
  const files = { [backupName("20200101")]: "early", [backupName("20200102")]: "late" } as const;
  const { left, stderr } = await rotate(t, folderWith(t, files), "middle", 1);
  t.same(left, Object.keys(files));
  t.match(stderr, "ahead of the cluster");
});

t.test("backups are ordered by log index, even if their timestamps are wrong", async (t) => {
  const folder = folderWith(t, { [backupName("29990101")]: "middle", [backupName("29990102")]: "early" });
  t.same((await rotate(t, folder, "late", 2)).left, [backupName("29990101")]);
});

t.test("a killed backup's partial file is deleted, but a running backup's is kept", async (t) => {
  const [killed, running] = [
    backupName("20200101", "backup.0a1b.partial"),
    backupName("20200102", "backup.2c3d.partial"),
  ];
  const folder = folderWith(t, { [killed]: "early", [running]: "early" });
  utimesSync(join(folder, killed), 0, 0);
  t.same((await rotate(t, folder, "late", 2)).left, [running]);
});

t.test("restore picks a folder's newest backup, but fails if the backups are from several clusters", async (t) => {
  const folder = folderWith(t, { [backupName("20200101")]: "late", [backupName("29990101")]: "early" });
  const dataDir = join(folder, "node");
  const restore = (...more: string[]) =>
    folio(["restore", folder, "--data-dir", dataDir, "--node-id", "1", "--address", "127.0.0.1:7070", ...more]);
  const file = join(folder, backupName("20200101"));
  t.has(JSON.parse((await restore("--dry-run")).stdout), { file, may_be_stale: false });
  t.equal(readdirSync(folder).length, 2);
  // The restore must work without a usable temporary folder, as in a container with a read-only root file system.
  process.env["TMPDIR"] = join(folder, "missing");
  const restored = await restore("--safety-distance", "0");
  t.equal(restored.code, 0, restored.stderr);
  t.has(JSON.parse(restored.stdout), { backup: { file } });

  copyFileSync(join(originals, "empty"), join(folder, backupName("20200102")));
  const refused = await restore("--dry-run");
  t.equal(refused.code, 2);
  t.match(refused.stderr, /backups of 2 clusters.*20200101T.*; .*20200102T/);
});
