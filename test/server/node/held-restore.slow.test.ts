import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { cp, mkdir, readdir, rename, rm } from "node:fs/promises";
import { promisify } from "node:util";
import t from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { FolioClient } from "../../../src/client/folio-client.js";
import { LocalCluster } from "../../../src/tools/cli/launcher/launcher.js";
import { commandOfVersion, hasCommit, programOfVersion } from "../../cluster/harness/earlier-version.js";
import { HOST } from "../../cluster/harness/real-cluster.js";
import { folio } from "../../tools/cli/harness/command-line.js";
import { type ArchiveWorld, archiveWorld, drawAndStop } from "../recovery/archive/archived-node.js";

// These tests restore data of feature level 9, where a restore didn't record how far it read each archived history.

/** Release 0.9.0. */
const LEVEL_9 = "682ae825";
const skip = !hasCommit(LEVEL_9) && `this checkout has no history: git fetch --unshallow brings ${LEVEL_9}`;
const HELD = { HOLD_LEVEL: "true" };

/** Runs the old release on the folder, and draws from INV. It creates a cluster if the folder doesn't exist. */
async function drawAtLevel9(world: ArchiveWorld, name: string, count: number, archive = world.archive): Promise<void> {
  const [dataDir, ports] = [world.path("release"), await freePorts(1, HOST)];
  await mkdir(dataDir, { recursive: true });
  if (existsSync(world.path(name))) await rename(world.path(name), world.path("release/node-1"));
  const [command, env] = [commandOfVersion(LEVEL_9), { BACKUP_TO: archive }];
  const cluster = new LocalCluster({ nodes: 1, dataDir, ports, env, command, readyMs: 60_000 });
  await cluster.start();
  const client = new FolioClient({ addresses: [cluster.grpc(1)] });
  try {
    await client.nextBatch("INV", count);
  } finally {
    client.close();
    await cluster.stop();
  }
  await rename(world.path("release/node-1"), world.path(name));
}

function placeOf(world: ArchiveWorld, name: string): string[] {
  return ["--data-dir", world.path(name), "--node-id", "1", "--address", "127.0.0.1:7070", "--safety-distance", "0"];
}

async function restoreAtLevel9(world: ArchiveWorld, source: string, name: string): Promise<void> {
  const line = [programOfVersion(LEVEL_9), "restore", source, ...placeOf(world, name)];
  await promisify(execFile)(process.execPath, line, { env: {} });
}

const HOLD_REJECTED = {
  stderr: /Nothing was changed: HOLD_LEVEL keeps the data at feature level 9,.* Unset HOLD_LEVEL/,
};

t.test(
  "with HOLD_LEVEL, old data is neither restored nor recovered, and its release still runs",
  { skip },
  async (t) => {
    const world = await archiveWorld(t);
    await drawAtLevel9(world, "production", 1);
    const restore = ["restore", world.archive, ...placeOf(world, "new")];
    const recover = ["recover", "--new-cluster", "--yes", ...placeOf(world, "production")];
    for (const line of [restore, [...restore, "--dry-run"], recover]) {
      const result = await folio(line, HELD);
      t.match(result, HOLD_REJECTED);
      t.not(result.code, 0);
    }
    await drawAtLevel9(world, "production", 1);

    t.match(await folio(restore), { code: 0 });
    t.equal(await drawAndStop(world, "new", 1, HELD), 3);
  },
);

t.test("with HOLD_LEVEL, a survivor is recovered if only its log has the raised level", { skip }, async (t) => {
  const world = await archiveWorld(t);
  await drawAtLevel9(world, "production", 1);
  await cp(world.path("production/state"), world.path("old-state"), { recursive: true });
  await drawAndStop(world, "production", 1);
  // The node crashed before it flushed its state.
  await rm(world.path("production/state"), { recursive: true });
  await rename(world.path("old-state"), world.path("production/state"));
  t.match(await folio(["recover", "--new-cluster", "--yes", ...placeOf(world, "production")], HELD), { code: 0 });
  t.equal(await drawAndStop(world, "production", 1, HELD), 3);
});

t.test("a node that was restored from one of two histories of 0.9.0 serves", { skip }, async (t) => {
  const world = await archiveWorld(t);
  await drawAtLevel9(world, "production", 1);
  const [id = ""] = await readdir(world.archive);
  await restoreAtLevel9(world, world.archive, "drill");
  await drawAtLevel9(world, "drill", 50);
  // Simulate a production that kept running and never saw the drill: it writes to a copy of the archive without the
  // drill's objects, and the two are merged afterwards.
  const aside = world.path("aside");
  await cp(`${world.archive}/${id}`, `${aside}/${id}`, { recursive: true });
  await drawAtLevel9(world, "production", 5, aside);
  await cp(aside, world.archive, { recursive: true });

  const restore = ["restore", world.archive, ...placeOf(world, "new")];
  t.match(await folio(restore), { code: 2, stderr: /has 2 histories/ });
  t.match(await folio([...restore, "--cluster", id]), { code: 0 });
  t.equal(await drawAndStop(world, "new", 1), 52);
});

t.test("a restore skips the numbers that an earlier restore by 0.9.0 missed", { skip }, async (t) => {
  const world = await archiveWorld(t);
  await drawAtLevel9(world, "production", 1);
  await cp(world.archive, world.path("older"), { recursive: true });
  await drawAtLevel9(world, "production", 299);
  await restoreAtLevel9(world, world.path("older"), "wrong");
  const wrong = await world.start("wrong");
  await wrong.draw("OTHER");
  await wrong.stop();

  t.match(await world.restore(world.archive, "new", "--safety-distance", "0"), { code: 0 });
  t.equal(await drawAndStop(world, "new", 1), 301);
});
