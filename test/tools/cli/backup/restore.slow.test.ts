import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { RESTORE_RULE } from "../../../../src/lib/restore-rule.js";
import { shellWord } from "../../../../src/lib/shell-word.js";
import { liftPause } from "../../../cluster/harness/pause.js";
import { folio } from "../harness/command-line.js";
import { backUp, createDataDir, draw, endSkipping, soloNode } from "../harness/single-node.js";
import { folioProcess } from "../harness/subprocess.js";

/**
 * Creates a backup of a node that has made these draws. @param caller the name of an API key to create, or "" for none
 */
async function backupOf(t: Test, draws: Readonly<Record<string, number>>, caller = "") {
  const folder = t.testdir();
  await createDataDir(join(folder, "old"), draws, caller);
  const file = join(folder, "folio.backup");
  await backUp(join(folder, "old"), file);
  return { folder, file, dataDir: join(folder, "new") };
}

t.test("restore creates the first node of a new cluster, which continues from where the backup ended", async (t) => {
  const { file, dataDir } = await backupOf(t, { SG: 5, INV: 2 });
  const line = ["restore", file, "--data-dir", dataDir, "--node-id", "1", "--address", "127.0.0.1:7070"];
  const { code, stdout, stderr } = await folio([...line, "--safety-distance", "0"]);
  t.equal(code, 0, stderr);
  const report = JSON.parse(stdout) as {
    readonly cluster_id: string;
    readonly backup: { readonly cluster_id: string };
  };
  t.match(report, {
    warning: /^Stop all nodes of the old cluster [0-9a-f]{32} .* issued again, because --safety-distance is 0\.$/,
  });
  t.match(report, { members: [{ id: 1, kind: "voter", address: "127.0.0.1:7070" }], series: [] });
  t.match(report.cluster_id, /^[0-9a-f]{32}$/);
  t.not(report.cluster_id, report.backup.cluster_id, "the restored cluster has a new id");
  const { node } = await soloNode(dataDir);
  t.same(await draw(node, "SG", 2), [6, 7]);
  t.same(await draw(node, "INV", 1), [3]);
  t.equal(node.backend.cluster().clusterId, report.cluster_id);
  await node.stop(1000);
  rmSync(join(dataDir, "log"), { recursive: true });
  await t.rejects(soloNode(dataDir), { code: "DAMAGED", message: /log is missing, but the state in state-1 exists/ });
  t.same(readdirSync(dataDir), ["state-1"], "a node that has lost its log keeps its state");
});

t.test("restore pauses every sequence, skips nothing yet, and prints the next steps", async (t) => {
  const { file, dataDir } = await backupOf(t, { SG: 5 }, "erp");
  const place = ["--data-dir", dataDir, "--node-id", "1", "--address", "127.0.0.1:7070"];
  const { code, stdout, stderr } = await folio(["restore", file, ...place, "--safety-distance", "100", "-o", "table"]);
  t.equal(code, 0, stderr);
  t.notMatch(stdout, "Skipped numbers");
  t.match(
    stdout,
    `NODE_ID=1 PEERS=1=127.0.0.1:7070 ADVERTISE_ADDRESS=127.0.0.1 PEER_PORT=7070 DATA_DIR=${shellWord(dataDir)}`,
  );
  t.match(stdout, "JOIN=127.0.0.1:7070");
  t.match(stdout, RESTORE_RULE);
  t.notMatch(stdout, "at least 1");
  t.match(
    stdout,
    /\n\nStop all nodes of the old cluster .*: both would issue the same numbers\. .* more than 100 of them\.\n/,
  );
  t.match(
    stdout,
    /\nThe API keys of erp were revoked\. .*\nTo regain access, choose a new admin key and start the node with ADMIN_API_KEYS=<admin-key>/,
  );
  const { node } = await soloNode(dataDir);
  await t.rejects(draw(node, "SG", 1), /Draws are paused/);
  await endSkipping(node);
  t.same(await draw(node, "SG", 1), [106]);
  await node.stop(1000);
});

t.test(
  "after a restore, importing the caller's own list of numbers recovers those drawn since the backup",
  async (t) => {
    const { file, folder, dataDir } = await backupOf(t, { SG: 3 });
    const place = ["--data-dir", dataDir, "--node-id", "1", "--address", "127.0.0.1:7070"];
    await folio(["restore", file, ...place, "--safety-distance", "10"]);
    const { node, restPort } = await soloNode(dataDir, 1, "admin-key");
    t.teardown(() => node.stop(1000));
    const env = { FOLIO_SERVER: `http://127.0.0.1:${restPort}`, FOLIO_API_KEY: "admin-key" };
    const [list, records] = [join(folder, "erp.csv"), join(folder, "SG.ndjson")];
    writeFileSync(list, "counter,order\n1,\n2,\n3,\n4,\n5,b5\n14,b14");
    // A node of an earlier release has drawn before the import.
    const restorePause = liftPause();
    t.equal((await folio("next SG --document-ref b14 --plain", env).finally(restorePause)).stdout, "SG000014\n");
    const imported = await folio(["import", "SG", list, "--write", "--reason", "restore"], env);
    t.match(JSON.parse(imported.stdout), { taken_over: 2, repeated: 4 });
    await endSkipping(node);
    t.equal((await folio("next SG --document-ref b5 --plain", env)).stdout, "SG000005\n");
    t.match(JSON.parse((await folio("gaps SG", env)).stdout), { gaps: [{ first_counter: 6, last_counter: 13 }] });
    await folio(["export", "SG", records], env);
    t.match(await folio(["verify", records]), { code: 0 });
  },
);

