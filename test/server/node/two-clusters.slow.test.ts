import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { promisify } from "node:util";
import t from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { LocalCluster } from "../../../src/tools/cli/launcher/launcher.js";
import { commandOfVersion, hasCommit, programOfVersion } from "../../cluster/harness/earlier-version.js";
import { HOST } from "../../cluster/harness/real-cluster.js";
import { fetch, until } from "../../cluster/harness/wait.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { folioProcess } from "../../tools/cli/harness/subprocess.js";
import { type ArchiveWorld, archiveWorld } from "../recovery/archive/archived-node.js";

// Restores from the archive of a cluster that keeps running, with real nodes and commands.

/** Release 0.24.0, which doesn't know the marker `resumed`. */
const LEVEL_17 = "918096df";
const LOOKS_OFTEN = { lookIntervalMs: 200 };
const STOPPED = /was replaced, and has stopped issuing numbers/;

async function startWithPort(world: ArchiveWorld, name: string) {
  const { rest } = (await freePorts(1, HOST))(1);
  const node = await world.start(name, { PORT: String(rest) }, LOOKS_OFTEN);
  return { ...node, get: (path: string) => fetch(`http://127.0.0.1:${rest}${path}`) };
}

/** A cluster that has drawn five numbers and archived them. */
async function idleProduction(world: ArchiveWorld) {
  const node = await startWithPort(world, "old");
  await node.drawUnlessPaused("INV", { count: 5, batch: true });
  await until(() => {
    const { archive, appliedIndex } = node.backend.cluster();
    return archive?.end?.index === appliedIndex && archive.fullBackupTime !== undefined;
  });
  return node;
}

async function restoreAndStart(world: ArchiveWorld, ...options: string[]) {
  const { code, stderr } = await world.restore(world.archive, "new", "--safety-distance", "100", ...options);
  if (code !== 0) throw new Error(`the restore failed: ${stderr}`);
  const node = await startWithPort(world, "new");
  await until(() => node.backend.cluster().ready);
  return { ...node, resume: () => node.folio("end-skipping", "--yes", "--reason", "nothing was lost") };
}

t.test("a cluster stops drawing when a cluster restored from it resumes, and says how to undo that", async (t) => {
  const world = await archiveWorld(t);
  const old = await idleProduction(world);
  const { clusterId } = old.backend.cluster();
  const restored = await restoreAndStart(world);
  await until(() => /cluster was replaced/.test(old.backend.cluster().archive?.problem ?? ""));
  t.equal(await old.drawUnlessPaused("INV"), 6, "a paused successor stops nothing");
  t.match(await restored.resume(), { code: 0 });
  await old.waitsWith(STOPPED);

  const command = `\`folio start-afresh ${world.archive} --keep ${clusterId}\``;
  const isStopped = async (node: typeof old) => {
    t.match(await node.folio("next", "INV", "--deadline", "500"), { code: 6, stderr: STOPPED });
    t.match(await node.folio("status", "INV"), { code: 0, stdout: /6/ });
    const ready = await node.get("/ready");
    t.equal(ready.status, 503);
    t.match(await ready.text(), `\`folio start-afresh <archive> --keep ${clusterId}\``);
    t.match(await (await node.get("/metrics")).text(), /archive_problem(\{.*\})? 1/);
    const doctor = await node.folio("doctor", "-o", "json");
    t.match(doctor, { code: 1, stdout: command });
    await until(() => node.log.some((line) => line.includes(command)));
  };
  await isStopped(old);
  await old.stop();
  const restarted = await startWithPort(world, "old");
  await restarted.waitsWith(STOPPED);
  await isStopped(restarted);

  await restored.stop();
  t.match(await folio(["start-afresh", world.archive, "--keep", clusterId, "--yes"]), { code: 0 });
  await until(() => restarted.backend.cluster().ready);
  t.equal(await restarted.drawUnlessPaused("INV"), 7);
});

t.test("a drill with production's BACKUP_TO doesn't stop production, even if it resumes draws", async (t) => {
  const world = await archiveWorld(t);
  const old = await idleProduction(world);
  const before = await world.objects();
  const drill = await restoreAndStart(world, "--drill");
  t.match(await drill.resume(), { code: 0 });
  t.equal(await drill.drawUnlessPaused("INV"), 106);
  t.match(drill.backend.cluster().archive?.problem, /is a drill/);
  await drill.stop();
  t.same(await world.objects(), before);
  await old.stop();
  t.equal(await (await world.start("old")).drawUnlessPaused("INV"), 6);
});

t.test("a restore rejects an archive that still grows, unless it is a drill or a dry run", async (t) => {
  const world = await archiveWorld(t);
  const old = await idleProduction(world);
  // A separate process watches the archive for as long as a user's does.
  const restore = async (name: string, ...more: string[]) => {
    const node = ["--data-dir", world.path(name), "--node-id", "1", "--address", "127.0.0.1:7070"];
    return folioProcess(["restore", world.archive, ...node, "--safety-distance", "100", ...more]);
  };
  let isDrawing = true;
  const draws = until(async () => (await old.drawUnlessPaused("INV")) > 0 && !isDrawing);
  const { clusterId } = old.backend.cluster();
  const stderr = new RegExp(`Nothing was changed: cluster ${clusterId} is still running.* Stop all of its nodes`, "i");
  t.match(await restore("new"), { code: 4, stderr });
  t.notOk(existsSync(world.path("new")));
  t.match(await restore("new", "--dry-run"), { code: 0 });
  t.match(await restore("drill", "--drill"), { code: 0 });
  isDrawing = false;
  await draws;
  await old.stop();
  t.match(await restore("new"), { code: 0 });
});

t.test(
  "release 0.24.0 restores an archive whose cluster has marked that it resumed",
  { skip: !hasCommit(LEVEL_17) && `this checkout has no history: git fetch --unshallow brings ${LEVEL_17}` },
  async (t) => {
    const world = await archiveWorld(t);
    const [dataDir, ports, command] = [world.path("old"), await freePorts(1, HOST), commandOfVersion(LEVEL_17)];
    const env = { BACKUP_TO: world.archive, AUTO_CREATE: "true" };
    const old = new LocalCluster({ nodes: 1, dataDir, ports, env, command, readyMs: 60_000 });
    await old.start();
    t.match(await folio(["next", "INV", "--server", `${HOST}:${ports(1).rest}`]).finally(() => old.stop()), {
      code: 0,
    });
    const place = ["--node-id", "1", "--address", "127.0.0.1:7070", "--safety-distance", "0"];
    const restore = (name: string) => {
      const line = [programOfVersion(LEVEL_17), "restore", world.archive, "--data-dir", world.path(name), ...place];
      return promisify(execFile)(process.execPath, line, { env: {} });
    };
    await restore("new");
    const node = await world.start("new", { HOLD_LEVEL: "true" });
    t.equal(await node.drawUnlessPaused("INV"), 2);
    await until(() => existsSync(`${world.archive}/${node.backend.cluster().clusterId}/resumed`));
    await node.stop();
    await restore("third");
    t.equal(await (await world.start("third")).drawUnlessPaused("INV"), 3);
  },
);
