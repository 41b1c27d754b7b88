import { readdirSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { closeStores, openStores } from "../../../../src/raft/data-dir/open-stores.js";
import { writeLog } from "../../../../src/raft/offline/stores.js";
import { survey } from "../../../../src/raft/offline/survey.js";
import { allMachines } from "../../../../src/server/recovery/state-machines.js";
import { folio } from "../harness/command-line.js";
import { createDataDir, draw, endSkipping, soloNode } from "../harness/single-node.js";
import { folioProcess } from "../harness/subprocess.js";

/** Environment variables that make a command kill itself with SIGKILL after this many LevelDB batch writes. */
function killedAfter(writes: number): Readonly<Record<string, string>> {
  const preload = new URL("../harness/killed-after-writes.js", import.meta.url);
  return { NODE_OPTIONS: `--import=${preload.href}`, FOLIO_TEST_WRITES: String(writes) };
}

t.test(
  "`folio recover` lists the data that may be lost, then makes the surviving node the only member of a new cluster",
  async (t) => {
    const dataDir = join(t.testdir(), "node-1");
    await createDataDir(dataDir, { SG: 4 });
    const place = ["--data-dir", dataDir, "--node-id", "1"];
    const asked = await folio(["recover", "--new-cluster", ...place]);
    t.equal(asked.code, 2, "without a terminal, --yes is required");
    t.match(asked.stderr, /log ends at entry \d+ of term 1/);
    t.match(asked.stderr, /nothing was changed: pass --yes to confirm.*, and add --safety-distance/);
    t.match(await folio(["recover", "--new-cluster", "--yes", ...place]), {
      code: 2,
      stderr: /What may be lost:.*nothing was changed: add --safety-distance/s,
    });
    const before = await soloNode(dataDir);
    t.same(await draw(before.node, "SG", 1), [5], "the old cluster is unchanged");
    const { clusterId } = before.node.backend.cluster();
    await before.node.stop(1000);

    const done = await folio(["recover", "--new-cluster", "--yes", ...place, "--safety-distance", "10", "-o", "table"]);
    t.equal(done.code, 0, done.stderr);
    t.match(done.stdout, "Node 1 is the only member of a new cluster");
    t.match(done.stdout, "Draws are paused");
    t.match(done.stdout, "JOIN=127.0.0.1:");
    const after = await soloNode(dataDir);
    await t.rejects(draw(after.node, "SG", 1), /Draws are paused/);
    await endSkipping(after.node);
    t.same(await draw(after.node, "SG", 1), [16]);
    t.not(after.node.backend.cluster().clusterId, clusterId);
    await after.node.stop(1000);
    const again = ["recover", "--new-cluster", "--yes", ...place, "--safety-distance", "0"];
    const fields = Object.keys(JSON.parse((await folio([...again, "-o", "json"])).stdout));
    t.same(
      fields.filter((field) => field.endsWith("_command")),
      ["start_command"],
      "a recovery is never a drill",
    );
    t.notMatch((await folio([...again, "--no-next-steps", "-o", "table"])).stdout, "folio node");
  },
);

t.test(
  "an interrupted `folio recover` blocks node startup until it is rerun, and the rerun skips at least as many numbers",
  async (t) => {
    const dataDir = join(t.testdir(), "node-1");
    await createDataDir(dataDir, { SG: 4 });
    const line = ["recover", "--new-cluster", "--yes", "--data-dir", dataDir, "--node-id", "1", "--safety-distance"];
    const writes = [1, 2, 3, 5];
    for (const count of writes) {
      const killed = await folioProcess([...line, "10"], killedAfter(count));
      t.equal(killed.stdout, "", `killed after ${count}`);
      await t.rejects(soloNode(dataDir), {
        code: "DAMAGED",
        message:
          /recovering exists: `folio recover --new-cluster` .*interrupted.*Run the command again.*--safety-distance 10/,
      });
    }
    const smaller = await folio([...line, "3"]);
    t.equal(smaller.code, 0, smaller.stderr);
    t.match(
      smaller.stderr,
      /resuming an interrupted run.*distance is 10, the larger of that run's \(10\) and this run's \(3\)/,
    );
    const { node } = await soloNode(dataDir);
    await endSkipping(node);
    const [next = 0] = await draw(node, "SG", 1);
    t.ok(next >= 15, `the next counter, ${next}, is above every number that may have been drawn`);
    await node.stop(1000);
    t.notOk(readdirSync(dataDir).includes("recovering"));
  },
);

t.test("recover rejects a running node", async (t) => {
  const dataDir = join(t.testdir(), "node-1");
  const { node } = await soloNode(dataDir);
  const { code, stderr } = await folioProcess([
    "recover",
    "--new-cluster",
    "--yes",
    "--data-dir",
    dataDir,
    "--node-id",
    "1",
  ]);
  t.equal(code, 4);
  t.match(stderr, /is in use: stop the node that is using it first/);
  t.same(await draw(node, "SG", 1), [1]);
  await node.stop(1000);
});

t.test("recover rejects an empty folder and another node's folder", async (t) => {
  const folder = t.testdir({ empty: {} });
  const nothing = await folio(["recover", "--new-cluster", "--data-dir", join(folder, "empty"), "--node-id", "1"]);
  t.equal(nothing.code, 2);
  t.match(nothing.stderr, /empty is not a node's data folder/);
  const dataDir = join(folder, "node-1");
  await createDataDir(dataDir, { SG: 1 });
  const foreign = await folio(["recover", "--new-cluster", "--yes", "--data-dir", dataDir, "--node-id", "2"]);
  t.equal(foreign.code, 4, "the exit code is the same as for repair");
  t.match(foreign.stderr, /belongs to node 1, not to node 2/);
});

t.test(
  "recover refuses to run on a node that was removed from the cluster, and lists the nodes it can run on",
  async (t) => {
    const dataDir = join(t.testdir(), "node-1");
    await createDataDir(dataDir, { SG: 1 });
    await loseMembership(dataDir);
    const place = ["--data-dir", dataDir, "--node-id", "1"];
    for (const more of [[], ["--address", "127.0.0.1:7070"]]) {
      const { code, stderr } = await folio(["recover", "--new-cluster", ...place, ...more]);
      t.equal(code, 4);
      t.match(
        stderr,
        /it was removed, or its id now belongs to another data directory\. Recover a member \(2, 3\), or restore a backup/,
      );
      t.notMatch(stderr, "--yes");
      t.notMatch(stderr, "--address");
    }
  },
);

/** Appends a configuration without node 1 to that node's log, as if it had been removed from the cluster. */
async function loseMembership(dataDir: string): Promise<void> {
  const stores = await openStores({ dataDir, nodeId: 1, notice: () => undefined });
  const { configuration, logEnd, term } = survey(stores, 1, allMachines);
  const members = [2, 3].map(
    (id) => ({ id, kind: "voter", storeId: `store ${id}`, address: `10.0.0.${id}:7070` }) as const,
  );
  const body = { kind: "configuration", configuration: { ...configuration, members } } as const;
  await writeLog(stores.log, { entries: [{ index: logEnd.index + 1, term, body }] });
  await closeStores(stores);
}

t.test("recover requires --new-cluster", async (t) => {
  const { code, stderr } = await folio("recover --data-dir d --node-id 1 --yes");
  t.equal(code, 2);
  t.match(stderr, /--new-cluster/);
});