t.test("a restore or recovery needs a safety distance, and with 0 it says what the import needs", async (t) => {
  const { file, folder, dataDir } = await backupOf(t, { SG: 3 });
  const list = join(folder, "erp.csv");
  writeFileSync(list, "number\nSG000004\nSG000005");
  const commands = [
    ["restore", file, "--replace", "--address", "127.0.0.1:7070", "--data-dir", dataDir],
    ["recover", "--new-cluster", "--yes", "--data-dir", join(folder, "old")],
  ];
  for (const command of commands) {
    const words = [...command, "--node-id", "1", "-o", "table"];
    t.match(await folio(words), { code: 2, stderr: /nothing was changed: add --safety-distance with more than/ });
    const { stdout } = await folio([...words, "--safety-distance", "0"]);
    t.match(stdout, RESTORE_RULE);
    t.match(stdout, /Nothing is paused/);
    t.match(stdout, /needs a safety distance of at least 1: .* run this command again with a larger --safety-distance/);
    t.match(await folio([...words, "--safety-distance", "1"]), { code: 0 });
    const { node, restPort } = await soloNode(command.at(-1) ?? "", 1, "admin-key");
    const env = { FOLIO_SERVER: `http://127.0.0.1:${restPort}`, FOLIO_API_KEY: "admin-key" };
    t.match(await folio(["import", "SG", list, "--write", "--reason", "restore"], env), { code: 0 }, command[0] ?? "");
    await endSkipping(node);
    t.same(await draw(node, "SG", 1), [7]);
    await node.stop(1000);
  }
});

t.test("restore rejects a non-empty folder and leaves it unchanged", async (t) => {
  const { file, folder } = await backupOf(t, { SG: 1 });
  const dataDir = join(folder, "old");
  const before = readdirSync(dataDir);
  const line = ["restore", file, "--data-dir", dataDir, "--node-id", "1", "--address", "a:1"];
  const { code, stdout, stderr } = await folio([...line, "--safety-distance", "10"]);
  t.equal(code, 4);
  t.equal(stdout, "");
  t.match(stderr, /^folio: .*old is not empty: choose an empty or new folder, or add --replace\n$/);
  t.same(readdirSync(dataDir), before);
});

t.test("a full disk fails the restore, and a retry into the same folder works", async (t) => {
  const { file, folder, dataDir } = await backupOf(t, { SG: 5 });
  const line = ["restore", file, "--data-dir", dataDir, "--node-id", "1", "--address", "127.0.0.1:7070"];
  line.push("--safety-distance", "10");
  // Limit files to 512 bytes, so that larger writes fail as they would on a full disk.
  const failed = await folioProcess(line, {}, { before: "unset NODE_OPTIONS; ulimit -f 1" });
  t.equal(failed.code, 1, failed.stderr);
  t.match(failed.stderr, /^folio: .*could not be written: .*File too large/);
  t.notOk(existsSync(dataDir));
  // The failed restore cleaned up. Imitate one that was killed instead, and left data and its marker file behind.
  cpSync(join(folder, "old"), dataDir, { recursive: true });
  writeFileSync(join(dataDir, "restoring"), "");
  const { code, stderr } = await folio(line);
  t.equal(code, 0, stderr);
  t.match(stderr, /^folio: replacing the partial data that an interrupted `folio restore` left in .*new\n$/);
  const { node } = await soloNode(dataDir);
  await endSkipping(node);
  t.same(await draw(node, "SG", 1), [16]);
  await node.stop(1000);
});

t.test("restore rejects a corrupt or truncated backup before writing anything", async (t) => {
  const { file, folder, dataDir } = await backupOf(t, { SG: 3 });
  const sound = readFileSync(file);
  const flipped = Buffer.from(sound);
  flipped[sound.length >> 1] = (sound[sound.length >> 1] ?? 0) ^ 1;
  const damaged = join(folder, "damaged.backup");
  for (const bytes of [flipped, sound.subarray(0, -1), Buffer.concat([sound, Buffer.from("x")]), Buffer.alloc(0)]) {
    writeFileSync(damaged, bytes);
    const line = ["restore", damaged, "--data-dir", dataDir, "--node-id", "1", "--address", "a:1"];
    const { code, stderr } = await folio([...line, "--safety-distance", "10"]);
    t.equal(code, 2);
    t.match(stderr, /^folio: .*damaged\.backup is not a valid backup: [a-z].*(snapshot|file|chunk)/);
    t.notMatch(stderr, /\n {4}at /, "no stack trace is printed");
    t.notOk(existsSync(dataDir));
  }
});

t.test("errors for invalid restore options state what is expected", async (t) => {
  const line = "restore x --data-dir d --node-id 1 --address a:1";
  for (const [wrong, complaint] of [
    [line.replace("--node-id 1", "--node-id 0"), /--node-id.*1 to 65535/],
    [line.replace("a:1", "a"), /--address.*host:port/],
    [`${line} --safety-distance -1`, /--safety-distance/],
    [line.replace(" --data-dir d", ""), /--data-dir/],
  ] as const) {
    const { code, stderr } = await folio(wrong);
    t.equal(code, 2, wrong);
    t.match(stderr, complaint);
  }
  const { code, stderr } = await folio(line.split(" ").map((word) => (word === "d" ? join(t.testdir(), "d") : word)));
  t.equal(code, 2, "a missing backup file is a usage error");
  t.equal(stderr, "folio: file x does not exist\n");
});
