import { copyFile, readdir, rename, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import t, { type Test } from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { startClientLoad } from "./harness/client-load.js";
import { InProcessNode } from "./harness/in-process-node.js";
import { faultsOf, startLoad } from "./harness/load.js";
import { endPause } from "./harness/pause.js";
import { ADMIN_KEY, inProcessCluster, statusOf, TestCluster } from "./harness/real-cluster.js";
import { errorsOf, until } from "./harness/wait.js";

const HOST = "127.0.0.1";

/** Starts a one-node cluster on an existing folder. It can grow. */
async function clusterOf(t: Test, dataDir: string, ports: Awaited<ReturnType<typeof freePorts>>) {
  const env = { ADMIN_API_KEYS: ADMIN_KEY, AUTO_CREATE: "true" };
  const cluster = new TestCluster({ nodes: 1, dataDir, ports, env, run: InProcessNode.start, readyMs: 60_000 });
  t.teardown(() => cluster.stop());
  await cluster.start();
  return cluster;
}

t.test(
  "a cluster restored from a backup taken under load never reissues a number contained in the backup",
  async (t) => {
    const cluster = await inProcessCluster(t);
    const folder = temporaryFolder(t);
    const file = join(folder, "folio.backup");
    const load = startClientLoad(
      "SG",
      cluster.ids.map((id) => cluster.grpc(id)),
    );
    await until(() => load.drawn > 60);
    const drawnBefore = load.attempts.reduce((largest, { counter = 0 }) => Math.max(largest, counter), 0);
    const servers = cluster.ids.map((id) => cluster.rest(id)).join(",");
    const taken = await folio(["backup", file, "--server", servers, "--api-key", ADMIN_KEY]);
    t.equal(taken.code, 0, taken.stderr);
    const drawnDuring = load.drawn;
    await until(() => load.drawn > drawnDuring + 20);
    await load.stop();
    t.same(errorsOf(load.attempts), [], "no draw failed during the backup");
    t.same(faultsOf(load.attempts, 1), []);
    const drawnAfter = load.attempts.reduce((largest, { counter = 0 }) => Math.max(largest, counter), 0);
    await cluster.stop();

    const ports = await freePorts(2, HOST);
    const address = `${HOST}:${ports(1).peer}`;
    const restore = (dataDir: string, ...more: string[]) =>
      folio(["restore", file, "--data-dir", dataDir, "--node-id", "1", "--address", address, ...more]);
    const exact = await restore(join(folder, "exact", "node-1"), "--safety-distance", "0");
    t.equal(exact.code, 0, exact.stderr);
    const restored = await clusterOf(t, join(folder, "exact"), ports);
    const { current_counter: reached } = await statusOf(restored, 1, "SG");
    t.ok(reached >= drawnBefore, "the backup contains the draws from before it started");
    t.ok(reached < drawnAfter, "the backup doesn't contain the draws from after it ended");
    t.equal(await restored.addNode(), 2, "a node can join the restored cluster");
    const again = startLoad(restored, { prefix: "SG", clients: 4, nodes: [1, 2], draws: 20 });
    await again.ended;
    t.same(errorsOf(again.attempts), []);
    t.same(faultsOf(again.attempts, reached + 1), []);
    await restored.stop();

    const safe = await restore(join(folder, "safe", "node-1"), "--safety-distance", "100000");
    t.equal(safe.code, 0, safe.stderr);
    const ahead = await clusterOf(t, join(folder, "safe"), ports);
    await endPause(ahead.rest(1));
    const last = startLoad(ahead, { prefix: "SG", clients: 1, nodes: [1], draws: 1 });
    await last.ended;
    const [attempt] = last.attempts;
    t.equal(attempt?.counter, reached + 100_001, "with a safety distance, numbering continues above the lost draws");
  },
);

t.test(
  "backup prefers an up-to-date node; if there is none, it warns that the data may be stale and overwrites nothing",
  async (t) => {
    const [current, cutOff] = await Promise.all([inProcessCluster(t), inProcessCluster(t)]);
    for (const id of [2, 3]) await cutOff.kill(id, "SIGTERM");
    const folder = t.testdir();
    const backUp = (server: string, deadlineMs: number) =>
      folio(["backup", folder, "--keep", "2", "--deadline", `${deadlineMs}`], {
        FOLIO_SERVER: server,
        FOLIO_API_KEY: ADMIN_KEY,
      });

    const good = await backUp(`${cutOff.rest(1)},${current.rest(1)}`, 60_000);
    t.has(JSON.parse(good.stdout), { server: new URL(current.rest(1)).host });
    t.notMatch(good.stdout + good.stderr, /may_be_stale|may be stale/);
    // A backup is named after the current second, so the next one could get the same name. Give this one an old date
    // instead, and add two even older backups for --keep to prune.
    const earlier = "folio-20200103T000000Z.backup";
    await rename(JSON.parse(good.stdout).file, join(folder, earlier));
    for (const name of ["folio-20200102T000000Z.stale.backup", "folio-20200101T000000Z.backup"]) {
      await copyFile(join(folder, earlier), join(folder, name));
    }

    const stale = await backUp(cutOff.rest(1), 3000);
    t.equal(stale.code, 0, stale.stderr);
    t.has(JSON.parse(stale.stdout), { may_be_stale: true, removed: 0 });
    t.match(stale.stderr, "this backup may be stale");
    const renamed = join(folder, "renamed");
    await copyFile(JSON.parse(stale.stdout).file, renamed);
    const place = ["--data-dir", join(folder, "restored"), "--node-id", "1", "--address", "127.0.0.1:7070"];
    const { backup, warning } = JSON.parse(
      (await folio(["restore", renamed, ...place, "--safety-distance", "0"])).stdout,
    );
    t.equal(backup.may_be_stale, true, "a renamed backup is still marked as stale");
    t.ok(backup.newest_entry_at < backup.taken_at);
    t.match(warning, `could not confirm that it was up to date. Numbers drawn after ${backup.newest_entry_at}`);
    for (const name of ["renamed", "restored"]) await rm(join(folder, name), { recursive: true });

    const next = await backUp(current.rest(1), 60_000);
    const names = [stale, next].map(({ stdout }) => basename(JSON.parse(stdout).file));
    t.same(new Set(await readdir(folder)), new Set([earlier, ...names]), "only good backups count toward --keep");
  },
);
